"""The work rules W1-W11, one by one, on the cores alone (docs: protocol, Work)."""

from __future__ import annotations

from typing import Any

import pytest

from cluster.config import CacheSettings, GatewaySettings, WorkSettings
from cluster.core.effects import CloseChannel, Persist, StartRun, StopRun
from cluster.core.jobs.gateway.requests import ClientRequests
from cluster.core.jobs.leader.scheduler import Scheduler
from cluster.core.jobs.worker.executor import Executor
from cluster.ids import MAX_EPOCH_JUMP, Epoch, NodeId, Role
from cluster.wire.features import FEATURES
from cluster.wire.jobs import JobResult, Refusal, RefusalReason, Verdict
from cluster.wire.messages import (
    Assign,
    CancelRun,
    DispatchKey,
    Fenced,
    Finished,
    LossCounted,
    Offers,
    Ping,
    Refused,
    Release,
    Result,
    ResultAck,
    Returned,
    Slots,
    Submit,
    Welcome,
    Withdraw,
)
from tests.scheduling import mark_exhaustive
from tests.support.core.work import (
    BOOT,
    EPOCH,
    GATEWAY,
    GATEWAY_CHANNEL,
    LEADER,
    build_result,
    durable_state,
    frames,
    hello,
    job,
    list_dispatches,
    list_responses,
    list_sent,
    request,
    submit,
    welcome_gateway,
    welcome_worker,
    without_logs,
)
from tests.support.core.work_world import WorkWorld

SETTINGS = WorkSettings(queue_max=3)
NOBODY: frozenset[NodeId] = frozenset()


def make_leader(*workers: int, slots: int = 1, awaited: frozenset[NodeId] = NOBODY) -> Scheduler:
    """A leader with the gateway and these workers connected, all at time 0."""
    scheduler = Scheduler(SETTINGS, LEADER, EPOCH, 0.0, awaited=awaited)
    welcome_gateway(scheduler)
    for worker in workers:
        welcome_worker(scheduler, worker, slots=slots)
    return scheduler


def make_executor(slots: int = 1, fence: int = 1) -> Executor:
    """A worker that its leader welcomed on channel 7."""
    executor = Executor(SETTINGS, NodeId(1), durable_state(fence, LEADER))
    executor.on_capacity_changed(slots, 0.0)
    executor.on_welcome(7, EPOCH, 0.0)
    return executor


def gateway(**settings: Any) -> ClientRequests:
    return ClientRequests(SETTINGS, GatewaySettings(**settings), CacheSettings(), GATEWAY)


def assign(executor: Executor, name: str, attempt: int = 1, epoch: int = 1, now: float = 0.0) -> list[object]:
    frame = Assign(epoch, attempt, job(name), 60.0)
    return list(without_logs(executor.on_frame(7, LEADER, BOOT, frame, now)))


# --- W1 ----------------------------------------------------------------------------------------------


def test_w1_gateway_owns_a_job_until_its_client_has_the_response() -> None:
    client_requests = gateway()
    client_requests.on_request(request(1, "a"), 0.0)
    first = frames(client_requests.on_welcome(4, LEADER, EPOCH, 0.1), Submit)
    client_requests.on_disconnected(1.0)
    second = frames(client_requests.on_welcome(5, NodeId(3), Epoch(2), 1.5), Submit)
    assert [(s.job.id, s.job.gateway, s.again) for s in first + second] == [
        ("a", GATEWAY, False),
        ("a", GATEWAY, True),
    ]
    steps = client_requests.on_frame(5, Result(2, "a", build_result()), 2.0)
    assert [(a.request, a.job) for a in list_responses(steps)] == [(1, "a")]
    assert client_requests.is_idle


# --- W2 ----------------------------------------------------------------------------------------------


def test_w2_hello_is_answered_with_welcome() -> None:
    scheduler = Scheduler(SETTINGS, LEADER, EPOCH, 0.0, awaited=NOBODY)
    assert list_sent(welcome_worker(scheduler, 1)) == [(10, Welcome(1, FEATURES))]


def test_w2_worker_without_a_leader_keeps_jobs_and_results_and_reports_them() -> None:
    executor = make_executor(slots=2)
    assign(executor, "a")
    assign(executor, "b")
    executor.on_disconnected(1.0)
    assert frames(executor.on_run_finished("a", build_result(), 2.0), Finished) == []
    assert executor.prepare_hello() == (2, (DispatchKey("b", 1, 1),), (DispatchKey("a", 1, 1),), False)
    again = frames(executor.on_welcome(8, Epoch(2), 3.0), Finished, 8)
    assert [frame.key.job for frame in again] == ["a"]


# --- W3 ----------------------------------------------------------------------------------------------


