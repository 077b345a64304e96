"""W14, flow control: a channel carries a bounded number of bytes that its other end has not read yet.

Nothing is lost through that.
"""

from __future__ import annotations

import random

import msgspec
import pytest

from cluster.config import CacheSettings, GatewaySettings, WorkSettings
from cluster.core.effects import Effect, Effects
from cluster.core.events import RequestArrived
from cluster.core.jobs.gateway.requests import ClientRequests
from cluster.core.jobs.leader.job_table import RESULTS_FACTOR
from cluster.core.jobs.leader.scheduler import Scheduler
from cluster.core.jobs.worker.executor import Executor
from cluster.core.shared.flow_control import SendWindow
from cluster.ids import Epoch, NodeId, Role
from cluster.limits import MIB
from cluster.wire.jobs import Job, Refusal, RefusalReason
from cluster.wire.messages import (
    Assign,
    CancelRun,
    DispatchKey,
    Finished,
    Ping,
    Pong,
    Refused,
    Release,
    Result,
    ResultAck,
    Returned,
    Submit,
    Withdraw,
)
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
    program,
    request,
    submit,
    welcome_gateway,
    welcome_worker,
)

SETTINGS = WorkSettings()
CHANNEL = 4


def gateway() -> ClientRequests:
    return ClientRequests(SETTINGS, GatewaySettings(), CacheSettings(), GATEWAY)


def build_large_request(number: int, size: int = 14 * MIB, tenant: str = "") -> RequestArrived:
    """Return a request for a program that no other request has, with `size` bytes of standard input."""
    one = request(number, f"{number:032x}", use_cache=False)
    return msgspec.structs.replace(one, program=program(f"p{number}", bytes(size)), tenant=tenant)


def list_submitted(steps: Effects) -> list[int]:
    return [int(frame.job.id, 16) for frame in frames(steps, Submit)]


def find_last_nonce(steps: Effects) -> int:
    """Return the nonce of the last ping sent."""
    return frames(steps, Ping)[-1].nonce


@pytest.mark.exhaustive
def test_w14_new_leader_gets_all_jobs_at_the_rate_that_it_reads() -> None:
    client_requests = gateway()
    for number in range(9):
        assert client_requests.on_request(build_large_request(number), 0.0) == ()
    steps = client_requests.on_welcome(CHANNEL, LEADER, EPOCH, 1.0)
    seen = []
    while list_submitted(steps):
        assert len(list_submitted(steps)) == 1, "one job exceeds the window"
        seen += list_submitted(steps)
        client_requests.validate()
        steps = client_requests.on_frame(CHANNEL, Pong(find_last_nonce(steps)), 1.0)
    assert seen == list(range(9)), "the oldest first"


@pytest.mark.exhaustive
def test_w14_small_jobs_go_at_once_and_share_their_pings() -> None:
    client_requests = ClientRequests(SETTINGS, GatewaySettings(pending_max=2000), CacheSettings(), GATEWAY)
    client_requests.on_welcome(CHANNEL, LEADER, EPOCH, 0.0)
    steps: list[Effect] = []
    for number in range(10_000):
        steps += client_requests.on_request(build_large_request(number, 100), 0.0)
        if number % 100 == 0 and frames(steps, Ping):
            client_requests.on_frame(CHANNEL, Pong(find_last_nonce(tuple(steps))), 0.0)
    assert len(frames(steps, Submit)) == 2000, "as many as may wait"
    assert len(frames(steps, Ping)) <= 2
    client_requests.validate()


@pytest.mark.exhaustive
def test_w14_job_overtakes_the_unsent_jobs_of_another_tenant() -> None:
    client_requests = gateway()
    client_requests.on_welcome(CHANNEL, LEADER, EPOCH, 0.0)
    steps = client_requests.on_request(build_large_request(0, tenant="flood"), 0.0)
    for number in range(1, 9):
        assert client_requests.on_request(build_large_request(number, tenant="flood"), 0.0) == ()
    assert client_requests.on_request(build_large_request(9, tenant="other"), 0.1) == ()
    order = []
    while list_submitted(steps):
        order += list_submitted(steps)
        steps = client_requests.on_frame(CHANNEL, Pong(find_last_nonce(steps)), 0.2)
    assert order.index(9) <= 2, "one turn, not the flood"


