"""Interactive programs in real JVMs: waiting for input, and pretending to (rows W of the catalogue)."""

from __future__ import annotations

import os
import secrets
import signal
import time

import psutil
import pytest

from cluster.java.vm.one_shot import WATCH_S
from cluster.limits import MIB
from cluster.wire.dialogues import DialogueState, FeedAction, SlotUse
from cluster.wire.jobs import Input, Stream, Verdict
from cluster.wire.messages import Feed
from tests.hostile.catalogue import UNSAFE
from tests.support.engine.java_driver import JavaDriver, main_class, program
from tests.support.waiting import eventually

ECHO = """var in = new Scanner(System.in);
    for (System.out.print("? "); in.hasNextLine(); System.out.print("? ")) {
        System.err.print("!"); System.out.println(in.nextLine());
    }"""
BESIDE = "new Thread(() -> {{ try {{ Thread.sleep(300); {} }} catch (Exception e) {{ }} }}).start(); System.in.read();"
"""A thread that acts while the main thread waits for input."""


class Talks:
    """Plays gateway and core for the interactive jobs of a runner."""

    def __init__(self, java):
        self.java = java
        self.states, self.output, self.outcomes = {}, {}, {}
        self.grants_slots = True

    def start(self, body, tenant="", given=None, **limits):
        job = secrets.token_hex(16)
        self.states[job], self.output[job] = DialogueState(0), []
        asked = program(main_class(body), given, **limits)
        self.java.send(op="run", id=job, program=asked, interactive=True, tenant=tenant)
        return job

    def until(self, condition):
        while not condition():
            reply = self.java.read()
            if reply.report is None:
                self.outcomes[reply.id] = reply.outcome
                continue
            state = self.states[reply.id] = reply.report.dialogue
            self.output[reply.id] += [
                (piece.stream, piece.data) for piece in reply.report.pieces if piece.data
            ]
            if state.slot is SlotUse.WANTED and self.grants_slots:
                self.java.send(op="resume", id=reply.id)

    def wait(self, job, received=0):
        """Return the output since the last call, once the program waits after so many bytes."""
        self.until(
            lambda: (
                job in self.outcomes or (self.states[job].waiting and self.states[job].received == received)
            )
        )
        assert job not in self.outcomes, self.outcomes[job]
        output, self.output[job] = self.output[job], []
        return output

    def feed(self, job, offset=0, data=b"", **more):
        self.java.send(op="feed", feed=Feed(1, job, self.states[job].run, offset, data, **more))

    def result(self, job):
        self.until(lambda: job in self.outcomes)
        return self.outcomes[job].runs[0]


@pytest.fixture
def talks(java):
    return Talks(java)


@pytest.fixture(scope="module")
def tight(tmp_path_factory):
    """A runner with low limits for waiting programs."""
    limits = {"waiting_max": 3, "waiting_bytes": 150 * MIB, "idle_s": 15.0}
    driver = JavaDriver(tmp_path_factory.mktemp("tight"), slots=1, dialogues=limits)
    assert driver.start.started, driver.start.text
    yield Talks(driver)
    assert driver.stop() == 0


def text_of(output):
    return b"".join(data for _, data in output)


def find_jvm(java, threads_named):
    """Return the JVM that has a thread of this name."""
    for pid in java.jvms():
        names = [psutil.Process(thread.id).name() for thread in psutil.Process(pid).threads()]
        if threads_named in names:
            return psutil.Process(pid)
    raise LookupError(threads_named)


NAMED = 'var t = new Thread(() -> { try { Thread.sleep(99999); } catch (Exception e) { } }, "marked"); t.setDaemon(true); t.start();'


def test_a_dialogue_has_its_prompts_in_order_and_each_byte_once(talks):
    job = talks.start(ECHO, given=Input(stdin=b"0\n"), wall_s=3.0)
    assert text_of(talks.wait(job)) == b"? !0\n? "
    assert talks.states[job].slot is SlotUse.RELEASED
    talks.feed(job, 2, b"early\n")
    talks.feed(job, 0, b"a\n")
    output = talks.wait(job, 2)
    assert (output[0], text_of(output)) == ((Stream.STDERR, b"!"), b"!a\n? ")
    time.sleep(3.2)
    talks.feed(job, 0, b"a\nb\n", end=True)
    run = talks.result(job)
    assert (run.verdict, run.stdout, run.stderr) == (Verdict.OK, b"? 0\n? a\n? b\n? ", b"!!!")


