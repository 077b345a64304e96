"""GitHub Classroom's points, from its files to the grades."""

import json
import re

import pytest

from cluster.teaching.assignments.folder import read_assignment
from cluster.teaching.scoring.model.scheme import Launch
from tests.support.folders import made
from tests.support.teaching.grading_course import FULL, HALF, TESTS

FILE = ".github/classroom/autograding.json"
WORKFLOW = """
on: [push]
jobs:
  grade:
    steps:
    - uses: actions/checkout@v4
    - uses: actions/setup-java@v4
      with: {java-version: 17}
    - id: one
      uses: classroom-resources/autograding-command-grader@v1
      with: {test-name: Pays, command: "mvn test -Dtest=Checks#pays", timeout: 10, max-score: 3}
    - id: two
      uses: classroom-resources/autograding-command-grader@v1
      with: {test-name: All, setup-command: '', command: mvn test, max-score: 7}
    - uses: classroom-resources/autograding-grading-reporter@v1
      with: {runners: "one,two"}
"""


def encode(*tests):
    return json.dumps({"tests": [{"name": f"step {at}", **test} for at, test in enumerate(tests, 1)]})


WEIGHTS = encode({"run": "mvn test -Dtest=Checks#pays", "points": 3}, {"run": "mvn test", "points": 7})


@pytest.mark.parametrize(
    "files",
    [
        {FILE: WEIGHTS},
        {FILE: "\ufeff" + WEIGHTS.replace("7", '"7"')},
        {".github/workflows/classroom.yml": WORKFLOW.replace("\n", "\r\n")},
        {".github/workflows/classroom.yml": WORKFLOW, FILE: encode({"run": "mvn test", "points": 1})},
    ],
)
def test_each_command_gives_its_points_all_or_nothing(grade, files):
    assert grade({"Checks.java": TESTS, **files}, ann=HALF, bo=FULL) == {"ann": (3, 10), "bo": (10, 10)}


@pytest.mark.parametrize(
    ("settings", "points"),
    [("points: {}", (1, 2)), ("points: {owes: 4}", (1, 5)), ("out_of: 100", (30, 100))],
)
def test_the_settings_override_the_courses_points(grade, settings, points):
    assert grade({"Checks.java": TESTS, FILE: WEIGHTS, "assignment.yml": settings}, ann=HALF) == {
        "ann": points
    }


def test_a_grader_that_the_workflow_does_not_report_gives_no_points(grade):
    files = {"Checks.java": TESTS, ".github/workflows/classroom.yml": WORKFLOW.replace("one,two", "one")}
    assert grade(files, ann=HALF) == {"ann": (3, 3)}


@pytest.mark.exhaustive
@pytest.mark.parametrize(
    ("files", "points", "warning"),
    [
        ({FILE: encode({"run": "mvn test", "points": None})}, "0/1", ""),
        ({FILE: encode({"run": "mvn test -Dtest=*#pays", "points": 5})}, "5/5", "no points for Checks.owes"),
        (
            {FILE: encode({"run": "mvn test", "points": 5}, {"run": "./style", "points": 2})},
            "-",
            "the 2 points of `step 2` cannot be given: `./style`",
        ),
        ({FILE: encode({"run": "mvn test -Dtest=MyTest", "points": 5})}, "-", "selects no enabled test"),
        ({FILE: encode({"run": "mvn compile", "points": 5})}, "-", "neither JUnit nor a program"),
        ({FILE: encode({"run": "mvn test", "output": "42", "points": 5})}, "-", "output of a test tool"),
        (
            {FILE: encode(*({"name": f"a&#45;{at}", "run": "ant", "points": at} for at in (1, 2)))},
            "-",
            "the 3 points of `a-1, a-2` cannot be given: `ant`",
        ),
        ({FILE: encode({"run": "sh grade.sh", "points": 5}), "grade.sh": "mvn test"}, "0/5", ""),
        ({FILE: encode({"run": "make test", "points": 5}), "Makefile": "test:\n\tmvn test"}, "0/5", ""),
        (
            {FILE: encode({"run": "make test", "points": 5}), "Makefile": "test:\n\tmvn test", "test/a": ""},
            "-",
            "`make test` in its command is not supported",
        ),
        (
            {FILE: encode({"run": "java Bank && echo PASS", "output": "PASS", "points": 5})},
            "-",
            "it compares text that its other commands print",
        ),
        ({"grade.sh": "java org.junit.runner.JUnitCore Checks"}, "1/2", "grade.sh is not run"),
        ({FILE: "{"}, "-", "cannot be read"),
        ({".github/workflows/a.yml": f"{WORKFLOW}    - run: git clone tests"}, "3/10", ""),
        (
            {".github/workflows/a.yml": WORKFLOW.replace("uses: actions/checkout@v4", "run: git clone a")},
            "-",
            "`git clone a`",
        ),
        ({".github/workflows/build.yml": "jobs: {a: {steps: [{run: make}]}}"}, "1/2", ""),
        ({"check.sh": "java Bank | diff - right"}, "1/2", "check.sh is not run"),
        ({"autograder/config.json": "{}"}, "1/2", "autograder/config.json is not run"),
        ({"check.sh": "diff a b", "assignment.yml": "leave_out: [check.sh]"}, "1/2", ""),
        ({"Checks.java": TESTS.replace("@Test", "@Score(2) @Test")}, "-", "@Score may give"),
        ({"Checks.java": TESTS.replace("@Test", "@Order(2) @Test")}, "1/2", ""),
    ],
)
def test_each_part_of_the_courses_grading_is_applied_or_named(command, tmp_path, files, points, warning):
    made(tmp_path / "task", **{"Checks.java": TESTS, **files})
    made(tmp_path, **{"class/ann/Bank.java": HALF})
    result = command("task", "class")
    warnings = [line for line in result.stderr.splitlines() if re.match(r"warning: |\d\. ", line)]
    assert result.stdout.split("ann")[1].split()[0] == points
    assert [warning in each for each in warnings] == [True] * bool(warning), warnings


