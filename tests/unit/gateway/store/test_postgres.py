"""The jobs of several gateways in PostgreSQL: the promises of one gateway, leases, lost connections."""

from __future__ import annotations

import os
import signal
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from unittest.mock import Mock

import attrs
import msgspec
import psycopg
import pytest

from cluster.errors import ConfigError, StorageError
from cluster.gateway.store import postgres_connection
from cluster.gateway.store.engine import UNREACHABLE
from cluster.gateway.store.postgres import LEASE_S
from cluster.gateway.store.postgres_connection import PostgresConnection
from cluster.gateway.store.postgres_session import PostgresSession
from cluster.gateway.store.records import JobRecord, JobSpec, Ownership
from cluster.gateway.store.store import JobStore
from cluster.net.clock import monotonic_seconds
from cluster.wire.jobs import UnitTests
from tests.support.store.job_store import (
    NO_EXPIRY,
    SETTINGS,
    add,
    add_one,
    check_release_0_2_1,
    claim,
    end_one,
    ending,
    job,
    perform,
)
from tests.support.store.postgres import Server, needed, pooled, pooler_needed, running
from tests.support.store.postgres_store import Open, gateway_fixture, server_fixture  # noqa: F401 (fixtures)

pytestmark = [pytest.mark.exhaustive, needed]


@pytest.fixture
def jobs(gateway: Open) -> Iterator[JobStore]:
    jobs = gateway()
    yield jobs
    jobs.validate()


def pass_time(jobs: JobStore, seconds: float) -> None:
    """Let leases be older."""
    with jobs.transaction():
        jobs.engine.execute("UPDATE gateways SET since = since - ?, until = until - ?", (seconds, seconds))


def renew(*gateways: JobStore) -> None:
    for one in gateways:
        with one.transaction():
            one.engine.renew()


def locate(jobs: JobStore, *names: str) -> list[Ownership]:
    with jobs.transaction():
        return list(jobs.engine.locate(names).values())


# --- leases ----------------------------------------------------------------------------------------------


def test_job_is_claimed_by_one_gateway_and_visible_to_all(gateway: Open) -> None:
    one, other = gateway(1), gateway(2)
    add(one, *(job(f"a{n}", key=f"k{n}") for n in range(4)))
    (again,) = add(other, job("b", key="k2"))
    assert isinstance(again, JobRecord)
    assert again.id == "a2"
    assert claim(one, 2) + claim(other, 1) + claim(one) + claim(other) == ["a0", "a1", "a2", "a3"]
    assert locate(other, "a0", "a2", "none") == [Ownership.ELSEWHERE, Ownership.LOCAL, Ownership.ENDED]
    with one.transaction():
        assert [end_one(one, name, ending(5), 0) for name in ("a0", "a2")] == [True, False], "its own alone"
    with other.transaction():
        found = other.find("a0", 0)
    assert found is not None
    assert found.result == ending(5)
    assert other.totals() == one.totals()
    one.validate()
    other.validate()


def test_expired_lease_requeues_its_jobs_and_fences_its_results(gateway: Open) -> None:
    gone, other = gateway(1), gateway(2)
    add(gone, job("a"), job("b"))
    with gone.transaction():
        (first,) = gone.claim(1, 10**9, {}).jobs
    renew(gone, other)
    pass_time(other, LEASE_S + 1)
    renew(other)
    assert claim(other) == ["b"], "its own lease was late, too: the database may have been away"
    for _ in range(2):
        pass_time(other, LEASE_S - 1)
        renew(other)
    with other.transaction():
        (second,) = other.claim(1, 10**9, {}).jobs
    assert (first.record.id, second.record.id) == ("a", "a")
    assert (first.record.lease, second.record.lease) == (1, 2)
    with gone.transaction():
        assert not end_one(gone, "a", ending(1), 0)
        assert not gone.refuse("a")
        gone.requeue("a", 0)
    assert locate(gone, "a") == [Ownership.ELSEWHERE]
    with other.transaction():
        assert end_one(other, "a", ending(2), 0)
    found = gone.find("a", 0)
    assert found is not None
    assert found.result == ending(2)
    renew(gone)
    add(gone, job("c"))
    assert claim(gone) == ["c"], "it has a lease again"


