"""A network namespace for each node of a local cluster, so that the link between two nodes can be cut.

All namespaces are connected to one bridge. A cut makes the receiver drop all packets from the sender's
address, silently, as with a broken switch, and in one direction only if only one is asked for. Needs root,
`ip` (iproute2), `nft` and `nsenter`.
"""

from __future__ import annotations

import contextlib
import os
import shutil
import subprocess
from collections import defaultdict
from collections.abc import Iterable, Iterator

import msgspec

from cluster.errors import EnvironmentFault

TOOLS = ("ip", "nft", "nsenter")
NUMBERS = range(256)
"""Each number N is one network, 198.18.N.0/24, of the block that RFC 2544 reserves for benchmarks."""

GATE = 254
"""The last byte of this machine's own address on the bridge."""

Link = tuple[int, int]
"""One direction between two nodes: the sender and the receiver."""

_TABLE = """
table ip cuts {
  set senders { type ipv4_addr; }
  chain input { type filter hook input priority 0; ip saddr @senders drop; }
}
"""


def missing() -> str:
    """Return what this machine lacks for such networks; empty if nothing."""
    if os.geteuid() != 0:
        return "it needs root"
    lacking = [tool for tool in TOOLS if shutil.which(tool) is None]
    return f"{', '.join(lacking)} not on the PATH" if lacking else ""


class Namespaces(msgspec.Struct, frozen=True):
    """The names and addresses of one network of namespaces."""

    number: int

    @property
    def bridge(self) -> str:
        return f"jcd{self.number}"

    def name(self, node: int) -> str:
        return f"jcd{self.number}n{node}"

    def outer(self, node: int) -> str:
        """The name of the interface at the host's end of a node's link, on the bridge."""
        return f"{self.bridge}v{node}"

    def address(self, node: int) -> str:
        return f"198.18.{self.number}.{node + 1}"

    def inside(self, node: int) -> list[str]:
        """Return the words to put before a command to run it in a node's namespace, as the same process."""
        return ["nsenter", f"--net=/run/netns/{self.name(node)}", "--"]


@contextlib.contextmanager
def namespaces(nodes: Iterable[int]) -> Iterator[Namespaces]:
    """Make a network for these nodes; at the end remove it, with all interfaces that have an address in it.

    Raises:
        EnvironmentFault: the network can't be made.
    """
    made = _free()
    nodes = tuple(nodes)
    try:
        run_tool("ip", "address", "add", f"198.18.{made.number}.{GATE}/24", "dev", made.bridge)
        run_tool("ip", "link", "set", made.bridge, "up")
        for node in nodes:
            _add(made, node)
        yield made
    finally:
        for command in (
            # Delete the links explicitly: the kernel removes them with their namespace only later, and the
            # next network uses the same names.
            *(["ip", "link", "delete", made.outer(node)] for node in nodes),
            *(["ip", "netns", "delete", made.name(node)] for node in nodes),
            ["ip", "link", "delete", made.bridge],
        ):
            subprocess.run(command, capture_output=True, check=False)


def cut(network: Namespaces, links: Iterable[Link]) -> None:
    """Drop all packets from the first to the second node of each pair, until `heal`."""
    senders: dict[int, list[str]] = defaultdict(list)
    for sender, receiver in links:
        senders[receiver].append(network.address(sender))
    for receiver, addresses in senders.items():
        elements = "{ " + ", ".join(sorted(addresses)) + " }"
        run_tool(*network.inside(receiver), "nft", "add", "element", "ip", "cuts", "senders", elements)


def heal(network: Namespaces, nodes: Iterable[int]) -> None:
    """Let these nodes receive all packets again."""
    for node in nodes:
        run_tool(*network.inside(node), "nft", "flush", "set", "ip", "cuts", "senders")


def _free() -> Namespaces:
    """Reserve an unused network by making its bridge."""
    for number in NUMBERS:
        made = Namespaces(number)
        command = ["ip", "link", "add", made.bridge, "type", "bridge"]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        if done.returncode == 0:
            return made
        if "exists" not in done.stderr:
            raise EnvironmentFault(f"`{' '.join(command)}` failed: {done.stderr.strip()}")
    raise EnvironmentFault("256 networks of drills are there already: `ip link delete jcd0` removes one")


def _add(network: Namespaces, node: int) -> None:
    name = network.name(node)
    outer = network.outer(node)
    run_tool("ip", "netns", "add", name)
    run_tool("ip", "link", "add", outer, "type", "veth", "peer", "name", "eth0", "netns", name)
    run_tool("ip", "link", "set", outer, "master", network.bridge, "up")
    run_tool("ip", "-n", name, "address", "add", f"{network.address(node)}/24", "dev", "eth0")
    for device in ("lo", "eth0"):
        run_tool("ip", "-n", name, "link", "set", device, "up")
    run_tool(*network.inside(node), "nft", "--file", "-", standard_input=_TABLE)


def run_tool(*command: str, standard_input: str = "") -> None:
    """Run a command that configures the host.

    Raises:
        EnvironmentFault: it fails.
    """
    done = subprocess.run(command, input=standard_input, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise EnvironmentFault(f"`{' '.join(command)}` failed: {done.stderr.strip()}")
