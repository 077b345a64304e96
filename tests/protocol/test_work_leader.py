"""The leader runs jobs that no follower can run, and with `work.leader_slots` those that would wait (W3)."""

from __future__ import annotations

import pytest

from cluster.config import WorkSettings
from cluster.core.effects import StartRun
from cluster.core.events import OWN_CHANNEL
from cluster.core.jobs.leader.scheduler import Scheduler
from cluster.core.jobs.worker.executor import Executor
from cluster.ids import NodeId, Role
from cluster.wire.messages import Assign, DispatchKey, Finished, Returned, Slots
from tests.support.core.work import (
    BOOT,
    EPOCH,
    GATEWAY_CHANNEL,
    LEADER,
    build_result,
    durable_state,
    frames,
    hello,
    job,
    list_dispatches,
    submit,
    welcome_gateway,
    welcome_worker,
)


def make_leader(followers=1, awaited=frozenset(), **settings):
    """Return a leader with two slots, whose followers have one each."""
    scheduler = Scheduler(WorkSettings(**settings), LEADER, EPOCH, 0.0, awaited=awaited)
    scheduler.on_hello(OWN_CHANNEL, LEADER, Role.PEER, hello(LEADER, Role.PEER, slots=2), 0.0)
    for node in range(1, followers + 1):
        welcome_worker(scheduler, node)
    welcome_gateway(scheduler)
    return scheduler


def submit_all(scheduler, names):
    found = [
        one
        for name in names
        for one in list_dispatches(scheduler.on_frame(GATEWAY_CHANNEL, submit(name), 0.0))
    ]
    scheduler.validate()
    return found


def test_w3_by_default_jobs_wait_for_a_busy_follower():
    scheduler = make_leader()
    assert submit_all(scheduler, "ab") == [(10, "a")]
    assert scheduler.snapshot().leader_slots == 0


@pytest.mark.parametrize("report", [Slots(0), Slots(1, draining=True)])
def test_w3_leader_uses_all_its_slots_while_no_follower_has_usable_ones(report):
    scheduler = make_leader()
    scheduler.on_frame(10, report, 0.0)
    assert submit_all(scheduler, "abc") == [(OWN_CHANNEL, "a"), (OWN_CHANNEL, "b")]
    assert scheduler.snapshot().leader_slots == 2
    assert list_dispatches(scheduler.on_frame(10, Slots(1), 0.0)) == [(10, "c")]
    assert scheduler.snapshot().leader_slots == 0


def test_w3_leader_takes_over_the_jobs_of_its_last_follower():
    scheduler = make_leader()
    submit_all(scheduler, "ab")
    assert list_dispatches(scheduler.on_channel_closed(10, "reset", 0.0)) == [
        (OWN_CHANNEL, "a"),
        (OWN_CHANNEL, "b"),
    ]


def test_w3_new_leader_steps_in_only_after_the_time_for_reports():
    scheduler = make_leader(followers=0, awaited=frozenset({NodeId(1)}))
    assert submit_all(scheduler, "a") == []
    assert list_dispatches(scheduler.tick(WorkSettings().collect_s)) == [(OWN_CHANNEL, "a")]


def test_w3_drained_leader_does_not_step_in():
    scheduler = make_leader(followers=0, leader_slots=1)
    scheduler.on_frame(OWN_CHANNEL, Slots(2, draining=True), 0.0)
    assert submit_all(scheduler, "a") == []
    assert scheduler.snapshot().leader_slots == 0


def test_w3_leader_slots_take_only_the_jobs_that_would_wait():
    scheduler = make_leader(followers=2, leader_slots=1)
    assert submit_all(scheduler, "abcd") == [(10, "a"), (20, "b"), (OWN_CHANNEL, "c")]
    assert scheduler.snapshot().leader_slots == 1
    finished = Finished(DispatchKey("c", EPOCH, 1), build_result())
    assert list_dispatches(scheduler.on_frame(OWN_CHANNEL, finished, 1.0)) == [(OWN_CHANNEL, "d")]


def test_w3_leader_slots_are_limited_by_the_slots_of_the_node():
    scheduler = make_leader(leader_slots=8)
    assert submit_all(scheduler, "abcd") == [(10, "a"), (OWN_CHANNEL, "b"), (OWN_CHANNEL, "c")]
    assert scheduler.snapshot().leader_slots == 2


def test_w3_drained_worker_takes_no_job_until_that_is_undone():
    executor = Executor(WorkSettings(), NodeId(1), durable_state(EPOCH, LEADER))
    executor.on_capacity_changed(1, 0.0)
    executor.on_welcome(4, EPOCH, 0.0)
    assert frames(executor.set_drained(drained=True), Slots) == [Slots(1, draining=True)]
    assert frames(executor.on_frame(4, LEADER, BOOT, Assign(EPOCH, 1, job("a"), 9.0), 0.0), Returned)
    assert executor.next_deadline() is None
    assert frames(executor.set_drained(drained=False), Slots) == [Slots(1)]
    effects = executor.on_frame(4, LEADER, BOOT, Assign(EPOCH, 2, job("a"), 9.0), 0.0)
    assert any(isinstance(effect, StartRun) for effect in effects)
