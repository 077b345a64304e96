"""Executor beyond the numbered rules: the disk, deadlines, odd orders of events."""

from __future__ import annotations

import msgspec
import pytest

from cluster.config import WorkSettings
from cluster.core.durable_state import DurableState
from cluster.core.effects import Persist, StartRun, StopRun
from cluster.core.jobs.worker.executor import Executor
from cluster.core.jobs.worker.result_store import RESULTS_MAX
from cluster.ids import NodeId
from cluster.limits import ATTEMPTS_MAX, SLOTS_MAX
from cluster.wire.codec import encode_frame
from cluster.wire.framing import FIRST_FRAME_MAX
from cluster.wire.jobs import Input, JobResult, Program, Run, Verdict
from cluster.wire.messages import Assign, CancelRun, DispatchKey, Finished, Release, Returned, Slots
from tests.support.core.work import (
    BOOT,
    EPOCH,
    LEADER,
    build_result,
    durable_state,
    frames,
    hello,
    job,
    without_logs,
)


def make(slots: int = 2, state: DurableState | None = None) -> Executor:
    executor = Executor(WorkSettings(), NodeId(1), state or durable_state(1, LEADER))
    executor.on_capacity_changed(slots, 0.0)
    executor.on_welcome(7, EPOCH, 0.0)
    return executor


def assign(executor: Executor, name: str, left: float = 60.0) -> None:
    executor.on_frame(7, LEADER, BOOT, Assign(1, 1, job(name), left), 0.0)


def test_change_of_capacity_is_reported_once() -> None:
    executor = make()
    assert frames(executor.on_capacity_changed(5, 1.0), Slots, 7) == [Slots(5)]
    assert executor.on_capacity_changed(5, 1.0) == ()
    executor.on_disconnected(2.0)
    assert executor.on_capacity_changed(6, 2.0) == ()


def test_run_that_outlives_its_deadline_is_stopped_and_reported_expired() -> None:
    executor = make()
    assign(executor, "a", left=3.0)
    assert executor.next_deadline() == 2.7, "the result is back before the client stops waiting"
    assert without_logs(executor.tick(2.7)) == [StopRun("a")]
    (finished,) = frames(executor.on_run_finished("a", JobResult(Verdict.CANCELLED), 3.1), Finished)
    assert finished.outcome.verdict is Verdict.EXPIRED


def test_job_that_is_stopped_at_its_deadline_keeps_the_runs_that_it_had() -> None:
    executor = make()
    asked = msgspec.structs.replace(job("a"), program=Program((), inputs=(Input(),) * 5))
    executor.on_frame(7, LEADER, BOOT, Assign(1, 1, asked, 3.0), 0.0)
    executor.tick(3.0)
    stopped = JobResult(Verdict.CANCELLED, runs=(Run(Verdict.OK), Run(Verdict.CANCELLED, stdout=b"so far")))
    (finished,) = frames(executor.on_run_finished("a", stopped, 3.1), Finished)
    assert finished.outcome.message == "stopped at the job's deadline after 1 of 5 runs"
    assert [run.verdict for run in finished.outcome.runs] == [Verdict.OK, Verdict.EXPIRED]
    assert finished.outcome.runs[1].stdout == b"so far"


def test_run_that_ended_by_itself_at_its_deadline_keeps_its_verdict() -> None:
    executor = make()
    assign(executor, "a", left=3.0)
    executor.tick(3.0)
    (finished,) = frames(executor.on_run_finished("a", build_result(), 3.0), Finished)
    assert finished.outcome.verdict is Verdict.OK


def test_failed_write_hands_back_the_jobs_that_waited_for_it() -> None:
    executor = make()
    (write,) = executor.on_frame(7, LEADER, BOOT, Assign(2, 1, job("a"), 60.0), 0.0)
    assert isinstance(write, Persist)
    assert executor.on_persist_failed(write.token + 1, 0.1) == ()
    assert frames(executor.on_persist_failed(write.token, 0.1), Returned) == [
        Returned(DispatchKey("a", 2, 1))
    ]
    assert executor.slots == 2
    assert executor.busy_slots == 0
    assert executor.next_deadline() is None
    executor.validate()


