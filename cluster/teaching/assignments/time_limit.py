"""Says what an endless loop costs with an assignment, and suggests a `cpu_s` from the solution's times."""

from __future__ import annotations

import math
from collections.abc import Generator
from typing import Any

from msgspec.structs import replace

from cluster.formatting import number, pluralize
from cluster.teaching.scoring.files.contents import contents_of
from cluster.teaching.scoring.model.assignment import Environment
from cluster.teaching.scoring.model.offers import offer_section
from cluster.teaching.scoring.model.verdict import Verdict
from cluster.teaching.scoring.points.grades import Grade
from cluster.teaching.scoring.points.rubric import Rubric
from cluster.teaching.scoring.tasks.job_queue import JobQueue, Step
from cluster.teaching.scoring.tasks.modules import ModuleRequests
from cluster.teaching.scoring.tasks.result_cache import InMemory
from cluster.teaching.scoring.tasks.rounds import Rounds

MULTIPLIER = 5
"""How much slower than the solution a right submission may be: the default of the ICPC's package format."""

COLD_JVM_S = 0.5
"""For loading and linking what a submission uses and the solution does not, such as streams or formats."""

TRIAL_SHARE = 1 / 3
"""The solution must pass the unit tests with this share of the suggested limit. Their results have no times
of constructors, `@BeforeAll` and further threads, to which the limit applies too."""


def advise_time_limit(grade: Grade, queue: JobQueue | None = None) -> Generator[Step, Any, list[str]]:
    """Return lines for the teacher, given the grade of the solution or of an empty submission."""
    rubric = grade.rubric
    if rubric is None or rubric.environment is None or not (runs := count_runs(rubric)):
        return []
    limit_s = rubric.limits["cpu_s"]
    lines = [
        f"An endless loop that is not found at once costs about {number(runs * limit_s)} s of CPU time for "
        f"each submission: {pluralize(runs, 'run')} of {number(limit_s)} s"
    ]
    if not _may_suggest(grade, rubric, rubric.environment):
        return lines
    slowest_s, suggested_s = _suggest_limit(grade)
    if suggested_s < limit_s and rubric.assignment.tests:
        queue = queue or JobQueue(rubric.assignment.title, InMemory())
        suggested_s = yield from queue.run(_verify_limit(rubric, rubric.environment, suggested_s))
    setting = offer_section("limits", rubric.assignment.settings.limits, cpu_s=suggested_s)
    if suggested_s < limit_s:
        lines.append(
            f"The solution's slowest test takes {slowest_s:.2f} s. With {setting} "
            f"in assignment.yml, a loop costs {runs * suggested_s} s"
        )
    return [*lines, *warn_of_tight_limit(grade)]


def warn_of_tight_limit(grade: Grade) -> list[str]:
    """Return a line if the solution's grade shows that the limit may fail right submissions."""
    rubric = grade.rubric
    if rubric is None or rubric.environment is None or rubric.assignment.tests:  # those have only wall times
        return []
    if not grade.tests or not _may_suggest(grade, rubric, rubric.environment):
        return []
    slowest_s, suggested_s = _suggest_limit(grade)
    if MULTIPLIER * slowest_s <= rubric.limits["cpu_s"]:
        return []
    setting = offer_section("limits", rubric.assignment.settings.limits, cpu_s=suggested_s)
    return [
        f"The solution's slowest test takes {slowest_s:.2f} s, so a slower right submission may fail. "
        f"{setting} in assignment.yml allows {MULTIPLIER} times as much"
    ]


def _suggest_limit(grade: Grade) -> tuple[float, int]:
    """Return the time of the solution's slowest test, and a limit that leaves room for slower programs."""
    slowest_s = max(test.time_s for test in grade.tests)
    return slowest_s, math.ceil(MULTIPLIER * slowest_s + COLD_JVM_S)


def count_runs(rubric: Rubric) -> int:
    """Return how often a submission reaches the time limit if it loops in each test."""
    assignment = rubric.assignment
    units = [item for item in rubric.items if item.unit and not item.disabled]
    repeated = [item for item in units if rubric.has_hidden_units and not item.hidden]
    cases = sum(not item.unit for item in rubric.items)
    stops = assignment.problem.stop if assignment.problem else assignment.settings.stop
    return len(units) + len(repeated) + (min(cases, 1) if stops else cases)


def _may_suggest(grade: Grade, rubric: Rubric, environment: Environment) -> bool:
    """Whether the solution's times are all that the limit must allow for.

    A package has its own rule, a timeout in the tests or the build states a need, and with faulty versions
    the limit also applies to the tests that students write.
    """
    assignment = rubric.assignment
    if assignment.problem or assignment.faulty or "cpu_s" in environment.unit.limits:
        return False
    return bool(assignment.solution) and not any(test.is_failure for test in grade.tests)


def _verify_limit(rubric: Rubric, environment: Environment, limit_s: int) -> Rounds[int]:
    """Double a limit until the solution's unit tests pass its trial, or it reaches the present limit."""
    while limit_s < rubric.limits["cpu_s"]:
        limits = replace(rubric.assignment.settings.limits, cpu_s=TRIAL_SHARE * limit_s)
        assignment = rubric.assignment.with_settings(limits=limits)
        requests = ModuleRequests(assignment, environment).configure(rubric.policy)
        solution = contents_of(assignment.solution, modules=requests.module_words)
        (result,) = yield from requests.run(requests.build_tasks(solution).unit_tests)
        if result.verdict == Verdict.OK:
            break
        limit_s *= 2
    return limit_s
