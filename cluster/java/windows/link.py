"""The worker's connection to the screen of one JVM."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping

import msgspec

from cluster.errors import RemoteProtocolError
from cluster.java.vm.input_pipe import InputPipe
from cluster.java.vm.protocol import encode_screen
from cluster.java.windows.activity import ActivityMeter
from cluster.java.windows.messages import (
    GRANT_FRAME,
    REQUEST_FULL_FRAME,
    REQUEST_PICTURES,
    MessageKind,
    MessageReader,
    decode_frame,
    decode_limit,
    encode_event,
)
from cluster.wire.windows import Picture, ScreenFrame, Window, WindowEvent

STILL_FRAMES_MAX = 3
"""Frames of a screen that is not live: when the program is idle, at its time limit, and at its exit."""


class ScreenLink:
    """Sends commands to a JVM's toolkit, and accepts only the messages that are due.

    Args:
        toolkit: the class files of `harness/windows`.
        is_live: a person sees the frames and sends events. Otherwise only the last pictures count.

    Attributes:
        on_frame: called with each frame of a live screen.
        pictures: those of the latest frame of a screen that is not live.
        awaits_pictures: no frame has arrived since `request_pictures`.
        is_idle: the toolkit ends the JVM, because nothing more can happen without a person.
        is_still: the requested pictures have long stopped changing.
        activity: of the program, apart from its pictures.
        exceeded_limit: the toolkit's message about a limit on windows; empty if none is exceeded.
    """

    def __init__(self, toolkit: Mapping[str, bytes], *, is_live: bool) -> None:
        self._toolkit = toolkit
        self._pipe: InputPipe | None = None
        self._early_commands = bytearray()
        self._reader = MessageReader()
        self._frames = 0
        self._frames_max = 0 if is_live else STILL_FRAMES_MAX
        self._windows: tuple[Window, ...] = ()
        self.is_live = is_live
        self.on_frame: Callable[[ScreenFrame], None] = lambda _frame: None
        self.pictures: tuple[Picture, ...] = ()
        self.awaits_pictures = False
        self.is_idle = False
        self.is_still = False
        self.activity = ActivityMeter()
        self.exceeded_limit = ""

    def connect(self, pipe: InputPipe) -> None:
        """Send the toolkit and the commands so far to a launcher that has just got its task."""
        self._pipe = pipe
        pipe.write(encode_screen(self._toolkit, is_live=self.is_live) + self._early_commands)

    def grant_frame(self) -> None:
        """Allow one more frame, which comes when something has changed."""
        self._frames_max += 1
        self._send(GRANT_FRAME)

    def request_full_frame(self) -> None:
        """Make the next frame that the toolkit begins a full one, which is due even without a change."""
        self._send(REQUEST_FULL_FRAME)

    def request_pictures(self) -> None:
        """Ask a screen that is not live for its pictures now, unless it has sent its last ones."""
        if not self.is_live and not self._frames:
            self.awaits_pictures = True
            self._send(REQUEST_PICTURES)

    def send_events(self, events: Iterable[WindowEvent]) -> bool:
        """Send all events, or none and return False while the JVM does not read its commands."""
        if self._pipe is None or self._pipe.is_congested:
            return False
        self._pipe.write(b"".join(map(encode_event, events)))
        return True

    def feed(self, piece: bytes) -> None:
        """Take the payload of one of the launcher's records.

        Raises:
            RemoteProtocolError: no toolkit sends this, so the program has forged it.
        """
        message = self._reader.feed(piece)
        if message is None:
            return
        match message.kind:
            case MessageKind.FRAME:
                self._accept_frame(message.payload)
            case MessageKind.LIMIT:
                self.exceeded_limit = decode_limit(message.payload)
            case MessageKind.STILL:
                if self.is_still or not self.awaits_pictures:
                    raise RemoteProtocolError("unexpected_still")
                self.is_still = True
            case MessageKind.IDLE:
                if self.is_idle or self._windows:  # a person can wake a program through a live window
                    raise RemoteProtocolError("unexpected_idle")
                self.is_idle = True

    def _send(self, command: bytes) -> None:
        if self._pipe is None:
            self._early_commands += command
        else:
            self._pipe.write(command)

    def _accept_frame(self, payload: bytes) -> None:
        if self._frames >= self._frames_max:
            raise RemoteProtocolError("no_credit")
        self._frames += 1
        frame = decode_frame(payload, self._frames, self._windows)
        if not self.is_live:  # without earlier windows, the decoder accepts only complete pictures
            self.pictures = _list_pictures(frame)
            self.awaits_pictures = False
            return
        self._windows = frame.windows
        self.on_frame(msgspec.structs.replace(frame, full=frame.full or frame.number == 1))


def _list_pictures(frame: ScreenFrame) -> tuple[Picture, ...]:
    pngs = {patch.window: patch.png for patch in frame.patches}
    return tuple(Picture(each.title, each.width, each.height, pngs[each.id]) for each in frame.windows)
