"""The first seeds of `python -m tests.simulation voters`, and the weakened rules that it must find."""

import pytest

from tests.simulation import mutations_voters, voter_sweep
from tests.simulation.canaries import search_canary


@pytest.mark.exhaustive
@pytest.mark.parametrize("seed", [0, 1, 2, 3, 286, 1406])
def test_changes_of_voters_among_faults_violate_no_invariant(seed):
    assert voter_sweep.run_seed(seed) == ""


@pytest.mark.occasional
@pytest.mark.parametrize("name", mutations_voters.MUTATIONS)
def test_a_weakened_rule_is_noticed(name):
    assert search_canary(name, 400).seeds
