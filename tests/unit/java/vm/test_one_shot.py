"""One run: its deadlines, its streams, and its result, which comes only after the process has ended."""

from __future__ import annotations

import struct

import pytest

from twisted.internet.task import Clock

from cluster.errors import RemoteProtocolError
from cluster.java.compile.entry_point import Entry
from cluster.java.jdk.cds_archive import STEPS
from cluster.java.sandbox.cgroups import CgroupUsage
from cluster.java.sandbox.sandbox import CHANNEL, CONTROL, STDERR, STDIN, STDOUT
from cluster.java.vm.flags import data_limit, divide_memory, resident_limit
from cluster.java.vm.one_shot import DYING_S, LISTING_S, START_S, WATCH_S, JvmTask, OneShot
from cluster.java.vm.process import Collector, ProcessUsage
from cluster.java.vm.protocol import NONCE_BYTES, REPORTS_HALT, WARM_ORDER, WARM_TESTS_ORDER
from cluster.java.vm.warmup import WarmUp
from cluster.limits import MIB, Limits
from cluster.wire.jobs import Input, Run, Verdict
from tests.support.engine.fake_jvm import FakeJvm
from tests.support.engine.one_shot_scene import READY, Scene


class Listener:
    """Takes events until one says `stop`."""

    def __init__(self) -> None:
        self.events: list[tuple[bytes, bytes]] = []

    def on_event(self, event: bytes, stdout: bytes, cpu_s: float, stderr: bytes = b"") -> bool:
        if event == b"malformed":
            raise RemoteProtocolError("malformed")
        self.events.append((event, stdout))
        return event != b"stop"


class Tests(Scene):
    """A run of unit tests, with 2 s of wall time and 1 s of CPU time for each."""

    __test__ = False

    def __init__(self) -> None:
        super().__init__()
        self.listener = Listener()
        task = JvmTask(Entry("", "main"), {}, Input(), self.limits, opening=b"open", listener=self.listener)
        self.clock = Clock()
        self.jvm = FakeJvm()
        self.results = []
        self.one_shot = OneShot(self.clock, self.jvm)
        self.one_shot.run(task, 60.0).addCallback(self.results.append)
        self.ready()

    def event(self, event: bytes) -> None:
        nonce = self.jvm.written[CONTROL][len(b"open") + 1 :][:NONCE_BYTES]
        self.jvm.say(CHANNEL, b"T" + struct.pack(">I", NONCE_BYTES + len(event)) + nonce + event)


def test_the_limits_count_for_each_unit_test() -> None:
    scene = Tests()
    assert scene.jvm.written[CONTROL].startswith(b"opent"), (
        "the libraries are opened before the program is there"
    )
    for number in range(1, 4):
        scene.clock.advance(1.5)
        scene.jvm.used = ProcessUsage(cpu_s=0.9 * number)
        scene.jvm.say(CHANNEL, b"O\0\0\0\x06output")
        scene.event(b"next")
    assert scene.jvm.kills == 0
    assert scene.listener.events == [(b"next", b"output")] * 3
    assert scene.jvm.bound is None, "the kernel can't count anew"
    scene.clock.advance(2.0)
    assert scene.jvm.kills == 1
    scene.jvm.end()
    assert scene.result.verdict is Verdict.TIME_LIMIT
    assert scene.result.detail == "wall"
    assert scene.result.wall_s == 2.0


def test_junit_has_time_to_list_the_tests_whatever_their_limits() -> None:
    scene = Tests()
    scene.jvm.used = ProcessUsage(cpu_s=5.0)
    scene.clock.advance(LISTING_S - 0.1)
    assert scene.jvm.kills == 0
    scene.clock.advance(0.2)
    scene.jvm.end()
    assert scene.result.message == "ran longer than 10 s"


def test_a_jvm_of_unit_tests_is_killed_when_the_listener_stops() -> None:
    scene = Tests()
    scene.event(b"stop")
    scene.event(b"more")
    assert scene.jvm.kills == 1
    assert len(scene.listener.events) == 1
    scene.jvm.end()
    assert scene.result.signal == 9
    assert not scene.one_shot.killed_externally


def test_an_event_that_no_driver_sends_ends_the_jvm() -> None:
    scene = Tests()
    scene.event(b"malformed")
    scene.jvm.end()
    assert scene.result.message == "the program wrote to a file descriptor that it did not open"


