"""Style jobs on a worker with fake JVMs and a fake clock."""

from types import SimpleNamespace

import pytest

from twisted.internet.defer import Deferred, succeed

from cluster.java.compile.entry_point import Entry
from cluster.java.execution import input_runs
from cluster.java.execution.job_run import JobContext, JobRun
from cluster.java.sandbox.sandbox import CHANNEL, STDIN, STDOUT
from cluster.java.style import checks
from cluster.java.style.pool import IDLE_MIN, IDLE_S, StylePool
from cluster.java.style.process import CHECKS_MAX, LIFETIME_S, RESIDENT_MAX
from cluster.java.vm.one_shot import WATCH_S, OneShot
from cluster.java.vm.process import ProcessUsage
from cluster.java.vm.protocol import FAILED, CompilerResponse
from cluster.wire.jobs import HostFault, Job, JobResult, Verdict
from tests.support.engine.fake_jvm import FakeJvm
from tests.support.engine.one_shot_scene import READY
from tests.support.engine.runner_host import Compiled, Host
from tests.support.projects.checkstyle import STYLE_CAPS, style_job

pytestmark = pytest.mark.teaching

PROGRAM = style_job({}, "rules", {"A.java": "class A { }"})
COLD = JobResult(Verdict.OK, "from a new JVM")
DEADLINE_S = 60.0


class Worker:
    """Its ordinary runs give `COLD`, unless the deadline has passed."""

    def __init__(self, slots=1):
        self.clock = Host()
        self.pool = StylePool(self.clock, slots)
        self.compiled = Compiled()
        self.jvms = []
        self.outcomes = []
        toolchain = SimpleNamespace(
            release=17, version="17", classes=self.compiled, sandbox=SimpleNamespace(jar_cache=None)
        )
        toolchains = SimpleNamespace(choose=lambda _java: toolchain)
        finder = SimpleNamespace(choose=lambda *_: succeed(Entry("StyleServer", "main")))
        self._context = JobContext(self.clock, STYLE_CAPS, toolchains, self, finder, lambda: None)

    def take(self, _key, **_options):
        self.jvms.append(FakeJvm())
        one_shot = OneShot(self.clock, self.jvms[-1])
        self.jvms[-1].say(CHANNEL, READY)
        return one_shot

    def begin(self, tenant="ann"):
        work = JobRun(self._context, Job("0" * 32, 1, PROGRAM, tenant=tenant), DEADLINE_S, None)
        performed = Deferred.fromCoroutine(checks.perform(self.pool, work))
        performed.addCallback(work.attribute_starvation).addBoth(self.outcomes.append)
        return work

    def check(self, tenant="ann"):
        """Perform a job, and return the JVM that got it."""
        before = {jvm: jvm.written.get(STDIN) for jvm in self.jvms}
        self.begin(tenant)
        (jvm,) = (jvm for jvm in self.jvms if jvm.written.get(STDIN) != before.get(jvm))
        jvm.say(STDOUT, b"{}\n")
        return jvm


@pytest.fixture
def worker(monkeypatch):
    def run_cold(work):
        return succeed(COLD if work.remaining_s > 0 else JobResult(Verdict.EXPIRED))

    monkeypatch.setattr(input_runs, "perform", run_cold)
    return Worker()


def test_each_job_gets_only_its_own_report_from_the_same_jvm(worker):
    jvm = worker.check()
    worker.begin()
    jvm.say(STDOUT, b'{"violations"')
    assert len(worker.outcomes) == 1
    jvm.say(STDOUT, b":1}\n")
    assert [each.runs[0].stdout for each in worker.outcomes] == [b"\n{}\n", b'\n{"violations":1}\n']
    assert worker.jvms == [jvm]


def test_another_tenant_gets_another_jvm(worker):
    assert worker.check("ann") is not worker.check("bob")


def test_a_job_does_not_wait_for_a_busy_jvm(worker):
    worker.begin()
    worker.check()
    assert len(worker.jvms) == 2
    assert len(worker.outcomes) == 1


@pytest.mark.parametrize(("slots", "kept"), [(1, IDLE_MIN), (16, 4)])
def test_the_jvm_that_was_idle_longest_is_ended_when_too_many_are_idle(slots, kept):
    worker = Worker(slots)
    jvms = [worker.check(f"tenant{at}") for at in range(kept + 1)]
    assert [jvm.kills for jvm in jvms] == [1] + [0] * kept
    assert worker.pool.idle_count == kept


