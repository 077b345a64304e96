"""Fixtures of all unit tests."""

import pytest

from tests.scheduling import HAS_TEACHING


@pytest.fixture(autouse=True)
def small_numbers(monkeypatch):
    """Number students and members from 1, so that a test can name them. `test_numbers.py` does without."""

    def count_on(execute, table):
        return execute(f"SELECT coalesce(max(id), 0) + 1 FROM {table}", ()).fetchone()[0]

    if HAS_TEACHING:
        monkeypatch.setattr("cluster.teaching.exercise_server.store.exercises.draw_numbers", count_on)
