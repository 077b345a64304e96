"""Inserts calls of the harness into classes of the JDK, for its modules image."""

from __future__ import annotations

import re
from collections.abc import Mapping
from contextlib import suppress
from functools import partial

from cluster.java.compile.bytecode import DUP, CannotInsert, Hook, Instruction, Member, insert_hooks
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

_FILE_HOOK = b"javacluster/internal/FileHook"
_ALOAD_0, _ALOAD_1, _ILOAD_1, _ILOAD_2 = b"\x2a", b"\x2b", b"\x1b", b"\x1c"


def _pass_path(method: bytes, path: bytes, number: bytes = b"") -> Hook:
    descriptor = b":(Ljava/lang/Object;I)V" if number else b":(Ljava/lang/Object;)V"
    return Hook(Member(_FILE_HOOK, method + descriptor), setup=path + number)


def _pass_file(method: bytes) -> Hook:
    return Hook(Member(_FILE_HOOK, method + b":(Ljava/io/File;Z)Z"), DUP, follows=True)


_FILE = "java/io/File.class"
_PATHS: Mapping[str, Mapping[bytes, list[Hook]]] = {
    "java/io/FileInputStream.class": {b"open": [_pass_path(b"read", _ALOAD_1)]},
    "java/io/FileOutputStream.class": {b"open": [_pass_path(b"write", _ALOAD_1)]},
    "java/io/RandomAccessFile.class": {b"open": [_pass_path(b"openRandomAccess", _ALOAD_1, _ILOAD_2)]},
    "sun/nio/fs/UnixNativeDispatcher.class": {
        b"open": [_pass_path(b"open", _ALOAD_0, _ILOAD_1)],
        b"mkdir": [_pass_path(b"write", _ALOAD_0)],
        b"rename": [_pass_path(b"remove", _ALOAD_0), _pass_path(b"remove", _ALOAD_1)],
        **{name: [_pass_path(b"remove", _ALOAD_0)] for name in (b"link", b"rmdir", b"unlink")},
        **{
            name: [_pass_path(b"examine", _ALOAD_0)]
            for name in (b"access", b"exists", b"lstat", b"opendir", b"stat", b"stat2")
        },
    },
    _FILE: {
        **{name: [_pass_file(b"removeFile")] for name in (b"delete", b"renameTo")},
        **{name: [_pass_file(b"writeFile")] for name in (b"canWrite", b"createNewFile", b"mkdir")},
        **{
            name: [_pass_file(b"examineFile")]
            for name in b"canRead exists isDirectory isFile lastModified length normalizedList".split()
        },
    },
}
"""The hooks of the methods that take a path, by their names. They are at a method's start, or in `File` at
each call of `isInvalid`. Without the patch, no uses of files are listed, and all folders of the tests' files
are locked."""
_OF_SOME_JDKS = frozenset({b"exists", b"stat2"})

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

_ORDER_HOOKS = {
    b"SALT32L:J": Hook(Member(_SEEDS, b"fixSalt:(J)J"), follows=True),
    b"REVERSE:Z": Hook(Member(_SEEDS, b"fixDirection:(Z)Z"), follows=True),
}
_ORDERS: _Patch = {
    f"java/util/ImmutableCollections${name}.class": _ORDER_HOOKS
    for name in ("Set12", "Set12$1", "SetN$SetNIterator", "MapN$MapNIterator")
}
"""The JDK varies the order of `Set.of` and `Map.of` between JVMs, which would decide points by chance. With
the patch, the order is always the same one of those that `java` can show."""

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

_NAMED = (*_SHUTDOWN, *_GENERATORS, *_OPENERS, _FILE)
PATCHED = rf"/java\.base/({'|'.join([_HASH_CALLERS, *map(re.escape, _NAMED)])})"
"""A regular expression for the paths of all these classes in the JDK's modules file."""


def patch_classes(classes: Mapping[str, bytes]) -> dict[str, bytes]:
    """Return the changed ones among the `PATCHED` class files, by path. Each patch is whole or absent."""
    patched = dict(classes)
    for patch in (_SHUTDOWN, _GENERATORS, _OPENERS, _ORDERS):
        needs_all = patch in (_SHUTDOWN, _OPENERS)  # the others' calls differ between JDKs
        with suppress(CannotInsert):
            patched |= {path: _hook_calls(classes.get(path, b""), patch[path], needs_all) for path in patch}
    with suppress(CannotInsert):
        patched |= {path: _hook_paths(path, patched.get(path, b"")) for path in _PATHS}
    with suppress(CannotInsert):
        patched |= {
            path: run_steps(insert_hooks(data, partial(_choose_hash_hook, path)))
            for path, data in patched.items()
            if b"ashCode" in data and path not in {*_SHUTDOWN, _FILE}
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


def _hook_paths(path: str, class_file: bytes) -> bytes:
    hooks = _PATHS[path]
    missing = hooks.keys() - _OF_SOME_JDKS

    def choose_hooks(at: Instruction) -> list[Hook]:
        validates = at.member is not None and at.member.signature == b"isInvalid:()Z"
        if not (validates if path == _FILE else at.offset == 0):
            return []
        name = at.method.partition(b":")[0]
        missing.discard(name)
        return hooks.get(name, [])

    patched = run_steps(insert_hooks(class_file, lambda _: None, at_code=choose_hooks))
    if missing:
        raise CannotInsert("this JDK's class has other methods")
    return patched


def _choose_hash_hook(path: str, member: Member) -> Hook | None:
    if path in _TREES and member == _IDENTITY_HASH_CODE:
        return _TIE
    return _HASH_CODE if calls_hash_code(member) else None
