"""The command `drill`, which tests a cluster of its own, from start to end."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path

import pytest

from cluster.local import namespaces
from cluster.tools.drill.partial import list_impossible
from cluster.tools.drill.schedule import SELECTIONS
from tests.integration.live import free_base_port, javacluster
from tests.support.store import postgres

pytestmark = pytest.mark.lengthy

DRILL_S = 600.0
"""A drill waits until its cluster has recovered, which takes a busy machine a minute."""

SEED = "792"
"""The first fault kills a gateway, also where the network can't be cut."""

DATABASE_SEED = "16697"
"""The same with a database; the second fault restarts it."""

STARVATION = pytest.param("starvation", marks=pytest.mark.lengthy)
"""A release runs it alone: beside other tests all workers are starved, and so none is ejected."""


@pytest.fixture
def store(tmp_path: Path) -> Iterator[tuple[str, ...]]:
    """Gateways share a database where PostgreSQL is installed; elsewhere each has a file of its own."""
    if postgres.binaries() is None:
        yield "--seed", SEED
        return
    with postgres.running() as server, server.commands() as (stop, start):
        address = tmp_path / "address"
        address.touch(0o600)
        address.write_text(server.address)
        commands = ("--stop-database", stop, "--start-database", start)
        yield "--seed", DATABASE_SEED, "--jobs-store", str(address), *commands


def test_a_short_drill_accounts_for_every_request_and_every_accepted_job(
    tmp_path: Path, store: tuple[str, ...]
) -> None:
    """The drill also cuts the network if the tests run as root."""
    size = ("--peers", "3", "--gateways", "2", "--clients", "3", "--rate", "1")
    place = ("--base-port", str(free_base_port()), "--output", str(tmp_path / "drill"))
    ran = javacluster("drill", "--minutes", "1", *size, *place, *store, seconds=DRILL_S)
    assert ran.code == 0, f"{ran.out}{ran.err}"
    assert "no violation" in ran.out
    report = json.loads((tmp_path / "drill" / "summary.json").read_text())
    account = report["account"]
    assert account["sent"] == account["answered"] + account["refused"] > 10
    jobs = report["jobs"]
    assert jobs["accepted"] == jobs["answered"] > 10
    assert jobs["interrupted"] > 0, "no gateway was struck while it had jobs"
    assert jobs["with_upload"] > 0
    assert report["faults"] >= 1
    assert bool(report["database_restarts"]) == ("--jobs-store" in store and report["faults"] >= 2)
    assert (tmp_path / "drill" / "timeline.svg").read_text().startswith("<svg")


@pytest.mark.parametrize("faults", [STARVATION, "disk", "jdk", "gateway-link", "peer-link"])
def test_a_partial_failure_is_named_and_changes_no_response(tmp_path, faults):
    """The drill also judges times, which a busy host may miss. So its exit status is not checked."""
    if impossible := list_impossible(SELECTIONS[faults], namespaces.missing()):
        pytest.skip(next(iter(impossible.values())))
    # The leader's second comparison of the workers must begin in time, if other load has spoilt the first.
    rate = "2" if faults == "starvation" else "0.5"
    size = ("--peers", "3", "--gateways", "1", "--clients", "2", "--rate", rate, "--jobs", "0")
    place = ("--base-port", str(free_base_port()), "--output", str(tmp_path))
    ran = javacluster("drill", "--faults", faults, "--minutes", "0.2", *size, *place, seconds=DRILL_S)
    assert (tmp_path / "summary.json").exists(), ran.err
    report = json.loads((tmp_path / "summary.json").read_text())
    (failure,) = report["partial_failures"]
    assert failure["named_s"] is not None, ran.out
    assert failure["requests"] > 0
    assert report["account"]["answered"] == report["account"]["sent"], ran.out
