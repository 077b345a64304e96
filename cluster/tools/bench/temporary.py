"""Temporary directories and clusters for benchmarks and drills."""

from __future__ import annotations

import contextlib
import signal
import sys
import tempfile
from collections.abc import Iterator, Mapping
from pathlib import Path

import msgspec

from cluster.local.cluster import PEERS, Layout, LocalCluster
from cluster.local.namespaces import namespaces
from cluster.tools.bench import HTTP_ABOVE_BASE


@contextlib.contextmanager
def temporary_directory(command: str = "bench") -> Iterator[Path]:
    """Yield a directory that the sandbox's user can read."""
    with tempfile.TemporaryDirectory(prefix=f"javacluster-{command}-") as name:
        Path(name).chmod(0o755)
        yield Path(name)


@contextlib.contextmanager
def temporary_cluster(
    base_port: int,
    settings: Mapping[str, object] | None = None,
    peers: int = PEERS,
    *,
    isolated: bool = False,
) -> Iterator[LocalCluster]:
    """Yield a ready cluster with one gateway, and remove it; `isolated` nodes have network namespaces."""
    layout = Layout(peers, base_port, base_port + HTTP_ABOVE_BASE, dict(settings or {}))
    with contextlib.ExitStack() as stack:
        cluster = LocalCluster(stack.enter_context(temporary_directory()) / "cluster")
        if isolated:
            layout = msgspec.structs.replace(layout, network=stack.enter_context(namespaces(layout.ids())))
        stack.callback(cluster.down)
        cluster.make(layout)
        cluster.start()
        cluster.wait_until_serving()
        yield cluster


def exit_on_sigterm() -> None:
    """Make SIGTERM end the command as Ctrl-C does, so that everything it started is stopped, too."""
    signal.signal(signal.SIGTERM, lambda number, _frame: sys.exit(128 + number))
