"""Chooses the class that each input/output test starts.

A *driver* is a class of the assignment whose `main` calls the students' code. If the tests are meant to start
it, a `main` that a student has added for trying things out must not take its place.
"""

from __future__ import annotations

import glob
from collections.abc import Iterable, Iterator, Sequence

import attrs

from cluster.formatting import abbreviate
from cluster.source.declarations import has_entry_point, list_classes
from cluster.teaching.assignments.steps.solution_runs import Solution, SolutionRun, check_finished
from cluster.teaching.scoring.model import doubt_codes as codes
from cluster.teaching.scoring.model.assignment import Assignment, Case, Environment, Role, SourceFile
from cluster.teaching.scoring.model.doubts import Answer, Doubt
from cluster.teaching.scoring.model.file_reasons import FileReason
from cluster.teaching.scoring.model.verdict import Verdict
from cluster.teaching.scoring.points.java_names import collect_main_classes, collect_words, strip_nested
from cluster.teaching.scoring.points.source_roles import is_movable
from cluster.teaching.scoring.tasks.rounds import Rounds


def name_fallback_driver(assignment: Assignment) -> Assignment:
    """Give `main_class` to each test if submissions may lack that class, or have it in another package."""
    name = assignment.settings.common_main_class
    given = (each for each in assignment.sources if each.role is Role.FALLBACK or is_movable(each))
    if name not in list_classes(source.text for source in given):
        return assignment
    cases = [case for case in assignment.cases if not _has_own_start(case)]
    return _set_main_class(assignment, cases, name)


def pin_driver(assignment: Assignment, solution: Solution) -> Rounds[Assignment]:
    """If the solution's run starts a driver, make every submission's run start it."""
    cases = _select_without_main_class(assignment)
    drivers = list(_list_drivers(assignment))
    if not cases or not drivers:
        return assignment
    started = yield from _find_started_class(assignment, solution, cases[0], drivers)
    driver = next((each for each in drivers if strip_nested(started) in list_classes([each.text])), None)
    if driver is None:
        doubts = _doubt_renamed_starter(assignment, solution, drivers) if assignment.is_exercise else ()
        return assignment.with_warnings(*doubts)
    # Only a test's own main class is also found in another package, where a student may have moved it.
    is_locked = driver.role is Role.PROVIDED and not is_movable(driver)
    return _pin(assignment, cases, started) if is_locked else _set_main_class(assignment, cases, started)


def _doubt_renamed_starter(
    assignment: Assignment, solution: Solution, drivers: Iterable[SourceFile]
) -> Iterator[Doubt]:
    """Doubt an unused `main` in an exercise without starter code: it would replace a student's class.

    `grade` needs no such rule, because there the submissions show who writes the class.
    """
    own = collect_main_classes(solution.sources)
    if not own or assignment.settings.main_class or assignment.select(Role.STUDENT):
        return
    used = collect_words(solution.sources)
    for source in drivers:
        if source.inferred and source.role is Role.PROVIDED and source.types.isdisjoint(used):
            paths = [glob.escape(source.path)]
            yield Doubt(
                f"students would get no starter code, because {source.path} and your solution's {own[0]} "
                "are different programs",
                (
                    Answer(f"It is the starter code: rename its class to {own[0]}"),
                    Answer("Students start with an empty file", {"leave_out": paths}),
                ),
                code=codes.UNCLEAR_MAIN,
            )


def pin_provided_driver(assignment: Assignment, environment: Environment) -> Rounds[Assignment]:
    """Without a solution, a provided `main` is a driver if it does not compile without the students' code."""
    cases = _select_without_main_class(assignment)
    names = _list_main_classes(assignment.select(Role.PROVIDED))
    if not cases or not names:
        return assignment
    probes = [Case(name, main_class=name) for name in names]
    runs = yield from Solution(assignment, environment).run(assignment, probes)
    check_finished(runs)
    drivers = [run.case.name for run in runs if run.result.verdict == Verdict.COMPILE_ERROR]
    if not drivers:
        return assignment
    # The starter code may have the program, and the driver may only help students to try it.
    candidates = [*_list_main_classes(assignment.select(Role.STUDENT)), *drivers]
    if len(candidates) > 1:
        # A single name would replace the classes that `main_class` gives to other tests.
        patterns = [glob.escape(case.name) for case in cases if assignment.settings.main_class]
        answers = tuple(
            Answer(f"Start {name}", {"main_class": dict.fromkeys(patterns, name) or name})
            for name in candidates
        )
        cause = f"several classes have a `main`, so the tests could start any of {abbreviate(candidates)}"
        other = Answer("Start a class that students write: set `main_class` to its name")
        return assignment.with_warnings(Doubt(cause, (*answers, other), code=codes.UNCLEAR_MAIN))
    return _pin(assignment, cases, drivers[0])


def _pin(assignment: Assignment, cases: Sequence[Case], name: str) -> Assignment:
    """Start a class that no submission can replace."""
    if assignment.settings.main_class:
        return _set_main_class(assignment, cases, name)
    return assignment.with_settings(main_class=name)


def prefer_started_class(assignment: Assignment, runs: Sequence[SolutionRun]) -> Assignment:
    """Start the solution's class in each submission that has it, although an IDE may have added a `Main`."""
    cases = _select_without_main_class(assignment)
    names = {case.name for case in cases}
    result = next((run.result for run in runs if run.case.name in names), None)
    if result is None or result.value is not None:  # a submission's `main` wins over the solution's `run()`
        return assignment
    return assignment.with_cases(
        attrs.evolve(case, main_class=result.main_class, is_main_optional=True) for case in cases
    )


def _find_started_class(
    assignment: Assignment, solution: Solution, case: Case, drivers: Sequence[SourceFile]
) -> Rounds[str]:
    probe = attrs.evolve(case, stdin=b"")
    fallbacks = _list_main_classes(assignment.select(Role.FALLBACK))
    is_only_driver = len(fallbacks) == 1 and len(drivers) == 1
    if is_only_driver and not any(map(has_entry_point, solution.sources)):
        probe = attrs.evolve(probe, main_class=fallbacks[0])  # a job has a fallback only if it is named
    (run,) = yield from solution.run(assignment, [probe])
    check_finished([run])
    return run.result.main_class


def _list_drivers(assignment: Assignment) -> Iterator[SourceFile]:
    """Yield the sources with an entry point that are not the students' work."""
    for source in assignment.sources:
        is_supplied = source.role in {Role.PROVIDED, Role.FALLBACK}
        is_unchanged = source.reason is FileReason.UNCHANGED_BY_SOLUTION
        if (is_supplied or is_unchanged) and has_entry_point(source.text):
            yield source


def _list_main_classes(sources: Iterable[SourceFile]) -> list[str]:
    return collect_main_classes(source.text for source in sources)


def _set_main_class(assignment: Assignment, cases: Sequence[Case], name: str) -> Assignment:
    return assignment.with_cases(attrs.evolve(case, main_class=name) for case in cases)


def _select_without_main_class(assignment: Assignment) -> list[Case]:
    if assignment.settings.common_main_class:
        return []
    return [case for case in assignment.cases if not _has_own_start(case)]


def _has_own_start(case: Case) -> bool:
    return bool(case.launch or case.call or case.main_class)
