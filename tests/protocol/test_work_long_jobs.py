"""A short job does not wait for the end of a long one (T1-T10)."""

from __future__ import annotations

from collections import Counter

import pytest
from msgspec.structs import replace

from cluster.config import WorkSettings
from cluster.core.effects import ResumeRun, SuspendRun
from cluster.core.events import OWN_CHANNEL, RunProgressed
from cluster.core.jobs.leader.scheduler import Scheduler
from cluster.core.jobs.worker.executor import Executor
from cluster.core.shared.express import count_express_slots
from cluster.core.shared.queue_names import name_queue
from cluster.ids import Role
from cluster.limits import TENANT_MAX
from cluster.wire.dialogues import DialogueState, SlotUse
from cluster.wire.jobs import HostFault, RefusalReason, Verdict, build_host_fault
from cluster.wire.messages import Assign, Progress
from cluster.wire.queries import Query
from tests.support.core.express_scene import ExpressScene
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

STARVED = build_host_fault(HostFault.STARVED, "a unit test waited for a CPU")


def block(length_s=30, **options):
    """Return a scene in which each slot has a run that is known to be long."""
    scene = ExpressScene(**options)
    for _ in range(options.get("workers", 1) * options.get("slots", 1)):
        scene.send(length_s, progress=True)
    scene.advance(1.1)
    return scene


def keep_busy(scene, seconds, *streams):
    """Keep eight jobs of each stream unfinished. A stream has the arguments of `send`."""
    unfinished = [[] for _ in streams]
    for _ in range(5 * seconds):
        for jobs, stream in zip(unfinished, streams, strict=True):
            jobs[:] = [one for one in jobs if one.result is None]
            jobs += [scene.send(**stream) for _ in range(8 - len(jobs))]
        scene.advance(0.2)


@pytest.mark.parametrize(
    ("slots", "long_runs", "express"), [(1, 0, 0), (1, 1, 1), (4, 2, 0), (4, 3, 2), (4, 4, 4), (4, 9, 4)]
)
def test_t2_a_worker_has_as_many_slots_for_short_jobs_as_long_runs(slots, long_runs, express):
    assert count_express_slots(slots, long_runs) == express


@pytest.mark.parametrize(("workers", "slots"), [(1, 1), (2, 1), (2, 4)])
def test_t2_a_short_job_passes_long_ones(workers, slots):
    scene = block(workers=workers, slots=slots)
    short = scene.send(0.1, progress=True)
    scene.advance(0.25)
    assert short.result.verdict is Verdict.OK
    assert short.shown == [b"", b"out"]


def test_t2_short_jobs_alone_get_no_express_slot():
    scene = ExpressScene(slots=2)
    keep_busy(scene, 8, {"length_s": 0.1, "tenant": "a"}, {"length_s": 0.9, "tenant": "b"})
    assert scene.counters["express"] == 0


def test_t1_without_a_quantum_each_job_waits_for_a_free_slot():
    scene = block(quantum_s=0)
    short = scene.send(0.1)
    scene.advance(10.1)
    assert short.result.reason is RefusalReason.QUEUE_TIMEOUT


def test_t2_a_draining_worker_finishes_its_express_run_and_takes_no_other():
    scene = block()
    first = scene.send(0.2)
    scene.perform(1, scene.workers[1].set_drained(drained=True))
    second = scene.send(0.1)
    scene.advance(1)
    assert first.result.verdict is Verdict.OK
    assert not second.starts


def test_t2_a_cancelled_express_run_frees_its_slot():
    scene = block()
    scene.send(5)
    waiting = scene.send(0.1)
    scene.perform(GATEWAY_CHANNEL, scene.gateway.on_request_abandoned(1, scene.now))
    assert waiting.starts == [scene.now]


def test_t3_a_long_job_is_handed_back_once_keeps_its_place_and_shows_its_output_once():
    scene = block(5)
    first, second = (scene.send(2, progress=True) for _ in range(2))
    scene.advance(12)
    assert first.took_s < second.took_s
    for one in (first, second):
        assert (len(one.starts), one.shown, one.result.retries) == (2, [b"", b"out"], ())
    assert (scene.counters["preempted"], scene.counters["returned"]) == (2, 0)


def test_t3_an_express_run_takes_an_ordinary_slot_that_has_become_free():
    scene = block(1.5)
    long = scene.send(3, progress=True)
    scene.advance(2)
    assert long.shown == [b"", b"out"]
    scene.advance(2)
    assert (len(long.starts), long.result.verdict) == (1, Verdict.OK)


def test_t1_a_new_leader_learns_which_jobs_are_long_and_which_slots_are_express():
    scene = block()
    handed_back = scene.send(5)
    scene.advance(2.2)
    first, second = scene.send(0.2), scene.send(0.2)
    scene.replace_leader()
    assert scene.running[1] == ["0", "2"]
    scene.advance(1)
    assert first.result.verdict is second.result.verdict is Verdict.OK
    assert len(handed_back.starts) == 1


