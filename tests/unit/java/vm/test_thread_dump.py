"""A run that reaches its time limit reports its stack, and gains nothing from the time that this takes."""

from __future__ import annotations

from signal import SIGQUIT

import pytest

from cluster.java.sandbox.sandbox import STDOUT
from cluster.java.vm.one_shot import DUMP_CPU_S, DUMP_S
from cluster.java.vm.process import ProcessUsage
from cluster.java.vm.thread_dump import DUMP_MAX, STACK_MAX, ThreadDump
from cluster.limits import MIB
from cluster.wire.jobs import Verdict
from tests.support.engine.one_shot_scene import Scene

DUMP = b"""2026-01-01 00:00:00
Full thread dump OpenJDK 64-Bit Server VM (17.0.9+9 mixed mode):

"main" #1 prio=5 os_prio=0 cpu=9.1ms elapsed=2.1s tid=0x1 nid=0x2 waiting on condition  [0x3]
   java.lang.Thread.State: TIMED_WAITING (sleeping)
\tat java.lang.Object.wait(java.base@17.0.9/Native Method)
\tat java.lang.Thread.join(java.base@17.0.9/Thread.java:1313)
\tat A.await(A.java:7)
\t- locked <0x4> (a A)
\tat A$$Lambda$1/0x0000000800c00a08.run(Unknown Source)
\tat A.run(A.java:3)
\tat javacluster.internal.Launcher.main(java.base@17.0.9/Launcher.java:150)

"Finalizer" #3 daemon prio=8 os_prio=0 tid=0x5 nid=0x6 in Object.wait()  [0x7]
   java.lang.Thread.State: WAITING (on object monitor)
\tat java.lang.Object.wait(java.base@17.0.9/Native Method)

JNI global refs: 6, weak refs: 0
"""
STACK = """Thread "main" (timed waiting)
\tat java.base/java.lang.Thread.join(Thread.java:1313)
\tat A.await(A.java:7)
\tat A.run(A.java:3)
"""


def test_the_frames_of_the_tracer_are_left_out():
    dump = ThreadDump()
    dump.feed(
        DUMP.replace(b"\tat A.await", b"\tat javacluster.trace.Hooks.onLine(Hooks.java:1)\n\tat A.await")
    )
    stack = dump.format_stack({"A", "javacluster/trace/Hooks"})
    assert stack.splitlines()[1:] == ["\tat A.await(A.java:7)", "\tat A.run(A.java:3)"]


@pytest.mark.parametrize("size", [1, 7, len(DUMP)])
def test_a_dump_in_any_chunks_gives_the_programs_frames_and_the_call_that_blocks(size):
    dump = ThreadDump()
    assert any(dump.feed(DUMP[at : at + size]) for at in range(0, len(DUMP), size))
    assert dump.format_stack({"A"}) == STACK


def test_a_forged_endless_dump_is_bounded():
    dump = ThreadDump()
    thread = '\n\n"ä" #1\n   java.lang.Thread.State: NEW\n\tat A.f(A.java:1)'.encode()
    assert dump.feed(b"Full thread dump " + thread * (DUMP_MAX // len(thread) + 1))
    assert 0 < len(dump.format_stack({"A"}).encode()) <= STACK_MAX


def reach_limit():
    scene = Scene(reports_stack=True)
    scene.ready()
    scene.jvm.say(STDOUT, b"early")
    scene.clock.advance(2.0)
    assert scene.jvm.signals == [SIGQUIT]
    assert scene.jvm.kills == 0
    return scene


def test_only_the_thread_dump_counts_after_the_time_limit():
    scene = reach_limit()
    scene.clock.advance(0.5)
    scene.jvm.say(STDOUT, b"late")
    scene.record(b"V", b"value")
    scene.jvm.say(STDOUT, DUMP)
    assert scene.jvm.kills == 1
    scene.jvm.end(exit_code=0)
    run = scene.result
    assert run.verdict is Verdict.TIME_LIMIT
    assert run.stdout == b"early"
    assert run.value is None
    assert run.wall_s == 2.0
    assert run.stack == STACK


@pytest.mark.parametrize(
    ("used", "wait_s"),
    [
        (ProcessUsage(), DUMP_S),
        (ProcessUsage(cpu_s=2 * DUMP_CPU_S), 0.02),
        (ProcessUsage(resident=4096 * MIB), 0.02),
    ],
)
def test_a_jvm_that_prints_no_dump_is_killed_before_it_uses_much_more(used, wait_s):
    scene = reach_limit()
    scene.jvm.used = used
    scene.clock.advance(wait_s)
    assert scene.jvm.kills == 1
    scene.jvm.end()
    assert scene.result.detail == "wall"
    assert scene.result.cpu_s == 0.0
    assert bool(scene.result.stack) is False
