"""Runs a program with other data files, to see which it needs, and which it must be able to change."""

from __future__ import annotations

import glob
import re
from collections.abc import Callable, Sequence
from posixpath import basename
from typing import TypeVar

import attrs

from cluster.formatting import abbreviate
from cluster.projects.data_files import NamedPaths
from cluster.teaching.scoring.model.assignment import Assignment, DataFile
from cluster.teaching.scoring.model.doubts import Answer, Doubt, confirm, list_doubts
from cluster.teaching.scoring.model.submission import Contents
from cluster.teaching.scoring.model.verdict import Verdict
from cluster.teaching.scoring.points.protection import Policy, select_tests
from cluster.teaching.scoring.points.responses import ProgramOutcome
from cluster.teaching.scoring.points.rubric import Rubric
from cluster.teaching.scoring.tasks.data_access import doubt_secrets, offer_files
from cluster.teaching.scoring.tasks.modules import ModuleRequests
from cluster.teaching.scoring.tasks.rounds import Rounds, gather

T = TypeVar("T")

PARTS_MAX = 32
"""Trials of one round. Each takes a job, so beyond them a needed part is kept whole."""

_CHANGING = re.compile(r"Writer|\.(write|delete|create|mkdir|renameTo|move|copy)|(File|new)OutputStream|\"rw")


def find_needed(items: Sequence[T], works_without: Callable[[Sequence[T]], Rounds[bool]]) -> Rounds[list[T]]:
    """Return the items without which a trial fails, by bisection."""
    needed: list[T] = []
    parts = [items] if items else []
    while parts:
        results = yield from gather([works_without(part) for part in parts])
        failed = [part for part, works in zip(parts, results, strict=True) if not works]
        parts = []
        for part in failed:
            if len(part) == 1 or 2 * len(failed) > PARTS_MAX:
                needed += part
            else:
                parts += [part[: len(part) // 2], part[len(part) // 2 :]]
    # Of two items that can replace each other, neither seems needed.
    others = [item for item in items if item not in needed]
    return needed if not (needed and others) or (yield from works_without(others)) else list(items)


def find_writable(
    assignment: Assignment,
    requests: ModuleRequests,
    policy: Policy,
    program: Contents,
    result: ProgramOutcome,
) -> Rounds[list[str]]:
    """Return the paths of the read-only files that cost a program some of its unit tests."""
    locked = [file for file in assignment.data if not policy.is_writable(file, file.module_path)]
    has_failed = any(test.is_failure for test in result.unit_tests)
    if not (policy.is_protected and locked and has_failed):
        return []

    def list_writable(still_locked: Sequence[DataFile]) -> list[str]:
        return [file.module + path for file in locked if file not in still_locked for path in file.paths]

    def pass_tests(still_locked: Sequence[DataFile]) -> Rounds[set[tuple[str, str]]]:
        trial = requests.configure(
            attrs.evolve(policy, writable=(*policy.writable, *list_writable(still_locked)))
        )
        (outcome,) = yield from trial.run(trial.build_tasks(program).unit_tests)
        return select_tests(outcome, Verdict.PASSED)

    passed = yield from pass_tests(())
    if passed <= select_tests(result, Verdict.PASSED):
        return []

    def works_without(files: Sequence[DataFile]) -> Rounds[bool]:
        return (yield from pass_tests(files)) >= passed

    needed = yield from find_needed(locked, works_without)
    return list_writable([file for file in locked if file not in needed])


def doubt_data(
    rubric: Rubric, requests: ModuleRequests, program: Contents, results: Sequence[ProgramOutcome]
) -> Rounds[list[Doubt]]:
    """Return the doubts about a submission that has lost points, and may have lacked a file."""
    assignment = rubric.assignment
    doubts = []
    # A second doubt about a file would put the opposite answer into the same settings.
    answers = (each for doubt in list_doubts(rubric.warnings, assignment.settings) for each in doubt.answers)
    in_doubt = {pattern for each in answers for pattern in each.settings.get("leave_out", ())}
    if left_out := [path for path in assignment.list_unnamed() if glob.escape(path) not in in_doubt]:
        named = NamedPaths.in_code(program.sources.values(), left_out)
        for path in filter(named.has, left_out):
            give = offer_files(assignment, [path], "programs read it")
            if path not in named.spelled and basename(path) in named.spelled and not named.find_folder(path):
                give = Answer("programs read it: move it to the top, and list it under `files`")
            cause = f"it names {path}, which is left out, because nothing in the assignment names it"
            withhold = Answer("programs must not get it", {"leave_out": [glob.escape(path)]})
            doubts.append(Doubt(cause, (give, withhold)))
    if rubric.is_from_solution or not assignment.tests or not rubric.policy.is_protected:
        return doubts
    if opened := set(results[0].opened_files):
        doubts += (
            doubt for files, doubt in doubt_secrets(assignment) if any(opened & {*f.paths} for f in files)
        )
    elif assignment.data and any(
        map(_CHANGING.search, (*program.sources.values(), *assignment.tests.values()))
    ):
        paths = yield from find_writable(assignment, requests, rubric.policy, program, results[0])
        if paths:
            allow = Answer("programs may change it", {"writable_files": paths})
            keep = confirm(f"read-only {abbreviate(paths)}", "programs must not change it")
            doubts.append(Doubt(f"it fails tests because {abbreviate(paths)} is read-only", (allow, keep)))
    return doubts
