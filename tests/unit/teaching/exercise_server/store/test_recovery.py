"""The store works again after an error in any transaction of an exercise."""

import pytest

from tests.support.store.faults import check_recovery, store_fixture  # noqa: F401 (fixture)
from tests.support.teaching.exercise_transactions import LIFE_OF_AN_EXERCISE


@pytest.mark.exhaustive
def test_store_recovers_from_an_error_in_each_of_the_first_executions_of_each_transaction(store):
    check_recovery(store, LIFE_OF_AN_EXERCISE)
