"""The blocking connections of `Client` and the command line: proxies, TLS, and one HTTP exchange.

Each request has its own connection, so that threads share nothing and closing it cancels the program.
That leaves no work for urllib3, which takes longer to import than a cluster takes to run a program.
"""

from __future__ import annotations

import contextlib
import socket
import ssl
from collections.abc import Iterator
from http import HTTPStatus
from http.client import BadStatusLine, HTTPConnection, HTTPException, HTTPResponse, IncompleteRead
from pathlib import Path
from string import punctuation
from typing import Any
from urllib.parse import quote, urlsplit

from cluster.client.address import format_authority, hint_for, split_address
from cluster.client.calls import CONNECT_S, Call
from cluster.client.encoding import ANSWER_MAX
from cluster.client.errors import (
    NoResponse,
    NotHttp,
    NotInteractive,
    Refused,
    Response,
    ResponseLost,
    Unreachable,
)
from cluster.client.owner import authorize
from cluster.client.proxy import Proxy, find_proxy
from cluster.client.trust import UNTRUSTED_ADVICE, ssl_context
from cluster.errors import RemoteProtocolError
from cluster.version import __version__

_CHUNK_BYTES = 64 * 1024

_UNKNOWN_ISSUER = frozenset({2, 18, 19, 20, 21})
"""OpenSSL's verification errors for a chain that ends at no trusted CA."""


class Cancellation:
    """Lets another thread end a request by closing its connection."""

    def __init__(self) -> None:
        self.cancelled = False
        self._socket: socket.socket | None = None

    def attach(self, connected: Any) -> None:
        """Register the socket of the current attempt."""
        self._socket = getattr(connected, "socket", connected)  # TLS in TLS has a wrapper
        if self.cancelled:
            self.cancel()

    def cancel(self) -> None:
        """End the request; it is not retried."""
        self.cancelled = True
        if self._socket is not None:
            with contextlib.suppress(OSError):
                self._socket.shutdown(socket.SHUT_RDWR)


@contextlib.contextmanager
def open_stream(
    url: str,
    call: Call[Any],
    timeout_s: float | None,
    cancellation: Cancellation | None = None,
    ca_file: str | Path = "",
) -> Iterator[HTTPResponse]:
    """Make one attempt, and yield the response with its body unread.

    Args:
        timeout_s: for sending the request and for each read; None for no limit.
        ca_file: see `trust.ssl_context`.

    Raises:
        Refused: the connection failed, also while the body was read.
    """
    url, call = authorize(url, call)
    proxy = find_proxy(url)
    parts = urlsplit(url)
    target = quote(parts.path + call.path, safe=punctuation, errors="surrogatepass")
    headers = {"User-Agent": f"javacluster/{__version__}", **call.headers}
    if proxy is not None and parts.scheme == "http":  # it forwards the request, without a tunnel
        target = f"http://{format_authority(*split_address(url)).removesuffix(':80')}{target}"
        headers |= proxy.headers
    connection = HTTPConnection(parts.netloc)
    connection.sock = connect(url, proxy, ca_file, min(CONNECT_S, timeout_s or CONNECT_S))
    stream = None
    try:
        connection.sock.settimeout(timeout_s)
        if cancellation is not None:
            cancellation.attach(connection.sock)
        with contextlib.suppress(ConnectionError):  # a server may refuse a large body before it has all of it
            connection.request(call.method, target, call.body or None, headers)
        with connection.getresponse() as stream:
            yield stream
    except TimeoutError as error:
        raise NoResponse(url, hint_for(url) if stream is None else "") from error
    except (HTTPException, OSError) as error:
        if stream is not None:
            raise ResponseLost(f"the connection to {url} broke during the response: try again") from error
        raise _translate_error(error, url, proxy) from error
    finally:
        connection.close()


def connect(
    url: str, proxy: Proxy | None, ca_file: str | Path, timeout_s: float, *, is_websocket: bool = False
) -> Any:
    """Return a socket for the requests to a gateway.

    A proxy opens a tunnel for TLS, and for a WebSocket even without TLS (RFC 6455, section 4.1).
    """
    host, port = split_address(url)
    has_tls = url.startswith("https:")
    context = ssl_context(ca_file) if has_tls else None
    try:
        with contextlib.ExitStack() as cleanup:
            first = split_address(proxy.url if proxy else url)
            connected: Any = cleanup.enter_context(socket.create_connection(first, timeout_s))
            connected.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            if proxy is not None and proxy.url.startswith("https:"):
                connected = cleanup.enter_context(_start_tls(connected, first[0], None))
            if proxy is not None and (has_tls or is_websocket):
                connected.sendall(proxy.tunnel_request(host, port))
                with HTTPResponse(connected, method="CONNECT") as response:
                    response.begin()
                if response.status != HTTPStatus.OK:
                    reason = f"the proxy {proxy.url} opens no tunnel to {host} ({response.status})"
                    raise NotInteractive(reason) if is_websocket else Unreachable(url, reason)
            if has_tls:
                connected = _start_tls(connected, host, context)
            cleanup.pop_all()
            return connected
    except (OSError, HTTPException) as error:
        raise _translate_error(error, url, proxy) from error


def _start_tls(connected: Any, host: str, context: ssl.SSLContext | None) -> Any:
    context = context or ssl.create_default_context()
    host = host.rstrip(".")  # certificates have no final dot
    if isinstance(connected, ssl.SSLSocket):
        from urllib3.util.ssltransport import SSLTransport  # the standard library has no TLS in TLS

        return SSLTransport(connected, context, host)
    return context.wrap_socket(connected, server_hostname=host)


def _translate_error(error: Exception, url: str, proxy: Proxy | None) -> Refused:
    """Return the exception for a connection that failed before the response."""
    if isinstance(error, BadStatusLine) and not isinstance(error, OSError):
        return NotHttp(f"{url}: {error!r}")
    if isinstance(error, ssl.SSLCertVerificationError):
        advice = UNTRUSTED_ADVICE if error.verify_code in _UNKNOWN_ISSUER else ""
        return Unreachable(url, f"this host does not trust its certificate: {error.verify_message}{advice}")
    reason = getattr(error, "strerror", None) or str(error)
    if proxy is not None:
        return Unreachable(url, f"{reason}, through the proxy {proxy.url}")
    needs_hint = url.startswith("http:") or isinstance(error, ssl.SSLError)
    return Unreachable(url, reason + (hint_for(url) if needs_hint else ""))


def read_response(stream: HTTPResponse) -> Response:
    body = bytearray()
    while _read_more(stream, body):
        pass
    headers = {name.lower(): value for name, value in stream.getheaders()}
    return Response(stream.status, headers, bytes(body), stream.reason)


def read_lines(stream: HTTPResponse) -> Iterator[bytes]:
    """Yield each complete line as soon as it arrives, without its line end."""
    pending = bytearray()
    while chunk := _read_more(stream, pending):
        if b"\n" in chunk:
            *lines, pending = pending.split(b"\n")
            yield from map(bytes, lines)


def _read_more(stream: HTTPResponse, received: bytearray) -> bytes:
    """Append the next bytes of the body, and return them; none at its end."""
    chunk = stream.read1(_CHUNK_BYTES)
    if not chunk and stream.length:  # `read1` does not report a body that is shorter than announced
        raise IncompleteRead(b"", stream.length)
    received += chunk
    if len(received) > ANSWER_MAX:
        raise RemoteProtocolError("not a gateway's response", f"larger than {ANSWER_MAX} bytes")
    return chunk
