"""Compares the files that a program has written with the expected ones, by the rules of standard output."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence

from cluster.api.output_comparison import difference
from cluster.api.returned_files import BYTES_MAX, REQUEST_FILES_MAX, describe_omission
from cluster.assessment.model.assignment import OutputFile
from cluster.assessment.model.settings import CompareSettings
from cluster.assessment.scoring.outputs import compare_contained
from cluster.wire.jobs import Comparison, OmissionReason, OmittedFile

_SPARE_BYTES = 64 * 1024
"""A run may return twice its expected files and so much more, as for other line ends and white space."""


def can_share_job(tests: Sequence[Sequence[OutputFile]]) -> bool:
    """Whether one job can return the files of these tests. Its runs get equal shares of the limits."""
    largest = max(sum(len(file.expected or b"") for file in files) for files in tests)
    has_room = len(tests) * (2 * largest + _SPARE_BYTES) <= BYTES_MAX
    return has_room and len(tests) * max(map(len, tests)) <= REQUEST_FILES_MAX


def compare_files(
    expected: Iterable[OutputFile],
    written: Mapping[str, bytes],
    omitted: Sequence[OmittedFile],
    compare: CompareSettings,
) -> str:
    """Return the first difference, with the name of its file; empty if there is none."""
    for file in expected:
        if file.path not in written:
            problem = _describe_missing(file, omitted)
        elif file.expected is None:
            problem = ""
        elif found := compare_content(file.expected, written[file.path], compare):
            is_empty = not written[file.path]
            problem = (
                f"{file.path} is empty: is it closed at the end?" if is_empty else f"{file.path}: {found}"
            )
        else:
            problem = ""
        if problem:
            return problem
    return ""


def compare_content(expected: bytes, written: bytes, compare: CompareSettings) -> str:
    """Return the first difference of two files. In one that is not text, each byte counts."""
    if b"\0" in expected:
        return "" if expected == written else f"byte {_count_common(expected, written) + 1} differs"
    if compare.mode == "contains" and expected.strip():
        return compare_contained(*(each.decode("utf-8-sig", "replace") for each in (expected, written)))
    if compare.mode == "tokens" or compare.relative or compare.absolute:
        return difference(expected, written, Comparison.TOKENS, compare.relative, compare.absolute)
    return difference(expected, written, Comparison.EXACT if compare.mode == "exact" else Comparison.LINES)


def _describe_missing(file: OutputFile, omitted: Sequence[OmittedFile]) -> str:
    omission = next((each for each in omitted if each.name == file.path), None)
    if omission and omission.reason is OmissionReason.TOO_LARGE:
        return f"{file.path} is much longer than expected"
    if omission:
        return describe_omission(omission)
    return "" if file.may_be_missing else f"the program did not write the file {file.path}"


def _count_common(one: bytes, other: bytes) -> int:
    differing = (at for at, pair in enumerate(zip(one, other, strict=False)) if pair[0] != pair[1])
    return next(differing, min(len(one), len(other)))
