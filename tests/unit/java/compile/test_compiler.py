"""The warm compiler: losing it loses no job, and a source that crashes two compilers is blamed."""

from __future__ import annotations

import errno
import struct

import pytest

from twisted.internet.defer import CancelledError
from twisted.python.failure import Failure

from cluster.java.compile.compiler import SHORT_WARMUP_ROUNDS
from cluster.java.compile.compiler_process import ABANDONED_S, GROWN, LOOK_AFTER_S, SLOW_S, NoResponse
from cluster.java.compile.headroom import SPARE_AFTER_S, SPARE_IDLE_S
from cluster.java.compile.warmup_sources import PROGRAMS
from cluster.java.sandbox.cgroups import CgroupUsage
from cluster.java.sandbox.sandbox import STDERR, STDOUT
from cluster.java.vm.flags import OUT_OF_MEMORY
from cluster.java.vm.process import Jvm, ProcessUsage
from cluster.java.vm.protocol import CRASHED, SUCCEEDED, CompilerResponse
from cluster.java.vm.starvation import Accounting, ThreadTimes, Timing
from cluster.limits import MIB
from tests.support.engine.compiler_scene import NODE_LIMIT_S, WARMUP_ROUNDS, FakeProcess, Scene, spared


def test_it_is_ready_after_its_warm_up_and_not_before() -> None:
    scene = Scene()
    assert scene.capacity == []
    scene.processes[0].warm()
    assert scene.capacity == [True]


def test_the_warm_up_of_the_first_compiler_says_how_far_it_is_and_that_of_a_spare_nothing() -> None:
    told: list[tuple[int, int]] = []
    scene = Scene(on_warming=lambda number, of: told.append((number, of)))
    scene.processes[0].warm()
    every = WARMUP_ROUNDS * len(PROGRAMS)
    assert told == [(number, every) for number in range(1, every + 1)]
    scene.start_spare()
    scene.processes[1].warm()
    assert len(told) == every


def test_a_compilation_waits_for_the_compiler() -> None:
    scene = Scene()
    scene.compile()
    scene.processes[0].warm()
    assert scene.results == []
    scene.processes[0].answer()
    assert scene.results[0].status == SUCCEEDED


def test_losing_the_compiler_loses_no_job() -> None:
    scene = Scene()
    scene.processes[0].warm()
    scene.compile()
    scene.compile()
    scene.processes[0].fake.end()
    assert scene.capacity == [True, False]
    scene.processes[1].warm()
    assert scene.capacity == [True, False, True]
    scene.processes[1].answer()
    scene.processes[1].answer()
    assert [answer.status for answer in scene.results] == [SUCCEEDED, SUCCEEDED]


def test_a_source_that_ends_two_compilers_is_to_blame() -> None:
    scene = Scene()
    scene.compile()
    for number in range(2):
        scene.processes[number].warm()
        scene.processes[number].fake.end(1)
    assert isinstance(scene.results[0], CompilerResponse)
    assert scene.results[0].status == CRASHED


def test_a_source_that_fills_a_compilers_heap_is_to_blame_at_once() -> None:
    """If tried again, the source would end the spare as well, and every other node's compilers."""
    scene = spared()
    scene.compile()
    scene.compile()
    scene.processes[0].fake.end(OUT_OF_MEMORY)
    scene.processes[1].answer()
    first, second = scene.results
    assert (first.status, first.crash) == (CRASHED, "the compiler ran out of memory on this source")
    assert second.status == SUCCEEDED
    assert scene.capacity == [True]
    figures = scene.compiler.snapshot()
    assert (figures.crashes, figures.lost) == (1, 1)


def test_a_source_whose_compilers_something_killed_is_not_to_blame() -> None:
    """Another worker gets the job: an answer would be final, and blame the source wrongly."""
    scene = Scene()
    scene.compile()
    for number in range(2):
        scene.processes[number].warm()
        scene.processes[number].fake.end(signal=9)
    assert scene.results == [NoResponse.UNAVAILABLE]
    assert scene.compiler.snapshot().crashes == 0


