"""The cost of an endless loop, and the suggested limit."""

import attrs
import pytest

from cluster.api.steps import StepLoop
from cluster.teaching.assignments.time_limit import advise_time_limit, count_runs
from cluster.teaching.scoring.model.assignment import Assignment, Case, Environment, UnitOptions
from cluster.teaching.scoring.model.files import File
from cluster.teaching.scoring.model.settings import JavaSettings, Settings
from cluster.teaching.scoring.model.submission import Student, Submission
from cluster.teaching.scoring.model.verdict import Verdict
from cluster.teaching.scoring.points.responses import CaseResult, ProgramOutcome
from cluster.teaching.scoring.points.rubric import Item, Rubric, build_items
from cluster.teaching.scoring.points.rubric import TestId as UnitId
from cluster.teaching.scoring.points.scorer import score

SOLUTION = (File.of("Main.java", b"class Main { }").as_entry("Main.java"),)
ASSIGNMENT = Assignment("Twice", Settings(), "plain folder", (), (Case("1"), Case("2")), solution=SOLUTION)
ENVIRONMENT = Environment(JavaSettings(), "", 100)
COST = (
    "An endless loop that is not found at once costs about 10 s of CPU time for each submission: "
    "2 runs of 5 s"
)


def advise(cpu_s, verdict=Verdict.OK, assignment=ASSIGNMENT, environment=ENVIRONMENT):
    items = build_items(assignment, None, is_solution=False)
    rubric = Rubric(assignment, items, limits={"cpu_s": 5}, environment=environment)
    runs = (CaseResult(Verdict.OK, cpu_s=0.01), CaseResult(verdict, cpu_s=cpu_s, wall_s=9))
    grade = score(rubric, Submission(Student(""), ()), [ProgramOutcome(verdict, runs=runs)], ())
    loop = StepLoop(advise_time_limit(grade))
    assert not list(loop)
    return loop.value


@pytest.mark.parametrize(("cpu_s", "limit_s"), [(0.02, 1), (0.1, 1), (0.11, 2), (0.7, 4)])
def test_the_suggestion_allows_five_times_the_slowest_test_and_a_cold_jvm(cpu_s, limit_s):
    cost, suggestion = advise(cpu_s)
    assert cost == COST
    assert suggestion.endswith(f"{{cpu_s: {limit_s}}}` in assignment.yml, a loop costs {2 * limit_s} s")


def test_a_slow_solution_gets_a_higher_suggestion():
    assert "may fail. `limits: {cpu_s: 11}`" in advise(2)[1]


def test_nothing_is_suggested_if_the_limit_fits_or_the_times_prove_nothing():
    timed = attrs.evolve(ENVIRONMENT, unit=UnitOptions(limits={"cpu_s": 5}))
    assert advise(0.8) == [COST]
    assert advise(0.02, Verdict.WRONG_ANSWER) == [COST]
    assert advise(0.02, assignment=attrs.evolve(ASSIGNMENT, solution=())) == [COST]
    assert advise(0.02, environment=timed) == [COST]


def test_visible_unit_tests_run_twice_beside_hidden_ones_and_stop_saves_cases():
    unit = Item("a", "a", (), 1, unit=UnitId("T", "a", 0, 0))
    cases = build_items(ASSIGNMENT, None, is_solution=False)
    disabled = attrs.evolve(unit, disabled=True)
    assert count_runs(Rubric(ASSIGNMENT, (unit, disabled, *cases))) == 3
    assert count_runs(Rubric(ASSIGNMENT, (unit, attrs.evolve(unit, hidden=True), *cases))) == 5
    assert count_runs(Rubric(attrs.evolve(ASSIGNMENT, settings=Settings(stop=True)), cases)) == 1