def test_unit_tests_are_warmed_up_first() -> None:
    jvm = FakeJvm()
    one_shot = OneShot(Clock(), jvm, WarmUp(b"open"))
    jvm.say(CHANNEL, READY)
    for _ in range(STEPS + 1):
        assert not one_shot.warmup.is_complete
        one_shot.warm_up()
        jvm.say(CHANNEL, b"W\0\0\0\0")
    assert one_shot.warmup.is_complete
    assert jvm.written[CONTROL] == b"open" + WARM_TESTS_ORDER + STEPS * WARM_ORDER
    task = JvmTask(Entry("", "main"), {}, Input(), Limits(), opening=b"open", listener=Listener())
    one_shot.run(task, 60.0)
    assert jvm.written[CONTROL].count(b"open") == 1


def test_a_program_is_handed_over_when_the_jvm_waits_for_it() -> None:
    scene = Scene()
    assert scene.jvm.written == {}
    scene.jvm.used = ProcessUsage(cpu_s=0.25)
    scene.ready()
    assert scene.jvm.written[STDIN] == b"in"
    assert b"class" in scene.jvm.written[CONTROL]
    assert sorted(scene.jvm.closed) == [STDIN, CONTROL]
    assert scene.jvm.bound == 0.25 + 1.0, "what its start took is not the program's"
    assert scene.jvm.looks == 1


def test_the_result_waits_for_the_end_of_the_process() -> None:
    """The program's value alone does not free the slot."""
    scene = Scene()
    scene.ready()
    scene.jvm.say(STDOUT, b"text")
    scene.record(b"V", b"value")
    assert scene.results == []
    scene.jvm.end(0)
    assert scene.result.verdict is Verdict.OK
    assert scene.result.value == b"value"
    assert scene.result.stdout == b"text"


@pytest.mark.parametrize(
    ("remaining_s", "expected"), [(60.0, (Verdict.TIME_LIMIT, "wall")), (1.0, (Verdict.EXPIRED, ""))]
)
def test_the_earlier_of_wall_limit_and_deadline_ends_the_run(
    remaining_s: float, expected: tuple[Verdict, str]
) -> None:
    scene = Scene(remaining_s)
    scene.ready()
    scene.clock.pump([0.05] * 60)
    assert scene.jvm.kills
    scene.jvm.end()
    assert (scene.result.verdict, scene.result.detail) == expected


def test_cpu_time_before_the_program_is_not_charged() -> None:
    scene = Scene()
    scene.jvm.used = ProcessUsage(cpu_s=5.0)
    scene.ready()
    scene.jvm.used = ProcessUsage(cpu_s=5.9)
    scene.clock.advance(0.1)
    assert scene.jvm.kills == 0
    scene.jvm.used = ProcessUsage(cpu_s=6.1)
    scene.clock.advance(0.1)
    assert scene.jvm.kills
    scene.jvm.end()
    assert scene.result.verdict is Verdict.TIME_LIMIT
    assert scene.result.detail == "cpu"
    assert scene.result.cpu_s == 1.1, "in microseconds"


def test_a_jobs_deadline_includes_the_start_of_its_jvm() -> None:
    """The deadline counts from the call of `run`, not from the start of the program (W4)."""
    scene = Scene(1.0)
    scene.clock.advance(0.9)
    scene.ready()
    scene.clock.advance(0.15)
    assert scene.jvm.kills
    scene.jvm.end()
    assert scene.result.verdict is Verdict.EXPIRED


def test_a_program_that_exceeds_its_cpu_time_before_the_first_check_has_a_time_limit() -> None:
    """The result tells how much CPU time was used, and must not call that within the limit."""
    scene = Scene(cpu_s=0.01)
    scene.ready()
    scene.jvm.used = ProcessUsage(cpu_s=0.03)
    scene.record(b"D")
    scene.jvm.end(0)
    assert scene.result.verdict is Verdict.TIME_LIMIT
    assert scene.result.detail == "cpu"
    assert scene.result.exit_code == 0


def test_memory_that_the_kernel_keeps_for_files_counts() -> None:
    """An empty file takes a thousand bytes of kernel memory, which no process and no size limit counts."""
    scene = Scene()
    scene.ready()
    scene.jvm.used = ProcessUsage(resident=100 * MIB)
    scene.jvm.files = 100 * MIB
    scene.clock.advance(0.1)
    assert scene.jvm.kills == 0
    scene.jvm.files = 300 * MIB
    scene.clock.advance(0.1)
    scene.jvm.end()
    assert scene.result.verdict is Verdict.MEMORY_LIMIT
    assert scene.result.detail == "native"


