"""Policy for callbacks: the operator's list of hosts, checked against the URL and again the address. Pure.

The URL comes from a client; unchecked, it would let strangers reach whatever this machine can reach.
"""

from __future__ import annotations

import enum
import ipaddress
from collections.abc import Iterable
from urllib.parse import urlsplit

from cluster.api.schemas import URL_MAX
from cluster.config.gateway import ANYBODY, is_network

LISTS = "`gateway.compat.callback_allow` lists the permitted hosts"

Address = ipaddress.IPv4Address | ipaddress.IPv6Address


class UrlRefusal(enum.StrEnum):
    """Why no callback may go to a URL. `DISABLED` begins with Judge0's own words."""

    DISABLED = f"setting callback is not allowed: {LISTS}"
    NOT_LISTED = f"is not a host that callbacks may go to: {LISTS}"
    INVALID = "is not a valid URL"
    CREDENTIALS = "must not hold a user name or password"


class Policy:
    """The list `gateway.compat.callback_allow`."""

    def __init__(self, allowed: Iterable[str]) -> None:
        """Take host names, `*.domain`, addresses, networks and `*`, as the configuration has checked them."""
        entries = list(allowed)
        self._public = ANYBODY in entries
        self._networks = [ipaddress.ip_network(entry, strict=False) for entry in entries if is_network(entry)]
        self._names = [entry.lower() for entry in entries if not is_network(entry)]

    def refusal(self, url: str) -> UrlRefusal | None:
        """Return why no callback may go to this URL; None when one may."""
        if not self._public and not self._networks and not self._names:
            return UrlRefusal.DISABLED
        try:
            parts = urlsplit(url)
            host = parts.hostname or ""
            _port = parts.port
        except ValueError:
            return UrlRefusal.INVALID
        plain = url.isascii() and url.isprintable() and " " not in url and "\\" not in url
        if len(url) > URL_MAX or not plain or parts.scheme not in {"http", "https"} or not host:
            return UrlRefusal.INVALID
        if parts.username is not None or parts.password is not None:
            return UrlRefusal.CREDENTIALS
        return None if self._lists(host) else UrlRefusal.NOT_LISTED

    def admits(self, address: str) -> bool:
        """Whether a connection may go to that address: a public one, or one that the list holds."""
        found = _address(address)
        return found is not None and (self._holds(found) or _is_public(found))

    def _lists(self, host: str) -> bool:
        if (address := _address(host)) is not None:
            return self._holds(address) or (self._public and _is_public(address))
        name = host.lower().rstrip(".")
        return self._public or any(
            name == entry or (entry.startswith("*.") and name.endswith(entry[1:])) for entry in self._names
        )

    def _holds(self, address: Address) -> bool:
        return any(address in network for network in self._networks)


_NAT64 = ipaddress.ip_network("64:ff9b::/96")


def _is_public(address: Address) -> bool:
    """Whether an address is public, and so is the IPv4 address that a gateway to IPv4 finds in it."""
    inside = None
    if isinstance(address, ipaddress.IPv6Address):
        inside = address.sixtofour or (address.teredo or (None, None))[1]
        if address in _NAT64:
            inside = ipaddress.IPv4Address(address.packed[-4:])
    return address.is_global and not address.is_multicast and (inside is None or inside.is_global)


def _address(text: str) -> Address | None:
    """Parse an address, or return None; an IPv4 address that is mapped to IPv6 counts as IPv4."""
    try:
        found = ipaddress.ip_address(text.strip("[]").partition("%")[0])
    except ValueError:
        return None
    return getattr(found, "ipv4_mapped", None) or found
