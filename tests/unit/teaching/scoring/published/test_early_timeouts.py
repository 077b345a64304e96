"""A student learns no more of a timeout while grading goes on than from the result."""

import attrs
import pytest

from cluster.api.schemas import RunRequest
from cluster.api.schemas import TestInput as Input
from cluster.teaching.scoring.model.settings import Settings
from cluster.teaching.scoring.points.rubric import Item
from cluster.teaching.scoring.points.rubric import TestId as UnitId
from cluster.teaching.scoring.published.grader import disclose_timeout
from cluster.teaching.scoring.tasks.task import Task, TaskKind
from cluster.wire.jobs import TimedOutTest
from tests.support.teaching.exercise_world import build_version

CASES = build_version().rubric
UNIT = Item("pays", "pays", (), 1, unit=UnitId("BankTest", "pays", 0, 0))
UNITS = attrs.evolve(CASES, items=(UNIT, *CASES.items))
HIDDEN_UNITS = attrs.evolve(CASES, items=(attrs.evolve(UNIT, hidden=True), *UNITS.items))
STOPPING = attrs.evolve(CASES, assignment=attrs.evolve(CASES.assignment, settings=Settings(stop=True)))

OTHER = Task(RunRequest(), "", {})
OF_CASES = attrs.evolve(OTHER, tests=(Input(),))
ALL = attrs.evolve(OTHER, kind=TaskKind.ALL_UNIT_TESTS)
VISIBLE = attrs.evolve(OTHER, kind=TaskKind.VISIBLE_UNIT_TESTS)


@pytest.mark.parametrize(
    ("rubric", "task", "name", "location"),
    [
        (CASES, OF_CASES, "shown", "Main.java:3"),
        (CASES, OF_CASES, "secret", ""),
        (CASES, OF_CASES, "unknown", ""),
        (UNITS, ALL, "pays()", "Main.java:3"),
        (HIDDEN_UNITS, ALL, "pays()", ""),
        (HIDDEN_UNITS, VISIBLE, "pays()", "Main.java:3"),
        (HIDDEN_UNITS, OF_CASES, "shown", ""),
        (STOPPING, OF_CASES, "shown", None),
        (CASES, attrs.evolve(OF_CASES, request=RunRequest(stop="first_failure")), "shown", None),
        (UNITS, OTHER, "catchesAFaultyVersion()", None),
    ],
)
def test_only_a_visible_test_in_a_job_without_secrets_has_a_location(rubric, task, name, location):
    timeout = TimedOutTest(name, stack="\tat Main.main(Main.java:3)\n")
    assert disclose_timeout(rubric, ["src/Main.java"], task, timeout) == location
