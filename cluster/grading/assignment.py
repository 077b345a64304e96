"""Reads the folder of an assignment: unit tests, inputs and outputs, data files, and `assignment.yml`."""

from __future__ import annotations

import difflib
from collections.abc import Collection, Iterable, Mapping, Sequence
from fnmatch import fnmatchcase
from pathlib import Path

import attrs
from msgspec import UNSET

from cluster.config.yaml import with_lines
from cluster.errors import ConfigError
from cluster.grading.cases import pairs_of
from cluster.grading.contents import source_text
from cluster.grading.java_text import ENDING, expected_path
from cluster.grading.settings import FILES, Settings, read_settings
from cluster.grading.trees import Entry, Unreadable, composed, is_archive, is_other_archive, tree_of
from cluster.java_source import Declarations, read_declarations
from cluster.text_files import json_of, text_of

_SOLUTIONS = frozenset({"solution", "lösung", "loesung", "musterlösung", "musterloesung"})
_ELSEWHERE = _SOLUTIONS | {
    *("solutions", "submission", "submissions", "students", "abgabe", "abgaben", "studenten"),
    *("generator", "generators", "input_validators", "input_format_validators", "output_validators"),
    *("problem_statement", "statement", "template", "templates", "vorlage"),
}
"""Folders, in lower case, that hold no tests though they lie in an assignment's folder."""

_RESULTS = "-results"
_STUDENTS_PART = "src/main/"
_TEST_ROOTS = ("src/test/java/", "src/test/resources/", "test/", "src/")
_DOCUMENTS = (
    ".pdf",
    ".md",
    ".doc",
    ".docx",
    ".odt",
    ".tex",
    ".html",
    ".yml",
    ".yaml",
    ".ini",
    ".iml",
    ".gradle",
)
_BUILD_FILES = frozenset({"pom.xml", "build.xml", "makefile", "gradlew", "gradlew.bat", "mvnw", "mvnw.cmd"})


@attrs.frozen
class Case:
    """A test by input and output.

    Attributes:
        expected: the right output; None where a checker or an interactor decides, or any output is right.
        points: None where nothing but a pattern may say it.
    """

    name: str
    args: tuple[str, ...] = ()
    stdin: bytes = b""
    expected: bytes | None = None
    points: float | None = None


@attrs.frozen
class ProvidedFiles:
    """Java sources and data files of the teacher's."""

    sources: Mapping[str, str] = attrs.Factory(dict)
    data: Mapping[str, bytes] = attrs.Factory(dict)


@attrs.frozen
class Assignment:
    """The rules and files by which submissions are graded.

    Attributes:
        tests: the sources with unit tests.
        given: what each program gets beside its own files: further sources, and data.
        checker, interactor: None if there is none.
        solution: the files of the folder `solution`, which should earn all points.
    """

    title: str
    settings: Settings
    cases: tuple[Case, ...]
    tests: Mapping[str, str]
    given: ProvidedFiles
    checker: ProvidedFiles | None = None
    interactor: ProvidedFiles | None = None
    solution: tuple[Entry, ...] = ()


def read_assignment(folder: Path, apart: Collection[Path] = ()) -> Assignment:
    """Read an assignment.

    Args:
        apart: files and folders that are no part of it, wherever they lie, such as the submissions.

    Raises:
        ConfigError: it can't be used; one line for each problem.
    """
    if not folder.is_dir():
        raise ConfigError(f"{folder}: there is no such folder; an assignment is a folder with tests")
    try:
        return _Reader(folder, tree_of(folder, apart, links=True)).assignment()
    except Unreadable as error:
        raise ConfigError(str(error)) from error


