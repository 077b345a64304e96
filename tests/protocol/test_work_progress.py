"""W13, live output: a run's progress is shown to clients that ask for it, and decides nothing."""

from __future__ import annotations

import msgspec
import pytest

from cluster.config import CacheSettings, GatewaySettings, WorkSettings
from cluster.core.effects import Effect, ResendProgress, StreamProgress
from cluster.core.events import RequestArrived, RunProgressed
from cluster.core.jobs.gateway.requests import ClientRequests
from cluster.core.jobs.leader.scheduler import Scheduler
from cluster.core.jobs.worker.executor import Executor
from cluster.ids import Epoch, NodeId, Role
from cluster.wire.codec import encode_frame
from cluster.wire.jobs import Job, LiveResults, Piece, Stream
from cluster.wire.messages import (
    Assign,
    CancelRun,
    DispatchKey,
    Fenced,
    Finished,
    Progress,
    Progressed,
    Recount,
    Result,
    Submit,
    Withdraw,
)
from tests.support.work import (
    BOOT,
    EPOCH,
    GATEWAY,
    GATEWAY_CHANNEL,
    LEADER,
    durable_state,
    frames,
    hello,
    job,
    outcome,
    program,
    quiet,
    request,
    welcome_gateway,
    welcome_worker,
)
from tests.support.work_world import WorkWorld
from tests.support.world import World

SETTINGS = WorkSettings()
PIECES = (Piece(0, Stream.STDOUT, 0, b"so far"),)


def watched(name: str) -> Job:
    return msgspec.structs.replace(job(name), progress=True)


def leading(*workers: int) -> Scheduler:
    scheduler = Scheduler(SETTINGS, LEADER, EPOCH, 0.0, awaited=frozenset())
    welcome_gateway(scheduler)
    for worker in workers:
        welcome_worker(scheduler, worker)
    return scheduler


def submitted(name: str) -> Submit:
    return Submit(watched(name), False, 0, 10.0, 60.0)


def executing() -> Executor:
    executor = Executor(SETTINGS, NodeId(1), durable_state(1, LEADER))
    executor.on_capacity_changed(1, 0.0)
    executor.on_welcome(7, EPOCH, 0.0)
    executor.on_frame(7, LEADER, BOOT, Assign(1, 1, watched("a"), 60.0), 0.0)
    return executor


def waiting(*requests: RequestArrived) -> ClientRequests:
    client_requests = ClientRequests(SETTINGS, GatewaySettings(), CacheSettings(), GATEWAY)
    client_requests.on_epoch_changed(EPOCH)
    client_requests.on_welcome(4, LEADER, EPOCH, 0.0)
    for event in requests:
        client_requests.on_request(event, 0.0)
    return client_requests


def asking(number: int, name: str, text: str = "") -> RequestArrived:
    return msgspec.structs.replace(request(number, name, text), progress=True)


def progressed(attempt: int = 1, epoch: int = 1, key_epoch: int = 1) -> Progressed:
    return Progressed(epoch, 1, DispatchKey("a", key_epoch, attempt), pieces=PIECES)


# --- live output costs nothing when no client asks for it --------------------------------------------


def test_w13_a_job_that_does_not_ask_is_the_same_bytes_as_before_there_was_progress() -> None:
    assert b"progress" not in encode_frame(Submit(job("a"), False, 0, 10.0, 60.0))
    assert b"progress" in encode_frame(submitted("a"))


def test_w13_a_job_that_does_not_ask_sends_nothing_but_its_outcome() -> None:
    scheduler = leading(1)
    steps = scheduler.on_frame(GATEWAY_CHANNEL, Submit(job("a"), False, 0, 10.0, 60.0), 0.0)
    assert frames(steps, Assign)
    assert frames(steps, Progressed) == []


# --- worker ------------------------------------------------------------------------------------------


def test_w13_a_worker_tells_its_leader_under_the_attempt_that_began_the_run() -> None:
    executor = executing()
    (told,) = frames(executor.on_run_progressed(RunProgressed("a", pieces=PIECES)), Progress, 7)
    assert told == Progress(DispatchKey("a", 1, 1), pieces=PIECES)
    executor.on_frame(7, LEADER, BOOT, Assign(1, 2, watched("a"), 60.0), 1.0)
    (told,) = frames(executor.on_run_progressed(RunProgressed("a", pieces=PIECES)), Progress, 7)
    assert told.key == DispatchKey("a", 1, 1), "the run is the same, whoever sends the job again"


