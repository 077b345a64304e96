"""Gateway URLs as users type them, and the proxy for each."""

from __future__ import annotations

import base64
import contextlib
import ipaddress
import re
import warnings
from typing import NamedTuple
from urllib.parse import quote, unquote, urlsplit

from cluster.errors import EnvironmentFault, RemoteProtocolError

PORT = 8888
"""The default port of a gateway."""

LOCAL = "127.0.0.1"
"""The host of `:8888`."""

_ROUTE = re.compile(
    r"/(v1|cluster-info|compileandrun|logs|pages|livez|readyz|metrics|mcp|openapi\.json)(/|$)"
)
"""A path that begins with a gateway's own route was copied from a browser or from curl: it is no prefix."""


class Proxy(NamedTuple):
    """A forward proxy; its credentials are only in `headers`, so that `url` can appear in messages."""

    url: str
    headers: dict[str, str]

    def tunnel_request(self, host: str, port: int) -> bytes:
        """Return the CONNECT request for a server."""
        target = f"[{host}]:{port}" if ":" in host else f"{host.encode('idna').decode()}:{port}"
        headers = "".join(f"{name}: {value}\r\n" for name, value in {"Host": target, **self.headers}.items())
        return f"CONNECT {target} HTTP/1.1\r\n{headers}\r\n".encode()


def normalize_url(text: str) -> str:
    """Return an address as a base URL: `host:8888/java/` becomes `http://host:8888/java`.

    Raises:
        RemoteProtocolError: the text is not the address of an HTTP server.
    """
    text = text.strip()
    try:
        parts = urlsplit(text if "//" in text else f"http://{text}")
        host, port = parts.hostname or "", parts.port
        host = host if host or port is None else LOCAL
        host.encode("idna")
    except ValueError:  # an invalid port or host name
        host, port = "", None
    if not host or not host.isprintable() or " " in host or parts.scheme not in {"http", "https"}:
        raise RemoteProtocolError("not an address", f"write http://HOST:PORT, not `{text}`")
    if parts.username is not None:
        warnings.warn(
            f"the user name and password in the URL of {host} are ignored: use a token", stacklevel=2
        )
    host = f"[{host}]" if ":" in host else host
    prefix = "" if _ROUTE.match(parts.path) else quote(parts.path.rstrip("/"), safe="/%:@!$&'()*+;=")
    return f"{parts.scheme}://{host}{'' if port is None else f':{port}'}{prefix}"


def find_proxy(url: str) -> Proxy | None:
    """Return the proxy that the environment sets for a URL, as urllib does; loopback never has one.

    Raises:
        EnvironmentFault: it is not an HTTP proxy.
    """
    target = urlsplit(url)
    host = target.hostname or ""
    if host.rstrip(".").rpartition(".")[2] == "localhost" or _in_networks(host, "127.0.0.0/8,::1,0.0.0.0,::"):
        return None
    from urllib.request import getproxies, proxy_bypass  # slow to import

    proxies = getproxies()
    text = proxies.get(target.scheme)
    if not text or proxy_bypass(target.netloc) or _in_networks(host, proxies.get("no", "")):
        return None
    try:
        parts = urlsplit(text if "//" in text else f"http://{text}")
        address = normalize_url(f"{parts.scheme}://{parts.netloc.rpartition('@')[2]}")
    except (ValueError, RemoteProtocolError):
        name = f"{target.scheme.upper()}_PROXY"
        raise EnvironmentFault(f"{name} is not http://HOST:PORT: fix it, or add {host} to NO_PROXY") from None
    if parts.username is None:
        return Proxy(address, {})
    credentials = base64.b64encode(unquote(f"{parts.username}:{parts.password or ''}").encode())
    return Proxy(address, {"Proxy-Authorization": f"Basic {credentials.decode()}"})


def _in_networks(host: str, networks: str) -> bool:
    """Whether a host is an IP address in one of these comma-separated networks; other entries are skipped."""
    for network in networks.split(","):
        with contextlib.suppress(ValueError):
            if ipaddress.ip_address(host) in ipaddress.ip_network(network.strip(), strict=False):
                return True
    return False


def hint_for(address: str) -> str:
    """Suggest a gateway's default address if this one has no port, or has TLS, which is optional."""
    parts = urlsplit(normalize_url(address))
    if parts.scheme == "https":
        return f"; if the gateway has no TLS, try http://{parts.netloc}"
    return "" if parts.port else f"; a gateway's own port is {PORT}: try http://{parts.netloc}:{PORT}"
