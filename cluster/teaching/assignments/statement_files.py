"""Finds an assignment's statement, and separates its images and handouts from the tests' data."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import NamedTuple

import attrs

from cluster.errors import ConfigError
from cluster.projects.data_files import NamedPaths
from cluster.source.java_text import ENDING, find_literals
from cluster.teaching.scoring.files.contents import source_text
from cluster.teaching.scoring.files.trees import entry_of
from cluster.teaching.scoring.model.assignment import Assignment, DataFile, FileRole, Role
from cluster.teaching.scoring.model.paths import composed, matches_pattern
from cluster.teaching.scoring.published.version import STATEMENT_MAX
from cluster.teaching.scoring.statement.renderer import render_statement

STATEMENTS = ("readme.md", "statement/problem.en.md", "problem_statement/problem.en.md")
"""Files with the statement, in lower case."""

IMAGES = (".png", ".jpg", ".jpeg", ".gif", ".webp", ".avif", ".bmp", ".svg")
HANDOUTS = (".pdf", ".md", ".doc", ".docx", ".odt", ".rtf", ".ppt", ".pptx", ".odp")

_ONLY_STATEMENT = "only the statement uses it"
_WORD = re.compile(r"[^\s,;:=\"'()\[\]]+")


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
    file = _find_statement(folder)
    if file is None:
        return Statement("", "")
    markdown = source_text(file.name, entry_of(file).read(), warnings)
    return Statement(markdown, file.parent.relative_to(folder).as_posix())


def separate_statement_files(assignment: Assignment, folder: Path, shown: Sequence[str]) -> Assignment:
    """Take the images and handouts that only the statement uses out of the data. In doubt, a file stays."""
    settings = assignment.settings
    patterns = (*shown, *settings.show, *(settings.files or ()), *settings.writable_files)
    candidates = {
        path: file
        for file in assignment.data
        if (path := file.project_path).lower().endswith((*IMAGES, *HANDOUTS))
        and not _is_resource(file)
        and not matches_pattern(path, patterns)
    }
    if not candidates:
        return assignment
    statement = read_statement(folder, [])
    try:
        rendering = render_statement(statement.markdown[:STATEMENT_MAX], {})
    except ConfigError:  # `publish` reports it, and `grade` needs no statement
        return assignment
    linked = {composed(statement.locate(target)) for target in rendering.paths} & candidates.keys()
    if not linked:
        return assignment
    named = NamedPaths(_list_names(assignment), {file.paths[-1] for file in assignment.data})
    texts = [rendering.text.encode(), *(file.content for file in assignment.data if _is_list(file))]
    texts += [text or b"" for case in assignment.cases for text in (case.stdin, *case.expected_outputs)]
    separated = {
        path
        for path in linked
        if not named.has(candidates[path].paths[-1])
        and not any(posixpath.basename(path).encode() in text for text in texts)
    }
    roles = (
        FileRole(each.path, Role.IGNORED, _ONLY_STATEMENT) if each.path in separated else each
        for each in assignment.other_files
    )
    data = (file for file in assignment.data if file.project_path not in separated)
    return attrs.evolve(assignment, data=tuple(data), other_files=tuple(roles))


def label_statement_files(assignment: Assignment) -> Assignment:
    """Return the assignment for the list of its files, which must not call the statement ignored."""
    folder = Path(assignment.folder)
    statement = _find_statement(folder)

    def label(file: FileRole) -> FileRole:
        if file.role is Role.IGNORED and folder / file.path == statement:
            return FileRole(file.path, Role.STATEMENT, "")
        return attrs.evolve(file, role=Role.STATEMENT) if file.reason == _ONLY_STATEMENT else file

    return attrs.evolve(assignment, other_files=tuple(map(label, assignment.other_files)))


def _is_resource(file: DataFile) -> bool:
    return file.replaceable or len(file.paths) > 1


def _is_list(file: DataFile) -> bool:
    """Whether a data file may list the names of others."""
    return not file.paths[-1].lower().endswith((*IMAGES, *HANDOUTS))


def _list_names(assignment: Assignment) -> Iterator[str]:
    """Yield the strings from which a program may build a path: literals, and the words of short inputs."""
    programs = filter(None, (assignment.checker, assignment.interactor))
    sources = [source.text for source in assignment.sources]
    sources += [text for program in programs for text in program.sources.values()]
    sources += [
        source_text(file.name, file.read(), []) for file in assignment.solution if file.name.endswith(ENDING)
    ]
    for text in sources:
        yield from find_literals(text)
    for case in assignment.cases:
        yield from case.args
        yield from set(_WORD.findall(case.stdin[:1000].decode(errors="replace")))