class _Reader:
    """Sorts the files of a folder."""

    def __init__(self, folder: Path, files: Sequence[Entry]) -> None:
        self._files = {file.name: file for file in files}
        self._file = next((name for name in FILES if name in self._files), "")
        self._text = self._files.pop(self._file).read() if self._file else b""
        self._settings = read_settings(self._text, f"{folder.name}/{self._file}")
        self._folder = folder

    def assignment(self) -> Assignment:
        settings = self._settings
        checker, interactor = self._helper("checker"), self._helper("interactor")
        solution = tuple(
            file.named(name.partition("/")[2])
            for name, file in self._files.items()
            if name.lower().split("/")[0] in _SOLUTIONS and "/" in name
        )
        self._leave_out()
        cases = self._cases(judged=bool(checker or interactor))
        read = {name: self._source(file) for name, file in self._files.items() if name.endswith(ENDING)}
        sources = {expected_path(told, name): (text, told) for name, (text, told) in read.items()}
        tests = {name: text for name, (text, told) in sources.items() if told.imports_junit}
        if not cases and not tests:
            raise ConfigError(
                f"{self._folder}: has no tests: neither a class with JUnit's tests, nor an input with its "
                "output such as 1.in and 1.out"
            )
        given = {name: text for name, (text, _told) in sources.items() if name not in tests}
        return Assignment(
            settings.title or composed(self._folder.resolve().name),
            settings,
            cases,
            tests,
            ProvidedFiles(given, self._data()),
            checker,
            interactor,
            solution,
        )

    def _problem(self, key: str, text: str) -> ConfigError:
        (line,) = with_lines([f"$.{key}: {text}"], text_of(self._text))
        return ConfigError(f"{self._folder.name}/{self._file}: {line.removeprefix('$.')}")

    def _helper(self, key: str) -> ProvidedFiles | None:
        """Take the files of the checker or the interactor out of the others."""
        name = str(getattr(self._settings, key)).replace("\\", "/").strip("/").removeprefix("./")
        if not name:
            return None
        files = [file for file in self._files if file == name or file.startswith(f"{name}/")]
        if not any(file.endswith(ENDING) for file in files):
            near = difflib.get_close_matches(name, [file for file in self._files if file.endswith(ENDING)], 1)
            raise self._problem(
                key, f"`{name}` is no Java source" + (f": did you mean {near[0]}?" if near else "")
            )
        taken = {file: self._files.pop(file) for file in files}
        read = {file: self._source(entry) for file, entry in taken.items() if file.endswith(ENDING)}
        return ProvidedFiles(
            {expected_path(told, file): text for file, (text, told) in read.items()},
            {
                file.removeprefix(f"{name}/"): entry.read()
                for file, entry in taken.items()
                if not file.endswith(ENDING)
            },
        )

    def _leave_out(self) -> None:
        project = any(name.startswith("src/test/") for name in self._files)
        for name in list(self._files):
            folders = name.lower().split("/")[:-1]
            if (
                _ELSEWHERE.intersection(folders)
                or any(folder.endswith(_RESULTS) for folder in folders)
                or (project and name.startswith(_STUDENTS_PART))
                or _fits(name, self._settings.leave_out)
            ):
                del self._files[name]

    def _cases(self, *, judged: bool) -> tuple[Case, ...]:
        """Take the tests by input and output out of the other files."""
        names = [name for name in self._files if not name.endswith(ENDING) and not _is_document(name)]
        cases = []
        for pair in pairs_of(names, judged=judged):
            given = json_of(self._files.pop(pair.input).read())
            right = json_of(self._files.pop(pair.output).read()) if pair.output else None
            cases.append(Case(pair.name, stdin=given, expected=right))
        for number, test in enumerate(self._settings.tests, len(cases) + 1):
            expected = None if test.expected is UNSET else str(test.expected).encode()
            points = None if isinstance(test.points, type(UNSET)) else test.points
            name = test.name or str(number)
            cases.append(Case(name, test.args, test.stdin.encode(), expected, points))
        if twice := {case.name for case in cases if sum(other.name == case.name for other in cases) > 1}:
            raise ConfigError(f"{self._folder}: several tests have the same name: {', '.join(sorted(twice))}")
        return tuple(cases)

    def _source(self, file: Entry) -> tuple[str, Declarations]:
        text = source_text(file.name, file.read(), [])
        return text, read_declarations(text)

    def _data(self) -> dict[str, bytes]:
        wanted = self._settings.files
        found = {}
        for name, file in self._files.items():
            if name.endswith(ENDING):
                continue
            if isinstance(wanted, tuple):
                if not _fits(name, wanted):
                    continue
            elif _is_document(name):
                continue
            root = next((root for root in _TEST_ROOTS if name.startswith(root)), "")
            found[name.removeprefix(root)] = file.read()
        if isinstance(wanted, tuple):
            for pattern in wanted:
                if not any(_fits(name, (pattern,)) for name in self._files):
                    raise self._problem("files", f"no file matches `{pattern}`")
        return found


def _fits(name: str, patterns: Iterable[str]) -> bool:
    """Tell whether a file's name, or that of a folder above it, fits one of the patterns."""
    parts = name.split("/")
    above = ["/".join(parts[:count]) for count in range(1, len(parts) + 1)]
    return any(
        fnmatchcase(place, composed(pattern).strip("/"))
        for pattern in patterns
        for place in (*above, parts[-1])
    )


def _is_document(name: str) -> bool:
    lower = name.lower()
    return (
        lower.endswith(_DOCUMENTS)
        or lower.rpartition("/")[2] in _BUILD_FILES
        or is_archive(name)
        or is_other_archive(name)
    )
