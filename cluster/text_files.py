"""Text as people save it: in UTF-8, UTF-16 or Windows-1252.

Windows-1252 is only a guess, as the same byte is another letter in each legacy encoding. So `text_of` refuses
it, and `decode_source` reports it.
"""

from __future__ import annotations

import codecs
from contextlib import suppress
from typing import NamedTuple

from cluster.errors import JobError

_MARKS = (codecs.BOM_UTF8, codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)
_LEGACY = "cp1252"
_ENCODINGS = ("ascii", "utf-8", "utf-8-sig", "utf-16", "utf-16-le", "utf-16-be", _LEGACY)
"""With all the encodings that it knows, chardet misreads short Western texts."""

REMEDY = "save the file as UTF-8"

LEGACY_ENCODING = " is not UTF-8, and was read as Windows-1252"
"""The warning for a guessed encoding, which follows the file's name."""


class NotText(JobError):
    """The bytes are in no encoding that is read; the message says where, and what to do."""


def _detect(data: bytes) -> str:
    with suppress(UnicodeDecodeError):
        if "\0" not in data.decode():  # nearly every file; UTF-16 without a mark may be valid UTF-8 too
            return "utf-8-sig" if data.startswith(codecs.BOM_UTF8) else "utf-8"
    import chardet  # slow to import

    found = chardet.detect(data, include_encodings=_ENCODINGS, max_bytes=len(data) + 1, compat_names=False)
    return found["encoding"] or _LEGACY  # binary data has none


def text_of(data: bytes) -> str:
    """Decode a file's bytes; a byte-order mark is no part of the text.

    Raises:
        NotText: the bytes are neither UTF-8 nor UTF-16.
    """
    encoding = _detect(data)
    if encoding == "utf-16" and data[2:] and b"\0" not in data:
        raise NotText(
            f"the text is UTF-16 without its zero bytes, which `curl -d` removes: {REMEDY}, and send it with "
            "--data-binary"
        )
    try:
        return data.decode("utf-8-sig" if encoding == _LEGACY else encoding)
    except UnicodeDecodeError as error:
        raise NotText(_place(error.object, error.start)) from error


class SourceText(NamedTuple):
    """A source with line feeds. `is_legacy`: it was read as Windows-1252, which deserves a warning."""

    text: str
    is_legacy: bool


def decode_source(data: bytes, stated: str = "") -> SourceText:
    """Decode a source as its author's editor saved it. A byte that is no letter may be in a comment."""
    encoding = stated or _detect(data)
    text = data.removeprefix(codecs.BOM_UTF8).decode(encoding, "replace")
    is_legacy = not stated and encoding == _LEGACY and not data.isascii()
    return SourceText(text.replace("\r\n", "\n").replace("\r", "\n"), is_legacy)


def json_of(data: bytes) -> bytes:
    """Return a JSON document in UTF-8 without a mark, as parsers want it; bytes that are no text stay."""
    try:
        return text_of(data).encode() if data.startswith(_MARKS) else data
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