def test_a_source_that_fills_its_compilers_control_groups_is_to_blame() -> None:
    """The kernel kills a compiler for that, too; each node that got the source would lose its compilers."""
    scene = Scene()
    scene.compile()
    for number in range(2):
        scene.processes[number].warm()
        scene.processes[number].real.cgroup_usage = CgroupUsage(out_of_memory=1)
        scene.processes[number].fake.end(signal=9)
    assert scene.results[0].status == CRASHED


@pytest.mark.parametrize("cpu_s", [0, 3])
def test_a_compiler_that_stood_still_is_the_hosts_fault(cpu_s) -> None:
    scene = Scene()
    scene.processes[0].warm()
    scene.compile(limit_s=NODE_LIMIT_S)
    scene.processes[0].fake.used = ProcessUsage(cpu_s=cpu_s)
    scene.clock.advance(NODE_LIMIT_S)
    assert scene.processes[0].fake.kills
    assert scene.results == [Timing(NODE_LIMIT_S, NODE_LIMIT_S - cpu_s)]


def test_a_compilation_over_its_limit_is_ended_and_the_next_one_served() -> None:
    scene = Scene()
    scene.processes[0].warm()
    scene.compile(limit_s=NODE_LIMIT_S)
    scene.compile()
    scene.processes[0].fake.used = ProcessUsage(cpu_s=NODE_LIMIT_S)
    scene.clock.advance(NODE_LIMIT_S)
    assert scene.processes[0].fake.kills
    scene.processes[0].fake.end()
    assert scene.results == [NoResponse.TIME_LIMIT]
    scene.processes[1].warm()
    scene.processes[1].answer()
    assert len(scene.results) == 2


def test_a_compiler_that_no_program_needs_has_no_spare() -> None:
    """The leader compiles nothing but the self-test: a spare would cost it memory and processor time."""
    scene = Scene()
    scene.compiler.in_use = False
    scene.processes[0].warm()
    scene.compile()
    scene.clock.advance(SLOW_S)
    scene.processes[0].answer()
    scene.compiler.in_use = True
    scene.clock.advance(10 * SPARE_AFTER_S)
    scene.processes[0].fake.end(signal=9)
    scene.processes[1].warm()
    scene.clock.advance(10 * SPARE_AFTER_S)
    assert len(scene.processes) == 2, "only the killed one was replaced"


def test_an_idle_spare_ends_and_is_not_replaced() -> None:
    scene = spared()
    scene.clock.advance(SPARE_IDLE_S)
    assert not scene.compiler.snapshot().spare
    assert [process.fake.kills for process in scene.processes] == [0, 1]
    scene.processes[1].fake.end(signal=9)
    scene.clock.advance(100 * SPARE_IDLE_S)
    assert len(scene.processes) == 2
    assert scene.compiler.snapshot().lost == 0
    assert scene.capacity == [True]


def test_a_spare_stays_while_programs_come() -> None:
    scene = spared()
    for _ in range(4):
        scene.clock.advance(SPARE_IDLE_S / 2)
        scene.compile()
        scene.processes[0].answer()
    assert scene.compiler.snapshot().spare


def test_a_spare_stays_during_a_long_compilation() -> None:
    scene = spared()
    scene.compile(limit_s=2 * SPARE_IDLE_S, remaining_s=2 * SPARE_IDLE_S)
    scene.clock.advance(SPARE_IDLE_S)
    assert scene.compiler.snapshot().spare


def test_the_next_program_after_an_idle_time_starts_a_spare_that_stays_twice_as_long() -> None:
    scene = spared()
    scene.clock.advance(SPARE_IDLE_S)
    scene.processes[1].fake.end(signal=9)
    scene.start_spare()
    scene.processes[2].warm()
    scene.clock.advance(SPARE_IDLE_S)
    assert scene.compiler.snapshot().spare
    scene.clock.advance(SPARE_IDLE_S)
    assert not scene.compiler.snapshot().spare


