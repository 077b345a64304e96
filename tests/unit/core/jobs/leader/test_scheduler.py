"""Scheduler beyond the numbered rules: fairness as a property, bounds, strangers, replaced channels."""

from __future__ import annotations

from collections import Counter

import pytest
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import replace

from cluster.config import WorkSettings
from cluster.core.effects import CloseChannel, Level, Log
from cluster.core.jobs.leader.dispatcher import LOCATIONS_S
from cluster.core.jobs.leader.job_table import RESULTS_FACTOR
from cluster.core.jobs.leader.scheduler import Scheduler
from cluster.core.jobs.leader.worker_reports import RETURN_PAUSE_S
from cluster.ids import NodeId, Role
from cluster.limits import ATTEMPTS_MAX
from cluster.wire.codec import decode_frame, encode_frame
from cluster.wire.features import LARGE_INPUTS
from cluster.wire.jobs import RefusalReason
from cluster.wire.messages import (
    Assign,
    CancelRun,
    DispatchKey,
    Finished,
    Pong,
    Refused,
    Release,
    Result,
    ResultAck,
    Returned,
    Slots,
    Submit,
    Withdraw,
)
from tests.support.core.work import (
    EPOCH,
    GATEWAY,
    GATEWAY_CHANNEL,
    LEADER,
    build_result,
    frames,
    hello,
    job,
    list_dispatches,
    submit,
    welcome_gateway,
    welcome_worker,
)


def make_leader(*workers: int, slots: int = 1, settings: WorkSettings | None = None) -> Scheduler:
    scheduler = Scheduler(settings or WorkSettings(), LEADER, EPOCH, 0.0, awaited=frozenset())
    welcome_gateway(scheduler)
    for worker in workers:
        welcome_worker(scheduler, worker, slots=slots)
    return scheduler


