"""The reader of untrusted zip files: submissions, problem packages, Judge0's archives and jars.

`zipfile` has no limits: it parses a directory of any size, and decompresses bzip2 and LZMA data whole,
however little was asked for. Here the directory is checked before it is parsed, and members are streamed.

A fault of the directory fails the listing. A fault of one member fails only when that member is read, since
the members of an export belong to different students.
"""

from __future__ import annotations

import copy
import io
import stat
import struct
import sys
import weakref
import zipfile
import zlib
from contextlib import suppress
from datetime import datetime
from functools import partial
from itertools import pairwise
from pathlib import Path
from typing import IO, Any

from cluster.archives.member import PATH_MAX, ArchiveError, Member, limit_path, translate_errors
from cluster.limits import MIB

DICTIONARY_MAX = 256 * MIB
"""Bytes of an LZMA dictionary: the largest of 7-Zip's presets. Only as much is used as has been read."""

_RECORD_BYTES = 320
"""The average size of a directory record that is allowed; usual ones have about 100 bytes."""

_EXTRA_MAX = 2 * PATH_MAX
"""Bytes of a record's extra fields, which `zipfile` parses in quadratic time."""

_RECORD = struct.Struct("<4s24x3H12x")
"""The fixed part of a directory record: its signature, and the lengths of name, extra fields and comment."""

_RECORD_SIGNATURE = b"PK\x01\x02"
_ENCRYPTED = 0x1
_UTF_8 = 0x800
_UNICODE_PATH = 0x7075
"""The extra field with a member's name in UTF-8, beside the name in a legacy encoding."""

_ZSTANDARD = 93
_BASIC_METHODS = (zipfile.ZIP_STORED, zipfile.ZIP_DEFLATED)


class TooManyMembers(ArchiveError):
    """The directory of an archive is too large."""


def list_zip(source: bytes | Path, members_max: int) -> list[Member]:
    """List the files and folders of a zip file. Nothing is decompressed.

    Raises:
        TooManyMembers: it has more than `members_max`.
        ArchiveError: it is no zip file, or its directory is corrupt.
    """
    with translate_errors():
        file = _GuardedFile(
            io.BytesIO(source) if isinstance(source, bytes) else source.open("rb"), members_max
        )
        archive = zipfile.ZipFile(file)
    file.is_listed = True
    records = {(info.header_offset, info.orig_filename): info for info in archive.infolist()}
    # Members that share their data would multiply the work that a small archive causes.
    overlapping = {a for a, b in pairwise(sorted(records)) if a[0] + records[a].compress_size > b[0]}
    return [_describe_member(archive, info, overlaps=key in overlapping) for key, info in records.items()]


class _GuardedFile:
    """The file of an archive, which checks the directory when `zipfile` reads it.

    The number of members that the end record states is no bound: `zipfile` goes by the directory's size.
    """

    def __init__(self, file: IO[bytes], members_max: int) -> None:
        self._file = file
        self._members_max = members_max
        self.is_listed = False
        self.seek = file.seek
        self.tell = file.tell
        self.seekable = file.seekable
        weakref.finalize(self, file.close)

    def read(self, size: int = -1, /) -> bytes:
        if self.is_listed:
            return self._file.read(size)
        if size > (limit := max(MIB, self._members_max * _RECORD_BYTES)):
            raise TooManyMembers(f"its list of files and folders has more than {limit / MIB:.3g} MiB")
        data = self._file.read(size)
        count = position = 0
        while data.startswith(_RECORD_SIGNATURE, position) and position + _RECORD.size <= len(data):
            _signature, name, extra, comment = _RECORD.unpack_from(data, position)
            position += _RECORD.size + name + extra + comment
            count += 1
            if count > self._members_max:
                raise TooManyMembers(f"it lists more than {self._members_max} files and folders")
            if extra > _EXTRA_MAX:
                raise ArchiveError(f"a member has more than {_EXTRA_MAX} bytes of attributes")
        return data


