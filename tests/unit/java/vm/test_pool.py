"""JVMs are started one at a time, without delaying programs, and warm up while the host is idle."""

from __future__ import annotations

import errno
from typing import Any

import attrs
import pytest

from twisted.internet.error import ProcessTerminated
from twisted.python.failure import Failure

from cluster.java.jdk.cds_archive import STEPS
from cluster.java.sandbox.confinement import Confinement
from cluster.java.vm.flags import SCREEN_CPU_S, SCREEN_METASPACE_MIN
from cluster.java.vm.pool import (
    BUSY_REFILL_DELAY_S,
    FAILED_STARTS_MAX,
    IDLE_CHECK_S,
    JAR_WARMUP_S,
    REFILL_DELAY_S,
    WARMUP_DELAY_S,
    RunnerPool,
)
from cluster.java.vm.protocol import WARM_ORDER, encode_jar_warmup
from cluster.limits import MIB
from tests.support.engine.pool_scene import USUAL, Scene

SMALL = attrs.evolve(USUAL, memory_bytes=64 * MIB)
ADOPT = 6
"""After so many programs in a row that need another kind, one of two waiting JVMs is of that kind."""


def test_jvms_start_one_after_the_other() -> None:
    scene = Scene()
    scene.pool.fill()
    scene.clock.advance(0)
    assert len(scene.started) == 1
    scene.say(0, b"R")
    assert len(scene.started) == 2
    scene.say(1, b"R")
    assert len(scene.started) == 2
    assert scene.pool.snapshot().waiting == 2


def test_a_jvm_that_dies_between_its_job_and_its_program_counts_as_lost() -> None:
    """The pool counts such a JVM even if a job had taken it: nothing else does."""
    scene = Scene()
    scene.full()
    taken = scene.pool.take(SMALL)
    assert not taken.has_program
    scene.started[2].processEnded(Failure(ProcessTerminated(signal=9)))
    assert scene.pool.snapshot().lost == 1


def test_a_cancelled_jvm_does_not_count_as_lost() -> None:
    scene = Scene()
    scene.full()
    scene.pool.take(SMALL).cancel()
    scene.started[2].processEnded(Failure(ProcessTerminated(signal=9)))
    assert scene.pool.snapshot().lost == 0


def test_a_taken_jvm_is_replaced_when_its_job_is_done() -> None:
    scene = Scene()
    scene.taken()
    scene.clock.advance(BUSY_REFILL_DELAY_S / 2)
    assert len(scene.started) == 2
    scene.pool.end()
    scene.clock.advance(0)
    assert len(scene.started) == 2, "its answer leaves first"
    scene.clock.advance(REFILL_DELAY_S)
    assert len(scene.started) == 3


def test_a_taken_jvm_is_replaced_at_once_if_a_core_is_idle() -> None:
    scene = Scene()
    scene.taken()
    scene.idle = True
    scene.clock.advance(0)
    assert len(scene.started) == 2, "the program gets its machine first"
    scene.clock.advance(REFILL_DELAY_S)
    assert len(scene.started) == 3


def test_a_long_job_delays_the_replacement_only_briefly() -> None:
    scene = Scene()
    scene.taken()
    scene.clock.advance(BUSY_REFILL_DELAY_S)
    assert len(scene.started) == 3


def test_the_warm_up_waits_for_an_idle_host_and_finishes_one_jvm_first() -> None:
    scene = Scene()
    scene.full()
    scene.clock.advance(IDLE_CHECK_S)
    assert scene.orders(0) + scene.orders(1) == b""
    scene.idle = True
    scene.clock.advance(IDLE_CHECK_S)
    for step in range(1, STEPS + 1):
        assert scene.orders(0) == WARM_ORDER * step
        assert scene.orders(1) == b""
        scene.say(0, b"W")
    assert scene.orders(1) == WARM_ORDER
    assert scene.pool.snapshot().fully_warm == 1


@pytest.mark.parametrize(("later_s", "first"), [(0, encode_jar_warmup("/w.jar")), (JAR_WARMUP_S, WARM_ORDER)])
def test_jvms_warm_up_for_jars_only_after_a_recent_program_with_jars(later_s, first) -> None:
    scene = Scene()
    scene.pool.warm_up_jars(USUAL.java, "/w.jar")
    scene.clock.advance(later_s)
    scene.full()
    scene.idle = True
    scene.clock.advance(IDLE_CHECK_S)
    scene.say(0, b"W")
    assert scene.orders(0) == first + WARM_ORDER