def test_w13_nothing_is_told_without_a_leader_or_of_a_run_that_is_unknown_or_cancelled() -> None:
    executor = executing()
    assert executor.on_run_progressed(RunProgressed("b", pieces=PIECES)) == ()
    executor.on_disconnected(1.0)
    assert executor.on_run_progressed(RunProgressed("a", pieces=PIECES)) == ()
    executor.on_welcome(8, EPOCH, 2.0)
    executor.on_frame(8, LEADER, BOOT, CancelRun(1, ("a",)), 2.0)
    assert executor.on_run_progressed(RunProgressed("a", pieces=PIECES)) == ()


def test_w13_a_recount_is_an_order_and_fenced_like_one() -> None:
    executor = executing()
    assert quiet(executor.on_frame(7, LEADER, BOOT, Recount(1, ("a", "b")), 1.0)) == [ResendProgress("a")]
    refused = executor.on_frame(9, NodeId(3), BOOT, Recount(0, ("a",)), 1.0)
    assert frames(refused, Fenced, 9) == [Fenced(1)]
    assert not any(isinstance(step, ResendProgress) for step in refused)


# --- leader ------------------------------------------------------------------------------------------


def test_w13_the_leader_tells_of_each_attempt_and_passes_on_what_its_run_comes_to() -> None:
    scheduler = leading(1)
    steps = scheduler.on_frame(GATEWAY_CHANNEL, submitted("a"), 0.0)
    assert frames(steps, Progressed, GATEWAY_CHANNEL) == [Progressed(1, 1, DispatchKey("a", 1, 1))]
    steps = scheduler.on_frame(10, Progress(DispatchKey("a", 1, 1), pieces=PIECES), 0.1)
    assert frames(steps, Progressed, GATEWAY_CHANNEL) == [progressed()]


def test_w13_live_results_pass_from_the_run_through_the_leader() -> None:
    results = LiveResults({"A": 1})
    (frame,) = frames(executing().on_run_progressed(RunProgressed("a", results=results)), Progress, 7)
    scheduler = leading(1)
    scheduler.on_frame(GATEWAY_CHANNEL, submitted("a"), 0.0)
    (passed_on,) = frames(scheduler.on_frame(10, frame, 0.1), Progressed, GATEWAY_CHANNEL)
    assert passed_on.results == results


def test_w13_the_leader_drops_what_counts_no_longer() -> None:
    scheduler = leading(1, 2)
    scheduler.on_frame(GATEWAY_CHANNEL, submitted("a"), 0.0)
    stranger = scheduler.on_frame(20, Progress(DispatchKey("a", 1, 1), pieces=PIECES), 0.1)
    assert stranger == ()
    assert scheduler.on_frame(10, Progress(DispatchKey("b", 1, 1), pieces=PIECES), 0.1) == ()
    scheduler.on_frame(GATEWAY_CHANNEL, Withdraw(("a",)), 0.2)
    assert scheduler.on_frame(10, Progress(DispatchKey("a", 1, 1), pieces=PIECES), 0.3) == ()
    assert dict(scheduler.snapshot().counters)["progress_dropped"] == 3
    scheduler.validate()


def test_w13_progress_is_no_outcome() -> None:
    scheduler = leading(1)
    scheduler.on_frame(GATEWAY_CHANNEL, submitted("a"), 0.0)
    scheduler.on_frame(10, Progress(DispatchKey("a", 1, 1), pieces=PIECES), 0.1)
    assert (scheduler.snapshot().running, scheduler.snapshot().finished) == (1, 0)
    steps = scheduler.on_frame(10, Finished(DispatchKey("a", 1, 1), outcome()), 0.2)
    assert [frame.job for frame in frames(steps, Result)] == ["a"]


@pytest.mark.parametrize("gateway_first", [True, False])
def test_w13_a_new_leader_has_a_run_that_goes_on_told_from_its_beginning(gateway_first: bool) -> None:
    scheduler = Scheduler(SETTINGS, LEADER, Epoch(2), 0.0, awaited=frozenset({NodeId(1)}))
    worker = hello(1, epoch=2, running=(DispatchKey("a", 1, 1),))
    steps: list[Effect] = []
    for is_gateway in (gateway_first, not gateway_first):
        if is_gateway:
            says = hello(9, Role.GATEWAY, epoch=2)
            steps += scheduler.on_hello(GATEWAY_CHANNEL, GATEWAY, Role.GATEWAY, says, 0.0)
            again = Submit(watched("a"), True, 0, 10.0, 60.0)
            steps += scheduler.on_frame(GATEWAY_CHANNEL, again, 0.0)
        else:
            steps += scheduler.on_hello(10, NodeId(1), Role.WORKER, worker, 0.0)
    assert frames(steps, Recount, 10) == [Recount(2, ("a",))]
    assert frames(steps, Assign) == []


