"""Temporary directories and clusters for benchmarks."""

from __future__ import annotations

import contextlib
import tempfile
from collections.abc import Iterator, Mapping
from pathlib import Path

from cluster.local.cluster import Layout, LocalCluster
from cluster.tools.bench import HTTP_ABOVE_BASE


@contextlib.contextmanager
def temporary_directory() -> Iterator[Path]:
    """Yield a directory that the sandbox's user can read."""
    with tempfile.TemporaryDirectory(prefix="javacluster-bench-") as name:
        Path(name).chmod(0o755)
        yield Path(name)


@contextlib.contextmanager
def temporary_cluster(base_port: int, settings: Mapping[str, object] | None = None) -> Iterator[LocalCluster]:
    """Yield a ready cluster of one gateway and three peers, and remove it afterwards."""
    layout = Layout(base_port=base_port, http_port=base_port + HTTP_ABOVE_BASE, settings=dict(settings or {}))
    with temporary_directory() as directory:
        cluster = LocalCluster(directory / "cluster")
        try:
            cluster.make(layout)
            cluster.start()
            cluster.wait_until_serving()
            yield cluster
        finally:
            cluster.down()
