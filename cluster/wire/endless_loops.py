"""How a result says that a loop was proved to be endless (docs/internals/endless-loops.md).

Such a run or unit test has the verdict `time_limit`. Its message is an explanation such as "The loop in line
7 never ends: `low` stays 4, and `high` stays 5.", and the first frame of its stack or trace is the loop.
"""

from __future__ import annotations

import re

LOOP_DETAIL = "loop"
"""`Run.detail` after a proof. A unit test has no detail, and only its message shows the proof."""

UNEXPLAINED = "A loop never ends."
"""Replaces an explanation that would show the variables of somebody else's code."""

_EXPLANATION = re.compile(r"The loop in line \d+ never ends: ")
"""The beginning of the sentence from `LoopExplanation.java`."""


def has_explanation(message: str) -> bool:
    """Return whether the message of a time limit explains an endless loop.

    The name of a test's invocation may precede the explanation.
    """
    return _EXPLANATION.search(message) is not None
