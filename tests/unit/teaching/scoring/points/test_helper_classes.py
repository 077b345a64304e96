"""The tests' helpers, which neither a submission nor an unrelated job gets."""

import pytest

from cluster.api.schemas import UnitTestsAsked
from cluster.teaching.assignments.folder import read_assignment
from cluster.teaching.scoring.model.submission import Contents
from cluster.teaching.scoring.parts.faulty.verification import _assemble
from cluster.teaching.scoring.points.helper_classes import (
    list_unit_helpers,
)
from cluster.teaching.scoring.points.protection import create_policy
from cluster.teaching.scoring.points.rubric import Rubric, build_items
from cluster.teaching.scoring.tasks.visible_part import find_visible_part
from tests.support.folders import made

SOLUTION = "class Calc { Money sum; }"
FILES = {
    "CalcTest.java": "class CalcTest { @org.junit.jupiter.api.Test void a() { Calc c; Rows r; Coin o; } }",
    "Rows.java": "class Rows { }",
    "Money.java": "class Money { Coin coin; }",
    "Coin.java": "class Coin { }",
    "solution/Calc.java": SOLUTION,
}
STRICT = "protected: true\nstrict: true\n"
TRUSTING = STRICT + "trusted: [Coin, Money]\n"


def read(folder, settings):
    return read_assignment(made(folder, **FILES, **{"assignment.yml": settings}))


@pytest.mark.parametrize(
    ("name", "trusted"), [("Rows", ["Coin", "Money"]), ("Calc", ["Calc", "Coin", "Money"])]
)
def test_request_trusts_a_students_class_only_among_the_tests_files(tmp_path, name, trusted):
    policy = create_policy(read(tmp_path, TRUSTING), [SOLUTION, FILES["Rows.java"]])
    assert [*policy.apply(UnitTestsAsked(files={f"{name}.java": f"class {name} {{ }}"})).trusted] == trusted


def test_input_output_tests_get_a_helper_only_if_they_need_it(tmp_path):
    made(tmp_path, **{"App.java": "class App { Rows rows; public static void main(String[] all) { } }"})
    settings = TRUSTING + "tests: [{name: one, expected: '1'}]\n"
    assert list_unit_helpers(read(tmp_path, settings + "main_class: App")) == set()
    assert list_unit_helpers(read(tmp_path, settings + "main_class: Calc")) == {"App.java", "Rows.java"}


def test_students_tests_get_no_helper_even_from_a_copy_in_the_solution(tmp_path):
    rubric = Rubric(read(tmp_path, TRUSTING + "provided_files: [Rows.java]"), ())
    solution = Contents({"Calc.java": SOLUTION, "Rows.java": FILES["Rows.java"]}, {}, ())
    assert set(_assemble(rubric, solution).sources) == {"Calc.java", "Coin.java", "Money.java"}


@pytest.mark.parametrize(("trusted", "withheld"), [("Money", {"Rows.java"}), ("Money, Rows", set())])
def test_trusted_class_that_only_hidden_tests_use_is_not_withheld(tmp_path, trusted, withheld):
    assignment = read(tmp_path, f"{STRICT}trusted: [{trusted}]\nhidden: [CalcTest]")
    items = build_items(assignment, None, is_solution=False)
    assert find_visible_part(assignment, items).withheld == withheld
