"""Recognises the failures that another locale may cause. No points depend on it."""

from __future__ import annotations

import re

from cluster.io_tests.outputs import decode_output
from cluster.teaching.scoring.model.assignment import Case
from cluster.teaching.scoring.model.doubts import Answer
from cluster.teaching.scoring.model.settings import Settings
from cluster.teaching.scoring.model.verdict import Verdict
from cluster.teaching.scoring.points.responses import OUTPUT_MAX, CaseResult

OTHER_SEPARATORS = "the texts differ only in decimal separators"
UNREAD_SEPARATOR = "`Scanner` reads only the decimal separator of the program's locale"

_SEPARATOR = re.compile("(?<=[0-9])[.,\u00a0\u202f](?=[0-9])")
"""Between digits. Where the decimal separator is a comma, a point or a no-break space separates thousands."""

_FRACTION = re.compile(rb"(?<!\S)[+-]?[0-9]++([.,])[0-9]++(?!\S)")
_MISMATCH = "InputMismatchException"


def differ_in_separators(expected: str, found: str) -> bool:
    """Whether two texts have other separators in their numbers, and otherwise the same words."""
    one, other = (_SEPARATOR.sub(".", text).split() for text in (expected, found))
    return one == other and expected.split() != found.split()


def explain_case(settings: Settings, case: Case, run: CaseResult) -> str:
    """Return a remark if the locale may have failed an input/output test; otherwise an empty text."""
    if run.verdict == Verdict.RUNTIME_ERROR and _MISMATCH in run.message:
        separators = set(_FRACTION.findall(case.stdin[:OUTPUT_MAX]))
        is_foreign = bool(separators) if settings.java_settings.locale else b"," in separators
        return UNREAD_SEPARATOR if is_foreign else ""
    if run.verdict != Verdict.WRONG_ANSWER:
        return ""
    written = run.written
    outputs = [(file.expected, written.get(file.path, b"")) for file in case.output_files]
    for expected, found in ((case.expected, run.output), *outputs):
        is_short = expected is not None and max(len(expected), len(found)) <= OUTPUT_MAX
        if expected and is_short and differ_in_separators(decode_output(expected), decode_output(found)):
            return OTHER_SEPARATORS
    return ""


def offer_locale(settings: Settings) -> Answer:
    """Return the answer for tests that were written with the other decimal separator."""
    is_english = settings.java_settings.locale_properties.get("user.language", "en") == "en"
    other, separators = ("de_DE", "commas") if is_english else ("en_US", "points")
    return Answer(f"Use a locale that has decimal {separators}", {"java": {"locale": other}})