def test_t5_a_flood_of_short_jobs_costs_no_running_or_waiting_job_its_result():
    scene = block(9, deadline_s=13)
    waiting = scene.send(3)
    keep_busy(scene, 26, {"length_s": 0.1})
    for long in (scene.jobs["0"], waiting):
        assert long.result.verdict is Verdict.OK
        assert long.took_s > 13


@pytest.mark.parametrize(("streams", "least_s", "most_s"), [([], 8.9, 10), ([{"length_s": 0.1}], 15, 20)])
def test_t5_a_deadline_grows_only_by_the_time_of_express_runs(streams, least_s, most_s):
    scene = block(1000, deadline_s=10)
    keep_busy(scene, 20, *streams)
    assert scene.jobs["0"].result.verdict is Verdict.EXPIRED
    assert least_s < scene.jobs["0"].took_s < most_s


@pytest.mark.parametrize(("delay_s", "expired_s"), [(4, 13), (1000, 19)])
def test_t5_a_deadline_grows_by_the_time_of_other_workers_up_to_twice(delay_s, expired_s):
    scene = block(1000, deadline_s=10)
    scene.perform(1, scene.workers[1].on_run_delayed("0", delay_s, scene.now))
    scene.advance(25)
    assert scene.jobs["0"].result.verdict is Verdict.EXPIRED
    assert scene.jobs["0"].took_s == pytest.approx(expired_s, abs=1)
    assert scene.workers[1].on_run_delayed("0", delay_s, scene.now) == ()


@pytest.mark.parametrize(("patience_s", "refused_s"), [(0, 20), (25, 35)])
def test_t5_a_long_job_is_refused_once_its_patience_is_over(patience_s, refused_s):
    scene = block(50)
    waiting = scene.send(5, patience_s=patience_s)
    scene.advance(40)
    assert waiting.result.reason is RefusalReason.QUEUE_TIMEOUT
    assert waiting.took_s == pytest.approx(refused_s, abs=0.1)


@pytest.mark.parametrize(("patience_s", "overflows"), [(10, True), (100, False)])
def test_t5_a_long_job_overflows_only_near_its_refusal(patience_s, overflows):
    scheduler = Scheduler(WorkSettings(), LEADER, EPOCH, 0.0, awaited=frozenset())
    scheduler.on_hello(OWN_CHANNEL, LEADER, Role.PEER, hello(LEADER, Role.PEER), 0.0)
    welcome_worker(scheduler, 1)
    welcome_gateway(scheduler)
    for name in "ab":
        scheduler.on_frame(GATEWAY_CHANNEL, replace(submit(name), is_long=True, patience_s=patience_s), 0.0)
    assert list_dispatches(scheduler.tick(10.0)) == [(OWN_CHANNEL, "b")] * overflows
    assert scheduler.queued == (not overflows)


def test_t6_a_job_that_starved_beside_an_express_run_runs_again_alone():
    scene = block(3)
    scene.send(0.1)
    scene.advance(0.5)
    scene.finish(1, "0", STARVED)
    short = scene.send(0.1)
    scene.advance(2.5)
    assert not short.starts
    scene.advance(1)
    long = scene.jobs["0"]
    assert (long.result.verdict, long.result.retries, long.shown) == (Verdict.OK, (), [b"", b"out"])
    assert short.result.verdict is Verdict.OK


def test_t6_a_starved_express_run_waits_for_an_ordinary_slot():
    scene = block(3)
    short = scene.send(0.1)
    scene.finish(1, "1", STARVED)
    scene.advance(3)
    assert (short.result.verdict, short.result.retries) == (Verdict.OK, ())


def test_t6_starvation_without_an_express_run_stays_a_failure_of_the_worker():
    scene = block(3, ejected_percent_max=0)
    scene.finish(1, "0", STARVED)
    assert scene.counters["retried"] == 1


@pytest.mark.exhaustive
def test_t7_a_batch_of_long_jobs_loses_little_time_to_express_runs():
    scene = ExpressScene(slots=4)
    keep_busy(scene, 60, {"length_s": 3})
    assert scene.counters["finished"] >= 0.95 * 4 * 60 / 3 - 4
    assert scene.counters["refused"] == 0


def test_t7_a_batch_keeps_express_slots_from_no_other_tenant():
    scene = ExpressScene(slots=4)
    keep_busy(scene, 12, {"length_s": 3})
    short = scene.send(0.1, tenant="other")
    scene.advance(1.3)
    assert short.result.verdict is Verdict.OK


@pytest.mark.parametrize(("verdict", "wait_s"), [(Verdict.TIME_LIMIT, 1.3), (Verdict.OK, 4.3)])
def test_t7_loops_make_no_batch_and_a_batch_ends_when_its_jobs_stop_ending(verdict, wait_s):
    scene = ExpressScene()
    for _ in range(5):
        scene.send(2, verdict)
        scene.advance(2)
    scene.send(50)
    short = scene.send(0.1)
    scene.advance(wait_s)
    assert short.result.verdict is Verdict.OK


