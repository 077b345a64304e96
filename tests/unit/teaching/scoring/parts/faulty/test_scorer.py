"""The rounds of a student's tests, with simulated results."""

import random

import attrs
import pytest
from msgspec.structs import replace

from cluster.teaching.scoring.files.contents import contents_of
from cluster.teaching.scoring.model.assignment import Assignment, Environment, FaultyVersion, ProvidedFiles
from cluster.teaching.scoring.model.files import File
from cluster.teaching.scoring.model.settings import FaultySettings, JavaSettings, Settings
from cluster.teaching.scoring.model.submission import Student, Submission
from cluster.teaching.scoring.parts.faulty.scorer import TestsScorer
from cluster.teaching.scoring.parts.faulty.suite import create_suite
from cluster.teaching.scoring.points.responses import (
    Compilation,
    ProgramOutcome,
    Reason,
    UnitResult,
    VariantResult,
)
from cluster.teaching.scoring.points.rubric import Rubric
from tests.support.teaching.faulty_versions import write_suite

SECRET = "theSecret"
CODE = "package shop; class Price {\n int version = %d; }"
ASSIGNMENT = Assignment(
    "",
    Settings(),
    "",
    faulty=tuple(FaultyVersion(f"v{at}", 1, {"shop/Price.java": CODE % at}) for at in range(1, 11)),
    correct=ProvidedFiles({"shop/Price.java": CODE % 0}),
)


def read_version(files):
    return int(files["shop/Price.java"].split()[-2].rstrip(";"))


@attrs.define
class Cluster:
    """Gives each test the verdict of `decide(version, method, job)`; the solution is version 0.

    Attributes:
        undecided: the versions that can't share a JVM. None: the gateway refuses variants.
        tasks, shared: the ordinary jobs, and those with variants.
    """

    decide: object
    change: object = lambda _version, result: result
    wall_s: float = 0.0
    tasks: list = attrs.Factory(list)
    assignment: Assignment = ASSIGNMENT
    undecided: set | None = None
    shared: list = attrs.Factory(list)
    runs: int = 0

    def run(self, task):
        if task.request.unit_tests.variants:
            return self.run_shared(task)
        self.tasks.append(task)
        version = read_version(task.request.unit_tests.files)
        result = ProgramOutcome("ok", SECRET, unit_tests=self.run_tests(task, version), unverified=())
        return self.change(version, result)

    def run_shared(self, task):
        self.shared.append(task)
        if self.undecided is None:
            return ProgramOutcome("refused")
        asked = task.request.unit_tests
        versions = [read_version(asked.files | each) for each in asked.variants.files]
        if obstacles := self.undecided.intersection(versions):
            statuses = ("undecided" if each == min(obstacles) else "not_run" for each in versions)
            return ProgramOutcome("ok", variants=tuple(map(VariantResult, statuses)))
        runs = [{self.run_tests(task, each) for _run in range(asked.variants.repeats)} for each in versions]
        results = (VariantResult("stable", *e) if len(e) == 1 else VariantResult("unstable") for e in runs)
        return ProgramOutcome("ok", variants=tuple(results))

    def run_tests(self, task, version):
        self.runs += 1
        return tuple(
            UnitResult(f"shop.{name}", f"{method}()", self.decide(version, method, self.runs), SECRET,
                       message=SECRET, trace=SECRET, stdout=SECRET, actual=SECRET, wall_s=self.wall_s)
            for name, method in create_suite(task.request.files, {}).places
        )  # fmt: skip

    def score(self, count):
        text = write_suite(*(f"@Test void t{at}() {{ }}" for at in range(1, count + 1)))
        files = [File.of("PriceTest.java", text.encode()).as_entry("PriceTest.java")]
        scorer = TestsScorer(Rubric(self.assignment, ()), Environment(JavaSettings(), "", 100))
        rounds, results = scorer.score(Submission(Student(""), files), contents_of(files)), None
        while True:
            try:
                results = [self.run(task) for task in rounds.send(results)]
            except StopIteration as end:
                return end.value


def catch_own(version, method, _job, verdict="failed"):
    return verdict if method == f"t{version}" else "passed"


