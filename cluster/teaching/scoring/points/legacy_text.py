"""Converts the expected outputs of a test that are legacy text, which `cluster.io_tests.outputs` defines."""

from __future__ import annotations

import attrs

from cluster.io_tests.outputs import convert_text, is_legacy
from cluster.teaching.scoring.model.assignment import Case


def expects_legacy_text(case: Case) -> bool:
    """Whether one of a test's expected outputs `is_legacy`."""
    return any(output and is_legacy(output) for output in case.expected_outputs)


def convert_expected(case: Case) -> Case:
    """Return a test with `convert_text` applied to its expected outputs."""
    files = (
        attrs.evolve(each, expected=each.expected and convert_text(each.expected))
        for each in case.output_files
    )
    expected = None if case.expected is None else convert_text(case.expected)
    return attrs.evolve(case, expected=expected, output_files=tuple(files))
