"""The judgement of a checker or an interactor on a run, by its exit code and its output."""

from __future__ import annotations

import re
from bisect import bisect_left
from collections.abc import Collection, Sequence

import attrs

from cluster.java.vm.verdict import find_own_exit_code
from cluster.wire.jobs import Run, Verdict

RIGHT = frozenset({0, 42})
WRONG = frozenset({1, 2, 43})
"""Exit codes, as a person would choose them and as DOMjudge and Kattis have them."""

ENDS_JOB = frozenset({Verdict.CANCELLED, Verdict.EXPIRED, Verdict.INTERNAL_ERROR})
"""Verdicts after which the remaining inputs are not run."""

MESSAGE_MAX = 500
"""Characters of a message that a helper wrote."""

_HEARD = 64 * 1024
"""Bytes of each stream in which a helper says something: more than that is no message."""
_POINTS = re.compile(rb"points[ \t:=]+(\S+)", re.IGNORECASE)
_PRINTED_POINTS = re.compile(rb"(?=points[\s:=]+(\S{1,64}))", re.IGNORECASE)
_LATE_POINTS = re.compile(rb"\n[ \t]*points[ \t:=]")
_PART = re.compile(rb"\d{1,20}(\.\d{0,20})?|\.\d{1,20}")
_FRAME = re.compile(rb"(?m)^\tat (?!java\.|javax\.|jdk\.|sun\.|java\.base/).*\((\S+\.java:\d+)\)$")


_UNREADABLE = re.compile(
    r"java\.util\.(NoSuchElement|InputMismatch)Exception|java\.lang\.NumberFormatException"
)
_REMEDY = "what can't be read is a wrong answer, and exit code {} says so"
"""Advice for exceptions that a program's output may cause. They count as the helper's fault like all others:
from outside, a response that can't be read looks the same as a file of the test's own that can't be."""


@attrs.frozen
class Judgement:
    """The result of a test.

    Attributes:
        verdict: `ok`, `wrong_answer` or `checker_error`; or why the job ends.
        part: of the test's points that the program earned; None: no points are counted.
        score: see `Run.score`.
    """

    verdict: Verdict
    message: str = ""
    part: float | None = None
    score: float | None = None


def judge_failure(helper: Run, role: str, codes: Collection[int], wrong_code: int) -> Judgement | int:
    """Return the helper's exit code if it is one of `codes`, else the judgement on its failure."""
    if helper.verdict in ENDS_JOB:
        return Judgement(helper.verdict, helper.message)
    code = find_own_exit_code(helper)
    if code is not None and code in codes:
        return code
    if code == 0:
        return failed(role, f"its exit code is 0, but must be {' or '.join(map(str, sorted(codes)))}")
    hint = f": {_REMEDY.format(wrong_code)}" if _UNREADABLE.match(helper.message) else ""
    return failed(role, f"{helper.message}{_place(helper.stderr)}{hint}")


def judgement_of(helper: Run, role: str, output: bytes = b"", *, heard: bool = True) -> Judgement:
    """Return what a helper's run says.

    Args:
        role: `checker` or `interactor`.
        output: the program's. A helper may quote it, so a `points` line that it has can only lower the part.
        heard: whether its standard output is for people, too.
    """
    code = judge_failure(helper, role, RIGHT | WRONG, 1)
    if isinstance(code, Judgement):
        return code
    right = code in RIGHT
    part = 1.0 if right else 0.0
    message = ""
    quoted_max = 1.0
    texts = (helper.stderr, helper.stdout if heard else b"")
    if any(map(_has_late_points, texts)):
        return failed(role, f"it printed `points` after more than {_HEARD // 1024} KiB of other text")
    has_points = any(_POINTS.search(text, 0, _HEARD) for text in texts)
    printed = sorted(set(_PRINTED_POINTS.findall(output))) if has_points else []
    for line in b"\n".join(text[:_HEARD] for text in texts).splitlines():
        told = _POINTS.fullmatch(line.strip())
        if told is None:
            message = message or line.decode("utf-8", "replace").strip()[:MESSAGE_MAX]
        elif _PART.fullmatch(told[1]) and float(told[1]) <= 1:
            if _is_quoted(told[1], printed):
                quoted_max = min(quoted_max, float(told[1]))
            else:
                part = float(told[1])
        elif not _is_quoted(told[1], printed):
            wrote = told[1].decode("utf-8", "replace")[:MESSAGE_MAX]
            return failed(role, f"it printed `points {wrote}`, but the number must be from 0 to 1")
    part = min(part, quoted_max)
    if right:
        return Judgement(Verdict.OK, message, part)
    return Judgement(Verdict.WRONG_ANSWER, message or f"the {role} says that the answer is wrong", part)


def _is_quoted(value: bytes, printed: Sequence[bytes]) -> bool:
    """Whether one of the sorted values that the program printed begins with this: quotes may be truncated."""
    at = bisect_left(printed, value)
    return at < len(printed) and printed[at].startswith(value)


def _has_late_points(text: bytes) -> bool:
    """Return whether a `points` line ends beyond the part that is read; ignoring it would give all points."""
    if len(text) <= _HEARD:
        return False
    rest = text[max(text.rfind(b"\n", 0, _HEARD), 0) :].lower()
    return b"points" in rest and _LATE_POINTS.search(rest) is not None


def failed(role: str, why: str) -> Judgement:
    """Return the judgement where a helper failed: no program is to blame, and no points are counted."""
    return Judgement(Verdict.CHECKER_ERROR, f"the {role} failed: {why}")


def _place(trace: bytes) -> str:
    """Return where in the helper's own sources an exception was thrown, as far as its trace says that."""
    found = _FRAME.search(trace)
    return f" ({found[1].decode('utf-8', 'replace')})" if found else ""
