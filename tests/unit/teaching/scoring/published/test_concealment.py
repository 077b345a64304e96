"""No field or text of a result tells how a hidden test has failed."""

import pytest

from cluster.teaching.scoring.model.result_markers import NO_DETAILS, STUBBED
from cluster.teaching.scoring.model.submission import Student, Submission
from cluster.teaching.scoring.model.verdict import INCONCLUSIVE, PASSED, Verdict
from cluster.teaching.scoring.points.dialogs import SCREEN_NOTES
from cluster.teaching.scoring.points.grades import Grade, Test
from cluster.teaching.scoring.points.verdicts import choose_details
from cluster.teaching.scoring.published.concealment import conceal_failures
from cluster.teaching.scoring.published.results import describe_grade

FAILURES = sorted(set(Verdict) - PASSED - INCONCLUSIVE - {Verdict.SKIPPED})
STUB_NOTE = f"{STUBBED}: Main.java:3"


def show(*tests, **fields):
    grade = Grade(Submission(Student(""), ()), 0.0, 2.0, tests, **fields)
    return conceal_failures(describe_grade(grade, reveal=False))


@pytest.mark.parametrize("name", ["pays", " two  spaces (1 of 2)", "two\nlines"])
@pytest.mark.parametrize("points", [0.0, 1.5])
def test_all_failures_look_alike_even_beside_a_namesake_and_a_forged_line(name, points):
    visible = Test(name, "A.a", Verdict.FAILED, 0.0, points, "A", "expected 1")
    first, *others = (
        show(
            visible,
            Test(name, "B.b", verdict, 0.0, points, "B", "4711", hidden=True),
            compiler=f"Main.java:1: warning\ntime limit (0 of 1.5)  {name}\n",
            notes=("moved", *[STUB_NOTE] * (verdict == Verdict.ERROR)),
        )
        for verdict in FAILURES
    )
    assert others == [first] * len(others)
    assert (first.notes, first.feedback.endswith("\n\nmoved\n")) == (("moved",), True)


def test_a_visible_test_that_fails_only_beside_the_hidden_ones_tells_no_more():
    alone = Test("a", "a", Verdict.PASSED, 1.0, 1.0)
    first, *others = (show(choose_details(Test("a", "a", each, 0.0, 1.0), alone)) for each in FAILURES)
    assert others == [first] * len(others)


def test_visible_failures_and_their_notes_stay():
    result = show(
        Test("a", "a", Verdict.ERROR, 0.0, 1.0),
        Test("b", "b", Verdict.OK, 1.0, 1.0, hidden=True),
        Test("c", "c", Verdict.SKIPPED, 0.0, 0.0, hidden=True),
        notes=(STUB_NOTE,),
    )
    assert ([each.verdict for each in result.tests], result.notes) == (
        ["error", "passed", "skipped"],
        (STUB_NOTE,),
    )
    assert "error (0 of 1)  a" in result.feedback


def test_the_phrases_that_stored_results_contain_never_change():
    assert NO_DETAILS == "there are no details, because its result differs without"
    assert STUBBED == "the tests are protected, and those that reach this code fail"
    assert SCREEN_NOTES == (
        "the tests answer JOptionPane's dialogs only in a program without other windows or components",
        "the tests have no dialogs or windows: read from System.in, and print to System.out",
    )