def test_a_read_that_bypasses_system_in_is_noticed(talks):
    job = talks.start(
        'System.out.print("? "); System.out.print(new FileInputStream(FileDescriptor.in).read());'
    )
    assert text_of(talks.wait(job)) == b"? "
    talks.feed(job, 0, b"A")
    assert talks.result(job).stdout == b"? 65"


READER = "var in = new BufferedReader(new InputStreamReader(System.in));"


@pytest.mark.parametrize("is_empty", ["!in.ready()", "System.in.available() == 0"])
def test_a_program_that_polls_waits_without_a_slot_or_wall_time(talks, is_empty):
    ask = f'System.out.print("? "); while ({is_empty}) Thread.sleep(50); System.out.print(in.readLine());'
    job = talks.start(READER + ask + ask, wall_s=2.0)
    assert text_of(talks.wait(job)) == b"? "
    assert talks.states[job].slot is SlotUse.RELEASED
    talks.feed(job, 0, b"a\n")
    assert text_of(talks.wait(job, 2)) == b"a? "
    time.sleep(2.2)
    talks.feed(job, 2, b"b\n")
    run = talks.result(job)
    assert (run.verdict, run.stdout) == (Verdict.OK, b"? a? b")


@pytest.mark.parametrize(
    "body",
    [
        "in.readLine(); Thread.sleep(50); in.ready();",
        "System.in.read(); for (int i = 0; i < 3; i++) { System.in.available(); Thread.sleep(20); }",
    ],
    ids=["one check after a read", "input in the buffer"],
)
def test_a_check_for_input_is_not_waiting(talks, body):
    job = talks.start(READER + body + "Thread.sleep(99999);", wall_s=1.0)
    talks.wait(job)
    talks.feed(job, 0, b"a\n")
    run = talks.result(job)
    assert (run.verdict, run.detail) == (Verdict.TIME_LIMIT, "wall")


def test_polling_without_a_sleep_reaches_the_cpu_limit(talks):
    job = talks.start("while (System.in.available() == 0) { }", cpu_s=0.5, wall_s=20.0)
    talks.wait(job)
    run = talks.result(job)
    assert (run.verdict, run.detail) == (Verdict.TIME_LIMIT, "cpu")


def test_the_wall_clock_runs_again_after_input(talks):
    job = talks.start("System.in.read(); Thread.sleep(99999);", wall_s=1.5)
    talks.wait(job)
    talks.feed(job, 0, b"x")
    run = talks.result(job)
    assert (run.verdict, run.detail) == (Verdict.TIME_LIMIT, "wall")


@pytest.mark.parametrize("how", ["order", "kill"])
def test_a_new_jvm_is_a_new_run_without_input(talks, how):
    job = talks.start(NAMED + ECHO)
    talks.wait(job)
    talks.feed(job, 0, b"a\n")
    talks.wait(job, 2)
    first = talks.states[job].run
    if how == "order":
        talks.feed(job, action=FeedAction.RESTART)
    else:
        os.kill(find_jvm(talks.java, "marked").pid, signal.SIGKILL)
    assert text_of(talks.wait(job)) == b"? "
    assert talks.states[job].run != first
    talks.java.send(op="feed", feed=Feed(1, job, first, 0, b"old\n"))
    talks.feed(job, 0, b"b\n", end=True)
    assert talks.result(job).stdout == b"? b\n? "


def test_pretending_to_wait_gains_no_cpu_time(talks):
    bursts = "while (true) { long end = System.nanoTime() + 30_000_000; while (System.nanoTime() < end) { } Thread.sleep(60); }"
    run = talks.result(talks.start(BESIDE.format(bursts), cpu_s=0.6))
    assert (run.verdict, run.detail) == (Verdict.TIME_LIMIT, "cpu")


