"""The shares of unit tests whose invocations or assumptions count."""

import attrs
import msgspec
import pytest

from cluster.teaching.assignments.folder import read_assignment
from cluster.teaching.scoring.model.scheme import Criterion, Scheme, Selection
from cluster.teaching.scoring.points.responses import ProgramOutcome, UnitResult
from cluster.teaching.scoring.points.rubric import Rubric, build_items
from cluster.teaching.scoring.points.verdicts import score_units
from cluster.teaching.scoring.points.weights import check_weights
from tests.support.folders import made

TEST = 'class Checks { @ParameterizedTest @Tag("points=2") void pays(int sum) { } }'
PRAIRIELEARN = {"Checks.java": f'@Tag("maxpoints=8") {TEST}'}


def run(verdict, invocations, passed=0):
    result = UnitResult("Checks", "pays(int)", verdict, tags=("points=2",))
    result = msgspec.structs.replace(result, invocations=invocations, invocations_passed=passed)
    return ProgramOutcome("ok", unit_tests=(result,))


def build(tmp_path, files, invocations=4, **fields):
    assignment = attrs.evolve(read_assignment(made(tmp_path, **files)), **fields)
    return Rubric(assignment, build_items(assignment, run("passed", invocations), is_solution=True))


@pytest.mark.parametrize(
    ("files", "result", "points"),
    [
        (PRAIRIELEARN, run("failed", 4, 3), (6, 8)),
        (PRAIRIELEARN, run("failed", 8, 7), (7, 8)),
        (PRAIRIELEARN, run("time_limit", 0), (0, 8)),
        (PRAIRIELEARN, run("failed", None), (None, 8)),
        ({"Checks.java": TEST, "assignment.yml": "points_per_invocation: true"}, run("failed", 4, 3), (6, 8)),
        (PRAIRIELEARN | {"assignment.yml": "points_per_invocation: false"}, run("failed", 4, 3), (0, 2)),
        ({"Checks.java": TEST}, run("failed", 4, 3), (0, 2)),
    ],
)
def test_each_invocation_earns_points_only_in_prairielearn_or_by_the_setting(tmp_path, files, result, points):
    (test,) = score_units(build(tmp_path, files), result, ()).tests
    assert (test.points, test.points_max) == points


@pytest.mark.parametrize(("invocations", "doubts"), [(4, 0), (0, 1)])
def test_points_that_differ_from_the_stated_maximum_are_a_doubt(tmp_path, invocations, doubts):
    assert len([*check_weights(build(tmp_path, PRAIRIELEARN, invocations))]) == doubts


TMC = "import fi.helsinki.cs.tmc.edutestutils.Points;"


@pytest.mark.parametrize(
    ("head", "settings"),
    [
        (f'{TMC} @Points("36.1")', {"groups": [{"tests": ["Checks.pays"], "points": 1}]}),
        (f'{TMC} @Points("36.1 36.2")', {}),
        ('@Points("36.1")', {}),
    ],
)
def test_single_labels_of_test_my_code_are_offered_as_groups(tmp_path, head, settings):
    (doubt,) = check_weights(build(tmp_path, {"Checks.java": f"{head} {TEST}"}))
    assert doubt.answers[0].settings == settings


@pytest.mark.parametrize(
    ("scheme", "share"), [(None, 0), (Scheme("", (Criterion("", 5, (Selection(),)),)), 1)]
)
def test_a_failed_assumption_costs_no_points_only_in_a_command_of_classroom(tmp_path, scheme, share):
    (test,) = score_units(build(tmp_path, {"Checks.java": TEST}, scheme=scheme), run("aborted", 4), ()).tests
    assert test.share == share
