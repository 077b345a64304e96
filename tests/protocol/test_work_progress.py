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
    program,
    request,
    welcome_gateway,
    welcome_worker,
    without_logs,
)
from tests.support.core.work_world import WorkWorld
from tests.support.core.world import World

SETTINGS = WorkSettings()
PIECES = (Piece(0, Stream.STDOUT, 0, b"so far"),)


def build_streaming_job(name: str) -> Job:
    return msgspec.structs.replace(job(name), progress=True)


def make_leader(*workers: int) -> Scheduler:
    scheduler = Scheduler(SETTINGS, LEADER, EPOCH, 0.0, awaited=frozenset())
    welcome_gateway(scheduler)
    for worker in workers:
        welcome_worker(scheduler, worker)
    return scheduler


def build_submit(name: str) -> Submit:
    return Submit(build_streaming_job(name), False, 0, 10.0, 60.0)


def make_executor() -> Executor:
    executor = Executor(SETTINGS, NodeId(1), durable_state(1, LEADER))
    executor.on_capacity_changed(1, 0.0)
    executor.on_welcome(7, EPOCH, 0.0)
    executor.on_frame(7, LEADER, BOOT, Assign(1, 1, build_streaming_job("a"), 60.0), 0.0)
    return executor


def make_gateway(*requests: RequestArrived) -> ClientRequests:
    client_requests = ClientRequests(SETTINGS, GatewaySettings(), CacheSettings(), GATEWAY)
    client_requests.on_epoch_changed(EPOCH)
    client_requests.on_welcome(4, LEADER, EPOCH, 0.0)
    for event in requests:
        client_requests.on_request(event, 0.0)
    return client_requests


def build_request(number: int, name: str, text: str = "") -> RequestArrived:
    return msgspec.structs.replace(request(number, name, text), progress=True)


def build_progress(attempt: int = 1, epoch: int = 1, key_epoch: int = 1) -> Progressed:
    return Progressed(epoch, 1, DispatchKey("a", key_epoch, attempt), pieces=PIECES)


# --- live output costs nothing when no client asks for it --------------------------------------------


def test_w13_job_without_progress_omits_the_field() -> None:
    assert b"progress" not in encode_frame(Submit(job("a"), False, 0, 10.0, 60.0))
    assert b"progress" in encode_frame(build_submit("a"))


def test_w13_job_without_progress_sends_only_its_result() -> None:
    scheduler = make_leader(1)
    steps = scheduler.on_frame(GATEWAY_CHANNEL, Submit(job("a"), False, 0, 10.0, 60.0), 0.0)
    assert frames(steps, Assign)
    assert frames(steps, Progressed) == []


# --- worker ------------------------------------------------------------------------------------------


def test_w13_worker_reports_progress_under_the_dispatch_that_began_the_run() -> None:
    executor = make_executor()
    (told,) = frames(executor.on_run_progressed(RunProgressed("a", pieces=PIECES), 0.0), Progress, 7)
    assert told == Progress(DispatchKey("a", 1, 1), pieces=PIECES)
    executor.on_frame(7, LEADER, BOOT, Assign(1, 2, build_streaming_job("a"), 60.0), 1.0)
    (told,) = frames(executor.on_run_progressed(RunProgressed("a", pieces=PIECES), 0.0), Progress, 7)
    assert told.key == DispatchKey("a", 1, 1), "the run is the same, whoever sends the job again"


def test_w13_progress_is_dropped_without_a_leader_and_for_unknown_or_cancelled_runs() -> None:
    executor = make_executor()
    assert executor.on_run_progressed(RunProgressed("b", pieces=PIECES), 0.0) == ()
    executor.on_disconnected(1.0)
    assert executor.on_run_progressed(RunProgressed("a", pieces=PIECES), 0.0) == ()
    executor.on_welcome(8, EPOCH, 2.0)
    executor.on_frame(8, LEADER, BOOT, CancelRun(1, ("a",)), 2.0)
    assert executor.on_run_progressed(RunProgressed("a", pieces=PIECES), 0.0) == ()


