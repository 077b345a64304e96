"""Binary protocol between the worker and the toolkit of `harness/windows`.

Numbers are signed, big-endian and four bytes long. A text is UTF-8 after its length. The toolkit shares its
JVM with the program, so nothing that it sends is trusted: the decoders raise RemoteProtocolError if it
breaks a rule or a limit of `cluster.wire.windows`.
"""

from __future__ import annotations

import enum
import struct
from collections.abc import Sequence

import attrs
import msgspec

from cluster.errors import RemoteProtocolError
from cluster.java.vm.protocol import Cursor
from cluster.java.windows.png import parse_png
from cluster.wire.windows import (
    PICTURES_BYTES_MAX,
    PIXELS_MAX,
    TITLE_MAX,
    WINDOWS_MAX,
    EventKind,
    Patch,
    ScreenFrame,
    Window,
    WindowEvent,
    WindowKind,
)

GRANT_FRAME = b"c"
"""Command: send one frame when something has changed."""
REQUEST_FULL_FRAME = b"r"
"""Command: the next frame is full, and is due even without a change."""
REQUEST_PICTURES = b"p"
"""Command: send a full frame now, even if the event thread is stuck."""

PIECE_BYTES = 8187
"""The launcher splits a message into records with this payload; only the last one is shorter."""
LIMIT_TEXT_BYTES_MAX = 1000
_WINDOW_BYTES_MAX = 4 * TITLE_MAX + 128
"""A window and its patch in a frame, without the PNG."""

_HEAD = struct.Struct(">cI")
_EVENT = struct.Struct(">c10i")
_EVENT_KINDS = {kind: number for number, kind in enumerate(EventKind)}
_WINDOW_KINDS = dict(enumerate(WindowKind))


class MessageKind(bytes, enum.Enum):
    """The first byte of a message from the toolkit."""

    FRAME = b"F"
    IDLE = b"Z"
    """Nothing more can happen without a person, so the toolkit ends the JVM."""
    STILL = b"S"
    """The requested pictures, which follow, have long stopped changing."""
    LIMIT = b"L"
    """The windows exceed a limit; the payload is a text that says which."""


_PAYLOAD_BYTES_MAX: dict[bytes, int] = {
    MessageKind.FRAME.value: PICTURES_BYTES_MAX + WINDOWS_MAX * _WINDOW_BYTES_MAX,
    MessageKind.IDLE.value: 0,
    MessageKind.STILL.value: 0,
    MessageKind.LIMIT.value: LIMIT_TEXT_BYTES_MAX,
}


@attrs.frozen
class Message:
    kind: MessageKind
    payload: bytes


class MessageReader:
    """Joins the launcher's records to messages."""

    def __init__(self) -> None:
        self._data = bytearray()

    def feed(self, piece: bytes) -> Message | None:
        """Add the payload of a record; return the message that it completes, if any.

        Raises:
            RemoteProtocolError: the message is unknown or too long, or is not split as the launcher does it.
                Millions of tiny records would occupy the reactor.
        """
        self._data += piece
        if len(self._data) < _HEAD.size:
            raise RemoteProtocolError("truncated")
        kind, length = _HEAD.unpack_from(self._data)
        if kind not in _PAYLOAD_BYTES_MAX:
            raise RemoteProtocolError("bad_kind")
        if length > _PAYLOAD_BYTES_MAX[kind]:
            raise RemoteProtocolError("oversize")
        missing = _HEAD.size + length - len(self._data)
        if missing > 0 and len(piece) == PIECE_BYTES:
            return None
        if missing:
            raise RemoteProtocolError("bad_piece")
        message = Message(MessageKind(kind), bytes(memoryview(self._data)[_HEAD.size :]))
        self._data = bytearray()
        return message


def encode_event(event: WindowEvent) -> bytes:
    """Return the command that delivers an event."""
    text = event.text.encode("utf-8", "replace")
    numbers = (event.window, event.x, event.y, event.button, event.count, event.key, event.modifiers)
    return _EVENT.pack(b"e", _EVENT_KINDS[event.kind], *numbers, event.location, len(text)) + text


