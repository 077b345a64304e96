"""Clusters that several modules share, as each costs seconds of processor time."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import AbstractContextManager
from pathlib import Path

import pytest

from tests.integration.live import Live, eventually, live_cluster

CALLBACK_KEY = b"a key of sixteen bytes at least"


def start_with_all_interfaces(base: Path, peers: int) -> AbstractContextManager[Live]:
    key = base / "callback.key"
    key.write_bytes(CALLBACK_KEY)
    key.chmod(0o600)
    return live_cluster(
        base / "c",
        peers,
        gateway__compat__interfaces="[jobe, piston, judge0, sandboxfusion]",
        gateway__compat__callback_allow="[127.0.0.1]",
        gateway__compat__callback_key_file=str(key),
        gateway__mcp="true",
    )


@pytest.fixture(scope="session")
def shared(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Live]:
    """A gateway with every interface, and one peer; no test kills a node or changes a setting."""
    with start_with_all_interfaces(tmp_path_factory.mktemp("shared"), peers=1) as live:
        yield live


@pytest.fixture(scope="session")
def three_peers(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Live]:
    """Like `shared`, for the tests that need followers."""
    with start_with_all_interfaces(tmp_path_factory.mktemp("three-peers"), peers=3) as live:
        yield live


@pytest.fixture(scope="session")
def busy(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Live]:
    """Two gateways, three peers with a slot each, and a short queue; tests leave every node running."""
    with live_cluster(
        tmp_path_factory.mktemp("busy") / "c",
        peers=3,
        gateways=2,
        work__slots=1,
        work__quantum_s=0,  # express slots would empty the queue that tests fill
        work__queue_max=2,
        work__absence_s=2,
        limits__wall_s=50,
    ) as live:
        eventually(lambda: live.info(4)["ready"], "the second gateway is ready")
        yield live
