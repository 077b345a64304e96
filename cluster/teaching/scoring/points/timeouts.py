"""Finds the line of a submission at which a test reached its time limit, or crashed.

A program can choose that line, and forge its stack. So a location is as secret as the other texts of its run.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Set
from posixpath import basename

import attrs

from cluster.teaching.scoring.model.assignment import Assignment, Role
from cluster.teaching.scoring.model.verdict import Verdict
from cluster.teaching.scoring.points.grades import Grade, Test
from cluster.wire.endless_loops import UNEXPLAINED, has_explanation

_FRAME = re.compile(r"^\tat [^\s(/]+\(([^\s():]{1,200}\.java):([1-9]\d{0,8})\)$", re.MULTILINE)
"""A frame outside the JDK, whose frames have a module and a slash."""

_THREAD_START = re.compile(r'^(?=Thread ")', re.MULTILINE)
_RUNNABLE = "(runnable)"


def select_own_files(assignment: Assignment, paths: Iterable[str]) -> set[str]:
    """Return the names of a submission's files as frames have them, without those of the teacher's."""
    supplied = (*assignment.select(Role.TEST), *assignment.locked)
    return set(map(basename, paths)) - {basename(source.name) for source in supplied}


def find_own_line(stack: str, own_files: Set[str]) -> str:
    """Return the innermost place in one of these files, such as `Bank.java:7`; empty if there is none.

    A thread that computes is preferred, because the others may only wait for it.
    """
    threads = _THREAD_START.split(stack)
    threads.sort(key=lambda thread: not thread.partition("\n")[0].endswith(_RUNNABLE))
    frames = (frame for thread in threads for frame in _FRAME.findall(thread))
    return next((f"{file}:{line}" for file, line in frames if file in own_files), "")


def locate_timeouts(grade: Grade, assignment: Assignment, paths: Iterable[str]) -> Grade:
    """Set the `location` of each test that has timed out or crashed, given the paths of the sources.

    The explanation of an endless loop shows variables, so it stays only if the loop is in these sources.
    """
    own_files = select_own_files(assignment, paths)

    def locate(test: Test) -> Test:
        if test.verdict not in {Verdict.TIME_LIMIT, Verdict.RUNTIME_ERROR}:
            return test
        stack = test.stack or test.trace
        if test.verdict == Verdict.TIME_LIMIT and has_explanation(test.message):
            loop = _FRAME.fullmatch("".join(stack.splitlines()[1:2]))
            if loop is None or loop[1] not in own_files:
                test = attrs.evolve(test, message=UNEXPLAINED)
        return attrs.evolve(test, location=find_own_line(stack, own_files))

    return attrs.evolve(grade, tests=tuple(map(locate, grade.tests)))
