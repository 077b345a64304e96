"""Which of the teacher's classes strict tests share with a submission."""

import pytest

from cluster.api.schemas import UnitTestsAsked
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
    "solution/Calc.java": SOLUTION,
}
STRICT = "protected: true\nstrict: true\n"


def read(folder, settings):
    return read_assignment(made(folder, **FILES, **{"assignment.yml": settings}))


def test_submission_may_use_what_the_solution_reaches(tmp_path):
    assignment = read(tmp_path, STRICT)
    shared = create_policy(assignment, [SOLUTION, FILES["Rows.java"]]).shared
    assert shared == {"Calc", "Money", "Coin"}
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


@pytest.mark.parametrize(
    ("solution", "shared"),
    [
        ("class Calc { Calc next; class Rows { } }", set()),
        ("import other.Rows; class Calc { Rows rows; }", set()),
        ("import ref.*; class Calc { Calc next; Tool tool; }", {"ref.Tool"}),
        ("import static ref.Tool.*; class Calc { }", {"ref.Tool"}),
        ("class Calc { int n = ref.Calc.get(); }", {"ref.Calc"}),
    ],
)
def test_namesake_of_a_class_that_the_solution_uses_is_not_shared(tmp_path, solution, shared):
    made(tmp_path, **{f"ref/{name}.java": f"package ref; class {name} {{ }}" for name in ("Calc", "Tool")})
    assignment = read(tmp_path, STRICT + "provided_files: [ref]")
    assert create_policy(assignment, [solution]).shared == {"Calc", *shared}


def test_request_trusts_only_the_shared_classes_among_its_tests_files(tmp_path):
    policy = create_policy(read(tmp_path, STRICT), [SOLUTION])
    tests = UnitTestsAsked(files={name: FILES[name] for name in ("Money.java", "Rows.java")})
    assert [*policy.apply(tests).trusted] == ["Money"]


def test_input_output_tests_get_a_helper_with_main_only_if_they_start_it(tmp_path):
    made(tmp_path, **{"App.java": "class App { Rows rows; public static void main(String[] all) { } }"})
    settings = STRICT + "tests: [{name: one, expected: '1'}]\n"
    with pytest.raises(ConfigError, match="set `main_class`"):
        create_policy(read(tmp_path, settings), [SOLUTION])
    for main, withheld in (("App", set()), ("Calc", {"App.java", "Rows.java"})):
        assignment = read(tmp_path, f"{settings}main_class: {main}")
        assert list_unit_helpers(assignment, create_policy(assignment, [SOLUTION]).shared) == withheld
