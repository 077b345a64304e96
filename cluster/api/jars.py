"""Validates jars by the same rules for gateways, workers and clients."""

from __future__ import annotations

import io
import zipfile

from cluster.limits import MIB

JAR_ENDING = ".jar"
JARS_MAX = 128
"""Jars of one request."""
JAR_ENTRIES_MAX = 65_534
"""Entries of one jar: more would need ZIP64, which the compiler's reader lacks."""
JARS_ENTRIES_MAX = 150_000
"""Entries of all jars of a request: the compiler keeps their index in its heap."""
JAR_UNPACKED_MAX = 256 * MIB
"""Uncompressed bytes of one jar."""

ZIP_ERRORS = (zipfile.BadZipFile, NotImplementedError, ValueError, EOFError, OverflowError)
"""Exceptions that `zipfile` raises for a damaged archive, or for a zip feature that it does not support."""

_METHODS = (zipfile.ZIP_STORED, zipfile.ZIP_DEFLATED)
_ENCRYPTED = 1
_ENTRY_SIGNATURE = b"PK\x01\x02"


class InvalidJar(Exception):
    """A jar can't be used; the message has the cause and the remedy."""


def open_jar(data: bytes) -> zipfile.ZipFile:
    """Check the directory of a jar, and return the archive. Nothing is decompressed.

    Raises:
        InvalidJar: it is not a jar, or exceeds a limit.
    """
    # `zipfile` has no limit of its own. Nested jars have these signatures too, hence the higher limit.
    if data.count(_ENTRY_SIGNATURE) > JARS_ENTRIES_MAX:
        raise InvalidJar(f"more than {JAR_ENTRIES_MAX} entries: send the parts as separate jars")
    try:
        archive = zipfile.ZipFile(io.BytesIO(data))
    except ZIP_ERRORS as error:
        raise InvalidJar(_describe_damage(data)) from error
    entries = archive.infolist()
    if len(entries) > JAR_ENTRIES_MAX:
        raise InvalidJar(f"more than {JAR_ENTRIES_MAX} entries: send the parts as separate jars")
    if any(entry.compress_type not in _METHODS or entry.flag_bits & _ENCRYPTED for entry in entries):
        raise InvalidJar("encrypted, or compressed with a method that Java lacks: create it with `jar`")
    if (size := sum(entry.file_size for entry in entries)) > JAR_UNPACKED_MAX:
        raise InvalidJar(f"{size} bytes when unpacked: at most {JAR_UNPACKED_MAX} are allowed")
    return archive


def _describe_damage(data: bytes) -> str:
    if data.startswith(b"version https://git-lfs"):
        return "this is a Git LFS pointer, not a jar: run `git lfs pull`"
    if data.startswith(b"PK"):
        return "this jar is truncated or corrupt: download it again"
    return "this is not a jar: download it again"
