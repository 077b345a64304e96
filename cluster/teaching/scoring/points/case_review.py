"""Completes a worker's verdict by the comparisons that it does not know, and by those of files."""

from __future__ import annotations

from collections.abc import Collection

from msgspec.structs import replace

from cluster.io_tests.outputs import convert_text, decode_output
from cluster.teaching.scoring.model.assignment import Case
from cluster.teaching.scoring.model.settings import CompareSettings
from cluster.teaching.scoring.model.verdict import Verdict
from cluster.teaching.scoring.points.call_outcomes import Outcome, compare_endings
from cluster.teaching.scoring.points.output_files import compare_content, compare_files
from cluster.teaching.scoring.points.outputs import PromptComparison, compare_contained
from cluster.teaching.scoring.points.responses import CaseResult


class CaseReview:
    """Compares the outputs of one program, whose sources have the strings `literals`."""

    def __init__(self, compare: CompareSettings, literals: Collection[str] = ()) -> None:
        self._compare = compare
        self._prompts = PromptComparison(compare, literals)

    def judge(self, case: Case, run: CaseResult) -> CaseResult:
        """Return a run with its final verdict."""
        run = self._judge_output(case, run)
        if run.verdict not in {Verdict.OK, Verdict.WRONG_ANSWER} or not case.output_files:
            return run
        if message := self.compare_files(case, run):
            return replace(run, verdict=Verdict.WRONG_ANSWER, message=message, points=0.0)
        return run if run.verdict == Verdict.OK else replace(run, message=f"standard output: {run.message}")

    def compare_files(self, case: Case, run: CaseResult) -> str:
        """Return the first difference from the expected files; empty if there is none."""
        written = run.written
        if case.converts_output:
            written = {path: convert_text(content) for path, content in written.items()}
        return compare_files(case.output_files, written, run.files_omitted, self._compare)

    def _judge_output(self, case: Case, run: CaseResult) -> CaseResult:
        """Accept an output that only the worker's stricter comparison rejects."""
        if run.verdict != Verdict.WRONG_ANSWER or not case.needs_review:
            return run
        if run.stdout_truncated and not case.contains:  # the missing rest may be wrong
            return run
        output = convert_text(run.output) if case.converts_output else run.output
        if message := self.find_difference(case, decode_output(output)):
            return replace(run, message=message)
        return replace(run, verdict=Verdict.OK, message="", points=run.points_max)

    def find_difference(self, case: Case, output: str) -> str:
        """Return the first difference from the expected output; empty if there is none."""
        expected = decode_output(case.expected or b"")
        if case.call is None:
            return self._compare_text(case, expected, output)
        wanted = Outcome.read(expected)
        found = Outcome.read(output)
        if difference := compare_endings(wanted, found, self._compare):
            return difference
        if not wanted.printed.strip():  # so lines for debugging cost no points
            return ""
        difference = self._compare_text(case, wanted.printed, found.printed)
        return f"its output: {difference}" if difference else ""

    def _compare_text(self, case: Case, expected: str, output: str) -> str:
        if case.contains:
            return compare_contained(expected, output)
        if case.prompts:
            return self._prompts.compare(expected, case.prompts, output)
        return compare_content(expected.encode(), output.encode(errors="replace"), self._compare)
