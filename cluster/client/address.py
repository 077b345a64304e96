"""Addresses of gateways as people type them, and connections to them."""

from __future__ import annotations

import contextlib
import http.client
import ssl
from urllib.parse import urlsplit

from cluster.errors import RemoteProtocolError

PORT = 8888
"""Where a gateway listens, unless it is configured otherwise."""

LOCAL = "127.0.0.1"
"""Where `:8888` is."""

_REDIRECTS = frozenset({301, 302, 303, 307, 308})


def normalize_url(text: str) -> str:
    """Return an address as a URL: `host:8888` becomes `http://host:8888`, and a path is left out.

    Raises:
        RemoteProtocolError: the text is no address of an HTTP server.
    """
    text = text.strip()
    try:
        parts = urlsplit(text if "//" in text else f"http://{text}")
        host, port = parts.hostname or "", parts.port
        host = host if host or port is None else LOCAL
        host.encode("idna")
    except ValueError:  # an impossible port, or a host name that none can have
        host, port = "", None
    if not host or not host.isprintable() or " " in host or parts.scheme not in {"http", "https"}:
        raise RemoteProtocolError("not an address", f"write http://HOST:PORT, not `{text}`")
    host = f"[{host}]" if ":" in host else host
    return f"{parts.scheme}://{host}" if port is None else f"{parts.scheme}://{host}:{port}"


def connection_to(address: str, patience_s: float | None) -> http.client.HTTPConnection:
    """Return a connection to a gateway, which is made with the first request.

    Raises:
        RemoteProtocolError: the address is none of an HTTP server.
    """
    parts = urlsplit(normalize_url(address))
    host = parts.hostname or ""
    if parts.scheme == "https":
        context = ssl.create_default_context()
        return http.client.HTTPSConnection(host, parts.port, timeout=patience_s, context=context)
    return http.client.HTTPConnection(host, parts.port, timeout=patience_s)


def answer_to(connection: http.client.HTTPConnection) -> http.client.HTTPResponse:
    """Wait for the head of an answer.

    Raises:
        RemoteProtocolError: the server names another address. A token is not sent there unasked.
    """
    response = connection.getresponse()
    if response.status in _REDIRECTS:
        place = response.getheader("Location", "")
        with contextlib.suppress(RemoteProtocolError):
            place = normalize_url(place) if "//" in place else place
        raise RemoteProtocolError("not a gateway", f"it redirects to {place}: use that address")
    return response


def reason_of(error: OSError, address: str) -> str:
    """Tell why no connection was made, and what may help."""
    if isinstance(error, ssl.SSLCertVerificationError):
        return f"this host does not trust its certificate: {error.verify_message}"
    without_tls = urlsplit(normalize_url(address)).scheme == "http"
    hint = hint_for(address) if without_tls or isinstance(error, ssl.SSLError) else ""
    return f"{error.strerror or error}{hint}"


def hint_for(address: str) -> str:
    """Name the usual address of a gateway, if this one lacks a port, or has TLS, which is a proxy's work."""
    url = normalize_url(address)
    parts = urlsplit(url)
    if parts.scheme == "https":
        return f"; a gateway itself has no TLS, only a proxy before it: try {url.replace('https', 'http', 1)}"
    return "" if parts.port else f"; a gateway's own port is {PORT}: try {url}:{PORT}"
