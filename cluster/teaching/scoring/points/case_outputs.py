"""Describes what an input/output test expects, for its teacher."""

from __future__ import annotations

from cluster.teaching.scoring.model.assignment import Case, OutputFile
from cluster.teaching.scoring.points.call_outcomes import Outcome
from cluster.teaching.scoring.points.case_inputs import label_text
from cluster.teaching.scoring.points.case_review import decode_output
from cluster.teaching.scoring.points.outputs import shorten


def describe_expected(case: Case) -> list[str]:
    """Return lines with the start of the output, of a call's value, and of each file."""
    lines = []
    if case.call:
        outcome = Outcome.read(decode_output(case.expected or b""))
        lines += label_text("output", outcome.printed.encode()) if outcome.printed else []
        lines += [shorten(outcome.line)] if outcome.line != "returns" else []
    elif not case.ignores_stdout and case.expected is not None:
        lines += label_text("output", case.expected) if case.expected else ["no output"]
    for file in case.output_files:
        lines += _describe_file(file)
    return lines


def _describe_file(file: OutputFile) -> list[str]:
    if not file.expected:
        return [f"no {file.path}" if file.may_be_missing else f"{file.path} is empty"]
    if b"\0" in file.expected:
        return [f"{file.path}: {len(file.expected)} bytes"]
    return label_text(file.path, file.expected)