def test_w13_recount_is_fenced_like_a_dispatch() -> None:
    executor = make_executor()
    assert without_logs(executor.on_frame(7, LEADER, BOOT, Recount(1, ("a", "b")), 1.0)) == [
        ResendProgress("a")
    ]
    refused = executor.on_frame(9, NodeId(3), BOOT, Recount(0, ("a",)), 1.0)
    assert frames(refused, Fenced, 9) == [Fenced(1)]
    assert not any(isinstance(step, ResendProgress) for step in refused)


# --- leader ------------------------------------------------------------------------------------------


def test_w13_leader_announces_each_dispatch_and_forwards_its_progress() -> None:
    scheduler = make_leader(1)
    steps = scheduler.on_frame(GATEWAY_CHANNEL, build_submit("a"), 0.0)
    assert frames(steps, Progressed, GATEWAY_CHANNEL) == [Progressed(1, 1, DispatchKey("a", 1, 1))]
    steps = scheduler.on_frame(10, Progress(DispatchKey("a", 1, 1), pieces=PIECES), 0.1)
    assert frames(steps, Progressed, GATEWAY_CHANNEL) == [build_progress()]


def test_w13_live_results_pass_from_the_run_through_the_leader() -> None:
    results = LiveResults({"A": 1})
    (frame,) = frames(
        make_executor().on_run_progressed(RunProgressed("a", results=results), 0.0), Progress, 7
    )
    scheduler = make_leader(1)
    scheduler.on_frame(GATEWAY_CHANNEL, build_submit("a"), 0.0)
    (passed_on,) = frames(scheduler.on_frame(10, frame, 0.1), Progressed, GATEWAY_CHANNEL)
    assert passed_on.results == results


def test_w13_leader_drops_obsolete_progress() -> None:
    scheduler = make_leader(1, 2)
    scheduler.on_frame(GATEWAY_CHANNEL, build_submit("a"), 0.0)
    stranger = scheduler.on_frame(20, Progress(DispatchKey("a", 1, 1), pieces=PIECES), 0.1)
    assert stranger == ()
    assert scheduler.on_frame(10, Progress(DispatchKey("b", 1, 1), pieces=PIECES), 0.1) == ()
    scheduler.on_frame(GATEWAY_CHANNEL, Withdraw(("a",)), 0.2)
    assert scheduler.on_frame(10, Progress(DispatchKey("a", 1, 1), pieces=PIECES), 0.3) == ()
    assert dict(scheduler.snapshot().counters)["progress_dropped"] == 3
    scheduler.validate()


def test_w13_progress_does_not_finish_a_job() -> None:
    scheduler = make_leader(1)
    scheduler.on_frame(GATEWAY_CHANNEL, build_submit("a"), 0.0)
    scheduler.on_frame(10, Progress(DispatchKey("a", 1, 1), pieces=PIECES), 0.1)
    assert scheduler.snapshot().running == 1
    assert scheduler.snapshot().finished == 0
    steps = scheduler.on_frame(10, Finished(DispatchKey("a", 1, 1), build_result()), 0.2)
    assert [frame.job for frame in frames(steps, Result)] == ["a"]


@pytest.mark.parametrize("gateway_first", [True, False])
def test_w13_new_leader_asks_for_all_output_of_a_continuing_run(gateway_first: bool) -> None:
    scheduler = Scheduler(SETTINGS, LEADER, Epoch(2), 0.0, awaited=frozenset({NodeId(1)}))
    worker = hello(1, epoch=2, running=(DispatchKey("a", 1, 1),))
    steps: list[Effect] = []
    for is_gateway in (gateway_first, not gateway_first):
        if is_gateway:
            says = hello(9, Role.GATEWAY, epoch=2)
            steps += scheduler.on_hello(GATEWAY_CHANNEL, GATEWAY, Role.GATEWAY, says, 0.0)
            again = Submit(build_streaming_job("a"), True, 0, 10.0, 60.0)
            steps += scheduler.on_frame(GATEWAY_CHANNEL, again, 0.0)
        else:
            steps += scheduler.on_hello(10, NodeId(1), Role.WORKER, worker, 0.0)
    assert frames(steps, Recount, 10) == [Recount(2, ("a",))]
    assert frames(steps, Assign) == []


