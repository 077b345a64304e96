"""Steal time gives the same results whether or not the kernel counts it as a thread's run time."""

from __future__ import annotations

import gzip
import struct
from types import SimpleNamespace

import pytest

from twisted.internet.error import ProcessDone
from twisted.internet.task import Clock
from twisted.python.failure import Failure

from cluster.core.jobs.leader.probes import SPIN_S, evaluate_probe
from cluster.java.compile.entry_point import Entry
from cluster.java.sandbox.cgroups import CgroupUsage
from cluster.java.sandbox.confinement import Confinement
from cluster.java.sandbox.sandbox import CHANNEL, CONTROL
from cluster.java.vm import accounting, process
from cluster.java.vm.one_shot import JvmTask, OneShot, RunOptions
from cluster.java.vm.process import Collector, Jvm, ProcessUsage
from cluster.java.vm.protocol import NONCE_BYTES
from cluster.java.vm.starvation import ThreadTimes, WaitBudget
from cluster.java.vm.steal import HostTicks, Kernel, StealFilter
from cluster.limits import Limits
from cluster.wire.jobs import Input, JobResult, Verdict
from tests.support.engine.fake_jvm import FakeJvm
from tests.support.engine.one_shot_scene import READY

STEP_S = 0.01
TICKS_PER_S = 100
WITH_OPTION = b"CONFIG_PARAVIRT=y\nCONFIG_PARAVIRT_TIME_ACCOUNTING=y\n"
WITHOUT_OPTION = b"CONFIG_PARAVIRT=y\n# CONFIG_PARAVIRT_TIME_ACCOUNTING is not set\n"
DEBIAN_12 = "#1 SMP PREEMPT_DYNAMIC Debian 6.1.76-1 (2024-02-01)"


@pytest.mark.parametrize(
    ("kernel", "charges_steal"),
    [
        (Kernel(WITH_OPTION, b"quiet", DEBIAN_12, "x86_64"), False),
        (Kernel(WITH_OPTION, b"quiet no-steal-acc\n", "#1 SMP", "x86_64"), True),
        (Kernel(WITHOUT_OPTION, b"", "#1 SMP", "x86_64"), True),
        (Kernel(None, b"", DEBIAN_12, "x86_64"), True),
        (Kernel(None, b"", "#1 SMP PREEMPT_DYNAMIC Debian 6.12.38-1 (2025-07-16)", "x86_64"), True),
        (Kernel(None, b"", "#1 SMP PREEMPT_DYNAMIC Debian 6.16.3-1 (2025-08-26)", "x86_64"), False),
        (Kernel(None, b"", DEBIAN_12, "aarch64"), False),
        (Kernel(None, b"", "#45-Ubuntu SMP", "x86_64"), False),
    ],
)
def test_only_a_kernel_that_is_known_to_charge_steal_is_corrected(kernel, charges_steal):
    assert kernel.charges_steal is charges_steal


@pytest.mark.parametrize(("config", "charges_steal"), [(WITH_OPTION, False), (WITHOUT_OPTION, True)])
def test_the_running_kernels_configuration_is_read(monkeypatch, config, charges_steal):
    files = {"/proc/config.gz": gzip.compress(config), "/proc/cmdline": b"quiet\n"}
    monkeypatch.setattr(accounting, "read_kernel_file", files.__getitem__)
    assert accounting.kernel_charges_steal.__wrapped__() is charges_steal


def test_the_filter_changes_nothing_without_steal():
    steal_filter = StealFilter()
    for step in range(50):
        assert steal_filter.subtract_steal(step * 0.013, HostTicks(3 * step, 700)) == step * 0.013


def test_the_filter_gives_no_credit_for_steal_while_the_process_was_idle():
    steal_filter = StealFilter()
    steal_filter.subtract_steal(1, HostTicks(0, 0))
    steal_filter.subtract_steal(1, HostTicks(100, 900))
    assert steal_filter.subtract_steal(2, HostTicks(200, 900)) == 2


def test_the_filtered_cpu_time_never_decreases():
    steal_filter = StealFilter()
    steal_filter.subtract_steal(0, HostTicks(0, 0))
    assert steal_filter.subtract_steal(0.09, HostTicks(0, 0)) == 0.09
    assert steal_filter.subtract_steal(0.1, HostTicks(2, 8)) == 0.09
    assert steal_filter.subtract_steal(1, HostTicks(20, 80)) == pytest.approx(0.2)


class MeteredJvm(FakeJvm):
    """Reads its counters as a real `Jvm` does."""

    usage = Jvm.usage
    cpu_s = Jvm.cpu_s
    cgroup_cpu_s = Jvm.cgroup_cpu_s
    read_collector = Jvm.read_collector
    read_accounting = Jvm.read_accounting


