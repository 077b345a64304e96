"""Ansible filters for the addresses that the firewall admits."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping, Sequence
from ipaddress import ip_address, ip_network
from typing import Any

LITERAL = re.compile(r"[0-9./, -]+|.*:.*")
"""Addresses, networks or ranges. nftables checks these itself, and takes anything else for a name."""


def select_names(entries: Sequence[str]) -> list[str]:
    """Return the entries that are names of hosts."""
    return sorted({entry for entry in entries if not LITERAL.fullmatch(entry)})


def replace_names(entries: Sequence[str], addresses: Mapping[str, Sequence[str]]) -> list[str]:
    """Return the entries with each name replaced by its addresses, if it has any."""
    replaced: list[str] = []
    for entry in entries:
        replaced += [entry] if LITERAL.fullmatch(entry) else addresses.get(entry, [])
    return replaced


def reject_covered(addresses: Sequence[str], networks: Sequence[str]) -> list[str]:
    """Return the addresses that none of the networks contains, and all entries that are no single address.

    Raises:
        ValueError: a network is invalid, or has host bits set.
    """
    parsed = [ip_network(network) for network in networks]

    def is_covered(entry: str) -> bool:
        try:
            address = ip_address(entry)
        except ValueError:
            return False
        return any(address in network for network in parsed)

    return [entry for entry in addresses if not is_covered(entry)]


class FilterModule:
    """Ansible's entry point."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Return the filters by name."""
        return {
            "firewall_select_names": select_names,
            "firewall_replace_names": replace_names,
            "firewall_reject_covered": reject_covered,
        }
