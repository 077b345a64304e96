"""The files of submissions and problem packages. They are read on demand, from whatever listed them."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import partial
from io import BytesIO

import attrs

from cluster.archives.member import ArchiveError, Member
from cluster.errors import ConfigError, JobError
from cluster.limits import MIB
from cluster.text_files import NotText, decode_source, text_of

FILE_MAX = 24 * MIB
"""Bytes of one file that are read: no gateway takes larger requests."""

_SHOWN_MAX = 200
"""Characters of a path that a message shows."""


class Unreadable(JobError):
    """A file or an archive that can't be read; the message says why."""


@attrs.frozen
class Entry:
    """A file.

    Attributes:
        name: its place in its tree, with slashes, in Unicode's composed form.
        member: the file itself, which is the same under any name.
        is_sealed: it is not unpacked if it is a jar. A gateway unpacks nothing for students.
        archive: the outermost archive of a submission that contains it.
    """

    name: str
    member: Member
    is_sealed: bool = False
    archive: Member | None = None

    @property
    def size(self) -> int:
        return self.member.size

    @property
    def modified(self) -> float:
        """Seconds since 1970, by the clock of the machine that wrote it."""
        return self.member.modified

    @property
    def uploaded(self) -> float:
        """The time of the file that was handed in. A platform may give all files the time of its export."""
        return (self.archive or self.member).modified

    def read(self, most: int = FILE_MAX) -> bytes:
        """Return the contents.

        Raises:
            Unreadable: there are more than `most` bytes, or the file can't be read.
        """
        name = self.name if len(self.name) <= _SHOWN_MAX else f"{self.name[:_SHOWN_MAX]}..."
        if self.size > most:
            raise Unreadable(f"{name}: larger than {most / MIB:.3g} MiB")
        try:
            return self.member.read(most)
        except ArchiveError as error:
            raise Unreadable(f"{name}: can't be read: {error}") from error

    def read_source(self) -> str:
        """Return the text, in whichever encoding it was saved."""
        return decode_source(self.read()).text

    def peek(self, count: int) -> bytes:
        """Return the first bytes; none if the file can't be read."""
        try:
            return next(self.member.stream(count), b"")
        except ArchiveError:
            return b""

    def named(self, name: str) -> Entry:
        return attrs.evolve(self, name=name)


Tree = Sequence[Entry]


DOCUMENT_MAX = 4 * MIB
"""Bytes of a file with settings."""


@attrs.frozen
class File:
    """A file of a package, by its path in the package."""

    path: str
    member: Member

    @classmethod
    def of(cls, path: str, content: bytes) -> File:
        """Return a file that is in memory."""
        return cls(path, Member(path, len(content), partial(BytesIO, content)))

    @property
    def size(self) -> int:
        return self.member.size

    def stream(self, chunk_bytes: int = MIB, offset: int = 0) -> Iterator[bytes]:
        """Yield the contents in chunks; all but the last have `chunk_bytes`.

        Raises:
            ConfigError: the file cannot be read.
        """
        try:
            yield from self.member.stream(chunk_bytes, offset)
        except ArchiveError as error:
            raise ConfigError(f"{self.path}: cannot be read: {error}") from error

    def read(self, limit: int = FILE_MAX) -> bytes:
        """Return the contents.

        Raises:
            ConfigError: the file cannot be read, or has more than `limit` bytes.
        """
        if self.size > limit:
            raise ConfigError(f"{self.path}: larger than {limit // MIB} MiB")
        return b"".join(self.stream())

    def text(self) -> str:
        """Return the contents of a file with settings."""
        try:
            return text_of(self.read(DOCUMENT_MAX))
        except NotText as error:
            raise ConfigError(f"{self.path}: {error}") from error

    def as_entry(self, name: str) -> Entry:
        """Return the file as part of a submission."""
        return Entry(name, Member(name, self.size, lambda: BytesIO(self.read())), is_sealed=True)
