"""G5: a leader reports its long jobs, the present wait, and the jobs that it refuses for lack of slots."""

import pytest
from msgspec.structs import replace

from cluster.core.jobs.leader.load_meter import INTERVAL_S
from cluster.core.jobs.leader.worker_table import QUERIES_BUSY_MAX
from cluster.wire.jobs import Query, Refusal, RefusalReason
from cluster.wire.load import REFUSAL_WINDOW_S, Load
from cluster.wire.messages import Refused
from tests.support.core.express_scene import ExpressScene
from tests.support.core.work import GATEWAY_CHANNEL, job, submit


def submit_query(name):
    return replace(submit(name), job=replace(job(name), program=replace(job(name).program, query=Query())))


def sample(scene):
    return scene.leader.sample_load(scene.now)


def test_g5_long_and_short_jobs_have_separate_counts_and_waits():
    scene = ExpressScene()
    scene.send(6)
    scene.send(2)
    scene.advance(4)
    for _ in range(3):
        scene.send(0.9)
    scene.advance(1.5)
    expected = Load(long_running=1, long_waiting=1, long_wait_s=5, short_waiting=2, short_wait_s=1)
    assert sample(scene) == expected
    scene.advance(15)
    assert sample(scene) == Load()


def test_g5_the_load_changes_at_most_once_in_an_interval():
    scene = ExpressScene(quantum_s=0)
    assert sample(scene) == Load()
    scene.send(5)
    scene.send(5)
    assert sample(scene) == Load()
    assert scene.leader.sample_load(INTERVAL_S).short_waiting == 1


@pytest.mark.parametrize(
    ("settings", "reason"),
    [({"queue_max": 1}, RefusalReason.OVERLOADED), ({"queue_timeout_s": 1}, RefusalReason.QUEUE_TIMEOUT)],
)
def test_g5_a_refusal_for_lack_of_slots_counts_for_a_minute(settings, reason):
    scene = ExpressScene(quantum_s=0, **settings)
    jobs = [scene.send(5) for _ in range(4)]
    scene.advance(3)
    reasons = [each.result.reason for each in jobs if isinstance(each.result, Refusal)]
    assert set(reasons) == {reason}
    assert sample(scene).refused == len(reasons)
    assert scene.leader.sample_load(scene.now + REFUSAL_WINDOW_S - 1).refused == len(reasons)
    assert scene.leader.sample_load(scene.now + REFUSAL_WINDOW_S + 1).refused == 0


def test_g5_a_refusal_for_the_estimated_wait_counts():
    scene = ExpressScene(quantum_s=0)
    for _ in range(20):
        scene.send(1)
        scene.advance(1)
    jobs = [scene.send(1) for _ in range(40)]
    assert sample(scene).refused == sum(isinstance(each.result, Refusal) for each in jobs) > 0


@pytest.mark.parametrize("queue_max", [1, 100])
def test_g5_a_refused_query_does_not_count(queue_max):
    scene = ExpressScene(quantum_s=0, queue_max=queue_max)
    scene.send(5)
    scene.send(5)
    for number in range(QUERIES_BUSY_MAX):  # the worker never receives these, so they stay open
        scene.leader.on_frame(GATEWAY_CHANNEL, submit_query(f"open{number}"), scene.now)
    scene.perform(None, scene.leader.on_frame(GATEWAY_CHANNEL, submit_query("q"), scene.now))
    assert [frame.job for frame in scene.sent if isinstance(frame, Refused)] == ["q"]
    assert sample(scene).refused == 0


def test_g5_a_refusal_for_lack_of_workers_does_not_count():
    scene = ExpressScene(workers=0)
    scene.send(1)
    scene.advance(11)
    assert scene.counters["refused"] == 1
    assert sample(scene).refused == 0
