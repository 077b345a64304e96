"""Finds an assignment's statement, and its images and handouts."""

from __future__ import annotations

import posixpath
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

import attrs

from cluster.errors import ConfigError
from cluster.teaching.scoring.files.contents import source_text
from cluster.teaching.scoring.files.trees import entry_of
from cluster.teaching.scoring.model.assignment import Assignment, FileRole, Role
from cluster.teaching.scoring.model.paths import composed
from cluster.teaching.scoring.published.version import STATEMENT_MAX
from cluster.teaching.scoring.statement.renderer import render_statement

STATEMENTS = ("readme.md", "statement/problem.en.md", "problem_statement/problem.en.md")
"""Files with the statement, in lower case."""

IMAGES = (".png", ".jpg", ".jpeg", ".gif", ".webp", ".avif", ".bmp", ".svg")
HANDOUTS = (".pdf", ".md", ".doc", ".docx", ".odt", ".rtf", ".ppt", ".pptx", ".odp")


class Statement(NamedTuple):
    """A statement's Markdown, and its folder in the assignment."""

    markdown: str
    folder: str

    def locate(self, target: str) -> str:
        """Return the path in the assignment that a link names. As on GitHub, `/` is the top folder."""
        return posixpath.normpath(posixpath.join(self.folder, target)).lstrip("/")


def _find_statement(folder: Path) -> Path | None:
    paths = (path for pattern in ("*", "*statement/*") for path in sorted(folder.glob(pattern)))
    files = {path.relative_to(folder).as_posix().lower(): path for path in paths if path.is_file()}
    return next((files[name] for name in STATEMENTS if name in files), None)


def read_statement(folder: Path, warnings: list[str]) -> Statement:
    """Return the statement, which is empty if there is none."""
    if (file := _find_statement(folder)) is None:
        return Statement("", "")
    markdown = source_text(file.name, entry_of(file).read(), warnings)
    return Statement(markdown, file.parent.relative_to(folder).as_posix())


def label_statement_files(assignment: Assignment) -> Assignment:
    """Return the assignment for the list of its files, which must not call the statement's files ignored."""
    folder = Path(assignment.folder)
    statement = read_statement(folder, [])
    linked: set[str] = set()
    with suppress(ConfigError):  # `publish` reports it, and `grade` needs no statement
        targets = render_statement(statement.markdown[:STATEMENT_MAX], {}).paths
        linked = {composed(statement.locate(target)) for target in targets}
    own = _find_statement(folder)

    def label(file: FileRole) -> FileRole:
        is_attached = file.path in linked and file.path.lower().endswith((*IMAGES, *HANDOUTS))
        if file.role is Role.IGNORED and (is_attached or folder / file.path == own):
            return FileRole(file.path, Role.STATEMENT)
        return file

    return attrs.evolve(assignment, other_files=tuple(map(label, assignment.other_files)))
