"""Replaces `Files.copy` and `Files.move` in a protected program by harmless ones (`GuardedFiles.java`)."""

from __future__ import annotations

from collections.abc import Collection, Mapping

from cluster.java.compile.bytecode import Member, redirect_members
from cluster.java.compile.classfile import run_steps

_OWNER = b"java/nio/file/Files"
_TYPE = b"(Ljava/nio/file/Path;Ljava/nio/file/Path;[Ljava/nio/file/CopyOption;)Ljava/nio/file/Path;"
_REPLACED = frozenset({Member(_OWNER, b"copy:" + _TYPE), Member(_OWNER, b"move:" + _TYPE)})


def guard_files(classes: Mapping[str, bytes], of_tests: Collection[str]) -> dict[str, bytes]:
    """Return those classes of the program that may use the two methods, with the replacements; blocks.

    Raises:
        ValueError: a class can't be read, or has no room for another constant.
    """
    return {
        name: run_steps(redirect_members(data, _REPLACED.__contains__, b"javacluster/stubs/GuardedFiles"))
        for name, data in classes.items()
        if name not in of_tests and _TYPE in data
    }
