"""Exercises on a real cluster, from `publish` to `grade`."""

import csv
import io
import shutil
from pathlib import Path

import pytest
from click.testing import CliRunner

from cluster.cli import main
from cluster.client import Client
from cluster.teaching.api.exercises import RulesAsked
from cluster.teaching.client.exercises import Link, StudentClient
from tests.support.folders import made
from tests.support.names import make_unique_name

pytestmark = pytest.mark.teaching

BANK = Path(__file__).parents[2] / "examples/bank"
STARTER = (BANK / "Account.java").read_text()
SOLUTION = (BANK / "solution/Account.java").read_text()
DOUBLES = "class Main { public static void main(String[] a) { System.out.println(%d * new java.util.Scanner(System.in).nextInt()); } }"  # noqa: E501


@pytest.fixture
def url(shared):
    return f"http://127.0.0.1:{shared.http_port}"


@pytest.fixture
def command(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)

    def run(*arguments, status=0):
        result = CliRunner().invoke(main, arguments, catch_exceptions=False)
        assert result.exit_code == status, result.output
        return result.stdout

    return run


@pytest.mark.main_path
def test_a_class_submits_to_a_published_assignment_and_is_regraded(command, url, tmp_path):
    shutil.copytree(BANK, "bank")
    rules = ("--name", make_unique_name(), "--practice", "--attempts", "2")
    published = command("publish", "--gateway", url, "bank", *rules).splitlines()
    assert published[2] == "The starter code earns 2 of 10 points"
    assert [line.split() for line in published[4:-2]][1:] == [
        ["starter", "code", "Account.java"],
        ["locked", "Overdraft.java"],
    ]
    link = published[-1]
    made(tmp_path, **{"class.csv": "Name,Login\nAnn Lee,ann\nBo Kim,bo\n", "ann/Account.java": STARTER})
    links = {
        row["ID"]: row["Link"]
        for row in csv.DictReader(
            io.StringIO(command("exercises", "links", link, "class.csv").lstrip("\ufeff"))
        )
    }

    feedback = command("submit", links["ann"], "ann", status=1)
    assert feedback.splitlines()[-1] == "2 of 10 points"
    assert "expected: <20> but was: <30>" in feedback
    assert "4711" not in feedback
    made(tmp_path, **{"ann/Account.java": SOLUTION})
    assert command("submit", links["ann"], "ann").splitlines()[-1] == "10 of 10 points"
    command("submit", links["ann"], "ann", status=65)
    practice = command("submit", link, "ann")
    assert (practice.count("passed"), "10 points" in practice) == (3, False), "attempts are limited"

    assert command("exercises", "students", link).splitlines()[1].split() == [
        "ann",
        "Ann",
        "Lee",
        "2",
        "10/10",
    ]
    command("exercises", "change", links["bo"], "--points", "4")
    command("grade", "--decimal", "point", "--grades", "class.csv", "bank", link)
    assert Path("bank-results/class.csv").read_text().splitlines()[1:] == ["Ann Lee,ann,10", "Bo Kim,bo,4"]
    command("exercises", "delete", "--yes", link)
    command("submit", links["bo"], "ann", status=65)


@pytest.mark.parametrize(
    "files",
    [
        {"1.in": "1", "1.out": "2", "2.in": "2" + " " * 5000, "2.out": "4"},
        {
            "problem.yaml": "limits: {memory: 256}",
            ".timelimit": "2",
            "data/secret/1.in": "2" + " " * 5000,
            "data/secret/1.ans": "4",
        },
    ],
    ids=["plain", "package"],
)
def test_tests_by_input_and_output_give_the_points_of_grade(url, tmp_path, files):
    client = Client(url)
    folder = made(tmp_path / "task", **files)
    exercise = client.exercises.publish(
        tmp_path.name, client.prepare_exercise(folder)[0], RulesAsked(practice=True)
    )
    student = StudentClient(str(Link(url, exercise.id, exercise.practice_credential)))
    sources = {"right": DOUBLES % 2, "wrong": DOUBLES % 3, "broken": "class Main {"}
    attempts = {name: student.submit({"Main.java": text}) for name, text in sources.items()}
    assert {each.verdict for each in attempts["wrong"].result.tests} == {"wrong_answer"}, "also if secret"
    points = {name: each.points for name, each in attempts.items()}
    made(tmp_path / "class", **{f"{name}/Main.java": text for name, text in sources.items()})
    assert points == {each.name: each.points for each in client.grade(folder, tmp_path / "class")}
    assert points == {"right": exercise.points_max, "wrong": 0, "broken": 0}


