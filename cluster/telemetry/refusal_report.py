"""Sums up the programs that a gateway refused, or gave up, for the summary log.

The first one is logged at once, with its reason. Those that follow are counted, and logged together.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable

from twisted.internet.interfaces import IReactorTime

from cluster.core.effects import Respond
from cluster.core.shared.private_text import PRIVATE
from cluster.timer import Timer
from cluster.wire.jobs import Refusal, RefusalReason, Verdict

EVERY_S = 60.0
"""Seconds between two lines."""

GIVEN_UP = frozenset({Verdict.INTERNAL_ERROR, Verdict.WORKER_LOST, Verdict.EXPIRED})
"""Verdicts that say that the cluster did not finish a program."""


class RefusalReport:
    """The refusals since the last line.

    Args:
        clock: a reactor's timers.
        log: called with each line.
    """

    def __init__(self, clock: IReactorTime, log: Callable[[str], None]) -> None:
        self._log = log
        self._counts: Counter[str] = Counter()
        self._last = ""
        self._timer = Timer(clock)

    def answered(self, answer: Respond) -> None:
        """Count a response, unless it reports how the program itself ended."""
        result = answer.result
        if isinstance(result, Refusal):
            kind = f"refused, {result.reason}"
        elif result.missing or result.preparing:  # the gateway sends the job again, with uploads or later
            return
        elif result.verdict in GIVEN_UP:
            kind = f"not finished, {result.verdict}"
        else:
            return
        # These messages can quote the request or the program.
        private = (
            result.reason is RefusalReason.UNSUPPORTED
            if isinstance(result, Refusal)
            else result.verdict is Verdict.INTERNAL_ERROR
        )
        message = f"{PRIVATE if private else ' '}{result.message}"
        if not self._timer.is_set:
            self._log(f"job {answer.job[:8]} {kind}:{message}")
            self._timer.set(EVERY_S, self._tell)
        else:
            self._counts[kind] += 1
            self._last = message

    def close(self) -> None:
        """Log what was counted, and leave no timer."""
        self._timer.cancel()
        self._sum_up()

    def _tell(self) -> None:
        if self._counts:
            self._timer.set(EVERY_S, self._tell)
        self._sum_up()

    def _sum_up(self) -> None:
        if self._counts:
            counts = ", ".join(f"{count} {kind}" for kind, count in self._counts.most_common())
            self._log(f"more jobs within {EVERY_S:g} s: {counts}; the last:{self._last}")
            self._counts.clear()