def test_a_shortened_warm_up_concerns_only_the_current_process() -> None:
    scene = Scene()
    scene.compiler.shorten_warmup(1)
    for _ in PROGRAMS:
        scene.processes[0].answer()
    assert scene.capacity == [True]
    scene.start_spare()
    for _ in PROGRAMS:
        scene.processes[1].answer()
    assert not scene.compiler.snapshot().spare


def test_a_spare_has_a_short_warm_up():
    scene = Scene(warmup_rounds=SHORT_WARMUP_ROUNDS + 1)
    for _ in PROGRAMS * (SHORT_WARMUP_ROUNDS + 1):
        assert scene.capacity == []
        scene.processes[0].answer()
    scene.start_spare()
    for _ in PROGRAMS * SHORT_WARMUP_ROUNDS:
        scene.processes[1].answer()
    assert scene.compiler.snapshot().spare


def test_a_warm_up_that_is_beyond_its_shortened_length_ends_with_the_next_response() -> None:
    scene = Scene()
    for _ in PROGRAMS:
        scene.processes[0].answer()
    scene.compiler.shorten_warmup(1)
    scene.processes[0].answer()
    assert scene.capacity == [True]


def test_the_spare_starts_at_once_if_the_first_programs_are_slow() -> None:
    scene = Scene()
    scene.processes[0].warm()
    scene.compile()
    scene.compile()
    scene.clock.advance(SLOW_S)
    scene.processes[1].warm()
    scene.processes[1].answer()
    assert [answer.status for answer in scene.results] == [SUCCEEDED]


def test_a_compiler_that_its_first_program_ends_is_replaced_and_has_a_spare_later() -> None:
    scene = Scene()
    scene.processes[0].warm()
    scene.compile(limit_s=NODE_LIMIT_S)
    scene.clock.advance(NODE_LIMIT_S)
    scene.processes[0].fake.end()
    scene.processes[1].warm()
    scene.clock.advance(SPARE_AFTER_S)
    scene.processes[2].warm()
    assert scene.compiler.snapshot().spare


def test_after_a_time_out_or_crash_the_spare_serves_at_once() -> None:
    """No job waits for a compiler to start, and the node keeps its slots."""
    scene = spared()
    scene.compile(limit_s=NODE_LIMIT_S)
    scene.compile()
    scene.processes[0].fake.used = ProcessUsage(cpu_s=NODE_LIMIT_S)
    scene.clock.advance(NODE_LIMIT_S)
    scene.processes[0].fake.end()
    scene.processes[1].answer()
    assert (scene.results[0], scene.results[1].status) == (NoResponse.TIME_LIMIT, SUCCEEDED)
    scene.processes[2].warm()
    scene.compile()
    scene.processes[1].fake.end(1)
    scene.processes[2].answer()
    assert scene.results[2].status == SUCCEEDED
    assert scene.capacity == [True]
    assert len(scene.processes) == 4, "the next spare is starting"


def test_a_spare_that_is_killed_is_replaced() -> None:
    scene = spared()
    scene.processes[1].fake.end()
    scene.processes[2].warm()
    assert scene.compiler.snapshot().spare
    assert scene.compiler.snapshot().lost == 1


def test_a_source_that_waits_behind_a_slow_compilation_gets_the_spare() -> None:
    """The spare takes over the queue after `SLOW_S`, not after the slow compilation's whole limit.

    Only one slow compilation at a time may go on beside it; others wait for a second one.
    """
    scene = spared()
    scene.compile()
    scene.clock.advance(SLOW_S)
    assert scene.compiler.snapshot().spare, "nobody waits"
    scene.compile()
    scene.processes[1].answer()
    assert [answer.status for answer in scene.results] == [SUCCEEDED]
    assert scene.processes[0].fake.kills == 0
    scene.compile()
    scene.clock.advance(SLOW_S)
    scene.compile()
    assert len(scene.results) == 1, "a second slow one is waited for"
    scene.processes[0].answer()
    assert len(scene.results) == 2
    scene.processes[0].answer()
    scene.processes[1].answer()
    assert [process.fake.kills for process in scene.processes] == [0, 0]
    assert [answer.status for answer in scene.results] == [SUCCEEDED] * 4
    assert scene.capacity == [True]


