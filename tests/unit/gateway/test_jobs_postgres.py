"""The jobs of several gateways in PostgreSQL: the promises of one gateway, leases, lost connections."""

from __future__ import annotations

import inspect
import os
import signal
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor

import attrs
import msgspec
import psycopg
import pytest

from cluster.errors import ConfigError, StorageError
from cluster.gateway.jobs.storage import postgres, postgres_schema
from cluster.gateway.jobs.storage.postgres import LEASE_S, PostgresJobs
from cluster.gateway.jobs.storage.postgres_connection import UNREACHABLE, PostgresConnection
from cluster.gateway.jobs.storage.records import JobRecord, JobSpec
from cluster.gateway.jobs.storage.store import Ownership
from cluster.gateway.jobs.storage.thread import perform
from cluster.net.clock import monotonic_seconds
from cluster.wire.jobs import Judging, TestCase
from tests.support.postgres import Server, needed, running
from tests.unit.gateway import test_jobs_sqlite as of_one
from tests.unit.gateway.test_jobs_sqlite import SETTINGS, add, ending, job, taken

pytestmark = [pytest.mark.exhaustive, needed]

globals().update(
    {
        name: test
        for name, test in vars(of_one).items()
        if name.startswith("test_") and list(inspect.signature(test).parameters) == ["jobs"]
        if name != "test_jobs_are_deleted_when_their_time_is_over"  # by the database's clock: see below
    }
)
"""The tests of a gateway's own file run here with the fixture `jobs` of this module."""

Open = Callable[..., PostgresJobs]


@pytest.fixture(scope="module")
def server() -> Iterator[Server]:
    with running() as server:
        yield server


@pytest.fixture
def gateway(server: Server) -> Iterator[Open]:
    """Opens an empty database, as a gateway with that id."""
    with psycopg.connect(server.address, autocommit=True) as admin:
        admin.execute("DROP SCHEMA public CASCADE; CREATE SCHEMA public")
    opened: list[PostgresJobs] = []

    def open_as(node: int = 0, cluster: str = "demo") -> PostgresJobs:
        opened.append(
            PostgresJobs(
                PostgresConnection(server.address, monotonic_seconds, lambda _text: None),
                SETTINGS,
                cluster,
                node,
            )
        )
        return opened[-1]

    yield open_as
    for one in opened:
        one.close()


@pytest.fixture
def jobs(gateway: Open) -> Iterator[PostgresJobs]:
    jobs = gateway()
    yield jobs
    jobs.validate()


def pass_time(jobs: PostgresJobs, seconds: float) -> None:
    """Let leases be older."""
    with jobs.transaction():
        jobs._db.execute("UPDATE gateways SET since = since - ?, until = until - ?", (seconds, seconds))


def renew(*gateways: PostgresJobs) -> None:
    for one in gateways:
        with one.transaction():
            one.renew()


def look(jobs: PostgresJobs, *names: str) -> list[Ownership]:
    with jobs.transaction():
        return list(jobs.look(names).values())


# --- leases ----------------------------------------------------------------------------------------------


def test_a_job_is_given_to_one_gateway_and_known_to_all(gateway: Open) -> None:
    one, other = gateway(1), gateway(2)
    add(one, *(job(f"a{n}", key=f"k{n}") for n in range(4)))
    (again,) = add(other, job("b", key="k2"))
    assert isinstance(again, JobRecord)
    assert again.id == "a2"
    assert taken(one, 2) + taken(other, 1) + taken(one) + taken(other) == ["a0", "a1", "a2", "a3"]
    assert look(other, "a0", "a2", "none") == [Ownership.ELSEWHERE, Ownership.LOCAL, Ownership.ENDED]
    with one.transaction():
        assert [one.end(name, ending(5), 0) for name in ("a0", "a2")] == [True, False], "its own alone"
    with other.transaction():
        found = other.find("a0", 0)
    assert found is not None
    assert found.result == ending(5)
    assert other.totals() == one.totals()
    one.validate()
    other.validate()


