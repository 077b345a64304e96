"""Patches the JDK's classes that use the hash codes of a program's objects, for `IdentityHashes.java`.

`Object.hashCode` itself can't be patched: the JVM starts only if that method is native. So the patch is in
each of its callers that the allowlist of shared JVMs reaches.
"""

from __future__ import annotations

from collections.abc import Mapping
from functools import partial

from cluster.java.compile.bytecode import DUP, Hook, Member, insert_hooks
from cluster.java.compile.classfile import run_steps
from cluster.java.compile.sharing_guards import calls_hash_code

CALLERS = (
    r"/java\.base/(java/(math|text|util|util/concurrent)/[^/]+|java/lang/Object|jdk/internal/util/ArraysSupport)"
    r"\.class"
)
"""A regular expression for the paths of these classes in the JDK's modules file."""

_HASHES = b"javacluster/internal/IdentityHashes"
_HASH_CODE = Hook(Member(_HASHES, b"observe:(Ljava/lang/Object;I)I"), DUP, follows=True)
_TIE = Hook(Member(_HASHES, b"levelTie:(Ljava/lang/Object;I)I"), DUP, follows=True)
_IDENTITY_HASH_CODE = Member(b"java/lang/System", b"identityHashCode:(Ljava/lang/Object;)I")
_TREES = frozenset(
    {"java/util/HashMap$TreeNode.class", "java/util/concurrent/ConcurrentHashMap$TreeBin.class"}
)
"""Classes that order keys with equal hash codes by their identity hash codes."""


def patch_callers(classes: Mapping[str, bytes]) -> dict[str, bytes]:
    """Return those of the class files, given by path, that the patch changes.

    Raises:
        CannotInsert: a class can't be patched.
    """
    patched = {path: _patch(path, data) for path, data in classes.items() if b"ashCode" in data}
    return {path: data for path, data in patched.items() if data != classes[path]}


def _patch(path: str, data: bytes) -> bytes:
    return run_steps(insert_hooks(data, partial(_choose_hook, path)))


def _choose_hook(path: str, member: Member) -> Hook | None:
    if path in _TREES and member == _IDENTITY_HASH_CODE:
        return _TIE
    return _HASH_CODE if calls_hash_code(member) else None
