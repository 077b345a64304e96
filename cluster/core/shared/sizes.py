"""The size of a value in a table bounded by bytes: its text and byte fields, and a little for the rest."""

from __future__ import annotations

from collections.abc import Iterable

from cluster.wire.file_uses import UsedFile
from cluster.wire.jobs import DataFile, JobResult, LiveResults, Program, Source, UnitTest
from cluster.wire.windows import ScreenFrame

OVERHEAD = 512
"""Bytes charged for a value's numbers and object headers."""
_SEGMENT_BYTES = 8
"""Bytes of one entry of `Run.interleaving` in memory."""
_FILE_USE_BYTES = 48
"""Bytes of a `UsedFile` on the wire, without its texts."""


def frame_bytes(frame: ScreenFrame) -> int:
    """Return the approximate size of a frame of live windows."""
    titles = sum(_text_bytes(window.title) for window in frame.windows)
    return titles + sum(len(patch.png) for patch in frame.patches)


def result_bytes(result: JobResult) -> int:
    """Approximate size of a result in memory and on the wire."""
    total = OVERHEAD + len(result.message) + len(result.trace or b"")
    for run in result.runs:
        total += len(run.stdout) + len(run.stderr) + len(run.value or b"")
        total += _text_bytes(run.message) + len(run.detail)
        total += _SEGMENT_BYTES * len(run.interleaving) + _files_bytes((), run.files)
        total += sum(_text_bytes(file.name) for file in run.files_omitted) + _text_bytes(run.stack or "")
        total += sum(map(_text_bytes, run.files_removed or ())) + sum(
            map(file_use_bytes, run.file_uses or ())
        )
        total += sum(_text_bytes(picture.title) + len(picture.png) for picture in run.windows or ())
    if result.compilation is not None:
        total += _text_bytes(result.compilation.text)
        total += sum(
            _text_bytes(item.message) + _text_bytes(item.file) for item in result.compilation.diagnostics
        )
        total += sum(_text_bytes(hint.message) for hint in result.compilation.hints)
        if report := result.compilation.uses:
            total += sum(_text_bytes(use.api + use.owner + use.member + use.file) for use in report.found)
            total += sum(_text_bytes(remark.api + remark.general) for remark in report.remarks)
    if (query := result.query) is not None:
        total += sum(OVERHEAD + _text_bytes(item.message) for item in query.diagnostics)
        total += sum(_text_bytes(item.name + item.detail + item.imported) for item in query.completions)
    for reason in result.unverified or ():
        total += _text_bytes(reason.file) + _text_bytes(reason.api)
        total += sum(_text_bytes(other.file) for other in reason.others)
    total += sum(map(_unit_test_bytes, result.unit_tests)) + sum(map(_text_bytes, result.opened_files))
    total += sum(map(file_use_bytes, result.file_uses or ()))
    for variant in result.variants:
        total += sum(OVERHEAD + _text_bytes(test.test_class + test.name) for test in variant.tests)
    return total


def file_use_bytes(use: UsedFile) -> int:
    """Approximate size of one use of a file."""
    return _FILE_USE_BYTES + _text_bytes(use.path) + _text_bytes(use.file)


def live_results_bytes(results: LiveResults) -> int:
    """Approximate size of live results in memory."""
    names = [*results.listed, *(test.test_class + test.name + test.display_name for test in results.tests)]
    return OVERHEAD + sum(map(_text_bytes, names)) + sum(map(_unit_test_bytes, results.tests))


def _unit_test_bytes(test: UnitTest) -> int:
    texts = (test.message, test.trace, test.expected or "", test.actual or "", test.stack)
    return OVERHEAD + len(test.stdout) + len(test.stderr) + sum(map(_text_bytes, texts))


def program_bytes(program: Program) -> int:
    """Approximate size of a program in memory and on the wire."""
    total = OVERHEAD + _files_bytes(program.sources, program.files)
    if (tests := program.unit_tests) is not None:
        total += _files_bytes(tests.sources, tests.files)
        total += sum(_files_bytes(sources, ()) for sources in tests.variants)
        total += _text_bytes(
            "".join((*tests.allowed, *tests.trusted, *tests.junit, *(tests.submitted or ())))
        )
    if (search := program.options.uses) is not None:
        total += _text_bytes("".join((*search.apis, *search.provided)))
    if program.judging is not None:
        total += sum(len(case.expected or b"") + _text_bytes(case.name) for case in program.judging.cases)
        for helper in (program.judging.checker, program.judging.interactor):
            total += 0 if helper is None else _files_bytes(helper.sources, helper.files)
    if program.support is not None:
        total += _files_bytes(program.support.sources, program.support.binaries)
    total += sum(map(len, program.contents))
    for run_input in program.inputs:
        total += len(run_input.stdin) + _text_bytes("".join(run_input.args))
    return total


def _files_bytes(sources: Iterable[Source], files: Iterable[DataFile]) -> int:
    total = sum(_text_bytes(source.name) + _text_bytes(source.text) for source in sources)
    return total + sum(len(file.name) + len(file.data) for file in files)


def _text_bytes(text: str) -> int:
    """Bytes of a text on the wire."""
    return len(text) if text.isascii() else len(text.encode(errors="surrogatepass"))
