"""Keeps a program from deciding the comparison of its own result (`GuardedEquals.java`).

AssertJ, Hamcrest and the JDK's sets call the result's `equals`, and a set also believes the result's size.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping

from cluster.java.compile.bytecode import Hook, Instruction, Member, insert_hooks
from cluster.java.compile.classfile import run_steps
from cluster.java.compile.references import read_references

_OWNER = b"javacluster/stubs/GuardedEquals"
_PAIR = b"Ljava/lang/Object;Ljava/lang/Object;"
_CLAIM = Member(_OWNER, b"claim:(Z%b)V" % _PAIR)
_CONFIRM = Member(_OWNER, b"confirm:(%b)V" % _PAIR)
_EQUALS_TYPE = b"(Ljava/lang/Object;)Z"
_EQUALS = b"equals:" + _EQUALS_TYPE
_SET = re.compile(rb"java/util/[\w/]*Set")
_IN_EQUALS = {
    0xAC: Hook(_CLAIM, setup=b"\x59\x2a\x2b"),  # ireturn: dup, aload_0, aload_1
    # An assignment hides the argument from the check at the return, so it counts as `true`.
    0x4C: Hook(_CLAIM, setup=b"\x04\x2a\x2b"),  # astore_1: iconst_1, aload_0, aload_1
}
_SKIP_LAST = b"\x5b\x57\x5d\x5d\x58"  # dup_x2, pop, dup2_x1, dup2_x1, pop2
_COPIES = {
    b"assertEquals:(%b)V" % _PAIR: b"\x5c",  # dup2
    b"assertEquals:(Ljava/lang/String;%b)V" % _PAIR: b"\x5d",  # dup2_x1
    b"assertEquals:(%bLjava/lang/String;)V" % _PAIR: _SKIP_LAST,
    b"assertEquals:(%bLjava/util/function/Supplier;)V" % _PAIR: _SKIP_LAST,
}
"""For each assertion, the code that copies the compared values below its arguments."""
_JUNIT = (b"org/junit/", b"junit/framework/")


def guard_comparisons(classes: Mapping[str, bytes], of_tests: Collection[str]) -> dict[str, bytes]:
    """Return those classes that need calls of `GuardedEquals`, with these calls; blocks.

    Raises:
        ValueError: a class can't be read, or has no room for the calls.
    """
    has_sets = len({name in of_tests for name, data in classes.items() if _SET.search(data)}) == 2
    edited = {}
    for name, data in classes.items():
        if name in of_tests:
            if has_sets and b"assertEquals" in data:
                edited[name] = run_steps(insert_hooks(data, lambda _: None, at_code=_hook_assertion))
        elif _EQUALS_TYPE in data and _EQUALS in run_steps(read_references(data)).declared:
            edited[name] = run_steps(insert_hooks(data, lambda _: None, at_code=_hook_equals))
    return edited


def _hook_assertion(at: Instruction) -> list[Hook]:
    if at.member and at.member.owner.startswith(_JUNIT) and at.member.signature in _COPIES:
        return [Hook(_CONFIRM, follows=True, setup=_COPIES[at.member.signature])]
    return []


def _hook_equals(at: Instruction) -> list[Hook]:
    return [_IN_EQUALS[at.opcode]] if at.method == _EQUALS and at.opcode in _IN_EQUALS else []
