"""The address of a client behind proxies, from the headers of those that the configuration trusts.

Every proxy adds the address that it was called from at the end of `X-Forwarded-For`. What stands further to
the left came with the request, and its sender may have made it up. So the header is read from the right, for
as long as the address that wrote it is a trusted proxy's.
"""

from __future__ import annotations

import ipaddress
import re
from collections.abc import Iterable, Iterator, Sequence
from itertools import islice

Address = ipaddress.IPv4Address | ipaddress.IPv6Address

HOPS_MAX = 32
"""Proxies in a row that are looked at: a header may name thousands."""

_FOR = re.compile(r"(?:^|;)\s*for\s*=\s*([^;]*)", re.IGNORECASE)
"""The address in one element of `Forwarded`, such as `for="[2001:db8::1]:4711";proto=https`."""
_PORT = re.compile(r"(?:\[([^\]]*)\]|([^:]*))(?::\w+)?")
"""An address, in brackets if it is of IPv6, and perhaps a port."""


class Proxies:
    """The proxies whose word counts: `trusted` are their addresses and networks."""

    def __init__(self, trusted: Iterable[str]) -> None:
        self._networks = tuple(ipaddress.ip_network(text, strict=False) for text in trusted)

    def trusts(self, host: str) -> bool:
        return bool(self._networks) and (address := address_of(host)) is not None and self._has(address)

    def client(self, host: str, forwarded_for: Sequence[str], forwarded: Sequence[str]) -> str:
        """Return the address of the client on whose behalf `host`, a trusted proxy, sent a request.

        The lines of `Forwarded` count only if there are none of `X-Forwarded-For`.
        """
        found = host
        for text in islice(_hops(forwarded_for, forwarded), HOPS_MAX):
            address = address_of(text)
            if address is None:  # such as `unknown`: nothing behind it can be believed
                break
            found = str(address)
            if not self._has(address):
                break
        return found

    def _has(self, address: Address) -> bool:
        return any(address in network for network in self._networks)


def address_of(text: str) -> Address | None:
    """Read an address, with or without brackets, a port and quotation marks; None if it is none.

    An IPv4 address that a socket for both families reports as one of IPv6 is that IPv4 address.
    """
    text = text.strip().strip('"')
    try:
        address = ipaddress.ip_address(text)
    except ValueError:
        parts = _PORT.fullmatch(text)
        try:
            address = ipaddress.ip_address((parts and (parts[1] or parts[2])) or "")
        except ValueError:
            return None
    return getattr(address, "ipv4_mapped", None) or address


def _hops(forwarded_for: Sequence[str], forwarded: Sequence[str]) -> Iterator[str]:
    """Yield the addresses in the headers, the last one first."""
    for line in reversed(forwarded_for or forwarded):
        for element in reversed(line.split(",")):
            if forwarded_for:
                yield element
            else:
                found = _FOR.search(element)
                yield found[1] if found else ""