def test_only_a_dead_gateways_lease_expires_after_the_clock_is_set_back(gateway: Open) -> None:
    gone, live, other = gateway(1), gateway(2), gateway(3)
    add(other, job("a"), job("b"))
    assert claim(gone, 1) + claim(live, 1) == ["a", "b"]
    pass_time(other, -7200)
    for _ in range(4):
        renew(other, live)
        pass_time(other, LEASE_S / 2)
    assert claim(other) == ["a"]


def test_gateways_share_the_counters_of_both_tables(gateway: Open) -> None:
    one, other = gateway(1), gateway(2)
    plain = job("plain")
    judged = msgspec.structs.replace(plain.spec.program, unit_tests=UnitTests())
    add(one, plain, attrs.evolve(plain, id="judged", spec=JobSpec(judged)))
    known = one.engine._connection.execute("SELECT name FROM tallies WHERE kind = 'kind' AND number > 0")
    assert known.fetchall() == [("",)]
    assert claim(other) == ["plain", "judged"]
    with other.transaction():
        assert end_one(other, "judged", ending(), 0)
    assert claim(one) == []
    for each in (one, other):
        each.validate()


def test_jobs_expire_by_the_database_clock(gateway: Open) -> None:
    one = gateway()
    add(one, job("old"), job("new"))
    for name in claim(one):
        with one.transaction():
            assert end_one(one, name, ending(), 10**12)
    with one.transaction():
        one.engine.execute("UPDATE jobs SET ended = ended - ? WHERE id = 'old'", (SETTINGS.jobs_s,))
    assert one.find("old", 0) is None
    with one.transaction():
        assert (one.find("new", 10**12) is None, one.purge_expired(0), one.purge_expired(0)) == (False, 1, 0)


def test_expired_lease_is_renewed_unless_revoked(gateway: Open) -> None:
    one = gateway(1)
    add(one, job("a"))
    assert claim(one) == ["a"]
    pass_time(one, 10 * LEASE_S)
    renew(one)
    assert locate(one, "a") == [Ownership.LOCAL]


@pytest.mark.parametrize(
    "leave", [lambda _one: None, lambda one: one.engine.close()], ids=["killed", "stopped"]
)
def test_restarted_gateway_reclaims_its_jobs_at_once(gateway: Open, leave: Callable[..., object]) -> None:
    one = gateway(1)
    add(one, job("a"))
    assert claim(one) == ["a"]
    leave(one)
    assert claim(gateway(1)) == ["a"]


# --- the connection --------------------------------------------------------------------------------------


def test_nothing_is_lost_or_done_twice_when_the_server_dies(
    gateway: Open, server: Server, monkeypatch
) -> None:
    """Requests fail fast meanwhile; afterwards the gateway still has its lease."""
    one = gateway(1)
    add(one, job("a"), job("b"))
    assert claim(one, 1) == ["a"]
    server.stop()
    try:
        monkeypatch.setattr(postgres_connection, "BACKOFF_S", 3600)
        connect = Mock(wraps=PostgresSession.connect)
        monkeypatch.setattr(PostgresSession, "connect", connect)
        for _ in range(3):
            works = [lambda jobs, name=name: add_one(jobs, job(name), 0, 9, at_once=False) for name in "cd"]
            assert [str(result.value) for result in perform(one, works)] == [UNREACHABLE] * 2
        assert connect.call_count == 1
        assert one.totals().pending == 2, "the metrics keep the last known counts"
    finally:
        server.start()
    one.engine._connection._not_before = 0
    assert locate(one, "a", "b", "c") == [Ownership.LOCAL, Ownership.ELSEWHERE, Ownership.ENDED]
    with one.transaction():
        assert end_one(one, "a", ending(), 0)
    assert claim(one) == ["b"]


def test_interrupt_aborts_a_transaction_on_a_hung_server(gateway: Open) -> None:
    one = gateway(1)
    add(one, job("a"))
    connection = one.engine._connection._connection
    assert connection is not None
    backend = connection.info.backend_pid
    os.kill(backend, signal.SIGSTOP)
    try:
        late = threading.Timer(0.2, one.engine.interrupt)
        late.start()
        with pytest.raises(StorageError, match=UNREACHABLE):
            add(one, job("b"))
    finally:
        os.kill(backend, signal.SIGCONT)
    assert claim(one) == ["a"]