def test_a_slow_compilation_that_was_left_alone_has_its_limit_still() -> None:
    scene = spared()
    scene.compile()
    scene.compile()
    scene.clock.advance(SLOW_S)
    scene.processes[1].answer()
    scene.processes[0].fake.used = ProcessUsage(cpu_s=NODE_LIMIT_S)
    scene.clock.advance(8.0)
    assert scene.processes[0].fake.kills
    scene.processes[0].fake.end()
    assert scene.results[1] == NoResponse.TIME_LIMIT
    assert scene.processes[1].fake.kills == 0


def test_the_jobs_deadline_ends_its_waiting() -> None:
    scene = Scene()
    scene.compile(remaining_s=1.0)
    scene.clock.advance(1.0)
    assert scene.results == [NoResponse.EXPIRED]


def test_a_cancelled_compilation_leaves_the_queue() -> None:
    scene = Scene()
    waiting = scene.compile()
    waiting.cancel()
    assert isinstance(scene.results[0], Failure)
    assert scene.results[0].check(CancelledError)
    assert scene.compiler.snapshot().queued == 0


def test_a_compilation_that_its_client_left_is_ended_soon() -> None:
    """Another job has its slot already (W9), and would wait until the compilation reaches its limit."""
    scene = spared()
    left = scene.compile()
    scene.compile()
    left.cancel()
    scene.clock.advance(ABANDONED_S / 2)
    assert scene.processes[0].fake.kills == 0, "it may end by itself"
    scene.clock.advance(ABANDONED_S / 2)
    assert scene.processes[0].fake.kills == 1
    scene.processes[0].fake.end()
    scene.processes[1].answer()
    assert isinstance(scene.results[0], Failure)
    assert [answer.status for answer in scene.results[1:]] == [SUCCEEDED]
    assert scene.capacity == [True]
    assert len(scene.processes) == 3, "the next spare is starting"
    figures = scene.compiler.snapshot()
    assert (figures.abandoned, figures.lost, figures.timeouts, figures.crashes) == (1, 0, 0, 0)


def test_a_compilation_that_its_client_left_and_that_ends_in_time_costs_nothing() -> None:
    scene = spared()
    left = scene.compile()
    scene.compile()
    left.cancel()
    scene.processes[0].answer()
    scene.clock.advance(ABANDONED_S)
    assert scene.processes[0].fake.kills == 0, "what it compiles now is somebody else's"
    scene.processes[0].answer()
    assert scene.results[1].status == SUCCEEDED
    assert scene.compiler.snapshot().abandoned == 0
    assert len(scene.processes) == 2


def test_a_slow_compilation_that_was_left_alone_and_is_left_is_ended_too() -> None:
    scene = spared()
    left = scene.compile()
    scene.compile()
    scene.clock.advance(SLOW_S)
    left.cancel()
    scene.clock.advance(ABANDONED_S)
    assert (scene.processes[0].fake.kills, scene.processes[1].fake.kills) == (1, 0)
    scene.processes[0].fake.end()
    scene.processes[1].answer()
    assert scene.results[1].status == SUCCEEDED
    assert len(scene.processes) == 3


def test_a_second_try_that_waits_or_is_made_is_left_like_the_first() -> None:
    scene = Scene()
    scene.processes[0].warm()
    waiting, tried = scene.compile(), scene.compile()
    scene.processes[0].fake.end(signal=9)
    waiting.cancel()
    assert scene.compiler.snapshot().queued == 1
    scene.processes[1].warm()
    scene.processes[1].fake.end(signal=9)
    scene.processes[2].warm()
    tried.cancel()
    scene.compile()
    scene.clock.advance(ABANDONED_S)
    assert scene.processes[2].fake.kills == 1
    scene.processes[2].fake.end()
    scene.processes[3].warm()
    scene.processes[3].answer()
    assert [type(result) for result in scene.results] == [Failure, Failure, CompilerResponse]
    assert scene.compiler.snapshot().abandoned == 1


