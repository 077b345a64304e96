"""Inserts calls of the harness into classes of the JDK, for its modules image."""

from __future__ import annotations

import re
from collections.abc import Mapping
from contextlib import suppress
from functools import partial

from cluster.java.compile.bytecode import DUP, CannotInsert, Hook, Member, insert_hooks
from cluster.java.compile.classfile import run_steps
from cluster.java.compile.sharing_guards import calls_hash_code

_Patch = Mapping[str, Mapping[bytes, Hook]]
"""The hooks of each class file, by the names of the methods that it calls."""

_REPORT = b"javacluster/internal/HaltReport"
_SHUTDOWN: _Patch = {
    "java/lang/Shutdown.class": {
        b"runHooks": Hook(Member(_REPORT, b"beforeHooks:()V")),
        b"halt0": Hook(Member(_REPORT, b"beforeHalt:(I)V"), DUP),
    }
}
"""All Java code ends a JVM through this class. Without the patch, a kill during the shutdown looks like
`System.exit(137)`. With half of it, an exit would pass for a kill."""

_OPEN_HOOK = b"javacluster/internal/OpenHook"
_OF_STREAMS = {
    b"open0": Hook(Member(_OPEN_HOOK, b"reserveStack:()V")),
    b"register": Hook(Member(_OPEN_HOOK, b"check:(Ljava/io/FileDescriptor;)V"), DUP),
}
"""Each constructor registers its descriptor for cleaning right after it has opened the file."""
_CHECK_RESULT = Hook(Member(_OPEN_HOOK, b"check:(I)I"), follows=True)
_OPENERS: _Patch = {
    "java/io/FileInputStream.class": _OF_STREAMS,
    "java/io/FileOutputStream.class": _OF_STREAMS,
    "java/io/RandomAccessFile.class": _OF_STREAMS,
    "sun/nio/fs/UnixNativeDispatcher.class": {b"open0": _CHECK_RESULT, b"openat0": _CHECK_RESULT},
    "sun/net/www/protocol/jar/JarURLConnection.class": {
        b"getInputStream": Hook(Member(_OPEN_HOOK, b"check:(Ljava/util/zip/ZipEntry;)V"), DUP)
    },
}
"""The places at which Java code opens a file. A part of the patch would guard nothing. Without the patch,
tests with secret files fail, and say why."""

_SEEDS = b"javacluster/internal/Seeds"
_SEED_RANDOM = Hook(Member(_SEEDS, b"seedRandom:(J)J"), follows=True)
_SEED_THREAD = Hook(Member(_SEEDS, b"seedThread:(J)J"), follows=True)
_FIX = Hook(Member(_SEEDS, b"fix:(J)J"), follows=True)
_GENERATORS: _Patch = {
    "java/util/Random.class": {b"nanoTime": _SEED_RANDOM, b"seedUniquifier": _FIX},
    "java/util/concurrent/ThreadLocalRandom.class": {
        b"getAndAdd": _SEED_THREAD,
        b"getId": _FIX,
        b"threadId": _FIX,
    },
    "jdk/internal/util/random/RandomSupport.class": {b"nanoTime": _SEED_THREAD, b"currentTimeMillis": _FIX},
}
"""`Math.random` and `Collections.shuffle` create a `Random`, and `SplittableRandom` and the generators of
`java.util.random` start from `RandomSupport`. Without the patch, a program with a seed fails and says why."""

_HASHES = b"javacluster/internal/IdentityHashes"
_HASH_CODE = Hook(Member(_HASHES, b"observe:(Ljava/lang/Object;I)I"), DUP, follows=True)
_TIE = Hook(Member(_HASHES, b"levelTie:(Ljava/lang/Object;I)I"), DUP, follows=True)
_IDENTITY_HASH_CODE = Member(b"java/lang/System", b"identityHashCode:(Ljava/lang/Object;)I")
_TREES = {"java/util/HashMap$TreeNode.class", "java/util/concurrent/ConcurrentHashMap$TreeBin.class"}
"""Classes that order keys with equal hash codes by their identity hash codes."""
_HASH_CALLERS = (
    r"(java/(math|text|util|util/concurrent)/[^/]+|java/lang/Object|jdk/internal/util/ArraysSupport)\.class"
)
"""`Object.hashCode` itself can't be patched: the JVM starts only if that method is native. So the patch is in
each of its callers that the allowlist of shared JVMs reaches. Without it, no JVM is shared."""

PATCHED = (
    rf"/java\.base/({'|'.join([_HASH_CALLERS, *map(re.escape, (*_SHUTDOWN, *_GENERATORS, *_OPENERS))])})"
)
"""A regular expression for the paths of all these classes in the JDK's modules file."""


def patch_classes(classes: Mapping[str, bytes]) -> dict[str, bytes]:
    """Return the changed ones among the `PATCHED` class files, by path. Each patch is whole or absent."""
    patched = dict(classes)
    for patch in (_SHUTDOWN, _GENERATORS, _OPENERS):
        needs_all = patch is not _GENERATORS  # whose calls differ between JDKs
        with suppress(CannotInsert):
            patched |= {path: _hook_calls(classes.get(path, b""), patch[path], needs_all) for path in patch}
    with suppress(CannotInsert):
        patched |= {
            path: run_steps(insert_hooks(data, partial(_choose_hash_hook, path)))
            for path, data in patched.items()
            if b"ashCode" in data and path not in _SHUTDOWN
        }
    return {path: data for path, data in patched.items() if data != classes[path]}


def _hook_calls(class_file: bytes, hooks: Mapping[bytes, Hook], needs_all: bool) -> bytes:
    missing = set(hooks)

    def choose_hook(member: Member) -> Hook | None:
        name = member.signature.partition(b":(")[0]  # a field may have the name of a method
        missing.discard(name)
        return hooks.get(name)

    patched = run_steps(insert_hooks(class_file, choose_hook))
    if patched == class_file or (needs_all and missing):
        raise CannotInsert("this JDK's class has other calls")
    return patched


def _choose_hash_hook(path: str, member: Member) -> Hook | None:
    if path in _TREES and member == _IDENTITY_HASH_CODE:
        return _TIE
    return _HASH_CODE if calls_hash_code(member) else None
