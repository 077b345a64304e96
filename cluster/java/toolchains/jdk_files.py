"""Tells damage to a JDK's files from an update, while the node runs.

Package managers and archivers replace a file, and give it the date of its build. So a file that was replaced
by a well-formed one is an update. One that is missing, malformed, or was overwritten in place is damage.
"""

from __future__ import annotations

import errno
import zipfile
import zlib
from contextlib import suppress
from pathlib import Path
from threading import Lock
from typing import BinaryIO

import attrs

from cluster.java.toolchains import file_formats

_LIBRARIES = (
    "server/libjvm",
    "libjava",
    "libjimage",
    "libjli",
    "libnet",
    "libnio",
    "libzip",
    "libverify",
    "libextnet",
    "libmanagement",
    "libmanagement_ext",
    "libinstrument",
    "libawt",
    "libawt_headless",
)

WATCHED: dict[str, file_formats.Validator] = {
    "bin/java": file_formats.is_not_empty,
    "lib/modules": file_formats.is_image,
    "lib/tzdb.dat": file_formats.is_whole_zone_database,
    "lib/ct.sym": zipfile.is_zipfile,
    "lib/jrt-fs.jar": zipfile.is_zipfile,
    "lib/jvm.cfg": file_formats.is_not_empty,
    "conf/security/java.security": file_formats.is_not_empty,
    "conf/logging.properties": file_formats.is_not_empty,
    **{f"lib/{name}.so": file_formats.is_whole_library for name in _LIBRARIES},
}
"""The files on which results depend. Each is watched once it has been seen."""

REQUIRED = frozenset({"bin/java", "lib/modules", "lib/tzdb.dat"})
"""Files that every JDK has, so that they are missed even if they were lost before the node's start."""

EDITABLE = frozenset({"lib/jvm.cfg", "conf/security/java.security", "conf/logging.properties"})
"""Configuration, which an operator may edit in place."""

SAMPLES = 64
SAMPLE_BYTES = 16384
"""A checksum covers this many evenly spaced blocks of this size, and so all of a file up to 1 MiB."""

_WRITTEN_NS = 2 * 10**9
"""A file whose modification time is this close to its change time was written, not installed."""

_OF_THE_PROCESS = frozenset({errno.EMFILE, errno.ENFILE, errno.ENOMEM})
"""Errors that say nothing about a file."""


@attrs.frozen
class _Version:
    """One version of a file. The times change with each write, and spare the checksum until then."""

    inode: int
    size: int
    modified_ns: int
    changed_ns: int
    checksum: int = attrs.field(default=0, eq=False)


class JdkFiles:
    """The files of one JDK.

    Attributes:
        changes: rises with each update or repair that a check has found.
    """

    def __init__(self, home: Path) -> None:
        self.home = home
        self._release = b""
        self._sound: dict[str, _Version] = {}
        self._was_damaged = False
        self._lock = Lock()
        self.changes = 0

    def is_removed(self) -> bool:
        """Whether the JDK is gone, as when an update is installed in a new directory. Blocks."""
        return not (self.home / "bin" / "java").exists()

    def check(self) -> str:
        """Return what is damaged, or "". Blocks; while nothing changes, it costs one `stat` for each file."""
        with self._lock:
            return self._check_files()

    def _check_files(self) -> str:
        with suppress(OSError):
            release = (self.home / "release").read_bytes()
            if release != self._release:  # another JDK, which may have other files
                if self._sound:
                    self.changes += 1
                self._release = release
                self._sound.clear()
        damage = [f"{name} {error}" for name in WATCHED if (error := self._check_file(name))]
        self.changes += self._was_damaged and not damage
        self._was_damaged = bool(damage)
        if not damage:
            return ""
        more = f", and {len(damage) - 1} more files are damaged" if len(damage) > 1 else ""
        return f"{self.home}/{damage[0]}{more}: install the JDK again"

    def _check_file(self, name: str) -> str:
        sound = self._sound.get(name)
        try:
            status = (self.home / name).stat()
            found = _Version(status.st_ino, status.st_size, status.st_mtime_ns, status.st_ctime_ns)
            if found == sound:
                return ""
            with (self.home / name).open("rb") as file:
                is_well_formed = WATCHED[name](file)
                found = attrs.evolve(found, checksum=_compute_checksum(file, found.size))
        except OSError as error:
            if error.errno in _OF_THE_PROCESS or (sound is None and name not in REQUIRED):
                return ""
            return "is missing" if error.errno == errno.ENOENT else f"can't be read ({error.strerror})"
        if sound is not None and name not in EDITABLE and _is_overwritten(sound, found):
            return "is truncated" if found.size < sound.size else "was overwritten"
        if not is_well_formed and (sound is not None or name not in EDITABLE):
            return "is truncated or malformed"
        if is_well_formed:
            # A new hard link or mode changes only the change time.
            if sound is not None and found != attrs.evolve(sound, changed_ns=found.changed_ns):
                self.changes += 1
            self._sound[name] = found
        return ""


def _is_overwritten(sound: _Version, found: _Version) -> bool:
    differs = found.size != sound.size or found.checksum != sound.checksum
    return differs and found.inode == sound.inode and abs(found.changed_ns - found.modified_ns) < _WRITTEN_NS


def _compute_checksum(file: BinaryIO, size: int) -> int:
    checksum = 0
    for offset in range(0, size, max(SAMPLE_BYTES, size // SAMPLES)):
        file.seek(offset)
        checksum = zlib.crc32(file.read(SAMPLE_BYTES), checksum)
    return checksum
