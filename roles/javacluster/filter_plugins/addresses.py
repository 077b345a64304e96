"""Ansible filters for inventories that name their hosts."""

from __future__ import annotations

import re
import socket
from collections import defaultdict
from collections.abc import Callable, Collection, Iterable, Mapping
from ipaddress import ip_address
from typing import Any

SETTINGS = ("javacluster_settings", "javacluster_role_settings")

_ADDRESS = re.compile(r"^\d+: (\S+)\s+inet6? ([0-9a-f.:]+)(?!.* temporary )", re.MULTILINE)
_DEFAULT_DEVICE = re.compile(r"^default .*?dev (\S+)", re.MULTILINE)


def is_literal(address: str) -> bool:
    """Whether the text is an IP address."""
    try:
        ip_address(address)
    except ValueError:
        return False
    return True


def find_addresses(name: str) -> list[str]:
    """Return the name's IPv4 addresses, or else its IPv6 addresses, without those of the loopback."""
    try:
        entries = socket.getaddrinfo(name, None)
    except (OSError, UnicodeError):
        return []
    found = {ip_address(entry[4][0]) for entry in entries}
    usable = [address for address in found if not address.is_loopback and not address.is_link_local]
    version = min((address.version for address in usable), default=0)
    return sorted(str(address) for address in usable if address.version == version)


def choose_address(host: Mapping[str, Any]) -> str:
    """Return the inventory's address for the node, or else one that the host has.

    Ansible may log in through NAT, an alias or the loopback. The node then keeps its recorded address, or
    gets that of the default route. `reach_attempt` has the output of `ip`, unless the run misses the host.
    """
    if "javacluster_address" in host:
        return str(host["javacluster_address"])
    name = str(host.get("ansible_host", host["inventory_hostname"]))
    recorded = host.get("javacluster_recorded", {}).get(host["inventory_hostname"], {}).get("address")
    output = host.get("reach_attempt", {}).get("stdout", "")
    routed = _DEFAULT_DEVICE.findall(output)
    found = sorted(_ADDRESS.findall(output), key=lambda each: (":" in each[1], each[0] not in routed))
    own = [address for _device, address in found]
    if not own:
        return str(recorded or name)
    named = [] if host.get("ansible_connection") == "local" else find_addresses(name)
    return str(next(address for address in (*named, recorded, *own) if address in own))


def resolve(hosts: Iterable[Mapping[str, Any]], retired: Collection[str]) -> dict[str, Any]:
    """Return the `addresses` of the hosts that have a name instead, and the `problems` with the others.

    A node with the setting `listen` works with its name. It keeps it, or it would seem to have moved.
    """
    addresses = {}
    problems = {}
    for host in hosts:
        name = host.get("javacluster_address")
        if not name or is_literal(name) or any(host.get(part, {}).get("listen") for part in SETTINGS):
            continue
        found = find_addresses(str(name))
        if len(found) == 1:
            addresses[host["inventory_hostname"]] = found[0]
        elif host["inventory_hostname"] not in retired:
            result = " and ".join(found) or "no address that other hosts can reach"
            problems[host["inventory_hostname"]] = f"The controller resolves {name} to {result}"
    return {"addresses": addresses, "problems": problems}


def recall(hosts: Iterable[Mapping[str, Any]], configs: Iterable[Mapping[str, Any]]) -> dict[str, str]:
    """Return the address of each host on which the installed nodes' `configs` agree."""
    installed = defaultdict(set)
    for config in configs:
        for member in config.get("members", []):
            installed[str(member["id"])].add(member["host"])
    addresses = {}
    for host in hosts:
        found = list(installed[str(host.get("javacluster_id"))])
        if len(found) == 1 and is_literal(found[0]):
            addresses[host["inventory_hostname"]] = found[0]
    return addresses


class FilterModule:
    """Ansible's entry point."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Return the filters by name."""
        return {
            "javacluster_choose_address": choose_address,
            "javacluster_resolve": resolve,
            "javacluster_recall": recall,
            "javacluster_is_literal": is_literal,
        }
