"""Which of the teacher's classes strict tests share with a submission."""

import attrs
import pytest

from cluster.api.schemas import UnitTestsAsked
from cluster.errors import ConfigError
from cluster.teaching.assignments.folder import read_assignment
from cluster.teaching.assignments.steps.strict_settings import propose_settings
from cluster.teaching.scoring.model.submission import Contents
from cluster.teaching.scoring.parts.faulty.verification import _assemble
from cluster.teaching.scoring.points.helper_classes import (
    describe_helpers,
    list_unit_helpers,
    list_unnamed_programs,
    list_untrusted,
)
from cluster.teaching.scoring.points.protection import create_policy
from cluster.teaching.scoring.points.rubric import Rubric, build_items
from cluster.teaching.scoring.tasks.exposure import describe_exposure
from cluster.teaching.scoring.tasks.visible_part import find_visible_part
from tests.support.grading_files import made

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
    ("solution", "suggested"),
    [
        ('class Calc { Money sum; String text = "Rows"; }', "Coin, Money"),
        ("class Calc { Money money; Calc next; class Rows { } }", "Coin, Money"),
        ("import other.Rows; class Calc { Money money; Rows rows; }", "Coin, Money"),
        ("import ref.*; class Calc { Calc next; Tool tool; }", "ref.Tool"),
        ("import static ref.Tool.*; class Calc { }", "ref.Tool"),
        ("class Calc { int n = ref.Calc.get(); }", "ref.Calc"),
    ],
)
def test_error_suggests_the_classes_that_the_solution_uses_and_no_namesake(tmp_path, solution, suggested):
    made(tmp_path, **{f"ref/{name}.java": f"package ref; class {name} {{ }}" for name in ("Calc", "Tool")})
    assignment = read(tmp_path, STRICT + "provided_files: [ref]")
    assert list_untrusted(assignment, [solution, FILES["Money.java"]]) == suggested.split(", ")


def test_trusted_package_with_a_class_of_the_assignment_is_refused(tmp_path):
    made(tmp_path, **{"ref/Oracle.java": "package ref; class Oracle { }"})
    with pytest.raises(ConfigError, match="name each class"):
        create_policy(read(tmp_path, STRICT + "trusted: [Money, ref]"), [SOLUTION])


def test_strict_tests_without_a_solution_are_refused(tmp_path):
    with pytest.raises(ConfigError, match="need a solution"):
        create_policy(read(tmp_path, STRICT), ())


@pytest.mark.parametrize(
    ("settings", "warnings"),
    [
        ("", []),
        (
            "protected: true",
            ["A submission can call the tests' helpers in Rows.java, and change their fields"],
        ),
        (TRUSTING, ["Strict tests refuse a submission that uses Rows"]),
        (STRICT + "trusted: [Coin, Money, Rows]", []),
    ],
)
def test_warning_names_the_helpers_of_protected_tests(tmp_path, settings, warnings):
    found = describe_helpers(read(tmp_path, settings), [SOLUTION])
    assert [each.partition(":")[0] for each in found] == warnings


@pytest.mark.parametrize(
    ("name", "trusted"), [("Rows", ["Coin", "Money"]), ("Calc", ["Calc", "Coin", "Money"])]
)
def test_request_trusts_a_students_class_only_among_the_tests_files(tmp_path, name, trusted):
    policy = create_policy(read(tmp_path, TRUSTING), [SOLUTION, FILES["Rows.java"]])
    assert [*policy.apply(UnitTestsAsked(files={f"{name}.java": f"class {name} {{ }}"})).trusted] == trusted


def test_input_output_tests_get_a_helper_only_if_they_need_it(tmp_path):
    made(tmp_path, **{"App.java": "class App { Rows rows; public static void main(String[] all) { } }"})
    settings = TRUSTING + "tests: [{name: one, expected: '1'}]\n"
    assert list_unnamed_programs(read(tmp_path, settings)) == ["App"]
    assert list_unit_helpers(read(tmp_path, settings + "main_class: App")) == set()
    assert list_unit_helpers(read(tmp_path, settings + "main_class: Calc")) == {"App.java", "Rows.java"}


def test_students_tests_get_no_helper_even_from_a_copy_in_the_solution(tmp_path):
    rubric = Rubric(read(tmp_path, TRUSTING + "provided_files: [Rows.java]"), ())
    solution = Contents({"Calc.java": SOLUTION, "Rows.java": FILES["Rows.java"]}, {}, ())
    assert set(_assemble(rubric, solution).sources) == {"Calc.java", "Coin.java", "Money.java"}


@pytest.mark.parametrize(
    "box", ["class Box { } class Oracle { }", "class Box extends Rows { }", "class Box { int n = Rows.N; }"]
)
def test_trusted_class_that_needs_a_helper_is_refused(tmp_path, box):
    made(tmp_path, **{"Box.java": box})
    with pytest.raises(ConfigError, match=r"trusted: \[Box, Coin, Money, (Oracle|Rows)\]"):
        propose_settings(read(tmp_path, STRICT + "trusted: [Box, Coin, Money]")).require()


@pytest.mark.parametrize(("rest", "count"), [("extends Calc { }", 1), ("{ List<? extends Calc> all; }", 0)])
def test_helper_that_extends_a_students_class_gets_a_warning(tmp_path, rest, count):
    made(tmp_path, **{"Oracle.java": f"class Oracle {rest}"})
    warnings = describe_helpers(read(tmp_path, TRUSTING), [SOLUTION])
    assert sum(each.startswith("A class in Oracle.java extends") for each in warnings) == count


@pytest.mark.parametrize(("trusted", "withheld"), [("Money", {"Rows.java"}), ("Money, Rows", set())])
def test_trusted_class_that_only_hidden_tests_use_is_not_withheld(tmp_path, trusted, withheld):
    assignment = read(tmp_path, f"{STRICT}trusted: [{trusted}]\nhidden: [CalcTest]")
    items = build_items(assignment, None, is_solution=False)
    assert find_visible_part(assignment, items).withheld == withheld


@pytest.mark.parametrize(("settings", "count"), [("", 0), ("provided_files: [Rows.java]", 1)])
def test_exercise_that_shows_a_helper_gets_a_warning(tmp_path, settings, count):
    assignment = attrs.evolve(read(tmp_path, TRUSTING + settings), shown=())
    warnings = describe_exposure(Rubric(assignment, ()))
    assert sum("copy the tests' helpers in Rows.java:" in each for each in warnings) == count
