"""File trees in folders and zip files, which may be nested.

Nothing is extracted to disk. Files are read lazily, up to a size limit.
"""

from __future__ import annotations

import io
import os
import unicodedata
import zipfile
import zlib
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from datetime import datetime
from fnmatch import fnmatchcase
from pathlib import Path, PurePosixPath
from struct import unpack_from

import attrs

from cluster.errors import JobError
from cluster.limits import MIB

ENTRIES_MAX = 200_000
"""Files of one folder or zip file."""

FILE_MAX = 24 * MIB
"""Bytes of one file that are read: no gateway takes larger requests."""

INNER_MAX = 64 * MIB
"""Bytes of a zip file inside another one."""

ARCHIVE = ".zip"
OTHER_ARCHIVES = (".rar", ".7z", ".tar", ".gz", ".tgz", ".xz", ".bz2")

_METADATA = frozenset(
    {"__macosx", "thumbs.db", "desktop.ini", "$recycle.bin", "node_modules", "package.bluej"}
)
"""Metadata of operating systems and tools, in lower case."""

BUILD_FOLDERS = frozenset({"target", "build", "bin", "out", "dist"})
"""Build output folders, in lower case."""

_GENERATED_SUFFIXES = (".class", ".ctxt", ".iml", "~")
"""Suffixes of files that compilers and IDEs generate."""

_ZIP_ERRORS = (
    zipfile.BadZipFile,
    zlib.error,
    EOFError,
    NotImplementedError,
    RuntimeError,
    OSError,
    ValueError,
)
"""Exceptions for a zip file that is corrupt, encrypted, or uses an unsupported compression."""

_UTF_8 = 0x800
"""The flag of a member whose name is in UTF-8."""

_UNICODE_PATH = 0x7075
"""The extra field with a member's name in UTF-8, beside the name in an old encoding."""


class Unreadable(JobError):
    """A file or an archive that can't be read; the message says why."""


@attrs.frozen
class Entry:
    """A file.

    Attributes:
        name: its place in its tree, with slashes, in Unicode's composed form.
        size: bytes, as its folder or archive tells.
        modified: seconds since 1970, by the clock of the machine that wrote it.
    """

    name: str
    size: int
    modified: float
    _read: Callable[[int], bytes]

    def read(self, most: int = FILE_MAX) -> bytes:
        """Return the contents.

        Raises:
            Unreadable: there are more than `most` bytes, or the file can't be read.
        """
        try:
            data = self._read(most + 1) if self.size <= most else None
        except _ZIP_ERRORS as error:
            raise Unreadable(f"{self.name}: can't be read: {_reason(error)}") from error
        if data is None or len(data) > most:
            raise Unreadable(f"{self.name}: larger than {most / MIB:.3g} MiB")
        return data

    @property
    def identity(self) -> object:
        """Equal for the same file under any name."""
        return self._read

    def named(self, name: str) -> Entry:
        """Return the same file with another name."""
        return attrs.evolve(self, name=name)


Tree = Sequence[Entry]


def tree_of(path: Path, apart: Collection[Path] = (), *, links: bool = False) -> Tree:
    """List the files of a folder or of a zip file, without generated files.

    Args:
        apart: files and folders that are no part of it, wherever they lie.
        links: symbolic links to files count, too. Those of a student, in an unpacked archive or a repository,
            might lead to files of the teacher's.

    Raises:
        Unreadable: there are too many, or it can't be read.
    """
    return without_generated(whole_tree_of(path, apart, links=links))


def whole_tree_of(path: Path, apart: Collection[Path] = (), *, links: bool = False) -> Tree:
    """Like `tree_of`, with generated files and empty folders, whose names end in a slash."""
    if path.is_dir():
        return list(_walk(path.resolve(), {each.resolve() for each in apart}, links=links))
    try:
        return _members(zipfile.ZipFile(path), str(path))
    except _ZIP_ERRORS as error:
        raise Unreadable(f"{path}: this zip file can't be read: {_reason(error)}") from error


def entry_of(path: Path, name: str = "") -> Entry:
    """Return a single file.

    Raises:
        Unreadable: there is none.
    """
    try:
        status = path.stat()
    except OSError as error:
        raise Unreadable(f"{path}: {error.strerror}") from error
    return Entry(
        composed(name or path.name), status.st_size, status.st_mtime, lambda most: _read_prefix(path, most)
    )


def inside(archive: Entry) -> Tree:
    """List the members of a zip file that lies in a folder or in another zip file; names begin with its own.

    If people wrote none of them, those that a compiler wrote are listed.

    Raises:
        Unreadable: it is too large, or it can't be read.
    """
    if not archive.size:
        raise Unreadable(f"{archive.name} is empty: the upload may have failed")
    data = archive.read(INNER_MAX)
    try:
        members = _members(zipfile.ZipFile(io.BytesIO(data)), archive.name)
    except _ZIP_ERRORS as error:
        raise Unreadable(f"{archive.name}: this zip file can't be read: {_reason(error)}") from error
    folder = archive.name[: -len(ARCHIVE)]
    return [
        member.named(f"{folder}/{member.name}") for member in without_generated(members) or files_of(members)
    ]


