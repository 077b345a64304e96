"""The commands for a JVM's screen, and the messages that it may send."""

from __future__ import annotations

import struct

import pytest
from msgspec.structs import replace

from cluster.errors import RemoteProtocolError
from cluster.java.vm.protocol import encode_screen
from cluster.java.windows.link import STILL_FRAMES_MAX, ScreenLink
from cluster.wire.windows import (
    PICTURES_BYTES_MAX,
    SIDE_MAX,
    TITLE_MAX,
    WINDOWS_MAX,
    EventKind,
    Patch,
    ScreenFrame,
    Window,
    WindowEvent,
    WindowKind,
)
from tests.support.windows.screen_messages import (
    IDLE,
    PATCH,
    STILL,
    WINDOW,
    create_png,
    encode_chunk,
    encode_frame,
    encode_limit,
    prefix_length,
    split_message,
    wrap_chunks,
)

CHANGE = Patch(1, 2, 1, create_png(2, 2))
HUGE = [replace(WINDOW, id=number, width=SIDE_MAX, height=SIDE_MAX) for number in (1, 2, 3)]
FORGERIES = {
    "unknown kind": (b"X\0\0\0\0", "bad_kind"),
    "announced gigabytes": (b"F\x7f\xff\xff\xff", "oversize"),
    "short piece": (encode_frame()[:9], "bad_piece"),
    "two messages in a piece": (2 * encode_frame(), "bad_piece"),
    "trailing bytes": (b"F" + prefix_length(encode_frame()[5:] + b"x"), "trailing"),
    "too many windows": (encode_frame([WINDOW] * (WINDOWS_MAX + 1)), "oversize: windows"),
    "too many pixels": (encode_frame(HUGE), "pixels"),
    "long title": (encode_frame([replace(WINDOW, title="x" * (TITLE_MAX + 1))]), "title"),
    "negative width": (encode_frame([replace(WINDOW, width=-4)]), "width"),
    "unknown cursor": (encode_frame([replace(WINDOW, cursor=99)]), "cursor"),
    "repeated window": (encode_frame([WINDOW, WINDOW]), "repeated"),
    "repeated patch": (encode_frame(patches=[PATCH, PATCH]), "repeated"),
    "patch of no window": (encode_frame(patches=[PATCH, replace(PATCH, window=2)]), "unknown id"),
    "patch beside its window": (encode_frame(patches=[replace(CHANGE, x=3)], full=False), "outside"),
    "incomplete full frame": (encode_frame(patches=[CHANGE]), "without its picture"),
    "resized without pixels": (encode_frame([replace(WINDOW, width=5)], full=False), "without its picture"),
    "no picture": (encode_frame(patches=[replace(PATCH, png=b"<script>")]), "bad_png"),
    "escape sequence": (encode_limit("\x1b[2J"), "bad_text"),
    "still without a request": (STILL, "unexpected_still"),
    "idle with a live window": (IDLE, "unexpected_idle"),
}


class Pipe:
    is_congested = False
    written = b""

    def write(self, data):
        self.written += data


def receive(*messages):
    """Return the frames of a live screen that has credit for these messages."""
    frames = []
    link = ScreenLink({}, is_live=True)
    link.on_frame = frames.append
    for message in messages:
        link.grant_frame()
        for piece in split_message(message):
            link.feed(piece)
    return frames


def test_frames_are_numbered_and_keep_their_fields():
    moved = Window(1, WindowKind.POPUP, "<b>", -5, 6, 4, 3, owner=7, resizable=False, focused=True, cursor=12)
    assert receive(encode_frame(), encode_frame([moved], [CHANGE], full=False)) == [
        ScreenFrame(1, (WINDOW,), (PATCH,), full=True),
        ScreenFrame(2, (moved,), (CHANGE,), full=False),
    ]


def test_a_frame_at_all_limits_passes_and_one_more_byte_does_not():
    padding = PICTURES_BYTES_MAX // WINDOWS_MAX - len(wrap_chunks(4, 3, encode_chunk(b"IDAT")))
    png = wrap_chunks(4, 3, encode_chunk(b"IDAT", bytes(padding)))
    windows = [replace(WINDOW, id=number + 1, title="😀" * TITLE_MAX) for number in range(WINDOWS_MAX)]
    patches = [Patch(window.id, 0, 0, png) for window in windows]
    assert receive(encode_frame(windows, patches))[0].patches == tuple(patches)
    patches[0] = replace(patches[0], png=png + b"x")
    with pytest.raises(RemoteProtocolError, match="oversize: pictures"):
        receive(encode_frame(windows, patches))


@pytest.mark.parametrize("name", FORGERIES)
def test_a_forged_message_is_rejected(name):
    message, reason = FORGERIES[name]
    with pytest.raises(RemoteProtocolError, match=reason):
        receive(encode_frame(), message)


def test_live_screen_without_windows_may_be_idle():
    link = ScreenLink({}, is_live=True)
    link.feed(IDLE)
    assert link.is_idle


def test_a_live_frame_without_credit_is_rejected():
    with pytest.raises(RemoteProtocolError, match="no_credit"):
        ScreenLink({}, is_live=True).feed(encode_frame())


@pytest.mark.parametrize(("message", "allowed"), [(encode_frame(), STILL_FRAMES_MAX), (IDLE, 1)], ids="FZ")
def test_a_still_screen_rejects_a_flood(message, allowed):
    link = ScreenLink({}, is_live=False)
    for _ in range(allowed):
        link.feed(message)
    with pytest.raises(RemoteProtocolError):
        link.feed(message)


def test_early_commands_follow_the_toolkit():
    pipe = Pipe()
    link = ScreenLink({"A": b"class"}, is_live=True)
    link.grant_frame()
    link.connect(pipe)
    link.request_full_frame()
    assert pipe.written == encode_screen({"A": b"class"}, is_live=True) + b"cr"


def test_events_are_sent_only_while_the_jvm_reads_them():
    events = [WindowEvent(EventKind.KEY_DOWN, 1, x=-2, y=3, button=2, count=4, key=65, text="é", modifiers=8)]
    pipe = Pipe()
    link = ScreenLink({}, is_live=True)
    link.connect(pipe)
    pipe.written = b""
    assert link.send_events(events)
    pipe.is_congested = True
    assert not link.send_events(events)
    assert pipe.written == b"e" + struct.pack(">10i", 5, 1, -2, 3, 2, 4, 65, 8, 1, 2) + "é".encode()
