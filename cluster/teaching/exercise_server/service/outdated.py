"""Finds the grades that a regrade could change, and prepares that regrade when the tests change."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Mapping
from enum import Enum, auto

from cluster.gateway.store.engine import Engine, Execute
from cluster.teaching.exercise_server.service.standings import Standing
from cluster.teaching.exercise_server.store import attempts, outdated, regrades
from cluster.teaching.exercise_server.store.exercises import ExerciseRecord, Selection
from cluster.teaching.scoring.gradebook.grades import list_decisive


class Outdated(Enum):
    """The state of a grade that depends on the results of older tests. Students and platforms keep it."""

    MARKED = auto()
    """Tables and exports show it with a remark."""
    HELD = auto()
    """Exports leave it empty, until the teacher applies the regrade or keeps the old points."""


def accept_same_tests(execute: Execute, exercise: ExerciseRecord, selection: Selection, version: int) -> None:
    """Let the results of all versions with the same tests stand for the version that some students get."""
    for other in exercise.list_same_tests(version):
        attempts.carry_over(execute, selection, other, version)


def prepare_regrade(engine: Engine, tenant: str, selection: Selection, version: int) -> None:
    """Hold the outdated attempts of students who get a version, and queue them in place of older results.

    If the quota has no room for the new results, the attempts are only held. The teacher learns of the quota
    when they start the regrade.
    """
    outdated.hold(engine.execute, selection, version)
    regrades.discard(engine.execute, selection, except_version=version)
    regrades.start(engine, tenant, version, selection, only_held=True)


def read_outdated(execute: Execute, standings: Iterable[Standing]) -> dict[int, Outdated]:
    """Return the state of each outdated grade of these students, by their numbers."""
    by_number = {each.student.id: each for each in standings}
    groups: defaultdict[tuple[str, int], list[int]] = defaultdict(list)
    for number, standing in by_number.items():
        groups[standing.student.exercise, standing.version.number].append(number)
    found = outdated.list_by_student(
        execute,
        [(Selection(exercise, students=tuple(own)), version) for (exercise, version), own in groups.items()],
    )
    return {number: state for number, own in found.items() if (state := judge(by_number[number], own))}


def judge(standing: Standing, is_held: Mapping[int, bool]) -> Outdated | None:
    """Return the state of a student's grade; None if no regrade can change it.

    Args:
        is_held: by the numbers of the student's outdated attempts.
    """
    if standing.student.adjustments.points is not None:
        return None
    if not (decisive := list_decisive(standing.rivals, standing.rules, is_held)):
        return None
    return Outdated.HELD if any(is_held[each] for each in decisive) else Outdated.MARKED
