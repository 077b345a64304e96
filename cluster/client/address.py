"""Gateway URLs as users type them."""

from __future__ import annotations

import re
import warnings
from urllib.parse import quote, urlsplit

from cluster.errors import RemoteProtocolError

PORT = 8888
"""The default port of a gateway."""

LOCAL = "127.0.0.1"
"""The host of `:8888`."""

_ROUTE = re.compile(
    r"/(v1|cluster-info|compileandrun|logs|pages|livez|readyz|metrics|mcp|openapi\.json)(/|$)"
)
"""A path that begins with a gateway's own route was copied from a browser or from curl: it is no prefix."""


def normalize_url(text: str) -> str:
    """Return an address as a base URL: `host:8888/java/` becomes `http://host:8888/java`.

    Raises:
        RemoteProtocolError: the text is not the address of an HTTP server.
    """
    text = text.strip()
    try:
        parts = urlsplit(text if "//" in text else f"http://{text}")
        host = parts.hostname or ""
        port = parts.port
        host = host if host or port is None else LOCAL
        host.encode("idna")
        parts.path.encode()
    except ValueError:  # an invalid port or host name, or a lone surrogate
        host = ""
    if not host or not host.isprintable() or " " in host or parts.scheme not in {"http", "https"}:
        raise RemoteProtocolError("not an address", f"write http://HOST:PORT, not `{text}`")
    if parts.username is not None:
        warnings.warn(
            f"the user name and password in the URL of {host} are ignored: use a token", stacklevel=2
        )
    host = f"[{host}]" if ":" in host else host
    prefix = "" if _ROUTE.match(parts.path) else quote(parts.path.rstrip("/"), safe="/%:@!$&'()*+;=")
    return f"{parts.scheme}://{host}{'' if port is None else f':{port}'}{prefix}"


def split_address(url: str) -> tuple[str, int]:
    """Return the host and the port of a base URL."""
    parts = urlsplit(url)
    return parts.hostname or "", parts.port or (443 if parts.scheme == "https" else 80)


def format_authority(host: str, port: int) -> str:
    """Return `host:port` in ASCII, as a proxy takes it."""
    return f"[{host}]:{port}" if ":" in host else f"{host.encode('idna').decode()}:{port}"


def hint_for(address: str) -> str:
    """Suggest a gateway's default address if this one has no port, or has TLS, which is optional."""
    parts = urlsplit(normalize_url(address))
    if parts.scheme == "https":
        return f"; if the gateway has no TLS, try http://{parts.netloc}"
    return "" if parts.port else f"; a gateway's own port is {PORT}: try http://{parts.netloc}:{PORT}"
