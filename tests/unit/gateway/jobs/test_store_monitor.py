"""The health and the backlog that a gateway reports of its job store."""

import resource

import pytest

from twisted.internet.defer import Deferred, fail
from twisted.internet.task import Clock

from cluster.api.job_store import JobStoreStatus
from cluster.errors import StorageError
from cluster.gateway.jobs.store_monitor import HUNG_S, PROBE_S, RECOVERY_S, WRITE_S, StoreMonitor
from cluster.gateway.store.lanes import AsyncStore, Lane
from cluster.gateway.store.sqlite import SqliteEngine
from cluster.gateway.store.store import JobStore
from cluster.telemetry.readings import store_readings
from tests.support.gateway.fake_gateway import InlineStore
from tests.support.store.job_store import SETTINGS, add, job


@pytest.fixture
def clock():
    return Clock()


@pytest.fixture
def store(tmp_path):
    store = InlineStore(JobStore(SqliteEngine(tmp_path / "jobs", SETTINGS)))
    add(store.database, job("a"), job("b"))
    yield store
    store.database.engine.close()


@pytest.fixture
def lanes(store):
    return AsyncStore({Lane.QUEUE: store})


@pytest.fixture
def monitor(lanes, clock):
    monitor = StoreMonitor(lanes, clock, clock.seconds, shared=False)
    monitor.start()
    yield monitor
    monitor.stop()
    assert not clock.getDelayedCalls()


def wait(clock, seconds):
    clock.pump([1] * round(seconds))


def test_the_gauges_show_the_backlog_and_its_age(monitor, clock):
    wait(clock, 41)
    assert {reading.name: reading.value for reading in store_readings(monitor.status())} == {
        "javacluster_job_store_ok": 1,
        "javacluster_job_store_shared": 0,
        "javacluster_backlog_jobs": 2,
        "javacluster_backlog_oldest_seconds": 41,
        "javacluster_job_store_unused_file": 0,
    }


def test_an_idle_gateway_notices_that_it_cannot_write(monitor, clock, tmp_path):
    limits = resource.getrlimit(resource.RLIMIT_FSIZE)
    resource.setrlimit(resource.RLIMIT_FSIZE, ((tmp_path / "jobs-wal").stat().st_size, limits[1]))
    try:
        wait(clock, WRITE_S)
        seen = []
        for _ in range(30):
            seen.append(monitor.status())
            wait(clock, 1)
    finally:
        resource.setrlimit(resource.RLIMIT_FSIZE, limits)
    assert {(status.ok, status.backlog) for status in seen} == {(False, 2)}
    assert "disk" in seen[0].error
    assert str(tmp_path) not in seen[0].error
    wait(clock, RECOVERY_S + PROBE_S)
    assert monitor.status() == JobStoreStatus(True, "", False, 2, clock.seconds())


def test_failing_jobs_count_although_the_probes_succeed(monitor, lanes, clock):
    def too_large(_database):
        raise StorageError("full")

    for _ in range(5):
        lanes.do(too_large).addErrback(lambda failure: failure.trap(StorageError))
        wait(clock, RECOVERY_S - 1)
        assert monitor.status().error == "full"


def test_a_missing_upload_is_no_failure_of_the_store(monitor, lanes):
    found = []
    lanes.do(lambda database: database.read_files(["0" * 64])).addCallback(found.extend)
    assert (found, monitor.status().ok) == ([None], True)


def test_a_hung_store_is_reported_and_gets_one_probe_at_a_time(monitor, store, clock):
    probes = []
    store.do = lambda _work: probes.append(Deferred()) or probes[-1]
    wait(clock, PROBE_S + HUNG_S)
    assert (monitor.status().ok, len(probes)) == (False, 1)
    store.do = lambda _work: fail(StorageError("down"))
    probes[0].errback(StorageError("down"))
    wait(clock, 10)
    assert monitor.status() == JobStoreStatus(False, "down", False, 2, clock.seconds())
