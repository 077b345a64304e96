"""Queries take no slot, never wait in the queue, and are limited while jobs wait (Q2)."""

from __future__ import annotations

from msgspec.structs import replace

from cluster.config import WorkSettings
from cluster.core.effects import StartRun
from cluster.core.jobs.leader.scheduler import Scheduler
from cluster.core.jobs.leader.worker_table import QUERIES_BUSY_MAX, QUERIES_MAX, QUERIES_PREFERRED
from cluster.core.jobs.worker.executor import Executor
from cluster.ids import NodeId, Role
from cluster.wire.features import list_needs
from cluster.wire.jobs import Job, RefusalReason
from cluster.wire.messages import Assign, DispatchKey, Refused, Returned, Submit
from cluster.wire.queries import Query
from tests.support.core.work import (
    BOOT,
    EPOCH,
    GATEWAY,
    GATEWAY_CHANNEL,
    LEADER,
    durable_state,
    frames,
    hello,
    job,
    list_dispatches,
    program,
    submit,
    welcome_gateway,
)


def query(name):
    asked = replace(program(), query=Query())
    return Submit(Job(name, GATEWAY, asked, needs=list_needs(asked)), False, 0, 1.0, 10.0)


def make_leader(workers=1):
    """Return a leader with workers 1, 2 and so on, which have one slot each."""
    scheduler = Scheduler(WorkSettings(), LEADER, EPOCH, 0.0, awaited=frozenset())
    for node in range(1, workers + 1):
        scheduler.on_hello(10 * node, NodeId(node), Role.WORKER, hello(node), 0.0)
    welcome_gateway(scheduler)
    return scheduler


def send(scheduler, frame, channel=GATEWAY_CHANNEL):
    steps = scheduler.on_frame(channel, frame, 0.0)
    scheduler.validate()
    return steps


def test_q2_query_neither_takes_nor_needs_a_slot():
    scheduler = make_leader()
    for frame in (query("before"), submit("run"), query("beside")):
        assert list_dispatches(send(scheduler, frame)) == [(10, frame.job.id)]


def test_q2_a_worker_takes_fewer_queries_while_a_job_waits():
    scheduler = make_leader()
    send(scheduler, submit("runs"))
    send(scheduler, submit("waits"))
    for name in map(str, range(QUERIES_BUSY_MAX)):
        assert list_dispatches(send(scheduler, query(name))) == [(10, name)]
    assert frames(send(scheduler, query("q")), Refused)[0].refusal.reason is RefusalReason.OVERLOADED
    assert scheduler.queued == 1


def test_q2_queries_stay_with_the_first_worker_and_are_bounded():
    scheduler = make_leader(2)
    channels = [list_dispatches(send(scheduler, query(str(n))))[0][0] for n in range(2 * QUERIES_MAX)]
    assert channels[: QUERIES_PREFERRED + 1] == [10] * QUERIES_PREFERRED + [20]
    assert channels.count(10) == QUERIES_MAX
    assert frames(send(scheduler, query("more")), Refused)


def test_q2_query_that_loses_its_worker_is_dropped_and_delays_no_job():
    scheduler = make_leader()
    send(scheduler, query("returned"))
    send(scheduler, query("lost"))
    assert frames(send(scheduler, Returned(DispatchKey("returned", EPOCH, 1)), 10), Refused)
    assert list_dispatches(send(scheduler, submit("run"))) == [(10, "run")]
    assert [each.job for each in frames(scheduler.on_channel_closed(10, "gone", 0.0), Refused)] == ["lost"]
    scheduler.validate()


def test_q2_worker_counts_no_slot_for_a_query():
    executor = Executor(WorkSettings(), NodeId(1), durable_state(EPOCH, LEADER))
    executor.on_capacity_changed(1, 0.0)
    for each in (query("before").job, job("run"), query("beside").job):
        steps = executor.on_frame(7, LEADER, BOOT, Assign(EPOCH, 1, each, 10.0), 0.0)
        assert any(isinstance(step, StartRun) for step in steps)
    assert executor.slots == 1
    assert executor.busy_slots == 1
    executor.validate()
