"""`javacluster grade`, also on a teacher's Mac or Windows laptop."""

from __future__ import annotations

import json
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest
from click.testing import CliRunner

from cluster.cli import main
from tests.support.folders import made
from tests.support.teaching.grading_files import TEST
from tests.support.teaching.grading_gateway import GradingGateway, serving

ROOT = Path(__file__).parents[4]


COMMAND = """
import json, sys
from click.testing import CliRunner
from cluster.cli import main
ran = CliRunner().invoke(main, ["grade", *sys.argv[1:]])
print(json.dumps([ran.exit_code, ran.stdout, ran.stderr]))
"""


@pytest.fixture
def url() -> Iterator[str]:
    with serving(GradingGateway()) as address:
        yield address


@pytest.fixture
def course(tmp_path: Path) -> Path:
    ann = "class Bank { void pays() { } }"
    files = {
        "bank/BankTest.java": TEST,
        "class/Jürgen/Bank.java": "class Bank { }",
        "class/ann/Bank.java": ann,
    }
    return made(tmp_path, **files, **{"bank/solution/Bank.java": ann})


def test_it_grades_and_writes_what_it_found(url: str, course: Path) -> None:
    arguments = ["--gateway", url, str(course / "bank"), str(course / "class")]
    ran = CliRunner().invoke(main, ["grade", *arguments])
    assert (ran.exit_code, ran.exception) == (0, None), ran.output
    assert "bank: 1 file of unit tests; 2 submissions" in ran.stdout
    rows = [line.split(maxsplit=3) for line in ran.stdout.splitlines()]
    assert ["Jürgen", "0/1", "0/1", "pays: expected: <1> but was: <2>"] in rows
    assert "ann: 1 of 1 points" in ran.stderr
    assert "solution has" not in ran.stderr
    results = course / "bank-results"
    assert {path.name for path in results.iterdir()} == {
        *("answers.sqlite", "results.csv", "report.html", "ann", "Jürgen"),
    }
    assert {path.name for path in (results / "ann").iterdir()} == {
        "junit.xml",
        "feedback.txt",
        "results.json",
    }


def test_assignment_and_submissions_may_lie_in_one_folder(url: str, course: Path) -> None:
    for _again in range(2):  # then there are results, too
        ran = CliRunner().invoke(main, ["grade", "--gateway", url, str(course / "bank"), str(course)])
        assert "; 2 submissions" in ran.stdout


def test_a_solution_that_fails_is_reported(url: str, course: Path) -> None:
    made(course, **{"bank/solution/Bank.java": "class Bank { }"})
    ran = CliRunner().invoke(main, ["grade", "--gateway", url, str(course / "bank"), str(course / "class")])
    assert (ran.exit_code, "the solution has 0 of 1 points" in ran.stderr) == (78, True)


def test_only_the_files_of_the_task_are_named_as_students_work(url: str, course: Path) -> None:
    made(course, **{"bank/Bank.java": "class Bank { }"})
    made(course, **{f"{folder}/Rate.java": "class Rate { }" for folder in ("bank", "bank/solution")})
    ran = CliRunner().invoke(main, ["grade", "--gateway", url, str(course / "bank"), str(course / "class")])
    roles = [line for line in ran.stdout.splitlines() if line.startswith(" ") and ".java" in line]
    assert roles == ["  students write: Bank.java; they may also change 1 other file"]


@pytest.mark.parametrize("starter", [{}, {"src/main/java/Bank.java": "class Bank { }"}])
def test_a_test_that_is_named_after_a_method_names_no_file_of_students(url, tmp_path, starter):
    test = "class PaysTest { @Test void pays() { new Bank(); } }"
    other = "class BankTest { @Test void owes() { new Bank(); } }"
    made(tmp_path, **{"src/test/java/PaysTest.java": test, "src/test/java/BankTest.java": other, **starter})
    ran = CliRunner().invoke(main, ["grade", "--gateway", url, "--check", str(tmp_path)])
    assert "  students write: Bank.java" in ran.stdout.splitlines()


def test_mistakes_are_one_line_each(url: str, course: Path) -> None:
    made(course, **{"bank/assignment.yml": "jaava: 21"})
    for arguments, status, told in (
        ([str(course / "bank"), str(course / "class")], 78, "did you mean `java`? (line 1)"),
        ([str(course / "class"), str(course / "class")], 78, "has no tests"),
        ([str(course / "bank"), str(course / "nobody")], 2, "does not exist"),
    ):
        ran = CliRunner().invoke(main, ["grade", "--gateway", url, *arguments])
        assert (ran.exit_code, told in ran.stderr) == (status, True), ran.output


@pytest.mark.exhaustive
@pytest.mark.parametrize("system", ["darwin", "win32"])
def test_it_needs_nothing_that_only_linux_has(url: str, course: Path, system: str) -> None:
    (course / "command.py").write_text(COMMAND)
    done = subprocess.run(
        [
            *(
                sys.executable,
                "-m",
                "tests.support.clients.other_systems",
                system,
                str(course / "command.py"),
            ),
            *("--gateway", url, str(course / "bank"), str(course / "class")),
        ],
        cwd=ROOT,
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stderr
    status, told, errors = json.loads(done.stdout)
    assert (status, ["ann", "1/1", "1/1"] in map(str.split, told.splitlines())) == (0, True), errors


ON_TWISTED = """
import sys
from twisted.internet.defer import ensureDeferred
from twisted.internet.task import react
from cluster.client.on_twisted import TwistedClient

async def main(reactor, url, assignment, submissions):
    client = TwistedClient(reactor, url)
    told = []
    grades = await client.grade(assignment, submissions, told.append)
    assert grades == told
    print(*(f"{grade.name}={grade.points:g}" for grade in grades))
    await client.close()

react(lambda *arguments: ensureDeferred(main(*arguments)), sys.argv[1:])
"""


@pytest.mark.exhaustive
def test_the_client_for_twisted_grades_too(url: str, course: Path) -> None:
    command = [sys.executable, "-c", ON_TWISTED, url, str(course / "bank"), str(course / "class")]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    assert (done.stdout, done.stderr) == ("ann=1 Jürgen=0\n", "")


@pytest.mark.exhaustive
def test_grading_imports_neither_markdown_nor_the_judging_of_contests():
    script = (
        "import sys, cluster.teaching.cli.grade, cluster.teaching.class_grading.grader; print(*sys.modules)"
    )
    modules = subprocess.check_output([sys.executable, "-c", script], text=True).split()
    assert "cluster.teaching.scoring.tasks.job_queue" in modules
    assert {"markdown_it", "cluster.teaching.scoring.contest.judging"}.isdisjoint(modules)
