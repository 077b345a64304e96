"""Recognises truncated or overwritten files of a JDK by their structure, without a JVM."""

from __future__ import annotations

import io
import struct
from collections.abc import Callable
from typing import BinaryIO

_ELF_HEADER = struct.Struct("<6s34xQ10xHH")
"""Identification, and offset, entry size and length of the section table, which ends the file."""
_ELF_64_LITTLE_ENDIAN = b"\x7fELF\x02\x01"
_IMAGE_MAGIC = (b"\xda\xda\xfe\xca", b"\xca\xfe\xda\xda")
_ZONES_MAGIC = b"\x00\x04TZDB"
_ZONES_FORMAT = 1
_ZONES_BYTES_MAX = 2**24

Validator = Callable[[BinaryIO], bool]


def is_not_empty(file: BinaryIO) -> bool:
    return bool(file.read(1))


def is_whole_library(file: BinaryIO) -> bool:
    """Whether a shared library reaches the end of its section table; rare kinds of ELF always pass."""
    header = file.read(_ELF_HEADER.size)
    if len(header) < _ELF_HEADER.size:
        return False
    identification, offset, entry_size, entries = _ELF_HEADER.unpack(header)
    if identification != _ELF_64_LITTLE_ENDIAN:
        return header.startswith(b"\x7fELF")
    return bool(offset + entry_size * entries <= file.seek(0, io.SEEK_END))


def is_image(file: BinaryIO) -> bool:
    """Whether a file begins like the image of the JDK's modules. No JVM starts from a truncated one."""
    return file.read(4) in _IMAGE_MAGIC


def is_whole_zone_database(file: BinaryIO) -> bool:
    """Whether `tzdb.dat` has all the tables that `java.time` reads; a later format always passes."""
    data = io.BytesIO(file.read(_ZONES_BYTES_MAX))

    def read(size: int) -> bytes:
        part = data.read(size)
        if len(part) < size:
            raise EOFError
        return part

    def read_count() -> int:
        return int.from_bytes(read(2), "big")

    def skip_strings() -> int:
        count = read_count()
        for _ in range(count):
            read(read_count())
        return count

    try:
        version = read(1)[0]
        if read(len(_ZONES_MAGIC)) != _ZONES_MAGIC:
            return False
        if version != _ZONES_FORMAT:
            return True
        releases = skip_strings()
        regions = skip_strings()
        rules = skip_strings()
        for _ in range(releases + 1):  # the rules of the regions in each release, then the aliases
            read(4 * read_count())
    except EOFError:
        return False
    return min(releases, regions, rules) > 0
