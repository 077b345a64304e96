"""Which lines of the tests the compiler's messages may quote."""

import pytest

from cluster.teaching.assignments.folder import read_assignment
from cluster.teaching.scoring.points.rubric import Rubric, build_items
from cluster.teaching.scoring.points.scorer import hide_excerpts
from tests.support.folders import made

TESTS = """import org.junit.jupiter.api.*; class CalcTest {
  static { TABLE.put(new Num(11), 121); }
  @Test void shown() {
    new Num(7); }
  Num expected = new Num(12);
  @Test void secret() { } }"""


@pytest.mark.parametrize(
    ("settings", "place", "is_quoted"),
    [
        ("hidden: [secret]", "CalcTest.java:2", False),
        ("hidden: [secret]", "CalcTest.java:4", True),
        ("hidden: [secret]", "CalcTest.java:5", False),
        ("hidden: [secret]", "Calc.java:2", True),
        ("", "CalcTest.java:2", True),
    ],
)
def test_message_quotes_a_line_unless_hidden_tests_may_own_it(tmp_path, settings, place, is_quoted):
    assignment = read_assignment(made(tmp_path, **{"CalcTest.java": TESTS, "assignment.yml": settings}))
    rubric = Rubric(assignment, build_items(assignment, None, is_solution=False))
    head, excerpt, rest = f"{place}: error: cannot find symbol\n", "  code\n  ^\n", "  symbol: class Num\n"
    assert hide_excerpts(head + excerpt + rest, rubric) == head + excerpt * is_quoted + rest
    assert hide_excerpts(f"{head}  cut\n1 error\n", rubric) == head + "  cut\n" * is_quoted + "1 error\n"
