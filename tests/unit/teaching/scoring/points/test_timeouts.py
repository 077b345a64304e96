"""A timeout names the submission's own line, and only for a visible test."""

import attrs
import pytest

from cluster.teaching.scoring.feedback import feedback, gradescope_json, junit_xml
from cluster.teaching.scoring.model.assignment import Assignment, Case, Role, SourceFile
from cluster.teaching.scoring.model.settings import Settings
from cluster.teaching.scoring.model.submission import Student, Submission
from cluster.teaching.scoring.model.verdict import Verdict
from cluster.teaching.scoring.points.responses import CaseResult, ProgramOutcome
from cluster.teaching.scoring.points.rubric import Rubric, build_items
from cluster.teaching.scoring.points.scorer import score
from cluster.teaching.scoring.points.timeouts import find_own_line, locate_timeouts, select_own_files

ORACLE = SourceFile("Oracle.java", "Oracle.java", "class Oracle { }", frozenset({"Oracle"}), Role.PROVIDED)
CASES = (Case("shown", expected=b""), Case("secret", expected=b""))
ASSIGNMENT = Assignment("Bank", Settings(hidden=("secret",)), "plain folder", (ORACLE,), CASES)


def dump(*frames, state="runnable"):
    return f'Thread "4711" ({state})\n' + "".join(f"\tat {frame}\n" for frame in frames)


@pytest.mark.parametrize(
    ("stack", "location"),
    [
        (dump("bank.Bank.pay(Bank.java:7)", "bank.Bank.main(Bank.java:2)"), "Bank.java:7"),
        (dump("java.base/java.util.Stack.peek(Stack.java:101)", "Stack.pop(Stack.java:4)"), "Stack.java:4"),
        (dump("Oracle.ask(Oracle.java:9)", "Bank.pay(Bank.java:7)"), "Bank.java:7"),
        (dump("Oracle.ask(Oracle.java:9)", "BankTest.pays(BankTest.java:3)"), ""),
        (dump("Bank.main(Bank.java:2)", state="waiting") + dump("Bank.run(Bank.java:8)"), "Bank.java:8"),
        (dump("Bank.main(Bank.java:2)", state="timed waiting"), "Bank.java:2"),
        ("java.util.concurrent.TimeoutException\n\tat Bank.pay(Bank.java:7)\n", "Bank.java:7"),
        ("", ""),
    ],
)
def test_the_location_is_the_innermost_line_of_the_submission(stack, location):
    own = select_own_files(ASSIGNMENT, ["bank/Bank.java", "Stack.java", "Oracle.java"])
    assert find_own_line(stack, own) == location


@pytest.mark.parametrize("report", [lambda grade: feedback(grade, "Bank"), junit_xml, gradescope_json])
def test_a_student_gets_no_stack_and_no_location_of_a_hidden_test(report):
    rubric = Rubric(ASSIGNMENT, build_items(ASSIGNMENT, None, is_solution=False))
    runs = tuple(CaseResult(Verdict.TIME_LIMIT, stack=dump(f"Bank.pay(Bank.java:{at})")) for at in (7, 4711))
    grade = score(rubric, Submission(Student("Ann"), ()), [ProgramOutcome(Verdict.TIME_LIMIT, runs=runs)], ())
    grade = locate_timeouts(grade, ASSIGNMENT, ["Bank.java"])
    assert [test.location for test in grade.tests] == ["Bank.java:7", "Bank.java:4711"]
    assert "at Bank.java:7" in str(report(grade))
    assert "4711" not in str(report(grade))
    failed = attrs.evolve(grade.tests[0], verdict=Verdict.WRONG_ANSWER, location="")
    assert (
        not locate_timeouts(attrs.evolve(grade, tests=(failed,)), ASSIGNMENT, ["Bank.java"]).tests[0].location
    )


@pytest.mark.parametrize(("file", "is_shown"), [("Bank.java", True), ("Oracle.java", False)])
def test_a_student_gets_the_variables_only_of_an_own_loop_in_a_visible_test(file, is_shown):
    rubric = Rubric(ASSIGNMENT, build_items(ASSIGNMENT, None, is_solution=False))
    stack = dump(f"Loop.run({file}:7)", "Bank.main(Bank.java:2)")
    runs = tuple(
        CaseResult(Verdict.TIME_LIMIT, message=f"The loop in line 7 never ends: `n` stays {n}.", stack=stack)
        for n in (1234, 4711)
    )
    grade = score(rubric, Submission(Student("Ann"), ()), [ProgramOutcome(Verdict.TIME_LIMIT, runs=runs)], ())
    text = feedback(locate_timeouts(grade, ASSIGNMENT, ["Bank.java", "Oracle.java"]), "Bank")
    assert ("1234" in text) == is_shown
    assert "4711" not in text
