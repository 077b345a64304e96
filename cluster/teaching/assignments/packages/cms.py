"""Reads a task of the Contest Management System in its Italian format, which `task.yaml` describes."""

from __future__ import annotations

import math
import posixpath
import re
from collections.abc import Iterator, Sequence
from typing import Any

from cluster.errors import ConfigError
from cluster.limits import MIB
from cluster.teaching.assignments.packages.documents import Count, Document, Points, Positive, require_files
from cluster.teaching.assignments.packages.files import Files
from cluster.teaching.scoring.contest.programs import language_of, read_validator
from cluster.teaching.scoring.contest.scoring import full_score
from cluster.teaching.scoring.model.problem import (
    AC,
    Aggregation,
    ContestProblem,
    Group,
    JurySolution,
    Limits,
    Member,
    ProblemTest,
    Replaced,
    Requirement,
    Validator,
)

SETTINGS = "task.yaml"

_GEN = "gen/GEN"
_GRADER = "sol/grader.java"
_CHECKERS = ("check/checker", "cor/correttore")
_MANAGERS = ("check/manager", "cor/manager")
_AGGREGATIONS: dict[str, Aggregation] = {"GroupMin": "min", "GroupMul": "product"}
_MAIN_SOLUTIONS = ("solution", "soluzione", "sol")
_REPEATED_GROUP = re.compile(r"[^\w.\]][*+{]")
_STEPS_MAX = 2**16


def read_cms(files: Files, replaced: Replaced) -> ContestProblem:
    """Read a task. Like CMS, this ignores unknown keys: other tools keep theirs in the same file."""
    settings = Document.read(files[SETTINGS])
    _check_support(settings, files, replaced)
    count, scoring = _read_scoring(settings, files)
    pairs = [(f"input/input{index}.txt", f"output/output{index}.txt") for index in range(count)]
    missing = [path for pair in pairs for path in pair if path not in files]
    require_files(missing if count else ["input/input0.txt"], "run cmsMake or task-maker first")
    megabytes = settings.get("memory_limit", Positive) or settings.get("memlimit", Positive, 0)
    return ContestProblem(
        "CMS",
        str(settings.get("title", str | int, "") or settings.get("nome", str | int, "")),
        # All tests are secret: CMS shows the outcome of a public test, but never its answer.
        tuple(ProblemTest(str(at), files[given], files[answer]) for at, (given, answer) in enumerate(pairs)),
        scoring,
        full_score(scoring),
        Limits(
            cpu_s=settings.get("time_limit", Positive) or settings.get("timeout", Positive),
            memory_bytes=int(megabytes * MIB) or None,
        ),
        standard="cms",
        validators=() if replaced.validation else tuple(_read_checker(files))[:1],
        included=files.program(_GRADER),
        input_file=_read_file_name(settings, "infile", "input.txt"),
        output_file=_read_file_name(settings, "outfile", "output.txt"),
        solutions=tuple(_read_solutions(files, str(settings.get("name", str | int, "")))),
    )


def _read_file_name(settings: Document, key: str, default: str) -> str:
    """Return the name of a file; a key without a value means the standard stream."""
    return str(settings.get(key, str, "" if key in settings.empty_keys else default))


def _check_support(settings: Document, files: Files, replaced: Replaced) -> None:
    for key in ("output_only", "output_only_testcases", "output_optional_testcases"):
        if settings.values.get(key, "") not in ("", False):
            settings.refuse(key, "output-only tasks are not supported")
    stems = {posixpath.splitext(path)[0]: path for path in files}
    for stem in _MANAGERS:
        if stem in stems and not replaced.interaction:
            raise ConfigError(f"{stems[stem]}: communication tasks (native interactors) are not supported")
    if "sol/grader" in stems and _GRADER not in files:
        raise ConfigError(f"{stems['sol/grader']}: the task has a grader, but none for Java: add {_GRADER}")


def _read_scoring(settings: Document, files: Files) -> tuple[int, Group]:
    """Return the number of tests, and their scoring."""
    stated = settings.get("n_input", Count)
    if stated is not None and settings.values.keys() >= {"score_type", "score_type_parameters"}:
        return stated, _read_score_type(settings, stated)
    count, subtasks = _read_gen(files[_GEN].text()) if _GEN in files else (stated, [])
    if count is None or stated not in {None, count}:
        settings.refuse("n_input", "is missing" if count is None else f"{_GEN} has {count} tests")
    if subtasks:
        return count, _build_subtasks(subtasks, "min", count)
    return count, _build_sum(count, settings.get("total_value", Points, 100.0) / max(count, 1))


