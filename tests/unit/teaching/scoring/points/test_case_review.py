"""The final verdicts of calls."""

import pytest

from cluster.teaching.scoring.model.assignment import Call, Case
from cluster.teaching.scoring.model.settings import CompareSettings
from cluster.teaching.scoring.points.case_review import CaseReview
from cluster.teaching.scoring.points.responses import CaseResult


def judge(expected, output, compare=None, **fields):
    case = Case("call 1", expected=f"\n{expected}\n".encode(), call=Call("f()"))
    run = CaseResult("wrong_answer", message="the worker's", stdout=output, points=0, points_max=1, **fields)
    return CaseReview(compare or CompareSettings()).judge(case, run)


@pytest.mark.parametrize(
    ("expected", "found"),
    [
        ("returns [0.30000000000000004, 1.0E10]", "returns [0.3, 1.0000000000001E10]"),
        ("returns 0.0", "returns -1.2E-16"),
        ("returns 0.3f", "returns 0.30000004f"),
        ("returns 3.0", "returns 3"),
        ("returns NaN", "debugging\nreturns NaN"),
        ('throws IOException "a"', "throws IOException"),
    ],
)
def test_an_equal_outcome_earns_the_points(expected, found):
    run = judge(expected, f"\n{found}\n")
    assert run.verdict == "ok"
    assert run.points == 1


@pytest.mark.parametrize(
    ("expected", "found", "message"),
    [
        ('returns "0.3"', 'returns "0.30"', 'expected "0.3", got "0.30"'),
        ("returns [10000000000, 0.5]", "returns [10000000001, 0.5]", "expected [10000000000, 0.5], got"),
        ("returns 3", "returns 3.0000000001", "expected 3, got 3.0000000001"),
        ("returns 1.0", "returns NaN", "expected 1.0, got NaN"),
        ("returns [1]", "returns [1, 2]", "expected [1], got [1, 2]"),
        ("returns 1", 'throws ArithmeticException "/ by zero"', "but it threw ArithmeticException"),
        ("throws IOException", "returns 0", "expected IOException, but it returned 0"),
        (
            f'returns "{"a" * 200}b"',
            f'returns "{"a" * 200}c"',
            f'expected ...{"a" * 30}b", got ...{"a" * 30}c"',
        ),
    ],
)
def test_another_outcome_is_described(expected, found, message):
    run = judge(expected, f"\n{found}\n")
    assert run.verdict == "wrong_answer"
    assert message in run.message


def test_the_tolerances_of_compare_apply_only_to_fractions():
    compare = CompareSettings(absolute=2)
    assert judge("returns 1.0", "\nreturns 2.5\n", compare).verdict == "ok"
    assert judge("returns 1", "\nreturns 2\n", compare).verdict == "wrong_answer"


def test_a_truncated_output_keeps_the_verdict_of_the_worker():
    assert judge("returns 1", "\nreturns 1\n", stdout_truncated=True).message == "the worker's"
