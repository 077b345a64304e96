"""Says which files some code names in its string literals, and which of the others are documents."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable
from functools import cached_property

from cluster.source.java_text import find_literals
from cluster.source.tested_files import sort_test_texts

ARCHIVES = (".zip", ".rar", ".7z", ".tar", ".gz", ".tgz", ".xz", ".bz2", ".zst", ".tzst", ".lz", ".zipx")

SERVICES = "META-INF/services/"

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
    ".gradle.kts",
)
_BUILD_TOOLS = frozenset({"pom.xml", "build.xml", "makefile", "gradlew", "gradlew.bat", "mvnw", "mvnw.cmd"})
_SEPARATOR = re.compile(r"[/\\:]")
_TEXT_START = 16 * 1024
"""Bytes of an input that are searched for names of files."""
_TOKEN = re.compile(r"""[^\s"',;=<>|]+""")
_EXTENSION = re.compile(r"\w\.[A-Za-z]\w{0,9}\Z")
_LETTERS = re.compile(r"[^\W\d_]+")
_WORD = re.compile(r"[^\W\d_]+|.")
_PLACEHOLDER = re.compile(r"[%*?{]")
"""The start of a format specifier or of a wildcard."""
_SUFFIX_PATTERN = re.compile(r"(?:.*(?:[*}]|%\d*[sd]))?(\.\w+)")
"""The end of a computed file name, such as `.html`, `*.html` or `day%d.html`."""


def is_document(path: str) -> bool:
    """Whether a file is for people or for a build tool, unless a source names it."""
    lower = path.lower()
    is_tool = lower.rpartition("/")[2] in _BUILD_TOOLS or lower.startswith("gradle/")
    return is_tool or lower.endswith((*_DOCUMENTS, *ARCHIVES))


def is_source_backup(path: str) -> bool:
    """Whether an editor or a merge tool has left this copy of a source, which may have hidden tests."""
    return path.lower().endswith((".java.bak", ".java.old", ".java.orig", ".java.rej", ".java.save"))


def list_providers(service_file: bytes) -> list[str]:
    """Return the binary names of the classes in a file below `SERVICES`."""
    lines = service_file.decode("utf-8-sig", errors="replace").splitlines()
    return [name for line in lines if (name := line.partition("#")[0].strip())]


def list_words(content: bytes) -> set[str]:
    """Return the lines and words with which an input begins."""
    text = content[:_TEXT_START].decode(errors="replace")
    return {*map(str.strip, text.splitlines()), *_TOKEN.findall(text)}


def list_mentioned_files(contents: Iterable[bytes]) -> list[str]:
    """Return the words with an extension in the texts among some inputs, as relative paths."""
    words = {word for content in contents if b"\0" not in content for word in list_words(content)}
    return sorted(filter(_EXTENSION.search, NamedPaths(words, ()).spelled))


class NamedPaths:
    """The files and folders that some strings name. Paths are relative to the working directory."""

    def __init__(self, literals: Iterable[str], paths: Collection[str]) -> None:
        """A literal that is one of the `paths` names only that file, and not the folders above it."""
        split = [[part for part in _SEPARATOR.split(text) if part not in {"", "."}] for text in literals]
        self.spelled = {"/".join(parts) for parts in split if parts}
        self._names = {parts[-1] for parts in split if parts}
        self._parts = {part for parts in split if "/".join(parts) not in paths for part in parts}
        self._starts = self._parts | {_PLACEHOLDER.split(part)[0] for part in self._parts}
        self._suffixes = tuple(
            {found[1] for name in self._names if (found := _SUFFIX_PATTERN.fullmatch(name))}
        )

    @classmethod
    def in_code(cls, sources: Iterable[str], paths: Collection[str], words: Iterable[str] = ()) -> NamedPaths:
        """Return those of the sources' string literals, and of further words such as a program's input."""
        literals = {literal for text in sources for literal in find_literals(text)}
        # A string may have several names, as a row of `@CsvSource` or a typed input has.
        inner = (
            word
            for text in literals
            for word in _TOKEN.findall(text.replace("\\n", " "))
            if "." in word[1:-1]
        )
        return cls({*words, *literals, *inner}, paths)

    def find_folder(self, path: str) -> str:
        """Return the deepest named folder above a file, with a slash at its end; empty if there is none."""
        folder = ""
        for part in path.split("/")[:-1]:
            if part not in self._parts:
                break
            folder += f"{part}/"
        return folder

    def has(self, path: str) -> bool:
        """Whether a program may open a file: by its name, through its folder, or by a computed name."""
        folder, _slash, name = path.rpartition("/")
        is_computed = not folder and name.endswith(self._suffixes)
        return name in self._names or is_computed or bool(self.find_folder(path))

    def singles_out(self, path: str) -> bool:
        """Whether the strings have a file's name or its computed end, and not only its folder."""
        name = path.rpartition("/")[2]
        return name in self._names or (name.endswith(self._suffixes) and self.has(path))

    def hints_at(self, path: str) -> bool:
        """Whether the strings have more of a file's name than its extension. Numbers may be computed."""
        name = path.rpartition("/")[2]
        word = _LETTERS.search(name.rpartition(".")[0] or name)
        return name in self._names or (word[0].lower() in self._words if word else self.has(path))

    @cached_property
    def _words(self) -> set[str]:
        """The words of the strings that are no sentences."""
        parts = (part for part in self._parts if " " not in part)
        return {word.lower() for part in parts for word in _LETTERS.findall(part)}

    def list_clues(self, path: str) -> set[str]:
        """Return the strings from which a path may be computed: its parts, and `case` for `case1.txt`."""
        starts = {name[: word.end()] for name in path.split("/") for word in _WORD.finditer(name)}
        # A number alone is more often a value than the start of a name.
        return {start for start in starts & self._starts if not start.isdigit()}


def list_tests_own(tests: Collection[str], others: Iterable[str], paths: Collection[str]) -> list[str]:
    """Return the files that tests read themselves, and that they neither pass on nor share with `others`.

    This includes those that they may read by a name from an array, a collection or an annotation.
    """
    texts = sort_test_texts(tests)
    listed = texts.listed
    read = NamedPaths(texts.read.union(listed, *map(_TOKEN.findall, listed)), paths)
    shared = NamedPaths.in_code(others, paths, texts.passed - listed)
    return [path for path in paths if read.singles_out(path) and not shared.has(path)]
