"""Names, limits and media types of the files that a run returns; shared by worker, gateway and client."""

from __future__ import annotations

import codecs
import re
from typing import Literal

from cluster.limits import MIB
from cluster.wire.jobs import OmissionReason, OmittedFile

BYTES_MAX = 8 * MIB
"""Size of the returned files of all runs of a request."""
FILES_MAX = 100
"""Returned files of one run."""
REQUEST_FILES_MAX = 1000
"""Returned files of all runs of a request."""
PATTERNS_MAX = 100
UNLISTED = "."
"""The name of an omitted file that stands for files which are not listed."""
NAME_CHARACTERS_MAX = 255

_SEGMENT = r"\.*[^\u0000-\u001f\u007f-\u009f/:\\.][^\u0000-\u001f\u007f-\u009f/:\\]*"
NAME = rf"^({_SEGMENT}/)*{_SEGMENT}$(?!\n)"
"""A relative path that stays inside its folder on every system; also the syntax of a pattern."""
_NAME = re.compile(NAME)

MediaType = Literal[
    "image/png",
    "image/jpeg",
    "image/gif",
    "image/webp",
    "image/bmp",
    "text/plain",
    "application/octet-stream",
]
"""No type is one that a browser would execute, such as HTML or SVG."""

_SIGNATURES: dict[MediaType, re.Pattern[bytes]] = {
    "image/png": re.compile(rb"\x89PNG\r\n\x1a\n"),
    "image/jpeg": re.compile(rb"\xff\xd8\xff"),
    "image/gif": re.compile(rb"GIF8[79]a"),
    "image/webp": re.compile(rb"RIFF....WEBP", re.DOTALL),
    "image/bmp": re.compile(rb"BM....\0\0\0\0", re.DOTALL),
}
_CHUNK_BYTES = 64 * 1024

_REASONS = {
    OmissionReason.TOO_LARGE: f"is too large: all files together may have {BYTES_MAX // MIB} MiB",
    OmissionReason.TOO_MANY: "is beyond the limit on the number of files",
    OmissionReason.TOO_DEEP: "is nested too deeply",
    OmissionReason.NOT_REGULAR: "is a link or a special file",
    OmissionReason.BAD_NAME: "has a name that is not valid on all systems",
    OmissionReason.UNREADABLE: "can't be read",
}


def describe_omission(file: OmittedFile) -> str:
    """Return the file's name, safe for a terminal, and why it is not returned."""
    name = "the rest of the working directory" if file.name == UNLISTED else repr(file.name)
    return f"{name} {_REASONS[file.reason]}"


def is_valid_name(name: str) -> bool:
    """Return whether a file with this path may be returned; surrogates stand for bytes that are not UTF-8."""
    if len(name) > NAME_CHARACTERS_MAX:
        return False
    has_surrogates = any("\ud800" <= character <= "\udfff" for character in name)
    return not has_surrogates and _NAME.fullmatch(name) is not None


def detect_media_type(data: bytes) -> MediaType:
    """Return the media type by the content alone: the name is the program's choice."""
    for media_type, signature in _SIGNATURES.items():
        if signature.match(data):
            return media_type
    decoder = codecs.getincrementaldecoder("utf-8")()
    try:
        for start in range(0, len(data), _CHUNK_BYTES):
            decoder.decode(data[start : start + _CHUNK_BYTES])
        decoder.decode(b"", final=True)
    except UnicodeDecodeError:
        return "application/octet-stream"
    return "application/octet-stream" if b"\0" in data else "text/plain"
