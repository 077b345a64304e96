"""Hostile clients on a live cluster: connections that stay silent, send slowly or finish no handshake (X2).

    python -m tests.integration.hostile_clients [CONNECTIONS]

The command prints, for each kind, how long programs of honest clients took meanwhile, and the node's memory
and open files. `test_hostile_clients.py` requires that each program is answered and that nothing stays open.
"""

from __future__ import annotations

import contextlib
import resource
import selectors
import socket
import statistics
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import attrs

from tests.integration.live import Live, live_cluster

HONEST = 20
"""Programs that are sent, one after another, while the hostile clients are connected."""

OWN_FILES = 5
"""Usual variation of a node's open files: ordinary clients' connections, channels dialled again."""

TRICKLED = b"POST /compileandrun HTTP/1.1\r\nHost: g\r\nX: "


@attrs.frozen
class Figure:
    """Measurements with one kind of hostile client.

    Attributes:
        opened: connections that were made, also those that the node cut at once.
        refused: connections that could not be made.
        seconds: the time that each honest program took.
        memory_mib, files: of the node, while the connections were open.
        left: how many more files the node has open afterwards than before; of a peer only sockets count, as
            its files that lead to JVMs come and go.
    """

    kind: str
    opened: int
    refused: int
    seconds: tuple[float, ...]
    memory_mib: float
    files: int
    left: int

    def line(self) -> str:
        """Format the measurements as a line for people."""
        p50, worst = statistics.median(self.seconds) * 1000, max(self.seconds) * 1000
        return (
            f"{self.kind:<28} {self.opened:>6} opened {self.refused:>5} refused   honest: "
            f"{len(self.seconds)} of {HONEST}, p50 {p50:.0f} ms, worst {worst:.0f} ms   "
            f"node: {self.memory_mib:.0f} MiB, {self.files} files, {self.left} left"
        )


def raise_files(count: int) -> int:
    """Raise the limit of open files for `count` connections, if allowed; return how many are possible."""
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    wanted = count + 200
    if soft < wanted:
        resource.setrlimit(resource.RLIMIT_NOFILE, (min(wanted, hard), hard))
    return min(count, resource.getrlimit(resource.RLIMIT_NOFILE)[0] - 200)


@contextlib.contextmanager
def crowd(port: int, count: int, first: bytes) -> Iterator[tuple[list[socket.socket], int]]:
    """Open connections that each send `first`; yield them, also those cut meanwhile, and how many failed."""
    made: list[socket.socket] = []
    refused = 0
    with selectors.DefaultSelector() as selector:
        for start in range(0, count, 200):
            waiting = 0
            for _ in range(min(200, count - start)):
                one = socket.socket()
                one.setblocking(False)
                with contextlib.suppress(BlockingIOError):
                    one.connect(("127.0.0.1", port))
                selector.register(one, selectors.EVENT_WRITE)
                waiting += 1
            deadline = time.monotonic() + 20
            while waiting and time.monotonic() < deadline:
                for key, _ in selector.select(1.0):
                    one = key.fileobj
                    selector.unregister(one)
                    waiting -= 1
                    try:
                        one.send(first)
                        made.append(one)
                    except (ConnectionResetError, BrokenPipeError):
                        made.append(one)  # the kernel accepted it, but the node had no room for it
                    except OSError:
                        refused += 1
                        one.close()
            refused += waiting
        try:
            yield made, refused
        finally:
            for one in made:
                one.close()


def honest(cluster: Live, kind: str) -> tuple[float, ...]:
    """Run distinct programs as an honest client does; return how long each took."""
    took = []
    for number in range(HONEST):
        began = time.monotonic()
        name = f"{kind} {number}"
        answer = cluster.run(f'public class A {{ public String run() {{ return "{name}"; }} }}')
        assert (answer.status, answer.text) == (200, name), answer
        took.append(time.monotonic() - began)
    return tuple(took)


def files_of(pid: int) -> int:
    """How many files a process has open."""
    return sum(1 for _ in Path(f"/proc/{pid}/fd").iterdir())


def sockets_of(pid: int) -> int:
    """How many sockets a process has open."""
    found = 0
    for file in Path(f"/proc/{pid}/fd").iterdir():
        with contextlib.suppress(FileNotFoundError):
            found += str(file.readlink()).startswith("socket:")
    return found


def memory_of(pid: int) -> float:
    """Resident memory of a process, in MiB."""
    pages = int(Path(f"/proc/{pid}/statm").read_text().split()[1])
    return pages * resource.getpagesize() / 2**20


def strike(cluster: Live, kind: str, node: int, port: int, count: int, first: bytes) -> Figure:
    """Open the hostile connections, run honest programs meanwhile, and measure what stays open."""
    pid = cluster.status()[node]["pid"]
    left_open = sockets_of if node else files_of  # some files of a peer lead to its JVMs
    before = left_open(pid)
    with crowd(port, count, first) as (made, refused):
        seconds = honest(cluster, kind)
        held, memory = files_of(pid), memory_of(pid)
        opened = len(made)
    deadline = time.monotonic() + 20
    while (after := left_open(pid)) > before + OWN_FILES and time.monotonic() < deadline:
        time.sleep(0.1)
    return Figure(kind, opened, refused, seconds, memory, held, max(0, after - before))


def figures(cluster: Live, count: int, say: Callable[[str], None] = lambda _line: None) -> list[Figure]:
    """Measure each kind of hostile client in turn."""
    gateway, peer = cluster.http_port, cluster.base_port + 12
    found = []
    for kind, node, port, first in (
        ("nothing", 0, gateway, None),
        ("silent connections", 0, gateway, b""),
        ("requests that trickle", 0, gateway, TRICKLED),
        ("bodies that never come", 0, gateway, TRICKLED + b"y\r\nContent-Length: 900000\r\n\r\nclass"),
        ("answers that nobody reads", 0, gateway, b"GET /pages/runner.js HTTP/1.1\r\nHost: g\r\n\r\n" * 50),
        ("TLS without a word", 1, peer, b""),
        ("TLS that never ends", 1, peer, b"\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03"),
    ):
        one = strike(cluster, kind, node, port, 0 if first is None else count, first or b"")
        found.append(one)
        say(one.line())
    return found


def main() -> None:
    """Measure a new cluster with as many connections as requested, and print a line for each kind."""
    count = raise_files(int(sys.argv[1]) if len(sys.argv) > 1 else 10_000)
    with (
        tempfile.TemporaryDirectory() as place,
        live_cluster(Path(place) / "c", peers=3, profile="lan") as cluster,
    ):
        print(f"{count} connections a kind")
        figures(cluster, count, print)


if __name__ == "__main__":
    main()