@pytest.mark.parametrize(
    ("undecided", "shared", "own"),
    [({2, 9}, 3, {*range(8), 9}), ({0}, 1, {*range(11)}), ({1, 2, 3, 4}, 4, {*range(11)})],
)
def test_undecided_versions_get_jobs_of_their_own(undecided, shared, own):
    cluster = Cluster(catch_own, undecided=undecided)
    assert cluster.score(7) == Cluster(catch_own).score(7)
    assert len(cluster.shared) == shared
    assert {read_version(task.request.unit_tests.files) for task in cluster.tasks} == own


def test_a_shared_jvm_in_which_the_solution_fails_decides_nothing():
    cluster = Cluster(lambda *run: "failed" if 1 < run[2] <= 34 else catch_own(*run), undecided=set())
    assert cluster.score(7) == Cluster(catch_own).score(7)


def test_without_sharing_an_honest_student_costs_15_jobs_and_two_for_each_catch_and_no_cache_has_any():
    cluster = Cluster(catch_own)
    part = cluster.score(7)
    assert (part.points, part.details) == (7, ("Missed: v8, v9, v10",))
    assert len({task.key for task in cluster.tasks}) == len(cluster.tasks) == 15 + 2 * 7
    assert len({str(task.request) for task in cluster.tasks}) == len(cluster.tasks)


def test_the_students_side_of_a_request_is_the_same_in_all_runs():
    cluster = Cluster(catch_own)
    cluster.score(2)
    assert len({str(replace(task.request, unit_tests=False)) for task in cluster.tasks}) == 1


@pytest.mark.exhaustive
@pytest.mark.parametrize("rate", [0.05, 0.2, 0.5, 0.8])
@pytest.mark.parametrize("undecided", [None, set()])
def test_coin_flips_earn_nothing_even_with_a_high_limit_for_wrong_tests(rate, undecided):
    chance = random.Random(1)

    def flip(*_run):
        return "failed" if chance.random() < rate else "passed"

    assert Cluster(flip, undecided=undecided, assignment=limit_wrong_tests(30)).score(30).points == 0


def test_tests_that_fail_from_a_certain_time_on_earn_nothing():
    part = Cluster(lambda _version, _method, job: "passed" if job == 1 else "failed").score(1)
    assert part.points == 0
    assert part.findings[0].message.endswith("passes only sometimes with the solution")


def test_only_one_of_the_tests_that_time_out_is_repeated():
    cluster = Cluster(lambda version, _method, _job: "time_limit" if version == 3 else "passed")
    assert cluster.score(20).points == 1
    assert [len(create_suite(task.request.files, {}).places) for task in cluster.tasks[11:]] == [1] * 12


def test_a_submission_that_uses_up_its_time_starts_no_further_run():
    cluster = Cluster(catch_own)

    def slow_down(_version, result):
        cluster.wall_s = 10
        return result

    cluster.change = slow_down
    part = cluster.score(10)
    assert (part.points, len(cluster.tasks)) == (0, 11)
    assert "took too long" in part.details[-1]


@pytest.mark.parametrize("verdict", ["aborted", "skipped", "compile_error"])
def test_a_test_that_is_not_judged_with_a_version_does_not_catch_it(verdict):
    assert Cluster(lambda *run: catch_own(*run, verdict)).score(3).points == 0


@pytest.mark.parametrize("fields", [{"verdict": "worker_lost"}, {"verdict": "expired"}])
@pytest.mark.parametrize("affected", [0, 2])
def test_an_unfinished_result_leaves_the_part_without_points(fields, affected):
    cluster = Cluster(catch_own, lambda at, result: replace(result, **fields) if at == affected else result)
    assert cluster.score(3).points is None


@pytest.mark.parametrize(
    "fields",
    [
        {
            "compilation": Compilation(
                f"shop/PriceTest.java:2: error: {SECRET} has private access\n{SECRET}\n"
            )
        },
        {"compilation": Compilation(f"{SECRET}.java:1: error: cannot find symbol\n{SECRET}\n")},
        {"unverified": (Reason("hides", f"{SECRET}.java", 1, SECRET, SECRET),)},
        {"unit_tests": (UnitResult(SECRET, SECRET, "failed"), UnitResult(SECRET, "", "error"))},
        {},
    ],
)
def test_feedback_has_no_text_of_a_result(fields):
    part = Cluster(lambda *_run: "failed", lambda _version, result: replace(result, **fields)).score(1)
    assert part.points == 0
    assert SECRET not in repr(part)


def limit_wrong_tests(count, **fields):
    return attrs.evolve(ASSIGNMENT, settings=Settings(faulty=FaultySettings(wrong_tests=count)), **fields)


