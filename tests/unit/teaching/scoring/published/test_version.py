"""The contents of a published version, and the part that students see."""

from pathlib import Path

import attrs
import pytest

from cluster.errors import ConfigError
from cluster.teaching.assignments.folder import read_assignment
from cluster.teaching.scoring.model.assignment import Environment
from cluster.teaching.scoring.model.doubts import list_doubts
from cluster.teaching.scoring.model.settings import JavaSettings, Settings
from cluster.teaching.scoring.model.submission import Contents
from cluster.teaching.scoring.points.rubric import Rubric, build_items
from cluster.teaching.scoring.published.version import create_version, decode_version, encode_version
from cluster.teaching.scoring.tasks.modules import ModuleRequests
from tests.support.folders import made
from tests.support.teaching.data_roles import settle_by_names
from tests.support.teaching.exercise_world import build_version
from tests.support.teaching.problem_packages import icpc, write

TEST = "class %s { @org.junit.jupiter.api.Test void runs() { new Bank(); new Oracle(); } }"
PROJECT = {
    "pom.xml": "<project/>",
    "assignment.yml": "hidden: [SecretTest]",
    "src/main/java/Bank.java": "class Bank implements Payer { }",
    "src/main/java/Payer.java": "interface Payer { }",
    "src/main/resources/rates.txt": "1",
    "src/test/java/BankTest.java": TEST % "BankTest",
    "src/test/java/SecretTest.java": TEST % "SecretTest",
    "src/test/java/Oracle.java": "class Oracle { }",
    "src/test/resources/answers.txt": "2",
    "solution/Bank.java": "class Bank implements Payer { int theSolution; }",
}


def publish(folder, *shown):
    assignment = read_assignment(folder).as_exercise(shown)
    items = build_items(assignment, None, is_solution=False)
    rubric = Rubric(assignment, items, environment=Environment(JavaSettings(), "", 100))
    return create_version(settle_by_names(rubric), 2, "", shown)


def test_students_see_the_starter_code_and_what_it_is_given(tmp_path):
    version = publish(made(tmp_path, **PROJECT))
    assert {file.name: file.locked for file in version.files} == {
        "Bank.java": False,
        "Payer.java": True,
        "rates.txt": True,
    }


def test_students_get_no_junit_code_that_only_runs_the_tests(tmp_path):
    files = {
        "src/main/java/Runner.java": "import org.junit.runner.*; class Runner { SecretTest all; }",
        "src/main/java/Checks.java": "import org.junit.Assert; class Checks { }",
        "src/main/java/Payer.java": "interface Payer { Checks CHECKS = null; }",
    }
    names = {file.name for file in publish(made(tmp_path, **PROJECT | files)).files}
    assert ("Runner.java" in names, "Checks.java" in names) == (False, True)


def test_further_files_are_shown_on_request_unless_they_have_hidden_tests(tmp_path):
    made(tmp_path, **PROJECT)
    version = publish(tmp_path, "*/BankTest.java", "*/answers.txt")
    assert {"BankTest.java", "answers.txt"} < {file.name for file in version.files if file.locked}
    with pytest.raises(ConfigError, match="has hidden tests"):
        publish(tmp_path, "src/test/java/*")
    with pytest.raises(ConfigError, match="no test, provided class or data file matches"):
        publish(tmp_path, "solution/*")


MIXED = {
    "assignment.yml": "hidden: [secret]\nprovided_files: []",
    "Bank.java": "class Bank { }",
    "solution/Bank.java": "class Bank { int theSolution; }",
    "BankTest.java": """import org.junit.jupiter.api.Test;
        class BankTest {
            @Test void shown() { new Bank(); new Fixture("rates.txt"); }
            @Test void secret() { new Oracle("answers.txt", "input.txt"); }
        }""",
    "Fixture.java": "class Fixture { Fixture(String name) { } }",
    "Oracle.java": "class Oracle { Oracle(String... names) { } }",
    **dict.fromkeys(("rates.txt", "answers.txt", "input.txt"), "1"),
    "tests/a.in": "input.txt",
    "tests/a.out": "1",
}


def list_secrets_by_job(version):
    requests = ModuleRequests(version.rubric.assignment, version.environment).for_submissions(version.rubric)
    tasks, _notes = requests.tasks(Contents({"Bank.java": "class Bank { Oracle wanted; }"}, {}, ()))
    files = ((task.request.unit_tests or task.request).files for task in tasks)
    return [each.keys() & {"Oracle.java", "answers.txt", "input.txt"} for each in files]


def test_no_job_with_visible_output_has_the_files_of_hidden_tests(tmp_path):
    whole, visible, cases = list_secrets_by_job(publish(made(tmp_path, **MIXED)))
    assert whole == {"Oracle.java", "answers.txt", "input.txt"}
    assert visible == cases == {"input.txt"}
    assert list_secrets_by_job(publish(tmp_path, "Oracle.java", "answers.txt"))[2] == whole


def test_the_stored_form_has_neither_the_solution_nor_a_local_path(tmp_path):
    version = publish(made(tmp_path, **PROJECT))
    data = encode_version(version)
    assert (b"theSolution" in data, bytes(tmp_path) in data) == (False, False)
    assert decode_version(data) == version


def test_a_package_is_stored_with_its_tests_and_without_the_jurys_solutions(tmp_path):
    version = publish(write(tmp_path, icpc() | {"submissions/accepted/A.java": "class TheSolution { }"}))
    data = encode_version(version)
    problem, original = (each.rubric.assignment.problem for each in (decode_version(data), version))
    assert b"TheSolution" not in data
    assert [test.answer.read() for test in problem.tests] == [test.answer.read() for test in original.tests]
    assert attrs.evolve(problem, tests=()) == attrs.evolve(original, tests=())


def test_a_version_in_the_first_stored_form_still_opens():
    stored = Path(__file__).with_name("format-1.bin").read_bytes()
    today = build_version()
    rubric = attrs.evolve(today.rubric, environment=attrs.evolve(today.environment, prefers_run=True))
    assert decode_version(stored) == attrs.evolve(today, rubric=rubric, attachments=())


def test_the_language_is_stored(tmp_path):
    version = publish(made(tmp_path, **PROJECT | {"assignment.yml": "language: de"}))
    assert decode_version(encode_version(version)).language == "de"


@pytest.mark.parametrize("language", ["German", "java", "de_DE"])
def test_a_language_that_is_no_code_is_refused(tmp_path, language):
    with pytest.raises(ConfigError, match="language: expected the code"):
        publish(made(tmp_path, **PROJECT | {"assignment.yml": f"language: {language}"}))


@pytest.mark.parametrize(("settings", "count"), [(Settings(), 1), (Settings(expected="any"), 0)])
def test_stored_test_without_an_expected_output_is_a_doubt_unless_the_teacher_asked_for_it(settings, count):
    version = build_version(secret_output=None)
    assignment = attrs.evolve(version.rubric.assignment, settings=settings)
    stored = encode_version(attrs.evolve(version, rubric=attrs.evolve(version.rubric, assignment=assignment)))
    assert len(list_doubts(decode_version(stored).rubric.warnings, settings)) == count
