"""Which of the teacher's classes strict tests share with a submission."""

import pytest

from cluster.assessment.scoring.helper_classes import describe_helpers, list_unit_helpers
from cluster.assessment.scoring.protection import create_policy
from cluster.errors import ConfigError
from cluster.grading.assignment import read_assignment
from tests.support.grading_files import made

SOLUTION = 'class Calc { Money sum; String text = "Rows"; }'
FILES = {
    "CalcTest.java": "class CalcTest { Calc c; Rows r; Coin o; Inline i; @Test void a() {} } class Inline {}",
    "Rows.java": "class Rows { }",
    "Money.java": "class Money { Coin coin; }",
    "Coin.java": "class Coin { }",
    "Optional.java": "class Optional { }",
    "solution/Calc.java": SOLUTION,
}
STRICT = "protected: true\nstrict: true\n"


def read(folder, settings):
    return read_assignment(made(folder, **FILES, **{"assignment.yml": settings}))


def test_submission_may_use_what_the_solution_reaches_and_what_no_test_uses(tmp_path):
    assignment = read(tmp_path, STRICT)
    shared = create_policy(assignment, [SOLUTION, FILES["Rows.java"]]).shared
    assert shared == {"Calc", "Money", "Coin", "Optional"}
    assert list_unit_helpers(assignment, shared) == {"Rows.java"}


@pytest.mark.parametrize(
    ("settings", "warnings"),
    [
        ("", []),
        ("protected: true", ["A submission can call the tests' helpers in Rows.java"]),
        (STRICT, ["Strict tests refuse a submission that uses Rows"]),
        (STRICT + "trusted: [Rows]", []),
    ],
)
def test_warning_names_the_helpers_of_protected_tests(tmp_path, settings, warnings):
    found = describe_helpers(read(tmp_path, settings), [SOLUTION])
    assert [each.partition(",")[0] for each in found] == warnings


def test_strict_tests_without_a_solution_are_refused(tmp_path):
    with pytest.raises(ConfigError, match="need a solution"):
        create_policy(read(tmp_path, STRICT), ())
