"""Finds the libraries whose packages a program's sources mention, so that nobody has to name them.

A comment mentions nothing. A string literal may mention a library, as in `Class.forName("org.h2.Driver")`.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterable, Sequence

import attrs
import msgspec

from cluster.source.declarations import read_declarations
from cluster.source.junit_marks import JUNIT3_CLASS, JUNIT3_PREFIX, count_possible_marks
from cluster.source.lexer import strip_code, strip_comments
from cluster.wire.jobs import Helper, Input, Program, Source, Support, UnitTests
from cluster.wire.runtimes import Library

_FOREIGN_NAMES = tuple(
    re.compile(
        rf"{start}(?<![\w.$]{start}){rest}"
    )  # with the lookbehind first, a search takes ten times as long
    for start, rest in (
        ("import", r"\s++(?!(?:static\s+)?(?:javax?|jdk)\.)\w"),
        ("java", r"x?\.sql\."),
        *((root, r"\.[a-z]") for root in ("com", "edu", "io", "net", "org")),
    )
)
_COMMON_PACKAGES = frozenset({"java.io", "java.lang", "java.util", "java.nio.file"})
"""Most programs mention these, and need no provider of their services."""


_OLD_TESTS = re.compile(
    r"junit\.(?:(?<=org\.junit\.)(?<![\w.$]org\.junit\.)(?!jupiter\.|platform\.|vintage\.)"
    r"|(?<![\w.$]junit\.)framework\.)"
)
"""Matches a name from JUnit 4 or 3."""
_OLD_TEST_CASE = re.compile(rf"{JUNIT3_CLASS}(?<!\w{JUNIT3_CLASS})\b")
_OLD_NAMES = re.compile(rf"void(?<!\wvoid)\s+{JUNIT3_PREFIX}\w*")
_ENTRY_POINTS = re.compile(r"main(?<!\wmain)\s*\("), re.compile(r"String(?<!\wString)\s+run\s*\(")
"""Match the names of tests, and of methods that a program starts with.

Each begins with characters that have to be there: so it is searched for ten times as fast as after a `\\b`.
"""
_RUNNERS = {"org.junit.platform": "junit5", "org.junit.jupiter": "junit5"}
_OLD_RUNNERS = {"junit": "junit4", "org.junit.vintage": "junit-vintage"}
"""Packages that run unit tests, and the libraries that usually have them."""


def may_need_libraries(program: Program) -> bool:
    """Whether sources import, or name in full, anything that is not the JDK's; it may be their own."""
    judging = program.judging
    helpers = (judging.checker, judging.interactor) if judging is not None else ()
    sources = [*program.sources, *(source for helper in helpers if helper for source in helper.sources)]
    return program.unit_tests is not None or any(
        pattern.search(text)
        for text in (strip_comments(source.text) for source in sources)
        for pattern in _FOREIGN_NAMES
    )


def find_test_runners(sources: Iterable[Source]) -> dict[str, str]:
    """Return the packages that run the unit tests in these sources, and a library for each."""
    has_old_tests = any(_OLD_TESTS.search(strip_code(source.text)) for source in sources)
    return _RUNNERS | _OLD_RUNNERS if has_old_tests else _RUNNERS


def count_tests(program: Program) -> int:
    """Return how many unit tests a program has, about: as many as its sources mark or name as such."""
    tests = program.unit_tests
    sources = program.sources if tests is None or not tests.sources else tests.sources
    codes = [strip_code(source.text) for source in sources]
    return max(sum(map(count_possible_marks, codes)), sum(len(_OLD_NAMES.findall(code)) for code in codes))


def detect_unit_tests(program: Program) -> Program:
    """Return a program with its unit tests as what is run, if it has some and nothing to start."""
    if (
        program.unit_tests is None
        and program.judging is None
        and program.inputs == (Input(),)
        and not program.main_class
        and _has_only_tests(program.sources)
    ):
        return msgspec.structs.replace(program, unit_tests=UnitTests())
    return program


