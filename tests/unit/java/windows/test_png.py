"""Only plain RGB pictures with exactly their rows pass."""

from __future__ import annotations

import zlib

import pytest

from cluster.errors import RemoteProtocolError
from cluster.java.windows.png import DATA_CHUNK_BYTES_MIN, inflate_rows, parse_png
from cluster.wire.windows import SIDE_MAX
from tests.support.windows.screen_messages import create_png, encode_chunk, wrap_chunks

ROW = b"\0abc"
DATA = encode_chunk(b"IDAT", zlib.compress(ROW))
VALID = wrap_chunks(1, 1, DATA)
MALFORMED = {
    "another format": b"<svg>" + VALID[5:],
    "no width": wrap_chunks(0, 1, DATA),
    "too high": wrap_chunks(1, SIDE_MAX + 1, DATA),
    "interlaced": wrap_chunks(1, 1, DATA, bytes((8, 2, 0, 0, 1))),
    "no data": wrap_chunks(1, 1, b""),
    "metadata": wrap_chunks(1, 1, DATA + encode_chunk(b"tEXt", b"a\0b")),
    "animated": wrap_chunks(1, 1, encode_chunk(b"acTL", bytes(8)) + DATA),
    "tiny chunks": wrap_chunks(1, 1, encode_chunk(b"IDAT") + DATA),
    "wrong checksum": VALID[:-1] + b"\0",
    "appended archive": VALID + b"PK\3\4",
}
WRONG_ROWS = {
    "not compressed": ROW,
    "too few": zlib.compress(ROW[:-1]),
    "a bomb": zlib.compress(bytes(1_000_000)),
    "unknown filter": zlib.compress(b"\5abc"),
    "unfinished": zlib.compress(ROW)[:-1],
    "hidden data": zlib.compress(ROW) + b"x",
}


def test_a_picture_has_its_size_and_its_rows():
    png = parse_png(create_png(1, 2, b"abc"))
    assert png.width == 1
    assert png.height == 2
    assert inflate_rows(png) == 2 * ROW


def test_rows_may_span_large_chunks():
    data = zlib.compress(ROW * SIDE_MAX, level=0)
    parts = (data[:DATA_CHUNK_BYTES_MIN], data[DATA_CHUNK_BYTES_MIN:])
    png = wrap_chunks(1, SIDE_MAX, b"".join(encode_chunk(b"IDAT", part) for part in parts))
    assert inflate_rows(parse_png(png)) == ROW * SIDE_MAX


@pytest.mark.parametrize("name", MALFORMED)
def test_a_malformed_picture_is_rejected(name):
    with pytest.raises(RemoteProtocolError):
        parse_png(MALFORMED[name])


def test_a_picture_that_is_truncated_anywhere_is_rejected():
    for length in range(len(VALID)):
        with pytest.raises(RemoteProtocolError):
            parse_png(VALID[:length])


@pytest.mark.parametrize("name", WRONG_ROWS)
def test_wrong_rows_are_rejected(name):
    png = parse_png(wrap_chunks(1, 1, encode_chunk(b"IDAT", WRONG_ROWS[name])))
    with pytest.raises(RemoteProtocolError):
        inflate_rows(png)
