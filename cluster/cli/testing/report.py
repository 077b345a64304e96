"""The results of tests as text: a line for each class, the failures, and a summary."""

from __future__ import annotations

import re
import textwrap
from collections.abc import Iterator, Mapping, Sequence
from itertools import zip_longest
from pathlib import Path

import msgspec

from cluster.api.failure_message import restore_lines
from cluster.api.schemas import UnitTestResult
from cluster.formatting import pluralize
from cluster.source.declarations import read_declarations
from cluster.wire.jobs import TestVerdict

SKIPPED = frozenset({TestVerdict.SKIPPED, TestVerdict.ABORTED})
"""As in Maven and Gradle, a test whose assumption does not hold is skipped."""

FRAMES_MAX = 6
LINES_MAX = 10
"""Lines of a value or of a test's output that are shown."""
WIDTH_MAX = 200

_FRAME = re.compile(r"\s*at (?:[^\s(]*/)?([^\s(]+)\.[^\s(.]+\(([^():]+):(\d{1,9})\)")
_COMPARISON = re.compile(r"expected: ?<.*> but was: ?<.*>$", re.DOTALL)
"""JUnit's words for the values, which are shown on lines of their own."""
_CONTROL = re.compile(r"[\x00-\x08\x0b-\x1f\x7f-\x9f]")
_PLACE = re.compile(r"^(Note: )?([^\s:]+\.java)(?=:\d+: | uses )", re.MULTILINE)


def has_failed(test: UnitTestResult) -> bool:
    """Whether a test neither passed nor was skipped."""
    return test.verdict is not TestVerdict.PASSED and test.verdict not in SKIPPED


def summarize(tests: Sequence[UnitTestResult]) -> str:
    """Return a line such as `2 of 3 tests passed, 1 failed`."""
    failed = sum(map(has_failed, tests))
    skipped = sum(test.verdict in SKIPPED for test in tests)
    parts = [f"{len(tests) - failed - skipped} of {pluralize(len(tests), 'test')} passed"]
    parts += [f"{count} {word}" for count, word in ((failed, "failed"), (skipped, "skipped")) if count]
    return ", ".join(parts)


def format_name(test: UnitTestResult) -> str:
    """Return a test's name as `--tests` accepts it."""
    return f"{test.test_class}#{test.name.partition('(')[0]}" if test.name else test.test_class


class Sources(msgspec.Struct, frozen=True):
    """The sources of a request, for turning its names into local files.

    Attributes:
        texts, origins: the text and the local file of each name.
    """

    texts: Mapping[str, str]
    origins: Mapping[str, Path]

    def localize(self, compiler_text: str) -> str:
        """Return the compiler's messages with local paths, which a terminal or an editor can open."""
        return _PLACE.sub(lambda at: f"{at[1] or ''}{self.origins.get(at[2], at[2])}", compiler_text)

    def describe_frame(self, line: str) -> str:
        """Return a stack frame as a local place with its line of code; empty if it is in no source."""
        if (frame := _FRAME.match(line)) is None:
            return ""
        package = frame[1].rpartition(".")[0]
        number = int(frame[3])
        for name, text in self.texts.items():
            if name.rpartition("/")[2] == frame[2] and read_declarations(text).package == package:
                code = "".join(text.split("\n")[number - 1 : number]).strip()
                return f"at {self.origins[name]}:{number}\n    {_shorten(code)}".rstrip()
        return ""


def describe_failure(test: UnitTestResult, sources: Sources) -> str:
    """Return the message of a test, the compared values, the places in the sources, and its output."""
    message = restore_lines(test.message, test.trace)
    values: list[str] = []
    if test.expected is not None and test.actual is not None:
        message = _COMPARISON.sub("", message, count=1).rstrip().removesuffix("==>").rstrip(": \n")
        values += _compare(test.expected, test.actual)
    lines = [_shorten(message, LINES_MAX * WIDTH_MAX), *values] if message else values
    lines += _list_frames(test.trace, sources)
    lines += _list_threads(test.stack or "", sources)
    lines += _list_output("output", test.stdout)
    lines += _list_output("standard error", test.stderr or "")
    return textwrap.indent("\n".join(lines), "    ")


def _list_output(title: str, text: str) -> list[str]:
    output = text.splitlines()
    cut = f", the last {LINES_MAX} of {len(output)} lines" if len(output) > LINES_MAX else ""
    return [f"{title}{cut}:", *(f"    {_shorten(line)}" for line in output[-LINES_MAX:])] if output else []


def _list_threads(stack: str, sources: Sources) -> Iterator[str]:
    """Yield each thread of a test at its time limit, with its frames that are in the sources."""
    for thread in re.split(r"^(?=\S)", stack, flags=re.MULTILINE)[1:]:
        yield _shorten(thread.partition("\n")[0])
        yield from _list_frames(thread, sources)


def _list_frames(trace: str, sources: Sources) -> Iterator[str]:
    """Yield the causes, and the distinct frames of each exception that are in the sources."""
    for number, part in enumerate(re.split(r"^(?=Caused by: )", trace, flags=re.MULTILINE)):
        lines = list(dict.fromkeys(part.splitlines()))
        if number:
            yield _shorten(lines[0])
        frames = list(filter(None, map(sources.describe_frame, lines)))
        if len(frames) > FRAMES_MAX:  # the last frame is the test's own
            frames[FRAMES_MAX - 1 : -1] = [f"... {len(frames) - FRAMES_MAX} more"]
        yield from frames


def _compare(expected: str, actual: str) -> Iterator[str]:
    """Yield both values, from just before their first difference."""
    values = {"expected:": expected.split("\n"), "actual:": actual.split("\n")}
    line = _find_difference(*values.values())
    first = max(0, line - 2) if line >= LINES_MAX else 0
    column = _find_difference(*("".join(lines[line : line + 1]) for lines in values.values()))
    start = column - WIDTH_MAX // 4 if column >= WIDTH_MAX else 0
    # Without quotation marks, a difference in whitespace could not be seen.
    is_quoted = expected.split() == actual.split() != [] or not expected.strip() or not actual.strip()
    is_quoted = is_quoted and expected != actual
    for label, lines in values.items():
        shown = [
            _shorten(f"...{text[start:]}" if start and at == line else text)
            for at, text in enumerate(lines[first : first + LINES_MAX], first)
        ]
        if is_quoted:
            shown = ['"' + "\\n".join(shown).replace("\t", "\\t") + '"']
        elif len(shown) > 1 and not shown[-1]:
            shown.pop()
        if first:
            shown.insert(0, f"... (from line {first + 1})")
        if any(lines[first + LINES_MAX :]):
            shown.append("...")
        yield f"{label:10}" + f"\n{'':10}".join(shown)


def _find_difference(one: Sequence[str], other: Sequence[str]) -> int:
    return next((at for at, (a, b) in enumerate(zip_longest(one, other)) if a != b), 0)


def _shorten(text: str, width: int = WIDTH_MAX) -> str:
    """Cut a line, and escape its control characters, which would change the terminal's state."""
    shown = _CONTROL.sub(lambda found: "\\r" if found[0] == "\r" else f"\\u{ord(found[0]):04x}", text[:width])
    return f"{shown}..." if len(text) > width else shown
