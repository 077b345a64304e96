"""Grading against a gateway that fails, refuses and comes back, and what is not run twice."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from cluster.client import Client
from cluster.errors import ConfigError, JobError, StorageError, Unavailable
from cluster.grading.scoring.grades import Grade
from cluster.grading.scoring.responses import RunResult
from cluster.grading.steps.result_cache import InMemory, Store
from tests.support.grading_gateway import GradingGateway, serving
from tests.support.listeners import listening
from tests.unit.grading.test_assignment import TEST, made


@pytest.fixture
def gateway() -> GradingGateway:
    return GradingGateway()


@pytest.fixture
def url(gateway: GradingGateway) -> Iterator[str]:
    with serving(gateway) as address:
        yield address


@pytest.fixture
def course(tmp_path: Path) -> Path:
    made(
        tmp_path,
        **{
            "sum/1.in": "1\n",
            "sum/1.out": "9\n",
            "sum/2.in": "2\n" * 4000,
            "sum/2.out": "9\n",
            "sum/3.in": "3\n",
            "sum/3.out": "8\n",
            "class/ann/Sum.java": "class Sum { } // prints 9",
            "class/bo/Sum.java": "class Sum { } // prints 8",
        },
    )
    return tmp_path


def points(grades: Iterator[Grade]) -> dict[str, float | None]:
    return {grade.name: grade.points for grade in grades}


def test_three_lines_grade_a_class(url: str, course: Path) -> None:
    assert points(Client(url).grade(course / "sum", course / "class")) == {"ann": 2, "bo": 1}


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


def test_two_gradings_at_once_need_two_folders(tmp_path: Path) -> None:
    """A message to delete the file would cost the answers of the other one."""
    store = Store(tmp_path / "answers")
    store.put("a", RunResult("ok"))
    with pytest.raises(StorageError, match=r"another `javacluster grade` writes to .*--results"):
        Store(tmp_path / "answers").put("b", RunResult("ok"))
    store.close()


def test_requests_are_retried_after_outages_and_overload(
    url: str, gateway: GradingGateway, course: Path
) -> None:
    gateway.faults = [200, 0, 0, 502, 500, 429, 503, 200, 0, 0, 503, 200, 0, 502]
    gateway.room = 1
    slept: list[float] = []
    found = Client(url, sleep=slept.append).grade(course / "sum", course / "class")
    assert points(found) == {"ann": 2, "bo": 1}
    assert gateway.ran == {"1": 2, "2": 2, "3": 2}
    assert 7.0 in slept, "Retry-After is kept"


def test_a_wrong_address_fails_fast(course: Path) -> None:
    slept: list[float] = []
    with listening() as down, pytest.raises(Unavailable, match="no gateway answers"):
        points(Client(down, sleep=slept.append).grade(course / "sum", course / "class"))
    assert sum(slept) < 20


def test_expired_uploads_are_sent_again(url: str, gateway: GradingGateway, course: Path) -> None:
    kept = InMemory()
    points(Client(url).grade(course / "sum", course / "class/ann", kept=kept))
    assert gateway.asked["PUT /v1/files"] == 1
    points(Client(url).grade(course / "sum", course / "class/bo", kept=kept))
    assert gateway.asked["PUT /v1/files"] == 1, "the gateway has it"
    gateway.forget_files()
    points(Client(url).grade(course / "sum", course / "class"))
    assert gateway.asked["PUT /v1/files"] == 2


def test_points_of_groups_and_of_the_whole(url: str, course: Path) -> None:
    made(course, **{"sum/assignment.yml": "groups: [{tests: ['1', '2'], points: 6}]\npoints: 2\nout_of: 16"})
    (ann, bo) = Client(url).grade(course / "sum", course / "class")
    assert [(each.points, each.points_max) for each in (ann, bo)] == [(12, 16), (4, 16)]


def test_nothing_after_the_first_failure_is_run(url: str, gateway: GradingGateway, course: Path) -> None:
    made(course, **{"sum/assignment.yml": "stop: true"})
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


def test_a_compiler_timeout_leaves_the_grade_empty(url: str, gateway: GradingGateway, course: Path) -> None:
    made(course, **{"class/ann/Sum.java": "class Sum { compiles slowly }"})
    kept = InMemory()
    for tries in (3, 6):
        (ann,) = Client(url).grade(course / "sum", course / "class/ann", kept=kept)
        assert (ann.points, ann.trouble) == (None, "compiling took longer than 10 s")
        assert gateway.ran["compiler"] == tries, "it is tried anew"


def test_a_discovery_timeout_leaves_the_grade_empty(url: str, gateway: GradingGateway, course: Path) -> None:
    made(course, **{"class/ann/Sum.java": "class Sum { is listed slowly }"})
    (ann,) = Client(url).grade(course / "sum", course / "class/ann")
    assert (ann.points, gateway.ran["JUnit"]) == (None, 3)
    assert ann.trouble == "JUnit did not list the tests of SumTest: ran longer than 10 s"


def test_a_wrong_package_is_reported_to_the_teacher_too(url: str, course: Path) -> None:
    made(course, **{"class/ann/Sum.java": "package ann; class Sum { } // prints 9"})
    (ann,) = Client(url).grade(course / "sum", course / "class/ann")
    assert (ann.points, ann.notes, ann.compiler) == (2, ("not in package ann",), "")


def test_a_solution_beside_the_tests_is_no_part_of_them(url: str, course: Path) -> None:
    """Otherwise it would take the place of each student's own classes."""
    made(course, **{"sum/Sum.java": "class Sum { } // prints 9"})
    made(course, **{"class/ann/Sum.java": "class Sum { int a; } // prints 8"})
    made(course, **{"class/bo/Sum.java": "class Sum { int b; } // prints 7"})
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


def test_a_request_that_is_too_large_harms_no_other(url: str, gateway: GradingGateway, course: Path) -> None:
    gateway.most = 2000
    made(course, **{"class/cy/Sum.java": f"class Sum {{ }} // prints 9 {' ' * 2000}"})
    found = {each.name: each for each in Client(url).grade(course / "sum", course / "class")}
    assert (found["ann"].points, found["bo"].points, found["cy"].points) == (2, 1, None)
    assert found["cy"].trouble == "too large"


def test_what_the_cluster_does_not_have_is_reported_once(url: str, course: Path) -> None:
    made(course, **{"sum/assignment.yml": "java: 99"})
    with pytest.raises(ConfigError, match=r"java\.version of the assignment: no node has it"):
        list(Client(url).grade(course / "sum", course / "class"))


def test_a_token_is_sent(url: str, gateway: GradingGateway, course: Path) -> None:
    points(Client(url, token="jc_a").grade(course / "sum", course / "class"))
    assert gateway.tokens == {"Bearer jc_a"}


def test_who_needs_a_token_is_reported_where_it_belongs(
    url: str, gateway: GradingGateway, course: Path
) -> None:
    gateway.faults = [200, 401, 401]
    with pytest.raises(JobError, match="JAVACLUSTER_TOKEN"):
        points(Client(url).grade(course / "sum", course / "class"))


def test_requests_are_plain_json(url: str, gateway: GradingGateway, course: Path) -> None:
    points(Client(url).grade(course / "sum", course / "class/ann"))
    assert gateway.last_program["files"] == {"Sum.java": "class Sum { } // prints 9"}
    assert gateway.last_program["tests"][0] == {"name": "1", "points": 1, "stdin": "1\n", "expected": "9\n"}
