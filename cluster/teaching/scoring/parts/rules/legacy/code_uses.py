"""Reads the output of `RuleScanner.java`, and finds each reference in the student's sources."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from cluster.source.declarations import read_declarations
from cluster.source.lexer import blank_tokens

END = "end"
"""The last line of a complete output."""

_GENERATED = re.compile(
    r"""
      java\.lang\.(StringBuilder|AssertionError|MatchException|IncompatibleClassChangeError)\..*
    | java\.lang\.(Boolean|Byte|Character|Short|Integer|Long|Float|Double|Number)\.(valueOf|[a-z]+Value)
    | java\.lang\.(Object|String|Enum|Record|Class|Throwable)\.
        (<init>|valueOf|hashCode|equals|toString|getClass|desiredAssertionStatus|addSuppressed)
    | java\.lang\.System\.arraycopy
    | java\.util\.Iterator\.(hasNext|next)
    | java\.util\.Objects\.requireNonNull(ElseGet)?
    | .*\.(iterator|close|ordinal|)
    """,
    re.VERBOSE,
)
"""`CLASS.MEMBER` that javac adds for boxing, casts, `+`, `for`, `switch`, `try` and `assert`.

The worker adds `requireNonNullElseGet` in place of an initializer that does not compile.
"""

_LINE_END = re.compile(r"\r\n?")
_ESCAPED_LINE_END = re.compile(r"\\u+000[aAdD]")
_WORD = re.compile(r"[\w$]+")
_IMPORT = re.compile(r"(?<![\w$])import\s[^;]*+;?")
_STATEMENT_END = re.compile(r"[;{}]")


class Use(NamedTuple):
    """A reference that a name of the rules matches.

    Attributes:
        member: empty if it names only the class; `<init>` for a constructor.
        line: 0 if it is no instruction, such as the type of a field.
    """

    name: str
    owner: str
    member: str
    file: str
    line: int

    @property
    def api(self) -> str:
        """The class, or its member."""
        return self.owner if self.member in {"", "<init>"} else f"{self.owner}.{self.member}"


def read_uses(lines: Sequence[str], sources: Mapping[str, str]) -> Iterator[Use]:
    """Yield the references that the sources have, and none that only the compiler adds.

    Raises:
        ValueError: a line is malformed.
    """
    # The worker may have moved the classes to another package, so their files are found by simple names.
    files: dict[tuple[str, str], list[str]] = {}
    for name, text in sources.items():
        for declared in read_declarations(text).types:
            files.setdefault((name.rpartition("/")[2], declared), []).append(name)
    indexes: dict[str, _WordIndex] = {}
    for kind, *fields in (line.split("\t") for line in lines):
        if kind != "use":
            continue
        name, owner, member, source, outermost, line = fields
        use = Use(name, owner, member, source, int(line))
        for file in files.get((source, outermost), ()):
            if file not in indexes:
                indexes[file] = _WordIndex(sources[file])
            if (found := indexes[file].locate(use)) is not None:
                yield use._replace(file=file, line=found)
                break
        if (source, outermost) not in files:
            yield use


class _WordIndex:
    """The words of the statements that each line of a source belongs to."""

    def __init__(self, source: str) -> None:
        self._has_known_lines = not _ESCAPED_LINE_END.search(source)
        self._statements: dict[int, list[set[str]]] = {}
        self._first_lines: dict[str, int] = {}
        code = blank_tokens(_LINE_END.sub("\n", source))
        line = 1
        for statement in _STATEMENT_END.split(_IMPORT.sub(lambda found: "\n" * found[0].count("\n"), code)):
            words: set[str] = set()
            for at, text in enumerate(statement.split("\n"), line):
                if text.strip():
                    self._statements.setdefault(at, []).append(words)
                for word in _WORD.findall(text):
                    words.add(word)
                    self._first_lines.setdefault(word, at)
                line = at

    def locate(self, use: Use) -> int | None:
        """Return the line of a reference; None if the compiler added it."""
        word = use.api.rpartition(".")[2]
        if not use.line:
            return self._first_lines.get(word)
        if self._has_known_lines and _GENERATED.fullmatch(f"{use.owner}.{use.member}"):
            return use.line if any(word in words for words in self._statements.get(use.line, ())) else None
        return use.line
