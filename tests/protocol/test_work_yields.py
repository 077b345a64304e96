"""A job that has had a timeout lets other jobs go first, and still runs all its tests (T11, T12)."""

from __future__ import annotations

from statistics import median

import pytest

from cluster.config import WorkSettings
from cluster.core.effects import ResumeRun
from cluster.core.events import OWN_CHANNEL
from cluster.core.jobs.leader.scheduler import Scheduler
from cluster.core.jobs.worker import yields
from cluster.core.jobs.worker.executor import Executor
from cluster.ids import Role
from cluster.wire.jobs import Verdict
from cluster.wire.messages import Assign, DispatchKey, Finished, Resume, RunClassified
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
    submit,
    welcome_gateway,
    welcome_worker,
)

PATIENT = {"patience_s": 1800}


def send_loop(scene, tests=4, timeout_s=2, **fields):
    return scene.send(tests * timeout_s, Verdict.TIME_LIMIT, tests=tests, **fields)


def flood(scene, seconds, **fields):
    """Keep three right jobs of 2 s unfinished, and return all of them."""
    sent = []
    for _ in range(seconds):
        unfinished = sum(one.result is None for one in sent)
        sent += [scene.send(2, **PATIENT, **fields) for _ in range(3 - unfinished)]
        scene.advance(1)
    return sent


def yield_to_long_job(**settings):
    """Return a scene whose looping job has just yielded to a right job of 20 s."""
    scene = ExpressScene(**settings)
    loop = send_loop(scene, timeout_s=3)
    right = scene.send(20, **PATIENT)
    scene.advance(4.5)
    assert (scene.yielded, scene.running[1]) == ({"0"}, ["1"])
    return scene, loop, right


def test_t11_a_right_job_waits_for_one_test_of_a_looping_job():
    scene = ExpressScene()
    loop = send_loop(scene, timeout_s=5, progress=True)
    right = scene.send(2)
    scene.advance(24)
    assert right.took_s < 5 + 2 + 1.2
    assert (loop.result.verdict, loop.result.retries) == (Verdict.TIME_LIMIT, ())
    assert (len(loop.starts), loop.shown) == (1, [b"", b"out"])


def test_t11_a_looping_job_that_is_alone_loses_no_time():
    scene = ExpressScene()
    loop = send_loop(scene)
    scene.advance(8.1)
    assert loop.took_s == pytest.approx(8)


def test_t11_yielded_jobs_end_one_after_another_once_each_has_had_a_timeout():
    scene = ExpressScene()
    loops = [send_loop(scene, **PATIENT) for _ in range(3)]
    scene.advance(8)
    assert [loop.tests_done for loop in loops] == [1, 1, 1]
    scene.advance(20)
    assert sorted(loop.took_s for loop in loops) == pytest.approx([13, 19, 25], abs=1)


def test_t11_a_job_that_is_not_long_yet_keeps_its_slot():
    scene = ExpressScene()
    loop = send_loop(scene, tests=3, timeout_s=0.3)
    scene.send(0.5)
    scene.advance(1)
    assert loop.result.verdict is Verdict.TIME_LIMIT


def test_t11_a_yielded_job_has_its_tenants_turns():
    scene = ExpressScene()
    loop = send_loop(scene)
    flood(scene, 35, tenant="other")
    assert loop.result.verdict is Verdict.TIME_LIMIT


def test_t11_a_cancelled_job_ends_while_it_waits():
    scene, _loop, right = yield_to_long_job()
    scene.perform(GATEWAY_CHANNEL, scene.gateway.on_request_abandoned(0, scene.now))
    scene.advance(21)
    assert right.result.verdict is Verdict.OK
    assert not scene.yielded and not scene.running[1]
    assert scene.workers[1].is_idle


def test_t11_a_yielded_job_counts_as_a_long_job_that_waits():
    scene, _loop, _right = yield_to_long_job()
    load = scene.leader.sample_load(scene.now)
    assert (load.long_running, load.long_waiting) == (1, 1)


def test_t11_a_new_leader_resumes_a_yielded_job_after_the_jobs_that_wait():
    scene, loop, _right = yield_to_long_job()
    scene.replace_leader()
    later = scene.send(2, **PATIENT)
    scene.advance(34)
    assert later.sent_at + later.took_s < loop.took_s - 8
    assert len(loop.starts) == 1


def test_t11_a_draining_worker_finishes_its_yielded_jobs():
    scene, loop, _right = yield_to_long_job()
    scene.perform(1, scene.workers[1].set_drained(drained=True))
    scene.advance(30)
    assert loop.result.verdict is Verdict.TIME_LIMIT