# --- gateway -----------------------------------------------------------------------------------------


def test_w13_gateway_streams_progress_only_to_requests_that_asked() -> None:
    client_requests = make_gateway(build_request(1, "a"), build_request(2, "b", "a"), request(3, "c", "a"))
    shown = client_requests.on_frame(4, build_progress(), 1.0)
    assert shown == (StreamProgress((1, 2), build_progress()),)
    client_requests.on_request_abandoned(1, 1.0)
    assert client_requests.on_frame(4, build_progress(), 1.1) == (StreamProgress((2,), build_progress()),)
    client_requests.validate()


def test_w13_progress_of_an_old_leader_or_dispatch_is_dropped() -> None:
    client_requests = make_gateway(build_request(1, "a"))
    assert client_requests.on_frame(4, build_progress(attempt=2), 1.0) != ()
    assert client_requests.on_frame(4, build_progress(attempt=1), 1.1) == ()
    client_requests.on_epoch_changed(Epoch(3))
    assert client_requests.on_frame(4, build_progress(attempt=3), 1.2) == ()
    run_goes_on = build_progress(attempt=2, epoch=3)
    assert client_requests.on_frame(4, run_goes_on, 1.3) == (StreamProgress((1,), run_goes_on),)


def test_w13_progress_after_the_response_is_dropped() -> None:
    client_requests = make_gateway(build_request(1, "a"))
    client_requests.on_frame(4, Result(1, "a", build_result()), 1.0)
    assert client_requests.on_frame(4, build_progress(), 1.1) == ()


def test_w13_request_for_progress_shares_only_a_streaming_job_that_has_not_begun() -> None:
    client_requests = make_gateway(request(1, "a", "same"))
    assert [
        s.job.id for s in frames(client_requests.on_request(build_request(2, "b", "same"), 0.1), Submit)
    ] == ["b"]
    assert frames(client_requests.on_request(build_request(3, "c", "same"), 0.2), Submit) == []
    begun = Progressed(1, 1, DispatchKey("b", 1, 1))
    assert client_requests.on_frame(4, begun, 0.3) == (StreamProgress((2, 3), begun),)
    assert [
        s.job.id for s in frames(client_requests.on_request(build_request(4, "d", "same"), 0.4), Submit)
    ] == ["d"]
    assert frames(client_requests.on_request(request(5, "e", "same"), 0.5), Submit) == []
    client_requests.validate()


def test_w13_progress_of_an_unknown_dispatch_is_dropped() -> None:
    """Such progress, if it were passed on, would hide the output of every later dispatch."""
    scheduler = Scheduler(WorkSettings(), LEADER, EPOCH, 0.0, awaited=frozenset())
    welcome_gateway(scheduler)
    welcome_worker(scheduler, 1)
    asked = Job("a", GATEWAY, program("a"), progress=True)
    scheduler.on_frame(GATEWAY_CHANNEL, Submit(asked, False, 0, 10.0, 60.0), 0.0)
    for key in (DispatchKey("a", EPOCH + 1, 1), DispatchKey("a", EPOCH, 2)):
        assert frames(scheduler.on_frame(10, Progress(key), 0.1), Progressed) == []
    assert frames(scheduler.on_frame(10, Progress(DispatchKey("a", EPOCH, 1)), 0.1), Progressed)


# --- all together ------------------------------------------------------------------------------------


@pytest.mark.exhaustive
@pytest.mark.parametrize("first", range(0, 20, 5))
def test_w13_progress_is_monotonic_and_precedes_the_response_under_random_faults(first: int) -> None:
    told = 0
    for seed in range(first, first + 5):
        world = WorkWorld(seed)
        world.run_random_steps(1500)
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