def test_the_pool_sleeps_during_a_job_and_warms_up_after_it() -> None:
    scene = Scene()
    scene.full()
    scene.idle = True
    scene.pool.begin()
    scene.clock.advance(1)
    assert not scene.clock.getDelayedCalls()
    scene.pool.end()
    scene.clock.advance(1)
    assert scene.orders(0) == WARM_ORDER


def test_the_warmest_idle_jvm_is_taken_first() -> None:
    scene = Scene()
    scene.full()
    scene.idle = True
    scene.clock.advance(IDLE_CHECK_S)
    scene.say(0, b"W")  # its second warm-up step begins
    assert scene.pool.take(USUAL).warmup.steps_done == 0
    assert scene.pool.take(USUAL).warmup.steps_done == 1
    assert scene.pool.snapshot().warm_starts == 2


def test_an_empty_pool_is_a_cold_start_and_counted() -> None:
    scene = Scene()
    scene.pool.take(USUAL)
    assert scene.pool.snapshot().cold_starts == 1
    assert len(scene.started) == 1


def adopt_small_key() -> tuple[Scene, list[str]]:
    """Return a pool that has just ended one of two JVMs for the kind that programs ask for, and its troubles.

    The JVM of the usual kind that still waits is the second that was started.
    """
    scene = Scene()
    troubles = list[str]()
    scene.pool.on_trouble = troubles.append
    scene.full()
    for _ in range(ADOPT):
        scene.pool.take(SMALL)
    scene.clock.advance(BUSY_REFILL_DELAY_S)
    return scene, troubles


def test_a_key_that_programs_ask_for_waits_beside_the_usual_one() -> None:
    scene, _ = adopt_small_key()
    scene.say(2 + ADOPT, b"R")
    scene.pool.take(SMALL)
    scene.pool.take(USUAL)
    assert scene.pool.snapshot().warm_starts == 2
    assert scene.pool.snapshot().cold_starts == ADOPT


def test_a_key_whose_jvms_fail_to_start_is_dropped() -> None:
    """Only failures of JVMs of the usual kind count as trouble.

    Otherwise programs that ask for another kind could take away the slots of every node.
    """
    scene, troubles = adopt_small_key()
    for number in range(FAILED_STARTS_MAX):
        scene.started[2 + ADOPT + number].processEnded(Failure(ProcessTerminated(1)))
        scene.clock.advance(1.0)
    assert troubles == []
    scene.say(2 + ADOPT + FAILED_STARTS_MAX, b"R")
    scene.pool.take(USUAL)
    scene.pool.take(USUAL)
    assert scene.pool.snapshot().warm_starts == 2


def test_a_jvm_that_dies_waiting_is_counted_and_replaced() -> None:
    scene = Scene()
    scene.full()
    scene.started[0].processEnded(Failure(ConnectionError()))
    assert scene.pool.snapshot().waiting == 1
    assert scene.pool.snapshot().lost == 1
    scene.clock.advance(1.0)
    assert len(scene.started) == 3


def test_no_jvm_warms_up_until_the_node_has_been_without_work_for_a_while() -> None:
    """Under load, CPU time goes to programs and to the JVMs that they need."""
    scene = Scene()
    scene.full()
    scene.idle = True
    scene.pool.begin()
    scene.clock.advance(10 * WARMUP_DELAY_S)
    scene.pool.end()
    scene.clock.pump([WARMUP_DELAY_S / 10] * 9)
    assert scene.orders(0) + scene.orders(1) == b""
    scene.clock.advance(WARMUP_DELAY_S / 5)
    assert scene.orders(0) == WARM_ORDER


def test_the_pool_reports_trouble_until_a_jvm_starts_again() -> None:
    scene = Scene()
    troubles: list[str] = []
    scene.pool.on_trouble = troubles.append
    spawn = scene.spawn

    def refuse(*_: Any, **__: Any) -> Confinement:
        raise BlockingIOError(errno.EAGAIN, "Resource temporarily unavailable")

    scene.spawn = refuse
    with pytest.raises(BlockingIOError):
        scene.pool.take(USUAL)
    assert troubles == ["no process can be started: [Errno 11] Resource temporarily unavailable"]
    scene.clock.advance(3.0)
    assert len(troubles) == 1, "once"
    scene.spawn = spawn
    scene.clock.advance(1.0)
    assert len(troubles) == 1, "one that starts is no proof yet"
    scene.say(0, b"R")
    assert troubles[-1] == ""