def test_an_idle_jvm_is_not_polled_and_is_ended_after_a_while(worker):
    jvm = worker.check()
    looks = jvm.looks
    worker.clock.advance(IDLE_S - 1)
    assert jvm.looks == looks
    assert not jvm.kills
    worker.clock.advance(1)
    assert jvm.kills
    jvm.end()
    assert not worker.clock.getDelayedCalls()


def test_a_jvm_in_constant_use_is_ended_after_its_lifetime(worker):
    while worker.clock.seconds() < LIFETIME_S:
        assert worker.check() is worker.jvms[0]
        worker.clock.advance(IDLE_S / 2)
    assert worker.jvms[0].kills
    assert worker.check() is worker.jvms[1]


def test_a_jvm_is_ended_after_its_last_check(worker):
    jvms = {worker.check() for _ in range(CHECKS_MAX)}
    assert [jvm.kills for jvm in jvms] == [1]


@pytest.mark.parametrize(
    "usage", [ProcessUsage(resident=RESIDENT_MAX + 1), ProcessUsage(cpu_s=STYLE_CAPS.cpu_s / 2 + 1)]
)
def test_a_jvm_that_has_used_much_memory_or_cpu_time_is_ended_after_its_response(worker, usage):
    jvm = worker.check()
    jvm.used = usage
    worker.check()
    assert worker.outcomes[-1].runs[0].shared_jvm
    assert jvm.kills
    assert not worker.pool.idle_count


def test_the_memory_limit_holds_during_a_later_check(worker):
    jvm = worker.check()
    worker.begin()
    jvm.used = ProcessUsage(resident=2 * STYLE_CAPS.memory_bytes)
    worker.clock.advance(WATCH_S)
    assert jvm.kills


def test_a_jvm_that_dies_or_prints_while_it_is_idle_is_not_used_again(worker):
    worker.check().end()
    assert not worker.pool.idle_count
    worker.check().say(STDOUT, b"late\n")
    assert worker.check() is worker.jvms[2]


def test_a_new_jvm_decides_a_check_whose_jvm_exits(worker):
    worker.begin()
    worker.jvms[0].end(1)
    assert worker.outcomes == [COLD]
    assert worker.check() is worker.jvms[1]


def test_a_new_jvm_decides_a_check_that_takes_a_quarter_of_its_time(worker):
    worker.begin()
    (jvm,) = worker.jvms
    worker.clock.pump([1] * 14)
    assert not jvm.kills
    worker.clock.advance(1)
    assert jvm.kills
    jvm.say(STDOUT, b"{}\n")
    assert not worker.outcomes
    jvm.end()
    assert worker.outcomes == [COLD]


def test_a_starved_check_continues_until_the_deadline_and_is_then_the_fault_of_the_host(worker):
    worker.begin()
    (jvm,) = worker.jvms
    for _second in range(int(DEADLINE_S)):
        assert not jvm.kills
        jvm.schedule(1, run_s=0.05, delay_s=0.95)
        worker.clock.advance(1)
    jvm.end()
    assert [each.host_fault for each in worker.outcomes] == [HostFault.STARVED]


def test_a_cancelled_job_ends_when_its_jvm_is_dead(worker):
    worker.begin().cancel()
    assert worker.jvms[0].kills
    assert not worker.outcomes
    worker.jvms[0].end()
    assert [each.verdict for each in worker.outcomes] == [Verdict.CANCELLED]


def test_cancelling_a_finished_job_leaves_its_jvm_to_the_next(worker):
    work = worker.begin()
    worker.jvms[0].say(STDOUT, b"{}\n")
    work.cancel()
    assert not worker.jvms[0].kills


def test_a_configuration_with_an_extension_is_tried_in_a_warm_jvm_only_once(worker):
    worker.begin()
    worker.jvms[0].end(3)
    worker.begin()
    assert worker.outcomes == [COLD, COLD]
    assert len(worker.jvms) == 1


def test_jars_with_which_the_server_does_not_compile_are_run_as_an_ordinary_program(worker):
    worker.compiled.answer = CompilerResponse(1, FAILED, "", (), "", {})
    worker.begin()
    assert worker.outcomes == [COLD]
    assert not worker.jvms
    assert len(worker.pool.excluded) == 1


@pytest.mark.parametrize(("is_warm", "running_s"), [(False, 1), (True, 4)])
def test_t1_a_check_counts_as_running_time_but_the_start_of_checkstyle_does_not(worker, is_warm, running_s):
    if is_warm:
        worker.check()
    meter = worker.begin().meter
    worker.jvms[0].has_runnable_thread = lambda: False
    meter.sample(4)
    assert meter.running_s == pytest.approx(running_s, abs=0.1)