def test_the_teacher_and_the_student_see_where_the_points_come_from(command, tmp_path):
    made(tmp_path, **{"task/Checks.java": TESTS, f"task/{FILE}": WEIGHTS, "class/ann/Bank.java": HALF})
    assert f"Points: {FILE}" in command("task", "class").stdout
    feedback = (tmp_path / "task-results/ann/feedback.txt").read_text()
    assert feedback.splitlines()[-2:] == ["3 of 3  step 1", "0 of 7  step 2"]
    assert ">3 + 7 for all 2<" in (tmp_path / "task-results/report.html").read_text()
    assert ["step", "2", "7", "Checks.pays,", "Checks.owes"] in map(
        str.split, command("--check", "task").stdout.splitlines()
    )


def test_a_programs_test_becomes_an_input_and_its_expected_file_is_no_data(tmp_path):
    tests = encode(
        {"run": "java src/Main.java", "input": "7", "output": " 17\r\n", "comparison": "exact", "points": 1},
        {"run": "java -jar target/a.jar | diff - right.txt", "points": 1},
    )
    source = "package a; class Main { public static void main(String[] a) { } }"
    made(tmp_path, **{FILE: tests, "src/Main.java": source, "right.txt": "8\n"})
    assignment = read_assignment(tmp_path)
    assert [(case.stdin, case.expected, case.launch) for case in assignment.cases] == [
        (b"7", b"17", Launch("a.Main", comparison="exact")),
        (b"", b"8\n", Launch("a.Main", comparison="identical")),
    ]
    assert assignment.data == ()


def test_the_tests_of_a_module_that_no_command_runs_are_ignored(tmp_path):
    weeks = {f"week{at}/src/test/java/Checks.java": TESTS for at in (1, 2)}
    made(tmp_path, **weeks, **{FILE: encode({"run": "cd week2 && mvn test", "points": 5})})
    assignment = read_assignment(tmp_path)
    assert [source.path for source in assignment.sources] == ["week2/src/test/java/Checks.java"]


@pytest.mark.parametrize(
    "build",
    [
        {"build.gradle": "application { mainClass = 'B' }"},
        {"build.gradle.kts": 'application { mainClass.set("B") }'},
        {"pom.xml": "<project><properties><exec.mainClass>B</exec.mainClass></properties></project>"},
    ],
)
def test_the_build_file_decides_between_several_main_classes(tmp_path, build):
    command = """GRADLE_OPTS="-Dfile.encoding=utf-8" ./gradlew -q --console plain run | tr 'A-Z' 'a-z'"""
    sources = {
        f"{name}.java": f"class {name} {{ public static void main(String[] a) {{ }} }}" for name in "AB"
    }
    made(tmp_path, **{FILE: encode({"run": command, "output": "a", "points": 1})}, **sources, **build)
    assert [case.launch for case in read_assignment(tmp_path).cases] == [Launch("B", lower_case=True)]
