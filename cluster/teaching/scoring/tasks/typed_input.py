"""Gives a program its points if it works at a keyboard, and fails only because a test's input is a file.

For example, a student's method creates a `Scanner` for each number. A terminal delivers one line at a time,
so each `Scanner` gets its own. From a file, the first `Scanner` buffers all lines, and the second finds none.
A failed test of such a program is repeated with its input delivered line by line. If the solution is such a
program, it defines the expected outputs with typed input: with a file it might print `null`, and not fail.
"""

from __future__ import annotations

import re
from collections.abc import Iterable

from msgspec.structs import replace

from cluster.source.declarations import find_identifiers
from cluster.source.lexer import mask_code
from cluster.teaching.scoring.model.verdict import INCONCLUSIVE, PASSED, Verdict
from cluster.teaching.scoring.points.responses import ProgramOutcome
from cluster.teaching.scoring.tasks.rounds import Rounds, run_task
from cluster.teaching.scoring.tasks.task import Task

_INPUT = re.compile(r"\bSystem\s*+\.\s*+(?:in\b|\*)")
_CONTEXT_MAX = 300
_DECLARATION = r"(?:[\w.]++\s++)+\w++\s*+=\s*+(?>new\s++[\w.]++\s*+\(\s*+)++\Z"
_STATIC_READER = re.compile(rf"\bstatic\s++{_DECLARATION}")
_LOCAL_READER = re.compile(rf"[;{{}}]\s*+(?:try\s*+\(\s*+)?{_DECLARATION}")
_BUFFERED = re.compile(r"(?:Scanner|Reader)\s*+\(\s*+\Z")
_MAIN = re.compile(r"\bmain\s*+\(")
_READLN = re.compile(r"\breadln\b")
_RAW_READS = frozenset({"available", "read", "ready"})


def may_make_several_readers(sources: Iterable[str], *, has_jars: bool = False) -> bool:
    """Whether a program names `System.in` in several places, or in one place that may run several times.

    `IO.readln` has a reader of its own, and so may a class in a jar, such as a textbook's `StdIn`.
    """
    codes = [mask_code(text) for text in sources if "System" in text or "readln" in text]
    uses = [(code, found.start()) for code in codes for found in _INPUT.finditer(code)]
    has_readln = any(map(_READLN.search, codes))
    if len(uses) != 1 or has_jars or has_readln:
        return bool(uses) or (has_jars and has_readln)
    ((code, at),) = uses
    context = code[max(0, at - _CONTEXT_MAX) : at]
    if not _BUFFERED.search(context):
        return True
    if _STATIC_READER.search(context):
        return False
    mains = [found.end() for found in _MAIN.finditer(code)]
    return not (len(mains) == 1 and _LOCAL_READER.search(context) and _is_in_own_block(code[mains[0] : at]))


def may_need_file(sources: Iterable[str]) -> bool:
    """Whether a program may rely on getting all input at once, as `while (in.ready())` does."""
    return any(_RAW_READS & find_identifiers(source) for source in sources)


def _is_in_own_block(code: str) -> bool:
    """Whether code that starts in a method's header ends in its body, and in no block inside that."""
    depth = 0
    for brace in re.findall(r"[{}]", code):
        depth += 1 if brace == "{" else -1
        if depth <= 0:
            return False
    return depth == 1


def run_typed_if_failed(from_file: Task, typed: Task) -> Rounds[ProgramOutcome]:
    """Return the results of the tests that pass with a file, and for the others those with typed input."""
    first = yield from run_task(from_file)
    verdicts = {first.verdict, *(run.verdict for run in first.runs)}
    if verdicts <= PASSED or not verdicts.isdisjoint(INCONCLUSIVE) or Verdict.COMPILE_ERROR in verdicts:
        return first
    second = yield from run_task(typed)
    pairs = zip(first.runs, second.runs, strict=True)
    return replace(second, runs=tuple(own if own.verdict in PASSED else other for own, other in pairs))
