"""Finds the files with which a course grades: Classroom's, which are applied, and others, which are named."""

from __future__ import annotations

import os
import re
from collections.abc import Collection, Iterator, Mapping
from pathlib import Path

from msgspec import UNSET

from cluster.formatting import abbreviate
from cluster.teaching.assignments.classroom.autograding import (
    TESTS_FILE,
    WORKFLOWS,
    Classroom,
    doubt_file,
    read_classroom,
)
from cluster.teaching.scoring.files.trees import entry_of
from cluster.teaching.scoring.model.doubts import Notice
from cluster.teaching.scoring.model.files import DOCUMENT_MAX, FILE_MAX, Entry
from cluster.teaching.scoring.model.paths import matches_pattern
from cluster.teaching.scoring.model.settings import FILE, Settings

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

_SCRIPT_BYTES = 64 * 1024
_HIDDEN_FILES = (".tmcproject.yml", ".gitlab-ci.yml")


def read_graders(
    folder: Path, settings: Settings, files: Collection[Entry], sources: Mapping[str, str]
) -> Classroom:
    """Return what Classroom's files add to an assignment, with a warning of other graders' files.

    Args:
        files: the assignment's visible files, without those of `leave_out`.
        sources: the texts of its sources that are not tests, by path.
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

    found = read_classroom(documents, sources, read)
    if (settings.tests or settings.calls) and (found.scheme or found.cases):
        key = "tests" if settings.tests else "calls"
        found = Classroom(warnings=[f"GitHub Classroom's tests are not applied, because {FILE} has `{key}`"])
    found.warnings += _check_others(starts, has_scheme=found.scheme is not None)
    return found


def _check_others(starts: Mapping[str, bytes], *, has_scheme: bool) -> Iterator[Notice]:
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
            yield doubt_file(
                path, "states points, and is not applied", f"Write them under `points` in {FILE}"
            )
        elif is_grader:
            others.append(path)
    if others:
        yield f"{abbreviate(others)} is not run: add any further tests that it has, or see `leave_out`"


def _read(folder: Path, path: str, limit: int = FILE_MAX) -> bytes | None:
    """Return a file, which may be hidden; None if it is missing."""
    return entry_of(folder / path, path).read(limit) if os.path.isfile(folder / path) else None
