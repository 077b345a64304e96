"""Finds the cells of a course's table that are not final for reasons which the recorded grades lack."""

from __future__ import annotations

from collections.abc import Container, Sequence
from typing import NamedTuple

from cluster.gateway.store.engine import Execute
from cluster.teaching.api.gradebook import CourseExercise
from cluster.teaching.exercise_server.service.adoption import read_twins
from cluster.teaching.exercise_server.service.outdated import Outdated, judge
from cluster.teaching.exercise_server.service.standings import read_own_standings
from cluster.teaching.exercise_server.store import exercises, outdated, rosters
from cluster.teaching.exercise_server.store.courses import CourseRecord
from cluster.teaching.exercise_server.store.exercises import NO_COURSE, Selection


class ColumnStates(NamedTuple):
    """The students of one exercise, by their ids.

    Attributes:
        with_work: those who have an attempt or a grade in the course.
        with_outside_work: those who have one under a link outside any course, which the course can adopt.
    """

    outdated: dict[str, Outdated]
    with_work: Container[str]
    with_outside_work: Container[str]


def read_states(
    execute: Execute, course: CourseRecord, offered: Sequence[CourseExercise], members: set[str]
) -> list[ColumnStates]:
    """Return the states of each exercise's column; `members` has the ids of the class list."""
    keys = (course.key, NO_COURSE)
    with_work = rosters.list_ids_with_work(
        execute, [Selection(each.id, key) for each in offered for key in keys]
    )
    states = _read_outdated(execute, course, offered)
    columns = []
    for exercise, inside, outside in zip(offered, with_work[::2], with_work[1::2], strict=True):
        twins = read_twins(execute, exercise.id, course, members) if outside else []
        adoptable = {each.member.external for each in twins if each.outside.external in outside}
        columns.append(ColumnStates(states[exercise.id], inside, adoptable))
    return columns


def _read_outdated(
    execute: Execute, course: CourseRecord, offered: Sequence[CourseExercise]
) -> dict[str, dict[str, Outdated]]:
    """Only the students with an outdated attempt are read in full."""
    states: dict[str, dict[str, Outdated]] = {each.id: {} for each in offered}
    groups = [(Selection(each.id, course.key), each.version) for each in offered]
    if found := outdated.list_by_student(execute, groups):
        students = list(exercises.find_students(execute, found).values())
        for at, standing in read_own_standings(
            execute, exercises.find_all(execute, states), students
        ).items():
            if state := judge(standing, found[at]):
                states[standing.student.exercise][standing.student.external] = state
    return states
