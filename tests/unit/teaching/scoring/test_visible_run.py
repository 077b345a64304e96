"""Grading omits the job of the visible tests only if its result cannot show the difference."""

import attrs
import pytest
from msgspec.structs import replace

from cluster.teaching.assignments.folder import read_assignment
from cluster.teaching.scoring.model.assignment import Environment
from cluster.teaching.scoring.model.files import File
from cluster.teaching.scoring.model.settings import JavaSettings
from cluster.teaching.scoring.model.submission import Contents, Student, Submission
from cluster.teaching.scoring.points.responses import Compilation, ProgramOutcome, UnitResult
from cluster.teaching.scoring.points.rubric import Rubric, build_items
from cluster.teaching.scoring.points.scorer import grade_submission
from cluster.teaching.scoring.published.results import describe_grade
from cluster.teaching.scoring.tasks.modules import ModuleRequests
from cluster.teaching.scoring.tasks.task import TaskKind
from cluster.teaching.scoring.visible_run import run_tasks, verify_independence, verify_visible_part
from tests.support.folders import made
from tests.support.teaching.grading_course import FULL, TESTS

ENVIRONMENT = Environment(JavaSettings(), "", 100)
WARNING = Compilation("Bank.java:1: warning: walnut\n")


def create_result(text, **verdicts):
    tests = (
        UnitResult("Checks", f"{name}()", verdict, message=text, stdout=text)
        for name, verdict in verdicts.items()
    )
    return ProgramOutcome("ok", compilation=Compilation(), unit_tests=tuple(tests))


PASSED = create_result("walnut", pays="passed", owes="failed")
ALONE = create_result("open", pays="passed")


def finish(rounds, respond):
    """Return the value of a computation, and the number of its jobs."""
    results, jobs = None, 0
    try:
        while True:
            results = [respond(task) for task in rounds.send(results)]
            jobs += len(results)
    except StopIteration as end:
        return end.value, jobs


def create_rubric(folder, tests=TESTS, is_exercise=True):
    assignment = read_assignment(made(folder, **{"Checks.java": tests, "assignment.yml": "hidden: [owes]"}))
    assignment = attrs.evolve(assignment, is_exercise=is_exercise)
    return Rubric(assignment, build_items(assignment, None, is_solution=False))


def may_omit(rubric, result=ALONE):
    requests = ModuleRequests(rubric.assignment, ENVIRONMENT)
    return finish(verify_visible_part(rubric, requests), lambda _task: result)[0].may_omit_visible_job


@pytest.fixture
def grade(tmp_path):
    """Return the result that a student sees, and the number of jobs."""
    base = create_rubric(tmp_path)

    def grade(whole, alone=ALONE, source=FULL, *, may_omit=True, rubric=base):
        rubric = attrs.evolve(rubric, may_omit_visible_job=may_omit)
        requests = ModuleRequests(rubric.assignment, ENVIRONMENT).for_submissions(rubric)
        tasks, _notes = requests.tasks(Contents({"Bank.java": source}, {}, ()))
        results, jobs = finish(
            run_tasks(rubric, requests, tasks), lambda task: whole if task is tasks[0] else alone
        )
        graded = grade_submission(rubric, ENVIRONMENT, Submission(Student("ann"), ()), (), results)
        return describe_grade(graded, reveal=False), jobs

    return grade


@pytest.mark.parametrize(
    ("whole", "alone", "jobs"),
    [
        (PASSED, ALONE, 1),
        (replace(PASSED, hint="walnut", message="walnut"), ALONE, 1),
        (PASSED, create_result("open", pays="failed"), 1),
        (replace(PASSED, compilation=WARNING), ALONE, 2),
        (replace(PASSED, compilation=WARNING), replace(ALONE, compilation=Compilation("open")), 2),
        (replace(PASSED, left_out=("Walnut.java",)), ALONE, 2),
        (create_result("walnut", pays="failed", owes="passed"), create_result("open", pays="failed"), 2),
        (create_result("walnut", pays="failed", owes="passed"), ALONE, 2),
        (create_result("walnut", pays="skipped", owes="passed"), ALONE, 2),
    ],
)
def test_the_result_equals_that_of_both_jobs_and_has_no_text_of_the_first(grade, whole, alone, jobs):
    expected, _jobs = grade(whole, alone, may_omit=False)
    assert grade(whole, alone) == (expected, jobs)
    assert "walnut" not in str(expected).lower()


def test_a_submission_that_names_a_class_with_hidden_tests_needs_both_jobs(grade):
    assert grade(PASSED, source="class Bank { Checks checks; }")[1] == 2


