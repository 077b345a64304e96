"""Short jobs pass long ones, which still end (I25, I26). `make sim` runs more seeds."""

from __future__ import annotations

import pytest

from cluster.core.jobs.leader.extensions import Extensions
from cluster.core.jobs.worker.active_run import ActiveRun
from tests.simulation import long_job_sweep

pytestmark = pytest.mark.exhaustive

TIGHT_DEADLINE = 8
REPEAT_AFTER_ELECTION = 25
YIELDS = 2
YIELDS_AND_FAULTS = 3


@pytest.mark.parametrize("seed", [TIGHT_DEADLINE, REPEAT_AFTER_ELECTION, YIELDS, YIELDS_AND_FAULTS])
def test_i25_short_jobs_pass_long_ones(seed):
    assert long_job_sweep.run_seed(seed) == ""


@pytest.mark.occasional
def test_i25_the_sweep_finds_the_scheduler_without_express_slots():
    schedule = long_job_sweep.disable_express_slots(long_job_sweep.generate_load(TIGHT_DEADLINE))
    assert long_job_sweep.check_load(schedule).startswith("I25")


@pytest.mark.occasional
@pytest.mark.parametrize(("owner", "method"), [(Extensions, "refund_wait"), (ActiveRun, "book_crowding")])
def test_i26_the_sweep_finds_a_deadline_that_is_not_extended(owner, method, monkeypatch):
    monkeypatch.setattr(owner, method, lambda *_args: 0.0)
    violations = map(long_job_sweep.run_seed, range(TIGHT_DEADLINE, 40, 2))
    assert next(filter(None, violations)).startswith("I26")
