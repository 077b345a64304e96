"""The handle by which a route talks with an interactive job; pass it as `SubmitOptions.dialogue`."""

from __future__ import annotations

from collections.abc import Callable, Iterable

from cluster.core.dialogue_events import DialogueEvent, Output, Painted, Restarted, StopRefused
from cluster.core.jobs.gateway.output_assembler import CHUNK_BYTES_MAX, measure_whole_characters
from cluster.limits import DIALOGUE_INPUT_MAX
from cluster.wire.jobs import Program, Stream
from cluster.wire.windows import WindowEvent

ForwardToScreen = Callable[[tuple[WindowEvent, ...], int], None]
"""Passes events, and the number of a drawn frame or 0, to a job's live windows."""


class InputRefused(Exception):
    """A client sent input after its end, or too much; the text is for that client."""


def check_interactive(program: Program) -> str:
    """Return why a program can't run interactively; empty if it can."""
    if program.unit_tests is not None:
        return "unit tests can't run interactively"
    if program.judging is not None or len(program.inputs) != 1:
        return "an interactive program runs once: it can't have tests or several inputs"
    return ""


class Dialogue:
    """Passes a client's input to the core, and the core's events to `on_event`.

    Input is buffered until the first event. Until then the job may be submitted anew, with uploads that its
    worker lacks.
    """

    def __init__(self, on_event: Callable[[DialogueEvent], None]) -> None:
        self._on_event = on_event
        self._forward: Callable[[bytes, bool], None] | None = None
        self._forward_to_screen: ForwardToScreen | None = None
        self._forward_stop: Callable[[], None] | None = None
        self._buffer = bytearray()
        self._size = 0
        self._ended = False
        self._partial: dict[Stream, Output] = {}
        """The first bytes of a UTF-8 character whose rest is yet to come."""

    def send(self, data: bytes) -> None:
        """Send standard input.

        Raises:
            InputRefused: the input has ended, or would exceed its limit.
        """
        if self._ended:
            raise InputRefused("the input has ended: no more can be sent")
        if self._size + len(data) > DIALOGUE_INPUT_MAX:
            raise InputRefused(f"an interactive program takes at most {DIALOGUE_INPUT_MAX} bytes of input")
        self._size += len(data)
        if self._forward is None:
            self._buffer += data
        elif data:
            self._forward(data, False)

    def end_input(self) -> None:
        if not self._ended:
            self._ended = True
            if self._forward is not None:
                self._forward(b"", True)

    def stop(self) -> None:
        """End the program. Its result follows, or else `StopRefused`."""
        if self._forward_stop is None:
            self._on_event(StopRefused())
        else:
            self._forward_stop()

    def send_window_events(self, events: tuple[WindowEvent, ...]) -> None:
        """Send events to the windows that were shown."""
        if self._forward_to_screen is not None:
            self._forward_to_screen(events, 0)

    def acknowledge_frame(self, number: int) -> None:
        """Report that the client has drawn the frames up to this one."""
        if self._forward_to_screen is not None:
            self._forward_to_screen((), number)

    def show(
        self,
        events: Iterable[DialogueEvent],
        forward: Callable[[bytes, bool], None],
        forward_to_screen: ForwardToScreen | None = None,
        forward_stop: Callable[[], None] | None = None,
    ) -> None:
        """Deliver events of the core; `forward` passes input and its end to their job."""
        if self._forward is None:
            self._forward = forward
            self._forward_to_screen = forward_to_screen
            self._forward_stop = forward_stop
            data = bytes(self._buffer)
            self._buffer = bytearray()
            if data or self._ended:
                forward(data, self._ended)
        for event in events:
            if isinstance(event, Output):
                self._write(event)
                continue
            if isinstance(event, Restarted):
                self._size = 0
                self._ended = False
                self._partial.clear()
            if not isinstance(event, Painted):  # a frame may come between the bytes of a character
                self.flush()
            self._on_event(event)

    def flush(self) -> None:
        """Deliver incomplete characters: the program waits, or has ended."""
        partial = self._partial
        self._partial = {}
        for output in partial.values():
            self._on_event(output)

    def _write(self, output: Output) -> None:
        stream = output.stream
        offset = output.offset
        data = output.data
        if before := self._partial.pop(stream, None):
            offset = before.offset
            data = before.data + data
        start = 0
        while size := measure_whole_characters(data[start : start + CHUNK_BYTES_MAX]):
            self._on_event(Output(stream, offset + start, data[start : start + size]))
            start += size
        if start < len(data):
            self._partial[stream] = Output(stream, offset + start, data[start:])