def test_w14_timeouts_of_a_delayed_job_count_from_its_sending() -> None:
    client_requests = gateway()
    client_requests.on_welcome(CHANNEL, LEADER, EPOCH, 0.0)
    first = client_requests.on_request(build_large_request(0), 0.0)
    client_requests.on_request(build_large_request(1), 0.0)
    (frame,) = frames(client_requests.on_frame(CHANNEL, Pong(find_last_nonce(first)), 4.0), Submit)
    assert frame.queue_s == SETTINGS.queue_timeout_s, "the wait for the link was none for a slot"
    assert frame.remaining_s == SETTINGS.deadline_s - 4


def test_w11_job_behind_a_closed_window_is_refused_with_the_reason() -> None:
    client_requests = gateway()
    client_requests.on_welcome(CHANNEL, LEADER, EPOCH, 0.0)
    client_requests.on_request(build_large_request(0), 0.0)
    client_requests.on_request(build_large_request(1), 0.0)
    (response,) = list_responses(client_requests.tick(SETTINGS.queue_timeout_s))
    assert isinstance(response.result, Refusal)
    assert response.request == 1
    assert response.result.reason == RefusalReason.OVERLOADED
    assert "too slowly" in response.result.message
    client_requests.validate()


def test_w9_job_that_is_cancelled_while_unsent_is_never_sent() -> None:
    client_requests = gateway()
    client_requests.on_welcome(CHANNEL, LEADER, EPOCH, 0.0)
    first = client_requests.on_request(build_large_request(0), 0.0)
    client_requests.on_request(build_large_request(1), 0.0)
    client_requests.on_request(build_large_request(2), 0.0)
    assert not frames(client_requests.on_request_abandoned(1, 0.1), Withdraw)
    assert list_submitted(client_requests.on_frame(CHANNEL, Pong(find_last_nonce(first)), 0.2)) == [2]


def test_w14_new_leader_begins_with_an_empty_window() -> None:
    client_requests = gateway()
    client_requests.on_welcome(CHANNEL, LEADER, EPOCH, 0.0)
    first = client_requests.on_request(build_large_request(0), 0.0)
    client_requests.on_request(build_large_request(1), 0.0)
    client_requests.on_disconnected(1.0)
    client_requests.validate()
    assert client_requests.on_frame(CHANNEL, Pong(find_last_nonce(first)), 1.0) == (), "nobody to send it to"
    assert list_submitted(client_requests.on_welcome(CHANNEL + 1, LEADER, Epoch(2), 1.1)) == [0]
    client_requests.validate()


def test_w14_leader_sends_a_pong_only_when_it_may_act() -> None:
    scheduler = Scheduler(SETTINGS, LEADER, EPOCH, 0.0, awaited=frozenset())
    welcome_gateway(scheduler)
    assert list_sent(scheduler.on_frame(GATEWAY_CHANNEL, Ping(77), 0.0)) == [(GATEWAY_CHANNEL, Pong(77))]


# --- the leader's side -------------------------------------------------------------------------------


def make_leader(*workers: int, slots: int = 8, **settings: int) -> Scheduler:
    scheduler = Scheduler(WorkSettings(**settings), LEADER, EPOCH, 0.0, awaited=frozenset())
    welcome_gateway(scheduler)
    for node in workers:
        welcome_worker(scheduler, node, slots=slots)
    return scheduler


def large_submit(name: str) -> Submit:
    return Submit(Job(name, GATEWAY, program(name, bytes(14 * MIB))), False, 0, 10.0, 60.0)


def test_w14_jobs_beyond_a_workers_window_wait_or_go_to_other_workers() -> None:
    scheduler = make_leader(1)
    steps = scheduler.on_frame(GATEWAY_CHANNEL, large_submit("a"), 0.0)
    assert list_dispatches(steps) == [(10, "a")]
    for name in "bc":
        assert list_dispatches(scheduler.on_frame(GATEWAY_CHANNEL, large_submit(name), 0.0)) == []
    assert scheduler.snapshot().queued == 2
    scheduler.validate()
    assert list_dispatches(welcome_worker(scheduler, 2, slots=8)) == [(20, "b")], "another one has room"
    assert list_dispatches(scheduler.on_frame(10, Pong(find_last_nonce(steps)), 0.1)) == [(10, "c")]
    scheduler.validate()


