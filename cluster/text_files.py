"""Text as people save it: bytes become text by their byte-order mark, and are UTF-8 where they have none.

Any other encoding is refused with the place, as the same byte is another letter in each. Only for a Java
source on the client is it guessed, and the user is told.
"""

from __future__ import annotations

import codecs
from typing import NamedTuple

from cluster.errors import JobError

MARKS = (
    (codecs.BOM_UTF8, "utf-8"),
    (codecs.BOM_UTF16_LE, "utf-16-le"),
    (codecs.BOM_UTF16_BE, "utf-16-be"),
)
"""Byte-order marks, and the encodings that they stand for."""

REMEDY = "save the file as UTF-8"

LEGACY_ENCODING = " is not UTF-8, and was read as Windows-1252"
"""The warning for a guessed encoding, which follows the file's name."""


class NotText(JobError):
    """The bytes are in no encoding that is read; the message says where, and what to do."""


def text_of(data: bytes) -> str:
    """Decode a file's bytes; a byte-order mark is no part of the text.

    Raises:
        NotText: the bytes are neither UTF-8 nor UTF-16 with its mark.
    """
    mark, encoding = next(((m, e) for m, e in MARKS if data.startswith(m)), (b"", "utf-8"))
    if data.startswith(codecs.BOM_UTF32_LE) or (not mark and b"\0" in data[:2]):
        raise NotText(f"the text seems to be UTF-16 without its byte-order mark, or UTF-32: {REMEDY}")
    if encoding != "utf-8" and data and b"\0" not in data:
        raise NotText(
            f"the text is UTF-16 without its zero bytes, which `curl -d` removes: {REMEDY}, and send it with "
            "--data-binary"
        )
    try:
        return data[len(mark) :].decode(encoding)
    except UnicodeDecodeError as error:
        if encoding != "utf-8":
            raise NotText(f"the text has the mark of UTF-16, but other bytes: {REMEDY}") from error
        raise NotText(_place(data, len(mark) + error.start)) from error


class SourceText(NamedTuple):
    """A source with line feeds. `is_legacy`: it was read as Windows-1252, which deserves a warning."""

    text: str
    is_legacy: bool


def decode_source(data: bytes) -> SourceText:
    """Decode a source as its author's editor saved it.

    A file that is neither UTF-8 nor UTF-16 was nearly always written by Windows in its own encoding.
    """
    is_legacy = False
    try:
        text = text_of(data)
    except NotText:
        zeros = data[1:200:2].count(0), data[:200:2].count(0)
        if max(zeros) > min(zeros) + len(data[:200]) // 8:
            text = data.decode("utf-16-le" if zeros[0] > zeros[1] else "utf-16-be", "replace")
        else:
            text = data.decode("cp1252", "replace")
            is_legacy = True
    return SourceText(text.replace("\r\n", "\n").replace("\r", "\n"), is_legacy)


def json_of(data: bytes) -> bytes:
    """Return a JSON document in UTF-8 without a mark, as parsers want it; bytes that are no text stay."""
    try:
        return text_of(data).encode() if data.startswith(tuple(mark for mark, _ in MARKS)) else data
    except NotText:
        return data


def _place(data: bytes, at: int) -> str:
    """Name the line of the first byte that is not UTF-8, and the letter that it most likely is.

    The letter is left out beside another such byte, where the text is in another script, and for bytes that
    are letters in the encodings of DOS and old Macs but rarely in that of Windows.
    """
    line = 1 + data.count(b"\n", 0, at) + data.count(b"\r", 0, at) - data.count(b"\r\n", 0, at)
    alone = (data[max(0, at - 1) : at] + data[at + 1 : at + 2]).isascii()
    letter = data[at : at + 1].decode("cp1252", "replace")
    shown = f' ("{letter}" in Windows-1252)' if alone and data[at] >= 0xC0 and letter.isalpha() else ""
    return f"the text is not UTF-8: line {line} has the byte 0x{data[at]:02x}{shown}: {REMEDY}"
