"""Decodes and encodes the window toolkit's pictures."""

import struct
import zlib

import attrs

from cluster.java.windows.png import PIXEL_BYTES, RGB_FORMAT, SIGNATURE, inflate_rows, parse_png

_FILTER_NONE = 0
_FILTER_UP = 2


@attrs.frozen
class Bitmap:
    """Rows of RGB bytes."""

    rows: list[bytes] = attrs.field(repr=False)

    @property
    def size(self):
        return len(self.rows[0]) // PIXEL_BYTES, len(self.rows)

    def get_color(self, x, y):
        return self.rows[y][x * PIXEL_BYTES : (x + 1) * PIXEL_BYTES].hex()

    def paste(self, patch, x, y):
        start = x * PIXEL_BYTES
        for number, row in enumerate(patch.rows, y):
            self.rows[number] = self.rows[number][:start] + row + self.rows[number][start + len(row) :]


def decode_png(data):
    """Decode a PNG whose rows are unfiltered or repeat the row above, as the toolkit writes them."""
    png = parse_png(data)
    filtered = inflate_rows(png)
    length = 1 + PIXEL_BYTES * png.width
    repeated = bytes([_FILTER_UP]).ljust(length, b"\0")
    rows = []
    for start in range(0, len(filtered), length):
        row = filtered[start : start + length]
        assert row == repeated or row[0] == _FILTER_NONE
        rows.append(rows[-1] if row == repeated else row[1:])
    return Bitmap(rows)


def encode_png(bitmap):
    chunks = {
        b"IHDR": struct.pack(">II", *bitmap.size) + RGB_FORMAT,
        b"IDAT": zlib.compress(b"".join(bytes([_FILTER_NONE]) + row for row in bitmap.rows)),
        b"IEND": b"",
    }
    return SIGNATURE + b"".join(
        struct.pack(">I", len(data)) + kind + data + struct.pack(">I", zlib.crc32(kind + data))
        for kind, data in chunks.items()
    )