def test_resident_memory_over_the_limit_ends_the_run() -> None:
    scene = Scene()
    scene.ready()
    scene.jvm.used = ProcessUsage(resident=400 * MIB, peak=400 * MIB)
    scene.clock.advance(0.1)
    scene.jvm.end()
    assert scene.result.verdict is Verdict.MEMORY_LIMIT
    assert scene.result.detail == "native"
    assert scene.result.peak_memory_bytes == 400 * MIB


@pytest.mark.parametrize(("descriptor", "name"), [(STDOUT, "stdout"), (STDERR, "stderr")])
def test_output_over_the_limit_is_truncated_and_ends_the_run(descriptor: int, name: str) -> None:
    scene = Scene()
    scene.ready()
    scene.jvm.say(descriptor, b"12345678")
    assert scene.jvm.kills == 0
    scene.jvm.say(descriptor, b"9")
    assert scene.jvm.kills
    scene.jvm.say(descriptor, b"more")
    scene.jvm.end()
    assert scene.result.verdict is Verdict.OUTPUT_LIMIT
    assert scene.result.detail == name
    assert getattr(scene.result, name) == b"12345678"
    assert getattr(scene.result, f"{name}_truncated")


def test_the_first_cause_of_a_kill_decides_the_verdict() -> None:
    scene = Scene()
    scene.ready()
    scene.one_shot.cancel()
    scene.jvm.say(STDOUT, b"123456789")
    scene.jvm.end()
    assert scene.result.verdict is Verdict.CANCELLED


def test_a_run_can_be_cancelled_before_its_jvm_has_the_program() -> None:
    scene = Scene()
    scene.one_shot.cancel()
    scene.ready()
    assert CONTROL not in scene.jvm.written
    scene.jvm.end()
    assert scene.result.verdict is Verdict.CANCELLED


def test_a_failed_start_is_an_internal_error_with_the_jvms_output() -> None:
    scene = Scene()
    scene.jvm.say(STDERR, b"no such thing")
    scene.clock.advance(START_S)
    assert scene.jvm.kills
    scene.jvm.end()
    assert scene.result.verdict is Verdict.INTERNAL_ERROR
    assert "no such thing" in scene.result.message
    assert not scene.one_shot.has_program


def test_a_start_timeout_names_its_duration() -> None:
    scene = Scene()
    scene.clock.advance(START_S)
    scene.jvm.end()
    assert "did not answer for 60 s" in scene.result.message


@pytest.mark.parametrize(
    ("code", "reason", "number"),
    [(137, "it was killed", 9), (159, "it printed nothing and ended with exit code 159", None)],
)
def test_a_failed_start_without_output_names_the_exit_status(
    code: int, reason: str, number: int | None
) -> None:
    scene = Scene()
    scene.jvm.end(code)
    assert scene.result.message == f"the JVM did not start: {reason}"
    assert scene.result.signal == number


def test_a_program_that_comes_during_a_step_of_the_warm_up_waits_for_its_end() -> None:
    waiting = OneShot(Clock(), jvm := FakeJvm())
    jvm.say(CHANNEL, READY)
    waiting.warm_up()
    waiting.run(JvmTask(Entry("A", "run"), {}, Input(), Limits()), 60.0)
    before = waiting.has_program, jvm.written[CONTROL]
    jvm.say(CHANNEL, b"W" + bytes(4))
    assert before == (False, WARM_ORDER)
    assert waiting.has_program is True
    assert waiting.warmup.steps_done == 1


def test_a_jvm_that_died_while_it_waited_is_given_no_program() -> None:
    """The program may get another JVM: it has not run, and does not count as killed externally."""
    scene = Scene()
    scene.jvm.killed = True
    scene.ready()
    assert scene.jvm.written == {}
    scene.jvm.end(137)
    assert scene.result.verdict is Verdict.INTERNAL_ERROR
    assert scene.one_shot.has_program is False
    assert scene.one_shot.killed_externally is False