def test_an_unverified_version_needs_both_jobs(grade):
    assert grade(PASSED, may_omit=False)[1] == 2


def test_a_version_may_omit_the_job_only_if_its_visible_part_compiles_silently(tmp_path):
    rubric = create_rubric(tmp_path)
    assert may_omit(rubric)
    assert not may_omit(rubric, replace(ALONE, compilation=WARNING))
    assert not may_omit(rubric, ProgramOutcome("worker_lost"))


def test_grade_omits_the_job_as_an_exercise_does(tmp_path):
    assert may_omit(create_rubric(tmp_path, is_exercise=False))


@pytest.mark.parametrize(("source", "omits"), [(FULL, True), ("class Bank { Checks checks; }", False)])
def test_a_submission_stands_in_for_the_solution_unless_it_names_a_changed_class(tmp_path, source, omits):
    def respond(task):
        return ALONE if "Bank.java" in task.request.files else replace(ALONE, compilation=WARNING)

    rubric = create_rubric(tmp_path, is_exercise=False)
    submission = Submission(Student("ann"), (File.of("Bank.java", source.encode()).as_entry("Bank.java"),))
    rounds = verify_visible_part(rubric, ModuleRequests(rubric.assignment, ENVIRONMENT), [submission])
    assert finish(rounds, respond)[0].may_omit_visible_job == omits


def test_a_version_with_a_disabled_visible_test_never_omits_the_job(tmp_path):
    tests = TESTS.replace("@Test void pays", '@Disabled("later") @Test void pays')
    assert not may_omit(create_rubric(tmp_path, tests))


THREE_TESTS = """import org.junit.jupiter.api.*;
class Checks { Bank bank; @Test void pays() { } @Test void saves() { } @Test void owes() { } }"""
ORDERED_TESTS = THREE_TESTS.replace("class Checks", "@TestMethodOrder(MethodName.class) class Checks")
HALF = create_result("walnut", pays="passed", saves="failed", owes="failed")
NEITHER = create_result("open", pays="failed", saves="failed")


@pytest.mark.parametrize("pays", ["passed", "failed"])
def test_failures_beside_the_hidden_tests_spell_nothing(grade, tmp_path, pays):
    rubric = create_rubric(tmp_path, THREE_TESTS)
    alone = create_result("open", pays=pays, saves="failed")
    first, *others = (
        grade(create_result("walnut", pays=one, saves=other, owes="failed"), alone, rubric=rubric)[0]
        for one, other in [("passed", "failed"), ("failed", "passed"), ("error", "time_limit")]
    )
    assert (others, first.points) == ([first, first], int(pays == "passed"))


@pytest.mark.parametrize(
    ("tests", "needs", "points"),
    [(THREE_TESTS, None, 0), (THREE_TESTS, True, 1), (ORDERED_TESTS, None, 1), (ORDERED_TESTS, False, 0)],
)
def test_a_visible_test_that_needs_a_hidden_one_keeps_its_points(grade, tmp_path, tests, needs, points):
    rubric = attrs.evolve(create_rubric(tmp_path, tests), needs_hidden_tests=needs)
    assert grade(HALF, NEITHER, rubric=rubric)[0].points == points


@pytest.mark.parametrize(("file", "points"), [("Checks.java", 1), ("Bank.java", 0)])
def test_only_the_teachers_compile_error_lets_the_job_with_all_tests_decide(grade, tmp_path, file, points):
    broken = create_result("open", pays="compile_error", saves="compile_error")
    broken = replace(broken, compilation=Compilation(f"{file}:1: error: cannot find symbol\n"))
    assert grade(HALF, broken, rubric=create_rubric(tmp_path, THREE_TESTS))[0].points == points


@pytest.mark.parametrize(
    ("tests", "pays", "expected"),
    [
        (THREE_TESTS, "passed", (None, 0, 1)),
        (THREE_TESTS, "failed", (True, 1, 2)),
        (ORDERED_TESTS, "passed", (False, 0, 1)),
        (ORDERED_TESTS, "failed", (None, 1, 2)),
    ],
)
def test_the_solution_shows_whether_visible_tests_need_hidden_ones(tmp_path, tests, pays, expected):
    def respond(task):
        is_alone = task.kind is TaskKind.VISIBLE_UNIT_TESTS
        return create_result("", pays=pays if is_alone else "passed", saves="passed")

    rubric = create_rubric(made(tmp_path, **{"solution/Bank.java": FULL}), tests)
    rounds = verify_independence(rubric, ModuleRequests(rubric.assignment, ENVIRONMENT))
    rubric, jobs = finish(rounds, respond)
    assert (rubric.needs_hidden_tests, len(rubric.warnings), jobs) == expected
