"""An extension never shortens a deadline, and nobody overwrites another grader unknowingly."""

import pytest

from tests.support.store.postgres_store import gateway_fixture, server_fixture  # noqa: F401 (fixtures)
from tests.support.teaching.gradebook_world import DAY, world_fixture  # noqa: F401 (a fixture)


@pytest.mark.parametrize("is_from_0_5_0", [False, True])
def test_extension_gives_way_to_a_later_deadline_of_the_class(world, is_from_0_5_0):
    world.ask("PATCH", "", {"deadline": world.format_time(-2 * DAY)})
    extended = world.adjust(world.first, deadline=world.format_time(-DAY))["rules"]["deadline"]
    if is_from_0_5_0:
        stored = f'{{"deadline": "{extended}"}}'.encode()
        world.query(
            "UPDATE exercises SET size = size + ? - (SELECT length(adjustments) FROM students WHERE id = 1)",
            len(stored),
        )
        world.query("UPDATE students SET adjustments = ? WHERE id = 1", stored)
    for deadline in (world.format_time(DAY), None):
        assert (
            "The extension of 1 student gives way"
            in world.ask("PATCH", "", {"deadline": deadline})["warnings"][0]
        )
        assert world.view(world.first)["refusal"] == ""
    world.ask("PATCH", "", {"deadline": world.format_time(-2 * DAY)})
    assert world.view(world.first)["rules"]["deadline"] == extended


def test_own_deadline_becomes_an_extension_once_the_class_has_an_earlier_one(world):
    world.adjust(world.first, deadline=world.format_time(-DAY))
    for seconds in (-2 * DAY, DAY):
        world.ask("PATCH", "", {"deadline": world.format_time(seconds)})
    assert world.view(world.first)["refusal"] == ""


def test_earlier_deadline_restricts_a_student_unless_it_is_sent_as_an_extension(world):
    world.ask("PATCH", "", {"deadline": world.format_time(DAY)})
    details = world.adjust(world.first, deadline=world.format_time(-DAY), is_extension=True)
    assert "has no effect" in details["warnings"][0]
    assert world.view(world.first)["refusal"] == ""
    assert (
        "before that of the class"
        in world.adjust(world.first, deadline=world.format_time(-DAY))["warnings"][1]
    )
    assert world.hand_in(world.first, "v2=4") == 403


def test_change_is_refused_if_an_expected_value_has_changed(world):
    seen = {"points": None, "comment": ""}
    for _retry in range(2):
        world.adjust(world.first, points=3, comment="Good", expected=seen)
    status, problem = world.call("PATCH", f"{world.path}/students/1", "ann", {"points": 1, "expected": seen})
    assert status == 409
    assert 'points: 3; comment: "Good"' in problem["detail"]
    assert world.list_points()["s1"] == 3
