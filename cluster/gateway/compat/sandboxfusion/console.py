"""The results of unit tests as JUnit's console launcher prints them: a tree, the failures, and the sums."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence

from cluster.wire.jobs import TestVerdict, UnitTest

_FAILED = "\u2718"
_MARKS = {
    TestVerdict.PASSED: "\u2714",
    TestVerdict.SKIPPED: "\u21b7",
    TestVerdict.ABORTED: "\u25a0",
    TestVerdict.FAILED: _FAILED,
    TestVerdict.ERROR: _FAILED,
    TestVerdict.TIME_LIMIT: _FAILED,
    TestVerdict.MEMORY_LIMIT: _FAILED,
    TestVerdict.OUTPUT_LIMIT: _FAILED,
    TestVerdict.CRASHED: _FAILED,
    TestVerdict.COMPILE_ERROR: _FAILED,
    TestVerdict.NOT_RUN: _FAILED,
}
_FORK = "\u251c\u2500"
_END = "\u2514\u2500"
_STEM = "\u2502 "


def has_failed(test: UnitTest) -> bool:
    """Whether a test lets the launcher exit with 1."""
    return _MARKS[test.verdict] == _FAILED


def console_text(tests: Sequence[UnitTest], seconds: float) -> str:
    """Return the output of the launcher for these tests, which took `seconds`, without colours."""
    classes: dict[str, list[UnitTest]] = {}
    for test in tests:
        classes.setdefault(test.test_class, []).append(test)
    printed = b"".join(test.stdout for test in tests).decode(errors="replace")
    lines = (*_tree(classes), "", *_failures(tests), *_sums(tests, len(classes), seconds), "")
    return f"{printed}\n" + "\n".join(lines)


def _tree(classes: dict[str, list[UnitTest]]) -> Iterator[str]:
    yield "\u2577"
    yield f"{_END} JUnit Jupiter \u2714"
    for number, (name, tests) in enumerate(classes.items(), 1):
        last = number == len(classes)
        yield f"   {_END if last else _FORK} {_short(name)} \u2714"
        for place, test in enumerate(tests, 1):
            words = "" if test.verdict is TestVerdict.PASSED else f" {test.message.partition(chr(10))[0]}"
            mark = _MARKS[test.verdict]
            branch = _END if place == len(tests) else _FORK
            yield f"   {'  ' if last else _STEM} {branch} {test.display_name} {mark}{words}".rstrip()


def _failures(tests: Sequence[UnitTest]) -> Iterator[str]:
    failed = [test for test in tests if has_failed(test)]
    if not failed:
        return
    yield f"Failures ({len(failed)}):"
    for test in failed:
        method = test.name.partition("(")[0]
        yield f"  JUnit Jupiter:{_short(test.test_class)}:{test.display_name}"
        yield f"    MethodSource [className = '{test.test_class}', methodName = '{method}']"
        first, _end, frames = test.trace.partition("\n")
        yield f"    => {first or test.message or test.verdict.value}"
        yield from (f"       {line.strip().removeprefix('at ')}" for line in frames.splitlines())
    yield ""


def _sums(tests: Sequence[UnitTest], classes: int, seconds: float) -> Iterator[str]:
    count = Counter(test.verdict for test in tests)
    skipped = count[TestVerdict.SKIPPED]
    containers = classes + 1  # one is the engine
    yield f"Test run finished after {seconds * 1000:.0f} ms"
    for number, what in (
        (containers, "containers found"),
        (0, "containers skipped"),
        (containers, "containers started"),
        (0, "containers aborted"),
        (containers, "containers successful"),
        (0, "containers failed"),
        (len(tests), "tests found"),
        (skipped, "tests skipped"),
        (len(tests) - skipped, "tests started"),
        (count[TestVerdict.ABORTED], "tests aborted"),
        (count[TestVerdict.PASSED], "tests successful"),
        (sum(map(has_failed, tests)), "tests failed"),
    ):
        yield f"[{number:10d} {what:<22}]"
    yield ""


def _short(name: str) -> str:
    return name.rpartition(".")[2]
