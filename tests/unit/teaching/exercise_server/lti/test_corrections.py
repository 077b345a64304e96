"""A platform has the gateway's grade, unless a person has changed it there."""

import pytest

from twisted.internet.defer import succeed

from tests.support.network.lti_platform import RESULT_SCOPE, LearningPlatform
from tests.support.teaching.exam_world import PARTS, mark, publish_exam, release
from tests.support.teaching.gradebook_world import GradebookWorld
from tests.support.teaching.lti_vendors import Canvas, Moodle, OpenEdx, Sakai
from tests.support.teaching.lti_world import LtiWorld


class World(LtiWorld):
    def __init__(self, vendor=LearningPlatform, **rules):
        super().__init__(vendor=vendor, **rules)
        self.credential = self.admit()

    def deliver(self, *points):
        for each in points:
            self.earn(self.credential, each)
            self.wait(4)

    def correct(self, points):
        self.platform.grade_by_hand(self.id, "u1", points)
        self.wait(2)

    def set_points(self, points):
        assert self.call("PATCH", f"{self.path}/students/3", "ann", {"points": points})[0] == 200
        self.wait(4)

    def observe(self):
        """Return the platform's points, and the state of the delivery that the teacher sees."""
        students = self.call("GET", f"{self.path}/students", "ann")[1]["students"]
        (student,) = (each for each in students if each["id"] == "u1")
        return self.platform.grades(self.id).get("u1"), student["delivery"]


def test_the_next_attempt_leaves_a_teachers_points_alone_and_the_teacher_sees_them():
    world = World()
    world.deliver(0)
    world.correct(2)
    world.deliver(1)
    assert world.observe() == (2, "failed")
    assert "100 of 100" in world.list_undelivered()["u1"]
    assert world.gateway.exercises.monitor.backlog.grades == 0, "no alert wakes the operator"


@pytest.mark.exhaustive
@pytest.mark.parametrize("vendor", [Moodle, Canvas, Sakai, OpenEdx])
@pytest.mark.parametrize(("delivered", "correction"), [((), 1.5), ((0,), 1.5), ((0, 1), 0)])
def test_a_correction_stays_until_the_teacher_takes_it_back(vendor, delivered, correction):
    world = World(vendor)
    world.deliver(*delivered)
    world.correct(correction)
    world.deliver(2)
    assert world.observe() == (correction, "failed")
    world.correct(None)
    world.wait(10)
    assert world.observe() == (2, "delivered")


@pytest.mark.exhaustive
@pytest.mark.parametrize("vendor", [Moodle, Canvas, Sakai, OpenEdx])
def test_each_score_follows_a_read_and_replaces_the_tools_own_also_with_zero(vendor):
    world = World(vendor, counts="last")
    world.deliver(1, 2, 0)
    methods = [method for method, url in world.platform.requests if "/items/" in url]
    assert (methods, world.observe()) == (["GET", "POST"] * 3, (0, "delivered"))


@pytest.mark.exhaustive
@pytest.mark.parametrize("points", [1, 0.5])
def test_manual_points_replace_a_correction_even_if_they_equal_the_grade(points):
    world = World(Canvas)
    world.deliver(1)
    world.correct(2)
    world.set_points(points)
    assert world.observe() == (points, "delivered")


@pytest.mark.exhaustive
def test_removing_manual_points_leaves_a_correction_alone():
    world = World(Canvas)
    world.deliver(1)
    world.set_points(0.5)
    world.correct(2)
    world.set_points(None)
    assert world.observe() == (2, "failed")


@pytest.mark.exhaustive
def test_manual_points_that_an_override_hides_do_not_count_as_delivered():
    world = World(Moodle)
    world.deliver(1)
    world.correct(2)
    world.set_points(0.5)
    assert world.observe() == (2, "failed")
    world.correct(None)
    world.wait(10)
    assert world.observe() == (0.5, "delivered")


@pytest.mark.exhaustive
@pytest.mark.parametrize("status", [None, 404, 405, 501])
def test_grades_arrive_at_a_platform_that_does_not_let_the_tool_read(status):
    world = World()
    if status:
        world.gateway.call_platform = lambda *request: succeed(
            (status, b"") if "/results" in request[1] else world.platform.handle(*request)
        )
    else:
        world.platform.scopes.remove(RESULT_SCOPE)
    world.deliver(1, 2)
    assert world.observe() == (2, "delivered")


@pytest.mark.exhaustive
def test_neither_marks_nor_sealing_the_results_again_replace_a_correction():
    world = GradebookWorld()
    publish_exam(world, manual=PARTS, sealed=True, rules={"deadline": world.format_time(10)})
    student = world.admit()
    world.solve(student, "v3=4")
    mark(world, student, points=PARTS)
    world.wait(20)
    release(world)
    assert world.read_platform() == {"u1": 10}
    world.platform.grade_by_hand(world.id, "u1", 1)
    world.wait(2)
    mark(world, student, points={"Design": 3})
    assert world.read_platform() == {"u1": 1}
    world.ask("PATCH", "", {"release": None})
    assert world.read_platform() == {"u1": 1}