def test_the_jobs_of_a_gateway_that_is_gone_wait_again_and_its_answers_do_not_count(gateway: Open) -> None:
    gone, other = gateway(1), gateway(2)
    add(gone, job("a"), job("b"))
    with gone.transaction():
        (first,) = gone.claim(1, 10**9, {})
    renew(gone, other)
    pass_time(other, LEASE_S + 1)
    renew(other)
    assert taken(other) == ["b"], "its own lease was late, too: the database may have been away"
    for _ in range(2):
        pass_time(other, LEASE_S - 1)
        renew(other)
    with other.transaction():
        (second,) = other.claim(1, 10**9, {})
    assert (first.record.id, second.record.id) == ("a", "a")
    assert (first.record.lease, second.record.lease) == (1, 2)
    with gone.transaction():
        assert not gone.end("a", ending(1), 0)
        assert not gone.refuse("a")
        gone.requeue("a", 0)
    assert look(gone, "a") == [Ownership.ELSEWHERE]
    with other.transaction():
        assert other.end("a", ending(2), 0)
    found = gone.find("a", 0)
    assert found is not None
    assert found.result == ending(2)
    renew(gone)
    add(gone, job("c"))
    assert taken(gone) == ["c"], "it has a lease again"


def test_an_older_gateway_takes_no_job_that_it_would_run_without_its_tests(gateway: Open) -> None:
    one, other = gateway(1), gateway(2)
    plain = job("plain")
    judged = msgspec.structs.replace(plain.spec.program, judging=Judging((TestCase(b"9"),)))
    add(one, plain, attrs.evolve(plain, id="judged", spec=JobSpec(judged)))
    known = one._link.execute("SELECT name FROM tallies WHERE kind = 'kind' AND number > 0")
    assert known.fetchall() == [("",)], "an older gateway takes jobs of these kinds"
    assert taken(other) == ["plain", "judged"]
    with other.transaction():
        assert other.end("judged", ending(), 0)
    assert taken(one) == []
    for each in (one, other):
        each.validate()


def test_jobs_are_deleted_by_the_clock_of_the_database(gateway: Open) -> None:
    one = gateway()
    add(one, job("old"), job("new"))
    for name in taken(one):
        with one.transaction():
            assert one.end(name, ending(), 10**12)
    with one.transaction():
        one._db.execute("UPDATE jobs SET ended = ended - ? WHERE id = 'old'", (SETTINGS.jobs_s,))
    assert one.find("old", 0) is None
    with one.transaction():
        assert (one.find("new", 10**12) is None, one.purge_expired(0), one.purge_expired(0)) == (False, 1, 0)


def test_a_lease_that_was_late_is_renewed_if_nobody_has_ended_it(gateway: Open) -> None:
    one = gateway(1)
    add(one, job("a"))
    assert taken(one) == ["a"]
    pass_time(one, 10 * LEASE_S)
    renew(one)
    assert look(one, "a") == [Ownership.LOCAL]


@pytest.mark.parametrize("leave", [lambda _one: None, PostgresJobs.close], ids=["killed", "stopped"])
def test_a_gateway_that_starts_again_has_its_jobs_at_once(
    gateway: Open, leave: Callable[..., object]
) -> None:
    one = gateway(1)
    add(one, job("a"))
    assert taken(one) == ["a"]
    leave(one)
    assert taken(gateway(1)) == ["a"]


# --- the connection --------------------------------------------------------------------------------------


def test_nothing_is_lost_or_done_twice_when_the_server_dies(gateway: Open, server: Server) -> None:
    """Everybody is told at once that it is away; when it is back, the gateway goes on with its lease."""
    one = gateway(1)
    add(one, job("a"), job("b"))
    assert taken(one, 1) == ["a"]
    server.stop()
    try:
        began = monotonic_seconds()
        for _ in range(2):
            works = [lambda jobs, name=name: jobs.add(job(name), 0, 9, at_once=False) for name in "cd"]
            assert [str(result.value) for result in perform(one, works)] == [UNREACHABLE] * 2
        assert monotonic_seconds() - began < 5
    finally:
        server.start()
    one._link._not_before = 0
    assert look(one, "a", "b", "c") == [Ownership.LOCAL, Ownership.ELSEWHERE, Ownership.ENDED]
    with one.transaction():
        assert one.end("a", ending(), 0)
    assert taken(one) == ["b"]


