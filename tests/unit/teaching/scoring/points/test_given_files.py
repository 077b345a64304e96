"""A submission of `grade` that changes a starter file on which the tests rely."""

import pytest

from cluster.client import Client
from tests.support.folders import made
from tests.support.teaching.grading_course import FULL, HALF, STUB, TESTS

PROJECT = {
    "pom.xml": "<project/>",
    "src/test/java/Checks.java": TESTS,
    "src/main/java/Bank.java": STUB,
    "src/main/java/Audit.java": "class Audit { }",
    "solution/Bank.java": FULL,
}
CHANGED = "class Audit { void owes() { } }"


@pytest.fixture
def grade(url, tmp_path):
    def run(bank, settings=""):
        made(tmp_path / "task", **PROJECT, **{"assignment.yml": settings})
        made(tmp_path / "ann", **{"Bank.java": bank, "Audit.java": CHANGED})
        (result,) = Client(url).grade(tmp_path / "task", tmp_path / "ann")
        return result

    return run


def test_change_that_gains_no_points_is_no_doubt(grade):
    assert grade(FULL).points == 2


def test_change_that_gains_points_is_a_doubt_with_an_answer_either_way(grade):
    (doubt,) = grade(HALF).doubts
    settings = [f"{key}: {value}" for answer in doubt.answers for key, value in answer.settings.items()]
    assert [grade(HALF, each).points for each in settings] == [1, 2]


def test_changed_class_that_is_refused_a_secret_file_is_a_doubt(grade):
    (doubt,) = grade(f"{STUB} // opens due.txt").doubts
    assert "changes Audit.java, and its code may not open due.txt" in doubt.cause
    assert not grade(f"{STUB} // opens due.txt", "provided_files: [Audit.java]").doubts
