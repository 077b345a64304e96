"""A model of typing. It is an assumption, not a measurement of people."""

from __future__ import annotations

import itertools
from collections.abc import Iterator
from random import Random
from typing import NamedTuple

KEYS_PER_MINUTE = 50
"""The average, with the time for thinking after each passage."""
GAP_MEDIAN_S = 0.25
GAP_SIGMA = 0.8
"""Gaps between keys are log-normal."""
LINE_PAUSE_S = (2.0, 10.0)

PASSAGE = """int[] samples = {12, 7, 30};
String caption = "Results of the week";
StringBuilder memo = new StringBuilder(caption.trim());
int peak = 0;
for (int sample : samples) {
peak = Math.max(peak, sample);
memo.append(sample);
System.out.println("so far: " + peak);
}
"""

_CLOSERS = {"(": ")", "[": "]", "{": "}", '"': '"'}


class Keystroke(NamedTuple):
    """The passage up to a key, and the brackets and quotes that the editor has closed after the cursor."""

    at_s: float
    typed: str
    closing: str


def plan_keystrokes(random: Random, seconds: float) -> Iterator[Keystroke]:
    """Yield the keys of so many seconds. They begin anywhere in the cycle of typing and thinking."""
    period_s = 60 * len(PASSAGE) / KEYS_PER_MINUTE
    for start_s in itertools.count(-random.uniform(0, period_s), period_s):
        for keystroke in _type_passage(random, start_s):
            if keystroke.at_s >= seconds:
                return
            if keystroke.at_s >= 0:
                yield keystroke


def _type_passage(random: Random, at_s: float) -> Iterator[Keystroke]:
    closing = ""
    for count, key in enumerate(PASSAGE, 1):
        closing = closing[1:] if closing.startswith(key) else _CLOSERS.get(key, "") + closing
        yield Keystroke(at_s, PASSAGE[:count], closing)
        at_s += GAP_MEDIAN_S * random.lognormvariate(0, GAP_SIGMA)
        if key == "\n":
            at_s += random.uniform(*LINE_PAUSE_S)
