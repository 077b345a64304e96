"""A job that fails on a damaged host gets a host fault, and the core learns of the damage first."""

from types import SimpleNamespace

import pytest

from twisted.internet.defer import Deferred, succeed

from cluster.api.job_store import JobStoreStatus
from cluster.core.events import DiskTimed, FaultChanged
from cluster.java.toolchains.integrity import JdkIntegrity
from cluster.java.toolchains.jdk_files import JdkFiles
from cluster.net.disk.periodic_check import HUNG_S, INTERVAL_S, RETRY_S
from cluster.node.self_checks import JdkChanged, SelfChecks
from cluster.wire.health import Cause
from cluster.wire.jobs import HostFault, Job, JobResult, Options, Program, Source, Verdict
from tests.support.engine.jdk_files import create_home, replace_file
from tests.support.threads import ManualThreads


class FakeToolchain:
    def __init__(self, release, home):
        self.release = release
        self.files = JdkFiles(create_home(home))
        self.classes = {"cached": "errors"}
        self.find_loss = lambda: ""

    @property
    def changes(self):
        return self.files.changes


class Worker:
    """The checks of a worker with Java 17 and 25."""

    def __init__(self, directory):
        self.reactor = ManualThreads()
        self.events = []
        self.write_times = []
        self.doubted = []
        self.state = directory / "state"
        self.state.mkdir()
        self.jdks = {release: FakeToolchain(release, directory / str(release)) for release in (17, 25)}
        self.zones = directory / "17/lib/tzdb.dat"
        toolchains = SimpleNamespace(
            offered=tuple(self.jdks.values()),
            find_used=lambda program: [self.jdks[program.options.java]],
            doubt=lambda toolchain, **_: self.doubted.append(toolchain.release),
        )
        integrity = JdkIntegrity(self.reactor, lambda: toolchains)
        self.checks = SelfChecks(
            self.reactor, self.state, self.feed, integrity, lambda: None, self.reactor.start_thread
        )
        self.checks.start()
        self.reactor.run_threads()

    def feed(self, event):
        if isinstance(event, DiskTimed):
            self.write_times.append(event.seconds)
        else:
            self.events.append(event)

    def begin(self, java=17):
        run = Deferred()
        job = Job("0" * 32, 1, Program((Source("", "class A {}"),), options=Options(java=java)))
        self.checks.supervise(job, lambda: run).addBoth(self.events.append)
        return run

    def run(self, verdict, java=17):
        self.begin(java).callback(JobResult(verdict))
        self.reactor.run_threads()
        return self.events[-1]

    def wait(self, seconds):
        self.reactor.advance(seconds)
        self.reactor.run_threads()


@pytest.fixture
def worker(tmp_path):
    return Worker(tmp_path)


def test_a_successful_job_waits_for_no_check(worker):
    worker.begin().callback(JobResult(Verdict.OK))
    assert worker.events == [JobResult(Verdict.OK)]
    assert worker.reactor.threads == []


def test_a_failure_on_a_sound_host_keeps_its_verdict(worker):
    assert worker.run(Verdict.RUNTIME_ERROR) == JobResult(Verdict.RUNTIME_ERROR)
    assert list(worker.state.iterdir()) == []


@pytest.mark.parametrize("verdict", [Verdict.RUNTIME_ERROR, Verdict.TESTS_FAILED, Verdict.COMPILE_ERROR])
def test_a_failure_before_the_next_periodic_check_becomes_a_host_fault(worker, verdict):
    worker.zones.unlink()
    outcome = worker.run(verdict)
    assert outcome.host_fault == HostFault.DAMAGED
    assert "lib/tzdb.dat is missing" in outcome.message
    assert worker.events[0].cause is Cause.JDK
    assert worker.jdks[17].classes == {}


def test_damage_to_another_jdk_changes_no_verdict(worker):
    worker.zones.unlink()
    assert worker.run(Verdict.RUNTIME_ERROR, java=25) == JobResult(Verdict.RUNTIME_ERROR)


def test_a_failure_during_an_update_is_excused_once(worker):
    run = worker.begin()
    replace_file(worker.zones, worker.zones.read_bytes())
    run.callback(JobResult(Verdict.RUNTIME_ERROR))
    worker.reactor.run_threads()
    assert [failure.type for failure in worker.events] == [JdkChanged]
    assert worker.run(Verdict.RUNTIME_ERROR) == JobResult(Verdict.RUNTIME_ERROR)


def test_a_failure_on_a_disk_that_hangs_becomes_a_host_fault(worker):
    worker.begin().callback(JobResult(Verdict.TIME_LIMIT))
    worker.reactor.advance(HUNG_S)
    assert worker.events[-1].host_fault == HostFault.DAMAGED


def test_a_failing_disk_is_blamed_only_for_the_workers_own_errors(worker):
    worker.state.rmdir()
    assert worker.run(Verdict.INTERNAL_ERROR).host_fault == HostFault.DAMAGED
    assert worker.run(Verdict.RUNTIME_ERROR) == JobResult(Verdict.RUNTIME_ERROR)


def test_a_failing_disk_and_its_recovery_are_reported_without_a_job(worker):
    worker.state.rmdir()
    worker.wait(INTERVAL_S)
    worker.state.mkdir()
    worker.wait(RETRY_S)
    error = f"can't write to {worker.state}: No such file or directory"
    assert worker.events == [FaultChanged(Cause.DISK, error), FaultChanged(Cause.DISK, "")]


def test_a_change_that_the_start_of_a_job_finds_excuses_its_failure(worker):
    def run():
        worker.jdks[17].files.changes += 1
        return succeed(JobResult(Verdict.RUNTIME_ERROR))

    job = Job("0" * 32, 1, Program((Source("", "class A {}"),), options=Options(java=17)))
    worker.checks.supervise(job, run).addErrback(worker.events.append)
    worker.reactor.run_threads()
    assert [failure.type for failure in worker.events] == [JdkChanged]


def test_a_removed_jdk_is_doubted(worker):
    home = worker.jdks[25].files.home
    home.rename(home.with_name("updated"))
    worker.wait(INTERVAL_S)
    assert worker.doubted == [25]


def test_a_failure_without_the_prepared_files_is_a_host_fault(worker):
    worker.jdks[17].find_loss = lambda: "prepared files were deleted"
    assert worker.run(Verdict.TESTS_FAILED).host_fault == HostFault.DAMAGED


def test_a_gateway_reports_its_failing_store(tmp_path):
    reactor = ManualThreads()
    events = []
    status = JobStoreStatus(ok=False, error="the disk is full", shared=False, backlog=0, oldest_s=0)
    SelfChecks(reactor, tmp_path, events.append, None, lambda: status, reactor.start_thread).start()
    reactor.run_threads()
    reactor.pump([RETRY_S] * 3)
    faults = [event for event in events if not isinstance(event, DiskTimed)]
    assert faults == [FaultChanged(Cause.STORE, "the disk is full")]


def test_the_disk_check_reports_the_time_of_its_fsync(worker, monkeypatch):
    monkeypatch.setattr("os.fsync", lambda _fd: worker.reactor.advance(0.25))
    worker.wait(INTERVAL_S)
    assert worker.write_times == [0, 0.25]


def test_the_disk_check_measures_the_free_space(worker):
    assert 0 < worker.checks.disk_space.free_bytes <= worker.checks.disk_space.size_bytes
