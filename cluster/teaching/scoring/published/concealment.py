"""Reduces the hidden tests of a result to "passed" or "failed".

A program can choose between a wrong answer, an exception and a timeout after it has read a hidden input, so
the kind of a failure would spell out that input. Stored results keep their verdicts for teachers, contests
and the reveal time. The reduction therefore applies to a finished `AttemptResult`, whichever release made it.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Sequence

from msgspec.structs import replace

from cluster.io_tests.dialogs import lacks_screen
from cluster.teaching.api.exercises import AttemptResult, GradedTest
from cluster.teaching.scoring.model.result_markers import NO_DETAILS, STUBBED
from cluster.teaching.scoring.model.verdict import Verdict
from cluster.teaching.scoring.points.dialogs import SCREEN_NOTES

_FAILURE = re.compile(r"(?!passed|skipped)[a-z]+(?: [a-z]+)*(?P<rest>(?: \([^()]*\))?  (?P<name>.*))")
"""A failed test's line of feedback, such as `time limit (0 of 1)  pays`."""


def conceal_failures(result: AttemptResult) -> AttemptResult:
    """Return a result in which nothing depends on how a hidden test has failed."""
    names = {test.name.partition("\n")[0] for test in result.tests if _is_secret(test)}
    notes = tuple(note for note in result.notes if not _explains_hidden_failure(note, result.tests))
    feedback = result.feedback
    if notes != result.notes:
        feedback = feedback.removesuffix(_format_notes(result.notes)) + _format_notes(notes)
    return replace(
        result,
        tests=tuple(map(_conceal_test, result.tests)),
        notes=notes,
        feedback="\n".join(_conceal_line(line, names) for line in feedback.split("\n")),
    )


def _is_secret(test: GradedTest) -> bool:
    return test.hidden or test.message.startswith(NO_DETAILS)


def _conceal_test(test: GradedTest) -> GradedTest:
    if not _is_secret(test) or test.verdict == Verdict.SKIPPED:  # only the assignment skips a test
        return test
    return replace(test, verdict=(Verdict.PASSED if test.passed else Verdict.FAILED).value)


def _conceal_line(line: str, names: Collection[str]) -> str:
    """Change every line with such a name, as a program can put a forged one into the compiler's messages."""
    found = _FAILURE.fullmatch(line)
    return f"failed{found['rest']}" if found and found["name"] in names else line


def _explains_hidden_failure(note: str, tests: Sequence[GradedTest]) -> bool:
    """Whether a note is about a kind of failure that no visible test has."""
    visible = (test for test in tests if not _is_secret(test))
    if note.startswith(STUBBED):
        return not any(test.verdict == Verdict.ERROR for test in visible)
    return note in SCREEN_NOTES and not any(lacks_screen(test.message) for test in visible)


def _format_notes(notes: Sequence[str]) -> str:
    """Return the end of a feedback text."""
    return "".join(f"{line}\n" for line in ("", *notes)) if notes else ""