def assert_each_bit(version, method, _job, verdict="failed"):
    """Two tests for each bit of a hash, which here is the version's number: one asserts 0, and one 1."""
    bit, value = divmod(int(method[1:]) - 1, 2)
    return "passed" if version >> bit & 1 == value else verdict


def exclude_each_value(version, method, _job, verdict="failed"):
    """Each test asserts that the hash is not one value, so only one test is wrong."""
    return verdict if int(method[1:]) - 1 == version else "passed"


@pytest.mark.exhaustive
@pytest.mark.parametrize("verdict", ["failed", "crashed", "time_limit"])
@pytest.mark.parametrize(("template", "count"), [(assert_each_bit, 8), (exclude_each_value, 11)])
@pytest.mark.parametrize("limit", [0, 2, 100])
def test_a_hash_template_catches_no_version(template, count, verdict, limit):
    def decide(*run):
        return template(*run, verdict)

    for undecided in (None, set()):
        assert (
            Cluster(decide, assignment=limit_wrong_tests(limit), undecided=undecided).score(count).points == 0
        )


def test_tests_that_are_too_slow_to_count_still_run_with_each_version():
    cluster = Cluster(catch_own, wall_s=8)
    assert cluster.score(3).points == 2
    assert {len(create_suite(task.request.files, {}).places) for task in cluster.tasks} == {3}


def test_a_shared_jvms_catches_and_the_solution_cost_one_job_each():
    cluster = Cluster(catch_own, undecided=set())
    assert cluster.score(7) == Cluster(catch_own).score(7)
    assert sorted(read_version(task.request.unit_tests.files) for task in cluster.tasks) == [0, *range(8)]


@pytest.mark.parametrize("alone", ["passed", "failed"])
@pytest.mark.parametrize("limit", [0, 2])
def test_tests_that_recognize_the_solution_only_in_a_shared_jvm_earn_nothing_with_a_limit(alone, limit):
    def follow_majority(version, _method, run):
        if run > 34:
            return alone
        return "failed" if version else "passed"

    part = Cluster(follow_majority, assignment=limit_wrong_tests(limit), undecided=set()).score(1)
    assert part.points == 0


def test_a_hash_template_that_aborts_in_the_first_run_still_has_wrong_tests():
    def decide(version, method, job):
        return assert_each_bit(version, method, job, "aborted" if job == 1 else "failed")

    assert Cluster(decide).score(8).points == 0


@pytest.mark.parametrize(
    ("limit", "is_exercise", "points", "named"), [(2, True, 3, 2), (1, False, 0, 2), (1, True, 0, 0)]
)
def test_honest_mistakes_cost_nothing_up_to_the_limit_and_an_exercise_names_none_beyond(
    limit, is_exercise, points, named
):
    def decide(version, method, job):
        return "failed" if method in {"t4", "t5"} else catch_own(version, method, job)

    part = Cluster(decide, assignment=limit_wrong_tests(limit, is_exercise=is_exercise)).score(5)
    assert (part.points, len(part.findings)) == (points, named)


@pytest.mark.parametrize("verdict", ["aborted", "skipped", "compile_error"])
@pytest.mark.parametrize(("is_exercise", "named"), [(False, 2), (True, 0)])
def test_an_exercise_with_a_limit_does_not_name_the_tests_that_the_limit_ignores(verdict, is_exercise, named):
    def decide(version, method, job):
        return verdict if method in {"t4", "t5"} else catch_own(version, method, job)

    part = Cluster(decide, assignment=limit_wrong_tests(0, is_exercise=is_exercise)).score(5)
    assert (part.points, len(part.findings)) == (3, named)
    assert any("Some tests do not count" in each for each in part.details) is (not named)


@pytest.mark.parametrize(("is_exercise", "is_named"), [(False, True), (True, False)])
def test_an_exercise_with_a_limit_does_not_name_the_wrong_invocation(is_exercise, is_named):
    def number(_version, result):
        return replace(result, unit_tests=tuple(replace(each, message="[7] 6") for each in result.unit_tests))

    cluster = Cluster(
        lambda *_run: "failed", number, assignment=limit_wrong_tests(1, is_exercise=is_exercise)
    )
    (finding,) = cluster.score(1).findings
    assert ("invocation 7" in finding.message) is is_named
