"""Large jobs and results hold up no small ones, and their transfer is no time in a slot (W3, W19, W20)."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from cluster.config import CacheSettings, GatewaySettings, WorkSettings
from cluster.core.events import RequestArrived
from cluster.core.jobs.gateway.requests import ClientRequests
from cluster.core.jobs.leader.scheduler import Scheduler
from cluster.core.jobs.worker.executor import Executor
from cluster.limits import MIB
from cluster.wire.jobs import Compilation, Job
from cluster.wire.messages import (
    Assign,
    DispatchKey,
    Finished,
    Ping,
    Pong,
    Refused,
    Result,
    RunEnded,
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
    job,
    list_dispatches,
    list_responses,
    program,
    request,
    submit,
    welcome_gateway,
    welcome_worker,
)

PAYLOAD = bytes(10 * MIB)
"""Fills a window."""

LARGE = program(stdin=PAYLOAD)
CARRIER = replace(program(), contents=(PAYLOAD,))
KEY = DispatchKey("a", 1, 1)


def make_leader(*workers, slots):
    scheduler = Scheduler(WorkSettings(), LEADER, EPOCH, 0.0, awaited=frozenset())
    welcome_gateway(scheduler)
    for node in workers:
        welcome_worker(scheduler, node, slots=slots)
    return scheduler


def make_gateway():
    gateway = ClientRequests(WorkSettings(), GatewaySettings(), CacheSettings(), GATEWAY)
    gateway.on_welcome(1, LEADER, EPOCH, 0.0)
    return gateway


def send(scheduler, name, content=None, now=0.0, worker=-1):
    frame = replace(submit(name), job=Job(name, GATEWAY, content or program(), worker=worker))
    steps = scheduler.on_frame(GATEWAY_CHANNEL, frame, now)
    scheduler.validate()
    return steps


def build_pong(steps):
    return Pong(frames(steps, Ping)[-1].nonce)


def test_w3_round_robin_skips_a_worker_while_it_receives_a_large_job():
    scheduler = make_leader(1, 2, 3, slots=8)
    pong = build_pong(send(scheduler, "a", program(stdin=bytes(MIB))))
    assert [list_dispatches(send(scheduler, name))[0][0] for name in "bcde"] == [20, 30, 20, 30]
    scheduler.on_frame(10, pong, 0.0)
    assert [list_dispatches(send(scheduler, name))[0][0] for name in "fgh"] == [10, 20, 30]


def test_w19_leader_lets_a_small_job_pass_a_large_one_that_waits_for_the_window():
    scheduler = make_leader(1, slots=3)
    pong = build_pong(send(scheduler, "a", LARGE))
    assert list_dispatches(send(scheduler, "b", LARGE)) == []
    assert list_dispatches(send(scheduler, "c")) == [(10, "c")]
    assert list_dispatches(scheduler.on_frame(10, pong, 1.0)) == [(10, "b")]


def test_w19_leader_lets_a_small_result_pass_a_large_one_that_waits_for_the_window():
    scheduler = make_leader(1, slots=1)
    steps = []
    for name, stdout in (("a", PAYLOAD), ("b", PAYLOAD), ("c", b"")):
        send(scheduler, name)
        steps += scheduler.on_frame(10, Finished(DispatchKey(name, 1, 1), build_result(stdout=stdout)), 0.0)
    assert [frame.job for frame in frames(steps, Result)] == ["a", "c"]


def test_w19_worker_frees_slots_ahead_of_large_results_until_they_pile_up():
    executor = Executor(WorkSettings(), 1, durable_state(fence=1, leader=LEADER))
    executor.on_capacity_changed(1, 0.0)
    executor.on_welcome(1, EPOCH, 0.0)
    steps = []
    for name, stdout in (("a", PAYLOAD), ("b", PAYLOAD), ("c", PAYLOAD), ("d", b"")):
        executor.on_frame(1, LEADER, BOOT, Assign(1, 1, job(name), 60.0), 0.0)
        steps += executor.on_run_finished(name, build_result(stdout=stdout), 0.0)
    assert [frame.frees_slot for frame in frames(steps, RunEnded)] == [True, True, False]
    assert [frame.key.job for frame in frames(steps, Finished)] == ["a", "d"]


def test_w19_slot_is_freed_once_if_the_job_is_cancelled_while_its_result_travels():
    scheduler = make_leader(1, slots=1)
    for name in "abc":
        send(scheduler, name)
    assert list_dispatches(scheduler.on_frame(10, RunEnded(KEY, frees_slot=True), 0.1)) == [(10, "b")]
    assert not list_dispatches(scheduler.on_frame(GATEWAY_CHANNEL, Withdraw(("a",)), 0.2))
    assert not list_dispatches(scheduler.on_frame(10, Finished(KEY, build_result()), 0.3))
    scheduler.validate()


@pytest.mark.parametrize("is_worker_lost", [False, True])
def test_w7_job_runs_again_only_if_its_large_result_can_no_longer_reach_the_new_leader(is_worker_lost):
    executor = Executor(WorkSettings(), 1, durable_state(fence=1, leader=LEADER))
    executor.on_capacity_changed(1, 0.0)
    executor.on_frame(1, LEADER, BOOT, Assign(1, 1, job("a"), 60.0), 0.0)
    executor.on_run_finished("a", build_result(stdout=PAYLOAD), 0.0)
    scheduler = make_leader(2, slots=1)
    welcome_worker(scheduler, 1, kept=executor.prepare_hello().kept)
    scheduler.on_frame(GATEWAY_CHANNEL, submit("a", again=True), 0.0)
    steps = executor.on_welcome(2, EPOCH, 0.0)
    for announcement in frames(steps, RunEnded):
        scheduler.on_frame(10, announcement, 0.0)
    assert not list_dispatches(scheduler.tick(4.0))
    if is_worker_lost:
        assert list_dispatches(scheduler.on_channel_closed(10, "lost", 4.0)) == [(20, "a")]
    else:
        (finished,) = frames(steps, Finished)
        (result,) = frames(scheduler.on_frame(10, finished, 4.0), Result)
        assert result.service_s == 0
    scheduler.validate()


def test_w19_run_that_ends_before_its_arrival_is_confirmed_counts_its_transfer_once():
    scheduler = make_leader(1, slots=1)
    send(scheduler, "earlier")
    send(scheduler, "a", LARGE)
    pong = build_pong(scheduler.on_frame(10, Finished(DispatchKey("earlier", 1, 1), build_result()), 1.0))
    scheduler.on_frame(10, RunEnded(KEY, frees_slot=True), 8.0)
    scheduler.on_frame(10, pong, 8.5)
    (result,) = frames(scheduler.on_frame(10, Finished(KEY, build_result(stdout=PAYLOAD)), 16.0), Result)
    assert result.service_s == 1


def test_w19_result_that_precedes_the_confirmation_of_a_large_job_causes_no_refusals():
    scheduler = make_leader(1, slots=1)
    send(scheduler, "a", LARGE)
    (result,) = frames(scheduler.on_frame(10, Finished(KEY, build_result()), 16.0), Result)
    assert not any(frames(send(scheduler, name, now=16.0), Refused) for name in "bcdefghi")
    assert result.service_s == 0


def test_w19_transfers_count_neither_in_the_estimate_nor_as_service_time():
    scheduler = make_leader(1, slots=1)
    scheduler.on_frame(10, build_pong(send(scheduler, "a", LARGE)), 8.0)
    scheduler.on_frame(10, RunEnded(KEY, frees_slot=True), 8.5)
    (result,) = frames(scheduler.on_frame(10, Finished(KEY, build_result(stdout=PAYLOAD)), 16.0), Result)
    assert result.service_s == 0.5
    assert not any(frames(send(scheduler, name, now=16.0), Refused) for name in "bcdefghi")

    gateway = make_gateway()
    gateway.on_request(RequestArrived(1, "a", LARGE), 0.0)
    (response,) = list_responses(gateway.on_frame(1, result, 30.0))
    assert (response.result.queue_s, response.result.transfer_s) == (30, 29.5)


@pytest.mark.parametrize(("has_arrived", "cause"), [(False, "network"), (True, "slots stayed busy")])
def test_w11_refusal_names_the_network_only_if_the_slots_wait_for_it(has_arrived, cause):
    scheduler = make_leader(1, slots=1)
    pong = build_pong(send(scheduler, "a", LARGE))
    send(scheduler, "b")
    if has_arrived:
        scheduler.on_frame(10, pong, 1.0)
    (refused,) = frames(scheduler.tick(10.0), Refused)
    assert cause in refused.refusal.message


def test_w14_large_jobs_wait_for_half_of_their_time_while_earlier_ones_arrive():
    gateway = make_gateway()
    steps = []
    for number in range(6):
        steps += gateway.on_request(RequestArrived(number, str(number), LARGE, False, False), 0.0)
    assert frames(gateway.on_request(request(9, "small"), 0.0), Submit)
    for now in (7.0, 14.0, 21.0, 28.0):
        assert not gateway.tick(now)
        steps = gateway.on_frame(1, build_pong(steps), now)
        gateway.validate()
    (response,) = list_responses(gateway.tick(30.0))
    assert response.request == 5
    assert "too slowly" in response.result.message


def test_w14_large_job_waits_while_parts_of_an_earlier_one_leave():
    gateway = make_gateway()
    for number in range(2):
        gateway.on_request(RequestArrived(number, str(number), LARGE, False, False), 0.0)
    gateway.on_channel_progressed(9.0)
    assert not gateway.tick(18.0)
    assert list_responses(gateway.tick(19.0))


@pytest.mark.parametrize("becomes_free", [True, False])
def test_w20_job_with_large_uploads_waits_a_while_for_the_worker_that_lacks_them(becomes_free):
    scheduler = make_leader(1, 2, slots=1)
    send(scheduler, "a")
    assert not list_dispatches(send(scheduler, "b", CARRIER, worker=1))
    assert not list_dispatches(scheduler.tick(4.0))
    if becomes_free:
        assert list_dispatches(scheduler.on_frame(10, Finished(KEY, build_result()), 4.0)) == [(10, "b")]
    else:
        assert list_dispatches(scheduler.tick(scheduler.next_deadline())) == [(20, "b")]


def test_w20_request_that_had_joined_a_job_does_not_send_its_uploads_again():
    gateway = make_gateway()
    gateway.on_frame(1, build_pong(gateway.on_request(RequestArrived(1, "a", CARRIER), 0.0)), 0.0)
    assert not gateway.on_request(RequestArrived(2, "b", program()), 0.0)
    varying = replace(build_result(), compilation=Compilation(varies=True))
    (frame,) = frames(gateway.on_frame(1, Result(1, "a", varying), 1.0), Submit)
    assert not frame.job.program.contents
