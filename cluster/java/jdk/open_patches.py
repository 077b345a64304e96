"""Patches the places at which Java code opens a file, for `OpenHook.java`."""

from __future__ import annotations

import re
from collections.abc import Mapping

from cluster.java.compile.bytecode import DUP, CannotInsert, Hook, Member, insert_hooks
from cluster.java.compile.classfile import run_steps

_HOOK = b"javacluster/internal/OpenHook"
_OF_STREAMS = {
    b"open0": Hook(Member(_HOOK, b"reserveStack:()V")),
    b"register": Hook(Member(_HOOK, b"check:(Ljava/io/FileDescriptor;)V"), DUP),
}
"""Each constructor registers its descriptor for cleaning right after it has opened the file."""
_CHECK_RESULT = Hook(Member(_HOOK, b"check:(I)I"), follows=True)
_HOOKS = {
    "java/io/FileInputStream.class": _OF_STREAMS,
    "java/io/FileOutputStream.class": _OF_STREAMS,
    "java/io/RandomAccessFile.class": _OF_STREAMS,
    "sun/nio/fs/UnixNativeDispatcher.class": {b"open0": _CHECK_RESULT, b"openat0": _CHECK_RESULT},
    "sun/net/www/protocol/jar/JarURLConnection.class": {
        b"getInputStream": Hook(Member(_HOOK, b"check:(Ljava/util/zip/ZipEntry;)V"), DUP)
    },
}
"""The hooks of each class, by the names of the methods that it calls."""

OPENERS = rf"/java\.base/({'|'.join(map(re.escape, _HOOKS))})"
"""A regular expression for the paths of these classes in the JDK's modules file."""


def patch_openers(classes: Mapping[str, bytes]) -> dict[str, bytes]:
    """Return the patched class files by path.

    Raises:
        CannotInsert: a class lacks one of the calls. A part of the patch would guard nothing.
    """
    return {path: _patch(classes.get(path, b""), hooks) for path, hooks in _HOOKS.items()}


def _patch(class_file: bytes, hooks: Mapping[bytes, Hook]) -> bytes:
    missing = set(hooks)

    def choose_hook(member: Member) -> Hook | None:
        name = member.signature.partition(b":")[0]
        missing.discard(name)
        return hooks.get(name)

    patched = run_steps(insert_hooks(class_file, choose_hook))
    if missing:
        raise CannotInsert("this JDK opens files in another way")
    return patched