def test_w3_jobs_are_dispatched_round_robin_by_worker_id() -> None:
    scheduler = make_leader(3, 1, 2, slots=5)
    given = []
    for number in range(7):
        steps = scheduler.on_frame(GATEWAY_CHANNEL, submit(f"j{number}"), 1.0 + number)
        given += [channel // 10 for channel, _ in list_dispatches(steps)]
    assert given == [1, 2, 3, 1, 2, 3, 1]


@pytest.mark.parametrize("reason", ["full", "draining", "suspect"])
def test_w3_worker_that_is_full_draining_or_suspect_is_skipped(reason: str) -> None:
    scheduler = make_leader(1, 3, slots=5)
    welcome_worker(scheduler, 2, slots=0 if reason == "full" else 5, draining=reason == "draining")
    if reason == "suspect":
        scheduler.set_suspects(frozenset({NodeId(2)}))
    given = []
    for number in range(4):
        given += list_dispatches(scheduler.on_frame(GATEWAY_CHANNEL, submit(f"j{number}"), 1.0))
    assert [channel // 10 for channel, _ in given] == [1, 3, 1, 3]


def test_w3_waiting_job_is_dispatched_when_its_worker_is_no_longer_suspect() -> None:
    scheduler = make_leader(1)
    scheduler.set_suspects(frozenset({NodeId(1)}))
    assert list_dispatches(scheduler.on_frame(GATEWAY_CHANNEL, submit("a"), 1.0)) == []
    scheduler.set_suspects(NOBODY)
    due = scheduler.next_deadline()
    assert due is not None
    assert due <= 1.0
    assert list_dispatches(scheduler.tick(1.0)) == [(10, "a")]


# --- W4 ----------------------------------------------------------------------------------------------


def test_w4_full_queue_refuses_at_once_with_a_retry_time() -> None:
    scheduler = make_leader(1)
    for name in "abcd":
        assert frames(scheduler.on_frame(GATEWAY_CHANNEL, submit(name), 0.0), Refused) == []
    (refused,) = frames(scheduler.on_frame(GATEWAY_CHANNEL, submit("e"), 0.0), Refused, GATEWAY_CHANNEL)
    assert refused.job == "e"
    assert refused.refusal.reason is RefusalReason.OVERLOADED
    assert 1 <= refused.refusal.retry_after_s <= 30


def test_w4_queued_jobs_are_dispatched_oldest_first() -> None:
    scheduler = make_leader(1)
    for name in "abc":
        scheduler.on_frame(GATEWAY_CHANNEL, submit(name), 0.0)
    steps = scheduler.on_frame(10, Finished(DispatchKey("a", 1, 1), build_result()), 1.0)
    assert list_dispatches(steps) == [(10, "b")]


def test_w4_queued_job_expires_at_its_deadline() -> None:
    scheduler = make_leader(1)
    scheduler.on_frame(GATEWAY_CHANNEL, submit("a"), 0.0)
    scheduler.on_frame(GATEWAY_CHANNEL, submit("b", left=2.0), 0.0)
    (result,) = frames(scheduler.tick(2.0), Result, GATEWAY_CHANNEL)
    assert result.job == "b"
    assert result.outcome.verdict == Verdict.EXPIRED


def test_w4_worker_takes_at_most_its_slots() -> None:
    executor = make_executor(slots=1)
    assert [type(step) for step in assign(executor, "a")] == [StartRun]
    assert frames(assign(executor, "b"), Returned) == [Returned(DispatchKey("b", 1, 1))]


def test_w4_slot_change_between_hello_and_welcome_is_reported_after_the_welcome() -> None:
    """Otherwise the leader would never learn of a compiler that became ready just then, while it leads."""
    executor = Executor(SETTINGS, NodeId(1), durable_state(1, LEADER))
    assert executor.prepare_hello().slots == 0
    assert executor.on_capacity_changed(2, 0.0) == ()
    assert frames(executor.on_welcome(7, EPOCH, 0.0), Slots) == [Slots(2)]
    executor.prepare_hello()
    assert frames(executor.on_welcome(8, EPOCH, 0.0), Slots) == []


# --- W5 ----------------------------------------------------------------------------------------------


def test_w5_running_job_reports_under_its_newest_dispatch() -> None:
    executor = make_executor()
    assign(executor, "a", attempt=1)
    assert assign(executor, "a", attempt=2) == []
    (finished,) = frames(executor.on_run_finished("a", build_result(), 1.0), Finished)
    assert finished.key == DispatchKey("a", 1, 2)
    assert finished.outcome.worker == 1


def test_w5_stored_result_serves_a_new_dispatch_without_a_run() -> None:
    executor = make_executor()
    assign(executor, "a")
    executor.on_run_finished("a", build_result(), 1.0)
    steps = executor.on_frame(7, NodeId(3), BOOT, Assign(2, 1, job("a"), 60.0), 2.0)
    (write,) = (step for step in steps if isinstance(step, Persist))
    assert [frame.key for frame in frames(write.then, Finished)] == [DispatchKey("a", 2, 1)]
    assert not any(isinstance(step, StartRun) for step in write.then)


def test_w5_dispatch_runs_at_most_once() -> None:
    executor = make_executor()
    assign(executor, "a")
    executor.on_run_finished("a", build_result(), 1.0)
    executor.on_frame(7, LEADER, BOOT, Release(("a",)), 1.5)
    assert frames(assign(executor, "a"), Returned) == [Returned(DispatchKey("a", 1, 1))]
    assert any(isinstance(step, StartRun) for step in assign(executor, "a", attempt=2))


def test_w5_stored_results_are_bounded_by_bytes_and_age_but_never_the_newest() -> None:
    settings = WorkSettings(kept_bytes=3000, kept_s=60.0)
    executor = Executor(settings, NodeId(1), durable_state(1, LEADER))
    executor.on_capacity_changed(9, 0.0)
    for number, name in enumerate("abc"):
        assign(executor, name)
        executor.on_run_finished(name, build_result(stdout=b"x" * 1000), float(number))
        executor.validate()
    assert [key.job for key in executor.prepare_hello().kept] == ["c"]
    assign(executor, "d")
    executor.on_run_finished("d", build_result(), 10.0)
    assert executor.next_deadline() == 62.0
    executor.tick(1000.0)
    assert [key.job for key in executor.prepare_hello().kept] == ["d"]


def test_l6_dispatch_of_a_lower_epoch_or_a_second_leader_is_fenced() -> None:
    executor = make_executor(fence=4)
    for epoch, leader in ((3, LEADER), (4, NodeId(2))):
        steps = executor.on_frame(7, leader, BOOT, Assign(epoch, 1, job("a"), 9.0), 0.0)
        assert without_logs(steps) == [s for s in steps if frames([s], Fenced)]
        assert frames(steps, Fenced, 7) == [Fenced(4)]


def test_l6_worker_fences_with_the_epoch_that_was_led_not_with_one_that_it_promised() -> None:
    """A promise establishes no leader: FENCED with a promised epoch would depose the real one (L5)."""
    state = durable_state(4, LEADER)
    state.on_persisted(state.accept(Epoch(9), NodeId(2), BOOT).token)
    steps = Executor(SETTINGS, NodeId(1), state).on_frame(7, LEADER, BOOT, Assign(3, 1, job("a"), 9.0), 0.0)
    assert frames(steps, Fenced, 7) == [Fenced(4)]


def test_n4_worker_fences_with_its_durable_epoch() -> None:
    """Otherwise the worker could announce an epoch that a crash then makes it forget."""
    state = durable_state(1, LEADER)
    executor = Executor(SETTINGS, NodeId(1), state)
    executor.on_capacity_changed(2, 0.0)
    (fence,) = without_logs(executor.on_frame(7, NodeId(3), BOOT, Assign(6, 1, job("a"), 9.0), 0.0))
    assert isinstance(fence, Persist)
    (waits,) = without_logs(executor.on_frame(8, LEADER, BOOT, Assign(1, 1, job("b"), 9.0), 0.0))
    assert isinstance(waits, Persist)
    assert frames(waits.then, Fenced, 8) == [Fenced(6)]
    state.on_persisted(fence.token)
    state.on_persisted(waits.token)
    assert frames(executor.on_frame(9, LEADER, BOOT, CancelRun(1, ("b",)), 0.0), Fenced, 9) == [Fenced(6)]


def test_n6_dispatch_of_an_implausible_epoch_raises_no_fence() -> None:
    """Such a fence would be durable, and this worker would never follow a real leader again."""
    executor = make_executor(fence=4)
    far = 4 + MAX_EPOCH_JUMP + 1
    for order in (Assign(far, 1, job("a"), 60.0), CancelRun(far, ("a",))):
        assert frames(executor.on_frame(7, LEADER, BOOT, order, 0.0), Fenced, 7) == [Fenced(4)]
    assert executor.busy_slots == 0


def test_l6_first_work_of_a_higher_epoch_starts_once_the_fence_is_durable() -> None:
    state = durable_state(1, LEADER)
    executor = Executor(SETTINGS, NodeId(1), state)
    executor.on_capacity_changed(2, 0.0)
    (write,) = without_logs(executor.on_frame(7, NodeId(3), BOOT, Assign(6, 1, job("a"), 9.0), 0.0))
    assert isinstance(write, Persist)
    assert write.record.fence_epoch == 6
    assert write.record.fence_leader == 3
    assert [type(step) for step in without_logs(write.then)] == [StartRun]
    (second,) = without_logs(executor.on_frame(7, NodeId(3), BOOT, Assign(6, 1, job("b"), 9.0), 0.0))
    assert isinstance(second, Persist), "equal, but not yet on disk (N4)"
    state.on_persisted(write.token)
    state.on_persisted(second.token)
    executor.on_run_finished("a", build_result(), 1.0)
    assert [
        type(s) for s in without_logs(executor.on_frame(7, NodeId(3), BOOT, Assign(6, 1, job("c"), 9.0), 1.0))
    ] == [StartRun]


# --- W6 ----------------------------------------------------------------------------------------------


def test_w6_lost_workers_jobs_go_to_the_head_of_the_queue_at_once() -> None:
    scheduler = make_leader(1, slots=2)
    for name in "abc":
        scheduler.on_frame(GATEWAY_CHANNEL, submit(name), 0.0)
    scheduler.on_channel_closed(10, "reset", 1.0)
    steps = welcome_worker(scheduler, 2, now=1.1, slots=3)
    assert list_dispatches(steps) == [(20, "a"), (20, "b"), (20, "c")]
    assert [frame.attempt for frame in frames(steps, Assign)] == [2, 2, 1]


def test_w6_lost_workers_jobs_go_to_a_ready_worker_in_the_same_step() -> None:
    scheduler = make_leader(1, 2)
    scheduler.on_frame(GATEWAY_CHANNEL, submit("a"), 0.0)
    assert list_dispatches(scheduler.on_channel_closed(10, "reset", 1.0)) == [(20, "a")]


def test_w6_worker_is_lost_by_gossip_or_after_three_missed_pings() -> None:
    scheduler = make_leader(1, 2)
    scheduler.on_frame(GATEWAY_CHANNEL, submit("a"), 0.0)
    steps = scheduler.on_member_failed(NodeId(1), 0.5)
    assert any(isinstance(step, CloseChannel) and step.channel == 10 for step in steps)
    assert list_dispatches(steps) == [(20, "a")]
    for second in (1.0, 2.0, 3.0):
        assert frames(scheduler.tick(second), Ping, 20)
    assert any(isinstance(step, CloseChannel) and step.channel == 20 for step in scheduler.tick(4.0))


def test_w6_worker_that_responds_to_pings_stays() -> None:
    scheduler = make_leader(1)
    for tenth in range(1, 200):
        for channel, frame in list_sent(scheduler.tick(tenth / 10)):
            assert isinstance(frame, Ping | Offers)
            scheduler.on_frame(channel, Slots(1), tenth / 10 + 0.05)
    assert len(scheduler.snapshot().workers) == 1


def test_w6_worker_that_returns_in_the_same_incarnation_is_no_loss_and_keeps_its_job() -> None:
    scheduler = make_leader(1)
    scheduler.on_frame(GATEWAY_CHANNEL, submit("a"), 0.0)
    scheduler.on_channel_closed(10, "reset", 1.0)
    steps = scheduler.on_hello(11, NodeId(1), Role.WORKER, hello(1, running=[DispatchKey("a", 1, 1)]), 2.0)
    steps += scheduler.tick(8.0)
    assert list_dispatches(steps) == []
    assert frames(steps, LossCounted) == []
    (result,) = frames(scheduler.on_frame(11, Finished(DispatchKey("a", 1, 1), build_result()), 8.1), Result)
    assert result.job == "a"


@pytest.mark.parametrize("returns", [True, False])
def test_w6_loss_counts_on_a_higher_boot_or_after_five_seconds(returns: bool) -> None:
    scheduler = make_leader(1, 2)
    scheduler.on_frame(GATEWAY_CHANNEL, submit("a", losses=1), 0.0)
    assert frames(scheduler.on_channel_closed(10, "reset", 1.0), LossCounted) == []
    if returns:
        steps = scheduler.on_hello(11, NodeId(1), Role.WORKER, hello(1, boot=2), 2.0)
    else:
        assert frames(scheduler.tick(5.9), LossCounted) == []
        steps = scheduler.tick(6.0)
    assert frames(steps, LossCounted, GATEWAY_CHANNEL) == [LossCounted(1, "a", 2, 1)]


def test_w6_job_that_lost_three_workers_ends() -> None:
    scheduler = make_leader(1, 2)
    scheduler.on_frame(GATEWAY_CHANNEL, submit("a", losses=2), 0.0)
    scheduler.on_channel_closed(10, "reset", 1.0)
    steps = scheduler.on_hello(11, NodeId(1), Role.WORKER, hello(1, boot=2), 2.0)
    assert [result.outcome.verdict for result in frames(steps, Result)] == [Verdict.WORKER_LOST]
    assert frames(steps, CancelRun, 20) == [CancelRun(1, ("a",))]


def test_w6_gateway_keeps_the_loss_count_across_leaders() -> None:
    client_requests = gateway()
    client_requests.on_welcome(4, LEADER, EPOCH, 0.0)
    client_requests.on_request(request(1, "a"), 0.0)
    client_requests.on_frame(4, LossCounted(1, "a", 2), 1.0)
    client_requests.on_disconnected(2.0)
    assert [s.losses for s in frames(client_requests.on_welcome(5, LEADER, Epoch(2), 3.0), Submit)] == [2]


# --- W7 ----------------------------------------------------------------------------------------------


def test_w7_resent_jobs_wait_for_the_workers_hellos_and_new_jobs_do_not() -> None:
    scheduler = make_leader(1, slots=5, awaited=frozenset({NodeId(1), NodeId(2)}))
    steps = scheduler.on_frame(GATEWAY_CHANNEL, submit("old", again=True), 0.1)
    steps += scheduler.on_frame(GATEWAY_CHANNEL, submit("new"), 0.1)
    assert list_dispatches(steps) == [(10, "new")]
    assert list_dispatches(scheduler.tick(0.9)) == []
    assert list_dispatches(scheduler.tick(1.0)) == [(10, "old")]


def test_w7_last_hello_releases_the_held_jobs() -> None:
    scheduler = make_leader(1, slots=5, awaited=frozenset({NodeId(1), NodeId(2)}))
    for name in "ab":
        scheduler.on_frame(GATEWAY_CHANNEL, submit(name, again=True), 0.1)
    steps = scheduler.on_hello(
        20, NodeId(2), Role.PEER, hello(2, Role.PEER, running=[DispatchKey("b", 0, 1)]), 0.2
    )
    assert list_dispatches(steps) == [(10, "a")], "b runs already: attached to"


def test_w7_new_leader_stops_waiting_for_a_failed_member() -> None:
    scheduler = make_leader(1, awaited=frozenset({NodeId(2)}))
    scheduler.on_frame(GATEWAY_CHANNEL, submit("a", again=True), 0.1)
    assert list_dispatches(scheduler.on_member_failed(NodeId(2), 0.3)) == [(10, "a")]


@pytest.mark.parametrize("request_first", [True, False])
def test_w7_finished_job_gets_its_stored_result_without_a_run(request_first: bool) -> None:
    scheduler = make_leader(1, awaited=frozenset({NodeId(1), NodeId(2)}))
    key = DispatchKey("a", 0, 3)
    steps = scheduler.on_frame(GATEWAY_CHANNEL, submit("a", again=True), 0.1) if request_first else ()
    steps += welcome_worker(scheduler, 2, now=0.2, kept=[key])
    steps += scheduler.on_frame(20, Finished(key, build_result()), 0.3)
    if not request_first:
        steps += scheduler.on_frame(GATEWAY_CHANNEL, submit("a", again=True), 0.4)
    assert [result.job for result in frames(steps, Result, GATEWAY_CHANNEL)] == ["a"]
    assert list_dispatches(steps) == []


def test_w7_job_runs_again_if_its_stored_result_never_arrives() -> None:
    scheduler = make_leader(1)
    welcome_worker(scheduler, 1, kept=[DispatchKey("a", 0, 1)])
    assert list_dispatches(scheduler.on_frame(GATEWAY_CHANNEL, submit("a", again=True), 0.1)) == []
    assert list_dispatches(scheduler.tick(1.0)) == [(10, "a")]


def test_w7_unrequested_stored_result_that_arrives_late_is_released() -> None:
    """Seed 32488: a result came 0.6 ms after the leader had given it up, and its worker kept it for ever."""
    scheduler = make_leader()
    kept = DispatchKey("a", 0, 1)
    welcome_worker(scheduler, 1, kept=[kept])
    for at in (1.0, 2.0, 3.0):
        assert frames(scheduler.tick(at), CancelRun, 10) == []
    scheduler.on_frame(10, Finished(kept, build_result()), 3.5)
    assert frames(scheduler.tick(5.0), Release, 10) == [Release(("a",))]


def test_w7_job_runs_again_if_its_result_is_requested_early_and_never_arrives() -> None:
    scheduler = make_leader(1)
    welcome_worker(scheduler, 1, kept=[DispatchKey("a", 0, 1)])
    assert list_dispatches(scheduler.tick(2.0)) == []
    assert list_dispatches(scheduler.on_frame(GATEWAY_CHANNEL, submit("a", again=True), 2.1)) == []
    assert list_dispatches(scheduler.tick(3.1)) == [(10, "a")]


def test_w7_new_leader_counts_its_own_runs_and_results() -> None:
    scheduler = make_leader(1)
    key = DispatchKey("a", 0, 1)
    scheduler.on_hello(0, LEADER, Role.PEER, hello(LEADER, Role.PEER, slots=0, running=[key]), 0.0)
    assert list_dispatches(scheduler.on_frame(GATEWAY_CHANNEL, submit("a", again=True), 0.1)) == []
    assert frames(scheduler.on_frame(0, Finished(key, build_result()), 0.5), Result)


def test_w7_late_report_of_a_finished_job_is_passed_on_and_the_other_dispatch_cancelled() -> None:
    scheduler = make_leader(1)
    scheduler.on_frame(GATEWAY_CHANNEL, submit("a", again=True), 0.0)
    key = DispatchKey("a", 0, 1)
    steps = welcome_worker(scheduler, 2, now=3.0, kept=[key])
    steps += scheduler.on_frame(20, Finished(key, build_result()), 3.0)
    assert [result.job for result in frames(steps, Result)] == ["a"]
    assert frames(steps, CancelRun, 10) == [CancelRun(1, ("a",))]


def test_w7_late_report_of_a_running_duplicate_is_cancelled() -> None:
    scheduler = make_leader(1)
    scheduler.on_frame(GATEWAY_CHANNEL, submit("a", again=True), 0.0)
    steps = welcome_worker(scheduler, 2, now=3.0, running=[DispatchKey("a", 0, 1)])
    assert frames(steps, CancelRun, 20) == [CancelRun(1, ("a",))]


def test_w7_job_that_no_gateway_claims_in_five_seconds_is_cancelled_or_released() -> None:
    scheduler = make_leader()
    kept = DispatchKey("b", 0, 1)
    welcome_worker(scheduler, 1, slots=2, running=[DispatchKey("a", 0, 1)], kept=[kept])
    scheduler.on_frame(10, Finished(kept, build_result()), 0.1)
    scheduler.on_frame(GATEWAY_CHANNEL, submit("z"), 4.0)
    assert frames(scheduler.tick(4.9), CancelRun) == []
    steps = scheduler.tick(5.0)
    assert frames(steps, CancelRun, 10) == [CancelRun(1, ("a",))]
    assert frames(steps, Release, 10) == [Release(("b",))]


def test_w7_changes_of_leader_alone_run_no_job_twice() -> None:
    world = WorkWorld(7)
    for _ in range(15):
        world.elect()
        for node in (GATEWAY, *world.workers):
            world.connect(node)
        for _ in range(20):
            world.send_request()
            for _ in range(world.rng.randrange(20)):
                world.deliver()
            world.advance(0.1)
            world.validate()
    world.heal()
    world.check_settled()
    assert len(world.starts) > 100
    assert set(world.starts.values()) == {1}


# --- W8 ----------------------------------------------------------------------------------------------


def test_w8_first_result_wins_and_the_later_one_is_released() -> None:
    scheduler = make_leader(1, 2)
    scheduler.on_frame(GATEWAY_CHANNEL, submit("a"), 0.0)
    scheduler.on_channel_closed(10, "reset", 1.0)
    late = DispatchKey("a", 1, 1)
    steps = scheduler.on_frame(20, Finished(DispatchKey("a", 1, 2), build_result(stdout=b"first")), 2.0)
    steps += welcome_worker(scheduler, 1, now=3.0, kept=[late])
    steps += scheduler.on_frame(10, Finished(late, build_result(stdout=b"second")), 3.0)
    assert [result.outcome.runs[0].stdout for result in frames(steps, Result)] == [b"first"]
    assert frames(steps, Release, 10) == [Release(("a",))]
    assert dict(scheduler.snapshot().counters)["duplicates"] == 1


def test_w8_result_waits_for_the_gateway_and_the_acknowledgement_frees_the_worker() -> None:
    scheduler = make_leader(1)
    scheduler.on_frame(GATEWAY_CHANNEL, submit("a"), 0.0)
    scheduler.on_channel_closed(GATEWAY_CHANNEL, "reset", 1.0)
    assert frames(scheduler.on_frame(10, Finished(DispatchKey("a", 1, 1), build_result()), 1.5), Result) == []
    back = hello(GATEWAY, Role.GATEWAY, slots=0)
    assert [r.job for r in frames(scheduler.on_hello(91, GATEWAY, Role.GATEWAY, back, 2.0), Result, 91)] == [
        "a"
    ]
    assert frames(scheduler.on_frame(91, submit("a", again=True), 2.0), Result) == [], (
        "the result was sent already"
    )
    assert frames(scheduler.on_frame(91, ResultAck(("a",)), 2.1), Release, 10) == [Release(("a",))]
    assert scheduler.snapshot().finished == 0


def test_w8_gateway_acknowledges_unknown_jobs_and_ignores_stale_leaders() -> None:
    client_requests = gateway()
    client_requests.on_welcome(4, LEADER, Epoch(5), 0.0)
    client_requests.on_request(request(1, "a"), 0.0)
    assert frames(client_requests.on_frame(4, Result(5, "x", build_result()), 1.0), ResultAck) == [
        ResultAck(("x",))
    ]
    assert client_requests.on_frame(4, Result(4, "a", build_result()), 1.0) == ()
    assert client_requests.snapshot().stale == 1
    steps = client_requests.on_frame(4, Result(6, "a", build_result()), 1.0)
    assert len(list_responses(steps)) == 1
    assert frames(steps, ResultAck) == [ResultAck(("a",))]
    late = client_requests.on_frame(4, Result(6, "a", build_result()), 1.1)
    assert list_responses(late) == []
    assert frames(late, ResultAck) == [ResultAck(("a",))]


@pytest.mark.parametrize("seed", mark_exhaustive(range(16), quick=3))
def test_w8_every_request_gets_one_response_under_random_faults(seed: int) -> None:
    world = WorkWorld(seed)
    world.run_random_steps(1200)
    world.heal()
    world.check_settled()


# --- W9 ----------------------------------------------------------------------------------------------


def test_w9_job_is_cancelled_in_any_state_when_its_client_leaves() -> None:
    client_requests = gateway()
    client_requests.on_welcome(4, LEADER, EPOCH, 0.0)
    client_requests.on_request(request(1, "a"), 0.0)
    assert frames(client_requests.on_request_abandoned(1, 1.0), Withdraw, 4) == [Withdraw(("a",))]
    scheduler = make_leader(1)
    for name in "ab":
        scheduler.on_frame(GATEWAY_CHANNEL, submit(name), 0.0)
    steps = scheduler.on_frame(GATEWAY_CHANNEL, Withdraw(("a", "b")), 1.0)
    assert frames(steps, CancelRun, 10) == [CancelRun(1, ("a",))]
    assert scheduler.snapshot().queued == 0
    executor = make_executor()
    assign(executor, "a")
    assert without_logs(executor.on_frame(7, LEADER, BOOT, CancelRun(1, ("a",)), 1.0)) == [StopRun("a")]
    stopped = executor.on_run_finished("a", JobResult(Verdict.CANCELLED), 1.1)
    assert frames(stopped, Finished) == []
    (returned,) = frames(stopped, Returned)
    scheduler.on_frame(10, returned, 1.2)
    assert [worker.running for worker in scheduler.snapshot().workers] == [0], "the slot is free"


@pytest.mark.parametrize(("leader", "epoch"), [(LEADER, EPOCH), (NodeId(6), Epoch(EPOCH + 1))])
def test_w9_cancellation_without_a_leader_is_sent_to_the_next_leader(leader: NodeId, epoch: Epoch) -> None:
    """The next leader may be the same one, which still holds the job.

    A job that no leader ever got need not be cancelled.
    """
    client_requests = gateway()
    client_requests.on_welcome(4, LEADER, EPOCH, 0.0)
    for number, name in enumerate("abc", 1):
        client_requests.on_request(request(number, name, text=name), 0.0)
    client_requests.on_disconnected(0.5)
    client_requests.on_request(request(4, "d", text="d"), 0.6)
    for number in (3, 1, 4):
        assert not frames(client_requests.on_request_abandoned(number, 1.0), Withdraw)
    client_requests.validate()
    steps = client_requests.on_welcome(5, leader, epoch, 2.0)
    assert frames(steps, Withdraw, 5) == [Withdraw(("c", "a"))]
    assert [frame.job.id for frame in frames(steps, Submit, 5)] == ["b"]
    client_requests.on_disconnected(3.0)
    again = client_requests.on_welcome(6, leader, epoch, 4.0)
    assert frames(again, Withdraw, 6) == [Withdraw(("c", "a"))], (
        "the cancellation may be lost with its channel"
    )
    client_requests.on_disconnected(30.0)
    assert not frames(client_requests.on_welcome(7, leader, epoch, 31.0), Withdraw), (
        "the cancellation was sent"
    )


@pytest.mark.parametrize("how", ["absence", "failed", "restarted"])
def test_w9_gateway_that_is_gone_has_its_jobs_cancelled(how: str) -> None:
    scheduler = make_leader(1)
    scheduler.on_frame(GATEWAY_CHANNEL, submit("a"), 0.0)
    scheduler.on_channel_closed(GATEWAY_CHANNEL, "reset", 1.0)
    assert frames(scheduler.tick(5.9), CancelRun) == []
    if how == "absence":
        steps = scheduler.tick(6.0)
    elif how == "failed":
        steps = scheduler.on_member_failed(GATEWAY, 5.9)
    else:
        steps = welcome_gateway(scheduler, now=5.9, boot=2)
    assert frames(steps, CancelRun, 10) == [CancelRun(1, ("a",))]


# --- W10 ---------------------------------------------------------------------------------------------


def test_w10_stopping_worker_finishes_its_runs_and_takes_no_new_job() -> None:
    executor = make_executor(slots=2)
    assign(executor, "a")
    assert frames(executor.begin_shutdown(1.0), Slots, 7) == [Slots(2, draining=True)]
    assert frames(assign(executor, "b"), Returned) == [Returned(DispatchKey("b", 1, 1))]
    assert frames(executor.on_run_finished("a", build_result(), 2.0), Finished)
    assert not executor.is_idle, "its result is not yet acknowledged"
    executor.on_frame(7, LEADER, BOOT, Release(("a",)), 2.1)
    assert executor.is_idle


def test_w10_job_that_outlives_the_drain_timeout_is_handed_back() -> None:
    executor = make_executor()
    assign(executor, "a")
    executor.begin_shutdown(1.0)
    assert executor.tick(20.9) == ()
    steps = executor.tick(21.0)
    assert StopRun("a") in steps
    assert frames(steps, Returned, 7) == [Returned(DispatchKey("a", 1, 1))]
    assert executor.is_idle


def test_w10_job_handed_back_goes_to_another_worker_and_is_no_loss() -> None:
    scheduler = make_leader(1, 2)
    scheduler.on_frame(GATEWAY_CHANNEL, submit("a"), 0.0)
    scheduler.on_frame(10, Slots(1, draining=True), 1.0)
    steps = scheduler.on_frame(10, Returned(DispatchKey("a", 1, 1)), 1.0)
    assert list_dispatches(steps) == [(20, "a")]
    assert frames(scheduler.on_channel_closed(10, "stopped", 1.1), LossCounted) == []
    assert frames(scheduler.tick(9.0), LossCounted) == []


def test_w10_stopping_gateway_refuses_new_requests_and_serves_waiting_ones() -> None:
    client_requests = gateway()
    client_requests.on_welcome(4, LEADER, EPOCH, 0.0)
    client_requests.on_request(request(1, "a"), 0.0)
    client_requests.begin_shutdown(1.0)
    (refused,) = list_responses(client_requests.on_request(request(2, "b"), 1.0))
    assert isinstance(refused.result, Refusal)
    assert refused.result.reason is RefusalReason.STOPPING
    assert not client_requests.is_idle
    assert list_responses(client_requests.on_frame(4, Result(1, "a", build_result()), 2.0))
    assert client_requests.is_idle


# --- W11 ---------------------------------------------------------------------------------------------


def test_w11_clients_wait_the_queue_timeout_for_a_leader_and_get_the_reason() -> None:
    client_requests = gateway()
    client_requests.set_no_leader_reason(RefusalReason.NO_LEADER, "2 of 5 voters are heard, 3 are needed")
    client_requests.on_request(request(1, "a"), 0.0)
    assert list_responses(client_requests.tick(9.9)) == []
    (response,) = list_responses(client_requests.tick(10.0))
    assert isinstance(response.result, Refusal)
    assert response.result.reason is RefusalReason.NO_LEADER
    assert "3 are needed" in response.result.message


def test_w11_losing_the_leader_restarts_the_queue_timeout() -> None:
    client_requests = gateway()
    client_requests.on_welcome(4, LEADER, EPOCH, 0.0)
    client_requests.on_request(request(1, "a"), 0.0)
    assert list_responses(client_requests.tick(30.0)) == []
    client_requests.on_disconnected(30.0)
    assert list_responses(client_requests.tick(39.9)) == []
    assert len(list_responses(client_requests.tick(40.0))) == 1


@pytest.mark.parametrize(
    ("workers", "reason"), [((), RefusalReason.NO_WORKER), ((1,), RefusalReason.QUEUE_TIMEOUT)]
)
def test_w11_jobs_wait_the_queue_timeout_for_a_free_worker(
    workers: tuple[int, ...], reason: RefusalReason
) -> None:
    scheduler = make_leader(*workers)
    if workers:
        scheduler.on_frame(GATEWAY_CHANNEL, submit("z"), 0.0)
    scheduler.on_frame(GATEWAY_CHANNEL, submit("a", queue_s=3.0), 0.0)
    assert frames(scheduler.tick(2.9), Refused) == []
    (refused,) = frames(scheduler.tick(3.0), Refused, GATEWAY_CHANNEL)
    assert refused.job == "a"
    assert refused.refusal.reason == reason
    assert refused.refusal.message


def test_w11_client_gets_a_response_at_its_deadline_whatever_the_cluster_does() -> None:
    client_requests = gateway()
    client_requests.on_welcome(4, LEADER, EPOCH, 0.0)
    client_requests.on_request(request(1, "a"), 0.0)
    steps = client_requests.tick(60.0)
    (response,) = list_responses(steps)
    assert isinstance(response.result, JobResult)
    assert response.result.verdict is Verdict.EXPIRED
    assert frames(steps, Withdraw, 4) == [Withdraw(("a",))]