def _read_gen(text: str) -> tuple[int, list[tuple[float, Any]]]:
    """Return the number of tests, and the points and the number of tests of each subtask."""
    count = 0
    starts: list[tuple[float, int]] = []
    for line in text.splitlines():
        command, _hash, comment = (part.strip() for part in line.partition("#"))
        if command or comment.startswith("COPY:"):
            count += 1
        elif comment.startswith("ST:"):
            starts.append((Document(_GEN, {"ST": comment[3:].strip()}).get("ST", Points), count))
    if starts and starts[0][1]:
        raise ConfigError(f"{_GEN}: there are tests before the first subtask")
    ends = [*(start for _points, start in starts[1:]), count]
    return count, [(points, end - start) for (points, start), end in zip(starts, ends, strict=False)]


def _read_score_type(settings: Document, count: int) -> Group:
    kind = settings.get("score_type", str)
    if kind == "Sum":
        return _build_sum(count, settings.get("score_type_parameters", Points))
    if kind not in _AGGREGATIONS:
        settings.refuse("score_type", f"`{kind}` is not supported, only Sum, GroupMin and GroupMul")
    subtasks = settings.get("score_type_parameters", list[tuple[Points, Any]])
    return _build_subtasks(subtasks, _AGGREGATIONS[kind], count)


def _build_sum(count: int, points: float) -> Group:
    return Group("", tuple(Member(index, points) for index in range(count)), partial=True)


def _build_subtasks(subtasks: Sequence[tuple[float, Any]], aggregation: Aggregation, count: int) -> Group:
    """Build the groups. A subtask names its tests by their number, a regular expression or a list."""
    names = [f"{index:03}" for index in range(count)]
    groups = []
    start = 0
    for number, (points, tests) in enumerate(subtasks, 1):
        place = f"{SETTINGS}: subtask {number}"
        indexes: Sequence[int] = ()
        if isinstance(tests, int) and 0 <= tests <= count - start:
            indexes = range(start, start + tests)
            start = start + tests
        elif isinstance(tests, str):
            if not _is_simple(tests):
                raise ConfigError(f"{place}: the pattern is too complex: list the tests")
            try:
                indexes = [index for index, name in enumerate(names) if re.match(tests, name)]
            except (re.error, OverflowError, RecursionError) as error:
                raise ConfigError(f"{place}: not a regular expression: {error}") from error
        elif isinstance(tests, list) and all(name in names for name in tests):
            indexes = [names.index(name) for name in tests]
        if not indexes and (points or tests != 0):
            raise ConfigError(f"{place} has no tests, or names tests that do not exist")
        members = tuple(map(Member, indexes))
        groups.append(Group(f"subtask {number}", members, aggregation, points, partial=True))
    return Group("", tuple(groups), partial=True)


def _is_simple(pattern: str) -> bool:
    """Whether a regular expression has so few ways to match a short name that trying all can't take long."""
    choices = [part.count("|") + 1 for part in re.split(r"[()]", pattern)]
    choices += (2 if each == "?" else 8 for each in re.findall(r"[*+{]|(?<!\()\?", pattern))
    return not _REPEATED_GROUP.search(pattern) and sum(map(math.log2, choices)) <= math.log2(_STEPS_MAX)


def _read_checker(files: Files) -> Iterator[Validator]:
    """Yield the forms of the checker; a source comes first, as a binary may be for another machine."""
    for stem in _CHECKERS:
        folder = files.below(posixpath.dirname(stem))
        headers = {name: file for name, file in folder.items() if name.endswith((".h", ".hpp"))}
        forms = [file.path for file in folder.values() if posixpath.splitext(file.path)[0] == stem]
        usable = [path for path in forms if language_of(path) not in {"", "Java"}]
        for path in usable:
            yield read_validator(path, files.program(path) | headers, "cms")
        if stem in files:
            yield Validator(stem, files.program(stem), "binary", "cms", posixpath.basename(stem))
        elif forms and not usable:
            raise ConfigError(f"{forms[0]}: a CMS checker must be in C, C++ or Python, or an executable")


def _read_solutions(files: Files, task: str) -> Iterator[JurySolution]:
    for name, file in files.below("sol").items():
        stem = name.removesuffix(".java")
        if stem in {*_MAIN_SOLUTIONS, task} and stem != name:
            yield JurySolution(file.path, {name: file}, "accepted", (Requirement(permitted=AC),), True)
        elif stem not in {name, "grader", "stub"} and not stem.startswith("template"):
            yield JurySolution(file.path, {name: file})