def is_archive(name: str) -> bool:
    """Tell whether a file is a zip file, by its name."""
    return name.lower().endswith(ARCHIVE)


def is_other_archive(name: str) -> bool:
    """Tell whether a file is an archive of a kind that can't be read, by its name."""
    return name.lower().endswith(OTHER_ARCHIVES)


def composed(name: str) -> str:
    """Return a name in Unicode NFC: macOS stores names decomposed."""
    return unicodedata.normalize("NFC", name)


def normalize_path(path: str) -> str:
    """Return a path from the settings with slashes, relative to the assignment."""
    return path.replace("\\", "/").strip("/").removeprefix("./")


def matches_pattern(path: str, patterns: Iterable[str]) -> bool:
    """Whether a pattern matches a file's path, its name, or a folder above it."""
    parts = path.split("/")
    candidates = [*("/".join(parts[:count]) for count in range(1, len(parts) + 1)), parts[-1]]
    return any(
        fnmatchcase(each, composed(normalize_path(pattern))) for pattern in patterns for each in candidates
    )


def without_generated(tree: Tree) -> Tree:
    """Drop generated files and empty folders."""
    return [file for file in tree if not file.name.lower().endswith((*_GENERATED_SUFFIXES, "/"))]


def files_of(tree: Tree) -> Tree:
    """Drop empty folders."""
    return [file for file in tree if not file.name.endswith("/")]


def _is_visible(name: str) -> bool:
    """Whether a path is neither hidden nor system metadata."""
    return not any(part.startswith((".", "~$")) or part in _METADATA for part in name.lower().split("/"))


def _walk(top: Path, apart: Collection[Path], *, links: bool) -> Iterator[Entry]:
    count = 0
    for place, folders, files in os.walk(top):
        inner = sorted(name for name in folders if _is_visible(name))
        folders[:] = [name for name in inner if Path(place, name) not in apart]
        shown = [Path(place, name) for name in sorted(files) if _is_visible(name)]
        found = [path for path in shown if path.is_file() and (links or not path.is_symlink())]
        found = [path for path in found if path not in apart]
        count += len(found)
        if count > ENTRIES_MAX:
            raise Unreadable(f"{top}: has more than {ENTRIES_MAX} files")
        for path in found:
            yield entry_of(path, path.relative_to(top).as_posix())
        if not found and not inner and Path(place) != top:
            yield _empty(Path(place).relative_to(top).as_posix())


def _empty(folder: str) -> Entry:
    return Entry(composed(f"{folder}/"), 0, 0.0, lambda _most: b"")


def _read_prefix(path: Path, most: int) -> bytes:
    with path.open("rb") as opened:
        return opened.read(most)


def _members(archive: zipfile.ZipFile, name: str) -> Tree:
    members = archive.infolist()
    if len(members) > ENTRIES_MAX:
        raise Unreadable(f"{name}: has more than {ENTRIES_MAX} files")
    found = []
    folders = []
    for member in members:
        name = _decode_name(member)
        place = _sanitize(name)
        if not place or not _is_visible(place):
            continue
        if name.endswith(("/", "\\")):
            folders.append(place)
        else:
            found.append(Entry(place, member.file_size, _time_of(member), _reader(archive, member)))
    filled = {str(parent) for file in found for parent in PurePosixPath(file.name).parents}
    return [*found, *(_empty(folder) for folder in folders if folder not in filled)]


def _reader(archive: zipfile.ZipFile, member: zipfile.ZipInfo) -> Callable[[int], bytes]:
    def read(most: int) -> bytes:
        with archive.open(member) as opened:
            return opened.read(most)

    return read


def _sanitize(name: str) -> str:
    """Return a member's path, without components that could leave the archive."""
    return "/".join(part for part in name.replace("\\", "/").split("/") if part not in {"", ".", ".."})


def _decode_name(member: zipfile.ZipInfo) -> str:
    """Decode a member's name.

    macOS writes UTF-8 without saying so, and older programs on Windows the encoding of its console.
    """
    if member.flag_bits & _UTF_8:
        return composed(member.orig_filename)
    raw = member.orig_filename.encode("cp437")  # the encoding in which Python read it
    for data, encoding in ((_unicode_path(member.extra), "utf-8"), (raw, "utf-8"), (raw, "cp850")):
        if data:
            try:
                return composed(data.decode(encoding))
            except UnicodeDecodeError:
                continue
    return member.orig_filename


def _unicode_path(extra: bytes) -> bytes:
    while len(extra) >= 4:
        kind, size = unpack_from("<HH", extra)
        if kind == _UNICODE_PATH and size > 5:
            return extra[9 : 4 + size]
        extra = extra[4 + size :]
    return b""


def _time_of(member: zipfile.ZipInfo) -> float:
    try:
        return datetime(*member.date_time).timestamp()
    except (ValueError, OverflowError, OSError):
        return 0.0


def _reason(error: Exception) -> str:
    if isinstance(error, RuntimeError) and "password" in str(error):
        return "it has a password"
    return str(error) or type(error).__name__
