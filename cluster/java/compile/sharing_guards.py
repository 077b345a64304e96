"""Rewrites a program's classes, so that a shared JVM decides no test whose result could differ there.

An undecided test runs again in a JVM of its own, with the original classes. The guards are in `Guards.java`.
"""

from __future__ import annotations

from collections.abc import Generator, Mapping

from cluster.java.compile.bytecode import DUP, CannotInsert, Hook, Member, insert_hooks, redirect_members
from cluster.java.compile.references import JDK_PACKAGES, LOOP_WATCH
from cluster.java.compile.shareable import find_shared_rule

_GUARDS = b"javacluster/internal/Guards"
_UNLISTED = Hook(Member(_GUARDS, b"leaveAllowlist:()V"))
_HANDLER = Hook(Member(_GUARDS, b"checkCaught:(Ljava/lang/Throwable;)V"), DUP)
_CLOCK = Hook(Member(_GUARDS, b"readClock:()V"))
_STACK_SIZE = Hook(Member(_GUARDS, b"reduceStack:(J)J"))
_HASH_CODE = Hook(Member(_GUARDS, b"checkHashCode:(Ljava/lang/Object;I)I"), DUP, follows=True)
_TIME_OF_DAY = Member(b"java/lang/System", b"currentTimeMillis:()J")
_RECORD_METHODS = b"java/lang/runtime/ObjectMethods"


def add_guards(classes: Mapping[str, bytes]) -> Generator[None, None, dict[str, bytes] | None]:
    """Return the classes for a shared JVM, or None if one can't be guarded; yields between steps.

    Args:
        classes: a program that `find_obstacle` has accepted.
    """
    guarded = {}
    for name, data in classes.items():
        try:
            guarded[name] = yield from insert_hooks(data, _guard_member, _guard_handler)
            if _RECORD_METHODS in data:
                guarded[name] = yield from redirect_members(guarded[name], _links_record_methods, _GUARDS)
        except CannotInsert:
            return None
        yield
    return guarded


def calls_hash_code(member: Member) -> bool:
    """Return whether a method may return an identity hash code."""
    return member.signature == b"hashCode:()I" and member.owner != b"java/lang/String"


def _links_record_methods(member: Member) -> bool:
    return member.owner == _RECORD_METHODS and member.signature.startswith(b"bootstrap:")


def _guard_member(member: Member) -> Hook | None:
    if calls_hash_code(member):
        return _HASH_CODE
    if member == _TIME_OF_DAY:
        return _CLOCK
    if member.owner == LOOP_WATCH or not member.owner.startswith(JDK_PACKAGES):
        return None
    rule = find_shared_rule(member.owner)
    if rule is None or not rule.match(member.signature):
        return _UNLISTED
    if member.owner == b"java/lang/Thread" and member.signature.startswith(b"<init>:"):
        return _STACK_SIZE
    return None


def _guard_handler(exception: bytes) -> Hook | None:
    return _HANDLER if exception.endswith((b"Error", b"java/lang/Throwable")) else None
