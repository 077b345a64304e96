"""Doubts the calls whose expected result is a crash of the solution.

With `Names.first("")`, a solution that returns `name.charAt(0)` ends with a StringIndexOutOfBoundsException.
As the expected result, that exception would reward the same bug, and fail each careful submission. The stack
trace tells such a crash from an exception that the solution throws on purpose.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterator, Sequence
from posixpath import basename

from cluster.formatting import abbreviate
from cluster.io_tests.outputs import decode_output
from cluster.source.declarations import find_declared_types
from cluster.source.lexer import blank_tokens
from cluster.teaching.assignments.steps.solution_runs import SolutionRun
from cluster.teaching.scoring.model import doubt_codes as codes
from cluster.teaching.scoring.model.doubts import Answer, Doubt, confirm_all
from cluster.teaching.scoring.points.call_outcomes import Outcome
from cluster.teaching.scoring.tasks.call_sources import TRACE_MARK

Sources = Sequence[tuple[str, str]]
"""The path and the text of each source of the solution, and of each that the assignment supplies."""

_FRAME = re.compile(
    r"^\tat (?P<module>\S*/)?[^\s(/]*\.(?P<method>[^\s(.]+)\((?P<file>[^():]*)(?::(?P<line>\d+))?\)$",
    re.MULTILINE,
)
_CHECK = re.compile(r"requireNonNull|orElseThrow|check[A-Z]\w*|\w+Exact")
"""Methods of libraries that are called so that they throw, such as `Objects.checkIndex`."""
_JVM_MESSAGE = re.compile(
    r"^java\.lang\.\w+: (?:Index -?\d+ )?(out of bounds for length|/ by zero|Cannot (?:invoke|read|load))",
    re.MULTILINE,
)
"""Messages of the exceptions that the JVM throws by itself, as for `a[k]`."""
_TRY = re.compile(r"\btry\s*(?:\([^{}]*\)\s*)?\{")
_CATCH = re.compile(r"\s*catch\s*\((?P<types>[^()]*)\s(?P<variable>\w+)\s*\)\s*\{")


def doubt_crashes(runs: Sequence[SolutionRun], sources: Sources) -> Iterator[Doubt]:
    """Yield one doubt for each exception and place at which calls crash."""
    crashed: dict[tuple[str, str], list[SolutionRun]] = defaultdict(list)
    for run in runs:
        line = Outcome.read(decode_output(run.output)).line if run.case.call else ""
        if line.startswith("throws "):
            exception = line.split(" ")[1]
            trace = run.result.stderr.rpartition(TRACE_MARK)[2]
            if (place := locate_crash(exception, trace, sources)) is not None:
                crashed[exception, place].append(run)
    for (exception, place), calls in crashed.items():
        cause = (
            f"the solution crashes in {abbreviate([run.label for run in calls])}, with "
            f"{exception}{place and f' at {place}'}. Submissions that do not crash there would fail"
        )
        subjects = [f"{run.call_text} throws {exception}" for run in calls]
        keep = confirm_all(subjects, "Submissions must throw this exception too")
        yield Doubt(
            cause, (Answer("Correct the solution, or remove the call"), keep), code=codes.UNRELIABLE_OUTPUT
        )


def locate_crash(exception: str, trace: str, sources: Sources) -> str | None:
    """Return the innermost line of the sources in a trace, such as `Names.java:3`, or else an empty text.

    Return None if the sources throw the exception on purpose.
    """
    if not exception or any(exception in find_declared_types(text) for _path, text in sources):
        return None  # an anonymous class has no name, and is the solution's too
    trace = trace.partition("\nCaused by: ")[0]
    frames = [*_FRAME.finditer(trace)]
    own = [
        (at, text, int(frame["line"]))
        for at, frame in enumerate(frames)
        for path, text in sources
        if basename(path) == frame["file"] and frame["line"] and not frame["module"]
    ]
    if not own:
        return ""
    if any(_is_rethrown(text, line, exception) for text, line in {each[1:] for each in own}):
        return None
    innermost = own[0][0]
    if innermost and _CHECK.fullmatch(frames[innermost - 1]["method"]):
        return None
    message = _JVM_MESSAGE.search(trace)
    # A line may both throw an exception and crash with it. The message tells which, unless it is imitated.
    is_from_jvm = message and not any(message[1] in text for _path, text in sources)
    statements = (_read_statement(text, line) for at, text, line in own if at == innermost)
    if not is_from_jvm and any(_creates(each, exception) for each in statements):
        return None
    return f"{frames[innermost]['file']}:{frames[innermost]['line']}"


def _split_code(source: str) -> list[str]:
    return re.split(r"\r\n?|\n", blank_tokens(source))


def _read_statement(source: str, line: int) -> str:
    """Return the code of a line, with the start of its first statement and the end of its last `throw`."""
    lines = _split_code(source)
    start = "\n".join(lines[: line - 1]).rpartition(";")[2]
    code = "\n".join([start, *lines[line - 1 : line]])
    is_unfinished = re.search(r"\bthrow\b", code.rpartition(";")[2])
    end = "\n".join(lines[line:]).partition(";")[0] if is_unfinished else ""
    return f"{code}\n{end}"


def _creates(code: str, exception: str) -> bool:
    name = re.escape(exception)
    asserts = r"|\bassert\b" if exception == "AssertionError" else ""
    return re.search(rf"\bnew\s+(?:[\w.]+\.)?{name}\b|\b{name}\s*::\s*new\b{asserts}", code) is not None


def _is_rethrown(source: str, line: int, exception: str) -> bool:
    """Whether a line is in a `try` block whose `catch` names this very exception and throws it again."""
    code = "\n".join(_split_code(source))
    for block in _TRY.finditer(code):
        end = _skip_block(code, block.end())
        if code.count("\n", 0, block.end()) < line <= code.count("\n", 0, end) + 1:
            while catch := _CATCH.match(code, end):
                end = _skip_block(code, catch.end())
                throws = re.search(rf"\bthrow\s+{catch['variable']}\s*;", code[catch.end() : end])
                if throws and exception in re.findall(r"\w+", catch["types"]):
                    return True
    return False


def _skip_block(code: str, start: int) -> int:
    """Return the position after the brace that closes the block whose content begins at `start`."""
    depth = 1
    for brace in re.compile(r"[{}]").finditer(code, start):
        depth += 1 if brace[0] == "{" else -1
        if not depth:
            return brace.end()
    return len(code)