def test_w14_jobs_for_a_returning_worker_are_sent_within_its_window() -> None:
    scheduler = make_leader()
    for number in range(8):
        scheduler.on_frame(GATEWAY_CHANNEL, large_submit(str(number)), 0.0)
    steps = welcome_worker(scheduler, 1, slots=8)
    seen = []
    while list_dispatches(steps):
        assert len(list_dispatches(steps)) == 1
        seen += list_dispatches(steps)
        steps = scheduler.on_frame(10, Pong(find_last_nonce(steps)), 0.1)
    assert len(seen) == 8


def finish(scheduler: Scheduler, name: str, size: int = 14 * MIB) -> tuple[Effect, ...]:
    """Submit the job, and let it finish with `size` bytes of output."""
    scheduler.on_frame(GATEWAY_CHANNEL, submit(name), 0.0)
    return scheduler.on_frame(10, Finished(DispatchKey(name, 1, 1), build_result(stdout=bytes(size))), 0.0)


def test_w14_gateway_gets_every_result_as_it_reads() -> None:
    scheduler = make_leader(1)
    steps = finish(scheduler, "a")
    assert [frame.job for frame in frames(steps, Result)] == ["a"]
    for name in "bcd":
        assert frames(finish(scheduler, name), Result) == []
    seen = []
    while frames(steps, Result):
        (told,) = frames(steps, Result)
        seen.append(told.job)
        scheduler.on_frame(GATEWAY_CHANNEL, ResultAck((told.job,)), 0.2)
        steps = scheduler.on_frame(GATEWAY_CHANNEL, Pong(find_last_nonce(steps)), 0.2)
        scheduler.validate()
    assert "".join(seen) == "abcd"


def test_w14_returning_gateway_gets_the_missed_results_as_it_reads() -> None:
    scheduler = make_leader(1)
    for name in "abc":
        finish(scheduler, name)
    scheduler.on_channel_closed(GATEWAY_CHANNEL, "broken", 1.0)
    seen = []
    steps = scheduler.on_hello(91, GATEWAY, Role.GATEWAY, hello(GATEWAY, Role.GATEWAY), 1.1)
    while frames(steps, Result):
        seen += [frame.job for frame in frames(steps, Result)]
        steps = scheduler.on_frame(91, Pong(find_last_nonce(steps)), 1.2)
    assert "".join(seen) == "abc"


def test_w14_results_that_a_gateway_does_not_read_are_bounded_and_refused_with_the_reason() -> None:
    scheduler = make_leader(1, kept_bytes=16 * MIB)
    refused: list[Refused] = []
    for number in range(8):
        refused += frames(finish(scheduler, str(number)), Refused, GATEWAY_CHANNEL)
        assert scheduler._job_table.result_bytes <= RESULTS_FACTOR * 16 * MIB
        scheduler.validate()
    assert [frame.job for frame in refused] == ["1", "2", "3"], "0 has been told, and the newest have room"
    assert refused[0].refusal.reason is RefusalReason.OVERLOADED
    assert "too slowly" in refused[0].refusal.message


def test_w14_unsent_result_of_an_ended_job_is_not_delivered() -> None:
    scheduler = make_leader(1)
    first = finish(scheduler, "a")
    finish(scheduler, "b")
    finish(scheduler, "c")
    scheduler.on_frame(GATEWAY_CHANNEL, Withdraw(("b",)), 0.1)
    told = frames(scheduler.on_frame(GATEWAY_CHANNEL, Pong(find_last_nonce(first)), 0.2), Result)
    assert [frame.job for frame in told] == ["c"]


# --- the worker's side -------------------------------------------------------------------------------


def make_worker_with_results(*names: str, size: int = 14 * MIB, **settings: int) -> Executor:
    """Return a worker that has run these jobs without a leader, each with `size` bytes of output."""
    executor = Executor(WorkSettings(**settings), NodeId(1), durable_state(fence=1, leader=LEADER))
    executor.on_capacity_changed(len(names) or 8, 0.0)
    for at, name in enumerate(names):
        executor.on_frame(40, LEADER, BOOT, Assign(1, 1, job(name), 60.0), float(at))
        executor.on_run_finished(name, build_result(stdout=bytes(size)), float(at))
    return executor


def list_reported_jobs(steps: Effects) -> str:
    return "".join(frame.key.job for frame in frames(steps, Finished))