def test_a_server_that_does_not_answer_is_left(gateway: Open) -> None:
    one = gateway(1)
    add(one, job("a"))
    connection = one._link._connection
    assert connection is not None
    backend = connection.info.backend_pid
    os.kill(backend, signal.SIGSTOP)
    try:
        late = threading.Timer(0.2, one.interrupt)
        late.start()
        with pytest.raises(StorageError, match=UNREACHABLE):
            add(one, job("b"))
    finally:
        os.kill(backend, signal.SIGCONT)
    assert taken(one) == ["a"]


def test_a_transaction_that_takes_too_long_holds_up_others_for_a_while(gateway: Open) -> None:
    one, other = gateway(1), gateway(2)
    add(one, job("a"))
    add(other, job("b"))
    other._link._live.execute("SET lock_timeout = '50ms'")
    with one.transaction(), pytest.raises(StorageError, match="is busy"):
        add(other, job("c"))
    assert taken(other) == ["a", "b"]


class Cut:
    """Ends the connection before or after the server has the next COMMIT, and before the gateway knows."""

    def __init__(self, link: PostgresConnection, *, after: bool) -> None:
        self._commit = link.commit
        self._link = link
        self._after = after
        link.commit = self  # type: ignore[method-assign]

    def __call__(self) -> None:
        self._link.commit = self._commit  # type: ignore[method-assign]
        if self._after:
            self._commit()
        self._link.close()
        raise psycopg.OperationalError("the connection is lost")


def test_a_commit_whose_answer_is_lost_is_looked_up(gateway: Open) -> None:
    one = gateway(1)
    add(one, job("a"))
    Cut(one._link, after=True)
    add(one, job("b"))
    Cut(one._link, after=False)
    with pytest.raises(StorageError):
        add(one, job("c"))
    assert taken(one) == ["a", "b"]


def test_jobs_that_nobody_was_told_of_wait_again(gateway: Open) -> None:
    """The server stays away for longer, so that the gateway does not know what became of its transaction."""
    one = gateway(1)
    add(one, job("a"))
    Cut(one._link, after=True)
    connect, one._link.connect = one._link.connect, _refused  # type: ignore[method-assign]
    with pytest.raises(StorageError):
        taken(one)
    one._link.connect = connect  # type: ignore[method-assign]
    assert taken(one) == ["a"]


def _refused() -> None:
    raise StorageError(UNREACHABLE)


# --- the tables ------------------------------------------------------------------------------------------


def test_two_gateways_that_start_at_once_make_the_tables_once(gateway: Open) -> None:
    gateways = [gateway(node) for node in range(4)]
    with ThreadPoolExecutor(4) as threads:
        found = list(threads.map(lambda one: add(one, job(f"a{one._node}")), gateways))
    assert len(found) == 4
    assert len(taken(gateways[0])) == 4


def test_a_newer_format_and_another_cluster_are_refused_with_the_remedy(
    gateway: Open, server: Server, monkeypatch: pytest.MonkeyPatch
) -> None:
    add(gateway(), job("a"))
    with pytest.raises(StorageError, match="belongs to cluster `demo`: give each one its own"):
        add(gateway(cluster="other"), job("b"))
    newer = (*postgres_schema.MIGRATIONS, ("ALTER TABLE jobs ADD COLUMN wish TEXT",))
    monkeypatch.setattr(postgres, "MIGRATIONS", newer)
    monkeypatch.setattr(postgres, "FORMAT", len(newer))
    assert taken(gateway(2)) == ["a"], "migrated"
    monkeypatch.undo()
    add(gateway(), job("c"))  # both releases can use it
    with psycopg.connect(server.address, autocommit=True) as admin:
        admin.execute("UPDATE javacluster SET oldest = 99")
    with pytest.raises(StorageError, match=r"of a newer release .*: update this gateway"):
        add(gateway(), job("d"))


@pytest.mark.parametrize("address", ["", "secret", "host=a secret", "postgresql://u:secret@[::1/x"])
def test_an_address_that_is_none_is_refused_and_not_repeated(address: str) -> None:
    with pytest.raises(ConfigError) as caught:
        PostgresConnection(address, monotonic_seconds, print)
    assert "secret" not in f"{caught.value}{caught.value.__cause__}"