def _has_only_tests(sources: Sequence[Source]) -> bool:
    if not any("junit" in source.text for source in sources):  # spares most programs the scan
        return False
    codes = [strip_code(source.text) for source in sources]
    return any(
        "junit" in code and (count_possible_marks(code) or _OLD_TEST_CASE.search(code)) for code in codes
    ) and not any(pattern.search(code) for pattern in _ENTRY_POINTS for code in codes)


def find_foreign(packages: Iterable[str], program: Program | Helper) -> list[str]:
    """Return the packages, each with a final dot, that the program's own sources and jars cannot have."""
    sources = program.sources
    if isinstance(program, Program):
        support = program.support or Support()
        if program.unit_tests is not None and program.unit_tests.sources:
            sources = program.unit_tests.sources  # a submission must not replace the tests' libraries
        elif support.binaries or any(upload.jar for upload in program.uploads):
            return []
        sources = (*sources, *support.sources)
    own = {f"{read_declarations(source.text).package}." for source in sources}
    return [package for package in packages if not any(name.startswith(package) for name in own)]


@attrs.frozen
class _Package:
    """A package, and the libraries that have it.

    Attributes:
        start: its name with a dot, which a search for plain text finds quickly.
        mention: the same as a name of its own, not the end of a longer one, nor the beginning of another
            library's package.
    """

    start: str
    mention: re.Pattern[str]
    libraries: frozenset[str]


class LibraryDetector:
    """The packages of all libraries.

    A source may have a mebibyte, and most mention no library. So the sources are searched for the first parts
    of the names, such as `org.`, and only where one is found for the names themselves.
    """

    def __init__(self, libraries: Iterable[Library]) -> None:
        """Learn the packages of these libraries; one name may stand for several versions of a library."""
        names: dict[str, set[str]] = defaultdict(set)
        self._providers: dict[str, set[str]] = defaultdict(set)
        for library in libraries:
            for service in library.services:
                for trigger in _list_triggers(service):
                    self._providers[trigger].add(library.name)
            for package in library.packages:
                names[package].add(library.name)
        self._by_root: dict[str, list[_Package]] = defaultdict(list)
        for package in sorted(names):
            root = package.partition(".")[0] + "."
            self._by_root[root].append(
                _Package(f"{package}.", _compile_mention(package, names), frozenset(names[package]))
            )

    def find_mentioned(self, sources: Iterable[Source]) -> dict[str, frozenset[str]]:
        """Return the libraries of each package that is mentioned, by its name and a dot."""
        found: dict[str, frozenset[str]] = {}
        for source in sources:
            candidates = [
                package
                for root, packages in self._by_root.items()
                if root in source.text
                for package in packages
                if package.start not in found and package.start in source.text
            ]
            text = strip_comments(source.text) if candidates else ""
            found.update(
                {package.start: package.libraries for package in candidates if package.mention.search(text)}
            )
        return found

    def find_providers(self, sources: Iterable[Source]) -> set[str]:
        """Return all libraries with providers for an API that is mentioned, such as the JDBC drivers."""
        found: set[str] = set()
        for source in sources:
            candidates = [trigger for trigger in self._providers if trigger in source.text]
            text = strip_comments(source.text) if candidates else ""
            found.update(*(self._providers[trigger] for trigger in candidates if trigger in text))
        return found


def _list_triggers(service: str) -> tuple[str, ...]:
    """Return texts of which a program that uses a service has one: usually the package of its API."""
    package, _, name = service.rpartition(".")
    api = package.removesuffix(".spi")
    if not api or api in _COMMON_PACKAGES:
        return (name.rpartition("$")[2] or service,)
    return ("java.sql.", "javax.sql.") if api == "java.sql" else (f"{api}.",)


def _compile_mention(package: str, names: Iterable[str]) -> re.Pattern[str]:
    """Return the pattern of a package's name; `org.junit.jupiter.` is no mention of `org.junit`."""
    start = re.escape(f"{package}.")
    longer = [re.escape(name[len(package) + 1 :] + ".") for name in names if name.startswith(f"{package}.")]
    others = f"(?!{'|'.join(longer)})" if longer else ""
    return re.compile(rf"{start}(?<![\w.$]{start}){others}")
