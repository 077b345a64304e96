"""The forward proxy that the environment sets for a URL."""

from __future__ import annotations

import base64
import contextlib
import ipaddress
from typing import NamedTuple
from urllib.parse import unquote, urlsplit

from cluster.client.address import format_authority, normalize_url
from cluster.errors import EnvironmentFault, RemoteProtocolError


class Proxy(NamedTuple):
    """A forward proxy; its credentials are only in `headers`, so that `url` can appear in messages."""

    url: str
    headers: dict[str, str]

    def tunnel_request(self, host: str, port: int) -> bytes:
        """Return the CONNECT request for a server."""
        target = format_authority(host, port)
        headers = "".join(f"{name}: {value}\r\n" for name, value in {"Host": target, **self.headers}.items())
        return f"CONNECT {target} HTTP/1.1\r\n{headers}\r\n".encode()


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
