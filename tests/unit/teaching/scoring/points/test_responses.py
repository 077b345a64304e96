"""The parts of a response that grading reads."""

from __future__ import annotations

import msgspec
import pytest

from cluster.api import schemas
from cluster.teaching.scoring.points import responses
from cluster.teaching.scoring.points.responses import ProgramOutcome


def test_the_standard_error_of_unit_tests_never_reaches_a_grade():
    """A submission could put a hidden test's data into it."""
    response = {
        "verdict": "tests_failed",
        "unit_tests": [{"class": "T", "name": "t()", "verdict": "failed", "stderr": "secret"}],
    }
    assert b"secret" not in msgspec.json.encode(msgspec.convert(response, ProgramOutcome))


@pytest.mark.parametrize(
    ("own", "api", "added"),
    [
        (responses.Compilation, schemas.CompilationResult, ""),
        (responses.Reason, schemas.UnverifiedReason, "is_mention is_starter"),
        (responses.CaseResult, schemas.RunResult, "main_class"),
        (responses.UnitResult, schemas.UnitTestResult, ""),
        (
            ProgramOutcome,
            schemas.ProgramResult,
            "namesakes doubtful hidden report public_uses host_fault is_too_large",
        ),
        (responses.JobFailure, schemas.Problem, ""),
        (responses.Job, schemas.JobDocument, ""),
        (responses.Accepted, schemas.BatchAnswer, ""),
    ],
)
def test_each_field_is_one_of_the_api_unless_grading_adds_it(own, api, added):
    """A field that the API renames would silently keep its default."""
    assert set(own.__struct_encode_fields__) - set(api.__struct_encode_fields__) == set(added.split())
