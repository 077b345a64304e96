"""`javacluster submit` lists its files, and asks before it wastes a limited attempt."""

import json
import re
import uuid
from datetime import UTC, datetime, timedelta

import pytest
from click.testing import CliRunner

from cluster.cli import main
from cluster.client import Client
from cluster.errors import Unavailable
from cluster.teaching.api.exercises import Enrolment, RulesAsked
from cluster.teaching.cli.exercises import submit as command
from cluster.teaching.client.exercises import Link, StudentClient
from tests.support.folders import made
from tests.support.teaching.exercise_world import build_version

RIGHT = """public class Main { public static void main(String[] a) {
    System.out.print(2 * new java.util.Scanner(System.in).nextInt()); } }"""
BROKEN = {"src/Main.java": "class Main {\n int f() { } }"}
VERSIONS = {f"v{number}/Main.java": RIGHT for number in range(4)}


@pytest.fixture
def url(shared):
    return f"http://127.0.0.1:{shared.http_port}"


@pytest.fixture
def submit(url, tmp_path, monkeypatch):
    """Submit files to a new exercise. With an answer, there is a terminal. The result has `used` attempts."""

    def run(files, *options, answer=None, attempts=3, **rules):
        teacher = Client(url).exercises
        exercise = teacher.publish(uuid.uuid4().hex, build_version(), RulesAsked(attempts=attempts, **rules))
        (student,) = teacher.enrol(exercise.id, [Enrolment(id="ann")])
        link = str(Link(url, exercise.id, student.credential))
        if answer is not None:
            monkeypatch.setattr(command, "_has_terminal", lambda: True)
        result = CliRunner().invoke(main, ["submit", *options, link, str(made(tmp_path, **files))], answer)
        result.used = teacher.delete(exercise.id).attempts
        return result

    return run


def test_late_work_is_reported_with_the_grade_after_its_penalty(submit):
    now, day = datetime.now(UTC), timedelta(days=1)
    result = submit({"Main.java": RIGHT}, deadline=now - day, late_until=now + day, late_penalty=50)
    points = float(re.search(r"^(\S+) of \1 points$", result.stdout, re.MULTILINE)[1])
    assert (
        f"Your grade: {points / 2:g} of {points:g} points (attempt 1, {points / 2:g} deducted"
        in result.stderr
    )


def test_json_has_the_attempt_and_the_grade(submit):
    result = json.loads(submit({"Main.java": RIGHT}, "--json").stdout)
    assert (result["files"], result["attempts_left"]) == (["Main.java"], 2)
    assert result["attempt"]["points"] == result["grade"]["points"] == result["grade"]["points_max"]
    assert json.loads(submit({"Main.java": RIGHT}, "--json", "--dry-run").stdout)["attempt"] is None


def test_only_a_link_that_leaves_the_folder_gets_a_warning(submit, tmp_path, tmp_path_factory):
    outside = made(tmp_path_factory.mktemp("outside"), **{"diary.txt": "private"}) / "diary.txt"
    (tmp_path / "far.txt").symlink_to(outside)
    (tmp_path / "near.txt").symlink_to("own.txt")
    result = submit({"Main.java": RIGHT, "own.txt": "1"}, "--dry-run")
    warnings = [line for line in result.stderr.splitlines() if "is a link" in line]
    assert warnings == [f"warning: {tmp_path}/far.txt is a link to {outside}, whose content is submitted"]
    assert "near.txt" in result.stderr


@pytest.mark.parametrize(
    ("files", "message"),
    [
        ({f"A{n}.java": f"class A{n} {{ }}" for n in range(201)}, "201 files, and a submission may have 200"),
        ({"Main.java": RIGHT.ljust(2**20 + 1)}, "have 1048577 bytes, and a submission may have 1.0 MiB"),
    ],
)
def test_a_refusal_names_the_limit_that_is_exceeded(submit, files, message):
    result = submit(files)
    assert (message in result.stderr, result.used) == (True, 0)


def test_several_versions_are_listed_and_need_a_confirmation(submit):
    result = submit(VERSIONS, answer="\n")
    assert result.stderr.splitlines()[1:5] == [f"  {name}" for name in VERSIONS]
    assert ("Main has 4 versions" in result.stderr, result.exit_code, result.used) == (True, 65, 0)


@pytest.mark.parametrize(("answer", "used"), [("n\n", 0), ("y\n", 1)])
def test_code_that_does_not_compile_needs_a_confirmation(submit, answer, used):
    result = submit(BROKEN, answer=answer)
    assert "src/Main.java:2: missing return statement\nThis uses one of your 3" in result.stderr
    assert result.used == used


@pytest.mark.parametrize(("options", "answer"), [((), None), (("--yes",), "")])
def test_without_a_terminal_or_with_yes_it_warns_and_submits(submit, options, answer):
    result = submit(BROKEN, *options, answer=answer)
    assert ("warning: the code does not compile" in result.stderr, "anyway" in result.stderr) == (True, False)
    assert (result.exit_code, result.used) == (1, 1)


@pytest.mark.parametrize(("files", "attempts"), [({"Copy of Main.java": RIGHT}, 3), (BROKEN, None)])
def test_right_code_and_unlimited_attempts_get_no_question(submit, files, attempts):
    result = submit(files, answer="", attempts=attempts)
    assert ("warning" in result.stderr, result.used) == (False, 1)


def test_a_dry_run_checks_and_submits_nothing(submit):
    result = submit(BROKEN, "--dry-run", attempts=None)
    assert ("does not compile" in result.stderr, result.exit_code, result.used) == (True, 0, 0)


def test_a_failed_check_does_not_prevent_the_submission(submit, monkeypatch):
    def refuse(*_arguments):
        raise Unavailable("the cluster is busy", 1)

    monkeypatch.setattr(StudentClient, "run", refuse)
    result = submit({"Main.java": RIGHT}, answer="")
    assert ("could not be compiled" in result.stderr, result.exit_code, result.used) == (True, 0, 1)
