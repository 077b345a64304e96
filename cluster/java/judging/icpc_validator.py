"""The calling convention of output validators in the ICPC problem package format."""

from __future__ import annotations

import math
import re

from cluster.java.judging.helper_verdict import MESSAGE_MAX, Judgement, failed, judge_failure
from cluster.limits import MIB
from cluster.wire.jobs import DataFile, ReturnFiles, Run, Verdict

ACCEPTED = 42
REJECTED = 43

FEEDBACK = "feedback/"
_MESSAGES = ("judgemessage.txt", "teammessage.txt")
_SCORE = "score.txt"
_MULTIPLIER = "score_multiplier.txt"

FEEDBACK_FOLDER = DataFile(FEEDBACK + _MESSAGES[0], b"")
"""An empty file that makes the folder exist."""
FEEDBACK_FILES = ReturnFiles(
    32 * MIB, 4, tuple(FEEDBACK + name for name in (*_MESSAGES, _SCORE, _MULTIPLIER))
)

_NUMBER = re.compile(rb"[+-]?(\d{1,40}\.?\d{0,40}|\.\d{1,40})([eE][+-]?\d{1,3})?")
_READ_BYTES = 64 * 1024


def judge_validator(validator: Run, role: str) -> Judgement:
    """Return the judgement of a validator, by its exit code and its feedback folder."""
    code = judge_failure(validator, role, {ACCEPTED, REJECTED}, REJECTED)
    if isinstance(code, Judgement):
        return code
    feedback = {file.name.removeprefix(FEEDBACK): file.data for file in validator.files}
    texts = (*(feedback.get(name, b"") for name in _MESSAGES), validator.stderr)
    lines = (line.strip() for text in texts for line in text[:_READ_BYTES].splitlines())
    message = next(filter(None, lines), b"").decode("utf-8", "replace")[:MESSAGE_MAX]
    if code == REJECTED:
        return Judgement(Verdict.WRONG_ANSWER, message or f"the {role} says that the answer is wrong", 0.0)
    for file in validator.files_omitted:
        if file.name.removeprefix(FEEDBACK) not in _MESSAGES:  # a score may be lost
            return failed(role, f"its feedback can't be read: {file.name}: {file.reason}")
    numbers = {name: _parse_number(feedback[name]) for name in (_SCORE, _MULTIPLIER) if name in feedback}
    part = numbers.get(_MULTIPLIER, 1.0)
    if not math.isfinite(numbers.get(_SCORE, 0.0)):
        return failed(role, f"{_SCORE} must have one number")
    if not 0 <= part <= 1:
        return failed(role, f"{_MULTIPLIER} must have one number from 0 to 1")
    return Judgement(Verdict.OK, message, part, numbers.get(_SCORE))


def _parse_number(text: bytes) -> float:
    return float(text) if len(text) <= _READ_BYTES and _NUMBER.fullmatch(text.strip()) else math.nan
