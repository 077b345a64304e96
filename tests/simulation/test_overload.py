"""Retries and ejection do no harm in an overload (I19). `make sim` runs all scenarios at all loads."""

from __future__ import annotations

import pytest

from cluster.core.jobs.leader.retry_policy import RetryPolicy
from tests.simulation import overload_sweep
from tests.simulation.schedule import RandomStarvation, Schedule, ScheduledRequest

pytestmark = pytest.mark.exhaustive

WASTEFUL_PROGRAMS_AT_80_PERCENT = 10


@pytest.mark.lengthy
def test_i18_rare_starvation_of_all_hosts_at_80_percent_load_fails_no_request_and_ejects_nobody():
    end_ms = 100_000
    requests = tuple(ScheduledRequest(at_ms, 101, 200) for at_ms in range(2000, end_ms, 62))
    faults = (RandomStarvation(0, end_ms, 0.01),)
    tally = overload_sweep.measure(
        Schedule(7, peers=3, chaos_ms=end_ms + 2000, requests=requests, faults=faults)
    )
    assert not tally.violation
    assert tally.retries > 10
    assert tally.succeeded == tally.requests
    assert tally.ejections == 0


@pytest.mark.lengthy
def test_i19_programs_that_starve_everywhere_take_no_capacity_from_others():
    assert overload_sweep.run_seed(WASTEFUL_PROGRAMS_AT_80_PERCENT) == ""


@pytest.mark.occasional
def test_i19_the_sweep_finds_retries_without_a_throttle(monkeypatch):
    monkeypatch.setattr(RetryPolicy, "_passes_throttle", lambda *_args: True)
    assert overload_sweep.run_seed(WASTEFUL_PROGRAMS_AT_80_PERCENT).startswith("I19")
