"""One fleet for all tests of the hosts level; a failure shows the end of every node's journal."""

from __future__ import annotations

import re
import uuid
from collections.abc import Generator, Iterator
from contextlib import contextmanager
from typing import Any

import pytest

from cluster.teaching.api.exercises import Enrolment, RulesAsked
from tests.hosts import promised_times
from tests.hosts.fleet import HELLO, Fleet
from tests.hosts.operations import MaintainedFleet
from tests.hosts.replicated import Clients, query, wait_until_whole
from tests.hosts.rolls import releases
from tests.hosts.traffic import POINTS, PORT, SOLUTION, Address, Traffic, sending

JOURNAL_LINES = 40

_fleet = Fleet()


@pytest.fixture(scope="session", autouse=True)
def _report_missed_times() -> Iterator[None]:
    yield
    assert not promised_times.missed, "\n".join(promised_times.missed)


@pytest.fixture(scope="session")
def fleet() -> Fleet:
    """The hosts of HOSTS_INVENTORY."""
    return _fleet


@pytest.fixture(scope="module")
def fleet_with_dead_worker() -> Iterator[MaintainedFleet]:
    """At the end, the worker returns and must catch up with the release and the keys."""
    fleet = MaintainedFleet()
    fleet.healthy()
    fleet.dead = fleet.group("workers")[:1]
    assert fleet.dead, "the inventory needs a worker"
    with fleet.powered_off(*fleet.dead):
        yield fleet
    fleet.dead = []
    fleet.variables.pop("javacluster_tokens_file", None)
    fleet.variables.pop("javacluster_token", None)
    fleet.variables["javacluster_remove_tokens"] = True
    fleet.playbook("site")
    fleet.healthy()
    assert len(set(fleet.read_file("cluster.key").values())) == 1
    assert len({releases(fleet, host) for host in fleet.all}) == 1


@pytest.fixture(scope="module")
def address(fleet: Fleet) -> Address:
    if not fleet.group("jobs_database"):
        pytest.skip("the inventory has no group jobs_database")
    unit = fleet.run(fleet.group("gateways")[0], "systemctl show -p Description javacluster-address")
    return Address(re.findall(r"address (\S+)", unit)[0])


@pytest.fixture(scope="module")
def exercise(fleet: Fleet, address: Address, tmp_path_factory: pytest.TempPathFactory) -> str:
    folder = tmp_path_factory.mktemp("twice")
    (folder / "solution").mkdir()
    (folder / "solution/Twice.java").write_text(SOLUTION.format(2, "solution"))
    (folder / "Twice.java").write_text("public class Twice { public static void main(String[] a) { } }\n")
    (folder / "1.in").write_text("21\n")
    (folder / "1.out").write_text("42\n")
    (folder / "assignment.yml").write_text(f"points: {POINTS}\n")
    wait_until_whole(fleet)
    client = address.connect_as_owner()
    version, _ = client.prepare_exercise(folder)
    return client.exercises.publish(f"twice-{uuid.uuid4().hex}", version, RulesAsked(counts="last")).id


@pytest.fixture
def clients(fleet: Fleet, address: Address, exercise: str) -> Clients:
    """Starts the clients, with a new student, on a whole cluster."""
    wait_until_whole(fleet)
    for gateway in fleet.group("gateways"):  # fills the cache for `curl`
        fleet.request(gateway, PORT, "POST", "/compileandrun", HELLO.format("curl").encode())
    client = address.connect_as_owner()
    name = uuid.uuid4().hex
    (student,) = (row for row in client.exercises.enrol(exercise, [Enrolment(id=name)]) if row.id == name)

    @contextmanager
    def run_clients(slowdown: float = 1) -> Iterator[Traffic]:
        with sending(address, student.credential, slowdown) as traffic:
            yield traffic
        # A list of jobs needs a token.
        stored = query(fleet, f"SELECT id FROM jobs WHERE label = '{traffic.label}'")
        assert sorted(stored) == sorted(traffic.jobs)

    return run_clients


def pytest_generate_tests(metafunc: pytest.Metafunc) -> None:
    """A test that takes `machine` runs for each host, one that takes `peer` for each peer."""
    if "machine" in metafunc.fixturenames:
        metafunc.parametrize("machine", _fleet.all)
    if "peer" in metafunc.fixturenames:
        metafunc.parametrize("peer", _fleet.peers)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item: pytest.Item, call: pytest.CallInfo[None]) -> Generator[None, Any, Any]:
    """Add each node's journal to a failed test's report."""
    report = yield
    if report.failed and call.when == "call" and "fleet" in getattr(item, "fixturenames", ()):
        for host in _fleet.all:
            report.sections.append((f"journal of {host}", _read_journal(host)))
    return report


def _read_journal(host: str) -> str:
    try:
        done = _fleet.on(host).run(
            f"journalctl --no-pager -o short-precise -u javacluster -n {JOURNAL_LINES}"
        )
    except RuntimeError as error:  # the host is unreachable; an error in this hook would hide the test's own
        return str(error)
    return done.stdout + done.stderr
