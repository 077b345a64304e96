"""The blocking HTTP transport of `Client` and the command line, on urllib3.

Each request has its own connection, so that threads share nothing and closing it cancels the program.
"""

from __future__ import annotations

import contextlib
import socket
import ssl
import time
from collections.abc import Callable, Iterator
from http.client import BadStatusLine
from pathlib import Path
from typing import Any, TypeVar

import msgspec
import urllib3
from urllib3.exceptions import HTTPError, ReadTimeoutError

from cluster.api.problem_codes import RECEIPT
from cluster.client.address import hint_for
from cluster.client.calls import CONNECT_S, Call
from cluster.client.encoding import ANSWER_MAX, decode_response
from cluster.client.errors import NO_RESPONSE, NotHttp, Refused, Response, ResponseLost, Unreachable
from cluster.client.owner import authorize
from cluster.client.proxy import Proxy, find_proxy
from cluster.client.retry import Attempts
from cluster.client.trust import UNTRUSTED_ADVICE, ssl_context
from cluster.errors import ClusterError, RemoteProtocolError, Unavailable

T = TypeVar("T")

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


def send(
    call: Call[T],
    attempts: Attempts,
    timeout_s: float,
    sleep: Callable[[float], None] = time.sleep,
    cancellation: Cancellation | None = None,
    ca_file: str | Path = "",
) -> T:
    """Send a request, retry it as `attempts` allows, and decode the response."""
    while cancellation is None or not cancellation.cancelled:
        try:
            with open_stream(attempts.url, call, timeout_s, cancellation, ca_file) as stream:
                if receipt := stream.headers.get(RECEIPT):
                    call = msgspec.structs.replace(call, headers={**call.headers, RECEIPT: receipt})
                return decode_response(read_response(stream), call.response_type, call.path)
        except ClusterError as error:
            if (keyless := call.without_store(error)) is not None:
                call = keyless
            elif delay_s := attempts.fail(error):
                sleep(delay_s)
    raise Unavailable("the request was cancelled")


@contextlib.contextmanager
def open_stream(
    url: str,
    call: Call[Any],
    timeout_s: float | None,
    cancellation: Cancellation | None = None,
    ca_file: str | Path = "",
) -> Iterator[urllib3.BaseHTTPResponse]:
    """Make one attempt, and yield the response with its body unread.

    Args:
        timeout_s: for sending the request and for each read; None for no limit.
        ca_file: see `trust.ssl_context`.

    Raises:
        Refused: the connection failed, also while the body was read.
    """
    url, call = authorize(url, call)
    proxy = find_proxy(url)
    context = ssl_context(ca_file) if url.startswith("https:") else None
    manager = (
        urllib3.ProxyManager(proxy.url, proxy_headers=proxy.headers, ssl_context=context)
        if proxy
        else urllib3.PoolManager(ssl_context=context)
    )
    stream = None
    try:
        _hook_connect(manager.connection_from_url(url), timeout_s, cancellation)
        stream = manager.urlopen(
            call.method,
            url + call.path,
            body=call.body or None,
            headers=call.headers,
            timeout=urllib3.Timeout(connect=min(CONNECT_S, timeout_s or CONNECT_S), read=timeout_s),
            retries=False,
            redirect=False,
            preload_content=False,
        )
        yield stream
    except ReadTimeoutError as error:
        raise Unreachable(url, f"{NO_RESPONSE}{hint_for(url) if stream is None else ''}") from error
    except (HTTPError, OSError) as error:
        if stream is not None:
            raise ResponseLost(f"the connection to {url} broke during the response: try again") from error
        raise translate_error(error, url, proxy) from error
    finally:
        if stream is not None:
            stream.close()
        manager.clear()


def _hook_connect(pool: Any, timeout_s: float | None, cancellation: Cancellation | None) -> None:
    """End the connect timeout once connected: urllib3 would also apply it to the whole upload."""

    class Connection(pool.ConnectionCls):  # type: ignore[misc]  # HTTP or HTTPS
        def connect(self) -> None:
            super().connect()
            self.timeout = timeout_s
            self.sock.settimeout(timeout_s)
            if cancellation is not None:
                cancellation.attach(self.sock)

    pool.ConnectionCls = Connection


def translate_error(error: BaseException, url: str, proxy: Proxy | None) -> Refused:
    """Return the exception for a connection that failed before the response, with its root cause."""
    while isinstance(error, HTTPError) and (cause := error.__cause__ or error.__context__):
        error = cause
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


def read_response(stream: urllib3.BaseHTTPResponse) -> Response:
    """Read a whole response."""
    body = bytearray()
    while chunk := stream.read(_CHUNK_BYTES):
        body += chunk
        _check_size(body)
    headers = {name.lower(): value for name, value in stream.headers.items()}
    return Response(stream.status, headers, bytes(body), stream.reason or "")


def read_lines(stream: urllib3.BaseHTTPResponse) -> Iterator[bytes]:
    """Yield each complete line as soon as it arrives, without its line end."""
    pending = bytearray()
    while chunk := stream.read1(_CHUNK_BYTES):
        pending += chunk
        _check_size(pending)
        if b"\n" in chunk:
            *lines, pending = pending.split(b"\n")
            yield from map(bytes, lines)


def _check_size(data: bytearray) -> None:
    if len(data) > ANSWER_MAX:
        raise RemoteProtocolError("not a gateway's response", f"larger than {ANSWER_MAX} bytes")
