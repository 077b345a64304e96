"""The parts of a response that grading reads."""

from __future__ import annotations

import msgspec

from cluster.teaching.scoring.points.responses import ProgramOutcome


def test_the_standard_error_of_unit_tests_never_reaches_a_grade():
    """A submission could put a hidden test's data into it."""
    response = {
        "verdict": "tests_failed",
        "unit_tests": [{"class": "T", "name": "t()", "verdict": "failed", "stderr": "secret"}],
    }
    assert b"secret" not in msgspec.json.encode(msgspec.convert(response, ProgramOutcome))
