"""Finds the files with which a course grades: Classroom's, which are applied, and others, which are named."""

from __future__ import annotations

import json
import os
import re
from collections import Counter
from collections.abc import Collection, Iterator, Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any

from msgspec import UNSET

from cluster.formatting import abbreviate, number
from cluster.source.junit_source import find_tests
from cluster.teaching.assignments.classroom.autograding import (
    TESTS_FILE,
    WORKFLOWS,
    Classroom,
    doubt_file,
    read_classroom,
)
from cluster.teaching.scoring.files.trees import entry_of
from cluster.teaching.scoring.model import doubt_codes as codes
from cluster.teaching.scoring.model.assignment import Role, SourceFile
from cluster.teaching.scoring.model.doubts import Answer, Doubt, Notice, confirm
from cluster.teaching.scoring.model.files import DOCUMENT_MAX, FILE_MAX, Entry
from cluster.teaching.scoring.model.paths import matches_pattern
from cluster.teaching.scoring.model.settings import FILE, Settings
from cluster.teaching.scoring.points.java_names import get_top_level_name
from cluster.text_files import decode_source

_CONFIGURATION = re.compile(
    r"(.*/)?(run_autograder|\.tmcproject\.yml|[^/]*(autograd|grading|grader|rubric)[^/]*\.(json|ya?ml|toml|xml))"
    r"|[^/]*(autograd|grading|grader|gradescope)[^/]*/(.*/)?[^/]*\.(json|ya?ml|toml)",
    re.IGNORECASE,
)
_SCRIPT = re.compile(r".*\.(sh|bash|py|bat|ps1)|(.*/)?makefile|\.gitlab-ci\.yml", re.IGNORECASE)
_DATA = re.compile(r"[^/]*\.(json|ya?ml|toml)|.*\.(xml|cases)")
_JUDGES = re.compile(rb"\b(diff|cmp|scores?|points|(auto)?grad(e|er|ing))\b", re.IGNORECASE)
_WEIGHT = re.compile(rb"(?i)(?:points?|score|weight|marks?)\W{1,6}[1-9]|[1-9]\d* ?(?:points|pts|marks)\b")
_FOREIGN_TESTS = {
    rb"^vpl_evaluate\.cases": "has test cases of VPL, which are not read",
    rb'<question type="coderunner"': "has questions of CodeRunner, which are not read. CodeRunner itself "
    "can run them on this cluster: see docs/use/drop-in/jobe.md",
}
"""Patterns for a file's name followed by its start."""

_POINTS_MAX = 1_000_000
_SCRIPT_BYTES = 64 * 1024
_HIDDEN_FILES = (".tmcproject.yml", ".gitlab-ci.yml")
_JSON_COMMENT = re.compile(r'("(?>[^"\\]|\\.)*+"?)|//[^\n]*+|/\*.*?(?:\*/|\Z)', re.DOTALL)
"""A string, or one of the comments that Submitty allows."""

_CLASS_NAME = re.compile(r"[\w$]++(?!\.java|\.class)")
"""A command that names the file of a class only compiles it."""


def read_graders(
    folder: Path, settings: Settings, files: Collection[Entry], sources: Collection[SourceFile]
) -> Classroom:
    """Return what Classroom's files add to an assignment, with a warning of other graders' files.

    Args:
        files: the assignment's visible files, without those of `leave_out`.
    """
    if settings.points is not UNSET or settings.groups:
        return Classroom()  # the teacher's own scheme replaces the course's
    workflows = [f"{WORKFLOWS}{each.name}" for each in sorted((folder / WORKFLOWS).glob("*.y*ml"))]
    documents = {
        path: content
        for path in (TESTS_FILE, *workflows, *_HIDDEN_FILES)
        if not matches_pattern(path, settings.leave_out)
        and (content := _read(folder, path, DOCUMENT_MAX)) is not None
    }
    starts = {path: documents.pop(path) for path in _HIDDEN_FILES if path in documents}
    starts |= {
        file.name: file.peek(_SCRIPT_BYTES)
        for file in files
        if _SCRIPT.fullmatch(file.name) or _CONFIGURATION.fullmatch(file.name) or _DATA.fullmatch(file.name)
    }

    def read(path: str) -> bytes | None:
        starts.pop(path, None)  # Classroom's command is applied, or has a warning of its own
        return b"" if path.endswith("/") and os.path.isdir(folder / path) else _read(folder, path)

    programs = {source.path: source.text for source in sources if source.role is not Role.TEST}
    found = read_classroom(documents, programs, read)
    if (settings.tests or settings.calls) and (found.scheme or found.cases):
        key = "tests" if settings.tests else "calls"
        problem = f"are not applied, because {FILE} has `{key}`"
        found = Classroom(warnings=[doubt_file("GitHub Classroom's tests", problem, f"Remove `{key}`")])
    found.warnings += _check_others(starts, sources, has_scheme=found.scheme is not None)
    return found


