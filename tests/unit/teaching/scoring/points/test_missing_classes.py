"""A missing class is named once."""

import pytest

from cluster.teaching.assignments.folder import read_assignment
from cluster.teaching.scoring.feedback import feedback
from cluster.teaching.scoring.model.submission import Student, Submission
from cluster.teaching.scoring.points.grades import Grade, Test
from cluster.teaching.scoring.points.missing_classes import MissingClasses
from cluster.teaching.scoring.points.rubric import Rubric
from tests.support.folders import made
from tests.support.teaching.grading_course import TESTS


def format_error(symbol, location="class Checks"):
    return (
        f"Checks.java:1: error: cannot find symbol\n  x\n  ^\n  symbol:   {symbol}\n  location: {location}\n"
    )


@pytest.fixture
def create_grade(tmp_path):
    made(tmp_path, **{"Checks.java": TESTS})
    rubric = Rubric(read_assignment(tmp_path), ())
    return lambda text, tests=(): Grade(Submission(Student("ann"), ()), 0, 2, tests, text, rubric=rubric)


@pytest.mark.parametrize(
    ("text", "names"),
    [
        (format_error("class Bank") + format_error("variable Bank") + "2 errors\n", ["Bank"]),
        (format_error("class Cart", "package shop"), ["Cart"]),
        ("Checks.java:1: error: package Bank does not exist\n  Bank.accounts.clear();\n", ["Bank"]),
        ("Checks.java:1: error: package shop.Cart.Item does not exist\n", ["Cart"]),
        ("Checks.java:1: error: package org.example does not exist\n", []),
        (format_error("class Kind", "class Bank"), []),
        (format_error("variable LIMIT"), []),
        (format_error("method pay(int)", "variable bank of type Bank"), []),
        ("Bank.java:1: error: class, interface, enum, or record expected\n" + format_error("class Bank"), []),
    ],
)
def test_only_a_class_that_the_submission_does_not_declare_is_missing(create_grade, text, names):
    assert MissingClasses(create_grade(text)).names == names


def test_feedback_names_a_missing_class_once(create_grade):
    message = (
        "does not compile: Checks.java:1: cannot find symbol, symbol: class Bank, location: class Checks"
    )
    tests = [Test(name, name, "compile_error", 0, 1, "Checks", message) for name in ("pays", "owes")]
    assert feedback(create_grade(format_error("class Bank") * 2, tests), "Task").splitlines()[2:] == [
        "",
        "The class Bank is missing: check its name and package. 2 of 2 tests cannot run.",
    ]