def test_t11_a_leader_resumes_its_own_runs_within_its_shared_slots():
    scheduler = Scheduler(WorkSettings(leader_slots=1), LEADER, EPOCH, 0.0, awaited=frozenset())
    scheduler.on_hello(OWN_CHANNEL, LEADER, Role.PEER, hello(LEADER, Role.PEER, slots=4), 0.0)
    welcome_worker(scheduler, 1)
    welcome_gateway(scheduler)
    for name in "abc":
        scheduler.on_frame(GATEWAY_CHANNEL, submit(name), 0.0)
    report = RunClassified(DispatchKey("b", EPOCH, 1), is_long=True, is_yielded=True)
    effects = scheduler.on_frame(OWN_CHANNEL, report, 5.0)
    assert [frame.job.id for frame in frames(effects, Assign)] == ["c"]
    assert not frames(effects, Resume)
    effects = scheduler.on_frame(OWN_CHANNEL, Finished(DispatchKey("c", EPOCH, 1), build_result()), 6.0)
    assert frames(effects, Resume) == [Resume(EPOCH, "b")]


def start_long_run(yield_s=60.0):
    executor = Executor(WorkSettings(), 1, durable_state(EPOCH, LEADER))
    executor.on_capacity_changed(1, 0.0)
    executor.on_welcome(7, EPOCH, 0.0)
    executor.on_frame(7, LEADER, BOOT, Assign(EPOCH, 1, job("a"), 60.0, is_long=True, yield_s=yield_s), 0.0)
    return executor


def test_t11_no_run_yields_without_time_to_wait():
    assert start_long_run(yield_s=0.0).on_yield_offered("a", 5.0) == (ResumeRun("a"),)


def test_t11_a_worker_without_a_leader_resumes_its_runs():
    executor = start_long_run()
    assert ResumeRun("a") not in executor.on_yield_offered("a", 5.0)
    assert ResumeRun("a") in executor.on_disconnected(6.0)
    executor.validate()


def test_t11_a_worker_that_has_lost_its_slots_resumes_its_runs():
    executor = start_long_run()
    executor.on_yield_offered("a", 5.0)
    assert ResumeRun("a") in executor.on_capacity_changed(0, 6.0)
    executor.validate()


def test_t11_a_worker_bounds_its_yielded_runs(monkeypatch):
    monkeypatch.setattr(yields, "WAITING_PER_SLOT", 1)
    scene = ExpressScene()
    first, second = (send_loop(scene, **PATIENT) for _ in range(2))
    scene.advance(18)
    assert second.took_s < first.took_s


def test_t12_the_wait_does_not_count_against_the_deadline():
    scene = ExpressScene(deadline_s=12)
    loop = send_loop(scene, **PATIENT)
    flood(scene, 25)
    assert loop.result is None
    scene.advance(14)
    assert loop.result.verdict is Verdict.TIME_LIMIT


def test_t12_a_job_that_is_too_long_for_its_deadline_still_expires():
    scene = ExpressScene(deadline_s=10)
    loop = send_loop(scene, tests=20)
    scene.advance(10)
    assert loop.result.verdict is Verdict.EXPIRED


def test_t12_a_job_keeps_its_slot_once_it_has_waited_for_its_patience():
    scene = ExpressScene(deadline_s=12)
    loop = send_loop(scene)
    flood(scene, 28)
    assert loop.result.verdict is Verdict.TIME_LIMIT
    assert loop.took_s > 8 + 12 / 2


@pytest.mark.exhaustive
def test_t12_synchronous_requests_with_loops_end_within_the_timeout_of_a_proxy():
    scene = ExpressScene()
    loops = []
    for _ in range(8):
        loops.append(send_loop(scene, tests=10, timeout_s=5))
        scene.advance(5.5)
    scene.advance(140)
    assert all(loop.result is not None and loop.took_s < 140 for loop in loops)


@pytest.mark.exhaustive
def test_t12_under_a_flood_the_yielded_jobs_get_a_turn_each_minute_and_no_more():
    scene = ExpressScene()
    loops = [send_loop(scene, tests=8, **PATIENT) for _ in range(5)]
    flood(scene, 200)
    assert [loop.tests_done for loop in loops] == [4, 1, 1, 1, 1]


@pytest.mark.exhaustive
def test_t11_in_a_rush_right_jobs_end_in_half_the_time(monkeypatch):
    def measure_rush():
        scene = ExpressScene(slots=2)
        sent = []
        for number in range(70):
            options = {"queue_s": 900, "run_s": 120, **PATIENT}
            sent.append(send_loop(scene, 8, 5, **options) if number % 10 == 5 else scene.send(2, **options))
            scene.advance(0.15)
        scene.advance(260)
        assert all(one.result.verdict is one.verdict for one in sent)
        return median(one.took_s for one in sent if one.verdict is Verdict.OK)

    yielding_s = measure_rush()
    monkeypatch.setattr(yields, "WAITING_PER_SLOT", 0)
    assert yielding_s < measure_rush() / 2
