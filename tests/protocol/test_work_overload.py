"""In an overload, retries are throttled and fair (W16), and no job is refused beside an idle worker (W18)."""

from __future__ import annotations

import pytest

from cluster.core.jobs.leader.retry_throttle import QUIET_S, TRIAL_INTERVAL_S
from cluster.wire.jobs import HostFault, Refusal, RefusalReason, Verdict, build_host_fault
from tests.support.core.degraded_workers import DegradedWorkers
from tests.support.core.work import LEADER

STARVED = build_host_fault(HostFault.STARVED, "the worker was starved")


def throttle(world, tenant=""):
    world.load("poison", 2, 5, tenant)
    world.advance(1)
    assert world.count("throttled")


def test_w16_retries_stop_while_they_all_fail():
    world = DegradedWorkers()
    names = world.load("poison", 180, 1)
    world.advance(1)
    assert world.count_failures(names) == len(names)
    assert world.count("retried") < 0.1 * len(names)


def test_w17_failures_of_a_throttled_tenant_cause_no_probes():
    world = DegradedWorkers()
    throttle(world)
    world.advance(5)
    probes = world.count("probes")
    world.load("poison", 45, 1)
    assert world.count("probes") == probes


@pytest.mark.exhaustive
def test_w16_programs_that_fail_everywhere_among_many_others_soon_get_no_retries():
    world = DegradedWorkers()
    for _ in range(100):
        world.load("short", 1, 30)
        world.submit("poison")
    assert world.count("retried") < 15


@pytest.mark.exhaustive
@pytest.mark.parametrize("bad_workers", [(1,), (1, 2, 3)])
def test_w16_retries_around_bad_workers_are_not_throttled(bad_workers):
    world = DegradedWorkers(slots=16, ejected_percent_max=0)
    for node in bad_workers:
        world.hosts[node].is_damaged = True
    names = [world.submit("short") for _ in range(100)]
    names += world.load("short", 10, 20)
    world.advance(1)
    assert world.count_failures(names) == 0


def test_w16_one_tenants_failing_retries_do_not_throttle_another_tenant():
    world = DegradedWorkers(ejected_percent_max=0)
    throttle(world, "wasteful")
    world.hosts[1].fails_jobs = True
    names = world.load("short", 2, 10, "other")
    world.advance(1)
    assert world.count_failures(names) == 0


def test_w16_retries_resume_when_the_workers_complete_jobs_again():
    world = DegradedWorkers(ejected_percent_max=0)
    throttle(world)
    world.load("short", QUIET_S, 6)
    world.hosts[1].fails_jobs = True
    names = world.load("short", 5, 10)
    world.advance(1)
    assert world.count_failures(names) == 0


def test_w16_retries_resume_after_an_idle_minute():
    world = DegradedWorkers(ejected_percent_max=0)
    throttle(world)
    world.advance(60)
    world.hosts[1].fails_jobs = True
    names = world.load("short", 2, 10)
    world.advance(1)
    assert world.count_failures(names) == 0


def test_w16_the_only_worker_retries_again_once_it_completes_jobs():
    world = DegradedWorkers(followers=0)
    host = world.hosts[LEADER]
    host.fails_by_chance = lambda: STARVED
    world.load("short", 2, 5)
    assert world.count("throttled")
    host.fails_by_chance = lambda: None
    world.load("short", 2, 5)
    failures = [None, STARVED]
    host.fails_by_chance = failures.pop
    name = world.submit("short")
    world.advance(1)
    assert world.results[name].verdict is Verdict.OK


@pytest.mark.exhaustive
def test_w16_a_throttled_tenant_recovers_while_another_tenant_breaks_every_streak():
    world = DegradedWorkers(ejected_percent_max=0)
    throttle(world)
    world.hosts[1].fails_jobs = True
    names = []
    for _ in range(round(2 * TRIAL_INTERVAL_S)):
        world.load("poison", 0.4, 10, "wasteful")
        names += world.load("short", 0.6, 5)
    world.advance(1)
    assert world.count_failures(names[-100:]) == 0


def test_w16_clients_own_retry_is_not_retried_while_all_workers_fail():
    world = DegradedWorkers()
    world.submit("poison")
    world.advance(1)
    retried = world.count("retried")
    world.submit("poison", "other", is_client_retry=True)
    world.advance(1)
    assert world.count("retried") == retried


def test_w16_clients_own_retry_is_retried_around_one_bad_worker():
    world = DegradedWorkers()
    world.hosts[1].is_damaged = True
    name = world.submit("short", is_client_retry=True)
    world.advance(1)
    assert world.results[name].verdict is Verdict.OK


def test_w16_retries_wait_in_their_tenants_turn():
    world = DegradedWorkers(followers=2, ejected_percent_max=0)
    world.hosts[1].is_damaged = True
    flood = [world.submit("long", "flood") for _ in range(8)]
    world.advance(0.5)
    assert world.count("retried") == len(flood) - 1
    other = world.submit("long", "other")
    world.advance(9)
    assert list(world.results).index(other) <= 3


def starve_the_only_follower(**settings):
    """Return a cluster whose only follower takes 8 s for each long job, and so fails none."""
    world = DegradedWorkers(followers=1, **settings)
    world.hosts[1].cpu_share = 0.125
    return world


@pytest.mark.parametrize("ejected_percent_max", [0, 50])
def test_w18_leader_runs_the_jobs_that_a_starved_only_follower_leaves_waiting(ejected_percent_max):
    world = starve_the_only_follower(ejected_percent_max=ejected_percent_max)
    names = world.load("long", 44, 0.25)
    world.advance(30)
    assert world.count_failures(names) == 0
    assert LEADER in {world.results[name].worker for name in names}


def test_w18_leader_runs_no_job_that_a_follower_takes_in_time():
    world = DegradedWorkers(followers=1)
    names = [world.submit("long") for _ in range(9)]
    world.advance(10)
    assert {world.results[name].worker for name in names} == {1}


def test_w18_ejected_worker_runs_the_jobs_that_would_be_refused():
    world = DegradedWorkers(followers=2)
    world.hosts[1].cpu_share = 0.25
    world.load("long", 25, 0.5)
    assert world.ejected == [1]
    names = world.load("long", 30, 4)
    world.advance(30)
    assert 1 in {getattr(world.results[name], "worker", None) for name in names}


def test_w18_job_that_fails_on_a_reserve_worker_gets_its_refusal():
    world = DegradedWorkers(followers=1)
    world.hosts[LEADER].is_damaged = True
    names = world.load("long", 20, 3)
    world.advance(30)
    refusals = [world.results[name] for name in names if isinstance(world.results[name], Refusal)]
    assert world.count("overflowed") == len(refusals) == world.count_failures(names) > 0
    assert {refusal.reason for refusal in refusals} <= {RefusalReason.OVERLOADED, RefusalReason.QUEUE_TIMEOUT}
    assert world.count("retried") == 0


def test_w18_a_job_whose_reserve_worker_is_lost_does_not_overtake_the_queue():
    world = DegradedWorkers(followers=2)
    world.hosts[1].cpu_share = 0.25
    world.load("long", 25, 0.5)
    assert world.ejected == [1]
    while world.count("overflowed") < 2:
        name = world.submit("long")
    world.perform(world.scheduler.on_channel_closed(10, "killed", world.now))
    assert isinstance(world.results[name], Refusal)