def test_a_compilation_that_was_left_and_whose_compiler_dies_is_not_tried_again() -> None:
    scene = spared()
    scene.compile().cancel()
    scene.processes[0].fake.end(signal=9)
    scene.clock.advance(ABANDONED_S)
    assert scene.compiler.snapshot().queued == 0
    scene.compile()
    scene.processes[1].answer()
    assert scene.results[1].status == SUCCEEDED


def test_a_worn_compiler_serves_until_its_spare_is_warm() -> None:
    scene = Scene(recycle_after=1)
    first = scene.processes[0]
    first.warm()
    scene.compile()
    first.answer()
    scene.compile()
    first.answer()
    spare = scene.processes[1]
    assert first.fake.kills == 0
    spare.warm()
    assert first.fake.kills
    scene.compile()
    first.fake.end()
    spare.answer()
    assert len(scene.results) == 3
    assert scene.capacity == [True]
    assert scene.compiler.snapshot().recycles == 1


def grown(scene: Scene, by: float) -> FakeProcess:
    """Return the active compiler after an answer that left it with `by` times its initial memory."""
    first = scene.processes[0]
    first.fake.used = ProcessUsage(resident=80 * MIB)
    first.warm()
    scene.compile()
    first.fake.used = ProcessUsage(resident=int(by * 80 * MIB))
    first.answer()
    return first


def test_a_compiler_that_grew_serves_until_its_spare_is_warm() -> None:
    """A compiler never gives back the memory that large sources took, so it is replaced."""
    scene = Scene()
    first = grown(scene, GROWN + 0.1)
    scene.clock.advance(LOOK_AFTER_S)
    scene.compile()
    first.answer()
    assert len(scene.processes) == 2
    assert first.fake.kills == 0
    scene.processes[1].warm()
    assert first.fake.kills == 1
    scene.compile()
    first.fake.end()
    scene.processes[1].answer()
    assert [answer.status for answer in scene.results] == [SUCCEEDED] * 3
    assert scene.capacity == [True]
    figures = scene.compiler.snapshot()
    assert (figures.recycles, figures.lost) == (1, 0)


def test_a_compiler_that_grew_and_has_a_spare_is_replaced_while_nobody_waits() -> None:
    scene = Scene()
    scene.processes[0].fake.used = ProcessUsage(resident=80 * MIB)
    scene.processes[0].warm()
    scene.start_spare()
    scene.processes[1].warm()
    scene.compile()
    scene.processes[0].fake.used = ProcessUsage(resident=800 * MIB)
    scene.processes[0].answer()
    assert scene.processes[0].fake.kills == 0
    scene.clock.advance(LOOK_AFTER_S)
    assert scene.processes[0].fake.kills == 1


def test_a_compiler_that_grew_as_ordinary_work_has_it_is_kept() -> None:
    scene = Scene()
    first = grown(scene, GROWN)
    scene.clock.advance(LOOK_AFTER_S)
    assert len(scene.processes) == 1
    assert first.fake.kills == 0


def test_a_host_that_tells_no_memory_keeps_its_compiler() -> None:
    scene = Scene()
    scene.processes[0].fake.used = None
    scene.processes[0].warm()
    scene.compile()
    scene.processes[0].fake.used = ProcessUsage(resident=800 * MIB)
    scene.processes[0].answer()
    scene.clock.advance(LOOK_AFTER_S)
    assert len(scene.processes) == 1


def test_nobody_waits_for_a_look_at_the_memory() -> None:
    """The memory is checked after the answer, and only once for several answers in a short time."""
    scene = Scene()
    first = grown(scene, 1.0)
    looks = first.fake.looks
    for _ in range(10):
        scene.compile()
        first.answer()
    assert len(scene.results) == 11
    assert first.fake.looks == looks
    scene.clock.advance(LOOK_AFTER_S)
    assert first.fake.looks == looks + 1
    scene.clock.advance(10 * LOOK_AFTER_S)
    assert first.fake.looks == looks + 1, "nothing was compiled since"


