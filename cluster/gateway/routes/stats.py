"""Throughput and latency of the last minutes, for the web page, in bounded memory."""

from __future__ import annotations

import math
from bisect import bisect_left
from collections import Counter, deque
from itertools import accumulate

import attrs

from cluster.api.schemas import Interval, Stats
from cluster.api.times import round_time
from cluster.wire.jobs import JobResult, Refusal, RefusalReason, Verdict

INTERVAL_S = 2.0
INTERVALS = 150
"""Five minutes."""

_SMALLEST_S = 1e-4
_GROWTH = 1.1
"""Latencies are counted in classes, each a tenth wider than the last; a percentile may be off by a tenth."""
_CLASSES = 200


@attrs.define
class _Interval:
    number: int
    answers: int = 0
    failures: int = 0
    cluster_failures: int = 0
    cached: int = 0
    classes: Counter[int] = attrs.field(factory=Counter)


class RollingStats:
    """Counts responses by the interval in which they went out."""

    def __init__(self) -> None:
        self._intervals: deque[_Interval] = deque(maxlen=INTERVALS)

    def add(
        self, now: float, seconds: float, ok: bool, cached: bool, *, cluster_failed: bool = False
    ) -> None:
        """Count a response that went out `seconds` after its request came in."""
        number = math.floor(now / INTERVAL_S)
        if not self._intervals or self._intervals[-1].number != number:
            self._intervals.append(_Interval(number))
        interval = self._intervals[-1]
        interval.answers += 1
        interval.failures += not ok
        interval.cluster_failures += cluster_failed
        interval.cached += cached
        interval.classes[_class_of(seconds)] += 1

    def snapshot(self, now: float) -> Stats:
        """Return the intervals that had responses; those without any are left out."""
        first = math.floor(now / INTERVAL_S) - INTERVALS + 1
        return Stats(
            INTERVAL_S,
            tuple(
                Interval(
                    at_s=round_time(now - interval.number * INTERVAL_S),
                    answers=interval.answers,
                    failures=interval.failures,
                    cluster_failures=interval.cluster_failures,
                    cached=interval.cached,
                    p50_s=_percentile(interval.classes, 0.50),
                    p99_s=_percentile(interval.classes, 0.99),
                )
                for interval in self._intervals
                if interval.number >= first
            ),
        )


def is_cluster_failure(result: JobResult | Refusal) -> bool:
    """Return whether a job failed through no fault of its program or request."""
    if isinstance(result, Refusal):
        return result.reason is not RefusalReason.UNSUPPORTED
    return result.verdict in {Verdict.INTERNAL_ERROR, Verdict.WORKER_LOST}


def _class_of(seconds: float) -> int:
    if seconds <= _SMALLEST_S:
        return 0
    return min(_CLASSES - 1, math.ceil(math.log(seconds / _SMALLEST_S, _GROWTH)))


def _percentile(classes: Counter[int], share: float) -> float:
    """Return the upper end of the latency class in which that share of all responses is reached."""
    numbers = sorted(classes)
    at = bisect_left([*accumulate(map(classes.__getitem__, numbers))], math.ceil(share * classes.total()))
    return round_time(float(_SMALLEST_S * _GROWTH ** numbers[at]))