# --- gateway -----------------------------------------------------------------------------------------


def test_w13_the_gateway_shows_it_to_those_who_asked() -> None:
    client_requests = waiting(asking(1, "a"), asking(2, "b", "a"), request(3, "c", "a"))
    shown = client_requests.on_frame(4, progressed(), 1.0)
    assert shown == (StreamProgress((1, 2), progressed()),)
    client_requests.on_request_abandoned(1, 1.0)
    assert client_requests.on_frame(4, progressed(), 1.1) == (StreamProgress((2,), progressed()),)
    client_requests.validate()


def test_w13_a_leader_of_the_past_and_an_attempt_of_the_past_show_nothing() -> None:
    client_requests = waiting(asking(1, "a"))
    assert client_requests.on_frame(4, progressed(attempt=2), 1.0) != ()
    assert client_requests.on_frame(4, progressed(attempt=1), 1.1) == ()
    client_requests.on_epoch_changed(Epoch(3))
    assert client_requests.on_frame(4, progressed(attempt=3), 1.2) == ()
    run_goes_on = progressed(attempt=2, epoch=3)
    assert client_requests.on_frame(4, run_goes_on, 1.3) == (StreamProgress((1,), run_goes_on),)


def test_w13_what_comes_after_the_answer_is_shown_to_nobody() -> None:
    client_requests = waiting(asking(1, "a"))
    client_requests.on_frame(4, Result(1, "a", outcome()), 1.0)
    assert client_requests.on_frame(4, progressed(), 1.1) == ()


def test_w13_who_asks_shares_a_run_that_tells_and_only_before_it_began() -> None:
    client_requests = waiting(request(1, "a", "same"))
    assert [s.job.id for s in frames(client_requests.on_request(asking(2, "b", "same"), 0.1), Submit)] == [
        "b"
    ]
    assert frames(client_requests.on_request(asking(3, "c", "same"), 0.2), Submit) == []
    begun = Progressed(1, 1, DispatchKey("b", 1, 1))
    assert client_requests.on_frame(4, begun, 0.3) == (StreamProgress((2, 3), begun),)
    assert [s.job.id for s in frames(client_requests.on_request(asking(4, "d", "same"), 0.4), Submit)] == [
        "d"
    ]
    assert frames(client_requests.on_request(request(5, "e", "same"), 0.5), Submit) == []
    client_requests.validate()


def test_w13_progress_of_an_attempt_that_never_was_is_dropped() -> None:
    """Such progress, if it were passed on, would hide the output of every later attempt."""
    scheduler = Scheduler(WorkSettings(), LEADER, EPOCH, 0.0, awaited=frozenset())
    welcome_gateway(scheduler)
    welcome_worker(scheduler, 1)
    asked = Job("a", GATEWAY, program("a"), progress=True)
    scheduler.on_frame(GATEWAY_CHANNEL, Submit(asked, False, 0, 10.0, 60.0), 0.0)
    for key in (DispatchKey("a", EPOCH + 1, 1), DispatchKey("a", EPOCH, 2)):
        assert frames(scheduler.on_frame(10, Progress(key), 0.1), Progressed) == []
    assert frames(scheduler.on_frame(10, Progress(DispatchKey("a", EPOCH, 1)), 0.1), Progressed)


# --- all together ------------------------------------------------------------------------------------


@pytest.mark.parametrize("first", range(0, 20, 5))
def test_w13_whatever_happens_progress_goes_forward_and_never_follows_the_answer(first: int) -> None:
    told = 0
    for seed in range(first, first + 5):
        world = WorkWorld(seed)
        world.storm(1500)
        world.heal()
        world.check_settled()
        told += world.told
    assert told > 0, "a storm may drown all of it, five do not"


def test_w13_output_goes_on_when_the_leader_dies() -> None:
    world = World(peers=3, seed=5)
    assert world.run_until(world.settled, 5.0)
    world.run(0.5)
    number = world.ask("sleep 3", progress=True)
    world.run(0.5)
    (begun,) = [shown for shown in world.shown if number in shown.requests]
    leader = world.leader()
    assert leader is not None
    world.crash(leader)
    assert world.run_until(lambda: bool(world.repeated), 3.0), "the new leader has it told again"
    assert world.repeated == [(NodeId(begun.progress.worker), begun.progress.key.job)]
    assert world.run_until(world.answered(number), 5.0)
    assert world.runs[begun.progress.key.job] == 1