def test_w9_worker_frees_the_slot_of_a_cancelled_job_whose_result_is_unsent() -> None:
    executor = make_worker_with_results("a", "b")
    assert list_reported_jobs(executor.on_welcome(40, EPOCH, 5.0)) == "a"
    steps = executor.on_frame(40, LEADER, BOOT, CancelRun(EPOCH, ("a", "b")), 5.0)
    assert frames(steps, Returned) == [Returned(DispatchKey("b", 1, 1))]


def test_w14_new_leader_gets_every_stored_result_as_it_reads() -> None:
    executor = make_worker_with_results("a", "b", "c", "d")
    steps = executor.on_welcome(40, EPOCH, 5.0)
    seen = list_reported_jobs(steps)
    assert seen == "a"
    while seen != "abcd":
        executor.validate()
        steps = executor.on_pong(find_last_nonce(steps))
        assert len(list_reported_jobs(steps)) == 1
        seen += list_reported_jobs(steps)
    assert executor.on_pong(find_last_nonce(steps)) == ()


def test_w14_unsent_result_that_is_released_is_not_sent() -> None:
    executor = make_worker_with_results("a", "b", "c")
    steps = executor.on_welcome(40, EPOCH, 5.0)
    executor.on_frame(40, LEADER, BOOT, Release(("b",)), 5.0)
    executor.validate()
    assert list_reported_jobs(executor.on_pong(find_last_nonce(steps))) == "c"


def test_w14_job_whose_unsent_result_is_evicted_is_handed_back() -> None:
    executor = make_worker_with_results("a", "b", kept_bytes=40 * MIB)
    executor.on_welcome(40, EPOCH, 5.0)
    executor.on_frame(40, LEADER, BOOT, Assign(1, 1, job("c"), 60.0), 6.0)
    steps = executor.on_run_finished("c", build_result(stdout=bytes(14 * MIB)), 7.0)
    assert frames(steps, Returned) == [], "a has gone already"
    executor.on_frame(40, LEADER, BOOT, Assign(1, 1, job("d"), 60.0), 7.0)
    steps = executor.on_run_finished("d", build_result(stdout=bytes(14 * MIB)), 8.0)
    assert [frame.key.job for frame in frames(steps, Returned)] == ["b"]
    executor.validate()


def test_w7_stored_result_is_awaited_while_its_worker_sends_others() -> None:
    scheduler = Scheduler(SETTINGS, LEADER, EPOCH, 0.0, awaited=frozenset({NodeId(1)}))
    welcome_gateway(scheduler)
    kept = [DispatchKey(name, 0, 1) for name in "abc"]
    welcome_worker(scheduler, 1, kept=kept)
    for key in kept:
        scheduler.on_frame(GATEWAY_CHANNEL, submit(key.job, again=True), 0.0)
    late = SETTINGS.collect_s
    for at, key in enumerate(kept[:2]):
        assert list_dispatches(scheduler.tick(0.9 * late * (at + 1))) == []
        scheduler.on_frame(10, Finished(key, build_result()), 0.9 * late * (at + 1))
    assert list_dispatches(scheduler.tick(2.7 * late)) == [], "the last one came less than a second ago"
    assert list_dispatches(scheduler.tick(2.9 * late)) == [(10, "c")], "the result is no longer expected"


# --- whatever happens --------------------------------------------------------------------------------


@pytest.mark.parametrize("seed", range(20))
def test_w14_send_window_bounds_unread_bytes_and_reopens_for_any_order_of_pongs(seed: int) -> None:
    rng = random.Random(seed)
    window = SendWindow(1000)
    under_way = 0
    pings = []
    for _ in range(500):
        if window.admits(large=False) and rng.random() < 0.7:
            assert under_way < 1000
            size = rng.randrange(1, 3000)
            under_way += size
            if (ping := window.record_sent(size)) is not None:
                pings.append((ping.nonce, under_way))
        elif pings:
            nonce, before = pings.pop(0)
            window.on_pong(nonce)
            window.on_pong(rng.choice((0, 1, nonce - 1, 10**9)))  # old or unknown nonces change nothing
            under_way -= before
            pings = [(later, upto - before) for later, upto in pings]
    for nonce, _ in pings:
        window.on_pong(nonce)
    assert window.admits(large=False), "nothing closes it for ever"