class Guest:
    """A virtual machine with either kind of kernel, and a JVM with one thread and a cgroup."""

    def __init__(self, monkeypatch, charges_steal):
        self.clock = Clock()
        self.charges_steal = charges_steal
        self.busy_s = 0.0
        self.stolen_s = 0.0
        self.run_s = 0.05
        self.runs = []
        self.thread = 1
        monkeypatch.setattr(accounting, "kernel_charges_steal", lambda: charges_steal)
        monkeypatch.setattr(accounting, "read_host_ticks", self.read_host_ticks)
        monkeypatch.setattr(accounting, "os", SimpleNamespace(listdir=lambda _path: list(self.jvm.threads)))
        monkeypatch.setattr(
            accounting, "read_thread", lambda _pid, thread, _earlier=None: self.jvm.threads[thread]
        )
        monkeypatch.setattr(process, "_read_cpu_clock", lambda _pid: self.run_s)
        monkeypatch.setattr(process, "read_usage", lambda _pid: ProcessUsage(self.run_s))
        monkeypatch.setattr(process, "read_collector", lambda _pid: Collector(self.run_s / 4))
        self.jvm = MeteredJvm()
        self.jvm.threads[1] = ThreadTimes(self.run_s)
        cgroup = SimpleNamespace(cpu_s=lambda: self.run_s, usage=lambda: CgroupUsage(cpu_s=self.run_s))
        self.jvm.confinement = Confinement(cgroup=cgroup)
        self.one_shot = OneShot(self.clock, self.jvm)
        self.budget = WaitBudget.for_job(120)

    def read_host_ticks(self):
        return HostTicks(round(self.busy_s * TICKS_PER_S), round(self.stolen_s * TICKS_PER_S))

    def start(self, listener=None, **limits):
        task = JvmTask(Entry("", "main"), {}, Input(), Limits(**limits), listener=listener)
        self.one_shot.run(task, 120, RunOptions(budget=self.budget)).addCallback(self.runs.append)
        self.jvm.say(CHANNEL, READY)

    def advance(self, seconds, stolen_share, *, computes=True):
        """Let time pass until the JVM is killed. While the program sleeps, another process computes."""
        for _step in range(round(seconds / STEP_S)):
            if self.jvm.kills:
                return
            self.busy_s += (1 - stolen_share) * STEP_S
            self.stolen_s += stolen_share * STEP_S
            if computes:
                step_s = STEP_S if self.charges_steal else (1 - stolen_share) * STEP_S
                self.run_s += step_s
                times = self.jvm.threads.get(self.thread, ThreadTimes())
                self.jvm.threads[self.thread] = ThreadTimes(times.run_s + step_s)
            self.clock.advance(STEP_S)

    def send(self, kind, payload=b""):
        nonce = self.jvm.written[CONTROL][1:][:NONCE_BYTES]
        self.jvm.say(CHANNEL, kind + struct.pack(">I", NONCE_BYTES + len(payload)) + nonce + payload)

    def finish(self):
        if not self.jvm.kills:
            self.send(b"D")
        self.jvm.processEnded(Failure(ProcessDone(0)))
        return self.runs[0]


@pytest.fixture(params=[True, False], ids=["steal in run time", "steal not in run time"])
def guest(request, monkeypatch):
    return Guest(monkeypatch, request.param)


def test_a_correct_program_passes_both_limits_despite_steal(guest):
    guest.start(wall_s=2, cpu_s=1)
    guest.advance(4, 0.8)
    run = guest.finish()
    assert run.verdict is Verdict.OK
    assert run.cpu_s == pytest.approx(0.8, abs=0.02)


@pytest.mark.parametrize("stolen_share", [0, 0.3, 0.8])
@pytest.mark.parametrize(("detail", "limits"), [("cpu", (30, 1)), ("wall", (1, 30))])
def test_an_endless_loop_gets_exactly_its_limit(guest, stolen_share, detail, limits):
    guest.start(wall_s=limits[0], cpu_s=limits[1])
    guest.advance(30, stolen_share)
    run = guest.finish()
    assert run.verdict is Verdict.TIME_LIMIT
    assert run.detail == detail
    assert not guest.one_shot.wall.starvation
    assert guest.busy_s == pytest.approx(1, abs=0.11)


def test_a_sleeping_program_is_credited_only_the_steal_while_it_computed(guest):
    guest.start(wall_s=3, cpu_s=1)
    guest.advance(1.1, 0.8)
    guest.jvm.is_runnable = lambda _thread: False
    guest.advance(30, 0.8, computes=False)
    assert guest.finish().verdict is Verdict.TIME_LIMIT
    assert guest.clock.seconds() == pytest.approx(3.8, abs=0.05)


def test_a_program_that_gets_almost_no_cpu_is_starved(guest):
    guest.start(wall_s=2, cpu_s=2)
    guest.advance(30, 0.9)
    assert guest.one_shot.wall.starvation


@pytest.mark.parametrize("stolen_share", [0, 0.5, 0.8])
def test_a_probe_sees_the_share_that_was_not_stolen(guest, stolen_share):
    guest.start()
    guest.advance(SPIN_S, stolen_share)
    reading = evaluate_probe(JobResult(Verdict.OK, runs=(guest.finish(),)))
    assert reading.cpu_share == pytest.approx(1 - stolen_share, abs=0.03)


def test_the_collectors_time_keeps_its_proportion(guest):
    guest.start()
    guest.advance(2, 0.8)
    assert guest.jvm.read_collector().cpu_s == pytest.approx(guest.jvm.cpu_s() / 4)


def test_the_abandoned_thread_of_a_unit_test_gets_its_whole_timeout(guest):
    guest.start(SimpleNamespace(on_event=lambda event, *_output: event != b"over"))
    guest.send(b"T", b"began")
    guest.thread = 2
    guest.advance(1, 0.8)
    guest.jvm.measure_age = lambda _nano_time: 1.0
    times = b'"began_ns":0,"failed_ns":1000000000'
    guest.send(
        b"T", b'{"event":"timeout",%b,"message":"timed out after 1 second","accompanied":true}' % times
    )
    guest.send(b"T", b"over")
    guest.advance(30, 0.8)
    assert not guest.one_shot.wall.starvation
    assert guest.busy_s == pytest.approx(1, abs=0.05)
