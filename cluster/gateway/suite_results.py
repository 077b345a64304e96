"""Sums up a result: its points, and its output for interfaces that know only two streams."""

from __future__ import annotations

import msgspec
from msgspec import UNSET, UnsetType

from cluster.api.protection import explain
from cluster.api.schemas import UnverifiedReason
from cluster.wire.interleaving import merge_output
from cluster.wire.jobs import JobResult, Run, Verdict


def points_of(outcome: JobResult) -> tuple[float | UnsetType | None, float | UnsetType]:
    """Return the points that all tests earned together, and those that they are worth.

    The first is None if a checker failed, so that nobody knows; both are unset where nothing is counted.
    """
    if outcome.trace:  # a traced run is never graded
        return UNSET, UNSET
    earned = [run.points for run in outcome.runs if run.points_max is not None]
    worth = sum(run.points_max or 0.0 for run in outcome.runs)
    earned.extend(test.points for test in outcome.unit_tests)
    worth += sum(test.points_max for test in outcome.unit_tests)
    if outcome.points_max is not None:
        worth = outcome.points_max
    elif not earned:
        return UNSET, UNSET
    known = [points for points in earned if points is not None]
    is_known = len(known) == len(earned) and (outcome.runs or outcome.verdict is not Verdict.CHECKER_ERROR)
    return (sum(known) if is_known else None), worth


def list_reasons(outcome: JobResult) -> tuple[UnverifiedReason, ...] | UnsetType:
    """Return how the program could have influenced its unit tests; unset if it was not analyzed."""
    if outcome.unverified is None:
        return UNSET
    return tuple(
        UnverifiedReason(**msgspec.structs.asdict(reason), message=explain(reason))
        for reason in outcome.unverified
    )


def printed_output(run: Run) -> bytes:
    """Return stdout, followed by the value of `run()`, for which the drop-in APIs have no field."""
    return run.stdout + (run.value or b"")


def merged_output(run: Run) -> bytes:
    """Return `printed_output` and stderr in the order in which they were written."""
    return merge_output(msgspec.structs.replace(run, stdout=printed_output(run)))