def test_a_compiler_that_crashed_is_replaced() -> None:
    scene = Scene()
    scene.processes[0].warm()
    scene.compile()
    scene.processes[0].answer(CRASHED)
    assert len(scene.processes) == 2
    scene.processes[1].warm()
    assert scene.processes[0].fake.kills


def troubled(scene: Scene) -> list[str]:
    """Return a list of the troubles that the compiler reports from now on."""
    figures: list[str] = []
    scene.compiler.on_trouble = figures.append
    return figures


def test_a_host_without_memory_is_tried_until_there_is_some() -> None:
    """The compiler reports what is missing, and never gives up because of transient host errors."""
    scene = Scene()
    hopeless: list[bool] = []
    scene.compiler.on_hopeless = lambda: hopeless.append(True)
    figures = troubled(scene)
    for number in range(5):
        scene.processes[number].fake.say(STDERR, b"Cannot allocate memory (errno=12)")
        scene.processes[number].fake.end(1)
        scene.clock.advance(10.0)
    assert figures == ["Cannot allocate memory (errno=12)"] * 5
    assert hopeless == []
    scene.processes[5].warm()
    assert figures[-1] == ""
    assert scene.capacity == [True]


def test_a_compiler_that_the_kernel_kills_is_started_again() -> None:
    scene = Scene()
    figures = troubled(scene)
    for number in range(3):
        scene.processes[number].fake.end(signal=9)
        scene.clock.advance(10.0)
    assert figures == ["the compiler was killed while it started"] * 3
    assert len(scene.processes) == 4


def test_what_no_time_mends_is_told_after_the_second_try() -> None:
    scene = Scene()
    hopeless: list[bool] = []
    scene.compiler.on_hopeless = lambda: hopeless.append(True)
    for number in range(2):
        scene.processes[number].fake.say(STDERR, b"No permissions to create a new namespace")
        scene.processes[number].fake.end(1)
        scene.clock.advance(10.0)
    assert hopeless == [True]
    assert len(scene.processes) == 2


def test_what_may_pass_is_no_reason_to_give_up_at_what_may_not() -> None:
    """Only the second permanent failure is hopeless; transient host errors do not count."""
    scene = Scene()
    hopeless: list[bool] = []
    scene.compiler.on_hopeless = lambda: hopeless.append(True)
    for number, said in enumerate([b"Cannot allocate memory", b"Cannot allocate memory", b"no such thing"]):
        scene.processes[number].fake.say(STDERR, said)
        scene.processes[number].fake.end(1)
        scene.clock.advance(10.0)
    assert hopeless == []
    scene.processes[3].fake.say(STDERR, b"no such thing")
    scene.processes[3].fake.end(1)
    assert hopeless == [True]


def worn(scene: Scene) -> FakeProcess:
    """An active compiler that is due to be replaced, and goes on serving."""
    scene.processes[0].warm()
    scene.compile()
    scene.processes[0].answer()
    return scene.processes[0]


def test_a_spare_that_does_not_start_is_no_trouble_while_the_old_one_serves() -> None:
    scene = Scene(recycle_after=1)
    figures = troubled(scene)
    active = worn(scene)
    figures.clear()
    for number in range(1, 8):
        scene.compile()
        active.answer()
        scene.processes[number].fake.end(signal=9)
        scene.clock.advance(60.0)
    assert figures == []
    assert len(scene.results) == 8
    scene.processes[8].warm()
    active.fake.end()
    assert scene.capacity == [True]
    scene.processes[8].fake.end(signal=9)
    scene.processes[9].fake.end(signal=9)
    assert figures == ["the compiler was killed while it started"]
    scene.clock.advance(0.5)
    assert len(scene.processes) == 11, "the spare that was ready ended the long pauses"