def test_a_parked_program_that_computes_is_stopped_until_it_has_a_slot(talks):
    talks.grants_slots = False
    job = talks.start(NAMED + BESIDE.format("while (true) { }"), cpu_s=1.5)
    talks.until(lambda: talks.states[job].slot is SlotUse.WANTED)
    jvm = find_jvm(talks.java, "marked")
    eventually(lambda: jvm.status() == psutil.STATUS_STOPPED, "the JVM is stopped")
    talks.java.send(op="resume", id=job)
    assert talks.result(job).detail == "cpu"


def test_reading_whenever_it_gets_a_slot_gains_no_cpu_time(talks):
    talks.grants_slots = False
    body = "new Thread(() -> { while (true) { } }).start(); while (System.in.read() >= 0) { }"
    job = talks.start(body, cpu_s=20)  # on a loaded machine, the node stops the thread late
    held_s = []
    for offset in range(3):
        talks.until(lambda: talks.states[job].slot is SlotUse.WANTED)
        began = time.monotonic()
        talks.java.send(op="resume", id=job)
        talks.feed(job, offset, b"x")  # afterwards, so that each report of this input follows the grant
        talks.wait(job, offset + 1)
        talks.until(lambda: talks.states[job].slot is not SlotUse.HELD)  # reports may skip a state
        held_s.append(time.monotonic() - began)
    talks.java.send(op="cancel", id=job)
    talks.result(job)
    assert min(held_s) >= WATCH_S


def test_pretending_to_wait_gains_no_memory(talks):
    fill = UNSAFE + "while (true) { unsafe.setMemory(unsafe.allocateMemory(1 << 22), 1 << 22, (byte) 1); }"
    body = f"new Thread(() -> {{ try {{ System.in.read(); }} catch (Exception e) {{ }} }}).start(); Thread.sleep(300); {fill}"
    assert talks.result(talks.start(body, cpu_s=4.0, memory_bytes=64 * MIB)).verdict is Verdict.MEMORY_LIMIT


def test_pretending_to_wait_gains_no_wall_time_while_computing(talks):
    run = talks.result(talks.start(BESIDE.format("while (true) { }"), wall_s=1.0, cpu_s=5.0))
    assert (run.verdict, run.detail) == (Verdict.TIME_LIMIT, "wall")


def test_forged_reports_of_reads_end_the_program(talks):
    body = UNSAFE + (
        'var fd = new FileDescriptor(); unsafe.putInt(fd, unsafe.objectFieldOffset(FileDescriptor.class.getDeclaredField("fd")), 4);'
        " var out = new FileOutputStream(fd); while (true) out.write(new byte[] {'I', 0, 0, 0, 8, 0, 0, 0, 0, 0, 0, 0, 0});"
    )
    run = talks.result(talks.start(body))
    assert run.verdict is Verdict.RUNTIME_ERROR
    assert "file descriptor" in run.message


def test_a_program_without_input_ends_when_idle(tight):
    run = tight.result(
        tight.start(BESIDE.format('while (true) { System.out.print("."); Thread.sleep(500); }'))
    )
    assert (run.verdict, run.detail, run.message) == (Verdict.TIME_LIMIT, "idle", "got no input for 15 s")
    assert run.stdout.startswith(b"....")


def test_parked_memory_is_bounded_at_the_cost_of_its_largest_holder(tight):
    """Neither heap nor file alone exceeds the limit."""
    hoard = 'var b = new byte[100 << 20]; Arrays.fill(b, (byte) 1); try (var f = new FileOutputStream("x")) { for (int i = 0; i < 50; i++) f.write(b, 0, 1 << 20); }'
    modest = tight.start(ECHO)
    tight.wait(modest)
    run = tight.result(tight.start(f"{hoard} System.in.read(); System.out.print(b.length);", cpu_s=5.0))
    assert run.verdict is Verdict.CANCELLED
    assert "too much memory" in run.message
    tight.feed(modest, end=True)
    assert tight.result(modest).verdict is Verdict.OK


def test_parked_programs_are_bounded_at_the_cost_of_the_tenant_with_most(tight):
    jobs = []
    for tenant in ("modest", "greedy", "greedy", "greedy"):
        jobs.append(tight.start("System.in.read();", tenant))
        tight.wait(jobs[-1])
    assert "too many programs wait" in tight.result(jobs.pop(1)).message
    for job in jobs:
        tight.feed(job, end=True)
        assert tight.result(job).verdict is Verdict.OK