def _check_others(
    starts: Mapping[str, bytes], sources: Collection[SourceFile], *, has_scheme: bool
) -> Iterator[Notice]:
    """Doubt the files that have tests or weights, and name the others that seem to grade."""
    others = []
    for path, start in sorted(starts.items()):
        text = f"{path.rpartition('/')[2]} ".encode(errors="replace") + start
        is_grader = _CONFIGURATION.fullmatch(path) or (
            _SCRIPT.fullmatch(path) and _JUDGES.search(text.replace(b"_", b" "))
        )
        is_about_tests = not path.endswith(".xml") and _DATA.fullmatch(path) and b"test" in start.lower()
        if problem := next((each for mark, each in _FOREIGN_TESTS.items() if re.search(mark, text)), ""):
            yield doubt_file(path, problem, "Write its tests as files such as 1.in and 1.out, or as `calls`")
        elif (is_grader or is_about_tests) and _WEIGHT.search(start) and not has_scheme:
            yield _doubt_weights(path, start, sources)
        elif is_grader:
            others.append(path)
    if others:
        yield f"{abbreviate(others)} is not run: add any further tests that it has, or see `leave_out`"


def _doubt_weights(path: str, content: bytes, sources: Collection[SourceFile]) -> Doubt:
    """State the weights of another grader. The tests of the classes that an entry names can share its own."""
    tests = find_tests(source.text for source in sources if source.role is Role.TEST)
    counts = Counter(get_top_level_name(test.test_class) for test in tests)
    shares: dict[str, float] = {}
    stated, lost = [], []
    for entry in _list_weighted(content):
        classes = counts.keys() & _CLASS_NAME.findall(json.dumps(entry))
        stated.append(
            f"{entry.get('title') or entry.get('name') or 'untitled'!s:.60}: {number(entry['points'])}"
        )
        lost += [] if classes else stated[-1:]
        for name in sorted(classes):
            shares[name] = shares.get(name, 0) + entry["points"] / sum(counts[each] for each in classes)
    keep = Answer("The tests of each class share its points", {"points": {**shares, "*": 0}})
    if lost:
        keep = Answer(f"{keep.meaning}, and nobody gets those of {', '.join(lost)}", keep.settings)
    answers = (
        *([keep] if shares else []),
        Answer(f"Write them under `points` or `groups` in {FILE}"),
        confirm(f"not applied: {path}", "Ignore these weights: each test has its usual points"),
    )
    listed = f" ({', '.join(stated)})" if stated else ""
    return Doubt(f"{path} states points{listed}, which are not applied", answers, code=codes.OTHER_GRADER)


def _list_weighted(content: bytes) -> Iterator[dict[str, Any]]:
    """Yield the objects with `points` in a JSON file, such as Submitty's test cases."""
    objects: list[dict[str, Any]] = []
    with suppress(ValueError, RecursionError):
        text = _JSON_COMMENT.sub(lambda found: found[1] or "", decode_source(content).text)
        json.loads(text, object_hook=objects.append)
    for each in objects:
        if isinstance(each.get("points"), int | float) and 0 < each["points"] <= _POINTS_MAX:
            yield each


def _read(folder: Path, path: str, limit: int = FILE_MAX) -> bytes | None:
    """Return a file, which may be hidden; None if it is missing."""
    return entry_of(folder / path, path).read(limit) if os.path.isfile(folder / path) else None
