"""The numbers of runs that confirm a catch."""

from math import comb, factorial

import pytest

from cluster.api.schemas import VARIANT_REPEATS_MAX
from cluster.teaching.scoring.parts.faulty.repeats import (
    CHANCE_MAX,
    plan_individual,
    plan_shuffled,
    plan_unanimous,
)

RATES = [step / 997 for step in range(1, 997)]


@pytest.mark.parametrize("versions", [1, 3, 10, 200])
def test_no_failure_rate_passes_either_confirmation_more_often_than_stated(versions):
    correct, faulty = plan_unanimous(versions)
    together = max((1 - p) ** correct * p**faulty * (1 - p + p**faulty) ** (versions - 1) for p in RATES)
    correct, faulty = plan_individual(versions, 5000)
    alone = max(5000 * (1 - p) ** correct * p**faulty for p in RATES)
    assert together + alone <= CHANCE_MAX


@pytest.mark.parametrize("versions", [1, 2, 4, 7, 15])
def test_no_choice_of_failing_positions_catches_a_shuffled_version_more_often_than_stated(versions):
    runs = plan_shuffled(versions)
    assert runs <= VARIANT_REPEATS_MAX
    orders = factorial((versions + 1) * runs)
    for caught in range(1, versions + 1):
        # The lucky orders have the runs of this version and of some others at the failing positions.
        lucky = comb(versions - 1, caught - 1) * factorial(caught * runs)
        assert lucky * factorial((versions + 1 - caught) * runs) / orders <= CHANCE_MAX / 2
