"""The size of a value in a table bounded by bytes: its text and byte fields, and a little for the rest."""

from __future__ import annotations

from collections.abc import Iterable

from cluster.wire.jobs import DataFile, JobResult, LiveResults, Program, Source, UnitTest

OVERHEAD = 512
"""Bytes charged for a value's numbers and object headers."""
_SEGMENT_BYTES = 8
"""Bytes of one entry of `Run.interleaving` in memory."""


def outcome_bytes(outcome: JobResult) -> int:
    """Approximate size of an outcome in memory and on the wire."""
    total = OVERHEAD + len(outcome.message) + len(outcome.trace or b"")
    for run in outcome.runs:
        total += (
            len(run.stdout) + len(run.stderr) + len(run.value or b"") + _utf8(run.message) + len(run.detail)
        )
        total += _SEGMENT_BYTES * len(run.interleaving) + _files_bytes((), run.files)
        total += sum(_utf8(file.name) for file in run.files_omitted) + _utf8(run.stack or "")
    if outcome.compilation is not None:
        total += _utf8(outcome.compilation.text)
        total += sum(_utf8(found.message) + _utf8(found.file) for found in outcome.compilation.diagnostics)
        total += sum(_utf8(hint.message) for hint in outcome.compilation.hints)
        if report := outcome.compilation.uses:
            total += sum(_utf8(use.api + use.owner + use.member + use.file) for use in report.found)
            total += sum(_utf8(remark.api + remark.general) for remark in report.remarks)
    if (result := outcome.query) is not None:
        total += sum(OVERHEAD + _utf8(found.message) for found in result.diagnostics)
        total += sum(_utf8(found.name + found.detail + found.imported) for found in result.completions)
    for reason in outcome.unverified or ():
        total += _utf8(reason.file) + _utf8(reason.api) + sum(_utf8(each.file) for each in reason.others)
    total += sum(map(_unit_test_bytes, outcome.unit_tests))
    for variant in outcome.variants:
        total += sum(OVERHEAD + _utf8(test.test_class + test.name) for test in variant.tests)
    return total


def live_results_bytes(results: LiveResults) -> int:
    """Approximate size of live results in memory."""
    names = [*results.listed, *(test.test_class + test.name + test.display_name for test in results.tests)]
    return OVERHEAD + sum(map(_utf8, names)) + sum(map(_unit_test_bytes, results.tests))


def _unit_test_bytes(test: UnitTest) -> int:
    texts = (test.message, test.trace, test.expected or "", test.actual or "", test.stack)
    return OVERHEAD + len(test.stdout) + len(test.stderr) + sum(map(_utf8, texts))


def program_bytes(program: Program) -> int:
    """Approximate size of a program in memory and on the wire."""
    total = OVERHEAD + _files_bytes(program.sources, program.files)
    if (tests := program.unit_tests) is not None:
        total += _files_bytes(tests.sources, tests.files)
        total += sum(_files_bytes(sources, ()) for sources in tests.variants)
        total += _utf8("".join((*tests.allowed, *tests.trusted, *tests.junit, *(tests.submitted or ()))))
    if (search := program.options.uses) is not None:
        total += _utf8("".join((*search.apis, *search.provided)))
    if program.judging is not None:
        total += sum(len(case.expected or b"") + _utf8(case.name) for case in program.judging.cases)
        for helper in (program.judging.checker, program.judging.interactor):
            total += 0 if helper is None else _files_bytes(helper.sources, helper.files)
    if program.support is not None:
        total += _files_bytes(program.support.sources, program.support.binaries)
    total += sum(map(len, program.contents))
    for given in program.inputs:
        total += len(given.stdin) + _utf8("".join(given.args))
    return total


def _files_bytes(sources: Iterable[Source], files: Iterable[DataFile]) -> int:
    total = sum(_utf8(source.name) + _utf8(source.text) for source in sources)
    return total + sum(len(file.name) + len(file.data) for file in files)


def _utf8(text: str) -> int:
    """Bytes of a text on the wire."""
    return len(text) if text.isascii() else len(text.encode(errors="surrogatepass"))
