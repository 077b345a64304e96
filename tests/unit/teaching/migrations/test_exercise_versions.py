"""The rubric of a version that release 0.4.0 stored gets today's form."""

import attrs
import pytest

from cluster.teaching.assignments.folder import read_assignment
from cluster.teaching.migrations.exercise_versions import upgrade_rubric
from cluster.teaching.scoring.points.protection import Policy
from cluster.teaching.scoring.points.rubric import Rubric
from tests.support.folders import made
from tests.support.teaching.grading_course import TESTS


def build_rubric(folder, header="", is_protected=True, **policy):
    assignment = read_assignment(made(folder, **{"Checks.java": f"{header} {TESTS}"}))
    assignment = attrs.evolve(assignment, jars={"a.jar": b"my/shop/Bank.class other/Bank.class"})
    return Rubric(assignment, (), policy=Policy(is_protected, submitted=frozenset({"Bank"}), **policy))


@pytest.mark.parametrize("header", ["import my.shop.*;", "package my.shop;", "class A { my.shop.Bank a; }"])
def test_a_simple_name_still_replaces_the_class_of_a_jar(header, tmp_path):
    upgraded = upgrade_rubric(build_rubric(tmp_path, header))
    assert upgraded.policy.submitted == {"Bank", "my.shop.Bank"}
    assert upgrade_rubric(upgraded) is upgraded


@pytest.mark.parametrize("is_complete", [False, True])
@pytest.mark.parametrize("is_protected", [False, True])
def test_a_complete_policy_shows_that_a_solution_has_run(is_complete, is_protected, tmp_path):
    rubric = build_rubric(tmp_path, is_protected=is_protected, is_complete=is_complete)
    assert upgrade_rubric(rubric).is_from_solution == is_complete


def test_a_qualified_policy_gets_no_further_name(tmp_path):
    rubric = build_rubric(tmp_path, "import my.shop.*;", is_qualified=True)
    assert upgrade_rubric(rubric).policy.submitted == rubric.policy.submitted