def test_a_full_pool_clears_its_trouble_after_one_failed_spawn() -> None:
    """No further start would prove that the trouble is over, so the slots come back after a pause."""
    scene = Scene()
    troubles: list[str] = []
    scene.full()
    scene.idle = True
    scene.clock.advance(IDLE_CHECK_S)
    for which in range(2):
        for _ in range(STEPS):
            scene.say(which, b"W")
    assert scene.pool.snapshot().fully_warm == 2
    scene.pool.on_trouble = troubles.append

    def refuse(*_: Any, **__: Any) -> Confinement:
        raise BlockingIOError(errno.EAGAIN, "Resource temporarily unavailable")

    scene.spawn = refuse
    scene.pool.begin()
    with pytest.raises(BlockingIOError):
        scene.pool.take(SMALL)
    scene.pool.end()
    scene.clock.pump([0.05] * 10)
    assert troubles == ["no process can be started: [Errno 11] Resource temporarily unavailable"]
    scene.clock.pump([0.05] * 12)
    assert troubles[1:] == [""]


def test_jvms_that_die_while_they_start_are_trouble_unless_another_waits() -> None:
    scene = Scene()
    troubles: list[str] = []
    scene.pool.on_trouble = troubles.append
    scene.full()
    scene.started[0].processEnded(Failure(ProcessTerminated(1)))
    scene.clock.advance(2.0)
    scene.started[2].processEnded(Failure(ProcessTerminated(1)))
    scene.clock.advance(2.0)
    scene.started[3].processEnded(Failure(ProcessTerminated(1)))
    assert troubles == [], "one still waits"
    scene.started[1].processEnded(Failure(ProcessTerminated(1)))
    scene.clock.advance(2.0)
    scene.started[4].processEnded(Failure(ProcessTerminated(1)))
    assert troubles == ["a JVM was killed while it started"]


def test_three_programs_with_another_key_do_not_change_the_pool() -> None:
    scene = Scene()
    scene.full()
    for _ in range(3):
        scene.pool.take(SMALL)
        scene.clock.advance(BUSY_REFILL_DELAY_S)
    assert len(scene.started) == 2 + 3
    assert scene.pool.snapshot().waiting == 2
    assert scene.pool.snapshot().warm_starts == 0


def test_failed_starts_are_counted_for_each_key() -> None:
    """The usual kind is in trouble only after `FAILED_STARTS_MAX` deaths of its own JVMs (decision 9)."""
    scene, troubles = adopt_small_key()
    scene.started[1].processEnded(Failure(ProcessTerminated(1)))
    for number in range(1 + FAILED_STARTS_MAX):
        assert troubles == []
        scene.started[2 + ADOPT + number].processEnded(Failure(ProcessTerminated(1)))
        scene.clock.advance(1.0)
    assert troubles == ["a JVM was killed while it started"]


def test_a_jvm_starts_with_the_highest_cpu_time_limit() -> None:
    """A limit of the kernel can only be lowered later, and the program may ask for more than is usual."""
    scene = Scene()
    scene.pool = RunnerPool(scene.clock, 1, USUAL, 120.0, lambda: False)
    scene.pool.sandboxes[17] = scene
    scene.pool.take(USUAL)
    assert scene.kernel_limits[0].rlimits["cpu"] >= 120


def test_no_jvm_of_a_withdrawn_jdk_waits() -> None:
    scene, _ = adopt_small_key()
    other = attrs.evolve(USUAL, java=21)
    scene.pool.sandboxes[21] = scene
    scene.say(2 + ADOPT, b"R")
    for _ in range(ADOPT + 2):
        scene.pool.take(other)
    scene.clock.advance(BUSY_REFILL_DELAY_S)
    scene.say(len(scene.started) - 1, b"R")
    scene.pool.withdraw(21)
    scene.clock.advance(BUSY_REFILL_DELAY_S)
    cold = scene.pool.snapshot().cold_starts
    scene.pool.take(other)
    assert scene.pool.snapshot().cold_starts == cold + 1


def test_only_a_jvm_with_a_screen_has_room_for_swing_and_for_a_long_life() -> None:
    scene = Scene()
    scene.pool.take(SMALL)
    scene.pool.take(attrs.evolve(SMALL, has_screen=True))
    assert [f"-XX:MaxMetaspaceSize={SCREEN_METASPACE_MIN}" in flags for flags in scene.flags] == [False, True]
    assert [limits.rlimits["cpu"] > SCREEN_CPU_S for limits in scene.kernel_limits] == [False, True]
