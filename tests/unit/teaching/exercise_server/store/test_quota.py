"""The quota for exercises and its reserve, in both engines."""

import pytest

from cluster.config import GatewaySettings
from cluster.teaching.api.exercises import Rules
from cluster.teaching.exercise_server.store import exercises
from cluster.teaching.exercise_server.store.exercises import OVERHEAD, ExerciseRecord, VersionRecord
from cluster.teaching.exercise_server.store.quota import Space, has_room, list_quota_warnings


@pytest.fixture
def engine(jobs):
    with jobs.transaction():
        jobs.engine.settings = GatewaySettings(exercises_bytes=1_000_000)
        yield jobs.engine


def fill(engine, tenant, size):
    assert exercises.add_version(
        engine, ExerciseRecord(tenant, tenant, "e", VersionRecord(1, "E", 1.0, True), Rules()), b""
    )
    exercises.charge(engine.execute, tenant, size - OVERHEAD)


def test_students_have_a_quarter_beyond_the_limit_for_exercises(engine):
    fill(engine, "ann", 400_000)
    assert [has_room(engine, "ann", size) for size in (100_000, 100_001)] == [True, False]
    assert [has_room(engine, "ann", size, with_reserve=True) for size in (225_000, 225_001)] == [True, False]


def test_a_large_tenant_is_warned_from_80_percent_and_a_small_one_is_not(engine):
    assert Space(engine).measure_highest_share() == 0
    fill(engine, "ann", 395_000)
    assert list_quota_warnings(engine, "ann") == ()
    fill(engine, "bob", 10_000)
    assert "80% full: delete old courses" in list_quota_warnings(engine, "ann")[0]
    assert list_quota_warnings(engine, "bob") == ()
    assert Space(engine).measure_highest_share() == 0.8


def test_many_small_tenants_are_warned_when_they_fill_the_quota_together(engine):
    for tenant in range(20):
        fill(engine, str(tenant), 40_000)
    assert "84% full" in list_quota_warnings(engine, "0")[0]