@pytest.mark.parametrize(
    ("exit_payload", "then", "is_kill"),
    [
        pytest.param(REPORTS_HALT, b"", True, id="no halt"),
        pytest.param(REPORTS_HALT, b"H\0\0\0\0", False, id="halt"),
        pytest.param(REPORTS_HALT, b"H\0\0\0\x09H\0\0\0\0", False, id="halt inside a forged record"),
        pytest.param(b"\0", b"", False, id="JDK without the patch"),
    ],
)
def test_exit_code_137_during_the_shutdown_is_a_kill_only_without_a_halt(
    exit_payload: bytes, then: bytes, is_kill: bool
) -> None:
    scene = Scene()
    scene.ready()
    scene.record(b"D")
    scene.record(b"E", exit_payload)
    scene.jvm.say(CHANNEL, then)
    scene.jvm.end(137)
    assert scene.one_shot.killed_externally is is_kill
    assert scene.result.verdict is (Verdict.SIGNALLED if is_kill else Verdict.RUNTIME_ERROR)


def test_a_second_halt_record_ends_the_run() -> None:
    scene = Scene()
    scene.ready()
    scene.jvm.say(CHANNEL, 2 * b"H\0\0\0\0")
    assert scene.jvm.kills


def test_a_flood_on_the_launchers_channel_ends_the_run_at_once() -> None:
    """A program that found the nonce costs its node two checks of its usage, not one for each record."""
    scene = Scene()
    scene.ready()
    looks = scene.jvm.looks
    for _ in range(100):
        scene.record(b"E")
    assert scene.jvm.kills
    assert scene.jvm.looks - looks <= 3
    scene.jvm.end()
    assert scene.result.verdict is Verdict.RUNTIME_ERROR
    assert scene.result.signal == 9
    assert "file descriptor" in scene.result.message


def test_the_cgroups_usage_counts_until_the_end() -> None:
    """The cgroup also counts what was used after the last check; usage before the program is subtracted."""
    scene = Scene()
    scene.jvm.used = ProcessUsage(cpu_s=5.0, peak=MIB)
    scene.jvm.cgroup_cpu_used = 4.0
    scene.ready()
    scene.jvm.used = None  # the process is gone before the next check
    scene.jvm.cgroup_usage = CgroupUsage(cpu_s=4.75, peak=77 * MIB)
    scene.jvm.end(0)
    assert scene.result.cpu_s == pytest.approx(0.75)
    assert scene.result.peak_memory_bytes == 77 * MIB


def test_a_kill_by_the_cgroups_oom_killer_is_a_memory_limit() -> None:
    """The evidence is the kernel's own count of such kills."""
    scene = Scene()
    scene.ready()
    scene.jvm.cgroup_usage = CgroupUsage(out_of_memory=1)
    scene.jvm.end(137)
    assert scene.result.verdict is Verdict.MEMORY_LIMIT
    assert scene.result.detail == "native"


def test_other_threads_are_killed_shortly_after_main_ran_out_of_memory() -> None:
    """The threads could run for ever, and the verdict would name what ended them, not the lack of memory."""
    scene = Scene(wall_s=60.0)
    scene.ready()
    scene.record(b"X", b"hjava.lang.OutOfMemoryError")
    assert scene.jvm.kills == 0, "what it prints of its death may still arrive"
    scene.clock.advance(DYING_S)
    assert scene.jvm.kills
    scene.jvm.end()
    assert scene.result.verdict is Verdict.MEMORY_LIMIT
    assert scene.result.detail == "heap"


def test_a_program_near_its_cpu_limit_is_checked_sooner() -> None:
    """Otherwise a program could exceed its limit by as much as the time between two checks."""
    scene = Scene()
    scene.ready()
    scene.jvm.used = ProcessUsage(cpu_s=0.97)
    scene.clock.advance(WATCH_S)
    scene.jvm.used = ProcessUsage(cpu_s=1.01)
    scene.clock.advance(WATCH_S / 2)
    assert scene.jvm.kills
    scene.jvm.end()
    assert scene.result.verdict is Verdict.TIME_LIMIT
    assert scene.result.detail == "cpu"


def test_a_program_near_its_memory_limit_is_checked_sooner() -> None:
    """Otherwise it could take hundreds of megabytes from the host between two checks."""
    scene = Scene()
    scene.ready()
    most = resident_limit(scene.limits)
    scene.jvm.used = ProcessUsage(resident=most - 8 * MIB)
    scene.clock.advance(WATCH_S)
    assert scene.jvm.kills == 0
    scene.jvm.used = ProcessUsage(resident=most + 8 * MIB)
    scene.clock.advance(WATCH_S / 10)
    assert scene.jvm.kills
    scene.jvm.end()
    assert scene.result.verdict is Verdict.MEMORY_LIMIT
    assert scene.result.detail == "native"