def test_stop_never_overtakes_a_start_that_waits_for_the_disk() -> None:
    state = durable_state(1, LEADER)
    executor = make(state=state)
    (start,) = executor.on_frame(7, LEADER, BOOT, Assign(2, 1, job("a"), 60.0), 0.0)
    (stop,) = without_logs(executor.on_frame(7, LEADER, BOOT, CancelRun(2, ("a",)), 0.1))
    assert isinstance(start, Persist)
    assert isinstance(stop, Persist)
    assert any(isinstance(step, StartRun) for step in start.then)
    assert stop.then == (StopRun("a"),)
    assert start.token < stop.token


def test_stop_waits_for_no_write_but_that_of_its_own_start() -> None:
    """N4: a run that has begun is stopped at once, also on a host whose disk is slow or broken."""
    executor = make()
    assign(executor, "a")
    (write,) = without_logs(executor.on_frame(7, LEADER, BOOT, Assign(2, 1, job("b"), 60.0), 0.1))
    assert isinstance(write, Persist)
    assert without_logs(executor.on_frame(7, LEADER, BOOT, CancelRun(2, ("a",)), 0.2)) == [StopRun("a")]


def test_stop_follows_its_start_even_if_that_write_changes_nothing() -> None:
    """The first write made the fence durable, but the start of job `b` still waits for the second write."""
    state = durable_state(1, LEADER)
    executor = make(state=state)
    (first,) = executor.on_frame(7, LEADER, BOOT, Assign(2, 1, job("a"), 60.0), 0.0)
    (second,) = without_logs(executor.on_frame(7, LEADER, BOOT, Assign(2, 1, job("b"), 60.0), 0.0))
    assert isinstance(first, Persist)
    assert isinstance(second, Persist)
    state.on_persisted(first.token)
    (stop,) = without_logs(executor.on_frame(7, LEADER, BOOT, CancelRun(2, ("b",)), 0.1))
    assert isinstance(stop, Persist)
    assert second.token < stop.token


def test_stop_whose_write_fails_is_issued_once() -> None:
    """Simulation seed 32197: each failed write requested the stop of every cancelled run again.

    So a worker with a full disk and two cancelled runs doubled its writes until it had no memory left.
    """
    state = durable_state(1, LEADER)
    executor = make(state=state)
    writes = []
    for step in (Assign(2, 1, job("a"), 60.0), Assign(2, 1, job("b"), 60.0), CancelRun(2, ("a", "b"))):
        found = executor.on_frame(7, LEADER, BOOT, step, 0.0)
        writes += [write for write in found if isinstance(write, Persist)]
    starts = writes[:2]
    stops = writes[2:]
    for write in starts:
        state.on_persisted(write.token)
    made = []
    for write in stops:
        state.on_persist_failed(write.token, 0.1)
        made += without_logs(executor.on_persist_failed(write.token, 0.1))
    assert made == [StopRun("a"), StopRun("b")]


def test_cancelled_run_is_neither_reported_nor_given_the_same_job_again() -> None:
    executor = make()
    assign(executor, "a")
    executor.on_frame(7, LEADER, BOOT, CancelRun(1, ("a",)), 1.0)
    assert executor.prepare_hello().running == ()
    steps = executor.on_frame(7, LEADER, BOOT, Assign(1, 2, job("a"), 60.0), 1.1)
    assert frames(steps, Returned) == [Returned(DispatchKey("a", 1, 2))]
    assert executor.on_frame(7, LEADER, BOOT, CancelRun(1, ("a",)), 1.2) == ()


