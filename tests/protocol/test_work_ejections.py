"""The leader ejects workers that starve or fail jobs, and readmits them after a probe (W17)."""

from __future__ import annotations

import itertools
import random

import pytest
from msgspec.structs import replace

from cluster.core.jobs.leader.ejections import BACKOFF_MAX_S, BACKOFF_MIN_S, PROBE_GRACE_S
from cluster.core.jobs.leader.probes import PROBE_S
from cluster.wire.jobs import HostFault, JobResult, Verdict, build_host_fault
from cluster.wire.messages import Slots
from cluster.wire.runtimes import Offer
from tests.support.core.degraded_workers import DegradedWorkers
from tests.support.core.work import GATEWAY_CHANNEL, LEADER, list_dispatches, submit, welcome_worker


def eject_first_worker(**arguments):
    world = DegradedWorkers(**arguments)
    world.hosts[1].cpu_share = 0.05
    world.load("short", 5, 10)
    assert world.ejected == [1]
    return world


def p99(world, names):
    return sorted(world.latencies[name] for name in names)[len(names) * 99 // 100]


@pytest.mark.exhaustive
def test_w17_one_starved_worker_of_three_changes_no_verdict_and_then_no_latency():
    healthy = DegradedWorkers(followers=2)
    expected = healthy.load("short", 25, 20)
    healthy.advance(1)
    world = eject_first_worker()
    names = world.load("short", 25, 20)
    world.advance(1)
    assert {result.verdict for result in world.results.values()} == {Verdict.OK}
    assert {world.results[name].worker for name in names} == {2, 3}
    assert p99(world, names) <= 2 * p99(healthy, expected)


@pytest.mark.parametrize("kind", ["short", "long"])
@pytest.mark.parametrize("cpu_share", [0.25, 0.02])
def test_w17_starved_worker_is_ejected_within_30_seconds(kind, cpu_share):
    world = DegradedWorkers()
    world.hosts[2].cpu_share = cpu_share
    world.load(kind, 25, 1)
    assert world.ejected == [2]
    assert f"starved: a probe got {cpu_share:.0%} of a CPU, and 100%" in world.scheduler.ejections[0].detail
    assert any("worker 2 is ejected" in line for line in world.summary)


def test_w17_damaged_worker_is_ejected_after_one_job():
    world = DegradedWorkers()
    world.hosts[1].is_damaged = True
    world.submit("short")
    world.advance(1)
    assert [ejection.cause for ejection in world.scheduler.ejections] == ["damaged"]


def test_w17_worker_that_passes_probes_is_ejected_for_a_far_higher_failure_rate():
    world = DegradedWorkers()
    world.hosts[1].fails_jobs = True
    world.load("short", 3, 2)
    assert world.ejected == []
    world.load("short", 5, 2)
    assert [ejection.cause for ejection in world.scheduler.ejections] == ["error"]
    assert {result.verdict for result in world.results.values()} == {Verdict.OK}


@pytest.mark.exhaustive
@pytest.mark.parametrize(
    "failure", [build_host_fault(HostFault.STARVED, "starved"), JobResult(Verdict.INTERNAL_ERROR, "error")]
)
@pytest.mark.parametrize("share", [0.01, 0.05])
def test_w17_failures_that_strike_all_workers_by_chance_eject_nobody(failure, share):
    world = DegradedWorkers()
    rng = random.Random(1)
    for host in world.hosts.values():
        host.fails_by_chance = lambda: failure if rng.random() < share else None
    names = world.load("short", 40, 25)
    world.advance(1)
    assert world.count("retried") > 3
    assert world.count("ejected") == 0
    assert world.count_failures(names) == 0


def test_w17_starved_jobs_do_not_eject_a_worker_that_passes_probes():
    world = DegradedWorkers()
    world.hosts[1].fails_by_chance = lambda: build_host_fault(HostFault.STARVED, "starved")
    world.load("short", 20, 5)
    assert world.probes
    assert world.count("ejected") == 0


def test_w17_worker_that_waits_for_its_next_probe_takes_a_job_that_would_wait():
    world = DegradedWorkers(followers=2)
    world.hosts[1].cpu_share = 0.05
    while not any(node == 2 for _, node in world.probes):
        world.load("short", 0.1, 10)
    assert [worker.running for worker in world.scheduler.snapshot().workers if worker.node == 1] == [0]
    world.submit("short")
    assert [worker.running for worker in world.scheduler.snapshot().workers if worker.node == 1] == [1]


def test_w17_time_between_failed_probes_doubles_up_to_a_limit():
    world = eject_first_worker()
    world.probes.clear()
    world.advance(300)
    moments = [moment for moment, node in world.probes if node == 1]
    gaps = [round(later - earlier) for earlier, later in itertools.pairwise(moments)]
    assert gaps[:5] == [2 * BACKOFF_MIN_S, 4 * BACKOFF_MIN_S, 8 * BACKOFF_MIN_S, BACKOFF_MAX_S, BACKOFF_MAX_S]
    assert world.ejected == [1]


def test_w17_worker_that_has_recovered_is_readmitted_without_any_client():
    world = eject_first_worker()
    world.hosts[1].cpu_share = 1.0
    world.advance(BACKOFF_MIN_S + 1)
    assert world.ejected == []
    assert any("worker 1 is readmitted" in line for line in world.summary)
    names = world.load("short", 1, 6)
    assert {world.results[name].worker for name in names} == {1, 2, 3}


def test_w17_ejected_worker_is_readmitted_if_the_others_are_as_slow():
    world = eject_first_worker()
    world.hosts[2].cpu_share = 0.05
    world.hosts[3].cpu_share = 0.05
    world.advance(BACKOFF_MIN_S + 1)
    assert world.ejected == []


def test_w17_a_damaged_worker_stays_ejected_if_its_control_is_damaged_too():
    world = DegradedWorkers(followers=2)
    world.hosts[1].is_damaged = True
    world.submit("short")
    world.advance(1)
    world.hosts[2].is_damaged = True
    world.advance(BACKOFF_MIN_S + 1)
    assert world.ejected == [1]


def test_w17_general_overload_ejects_nobody():
    world = DegradedWorkers()
    for host in world.hosts.values():
        host.cpu_share = 0.05
    world.load("long", 100, 0.1)
    assert world.probes
    assert not any("is ejected" in line for line in world.summary)


def test_w17_programs_that_fail_everywhere_eject_nobody():
    world = DegradedWorkers()
    world.load("poison", 20, 2)
    assert not any("is ejected" in line for line in world.summary)


@pytest.mark.exhaustive
def test_w17_ten_minutes_of_mixed_jobs_on_healthy_workers_eject_nobody():
    world = DegradedWorkers()
    rng = random.Random(1)
    while world.now < 600:
        world.load(rng.choice(["short", "long", "sleep"]), 1 / 3, 3)
    assert not any("is ejected" in line for line in world.summary)


def test_w17_equal_jobs_on_healthy_workers_cause_no_probe():
    world = DegradedWorkers()
    world.load("short", 5, 100)
    assert world.probes == []


def test_w17_short_load_on_a_shared_host_ejects_nobody():
    world = DegradedWorkers()
    world.hosts[1].cpu_share = 0.05
    while not any(node != 1 for _, node in world.probes):
        world.load("short", 0.1, 10)
    world.hosts[1].cpu_share = 1.0
    world.advance(5)
    assert not any("is ejected" in line for line in world.summary)


@pytest.mark.parametrize(("percent", "expected"), [(0, 0), (25, 1), (50, 2), (100, 3)])
def test_w17_ejected_share_is_limited_and_all_jobs_still_succeed(percent, expected):
    world = DegradedWorkers(ejected_percent_max=percent)
    for node in (1, 2, 3):
        world.hosts[node].is_damaged = True
    world.load("short", 4, 5)
    assert len(world.ejected) == expected
    assert {result.worker for result in world.results.values()} == {LEADER}
    assert {result.verdict for result in world.results.values()} == {Verdict.OK}


def test_w17_job_that_only_an_ejected_worker_can_run_goes_there():
    world = eject_first_worker()
    world.scheduler.on_frame(10, Slots(1, offer=Offer(("17.0.1", "25.0.1"))), world.now)
    frame = submit("short")
    frame = replace(frame, job=replace(frame.job, needs=("java:25",)))
    assert list_dispatches(world.scheduler.on_frame(GATEWAY_CHANNEL, frame, world.now)) == [(10, "short")]


def test_w17_job_does_not_prefer_an_ejected_worker():
    world = eject_first_worker()
    frame = submit("short")
    frame = replace(frame, job=replace(frame.job, worker=1))
    ((channel, _),) = list_dispatches(world.scheduler.on_frame(GATEWAY_CHANNEL, frame, world.now))
    assert channel != 10


def test_w3_leader_steps_in_for_an_ejected_follower():
    world = eject_first_worker(followers=2)
    world.perform(world.scheduler.on_channel_closed(20, "killed", world.now))
    name = world.submit("short")
    world.advance(1)
    assert world.results[name].worker == LEADER


def test_w17_ejected_worker_that_connects_again_is_probed_before_it_gets_jobs():
    world = eject_first_worker()
    world.perform(world.scheduler.on_channel_closed(10, "reset", world.now))
    assert world.ejected == []
    world.hosts[1].cpu_share = 1.0
    world.perform(welcome_worker(world.scheduler, 1, world.now, boot=2))
    assert world.ejected == [1]
    world.advance(1)
    assert world.ejected == []


def test_w17_probe_without_a_response_has_failed():
    world = eject_first_worker()
    world.hosts[1].cpu_share = 1.0
    world.ignores_probes = {1}
    world.advance(BACKOFF_MIN_S + PROBE_S + PROBE_GRACE_S + 1)
    assert world.ejected == [1]
    assert world.probes[-1][1] != 1


@pytest.mark.parametrize("lost", [1, 2])
def test_w17_worker_may_be_lost_at_any_step_of_a_check(lost):
    for probes in (1, 2, 3):
        world = DegradedWorkers(followers=2)
        world.hosts[1].cpu_share = 0.05
        while len(world.probes) < probes:
            world.load("short", 0.1, 10)
        world.perform(world.scheduler.on_channel_closed(10 * lost, "killed", world.now))
        world.advance(30)
        assert all(worker.running == 0 for worker in world.scheduler.snapshot().workers)
        assert {result.verdict for result in world.results.values()} == {Verdict.OK}