def test_slow_transaction_blocks_others_until_the_lock_timeout(
    gateway: Open, monkeypatch: pytest.MonkeyPatch
) -> None:
    one, other = gateway(1), gateway(2)
    add(one, job("a"))
    add(other, job("b"))
    monkeypatch.setattr(postgres_connection, "_BEGIN", postgres_connection._BEGIN.replace("20s", "50ms"))
    monkeypatch.setattr(postgres_connection, "BACKOFF_S", 0)
    with one.transaction():
        one.find("a", 0)
        with pytest.raises(StorageError, match="is busy"):
            add(other, job("c"))
    assert claim(other) == ["a", "b"]


def test_gateway_follows_the_primary_through_a_restart_and_a_failover(
    gateway: Open, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(postgres_connection, "BACKOFF_S", 0)
    with running() as primary, running(primary) as standby:
        one = gateway(1, address=f"host={primary.folder},{standby.folder} dbname=postgres user=jobs")
        add(one, job("a"))
        primary.stop()
        for _ in range(2):  # the second attempt finds only the standby
            with pytest.raises(StorageError, match=UNREACHABLE):
                add(one, job("refused"))
        primary.start()
        primary.run("psql", "-c", "ALTER SYSTEM SET synchronous_standby_names = '*'")
        primary.stop()
        primary.start()
        add(one, job("b"))
        standby.run("psql", "-c", "SELECT pg_promote()")
        primary.run("psql", "-c", "ALTER SYSTEM SET default_transaction_read_only = on")
        primary.run("psql", "-c", "SELECT pg_reload_conf()")
        while one.engine.execute("SHOW transaction_read_only").fetchone() != ("on",):
            pass
        with pytest.raises(StorageError, match=UNREACHABLE):
            add(one, job("refused"))
        add(one, job("c"))
        assert claim(one) == ["a", "b", "c"]
        one.validate()


@pooler_needed
def test_gateways_share_a_session_behind_pgbouncer(gateway: Open, server: Server) -> None:
    def run_jobs(node: int) -> None:
        one = gateway(node, address=address)
        for number in range(20):
            add(one, job(f"{node}-{number}"), at_once=True)
            with one.transaction():
                assert end_one(one, f"{node}-{number}", ending(), 0)
                assert one.engine.execute("SELECT current_setting('lock_timeout')").fetchone() == ("20s",)
        one.validate()

    with pooled(server) as address, ThreadPoolExecutor(2) as threads:
        list(threads.map(run_jobs, (1, 2)))
        with psycopg.connect(address) as other:
            assert other.execute("SHOW lock_timeout").fetchone() == ("0",), (
                "no setting leaks to other clients"
            )
            assert other.execute("SELECT count(*) FROM endings").fetchone() == (40,)


@pooler_needed
def test_each_round_trip_to_pgbouncer_ends_with_sync(gateway: Open, server: Server, tmp_path) -> None:
    """A later message that has no response can keep the shared session from other clients."""
    trace = tmp_path / "trace"
    with pooled(server) as address, trace.open("w") as file:
        one = gateway(1, address=address)
        add(one, job("connects"))
        protocol = one.engine._connection._live.pgconn
        protocol.trace(file.fileno())
        add(one, job("a"))
        protocol.untrace()
    sent = [line for line in trace.read_text().splitlines() if "\tF\t" in line]
    assert sent[-1].endswith("Sync")
    assert not any(line.endswith("Flush") for line in sent)


class Cut:
    """Ends the connection before or after the server has the next COMMIT, and before the gateway knows."""

    def __init__(self, connection: PostgresConnection, *, after: bool) -> None:
        self._commit = connection.commit
        self._connection = connection
        self._after = after
        connection.commit = self  # type: ignore[method-assign]

    def __call__(self) -> None:
        self._connection.commit = self._commit  # type: ignore[method-assign]
        if self._after:
            self._commit()
        self._connection.close()
        raise psycopg.OperationalError("the connection is lost")


def test_in_doubt_commit_is_looked_up(gateway: Open) -> None:
    one = gateway(1)
    add(one, job("a"))
    Cut(one.engine._connection, after=True)
    add(one, job("b"))
    Cut(one.engine._connection, after=False)
    with pytest.raises(StorageError):
        add(one, job("c"))
    assert claim(one) == ["a", "b"]


def test_jobs_claimed_by_an_in_doubt_commit_are_requeued(gateway: Open) -> None:
    """The server stays away for longer, so that the gateway does not know what became of its transaction."""
    one = gateway(1)
    add(one, job("a"))
    Cut(one.engine._connection, after=True)
    connect, one.engine._connection.connect = one.engine._connection.connect, _refused  # type: ignore[method-assign]
    with pytest.raises(StorageError):
        claim(one)
    one.engine._connection.connect = connect  # type: ignore[method-assign]
    assert claim(one) == ["a"]


def _refused() -> None:
    raise StorageError(UNREACHABLE)


@pytest.mark.parametrize("overtaken", [False, True])
def test_restore_under_running_gateways_resumes_the_dumped_jobs(
    gateway: Open, server: Server, tmp_path: Path, overtaken: bool
) -> None:
    """Also if another gateway has raised the version above the one that this gateway knows."""
    one, other = gateway(1), gateway(2)
    add(one, job("a", "ann"), job("b", "ann"))
    assert claim(one, 1) == ["a"]
    server.run("pg_dump", "-Fc", "-f", tmp_path / "dump")
    add(other, job("lost", "bob"))
    for name in ["a", *claim(one)]:
        with one.transaction():
            assert end_one(one, name, ending(), 0)
    server.run("pg_restore", "--clean", "-1", tmp_path / "dump")
    renew(*[other] * 20 * overtaken)
    add(one, job("c", "ann"))
    assert sorted(claim(one)) == ["a", "b", "c"]
    with one.transaction():
        assert all(end_one(one, name, ending(), 0) for name in "abc")
    for each in (one, other):
        each.validate()
        assert (each.totals().pending, each.totals().ended) == (0, 3)


def test_wrong_counters_are_corrected_at_start(gateway: Open) -> None:
    one = gateway(1)
    add(one, job("a"))
    one.engine.execute("UPDATE tallies SET number = -2")
    assert claim(gateway(2)) == ["a"]
    assert one.engine.execute("SELECT DISTINCT number FROM tallies").fetchall() == [(1,)]


# --- the tables ------------------------------------------------------------------------------------------


def test_database_of_release_0_2_1_opens_whole(gateway: Open, server: Server) -> None:
    """The dump is that of a running gateway."""
    server.run("psql", "-1", "-v", "ON_ERROR_STOP=1", "-f", Path(__file__).parent / "jobs-0.2.1-postgres.sql")
    server.run("psql", "-c", "UPDATE calls SET due = 0")  # due by any clock
    check_release_0_2_1(gateway(settings=NO_EXPIRY))


def test_concurrent_starts_create_the_tables_once(gateway: Open) -> None:
    gateways = [gateway(node) for node in range(4)]
    with ThreadPoolExecutor(4) as threads:
        found = list(threads.map(lambda one: add(one, job(f"a{one.engine._node}")), gateways))
    assert len(found) == 4
    assert len(claim(gateways[0])) == 4


def test_a_newer_format_and_another_cluster_are_refused_with_the_remedy(
    gateway: Open, server: Server
) -> None:
    add(gateway(), job("a"))
    with pytest.raises(StorageError, match="belongs to cluster `demo`: give each one its own"):
        add(gateway(cluster="other"), job("b"))
    server.run("psql", "-c", "ALTER TABLE jobs ADD COLUMN wish TEXT; UPDATE javacluster SET format = 99")
    add(gateway(), job("c"))  # a newer release has not locked it out
    with psycopg.connect(server.address, autocommit=True) as admin:
        admin.execute("UPDATE javacluster SET oldest = 99")
    with pytest.raises(StorageError, match=r"of a newer release .*: update this gateway"):
        add(gateway(), job("d"))


@pytest.mark.parametrize("address", ["", "secret", "host=a secret", "postgresql://u:secret@[::1/x"])
def test_invalid_connection_string_is_refused_without_quoting_it(address: str) -> None:
    with pytest.raises(ConfigError) as caught:
        PostgresConnection(address, monotonic_seconds, print)
    assert "secret" not in f"{caught.value}{caught.value.__cause__}"
