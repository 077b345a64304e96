"""Each stored attempt gets one result, whatever fails."""

import attrs
import pytest

from cluster.core.events import RequestArrived
from cluster.gateway.backlog_window import PATIENCE_S
from cluster.teaching.api.exercises import FREE_FAILURES
from cluster.teaching.exercise_server.service import submissions
from cluster.teaching.exercise_server.service.queue import (
    BUSY_PAUSE_S,
    HOLD_S,
    HOST_TRIES_MAX,
    POLL_S,
    RETRY_S,
    TRIES_MAX,
)
from cluster.wire.jobs import (
    Compilation,
    HostFault,
    JobResult,
    Refusal,
    RefusalReason,
    Run,
    Verdict,
    build_host_fault,
)
from tests.support.gateway.fake_gateway import report_long
from tests.support.teaching.exercise_world import FILES, ExerciseWorld, build_version, describe_publication


def wait(world, seconds):
    world.gateway.clock.pump([POLL_S] * int(seconds / POLL_S + 1))


def submit_backlog(world):
    students = [each["credential"] for each in world.enrol(*(f"student-{number}" for number in range(12)))]
    for student in students:
        world.submit(student)
    return students


def count_served_students(world):
    return len({event.student for event in world.gateway.events if isinstance(event, RequestArrived)})


def test_an_attempt_waits_while_the_cluster_refuses_programs():
    world = ExerciseWorld()
    world.submit(world.first)
    for _each in range(10):
        world.respond(Refusal(RefusalReason.OVERLOADED, "busy"))
        wait(world, RETRY_S)
    assert world.list_statuses(world.first) == ["pending"]
    world.respond()
    assert world.list_statuses(world.first) == ["graded"]


@pytest.mark.parametrize("reason", [RefusalReason.OVERLOADED, RefusalReason.QUEUE_TIMEOUT])
def test_a_backlog_pauses_briefly_when_the_workers_are_busy(reason):
    world = ExerciseWorld()
    students = submit_backlog(world)
    width = count_served_students(world)
    world.respond(Refusal(reason, "busy", retry_after_s=30))
    assert count_served_students(world) == width < len(students)
    world.gateway.clock.advance(BUSY_PAUSE_S)
    world.respond()
    assert [world.list_statuses(student) for student in students] == [["graded"]] * len(students)


def test_an_attempt_without_a_suitable_worker_leaves_its_place_to_the_next():
    world = ExerciseWorld()
    students = submit_backlog(world)
    world.respond(Refusal(RefusalReason.NO_WORKER, "no such JDK", retry_after_s=30))
    assert count_served_students(world) == len(students)


def test_an_attempt_that_the_cluster_never_finishes_is_not_used():
    world = ExerciseWorld(attempts=1)
    world.submit(world.first)
    for _each in range(TRIES_MAX):
        assert world.list_statuses(world.first) == ["pending"]
        world.respond(JobResult(Verdict.WORKER_LOST, "three workers failed"))
        wait(world, RETRY_S)
    assert world.list_statuses(world.first) == ["ungraded"]
    assert world.submit(world.first)[0] == 202


def test_a_submission_that_breaks_the_checker_is_free_only_a_few_times():
    world = ExerciseWorld(attempts=1)
    runs = (Run(Verdict.CHECKER_ERROR, message="4711"),)
    for _each in range(FREE_FAILURES + 1):
        assert world.submit(world.first)[0] == 202
        world.respond(JobResult(Verdict.CHECKER_ERROR, compilation=Compilation(), runs=runs))
    assert world.submit(world.first)[0] == 403
    assert "4711" not in str(world.call("GET", "/v1/student/attempts/1", world.first))


@pytest.mark.exhaustive
@pytest.mark.parametrize("verdict", [Verdict.EXPIRED, Verdict.WORKER_LOST, Verdict.INTERNAL_ERROR])
def test_a_submission_that_never_finishes_shows_no_test_and_is_free_only_a_few_times(verdict):
    world = ExerciseWorld(attempts=1)
    for _each in range(FREE_FAILURES + 1):
        assert world.submit(world.first)[0] == 202
        for _try in range(TRIES_MAX):
            world.respond(JobResult(verdict, "4711", compilation=Compilation(), runs=(Run(Verdict.OK),)))
            wait(world, RETRY_S)
    assert world.submit(world.first)[0] == 403
    result = world.call("GET", "/v1/student/attempts/1", world.first)[1]["result"]
    assert (result["points"], result["tests"], "4711" in str(result)) == (None, [], False)


def test_submissions_without_a_program_are_always_free():
    world = ExerciseWorld(attempts=1)
    for _each in range(FREE_FAILURES + 1):
        world.submit(world.first, files={"files": {"notes.txt": ""}})
    assert world.list_statuses(world.first) == ["ungraded"] * (FREE_FAILURES + 1)
    assert world.call("GET", "/v1/student", world.first)[1]["attempts_left"] == 1


