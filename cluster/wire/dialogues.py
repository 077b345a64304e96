"""Values that nodes exchange about interactive jobs (D1-D7)."""

from __future__ import annotations

import enum
from typing import Annotated

import msgspec

Offset = Annotated[int, msgspec.Meta(ge=0)]


class SlotUse(enum.IntEnum):
    """The slot of an interactive run: held, released while it is parked, or wanted while it is stopped."""

    HELD = 0
    RELEASED = 1
    WANTED = 2


class FeedAction(enum.IntEnum):
    """A gateway's command to a run, beside its input. The worker responds with its `DialogueState`."""

    REPORT = 0
    REPEAT = 1
    """Send all output again."""
    RESTART = 2
    """Start the program again, without input."""


class DialogueState(msgspec.Struct, frozen=True, omit_defaults=True):
    """The whole state of an interactive run, so that each report replaces those that were lost.

    Attributes:
        run: a random number above 0 that identifies one start of the program.
        received: bytes of input that the run has accepted.
        ended: the run has accepted the end of input.
        stdout, stderr: bytes of output that were sent, including those of this message.
        waiting: the program has read all its input and waits for more, and all its output was sent.
        can_stop: the run has begun, so it obeys `Feed.stop` (D13).
    """

    run: int
    received: Offset = 0
    ended: bool = False
    stdout: Offset = 0
    stderr: Offset = 0
    waiting: bool = False
    slot: SlotUse = SlotUse.HELD
    can_stop: bool = False