def test_cancelling_or_releasing_an_unknown_job_does_nothing() -> None:
    executor = make()
    assert executor.on_frame(7, LEADER, BOOT, CancelRun(1, ("a",)), 1.0) == ()
    assert executor.on_frame(7, LEADER, BOOT, Release(("a",)), 1.0) == ()


def test_cancel_drops_a_stored_result() -> None:
    executor = make()
    assign(executor, "a")
    executor.on_run_finished("a", build_result(), 1.0)
    executor.on_frame(7, LEADER, BOOT, CancelRun(1, ("a",)), 1.1)
    assert executor.prepare_hello().kept == ()
    executor.validate()


def test_end_of_a_run_that_nobody_started_is_counted() -> None:
    executor = make()
    assert executor.on_run_finished("ghost", build_result(), 1.0) == ()
    assert executor.snapshot().strays == 1


def test_slot_freed_without_a_leader_is_reported_after_the_next_welcome() -> None:
    """W9: else, after a HELLO on the same channel, the leader would count the slot as busy for ever."""
    executor = make()
    assign(executor, "a")
    executor.on_frame(1, LEADER, BOOT, CancelRun(EPOCH, ("a",)), 1.0)
    executor.on_disconnected(1.1)
    assert not frames(executor.on_run_finished("a", JobResult(Verdict.CANCELLED), 1.2), Returned)
    steps = executor.on_welcome(1, EPOCH, 1.3)
    assert [frame.key.job for frame in frames(steps, Returned)] == ["a"]
    assert not frames(executor.on_welcome(1, EPOCH, 1.4), Returned)


def test_job_that_is_handed_back_does_not_wait_for_the_fence() -> None:
    """N4: a frame that does not depend on the record must not be lost with a write that fails."""
    executor = make(slots=0)
    order = Assign(EPOCH + 5, 1, job("a"), 60.0)
    steps = executor.on_frame(1, LEADER, BOOT, order, 1.0)
    assert [frame.key.job for frame in frames(steps, Returned)] == ["a"]
    assert any(isinstance(step, Persist) and not step.then for step in steps)


def test_job_that_the_host_cannot_start_is_handed_back() -> None:
    """W10: nothing of the job ran, so another worker may get it, or this one again under a new dispatch."""
    executor = make()
    assign(executor, "a")
    assert frames(executor.on_run_not_started("a", 1.0), Returned) == [Returned(DispatchKey("a", 1, 1))]
    assert executor.slots == 2
    assert executor.busy_slots == 0
    assert executor.next_deadline() is None
    steps = executor.on_frame(7, LEADER, BOOT, Assign(1, 2, job("a"), 60.0), 2.0)
    assert [step for step in steps if isinstance(step, StartRun)]
    assert executor.on_run_not_started("ghost", 3.0) == ()
    executor.validate()


def test_job_that_cannot_start_before_its_deadline_expires() -> None:
    executor = make()
    assign(executor, "a", left=3.0)
    executor.tick(3.0)
    (finished,) = frames(executor.on_run_not_started("a", 3.1), Finished)
    assert finished.outcome.verdict is Verdict.EXPIRED


@pytest.mark.exhaustive
def test_w5_results_are_bounded_by_number_too_so_that_hello_can_list_them() -> None:
    """Store many small results that no gateway acknowledges: a HELLO above its limit would never be read."""
    executor = make()
    for number in range(RESULTS_MAX + 100):
        name = f"{number:032x}"
        assign(executor, name)
        executor.on_run_finished(name, build_result(stdout=b""), 1.0)
    kept = executor.prepare_hello().kept
    assert len(kept) == RESULTS_MAX
    assert kept[-1].job == name
    worst = tuple(DispatchKey(key.job, 2**62, ATTEMPTS_MAX) for key in kept)
    frame = hello(1, running=worst[:SLOTS_MAX], kept=worst)
    assert len(encode_frame(frame)) < FIRST_FRAME_MAX
