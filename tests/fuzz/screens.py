"""Fuzz targets for the messages and pictures of a JVM's screen, which its program can forge."""

from __future__ import annotations

from contextlib import suppress

import msgspec

from cluster.errors import RemoteProtocolError
from cluster.java.windows.link import ScreenLink
from cluster.java.windows.png import PIXEL_BYTES, inflate_rows, parse_png
from cluster.wire.windows import Patch, ScreenFrame
from tests.fuzz.target import Target, require
from tests.support.windows.screen_messages import (
    IDLE,
    PATCH,
    create_png,
    encode_chunk,
    encode_frame,
    encode_limit,
    prefix_length,
    wrap_chunks,
)


def receive(data: bytes) -> None:
    """Send the data after a valid frame: as a message, and with a right length after its first byte."""
    for message in (data, data[:1] + prefix_length(data[5:])):
        for is_live in (True, False):
            link = ScreenLink({}, is_live=is_live)
            link.on_frame = _check_frame
            with suppress(RemoteProtocolError):
                for piece in (encode_frame(), message):
                    link.grant_frame()
                    link.feed(piece)
            for picture in link.pictures:
                png = parse_png(picture.png)
                require(png.width == picture.width and png.height == picture.height, "a picture is complete")


def _check_frame(frame: ScreenFrame) -> None:
    decoded = msgspec.msgpack.decode(msgspec.msgpack.encode(frame), type=ScreenFrame)
    require(decoded == frame, "the leader can decode the frame")
    ids = {window.id for window in frame.windows}
    require(all(patch.window in ids for patch in frame.patches), "each patch has its window")


def inflate(data: bytes) -> None:
    """Read the data as a PNG, and as the compressed rows of one with right checksums."""
    for file in (data, wrap_chunks(4, 3, encode_chunk(b"IDAT", data))):
        with suppress(RemoteProtocolError):
            png = parse_png(file)
            size = (1 + PIXEL_BYTES * png.width) * png.height
            require(len(inflate_rows(png)) == size, "the rows have the announced size")


def _list_messages() -> tuple[bytes, ...]:
    change = encode_frame(patches=[Patch(1, 2, 1, create_png(2, 2))], full=False)
    return encode_frame(), change, encode_frame(patches=(), full=False), IDLE, encode_limit("17 windows")


def _list_pictures() -> tuple[bytes, ...]:
    return PATCH.png, bytes(parse_png(PATCH.png).chunks[0])


TARGETS = (
    Target("screen_messages", "a message is rejected, or its frame can be drawn", receive, _list_messages),
    Target("screen_pictures", "a PNG is rejected, or has exactly its rows", inflate, _list_pictures),
)