@pytest.mark.exhaustive
@pytest.mark.parametrize(("lengths_s", "share"), [((20, 2), 1), ((20, 2), 3), ((0.8, 0.1), 1)])
def test_t8_waiting_tenants_get_slot_time_by_their_shares(lengths_s, share):
    scene = ExpressScene(slots=2)
    patient = {"queue_s": 900, "run_s": 60}
    keep_busy(
        scene,
        round(20 * lengths_s[0]),
        {"length_s": lengths_s[0], "tenant": "slow", **patient},
        {"length_s": lengths_s[1], "tenant": "quick", "share": share, **patient},
    )
    used_s = Counter()
    for one in scene.jobs.values():
        used_s[one.tenant] += one.used_s
    assert used_s["quick"] / used_s["slow"] == pytest.approx(share, rel=0.2)


@pytest.mark.parametrize("tenant", ["", "ann", "a" * TENANT_MAX])
def test_t8_a_tenants_queues_divide_one_share(tenant):
    scene = ExpressScene(slots=2)
    queues = [name_queue(tenant, backlog) for backlog in ("", "jobs", "attempts")]
    lengths_s = dict(zip([*queues, "other"], (0.2, 0.8, 0.4, 0.4), strict=True))
    streams = [{"length_s": length_s, "tenant": name, "queue_s": 900} for name, length_s in lengths_s.items()]
    keep_busy(scene, 60, *streams)
    used_s = Counter()
    for one in scene.jobs.values():
        used_s[one.tenant] += one.used_s
    assert [used_s[name] for name in lengths_s] == pytest.approx([20, 20, 20, 60], rel=0.1)
    assert max(map(len, queues)) <= TENANT_MAX


@pytest.mark.parametrize("backlog", ["", "attempts"])
def test_t8_a_tenants_short_jobs_do_not_pay_for_its_loops(backlog):
    scene = ExpressScene(slots=2)
    for _ in range(2):
        scene.send(8, tenant=name_queue("", backlog))
    scene.advance(1.1)
    keep_busy(scene, 15, {"length_s": 0.2, "tenant": "other"})
    assert scene.jobs["0"].result is not None
    short = scene.send(0.1)
    assert short.starts == [scene.now]


def test_t9_a_student_with_a_long_run_comes_after_the_classmates():
    scene = ExpressScene(slots=2)
    loops = [scene.send(length_s, student="1") for length_s in (4, 30, 30, 30)]
    scene.advance(0.5)
    classmate = scene.send(2, student="2")
    scene.advance(9)
    assert classmate.result.verdict is Verdict.OK
    assert loops[2].starts[-1] > classmate.starts[-1]


def test_t10_the_largest_express_run_leaves_when_memory_is_short():
    scene = block(slots=2)
    scene.send(0.5)
    scene.send(0.5)
    scene.perform(1, scene.workers[1].on_runs_oversized(("0", "3", "1", "2"), scene.now))
    assert scene.running[1] == ["0", "1", "2"]


def test_w4_long_jobs_are_no_reason_to_refuse_a_short_one_early():
    scene = block(40)
    scene.advance(40)
    for _ in range(3):
        scene.send(40)
    scene.advance(6)
    short = scene.send(0.1)
    scene.advance(0.3)
    assert short.result.verdict is Verdict.OK


def test_q2_waiting_long_jobs_do_not_stop_editors():
    scene = block()
    scene.send(30)
    scene.advance(3)
    query = replace(job("q"), program=replace(job("q").program, query=Query()))
    effects = scene.leader.on_frame(GATEWAY_CHANNEL, replace(submit("q"), job=query), scene.now)
    assert list_dispatches(effects) == [(1, "q")]


def test_t4_a_dialogue_passes_a_long_run_after_each_input_and_is_never_started_again():
    executor = Executor(WorkSettings(), 1, durable_state(EPOCH, LEADER))
    executor.on_capacity_changed(1, 0.0)
    executor.on_welcome(7, EPOCH, 0.0)
    executor.on_frame(7, LEADER, BOOT, Assign(EPOCH, 1, job("loop"), 60.0), 0.0)
    executor.on_quantum_ended("loop", 1.0)
    dialogue = replace(job("d"), interactive=True, progress=True)
    executor.on_frame(7, LEADER, BOOT, Assign(EPOCH, 1, dialogue, 60.0, is_express=True), 1.0)

    def report(slot):
        effects = executor.on_run_progressed(RunProgressed("d", dialogue=DialogueState(1, slot=slot)), 1.0)
        executor.validate()
        return effects

    assert not report(SlotUse.HELD)
    assert len(frames(report(SlotUse.RELEASED), Progress)) == 3
    assert ResumeRun("d") in report(SlotUse.WANTED)
    report(SlotUse.RELEASED)
    assert ResumeRun("d") in report(SlotUse.WANTED)
    assert executor.on_quantum_ended("d", 1.0) == (SuspendRun("d"),)
    assert ResumeRun("d") not in report(SlotUse.WANTED)
    assert ResumeRun("d") in executor.on_run_finished("loop", build_result(), 1.0)