def test_response_names_the_line_of_a_guarded_use_only_for_a_visible_test(command, url, tmp_path):
    calc = "class Calc { static int square(int n) {\n%s } }"
    test = """import org.junit.jupiter.api.*; class CalcTest {
        @Test void two() { Assertions.assertEquals(Rates.four, Calc.square(2)); }
        @Test void zero() { Assertions.assertEquals(0, Calc.square(0)); } }"""
    task = {
        "task/CalcTest.java": test,
        "task/Rates.java": "class Rates { static int four = 4; }",
        "task/solution/Calc.java": calc % "return n * Rates.four / 2;",
        "task/assignment.yml": "hidden: [zero]",
        "class.csv": "Name,Login\nAnn Lee,ann\n",
    }
    made(tmp_path, **task)
    link = command("publish", "--gateway", url, "task", "--name", make_unique_name()).splitlines()[-2]
    (row,) = csv.DictReader(io.StringIO(command("exercises", "links", link, "class.csv").lstrip("\ufeff")))
    for given, is_visible in ((2, True), (0, False)):
        made(tmp_path, **{"own/Calc.java": calc % f"if (n == {given}) Rates.four = 0; return 0;"})
        response = command("submit", row["Link"], "own", status=1)
        assert response.splitlines()[-1].endswith(" of 2 points")
        assert ("Rates.four (Calc.java:2)" in response) == is_visible


@pytest.mark.lengthy
def test_visible_tests_do_not_spell_out_a_hidden_input(url, tmp_path):
    calc = "class Calc { static int seen; static int half(int n) { %s } }"
    test = """import org.junit.jupiter.api.*;
        @TestMethodOrder(MethodOrderer.MethodName.class) class CalcTest {
        @Test void a() { Assertions.assertEquals(21, Calc.half(42)); }
        @Test void b() { Assertions.assertEquals(0, Calc.half(0)); }
        @Test void c() { Assertions.assertEquals(0, Calc.half(1)); } }"""
    solution = calc % "return n / 2;"
    task = {"CalcTest.java": test, "solution/Calc.java": solution, "assignment.yml": "hidden: [a]"}
    folder = made(tmp_path / "task", **task)
    client = Client(url)
    version = client.prepare_exercise(folder)[0]
    exercise = client.exercises.publish(make_unique_name(), version, RulesAsked(practice=True))
    student = StudentClient(str(Link(url, exercise.id, exercise.practice_credential)))
    spells = calc % "if (n > 1) seen = n; return seen >> n & 1;"
    attempt = student.submit({"Calc.java": spells})
    assert {each.name: each.passed for each in attempt.result.tests} == {"a": False, "b": True, "c": True}
    (graded,) = client.grade(folder, [made(tmp_path / "ann", **{"Calc.java": spells})])
    assert graded.points == attempt.points == 2


@pytest.mark.lengthy
def test_a_visible_test_that_builds_on_a_hidden_one_keeps_its_points(url, tmp_path):
    counter = "class Counter { static int n; static int next() { return %s; } }"
    test = """import org.junit.jupiter.api.*; class CounterTest {
        @Test void a() { Assertions.assertEquals(1, Counter.next()); }
        @Test void b() { Assertions.assertEquals(2, Counter.next()); }
        @Test void c() { Assertions.assertEquals(3, Counter.next()); } }"""
    files = {"CounterTest.java": test, "solution/Counter.java": counter % "++n"}
    folder = made(tmp_path / "task", **files, **{"assignment.yml": "hidden: [a]"})
    client = Client(url)
    version = client.prepare_exercise(folder)[0]
    exercise = client.exercises.publish(make_unique_name(), version, RulesAsked(practice=True))
    student = StudentClient(str(Link(url, exercise.id, exercise.practice_credential)))
    stops_at_two = {"Counter.java": counter % "Math.min(++n, 2)"}
    (graded,) = client.grade(folder, [made(tmp_path / "ann", **stops_at_two)])
    assert graded.points == student.submit(stops_at_two).points == 2
