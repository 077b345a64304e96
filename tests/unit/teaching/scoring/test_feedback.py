"""A student's feedback, as text, HTML and JUnit's XML."""

from __future__ import annotations

import json
from xml.etree import ElementTree

import attrs

from cluster.teaching.scoring.feedback import feedback, feedback_html, junit_xml
from cluster.teaching.scoring.points.grades import Test
from tests.support.folders import made
from tests.support.teaching.grading_course import HALF, TESTS
from tests.support.teaching.grading_reports import ANN, grade


def test_only_the_teacher_sees_why_a_hidden_test_failed(command, tmp_path):
    source = f"{HALF} // </pre><script>alert(1)</script>"
    files = {
        "task/Checks.java": TESTS,
        "task/assignment.yml": "hidden: [owes]",
        "class/ann/Bank.java": source,
    }
    made(tmp_path, **files)
    (tmp_path / "list.csv").write_text(
        "Identifier,Full name,Grade,Maximum grade,Last modified (grade),Feedback comments\n"
        "Participant 1,ann,,2,-,\n"
    )
    assert command("task", "class", "--grades", "list.csv").exit_code == 0
    results = tmp_path / "task-results"
    for path in [*(results / "ann").iterdir(), results / "moodle.csv"]:
        assert "owes" in path.read_text()
        assert "but was" not in path.read_text(), path
    gradescope = json.loads((results / "ann/results.json").read_text())
    assert (gradescope["score"], [test["status"] for test in gradescope["tests"]]) == (
        1,
        ["passed", "failed"],
    )
    report = (results / "report.html").read_text()
    assert "but was: &lt;2&gt;" in report
    assert "&lt;script&gt;alert(1)" in report
    assert "<script>alert" not in report


RESULTS = (
    Test("pays", "BankTest.pays", "passed", 1, 1, "BankTest", stdout="\x1b[0m"),
    Test("refuses", "BankTest.refuses", "failed", 0, 2, "BankTest", "expected: <1>", trace="at Bank"),
    Test("loops", "BankTest.loops", "time_limit", 0, 2, "BankTest"),
    Test("later", "BankTest.later", "skipped", 0, 0, "BankTest"),
)


def test_junit_xml_counts_as_junit_does() -> None:
    root = ElementTree.fromstring(junit_xml(grade(ANN, tests=RESULTS)))
    suite = root[0]
    assert [suite.get(name) for name in ("tests", "failures", "errors", "skipped")] == ["4", "1", "1", "1"]
    assert [[child.tag for child in case] for case in suite] == [
        ["system-out"],
        ["failure"],
        ["error"],
        ["skipped"],
    ]
    assert suite[1][0].get("message") == "expected: <1>"


def test_feedback_lists_failures_first_with_their_class_and_line() -> None:
    trace = (
        "java.lang.ArithmeticException: / by zero\n\tat bank.Bank.<init>(Bank.java:7)\n\tat T.x(T.java:1)\n"
    )
    tests = [
        Test("pays", "BankTest.pays", "passed", 1, 1, "BankTest"),
        Test("adds", "CartTest.adds", "error", 0, 1, "CartTest", "/ by zero", trace=trace),
        Test("counts", "CartTest.counts", "compile_error", 0, 1, "CartTest", "Bank.java:5: no", trace=trace),
    ]
    assert feedback(grade(ANN, tests=tests), "Bank").splitlines()[2:] == [
        *("", "CartTest:", "error (0 of 1)  adds", "    / by zero", "    at Bank.java:7"),
        *("compile error (0 of 1)  counts", "    Bank.java:5: no"),
        *("", "BankTest:", "passed (1 of 1)  pays"),
    ]
    assert "BankTest:" not in feedback(grade(ANN, tests=tests[:1]), "Bank")


def test_a_programs_output_is_no_markup_in_feedback() -> None:
    test = Test("<b>", "T.b", "failed", 0, 1, "T", "<script>alert(1)</script>")
    shown = feedback_html(grade(ANN, tests=[test]), "Bank")
    assert "&lt;script&gt;" in shown
    assert "<script" not in shown


def test_feedback_keeps_the_lines_of_a_message_unless_the_test_is_hidden():
    trace = "a.Error: Board:\nX.O\n\tat T.x(T.java:1)\n"
    shown = Test("draws", "T.draws", "failed", 0, 1, "T", "Board: X.O", trace=trace)
    assert feedback(grade(ANN, tests=[shown]), "").splitlines()[-3:] == [
        "    Board:",
        "    X.O",
        "    at T.java:1",
    ]
    assert "X.O" not in feedback(grade(ANN, tests=[attrs.evolve(shown, hidden=True)]), "")