@pytest.mark.exhaustive
@given(
    workers=st.sets(st.integers(10, 40), min_size=1, max_size=8),
    jobs=st.integers(1, 60),
    at_once=st.integers(1, 4),
)
def test_w3_shares_of_equal_workers_differ_by_at_most_one(workers: set[int], jobs: int, at_once: int) -> None:
    """This holds whether each job ends before the next comes or several are under way at once."""
    scheduler = make_leader(*workers, slots=4)
    shares: Counter[int] = Counter(dict.fromkeys(workers, 0))
    under_way: list[tuple[int, str]] = []
    for number in range(jobs):
        (given_to,) = list_dispatches(scheduler.on_frame(GATEWAY_CHANNEL, submit(f"j{number}"), 1.0))
        shares[given_to[0] // 10] += 1
        under_way.append(given_to)
        if len(under_way) >= at_once:
            channel, name = under_way.pop(0)
            scheduler.on_frame(channel, Finished(DispatchKey(name, 1, 1), build_result()), 1.0)
        scheduler.validate()
        assert max(shares.values()) - min(shares.values()) <= 1
    assert {view.node: view.dispatch_count for view in scheduler.snapshot().workers} == dict(shares)


def test_worker_that_hands_back_a_job_is_paused() -> None:
    scheduler = make_leader(1)
    scheduler.on_frame(GATEWAY_CHANNEL, submit("a"), 0.0)
    assert list_dispatches(scheduler.on_frame(10, Returned(DispatchKey("a", 1, 1)), 0.0)) == []
    assert scheduler.next_deadline() == RETURN_PAUSE_S
    assert list_dispatches(scheduler.tick(RETURN_PAUSE_S)) == [(10, "a")]
    scheduler.validate()


def test_unchanged_suspects_set_no_timer() -> None:
    scheduler = make_leader(1)
    for name in "ab":
        scheduler.on_frame(GATEWAY_CHANNEL, submit(name), 0.0)
    scheduler.tick(LOCATIONS_S)
    scheduler.set_suspects(frozenset({NodeId(1)}))
    before = scheduler.next_deadline()
    scheduler.set_suspects(frozenset({NodeId(1)}))
    assert scheduler.next_deadline() == before == 1.0, "the next ping"


def test_stale_hand_back_is_ignored() -> None:
    scheduler = make_leader(1)
    scheduler.on_frame(GATEWAY_CHANNEL, submit("a"), 0.0)
    scheduler.on_frame(10, Returned(DispatchKey("a", 0, 9)), 0.0)
    assert scheduler.snapshot().running == 1


def test_newer_channel_of_the_same_incarnation_replaces_the_older_without_a_rerun() -> None:
    scheduler = make_leader(1, 2)
    scheduler.on_frame(GATEWAY_CHANNEL, submit("a"), 0.0)
    steps = scheduler.on_hello(11, NodeId(1), Role.WORKER, hello(1, running=[DispatchKey("a", 1, 1)]), 1.0)
    assert any(isinstance(step, CloseChannel) and step.channel == 10 for step in steps)
    assert list_dispatches(steps) == []
    assert scheduler.on_channel_closed(10, "closed", 1.1) == ()
    scheduler.validate()


def test_stray_frames_are_counted_and_change_nothing() -> None:
    scheduler = make_leader(1)
    assert scheduler.on_frame(77, submit("a"), 0.0) == ()
    assert scheduler.on_frame(10, submit("a"), 0.0) == ()
    assert scheduler.on_frame(GATEWAY_CHANNEL, Slots(9), 0.0) == ()
    foreign = Submit(job("a", NodeId(8)), again=False, losses=0, queue_s=1.0, remaining_s=1.0)
    assert scheduler.on_frame(GATEWAY_CHANNEL, foreign, 0.0) == ()
    assert dict(scheduler.snapshot().counters)["strays"] == 4


def test_gateway_cannot_touch_anothers_job() -> None:
    scheduler = make_leader(1)
    scheduler.on_hello(80, NodeId(8), Role.GATEWAY, hello(8, Role.GATEWAY), 0.0)
    scheduler.on_frame(GATEWAY_CHANNEL, submit("a"), 0.0)
    assert scheduler.on_frame(80, Withdraw(("a",)), 0.0) == ()
    other = Submit(job("a", NodeId(8)), again=False, losses=0, queue_s=1.0, remaining_s=1.0)
    (refused,) = frames(scheduler.on_frame(80, other, 0.0), Refused, 80)
    assert refused.refusal.reason is RefusalReason.OVERLOADED
    scheduler.validate()


def test_w8_result_from_a_worker_that_never_had_the_job_is_ignored() -> None:
    """A result for another worker's job, or for one not submitted yet, is ignored; the real run goes on."""
    scheduler = make_leader(1, 2)
    assert list_dispatches(scheduler.on_frame(GATEWAY_CHANNEL, submit("a"), 0.0)) == [(10, "a")]
    for name in "ab":
        forged = Finished(DispatchKey(name, 1, 1), build_result(stdout=b"forged"))
        assert scheduler.on_frame(20, forged, 0.1) == ()
    assert dict(scheduler.snapshot().counters)["strays"] == 2
    scheduler.validate()
    assert list_dispatches(scheduler.on_frame(GATEWAY_CHANNEL, submit("b"), 0.2)) == [(20, "b")], (
        "not answered before"
    )
    real = Finished(DispatchKey("a", 1, 1), build_result(stdout=b"real"))
    (told,) = frames(scheduler.on_frame(10, real, 0.3), Result)
    assert told.outcome == real.outcome


def test_w8_result_from_a_worker_that_once_had_the_job_is_accepted() -> None:
    """The worker came back after its job had been given to another one."""
    scheduler = make_leader(1, 2)
    scheduler.on_frame(GATEWAY_CHANNEL, submit("a"), 0.0)
    assert list_dispatches(scheduler.on_channel_closed(10, "broken", 0.1)) == [(20, "a")]
    welcome_worker(scheduler, 1, 0.2)
    steps = scheduler.on_frame(10, Finished(DispatchKey("a", 1, 1), build_result()), 0.3)
    assert frames(steps, Result)
    assert frames(steps, CancelRun, 20)
    scheduler.validate()


def test_w8_only_its_own_gateway_acknowledges_a_result() -> None:
    scheduler = make_leader(1)
    scheduler.on_hello(80, NodeId(8), Role.GATEWAY, hello(8, Role.GATEWAY), 0.0)
    scheduler.on_frame(GATEWAY_CHANNEL, submit("a"), 0.0)
    scheduler.on_frame(10, Finished(DispatchKey("a", 1, 1), build_result()), 0.1)
    assert scheduler.on_frame(80, ResultAck(("a",)), 0.2) == ()
    assert scheduler.snapshot().finished == 1
    assert frames(scheduler.on_frame(GATEWAY_CHANNEL, ResultAck(("a",)), 0.3), Release, 10)


def test_results_that_no_gateway_takes_are_bounded_by_bytes() -> None:
    scheduler = make_leader(1, slots=50, settings=WorkSettings(kept_bytes=2000))
    scheduler.on_channel_closed(GATEWAY_CHANNEL, "away", 0.0)
    for number in range(20):
        key = DispatchKey(f"j{number}", 0, 1)
        scheduler.on_frame(10, Finished(key, build_result(stdout=b"x" * 900)), 0.1)
        scheduler.validate()
        assert scheduler._job_table.result_bytes <= RESULTS_FACTOR * 2000
    assert scheduler.snapshot().finished < 20


def test_change_of_leader_refuses_nobody_who_waited_already() -> None:
    scheduler = make_leader(settings=WorkSettings(queue_max=2))
    steps = [scheduler.on_frame(GATEWAY_CHANNEL, submit(f"j{n}", again=True), 0.0) for n in range(5)]
    assert [len(frames(step, Refused)) for step in steps] == [0, 0, 0, 0, 1]


def test_acknowledged_job_that_is_reported_late_is_released_or_stopped() -> None:
    scheduler = make_leader(1)
    scheduler.on_frame(GATEWAY_CHANNEL, submit("a"), 0.0)
    scheduler.on_frame(10, Finished(DispatchKey("a", 1, 1), build_result()), 1.0)
    scheduler.on_frame(GATEWAY_CHANNEL, ResultAck(("a",)), 1.1)
    assert frames(welcome_worker(scheduler, 2, kept=[DispatchKey("a", 0, 1)]), Release, 20)
    assert frames(welcome_worker(scheduler, 3, running=[DispatchKey("a", 0, 1)]), CancelRun, 30)
    scheduler.validate()


def test_highest_reportable_dispatch_number_has_an_encodable_successor() -> None:
    """N6: else one worker's bad number would close the channels of all others: they can't decode the next."""
    scheduler = make_leader(1)
    welcome_worker(scheduler, 2, running=[DispatchKey("a" * 32, 0, ATTEMPTS_MAX)])
    scheduler.on_frame(GATEWAY_CHANNEL, submit("a" * 32, again=True), 0.0)
    (given_anew,) = frames(scheduler.on_channel_closed(20, "gone", 1.0), Assign, 10)
    assert decode_frame(encode_frame(given_anew)) == given_anew


def test_id_that_ended_may_be_submitted_anew() -> None:
    scheduler = make_leader(1)
    for second in (0.0, 5.0):
        assert list_dispatches(scheduler.on_frame(GATEWAY_CHANNEL, submit("a"), second)) == [(10, "a")]
        steps = scheduler.on_frame(10, Finished(DispatchKey("a", 1, 1), build_result()), second)
        assert frames(steps, Result)
        scheduler.on_frame(GATEWAY_CHANNEL, ResultAck(("a",)), second)


def test_leader_that_stalls_for_minutes_counts_only_one_missed_ping() -> None:
    scheduler = make_leader(1)
    steps = scheduler.tick(300.0)
    assert not any(isinstance(step, CloseChannel) for step in steps)
    assert len(scheduler.snapshot().workers) == 1


def test_w6_worker_is_not_silent_while_a_long_frame_is_in_transit() -> None:
    scheduler = make_leader(1, 2)
    for quarter in range(1, 80):
        now = quarter / 4
        scheduler.on_channel_progressed(10, now)
        scheduler.on_frame(GATEWAY_CHANNEL, Pong(0), now)
        scheduler.tick(now)
    assert [worker.node for worker in scheduler.snapshot().workers] == [1], "the other one was"


def test_job_logs_one_line_for_each_step() -> None:
    scheduler = make_leader(1)
    steps = scheduler.on_frame(GATEWAY_CHANNEL, submit("1a2b3c4d5e6f"), 0.0)
    lines = [step.text for step in steps if isinstance(step, Log) and step.level is Level.VERBOSE]
    assert lines == [f"{LEADER}: job 1a2b3c4d assigned to node 1, attempt 1, epoch 1"]


def test_unacknowledged_result_is_dropped_after_its_deadline() -> None:
    scheduler = make_leader(1)
    scheduler.on_frame(GATEWAY_CHANNEL, submit("a", left=5.0), 0.0)
    scheduler.on_frame(10, Finished(DispatchKey("a", 1, 1), build_result()), 1.0)
    for second in range(2, 12):
        scheduler.on_frame(GATEWAY_CHANNEL, ResultAck((f"x{GATEWAY}",)), float(second))
        steps = scheduler.tick(float(second))
    assert frames(steps, Release, 10) == []
    assert scheduler.snapshot().finished == 0
    scheduler.validate()


def submit_to_11(scheduler, name, needs=()):
    frame = submit(name)
    job = replace(frame.job, worker=11, needs=needs)
    return list_dispatches(scheduler.on_frame(GATEWAY_CHANNEL, replace(frame, job=job), 1.0))


def test_w3_job_goes_to_its_preferred_worker_unless_that_one_is_busy():
    scheduler = make_leader(10, 11)
    channels = [channel for name in ("first", "second") for channel, _name in submit_to_11(scheduler, name)]
    assert [channel // 10 for channel in channels] == [11, 10]
    scheduler.validate()


def test_w3_large_input_waits_for_its_preferred_worker_until_that_one_is_gone():
    scheduler = make_leader()
    for worker in (10, 11):
        welcome_worker(scheduler, worker, features=(LARGE_INPUTS,))
    ((channel, _name),) = submit_to_11(scheduler, "first", (LARGE_INPUTS,))
    assert channel // 10 == 11
    assert [submit_to_11(scheduler, name, (LARGE_INPUTS,)) for name in ("second", "third")] == [[], []]
    done = Finished(DispatchKey("first", 1, 1), build_result())
    assert list_dispatches(scheduler.on_frame(channel, done, 1.0)) == [(channel, "second")]
    ((other, _name),) = list_dispatches(scheduler.on_channel_closed(channel, "reset", 1.0))
    assert other // 10 == 10
    scheduler.validate()
