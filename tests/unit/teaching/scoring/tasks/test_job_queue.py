"""Grading against a gateway that fails, refuses and comes back."""

from __future__ import annotations

import gc
import weakref
from pathlib import Path

import pytest

from cluster.api.steps import StepLoop, Work
from cluster.client import Client
from cluster.errors import ConfigError, JobError, Unavailable
from cluster.teaching.scoring.tasks import job_queue
from cluster.teaching.scoring.tasks.result_cache import InMemory
from tests.support.folders import made
from tests.support.network.listeners import listening
from tests.support.teaching.grading_course import HALF, NOBODY_OWES, TESTS
from tests.support.teaching.grading_files import points
from tests.support.teaching.grading_gateway import GradingGateway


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


def test_a_request_that_is_too_large_harms_no_other(url: str, gateway: GradingGateway, course: Path) -> None:
    gateway.most = 2000
    made(course, **{"class/cy/Sum.java": f"class Sum {{ }} // prints 9 {' ' * 2000}"})
    found = {each.name: each for each in Client(url).grade(course / "sum", course / "class")}
    assert (found["ann"].points, found["bo"].points, found["cy"].points) == (2, 1, None)
    assert found["cy"].trouble == "too large"


def test_an_assignment_that_is_too_large_is_refused_with_its_data_files(url, gateway, tmp_path):
    gateway.most = 2000
    tests = 'class SumTest { @Test void adds() { sum("data/large.txt"); } }'
    made(tmp_path, **{"SumTest.java": tests, "data/large.txt": "x" * 2000})
    with pytest.raises(ConfigError, match=r"the largest are data/"):
        list(Client(url).grade(tmp_path, []))


def test_large_submissions_are_finished_before_further_ones_are_read(url, gateway, course, monkeypatch):
    monkeypatch.setattr(job_queue, "IN_FLIGHT_BYTES", 5000)
    made(course, **{f"many/s{n}/Sum.java": f"class Sum {{ }} // prints {n}".ljust(3000) for n in range(9)})
    sizes = []
    post = job_queue.JobQueue._post
    monkeypatch.setattr(
        job_queue.JobQueue, "_post", lambda queue, bodies: sizes.append(len(bodies)) or post(queue, bodies)
    )
    assert len(points(Client(url).grade(course / "sum", course / "many"))) == 9
    assert max(sizes) <= 2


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


def test_data_files_that_exceed_the_limit_of_a_batch_cost_nobody_a_grade(grade, gateway):
    gateway.batch_max = 2
    students = {name: f"{HALF} // {name}" for name in ("ann", "bo", "cy", "di", "ed")}
    task = {"Checks.java": TESTS.replace("{ }", '{ read("words.txt"); }'), "words.txt": "a" * 5000}
    assert grade(task | NOBODY_OWES, **students) == dict.fromkeys(students, (1, 2))
    gateway.batch_max = 0
    with pytest.raises(
        ConfigError, match=r"too many bytes(.|\n)*list those that no test reads under `leave_out`"
    ):
        grade({})


def test_a_starved_submission_gets_no_points_and_runs_again_next_time(url, gateway, course, monkeypatch):
    answer = gateway.answer
    kept = InMemory()

    def starve_polls(method, path, token, body):
        if method != "GET" or not path.startswith("/v1/jobs/"):
            return answer(method, path, token, body)
        problem = {"status": 502, "detail": "the worker's host is overloaded", "host_fault": "starved"}
        return 200, {"job": "x", "status": "failed", "age_s": 1, "problem": problem}

    with monkeypatch.context() as patch:
        patch.setattr(gateway, "answer", starve_polls)
        starved = list(Client(url).grade(course / "sum", course / "class", kept=kept))
    assert points(starved) == {"ann": None, "bo": None}
    assert all("overloaded" in each.trouble for each in starved)
    graded = Client(url).grade(course / "sum", course / "class", kept=kept)
    assert points(graded) == {"ann": 2, "bo": 1}


@pytest.mark.parametrize(("fault", "ending"), [("damaged", "one version"), ("starved", "in assignment.yml")])
def test_damaged_host_gets_no_advice_about_limits(grade, gateway, monkeypatch, fault, ending):
    answer = gateway.answer

    def fail_polls(method, path, token, body):
        if method != "GET" or not path.startswith("/v1/jobs/"):
            return answer(method, path, token, body)
        problem = {"status": 502, "detail": "the jars must have one version", "host_fault": fault}
        return 200, {"job": "x", "status": "failed", "age_s": 1, "problem": problem}

    monkeypatch.setattr(gateway, "answer", fail_polls)
    with pytest.raises(Unavailable, match=f"{ending}$"):
        grade({"Checks.java": TESTS}, ann=HALF)


def test_steps_that_are_left_after_the_grade_end_without_the_garbage_collector() -> None:
    """The collector may close an inner generator first, and Python 3.11 then prints a traceback."""

    def grading():
        yield from ()
        return "the grade"

    def perform_until_grade():
        steps = job_queue.JobQueue("", InMemory()).add(grading())
        loop = StepLoop(steps)
        while isinstance(step := next(loop), Work):
            loop.result = step.call()
        assert step == "the grade"
        return weakref.ref(steps)

    gc.disable()
    try:
        assert perform_until_grade()() is None
    finally:
        gc.enable()


def test_pending_jobs_do_not_keep_later_submissions_from_the_gateway(url, gateway, course, monkeypatch):
    monkeypatch.setattr(job_queue, "IN_FLIGHT_MAX", 2)
    monkeypatch.setattr(job_queue, "SLOW_MAX", 3)
    made(course, **{f"many/s{n}/Sum.java": f"class Sum {{ }} // prints {n}" for n in range(6)})
    answer = gateway.answer
    polled = []

    def delay_results(method, path, token, body):
        if method != "GET" or not path.startswith("/v1/jobs/") or len(polled) == 12:
            return answer(method, path, token, body)
        polled.append(path.partition("?")[0])
        return 200, {"job": "x", "status": "pending", "age_s": 1}

    monkeypatch.setattr(gateway, "answer", delay_results)
    assert len(points(Client(url).grade(course / "sum", course / "many"))) == 6
    assert len(set(polled)) == 2 + 3
