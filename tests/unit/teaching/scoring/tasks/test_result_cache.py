"""Cached results are reused until a change invalidates them."""

from __future__ import annotations

from pathlib import Path

import pytest

from cluster.client import Client
from cluster.errors import StorageError
from cluster.teaching.scoring.points.responses import ProgramOutcome
from cluster.teaching.scoring.tasks.result_cache import InMemory, Store
from tests.support.folders import made
from tests.support.teaching.grading_course import HALF, TESTS
from tests.support.teaching.grading_files import points
from tests.support.teaching.grading_gateway import GradingGateway


def test_only_what_a_corrected_test_changes_is_run_again(
    url: str, gateway: GradingGateway, course: Path, tmp_path: Path
) -> None:
    for again in range(2):
        store = Store(tmp_path / "answers")
        assert points(Client(url).grade(course / "sum", course / "class", kept=store)) == {"ann": 2, "bo": 1}
        store.close()
        assert gateway.ran == {"1": 2, "2": 2, "3": 2}, again
    made(course, **{"sum/3.out": "9\n", "sum/assignment.yml": "points: {1: 5}"})
    store = Store(tmp_path / "answers")
    assert points(Client(url).grade(course / "sum", course / "class", kept=store)) == {"ann": 7, "bo": 0}
    assert gateway.ran == {"1": 2, "2": 2, "3": 4}
    store.close()
    store = Store(tmp_path / "answers", again=True)
    points(Client(url).grade(course / "sum", course / "class", kept=store))
    store.close()


def test_an_interrupted_grading_resumes(url: str, gateway: GradingGateway, course: Path) -> None:
    """Jobs that were sent are found again by their keys, and answers that came are not asked for."""
    kept = InMemory()
    grades = Client(url).grade(course / "sum", course / "class", kept=kept)
    first = next(grades)
    grades.close()
    assert points(Client(url).grade(course / "sum", course / "class", kept=kept)) == {"ann": 2, "bo": 1}
    assert (first.name, gateway.ran) == ("ann", {"1": 2, "2": 2, "3": 2})


@pytest.mark.exhaustive
def test_two_gradings_at_once_need_two_folders(tmp_path: Path) -> None:
    """A message to delete the file would cost the answers of the other one."""
    store = Store(tmp_path / "answers")
    store.put("a", ProgramOutcome("ok"))
    with pytest.raises(StorageError, match=r"another `javacluster grade` writes to .*--results"):
        Store(tmp_path / "answers").put("b", ProgramOutcome("ok"))
    store.close()


def test_a_new_jdk_or_jar_invalidates_cached_results(grade, gateway):
    kept, runs = InMemory(), []
    for jdk, jar in (("17.0.1", "a"), ("17.0.1", "a"), ("17.0.2", "a"), ("17.0.2", "b")):
        gateway.jdks = [jdk]
        grade({"Checks.java": TESTS, "lib/course.jar": jar}, kept, ann=HALF)
        runs.append(gateway.ran["pays"])
    assert runs == [2, 2, 4, 6]


def test_a_new_version_of_a_built_in_library_invalidates_cached_results(grade, gateway):
    kept, runs = InMemory(), []
    for digest in ("a", "a", "b"):
        gateway.libraries = [{"name": "junit5", "packages": [], "java": gateway.jdks, "digests": [digest]}]
        grade({"Checks.java": TESTS}, kept, ann=HALF)
        runs.append(gateway.ran["pays"])
    assert runs == [2, 2, 4]