def test_a_value_may_be_as_long_as_the_output_limit() -> None:
    """The maximum length of an exception's message does not apply to values."""
    scene = Scene(output_bytes=MIB)
    scene.ready()
    scene.record(b"V", b"v" * MIB)
    scene.jvm.end(0)
    assert scene.result.verdict is Verdict.OK
    assert len(scene.result.value or b"") == MIB


def test_measured_cpu_time_never_decreases() -> None:
    """The kernel's coarse counter, which is read where the fine one is unavailable, may lag behind."""
    scene = Scene()
    scene.ready()
    scene.jvm.used = ProcessUsage(cpu_s=0.5)
    scene.clock.advance(WATCH_S)
    scene.jvm.used = ProcessUsage(cpu_s=0.49)
    scene.clock.advance(WATCH_S)
    scene.jvm.end(0)
    assert scene.result.cpu_s == 0.5


@pytest.mark.parametrize(("share", "verdict"), [(0.95, Verdict.MEMORY_LIMIT), (0.85, Verdict.RUNTIME_ERROR)])
def test_a_jvm_that_exits_near_its_data_limit_has_a_memory_limit(share: float, verdict: Verdict) -> None:
    """Without a control group, the last check of the memory is the evidence."""
    scene = Scene()
    scene.ready()
    scene.jvm.used = ProcessUsage(data=int(share * data_limit(scene.limits)))
    scene.clock.advance(WATCH_S)
    scene.jvm.end(1)
    assert scene.result.verdict is verdict


@pytest.mark.parametrize(("used", "externally"), [(0.95, False), (0.85, True)])
def test_a_kill_near_the_cpu_limit_is_the_kernels_and_an_earlier_one_is_external(
    used: float, externally: bool
) -> None:
    """RLIMIT_CPU kills a program that the watchdog did not end in time."""
    scene = Scene()
    scene.ready()
    scene.jvm.used = ProcessUsage(cpu_s=used)
    scene.clock.advance(WATCH_S)
    scene.jvm.end(137)
    verdict = Verdict.SIGNALLED if externally else Verdict.TIME_LIMIT
    detail = "" if externally else "cpu"
    assert scene.result.verdict is verdict
    assert scene.result.detail == detail
    assert scene.one_shot.killed_externally is externally


@pytest.mark.parametrize(
    ("heap", "collector", "by_cpu", "by_wall"),
    [
        (1.1, Collector(0.9, working=True), "heap", "heap"),
        (1.1, Collector(0.9, working=False), "heap", "wall"),  # the program waits, with its memory full
        (1.1, Collector(0.4, working=True), "cpu", "wall"),
        (0.6, Collector(0.9, working=True), "cpu", "wall"),
    ],
)
def test_time_that_went_into_collecting_a_full_heap_is_the_memory_limit(
    heap: float, collector: Collector, by_cpu: str, by_wall: str
) -> None:
    for cpu_s, wanted in ((1.01, by_cpu), (0.99, by_wall)):
        scene = Scene()
        scene.ready()
        resident = int(heap * divide_memory(scene.limits.memory_bytes).heap)
        scene.jvm.used = ProcessUsage(cpu_s=cpu_s, resident=resident)
        scene.jvm.collects = collector
        scene.clock.advance(WATCH_S)
        scene.clock.advance(scene.limits.wall_s)
        scene.jvm.end()
        assert scene.result.detail == wanted


def test_garbage_collection_before_the_program_is_not_charged() -> None:
    clock = Clock()
    jvm = FakeJvm()
    one_shot = OneShot(clock, jvm)
    jvm.say(CHANNEL, READY)
    one_shot.warm_up()
    jvm.collects = Collector(0.9, working=True)
    jvm.say(CHANNEL, b"W" + bytes(4))
    results: list[Run] = []
    limits = Limits(wall_s=2.0, cpu_s=1.0)
    one_shot.run(JvmTask(Entry("A", "run"), {"A": b"class"}, Input(), limits), 60.0).addCallback(
        results.append
    )
    jvm.used = ProcessUsage(cpu_s=1.01, resident=2 * divide_memory(limits.memory_bytes).heap)
    jvm.collects = Collector(1.0, working=True)
    clock.advance(WATCH_S)
    jvm.end()
    assert results[0].detail == "cpu"
