"""Files that clients of other systems send: sorted into sources and data; archives unpacked within bounds."""

from __future__ import annotations

import io
import re
import zipfile
from collections.abc import Iterable

import msgspec

from cluster.api.schemas import FILE_NAME, FILE_NAME_CHARACTERS_MAX, FILES_MAX
from cluster.core.shared.sizes import program_bytes
from cluster.gateway.parsing.data_files import InvalidFiles, data_files
from cluster.limits import FRAME_MAX, MIB, Limits
from cluster.wire.jobs import DataFile, Program, Source, Support

PROGRAM_MAX = FRAME_MAX - 8 * MIB
"""Maximum bytes of one program with its files and input: all of it is sent in one frame."""

_SOURCE = re.compile(FILE_NAME)
_BINARIES = (".class", ".jar")
_LISTED = b"PK\x01\x02"
"""Signature with which each entry of a ZIP archive's central directory begins."""
_LISTED_MAX = 10 * FILES_MAX
"""Maximum entries of an archive, folders included: a list of a hundred thousand takes seconds to read."""


class Contents(msgspec.Struct, frozen=True):
    """Files, separated into sources and data files."""

    sources: tuple[Source, ...] = ()
    files: tuple[DataFile, ...] = ()


def is_source_name(name: str) -> bool:
    """Whether the compiler takes a file of that name."""
    return len(name) <= FILE_NAME_CHARACTERS_MAX and _SOURCE.fullmatch(name) is not None


def sort_contents(named: Iterable[tuple[str, bytes]], limits: Limits) -> Contents:
    """Java files become sources, all others data files in the program's working directory.

    Raises:
        Unusable: a name leads out of the working directory or occurs twice, a source is not UTF-8, or there
            are too many files or bytes.
    """
    sources: dict[str, str] = {}
    others: list[tuple[str, bytes]] = []
    for name, data in named:
        if name in sources:
            raise InvalidFiles(f"the file {name} is there twice")
        if is_source_name(name):
            sources[name] = as_text(name, data)
        else:
            others.append((name, data))
    if len(sources) + len(others) > FILES_MAX:
        raise InvalidFiles(f"{len(sources) + len(others)} files: at most {FILES_MAX} are allowed")
    return Contents(
        tuple(Source(name, text) for name, text in sorted(sources.items())),
        data_files(others, limits.tmp_bytes),
    )


def support_of(files: Iterable[DataFile]) -> Support | None:
    """Return the files in which compiler and JVM look for classes that a program uses; None: there are none.

    A source that is not UTF-8 is no error, as it may be one that no program uses.
    """
    files = tuple(files)
    sources = (file for file in files if is_source_name(file.name))
    support = Support(
        tuple(Source(file.name, file.data.decode(errors="replace")) for file in sources),
        tuple(file for file in files if file.name.endswith(_BINARIES)),
    )
    return support if support.sources or support.binaries else None


def size_error(program: Program, source_bytes: int) -> str:
    """Why a program is too large; empty when it is not."""
    beside = program.support.sources if program.support is not None else ()
    if (size := sum(len(source.text.encode()) for source in (*program.sources, *beside))) > source_bytes:
        return f"{size} bytes of source: at most {source_bytes} are allowed"
    if (size := program_bytes(program)) > PROGRAM_MAX:
        return f"{size} bytes of program, files and input: at most {PROGRAM_MAX} are allowed"
    return ""


def as_text(name: str, data: bytes) -> str:
    """Decode a source's text.

    Raises:
        Unusable: it is not UTF-8.
    """
    try:
        return data.decode()
    except UnicodeDecodeError as error:
        raise InvalidFiles(f"the file {name or 'source'} is not UTF-8 at byte {error.start}") from error


def unpack(archive: bytes, most_bytes: int) -> list[tuple[str, bytes]]:
    """Return the files of a ZIP archive, without folders; their bytes are counted while they are inflated.

    Raises:
        Unusable: no archive, encrypted, or more than `most_bytes` or the number of files that is allowed.
    """
    try:
        listing = _Listing(archive)
        with zipfile.ZipFile(listing) as opened:
            listing.whole = True
            return _inflated(opened, most_bytes)
    except InvalidFiles:
        raise
    except Exception as error:  # zipfile lets any exception through that a broken archive causes
        raise InvalidFiles(f"the archive can't be read: {error}") from error


class _Listing(io.BytesIO):
    """A ZIP archive's bytes, which can't be read if its central directory has too many entries.

    The number of entries that the archive's end record states is no bound, as zipfile goes by the directory's
    size. So the entries are counted in the bytes that zipfile reads as the directory, before it parses them;
    the bytes of stored files, which may be archives themselves, are not counted.

    Attributes:
        whole: the directory has been read.
    """

    whole = False
    _entries = 0

    def read(self, size: int | None = -1, /) -> bytes:
        """Read bytes and count the entries in them; reads without a size only search for the directory."""
        data = super().read(size)
        if not self.whole and size is not None and size >= 0:
            self._entries += data.count(_LISTED)
            if self._entries > _LISTED_MAX:
                raise InvalidFiles(f"the archive lists more than {_LISTED_MAX} files and folders")
        return data


def _inflated(opened: zipfile.ZipFile, most_bytes: int) -> list[tuple[str, bytes]]:
    found: list[tuple[str, bytes]] = []
    left = most_bytes
    for entry in opened.infolist():
        if entry.is_dir():
            continue
        if len(found) == FILES_MAX:
            raise InvalidFiles(f"the archive holds more than {FILES_MAX} files")
        # Other methods inflate all that they have read, whatever size was asked for: a zip bomb in 300 bytes.
        if entry.compress_type not in {zipfile.ZIP_STORED, zipfile.ZIP_DEFLATED}:
            raise InvalidFiles(f"the archive's {entry.filename[:80]!r} is neither stored nor deflated")
        with opened.open(entry) as file:
            data = file.read(left + 1)
        if len(data) > left:
            raise InvalidFiles(f"the archive holds more than {most_bytes} bytes")
        left -= len(data)
        found.append((entry.filename, data))
    return found
