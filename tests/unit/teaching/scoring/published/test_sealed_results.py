"""A student's results of a sealed exercise come only from the job of the visible unit tests."""

import attrs
import pytest

from cluster.errors import ConfigError
from cluster.teaching.assignments.folder import read_assignment
from cluster.teaching.scoring.model.assignment import Environment
from cluster.teaching.scoring.model.settings import JavaSettings, read_settings
from cluster.teaching.scoring.model.submission import Student, Submission
from cluster.teaching.scoring.points.responses import Compilation, ProgramOutcome, UnitResult
from cluster.teaching.scoring.points.rubric import Rubric, build_items
from cluster.teaching.scoring.points.scorer import grade_submission, score_unsealed
from cluster.teaching.scoring.published.results import Stage, describe_stages
from cluster.teaching.scoring.published.version import create_version, encode_version
from tests.support.folders import made
from tests.support.teaching.grading_course import TESTS

ENVIRONMENT = Environment(JavaSettings(), "", 100)
SEALED = "hidden: [owes]\nsealed: true\n"


def publish(folder, settings):
    assignment = read_assignment(made(folder, **{"Checks.java": TESTS, "assignment.yml": settings}))
    assignment = assignment.as_exercise()
    items = build_items(assignment, None, is_solution=False)
    return create_version(
        Rubric(assignment, items, environment=ENVIRONMENT, may_omit_visible_job=True), 2, ""
    )


def create_result(**verdicts):
    tests = (UnitResult("Checks", f"{name}()", each, message=each) for name, each in verdicts.items())
    return ProgramOutcome("ok", compilation=Compilation(), unit_tests=tuple(tests))


@pytest.mark.parametrize("more", ["", "groups: [{tests: '*', points: 5}]"])
def test_a_sealed_test_that_breaks_a_visible_one_changes_nothing_before_the_release(tmp_path, more):
    rubric = publish(tmp_path, SEALED + more).rubric
    submission = Submission(Student(""), ())
    seen = []
    for whole in (
        create_result(pays="passed", owes="passed"),
        create_result(pays="failed", owes="error"),
        ProgramOutcome("time_limit", "in owes"),
    ):
        results = [whole, create_result(pays="passed")]
        grade = grade_submission(rubric, ENVIRONMENT, submission, (), results)
        seen.append(
            describe_stages(attrs.evolve(grade, unsealed=score_unsealed(rubric, submission, (), results)))
        )
    first, *others = (stages[Stage.SEALED] for stages in seen)
    assert (others, rubric.may_omit_visible_job) == ([first, first], False)
    assert ([(each.name, each.passed) for each in first.tests], first.groups) == ([("pays", True)], ())
    assert [stages[Stage.RELEASED].points > 0 for stages in seen] == [True, not more, not more]


def test_a_seal_needs_hidden_tests_and_other_versions_stay_readable_for_the_last_release(tmp_path):
    with pytest.raises(ConfigError, match="name them under `hidden`"):
        publish(tmp_path / "a", "sealed: true")
    encoded = encode_version(publish(tmp_path / "b", "hidden: [owes]"))
    assert (b"manual" in encoded, b"seal" in encoded) == (False, False)


@pytest.mark.parametrize(
    ("text", "reason"),
    [
        ("manual: {Design: 0}", "more than 0 points"),
        ("manual: {'': 1}", "1 to 60 characters"),
        ("manual: {Design: 30}\nout_of: 10", "it includes the 30 points"),
    ],
)
def test_impossible_parts_are_refused(text, reason):
    with pytest.raises(ConfigError, match=reason):
        read_settings(text.encode())