def decode_limit(payload: bytes) -> str:
    """Return the text of a `LIMIT` message."""
    cursor = Cursor(payload)
    text = cursor.read_text()
    if not text or not text.isprintable() or not cursor.is_at_end:
        raise RemoteProtocolError("bad_text")
    return text


def decode_frame(payload: bytes, number: int, previous: Sequence[Window]) -> ScreenFrame:
    """Decode the frame that follows one with the `previous` windows."""
    cursor = Cursor(payload)
    fields = {
        "number": number,
        "full": _read_flag(cursor),
        "windows": [_read_window(cursor) for _ in range(_read_count(cursor))],
        "patches": [_read_patch(cursor) for _ in range(_read_count(cursor))],
    }
    if not cursor.is_at_end:
        raise RemoteProtocolError("bad_frame", "trailing bytes")
    try:
        frame = msgspec.convert(fields, ScreenFrame)
    except msgspec.ValidationError as error:
        raise RemoteProtocolError("bad_frame", str(error)) from error
    _check_limits(frame)
    _check_patches(frame, () if frame.full else previous)
    return frame


def _read_flag(cursor: Cursor) -> bool:
    return cursor.take(1) != b"\0"


def _read_signed(cursor: Cursor) -> int:
    return int.from_bytes(cursor.take(4), "big", signed=True)


def _read_count(cursor: Cursor) -> int:
    count = cursor.read_number()
    if count > WINDOWS_MAX:
        raise RemoteProtocolError("oversize", "windows")
    return count


def _read_title(cursor: Cursor) -> str:
    length = cursor.read_number()
    if length > _WINDOW_BYTES_MAX:  # megabytes of invalid UTF-8 are slow to decode
        raise RemoteProtocolError("oversize", "title")
    return cursor.take(length).decode("utf-8", "replace")


def _read_window(cursor: Cursor) -> dict[str, object]:
    return {
        "id": cursor.read_number(),
        "kind": _WINDOW_KINDS.get(cursor.read_number()),
        "title": _read_title(cursor),
        **{name: _read_signed(cursor) for name in ("x", "y", "width", "height", "owner")},
        **{name: _read_flag(cursor) for name in ("decorated", "resizable", "focused", "blocked")},
        "cursor": cursor.read_number(),
        "text_input": _read_flag(cursor),
        "maximized": _read_flag(cursor),
    }


def _read_patch(cursor: Cursor) -> dict[str, object]:
    return {**{name: cursor.read_number() for name in ("window", "x", "y")}, "png": cursor.read_bytes()}


def _check_limits(frame: ScreenFrame) -> None:
    if sum(window.width * window.height for window in frame.windows) > PIXELS_MAX:
        raise RemoteProtocolError("oversize", "pixels")
    if sum(len(patch.png) for patch in frame.patches) > PICTURES_BYTES_MAX:
        raise RemoteProtocolError("oversize", "pictures")


def _check_patches(frame: ScreenFrame, previous: Sequence[Window]) -> None:
    """Check that a client which has drawn the `previous` windows knows every pixel after this frame."""
    ids = {window.id for window in frame.windows}
    patches = {patch.window: patch for patch in frame.patches if patch.window in ids}
    if len(ids) < len(frame.windows) or len(patches) < len(frame.patches):
        raise RemoteProtocolError("bad_frame", "a repeated or unknown id")
    drawn_sizes = {window.id: (window.width, window.height) for window in previous}
    for window in frame.windows:
        patch = patches.get(window.id)
        patch_size = None if patch is None else _measure_patch(patch, window)
        if (window.width, window.height) not in {patch_size, drawn_sizes.get(window.id)}:
            raise RemoteProtocolError("bad_frame", "a window without its picture")


def _measure_patch(patch: Patch, window: Window) -> tuple[int, int]:
    png = parse_png(patch.png)
    if patch.x + png.width > window.width or patch.y + png.height > window.height:
        raise RemoteProtocolError("bad_frame", "a patch outside its window")
    return png.width, png.height
