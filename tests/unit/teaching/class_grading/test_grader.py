"""Grading a class from its folders."""

from __future__ import annotations

from pathlib import Path
from xml.etree import ElementTree

from cluster.client import Client
from cluster.teaching.scoring.feedback import junit_xml
from tests.support.folders import made
from tests.support.teaching.grading_course import FULL, TESTS
from tests.support.teaching.grading_files import TEST, points
from tests.support.teaching.grading_gateway import GradingGateway


def test_three_lines_grade_a_class(url: str, course: Path) -> None:
    assert points(Client(url).grade(course / "sum", course / "class")) == {"ann": 2, "bo": 1}


def test_nothing_after_the_first_failure_is_run(url: str, gateway: GradingGateway, course: Path) -> None:
    made(course, **{"sum/assignment.yml": "stop: true\nconfirmed: [nobody passes 3]"})
    found = {each.name: each for each in Client(url).grade(course / "sum", course / "class")}
    assert [test.verdict for test in found["bo"].tests] == ["wrong_answer", "not_run", "not_run"]
    assert gateway.ran == {"1": 2, "2": 1, "3": 1}


def test_a_submission_that_can_not_be_graded_harms_no_other(url: str, course: Path) -> None:
    files = {"class/cy/notes.txt": "sorry", "class/di/Sum.java": "class Sum { does not compile }"}
    made(course, **files, **{"class/ed/a.zip": "PK nothing"})
    found = {each.name: each for each in Client(url).grade(course / "sum", course / "class")}
    assert found["cy"].trouble == "there is no Java source, only notes.txt"
    assert "zip file can't be read" in found["ed"].trouble
    assert (found["di"].points, found["di"].compiler) == (0, "Bank.java:1: error: no")
    assert found["ann"].points == 2


def test_a_solution_beside_the_tests_is_no_part_of_them(url: str, course: Path) -> None:
    """Otherwise it would take the place of each student's own classes."""
    made(course, **{"sum/Sum.java": "class Sum { } // prints 9"})
    made(course, **{"class/ann/Sum.java": "class Sum { int a; } // prints 8"})
    made(course, **{"class/bo/Sum.java": "class Sum { int b; } // prints 7"})
    made(course, **{"sum/assignment.yml": "confirmed: [nobody passes 1, nobody passes 2]"})
    assert points(Client(url).grade(course / "sum", course / "class")) == {"ann": 1, "bo": 0}


def test_unit_tests_and_inputs_may_stand_side_by_side(url: str, course: Path) -> None:
    made(
        course,
        **{"sum/BankTest.java": TEST, "class/ann/Sum.java": "class Sum { void pays() { } } // prints 9"},
    )
    found = {each.name: each for each in Client(url).grade(course / "sum", course / "class")}
    assert [(test.group, test.name, test.verdict) for test in found["ann"].tests][:2] == [
        ("BankTest", "pays", "passed"),
        ("", "1", "ok"),
    ]
    assert (found["ann"].points, found["bo"].points) == (3, 1)


def test_submissions_start_beside_the_baseline_and_no_job_runs_twice(url, gateway, tmp_path, monkeypatch):
    tests = TEST.replace("void pays() { }", "void pays() { new Bank(); } @Test void owes() { new Bank(); }")
    assert tests != TEST
    full = "class Bank { void pays() { } void owes() { } }"
    files = {"BankTest.java": tests, "solution/Bank.java": full, "assignment.yml": "hidden: [owes]"}
    students = {f"{name}/Bank.java": f"{full} // {name}" for name in ("ann", "bo")}
    answer = gateway.answer
    methods = []

    def record(method, path, token, body):
        status, document = answer(method, path, token, body)
        if path.startswith("/v1/jobs"):
            methods.append(method)
        if method == "GET" and "result" in document:
            document["result"]["compilation"] = {}
        return status, document

    monkeypatch.setattr(gateway, "answer", record)
    grades = Client(url).grade(made(tmp_path / "task", **files), made(tmp_path / "class", **students))
    assert points(grades) == {"ann": 2, "bo": 2}
    assert methods == ["POST"] * 2 + ["GET"] * 4
    assert gateway.ran == {"pays": 4, "owes": 3}, "only the solution's visible tests run alone"


def test_a_single_submission_keeps_the_output_and_time_of_its_visible_tests(
    url, gateway, tmp_path, monkeypatch
):
    answer = gateway.answer

    def add_details(method, path, token, body):
        status, document = answer(method, path, token, body)
        if method == "GET" and "result" in document:
            document["result"]["compilation"] = {}
            for test in document["result"].get("unit_tests", ()):
                test.update(wall_s=0.25, stdout="paid")
        return status, document

    monkeypatch.setattr(gateway, "answer", add_details)
    files = {"Checks.java": TESTS, "solution/Bank.java": FULL, "assignment.yml": "hidden: [owes]"}
    student = made(tmp_path / "ann", **{"Bank.java": f"{FULL} // ann"})
    (grade,) = Client(url).grade(made(tmp_path / "task", **files), student)
    cases = ElementTree.fromstring(junit_xml(grade)).iter("testcase")
    assert [(each.get("time"), each.findtext("system-out")) for each in cases] == [
        ("0.250", "paid"),
        ("0.000", None),
    ]