def _describe_member(archive: zipfile.ZipFile, info: zipfile.ZipInfo, *, overlaps: bool) -> Member:
    name, fault = limit_path(_decode_name(info).partition("\0")[0])
    is_encrypted = bool(info.flag_bits & _ENCRYPTED)
    is_cut = bool(fault)
    if not fault and is_encrypted:
        fault = "it has a password"
    elif not fault and overlaps:
        fault = "it overlaps another file"
    modified = 0.0
    with suppress(ValueError, OverflowError, OSError):
        modified = datetime(*info.date_time).timestamp()
    return Member(
        name,
        info.file_size,
        partial(_Content, archive, info),  # type: ignore[arg-type]  # it has what `stream` uses
        modified,
        is_link=stat.S_ISLNK(info.external_attr >> 16),
        is_basic=info.compress_type in _BASIC_METHODS and not is_encrypted,
        is_cut=is_cut,
        fault=fault,
    )


def _decode_name(info: zipfile.ZipInfo) -> str:
    """Decode a name: macOS writes UTF-8 without the flag, older Windows programs the console's encoding."""
    if info.flag_bits & _UTF_8 or (info.orig_filename.isascii() and not info.extra):
        return info.orig_filename
    raw = info.orig_filename.encode("cp437")  # the encoding in which Python read it
    for data in filter(None, (_find_unicode_path(info.extra), raw)):
        with suppress(UnicodeDecodeError):
            return data.decode()
    return raw.decode("cp850")


def _find_unicode_path(extra: bytes) -> bytes:
    while len(extra) >= 4:
        kind, size = struct.unpack_from("<HH", extra)
        if kind == _UNICODE_PATH and size > 5:
            return extra[9 : 4 + size]
        extra = extra[4 + size :]
    return b""


class _Content(io.BufferedIOBase):
    """The content of a member. It ends at the stated size at the latest, where the checksum must match."""

    def __init__(self, archive: zipfile.ZipFile, info: zipfile.ZipInfo) -> None:
        self._left = info.file_size
        self._expected = info.CRC
        self._checksum = 0
        if info.compress_type in _BASIC_METHODS or not info.file_size:
            self._file: Any = archive.open(info)
        else:
            stored = copy.copy(info)
            stored.compress_type = zipfile.ZIP_STORED
            stored.file_size = info.compress_size
            del stored.CRC  # it is that of the decompressed bytes
            self._file = _open_compressed(archive.open(stored), info)

    def read(self, size: int | None = -1, /) -> bytes:
        wanted = self._left if size is None or size < 0 else min(size, self._left)
        data: bytes = self._file.read(wanted)
        self._left = self._left - wanted if len(data) == wanted else 0
        self._checksum = zlib.crc32(data, self._checksum)
        if not self._left and self._checksum != self._expected:
            raise ArchiveError("it is corrupt: its size or checksum is wrong")
        return data


def _open_compressed(raw: IO[bytes], info: zipfile.ZipInfo) -> io.BufferedIOBase:
    """Return a stream that decompresses no more than is read. Some builds of Python lack these modules."""
    if info.compress_type == zipfile.ZIP_BZIP2:
        import bz2

        return bz2.BZ2File(raw)
    if info.compress_type == zipfile.ZIP_LZMA:
        import lzma

        bits, dictionary = struct.unpack("<4xBI", raw.read(9))  # APPNOTE.TXT 5.8.8
        dictionary = max(4096, min(dictionary, info.file_size))
        if dictionary > DICTIONARY_MAX:
            raise ArchiveError(f"its LZMA dictionary has more than {DICTIONARY_MAX // MIB} MiB")
        options = {"dict_size": dictionary, "lc": bits % 9, "lp": bits // 9 % 5, "pb": bits // 45}
        return lzma.LZMAFile(raw, format=lzma.FORMAT_RAW, filters=[{"id": lzma.FILTER_LZMA1, **options}])
    if sys.version_info >= (3, 14) and info.compress_type == _ZSTANDARD:
        from compression import zstd

        return zstd.ZstdFile(raw)
    raise ArchiveError(f"its compression method {info.compress_type} is not supported: use Deflate")
