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
    read_classroom,
)
from cluster.teaching.scoring.files.trees import entry_of
from cluster.teaching.scoring.model.files import DOCUMENT_MAX, FILE_MAX, Entry
from cluster.teaching.scoring.model.paths import matches_pattern
from cluster.teaching.scoring.model.settings import FILE, Settings

_CONFIGURATION = re.compile(
    r"(.*/)?(run_autograder|\.tmcproject\.yml|[^/]*(autograd|grading|grader|rubric)[^/]*\.(json|ya?ml|toml|xml))"
    r"|[^/]*(autograd|grading|grader|gradescope)[^/]*/(.*/)?[^/]*\.(json|ya?ml|toml)",
    re.IGNORECASE,
)
_SCRIPT = re.compile(r".*\.(sh|bash|py|bat|ps1)|(.*/)?makefile|\.gitlab-ci\.yml", re.IGNORECASE)
_JUDGES = re.compile(rb"\b(diff|cmp|scores?|points|(auto)?grad(e|er|ing))\b", re.IGNORECASE)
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
        if _SCRIPT.fullmatch(file.name) or _CONFIGURATION.fullmatch(file.name)
    }

    def read(path: str) -> bytes | None:
        starts.pop(path, None)  # Classroom's command is applied, or has a warning of its own
        return b"" if path.endswith("/") and os.path.isdir(folder / path) else _read(folder, path)

    found = read_classroom(documents, sources, read)
    if (settings.tests or settings.calls) and (found.scheme or found.cases):
        key = "tests" if settings.tests else "calls"
        found = Classroom(warnings=[f"GitHub Classroom's tests are not applied, because {FILE} has `{key}`"])
    if others := sorted(_select_graders(starts)):
        found.warnings.append(
            f"{abbreviate(others)} may define the course's grading, and is not applied: "
            f"set `points` or `tests` in {FILE}, or list it under `leave_out`"
        )
    return found


def _select_graders(starts: Mapping[str, bytes]) -> Iterator[str]:
    for path, start in starts.items():
        name = path.rpartition("/")[2].replace("_", " ").encode(errors="replace")
        if _CONFIGURATION.fullmatch(path) or _JUDGES.search(name) or _JUDGES.search(start):
            yield path


def _read(folder: Path, path: str, limit: int = FILE_MAX) -> bytes | None:
    """Return a file, which may be hidden; None if it is missing."""
    return entry_of(folder / path, path).read(limit) if os.path.isfile(folder / path) else None
