"""A regrade with another maximum, and higher points that a regrade did not keep."""

import pytest

from cluster.teaching.api.exercises import Score
from cluster.teaching.scoring.gradebook.grades import compare_grades
from tests.support.store.postgres_store import gateway_fixture, server_fixture  # noqa: F401 (fixtures)
from tests.support.teaching.gradebook_world import world_fixture  # noqa: F401 (a fixture)


@pytest.mark.parametrize(
    ("before", "after", "effect"),
    [
        (Score(8.33, 10), Score(16.67, 20), "new maximum"),
        (Score(8.33, 10), Score(16.7, 20), "gains"),
        (Score(8.33, 10), Score(8.32, 10), "loses"),
        (Score(8.33, 10), Score(8.33, 10), "none"),
        (None, Score(0, 10), "gains"),
    ],
)
def test_rounding_between_two_maximums_is_no_gain(before, after, effect):
    assert compare_grades(before, after) == effect


def test_regrade_scales_manual_points_also_without_an_attempt(world):
    world.solve(world.first, "v2=1 v3=1")
    for credential in (world.first, world.second):
        world.adjust(credential, points=3)
    world.publish(8)
    world.ask("POST", "/regrade")
    world.work()
    assert [each["after"]["points"] for each in world.ask("GET", "/regrade")["students"]] == [6, 6]
    world.regrade()
    assert world.list_points() == {"s1": 6, "s2": 6}
    assert world.view(world.second)["history"][-1]["cause"] == "regrade"


def test_higher_points_can_be_restored_after_a_regrade(world):
    world.solve(world.admit(), "v2=3 v3=2")
    world.solve(world.first, "v2=1 v3=8")
    world.publish(8)
    world.regrade()
    (restorable,) = world.ask("GET", "/regrade")["restorable"]
    assert restorable["after_kept"]["points"] == 6
    assert world.ask("PATCH", "/regrade", {"version": 3, "restore_higher": True})["restorable"] == []
    assert world.list_points() == {"s1": 8, "s2": None, "u1": 6}
    assert world.read_platform() == {"u1": 6}