@pytest.mark.parametrize("damage", [{"points": float("inf")}, {"points": "many"}, {"name": 7}])
def test_a_version_with_invalid_values_leaves_the_attempt_ungraded(damage):
    world, version = ExerciseWorld(), build_version()
    items = tuple(attrs.evolve(item, **damage) for item in version.rubric.items)
    version = attrs.evolve(version, rubric=attrs.evolve(version.rubric, items=items))
    assert world.call("POST", "/v1/exercises", "ann", describe_publication(version=version))[0] == 200
    world.submit(world.first)
    for _each in range(TRIES_MAX):
        world.respond()
        wait(world, RETRY_S)
    assert world.list_statuses(world.first) == ["ungraded"]
    assert world.call("GET", "/v1/student/attempts/1", world.first)[0] == 200


def test_one_student_cannot_fill_the_quota_of_the_class(monkeypatch):
    monkeypatch.setattr(submissions, "STUDENT_BYTES_MAX", 15_000)
    world, large = ExerciseWorld(), {"files": {"Main.java": "class Main { }" + " " * 10_000}}
    statuses = [world.submit(each, files=large)[0] for each in (world.first, world.first, world.second)]
    assert statuses == [202, 413, 202]


def test_a_gateway_holds_its_attempt_and_a_stopped_one_loses_it():
    world = ExerciseWorld()
    world.submit(world.first)
    started = len(world.list_waiting())
    wait(world, 3 * HOLD_S)
    assert len(world.list_waiting()) == started
    world.service.queue.stop()
    world.service.queue.start()
    wait(world, HOLD_S)
    assert len(world.list_waiting()) == 2 * started
    world.respond()
    assert world.list_statuses(world.first) == ["graded"]


def test_a_starved_attempt_is_graded_once_a_host_has_time():
    world = ExerciseWorld()
    world.submit(world.first)
    for tries in range(HOST_TRIES_MAX - 1):
        world.respond(build_host_fault(HostFault.STARVED, "overloaded"))
        wait(world, RETRY_S * 2**tries)
    assert world.list_statuses(world.first) == ["pending"]
    world.respond()
    assert world.list_statuses(world.first) == ["graded"]


def test_a_later_grading_tells_the_leader_that_it_is_a_retry():
    world = ExerciseWorld()
    world.submit(world.first)
    assert {request.is_client_retry for request in world.list_waiting()} == {False}
    world.respond(build_host_fault(HostFault.STARVED, "overloaded"))
    wait(world, RETRY_S)
    assert {request.is_client_retry for request in world.list_waiting()} == {True}


@pytest.mark.exhaustive
def test_attempts_that_starve_in_all_retries_never_count():
    world = ExerciseWorld(attempts=1)
    for _each in range(FREE_FAILURES + 1):
        world.submit(world.first)
        for tries in range(HOST_TRIES_MAX):
            world.respond(build_host_fault(HostFault.STARVED, "overloaded"))
            wait(world, RETRY_S * 2**tries)
    assert world.list_statuses(world.first) == ["ungraded"] * (FREE_FAILURES + 1)
    result = world.call("GET", "/v1/student/attempts/1", world.first)[1]["result"]
    assert "uses no attempt" in result["feedback"]
    assert world.submit(world.first)[0] == 202


@pytest.mark.parametrize("is_interrupted", [True, False])
def test_attempts_are_graded_after_the_clock_is_set_back(is_interrupted):
    world = ExerciseWorld()
    world.submit(world.first)
    programs = len(world.list_waiting())
    if is_interrupted:
        world.service.queue.stop()
        world.respond()
    world.gateway.jobs.now = lambda: world.gateway.utc() - 7200
    world.service.queue.start()
    world.submit(world.first)
    wait(world, 2 * HOLD_S)
    assert len(world.list_waiting()) == programs
    world.respond()
    assert world.list_statuses(world.first) == ["graded", "graded"]


def count_students(world):
    return len({each.student for each in world.list_waiting()})


def overfill_window(world):
    """Submit two attempts more than the window takes, and return its width."""
    width = 2 * world.gateway.view.slots
    for student in world.enrol(*(f"t{number}" for number in range(width + 2))):
        world.submit(student["credential"])
    assert count_students(world) == width
    return width


def test_long_attempt_gives_its_place_to_the_next():
    world = ExerciseWorld()
    width = overfill_window(world)
    report_long(world.gateway.requests, world.list_waiting()[0])
    world.gateway.clock.advance(0)
    assert count_students(world) == width + 1
    assert {(each.patience_s, each.run_s) for each in world.list_waiting()} == {(PATIENCE_S, 0)}


def test_attempt_passes_the_backlog_of_another_tenant():
    world = ExerciseWorld()
    width = overfill_window(world)
    exercise = world.call("POST", "/v1/exercises", "bob", describe_publication())[1]
    enrolled = world.call(
        "POST", f"/v1/exercises/{exercise['id']}/students", "bob", {"students": [{"id": "b"}]}
    )
    world.submit(enrolled[1]["students"][0]["credential"])
    assert (count_students(world), world.list_waiting()[-1].owner) == (width + 1, "bob")


def test_t9_runs_name_their_student_and_do_not_queue_behind_attempts():
    world = ExerciseWorld()
    world.submit(world.first)
    for credential in (world.first, world.second):
        world.send("POST", "/v1/student/run", credential, FILES)
    attempt, own, other = world.list_waiting()[-3:]
    assert attempt.student == own.student != other.student
    assert attempt.tenant != own.tenant == "ann"
