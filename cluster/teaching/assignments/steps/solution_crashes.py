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
            f"the expected result of {abbreviate([run.label for run in calls])} is a crash: "
            f"{exception}{place and f' at {place}'}, which the solution does not throw itself"
        )
        subjects = [f"{run.call_text} throws {exception}" for run in calls]
        keep = confirm_all(subjects, "Submissions must throw this exception too")
        yield Doubt(cause, (Answer("Correct the solution, or remove the call"), keep))


def locate_crash(exception: str, trace: str, sources: Sources) -> str | None:
    """Return the innermost line of the sources in a trace, such as `Names.java:3`, or else an empty text.

    Return None if the sources throw the exception on purpose.
    """
    if not exception or any(exception in find_declared_types(text) for _path, text in sources):
        return None  # an anonymous class has no name, and is the solution's too
    callee = ""
    for frame in _FRAME.finditer(trace.partition("\nCaused by: ")[0]):
        texts = [text for path, text in sources if basename(path) == frame["file"]]
        if texts and frame["line"] and not frame["module"]:
            statements = (_read_statement(text, int(frame["line"])) for text in texts)
            if _CHECK.fullmatch(callee) or any(_creates(each, exception) for each in statements):
                return None
            return f"{frame['file']}:{frame['line']}"
        callee = frame["method"]
    return ""


def _read_statement(source: str, line: int) -> str:
    """Return the code of a line, with the start of its first statement if that is in earlier lines."""
    lines = re.split(r"\r\n?|\n", blank_tokens(source))
    start = "\n".join(lines[: line - 1]).rpartition(";")[2]
    return "\n".join([start, *lines[line - 1 : line]])


def _creates(code: str, exception: str) -> bool:
    name = re.escape(exception)
    asserts = r"|\bassert\b" if exception == "AssertionError" else ""
    return re.search(rf"\bnew\s+(?:[\w.]+\.)?{name}\b|\b{name}\s*::\s*new\b{asserts}", code) is not None
