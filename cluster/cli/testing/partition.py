"""Divides a module whose sources exceed the gateway's limit: each request gets those that its tests use.

These sources are sent without comments, which are most of a documented library. Lines keep their numbers.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import cached_property

from msgspec.structs import replace

from cluster.cli.project_tests import ModuleFiles
from cluster.errors import JobError
from cluster.projects.data_files import SERVICES, list_providers
from cluster.source.declarations import Declarations, read_declarations
from cluster.source.lexer import blank_comments
from cluster.source.name_patterns import outermost
from cluster.source.usage import SourceIndex


class Partition:
    """The sources of a module, and the bytes of source that one request may have.

    Attributes:
        is_needed: the whole module is too large for a request.
    """

    def __init__(self, files: ModuleFiles, bytes_max: int) -> None:
        self._files = files
        self._bytes_max = bytes_max
        self._texts = {**files.sources, **files.tests}
        self.is_needed = sum(len(text.encode()) for text in self._texts.values()) > bytes_max
        if self.is_needed:
            self._texts = {name: _compact(text) for name, text in self._texts.items()}
        self._sizes = {name: len(text.encode()) for name, text in self._texts.items()}

    def split(self, classes: Sequence[str]) -> Iterator[tuple[Sequence[str], ModuleFiles]]:
        """Yield groups of the classes with their files.

        Raises:
            JobError: a single class needs too much source.
        """
        if not self.is_needed:
            yield classes, self._files
            return
        used = self._find_used(classes)
        size = sum(self._sizes[name] for name in used)
        if size <= self._bytes_max:
            sources = {name: self._texts[name] for name in self._files.sources if name in used}
            tests = {name: self._texts[name] for name in self._files.tests if name in used}
            yield classes, replace(self._files, sources=sources, tests=tests)
        elif len(classes) > 1:
            yield from self.split(classes[: len(classes) // 2])
            yield from self.split(classes[len(classes) // 2 :])
        else:
            raise JobError(
                f"{classes[0]} needs {size} bytes of source, even without comments, and the gateway accepts "
                f"{self._bytes_max}: raise its `gateway.source_bytes`, or select other tests with --tests"
            )

    @cached_property
    def _declarations(self) -> dict[str, Declarations]:
        return {name: read_declarations(text) for name, text in self._texts.items()}

    @cached_property
    def _index(self) -> SourceIndex[str]:
        return SourceIndex(self._texts)

    def _find_used(self, classes: Sequence[str]) -> set[str]:
        """Return the sources of the classes and of service providers, and all that these refer to."""
        services = (data for name, data in self._files.data.items() if name.startswith(SERVICES))
        wanted = {*classes, *(name for data in services for name in list_providers(data))}
        wanted |= set(map(outermost, wanted))
        roots = [name for name, each in self._declarations.items() if not wanted.isdisjoint(each.names())]
        return set(self._index.find_used(roots=roots))


def _compact(source: str) -> str:
    """Remove the comments, and the indentation unless a text block may need it."""
    code = blank_comments(source)
    strip = str.rstrip if '"""' in code or "\\u" in code else str.strip
    return "\n".join(strip(line, " \t") for line in code.replace("\r\n", "\n").split("\n"))
