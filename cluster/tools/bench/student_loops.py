"""Endless loops of the kinds that beginners write, for the benchmark and for the modelled exam."""

from __future__ import annotations

import itertools
from collections.abc import Iterator

UNPROVABLE = "long loopOdd = 1; while (loopOdd != 0) { loopOdd += 2; }"
"""This loop steps over its end. Its variable keeps changing, so it runs to the time limit."""

PROVABLE = (
    # The update is forgotten.
    "int loopAt = 0, loopSum = 0; while (loopAt < 5) { loopSum += loopAt; }",
    # A binary search lacks `+ 1`.
    "int[] loopAll = {1, 3, 5, 7}; int loopLow = 0, loopHigh = 3; while (loopLow < loopHigh) { "
    "int loopMid = (loopLow + loopHigh) / 2; "
    "if (loopAll[loopMid] < 7) loopLow = loopMid; else loopHigh = loopMid; }",
    # `continue` skips the update.
    "int loopAt = 1; while (loopAt < 9) { if (loopAt % 3 == 0) continue; loopAt++; }",
    # The search starts again at its last match.
    'String loopText = "a b c"; int loopAt = loopText.indexOf(" "), loopCount = 0; '
    'while (loopAt >= 0) { loopCount++; loopAt = loopText.indexOf(" ", loopAt); }',
    # The operator is the wrong one.
    "int loopRest = 1234, loopDigits = 0; while (loopRest > 0) { loopDigits++; loopRest %= 10; }",
    # The inner loop resets the outer one's variable.
    "for (int loopRow = 0; loopRow < 4; loopRow++) { for (loopRow = 0; loopRow < 2; loopRow++) { } }",
)

UNPROVABLE_PERIOD = 5
"""One in so many loops can't be proved endless. In a real course it was about one in seven."""


def deal_loops() -> Iterator[str]:
    """Yield statements that fit at the start of any method. Exactly every fifth can't be proved endless."""
    provable = itertools.cycle(PROVABLE)
    for count in itertools.count():
        yield f" {{ {next(provable) if count % UNPROVABLE_PERIOD else UNPROVABLE} }}"
