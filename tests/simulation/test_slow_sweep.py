"""One seed of each scenario with slow nodes; `make sim` runs all levels."""

import pytest

from tests.simulation import slow_sweep
from tests.simulation.canaries import mutated
from tests.simulation.schedule import dump, load


@pytest.mark.exhaustive
@pytest.mark.parametrize("seed", range(len(slow_sweep.SCENARIOS)))
def test_slow_nodes_violate_no_invariant(seed):
    assert slow_sweep.run_seed(seed) == ""


@pytest.mark.exhaustive
@pytest.mark.parametrize(
    ("canary", "seed"), [("late acknowledgements keep the leader", 0), ("deadlines ignore the disks", 44)]
)
def test_the_sweep_finds_a_stalled_leader_and_an_endless_election(canary, seed):
    with mutated(canary):
        assert slow_sweep.run_seed(seed).startswith(("I21", "I22", "I24"))


def test_a_schedule_with_slow_nodes_survives_json():
    for seed in range(len(slow_sweep.SCENARIOS)):
        schedule = slow_sweep.generate(seed)
        assert load(dump(schedule)) == schedule
