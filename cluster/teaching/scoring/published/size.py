"""Refuses an exercise that its gateway would not store, before anything is uploaded or run."""

from __future__ import annotations

from collections.abc import Iterator

from cluster.errors import ConfigError
from cluster.limits import MIB
from cluster.teaching.api.exercises import CONTENT_REQUESTS
from cluster.teaching.scoring.model.assignment import Assignment


def check_size(size: int, request_bytes: int, *, is_partial: bool = False) -> None:
    """Raise ConfigError if an exercise has too many bytes. If `is_partial`, more are yet to come."""
    size_max = CONTENT_REQUESTS * request_bytes
    if size > size_max:
        raise ConfigError(
            f"the exercise has {'at least ' if is_partial else ''}{size} bytes ({size / MIB:.1f} MiB), and "
            f"at most {size_max} are allowed: use fewer or smaller tests, data files and jars, or raise the "
            "setting `gateway.request_bytes`"
        )


def check_assignment_size(assignment: Assignment, request_bytes: int) -> None:
    """Raise ConfigError if the files alone are too large. The solution's outputs may add to them."""
    check_size(sum(_list_sizes(assignment)), request_bytes, is_partial=True)


def _list_sizes(assignment: Assignment) -> Iterator[int]:
    yield from (len(source.text) for source in assignment.sources)
    yield from (len(file.content) for file in assignment.data)
    yield from map(len, assignment.jars.values())
    if assignment.style:
        yield from map(len, assignment.style.jars.values())
    for program in filter(None, (assignment.checker, assignment.interactor)):
        yield from map(len, program.data.values())
    for case in assignment.cases:
        yield len(case.stdin)
        yield from (len(output or b"") for output in case.expected_outputs)
    if problem := assignment.problem:
        yield from (file.size for file in problem.included.values())
        for test in problem.tests:
            yield from (file.size for file in (test.input, test.answer, *test.files.values()))
