"""Places a submission's own sources at their paths in the project, with their bytes as they were saved.

Checks may depend on names, folders, line endings and tabs, which the program for the compiler has lost.
Style points are for the student's own work, so copies of the teacher's files are left out. So is a student's
version of a test or a provided class, which grading replaces, unless it is a test that students are to write.
"""

from __future__ import annotations

import codecs
from collections.abc import Iterator
from typing import NamedTuple

from cluster.limits import MIB
from cluster.source.declarations import is_identifier, read_declarations
from cluster.source.java_text import DESCRIPTORS, ENDING, expected_path, is_source
from cluster.source.junit_source import declares_tests
from cluster.teaching.scoring.files.contents import FILES_MAX, SOURCE_MAX, TOTAL_MAX, is_valid_path, unpack
from cluster.teaching.scoring.model.assignment import Assignment, Role
from cluster.teaching.scoring.model.files import Tree, Unreadable
from cluster.teaching.scoring.model.style import Style
from cluster.teaching.scoring.model.submission import Contents
from cluster.teaching.scoring.points.protection import Policy
from cluster.teaching.scoring.points.source_roles import find_test_words
from cluster.text_files import decode_source

_TEST_FOLDER = "/src/test/"


class OwnSource(NamedTuple):
    """A source that a student wrote.

    Attributes:
        name: its name in the program.
        is_work: it declares a class, and differs from the starter code.
        is_test: it is a test or a test's helper, and not a class that the teacher's tests use.
    """

    name: str
    content: bytes
    is_work: bool
    is_test: bool

    def encode(self, encoding: str) -> bytes:
        """Return the bytes for a project with this encoding, converted if the student used another."""
        # Only UTF-8 is a target: it can represent every text.
        if encoding.upper().replace("-", "") != "UTF8":
            return self.content
        text, is_legacy = decode_source(self.content)
        if not is_legacy and b"\0" not in self.content:
            return self.content.removeprefix(codecs.BOM_UTF8)
        return (text.replace("\n", "\r\n") if b"\r" in self.content else text).encode()


class SourcePlacer:
    """Holds the assignment's sources, by which a student's own are told from copies."""

    def __init__(self, assignment: Assignment, style: Style, policy: Policy) -> None:
        self._style = style
        teachers = assignment.select(Role.TEST, Role.PROVIDED)
        self._teacher_classes = {name for each in teachers for name in read_declarations(each.text).names()}
        self._used_by_tests = policy.select_public(find_test_words(assignment))
        self._asks_for_tests = bool(assignment.faulty)  # faulty versions exist to grade students' tests
        self._teacher_texts = {each.text for each in (*teachers, *assignment.select(Role.FALLBACK))}
        self._teacher_texts |= {decode_source(each).text for each in style.descriptors.values()}
        self._starter = {each.text for each in assignment.select(Role.STUDENT) if style.has_starter}
        self._modules = {each.name: each.module for each in assignment.sources if each.module in style.roots}

    def place(self, files: Tree, contents: Contents) -> dict[str, OwnSource]:
        """Return the sources by their paths in the project, or raise `Unreadable`."""
        placed: dict[str, OwnSource] = {}
        for name, saved, content in _list_saved(files, contents):
            text = decode_source(content).text
            declarations = read_declarations(text)
            is_replaced = not self._teacher_classes.isdisjoint(declarations.names())
            # Uploads lose their folders, so JUnit's imports also mark a test, or a helper if students write
            # tests. A class that the teacher's tests use remains part of the program, whatever it imports.
            is_test = _TEST_FOLDER in f"/{saved}" or (
                declarations.imports_junit
                and (self._asks_for_tests or declares_tests(text))
                and (is_replaced or self._used_by_tests.isdisjoint(declarations.types))
            )
            if text in self._teacher_texts or (is_replaced and not (is_test and self._asks_for_tests)):
                continue
            file = saved.rpartition("/")[2]
            usual = declarations.folder + file if file in DESCRIPTORS else expected_path(declarations, file)
            name = name or usual
            is_work = bool(declarations.types) and text not in self._starter
            path = self._locate(name, saved, is_test=is_test)
            placed.setdefault(path, OwnSource(name, content, is_work, is_test))
        return placed

    def _locate(self, name: str, saved: str, *, is_test: bool) -> str:
        """Return the path as saved below the source folder, or else one in the package's folder."""
        roots = self._style.roots
        named = (each for each in roots if each and f"/{each}" in f"/{saved}")
        module = max(named, key=len, default=self._modules.get(name, next(iter(roots))))
        root = roots[module][is_test]
        marker = root[root.find("src/") :] if "src/" in root else ""
        _above, found, below = f"/{saved}".partition(f"/{marker}") if marker else ("", "", "")
        if not found:
            below = name[: name.rfind("/") + 1] + saved.rpartition("/")[2]
        # Browsers and platforms rename files, as in `Cart (1).java` and `Cart-2.java`.
        stem = below.rpartition("/")[2].removesuffix(ENDING)
        is_kept = below.endswith(ENDING) and (is_identifier(stem) or stem + ENDING in DESCRIPTORS)
        return root + (below if is_kept and below.isprintable() and is_valid_path(below) else name)


def _list_saved(files: Tree, contents: Contents) -> Iterator[tuple[str, str, bytes]]:
    """Yield each source's name in the program, if it has one, its saved path and its bytes."""
    seen: set[str] = set()
    for part in (contents, *contents.modules.values()):
        for name, text in part.sources.items():
            file = part.originals.get(name)
            if file is None or not is_source(file.name):  # typed into a platform's text field
                yield name, name, text.removesuffix("\n").encode() + b"\n"
            elif file.name not in seen:
                seen.add(file.name)
                yield name, file.name, file.read(SOURCE_MAX)
    projects = {_find_project(name) for name in seen}
    others = [file for file in unpack(files, []) if _is_test_or_descriptor(file.name, projects)]
    if len(others) > FILES_MAX or sum(file.size for file in others) > TOTAL_MAX:
        raise Unreadable(f"its tests have more than {FILES_MAX} files or {TOTAL_MAX // MIB} MiB")
    for file in others:
        yield "", file.name, file.read(SOURCE_MAX)


def _find_project(path: str) -> str:
    return f"/{path}".partition("/src/")[0] if "/src/" in f"/{path}" else ""


def _is_test_or_descriptor(path: str, projects: set[str]) -> bool:
    """Whether a file is a test, `package-info` or `module-info` of the graded project, not of an old copy."""
    is_wanted = path.rpartition("/")[2] in DESCRIPTORS or (is_source(path) and _TEST_FOLDER in f"/{path}")
    return is_wanted and (not projects or _find_project(path) in projects)