def test_a_host_that_refuses_processes_is_not_asked_by_every_job() -> None:
    """There is one series of retries with growing pauses, however many jobs arrive."""
    scene = Scene(recycle_after=1)
    asked: list[float] = []

    def refuse(jvm: Jvm) -> None:
        asked.append(scene.clock.seconds())
        raise BlockingIOError(errno.EAGAIN, "Resource temporarily unavailable")

    scene.compiler._spawn = refuse  # from now on, the host refuses processes
    active = worn(scene)
    for _ in range(20):
        scene.compile()
        active.answer()
    assert asked == [0.0]
    scene.clock.pump([0.25] * 6)
    assert asked == [0.0, 0.5, 1.5]
    active.fake.end()
    assert asked == [0.0, 0.5, 1.5, 1.5], "now one is needed"
    scene.clock.pump([0.5] * 60)
    assert asked[4:] == [5.5, 13.5, 23.5], "and no second chain of tries began"


def test_jobs_do_not_wait_for_a_compiler_that_can_not_be_started() -> None:
    scene = Scene()
    scene.processes[0].warm()
    scene.processes[0].fake.end()
    scene.compile()
    assert scene.results == [], "it may be there again at once"
    scene.processes[1].fake.say(STDERR, b"fork: Resource temporarily unavailable")
    scene.processes[1].fake.end(1)
    assert scene.results == [NoResponse.UNAVAILABLE]


def test_a_source_whose_compiler_was_lost_goes_before_those_that_came_after_it() -> None:
    """The source that lost its compiler has waited longest."""
    scene = Scene()
    order: list[str] = []
    scene.processes[0].warm()
    for name in ("first", "second"):
        scene.compile().addCallback(lambda _, name=name: order.append(name))
    scene.processes[0].fake.end()
    scene.processes[1].warm()
    scene.processes[1].answer()
    assert order == ["first"]


def test_a_jobs_deadline_ends_its_request_and_the_nodes_limit_ends_the_compiler() -> None:
    """The request ends as `expired`, not `compile` (W4)."""
    scene = Scene()
    scene.processes[0].warm()
    scene.compile(limit_s=10.0, remaining_s=5.0)
    scene.clock.advance(4.9)
    assert scene.results == []
    scene.clock.advance(0.1)
    assert scene.results == [NoResponse.EXPIRED]
    assert scene.processes[0].fake.kills == 0
    scene.clock.advance(NODE_LIMIT_S - 5.0)
    assert scene.processes[0].fake.kills
    scene.processes[0].fake.end()
    assert scene.results == [NoResponse.EXPIRED]


def test_an_answer_to_another_question_is_given_to_nobody() -> None:
    """A compiler that answers late or twice is killed."""
    scene = Scene()
    scene.processes[0].warm()
    scene.compile()
    stale = struct.pack(">IB", scene.processes[0].number() - 1, SUCCEEDED) + b"\0" * 28
    scene.processes[0].fake.say(STDOUT, struct.pack(">I", len(stale)) + stale)
    assert (scene.results, scene.processes[0].fake.kills) == ([], 1)
    scene.processes[0].fake.end()
    scene.processes[1].warm()
    scene.processes[1].answer()
    assert scene.results[0].status == SUCCEEDED


def test_a_compiler_that_was_slow_once_is_not_slow_for_ever() -> None:
    """Only requests that wait behind a slow compilation get the spare."""
    scene = Scene()
    scene.processes[0].warm()
    scene.start_spare()
    scene.processes[1].warm()
    scene.compile()
    scene.clock.advance(SLOW_S)
    scene.processes[0].answer()
    scene.compile()
    scene.compile()
    scene.processes[0].answer()
    scene.processes[0].answer()
    assert len(scene.results) == 3
    assert (scene.processes[0].fake.kills, len(scene.processes)) == (0, 2)


def test_a_compilation_that_waits_for_a_cpu_is_extended_and_then_starved() -> None:
    scene = Scene()
    process = scene.processes[0]
    process.warm()
    process.real.read_accounting = lambda: Accounting(0.0, {1: ThreadTimes(0.0, scene.clock.seconds(), 0)})
    scene.compile(limit_s=1.0)
    scene.clock.pump([0.1] * 90)
    assert not process.fake.kills
    scene.clock.pump([0.1] * 20)
    assert process.fake.kills
    process.fake.end()
    assert isinstance(scene.results[0], Timing)
