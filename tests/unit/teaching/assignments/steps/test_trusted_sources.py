"""The warning of the teacher's sources that reflect for a protected submission."""

import pytest

from cluster.teaching.assignments.folder import read_assignment
from cluster.teaching.assignments.steps.trusted_sources import describe_reflecting_sources
from cluster.teaching.scoring.points.protection import Policy
from cluster.teaching.scoring.points.rubric import Rubric
from tests.support.grading_files import made

TEST = """import org.junit.jupiter.api.*;
class CalcTest { @Test void t() { Calc.class.getDeclaredFields(); Dump.of(new Calc()); } }"""


@pytest.mark.parametrize(
    ("body", "protected", "is_named"),
    [
        ("o.getClass().getDeclaredFields();", True, True),
        ("new java.io.ObjectOutputStream(null);", True, True),
        ("o.getClass().getDeclaredFields();", False, False),
        ('java.lang.reflect.Array.getLength("setAccessible"); /* Class.forName */', True, False),
    ],
)
def test_starter_code_that_reflects_is_named_if_tests_are_protected(body, protected, is_named, tmp_path):
    files = {
        "CalcTest.java": TEST,
        "Dump.java": f"class Dump {{ static void of(Object o) {{ {body} }} }}",
        "assignment.yml": "student_files: [Dump.java]",
    }
    rubric = Rubric(read_assignment(made(tmp_path, **files)), (), policy=Policy(protected))
    warnings = list(describe_reflecting_sources(rubric))
    assert [each.startswith("Protected tests trust Dump.java,") for each in warnings] == (
        [True] if is_named else []
    )


@pytest.mark.parametrize(
    ("argument", "trusted", "count"), [("out", "Dump", 1), ("", "Dump", 0), ("out", "A", 0)]
)
def test_trusted_class_that_shows_a_stack_trace_is_named_if_tests_are_strict(
    argument, trusted, count, tmp_path
):
    files = {
        "CalcTest.java": TEST,
        "Dump.java": f"class Dump {{ static void of(Error e) {{ e.printStackTrace({argument}); }} }}",
        "assignment.yml": "provided_files: [Dump.java]",
    }
    policy = Policy(True, frozenset([trusted]), is_strict=True)
    warnings = describe_reflecting_sources(
        Rubric(read_assignment(made(tmp_path, **files)), (), policy=policy)
    )
    assert [each.partition(",")[0] for each in warnings] == ["Strict tests trust Dump.java"] * count
