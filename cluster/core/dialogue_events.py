"""Events that the client of an interactive job receives, in order."""

from __future__ import annotations

import attrs

from cluster.wire.jobs import Compilation, Stream
from cluster.wire.windows import ScreenFrame


@attrs.frozen
class Compiled:
    """The compiler's result."""

    compilation: Compilation


@attrs.frozen
class Output:
    """Bytes that the program wrote to a stream, after `offset` earlier ones."""

    stream: Stream
    offset: int
    data: bytes


@attrs.frozen
class Waiting:
    """The program has read all `offset` bytes of input, and waits for more."""

    offset: int


@attrs.frozen
class Restarted:
    """The program starts anew: earlier output is void, and earlier input is discarded."""

    reason: str


@attrs.frozen
class Painted:
    """The program's windows have changed."""

    frame: ScreenFrame


@attrs.frozen
class EventsRefused:
    """The client's window events exceed their rate or their buffer, so the program would miss some."""


@attrs.frozen
class StopRefused:
    """No run can end with a result, so the job can only be cancelled (D13)."""


DialogueEvent = Compiled | Output | Waiting | Restarted | Painted | EventsRefused | StopRefused
