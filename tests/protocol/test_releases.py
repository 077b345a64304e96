"""Only adjacent releases share a cluster, and a job goes only through nodes of its level (V1-V4)."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from cluster.config import CacheSettings, GatewaySettings, WorkSettings
from cluster.core.events import OWN_CHANNEL
from cluster.core.jobs.gateway.requests import ClientRequests
from cluster.core.jobs.leader.scheduler import Scheduler
from cluster.ids import Epoch, NodeId, Role
from cluster.version import LEVEL, PROTOCOL_VERSION
from cluster.wire.features import FEATURES, level_need
from cluster.wire.jobs import Options, Refusal, RefusalReason
from cluster.wire.messages import DispatchKey, Finished, Refused, Slots, Submit, Welcome, Withdraw
from tests.simulation.releases import require_level_for_new_field
from tests.support.core.work import (
    EPOCH,
    GATEWAY,
    LAST_FEATURES,
    LEADER,
    build_result,
    frames,
    hello,
    list_dispatches,
    list_responses,
    request,
    submit,
    welcome_gateway,
    welcome_worker,
)
from tests.support.core.world import World

SETTINGS = WorkSettings()
NEW = frozenset(FEATURES)
OLD = frozenset(LAST_FEATURES)
TOO_OLD = ("express-slots",)
NEW_LEVEL = level_need(LEVEL)


@pytest.fixture
def new_field():
    with require_level_for_new_field():
        yield


def gateway() -> ClientRequests:
    return ClientRequests(SETTINGS, GatewaySettings(), CacheSettings(), GATEWAY)


def build_request(number: int, name: str, *, assertions: bool):
    event = request(number, name)
    return replace(event, program=replace(event.program, options=Options(assertions=assertions)))


def build_submit_with_feature(name: str) -> Submit:
    frame = submit(name)
    return replace(frame, job=replace(frame.job, needs=(NEW_LEVEL,)))


def test_v1_the_version_of_the_protocol_stays() -> None:
    assert PROTOCOL_VERSION == 2


def test_v2_leader_sends_its_features_in_welcome() -> None:
    scheduler = Scheduler(SETTINGS, LEADER, EPOCH, 0.0, awaited=frozenset())
    assert frames(welcome_worker(scheduler, 1), Welcome) == [Welcome(EPOCH, FEATURES)]


def count_lines(world: World, text: str) -> int:
    return sum(text in line for _at, _node, line in world.logs)


def test_v2_leader_refuses_a_release_that_is_too_old_and_logs_each_node_once(monkeypatch) -> None:
    monkeypatch.setattr("cluster.core.jobs.handshake.FEATURES", TOO_OLD)
    world = World(3)
    world.run(5.0)
    assert not world.core(world.gateways[0]).work.is_welcomed
    assert count_lines(world, f"refusing node {world.gateways[0]}: its release is older than 0.11") == 1


def test_v2_node_refuses_a_leader_that_is_too_old_until_the_next_election(monkeypatch) -> None:
    monkeypatch.setattr("cluster.core.jobs.leader.scheduler.FEATURES", TOO_OLD)
    world = World(3)
    world.run(25.0)
    leader, gateway = world.leader(), world.gateways[0]
    assert not world.core(gateway).work.is_welcomed
    assert count_lines(world, f"{gateway}: refusing leader {leader}: its release is older than 0.11") == 1
    assert "update with all nodes stopped" in world.core(gateway).health.trouble
    monkeypatch.undo()
    world.crash(leader)
    assert world.run_until(lambda: world.core(gateway).work.is_welcomed, 5.0)


@pytest.mark.usefixtures("new_field")
def test_v3_job_waits_for_a_leader_with_its_features() -> None:
    """A leader of the last release would pass the job on without the fields that it does not know."""
    client_requests = gateway()
    client_requests.on_welcome(4, LEADER, EPOCH, 0.0, OLD)
    assert frames(client_requests.on_request(build_request(1, "new", assertions=True), 0.0), Submit) == []
    (plain,) = frames(client_requests.on_request(build_request(2, "plain", assertions=False), 0.0), Submit)
    assert plain.job.id == "plain"
    assert plain.job.needs == ()
    client_requests.validate()
    (sent,) = (
        frame
        for frame in frames(client_requests.on_welcome(5, NodeId(3), Epoch(2), 1.0, NEW), Submit)
        if frame.job.id == "new"
    )
    assert sent.job.needs == (NEW_LEVEL,)
    client_requests.validate()


@pytest.mark.usefixtures("new_field")
def test_v3_refusal_blames_the_release_of_the_leader() -> None:
    client_requests = gateway()
    client_requests.on_welcome(4, LEADER, EPOCH, 0.0, OLD)
    client_requests.on_request(build_request(1, "new", assertions=True), 0.0)
    (answer,) = list_responses(client_requests.tick(SETTINGS.queue_timeout_s))
    assert isinstance(answer.result, Refusal)
    assert answer.result.reason is RefusalReason.NO_WORKER
    assert "the leader's release does not support this request" in answer.result.message


def build_scheduler(*workers: tuple[int, frozenset[str]]) -> Scheduler:
    scheduler = Scheduler(SETTINGS, LEADER, EPOCH, 0.0, awaited=frozenset())
    welcome_gateway(scheduler)
    for node, features in workers:
        frame = replace(hello(node), features=tuple(features))
        scheduler.on_hello(10 * node, NodeId(node), Role.WORKER, frame, 0.0)
    return scheduler


def test_v4_job_goes_to_a_worker_with_its_features() -> None:
    """Round robin would have given the job to worker 1. It holds up no job that any worker can run."""
    scheduler = build_scheduler((1, OLD), (2, NEW))
    assert list_dispatches(scheduler.on_frame(90, build_submit_with_feature("first"), 0.0)) == [(20, "first")]
    assert list_dispatches(scheduler.on_frame(90, build_submit_with_feature("second"), 0.0)) == []
    assert list_dispatches(scheduler.on_frame(90, submit("plain"), 0.0)) == [(10, "plain")]
    scheduler.validate()


@pytest.mark.parametrize(
    ("known", "reason"), [(OLD, RefusalReason.NO_WORKER), (NEW, RefusalReason.QUEUE_TIMEOUT)]
)
def test_v4_refusal_blames_the_release_only_if_all_workers_are_old(
    known: frozenset[str], reason: RefusalReason
) -> None:
    scheduler = build_scheduler((1, known))
    scheduler.on_frame(90, submit("plain"), 0.0)
    scheduler.on_frame(90, build_submit_with_feature("new"), 0.0)
    (refused,) = frames(scheduler.tick(SETTINGS.queue_timeout_s), Refused)
    assert refused.refusal.reason is reason
    assert ("no worker's release supports this request" in refused.refusal.message) == (known == OLD)
    scheduler.validate()


def test_v4_features_of_a_leader_without_slots_do_not_count() -> None:
    """The leader sends itself a HELLO with all features and no slots."""
    scheduler = build_scheduler((1, OLD))
    itself = replace(hello(LEADER, Role.PEER, slots=0), features=FEATURES)
    scheduler.on_hello(OWN_CHANNEL, LEADER, Role.PEER, itself, 0.0)
    scheduler.on_frame(90, build_submit_with_feature("new"), 0.0)
    (refused,) = frames(scheduler.tick(SETTINGS.queue_timeout_s), Refused)
    assert refused.refusal.reason is RefusalReason.NO_WORKER
    assert "no worker's release supports this request" in refused.refusal.message


def test_v4_jobs_that_wait_for_a_new_worker_cause_no_refusal_of_others() -> None:
    """Neither a full queue of such jobs nor their long wait refuses a job that a worker can take at once."""
    scheduler = build_scheduler((1, OLD))
    scheduler.on_frame(90, submit("slow"), 0.0)
    scheduler.on_frame(10, Finished(DispatchKey("slow", EPOCH, 1), build_result()), 5.0)
    for number in range(SETTINGS.queue_max):
        scheduler.on_frame(90, build_submit_with_feature(f"new{number}"), 5.0)
    assert list_dispatches(scheduler.on_frame(90, submit("plain"), 5.0)) == [(10, "plain")]
    for number in range(3):  # jobs hold a slot for 5 s, so that the third will have its turn after 10 s
        assert frames(scheduler.on_frame(90, submit(f"next{number}"), 5.0), Refused) == []
    (refused,) = frames(scheduler.on_frame(90, submit("late"), 5.0), Refused)
    assert refused.refusal.reason is RefusalReason.OVERLOADED
    scheduler.validate()


def test_w6_a_job_whose_earlier_run_still_stops_holds_up_no_other() -> None:
    scheduler = build_scheduler((1, NEW), (2, OLD))
    scheduler.on_frame(90, build_submit_with_feature("again"), 0.0)
    scheduler.on_frame(90, Withdraw(("again",)), 0.0)
    scheduler.on_frame(10, Slots(2), 0.0)
    assert list_dispatches(scheduler.on_frame(90, build_submit_with_feature("again"), 0.0)) == []
    assert list_dispatches(scheduler.on_frame(90, submit("plain"), 0.0)) == [(20, "plain")]
    scheduler.validate()
