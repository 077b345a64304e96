"""Real loops: the student's line, the early notice, and the suggested limit."""

import re
import uuid

import pytest
from click.testing import CliRunner

from cluster.cli import main
from cluster.client import Client
from cluster.teaching.api.exercises import Enrolment, RulesAsked
from cluster.teaching.client.exercises import Link
from tests.support.folders import made

SOLUTION = """public class Main {
    public static void main(String[] a) { System.out.print(twice(new java.util.Scanner(System.in).nextInt())); }
    static int twice(int n) {
        return 2 * n;
    }
}"""  # noqa: E501
PAUSE = "try { Thread.sleep(1000); } catch (InterruptedException e) { }"
LOOP = SOLUTION.replace("return", f"while (n < 9) {{ }}\n {PAUSE} while (n > 9) {{ }}\n return")
"""Loops in line 4 for the visible tests, and in line 5 for the hidden ones, which end later."""
UNITS = """import org.junit.jupiter.api.*;
class MainTest {
    %s
    @Test void small() { Assertions.assertEquals(2, Main.twice(1)); }
    @Test void large() { Assertions.assertEquals(20, Main.twice(10)); }
}"""
SLOW_SETUP = """@BeforeAll static void prepare() {
    var clock = java.lang.management.ManagementFactory.getThreadMXBean();
    long end = clock.getCurrentThreadCpuTime() + 500_000_000;
    while (clock.getCurrentThreadCpuTime() < end) { }
}"""
INTERACTOR = """class Judge { public static void main(String[] a) {
    System.out.println(1);
    System.exit(new java.util.Scanner(System.in).nextInt() == 2 ? 0 : 1); } }"""
LIMIT = "limits: {cpu_s: 0.5}\n"
KINDS = {
    "inputs": {
        "assignment.yml": LIMIT
        + "hidden: ['2']\ntests: [{stdin: '1', expected: '2'}, {stdin: '10', expected: '20'}]"
    },
    "calls": {"assignment.yml": LIMIT + "hidden: [call 2]\ncalls: [Main.twice(1), Main.twice(10)]"},
    "units": {"assignment.yml": LIMIT + "hidden: [large]", "MainTest.java": UNITS % ""},
}


@pytest.fixture
def url(shared):
    return f"http://127.0.0.1:{shared.http_port}"


def run(*arguments):
    return CliRunner().invoke(main, [str(each) for each in arguments], catch_exceptions=False)


@pytest.mark.parametrize("kind", ["inputs", pytest.param("calls", marks=pytest.mark.lengthy), "units"])
def test_submit_reports_a_loop_early_and_names_only_the_line_of_a_visible_test(url, tmp_path, kind):
    made(tmp_path / "task", **KINDS[kind], **{"solution/Main.java": SOLUTION})
    client = Client(url)
    version, _warnings = client.prepare_exercise(tmp_path / "task")
    exercise = client.exercises.publish(uuid.uuid4().hex, version, RulesAsked())
    (student,) = client.exercises.enrol(exercise.id, [Enrolment(id="ann")])
    result = run(
        "submit", Link(url, exercise.id, student.credential), made(tmp_path / "ann", **{"Main.java": LOOP})
    )
    if kind != "units":  # a timeout beside hidden unit tests is secret, and the other job has only one test
        assert "A test has reached its time limit" in result.stderr
    assert result.stdout.count("time limit (") == 1, "the hidden test has only failed"
    assert set(re.findall(r"\w+\.java:\d+", result.output)) == {"Main.java:4"}
    assert "    at Main.java:4" in result.stdout
    assert re.findall(r"line (\d+) never ends: `n` stays (\d+)", result.output) == [("4", "1")]
    tests = client.exercises.attempt(exercise.id, student.number, 1).result.tests
    assert sorted(test.location for test in tests) == ["Main.java:4", "Main.java:5"]


@pytest.mark.lengthy
@pytest.mark.parametrize(
    "task",
    [
        {
            "MainTest.java": (UNITS % "").replace(
                "@Test", "@Test @Timeout(value = 1, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)"
            )
        },
        {
            "problem.yaml": "name: Twice",
            ".timelimit": "0.5",
            "data/sample/1.in": "1",
            "data/sample/1.ans": "2",
        },
        {
            "interactor/Judge.java": INTERACTOR,
            "1.in": "1",
            "assignment.yml": LIMIT + "interactor: interactor",
        },
    ],
    ids=["timer of JUnit", "problem package", "interactor"],
)
def test_the_reports_of_grade_name_the_line(url, tmp_path, task):
    made(tmp_path / "task", **task)
    made(tmp_path / "class", **{"ann/Main.java": LOOP, "bo/Main.java": SOLUTION})
    result = run("grade", "--gateway", url, tmp_path / "task", tmp_path / "class")
    assert ", at Main.java:" in result.stdout
    feedback = (tmp_path / "task-results/ann/feedback.txt").read_text()
    assert "at Main.java:4" in feedback
    assert ("never ends" in feedback) == ("MainTest.java" in task), "contests and interactors have no checks"
    assert "<mark>        while (n &lt; 9) { }</mark>" in (tmp_path / "task-results/report.html").read_text()


def test_the_suggested_limit_allows_for_a_setup_that_no_test_has_in_its_time(url, tmp_path):
    files = {"MainTest.java": UNITS % SLOW_SETUP, "assignment.yml": "limits: {cpu_s: 60}"}
    result = run(
        "grade",
        "--gateway",
        url,
        "--check",
        "--verbose",
        made(tmp_path / "task", **files, **{"solution/Main.java": SOLUTION}),
    )
    assert "costs about 120 s of CPU time for each submission: 2 runs of 60 s" in result.stderr
    assert int(re.search(r"cpu_s: (\d+)", result.stderr)[1]) >= 2
