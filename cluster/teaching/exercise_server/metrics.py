"""The metrics of exercises: the work that waits, and the use of their quota."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from cluster.telemetry.metrics import Reading
from cluster.telemetry.readings import gauge


def exercise_readings(
    attempts: int, attempts_s: float, grades: int, grades_s: float, refused: int
) -> Iterator[Reading]:
    """Yield the attempts that wait for their results, and the grades that wait for their platforms."""
    yield gauge("attempts_waiting", "Submissions to exercises that have no result yet.", attempts)
    yield gauge("attempts_oldest_seconds", "Age of the oldest submission without a result.", attempts_s)
    yield gauge("grades_waiting", "Grades that have not reached their learning platform.", grades)
    yield gauge("grades_oldest_seconds", "Age of the oldest grade that waits.", grades_s)
    yield gauge("grades_refused", "Further grades, which their learning platform refuses.", refused)


def quota_readings(share: float, held: Mapping[str, int]) -> Iterator[Reading]:
    """Yield the use of the quota for exercises, with the bytes by tenant."""
    text = "How full the quota for exercises is for the largest tenant. Students' work is stored up to 1.25."
    yield gauge("exercises_quota_ratio", text, share)
    for tenant, size in sorted(held.items()) or [("", 0)]:
        text = "Bytes of a tenant's exercises, with their attempts, drafts and courses."
        yield gauge("stored_exercises_bytes", text, size, {"tenant": tenant})
