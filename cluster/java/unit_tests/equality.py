"""Keeps a program from deciding the comparison of its own result (`GuardedEquals.java`).

AssertJ, Hamcrest and the JDK's sets call the result's `equals`, and sets and maps believe the result's size.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping
from functools import partial

from cluster.java.compile.bytecode import Hook, Instruction, Member, insert_hooks
from cluster.java.compile.classfile import run_steps
from cluster.java.compile.references import read_references

_OWNER = b"javacluster/stubs/GuardedEquals"
_PAIR = b"Ljava/lang/Object;Ljava/lang/Object;"
_EQUALS_TYPE = b"(Ljava/lang/Object;)Z"
_EQUALS = b"equals:" + _EQUALS_TYPE
_SET_OR_MAP = re.compile(rb"java/util/[\w/]*(?:Set|Map)")
_IRETURN = 0xAC
_ENTER = Hook(Member(_OWNER, b"enter:(%b)V" % _PAIR), setup=b"\x2a\x2b")  # aload_0, aload_1
_LEAVE = Hook(Member(_OWNER, b"leave:(ZLjava/lang/Object;)V"), setup=b"\x59\x2a")  # dup, aload_0

# The result of `expect` waits below the arguments of the comparison, with one further value.
_EXPECT = Member(_OWNER, b"expect:(%b)Ljava/lang/Object;" % _PAIR)
_BELOW_TWO = (b"\x5c", b"\x59\x5e\x58")  # dup2; dup, dup2_x2, pop2
_MESSAGE_FIRST = (b"\x5c", b"\x5e\x57")  # dup2; dup2_x2, pop
_MESSAGE_LAST = (b"\x5b\x57\x5d", b"\x5e\x57")  # dup_x2, pop, dup2_x1; dup2_x2, pop
_COMPARISON = re.compile(
    rb"(?:org/junit|junit/framework|org/hamcrest)/.*\.assert(?:Equals|That)|java/util/Objects\.equals"
    rb"|org/assertj/core/api/(?!Recursive)\w+\.isEqualTo"
)
_OWN_RULE = re.compile(rb"using\w*Comparator")
"""With these methods of AssertJ, `isEqualTo` no longer means `equals`."""
_MOVES = {
    b"Ljava/lang/Object;": _BELOW_TWO,
    _PAIR: _BELOW_TWO,
    b"Ljava/lang/String;" + _PAIR: _MESSAGE_FIRST,
    _PAIR + b"Ljava/lang/String;": _MESSAGE_LAST,
    _PAIR + b"Ljava/util/function/Supplier;": _MESSAGE_LAST,
}
"""By a comparison's parameters, the code that copies its two values, and the code that moves that result."""
_DUP_X2 = 0x5B
_INVOKESPECIAL = 0xB7


def guard_comparisons(classes: Mapping[str, bytes], of_tests: Collection[str]) -> dict[str, bytes]:
    """Return those classes that need calls of `GuardedEquals`, with these calls; blocks.

    Raises:
        ValueError: a class can't be read, or has no room for the calls.
    """
    both_have_sets = len({name in of_tests for name, data in classes.items() if _SET_OR_MAP.search(data)}) > 1
    edited = {}
    for name, data in classes.items():
        if name in of_tests:
            if both_have_sets:
                choose = partial(_hook_comparison, has_own_rule=bool(_OWN_RULE.search(data)))
                edited[name] = run_steps(insert_hooks(data, lambda _: None, at_code=choose))
        elif _EQUALS_TYPE in data and _EQUALS in run_steps(read_references(data)).declared:
            edited[name] = run_steps(insert_hooks(data, lambda _: None, at_code=_hook_equals))
    return edited


def _hook_comparison(at: Instruction, *, has_own_rule: bool) -> list[Hook]:
    if at.member is None or at.opcode == _INVOKESPECIAL:  # `super.equals` is only a part of a comparison
        return []
    name, _, descriptor = at.member.signature.partition(b":(")
    descriptor = descriptor.replace(b"Lorg/hamcrest/Matcher;", b"Ljava/lang/Object;")
    parameters, _, result = descriptor.partition(b")")
    is_comparison = at.member.signature == _EQUALS or _COMPARISON.fullmatch(at.member.owner + b"." + name)
    if not is_comparison or parameters not in _MOVES or (has_own_rule and name == b"isEqualTo"):
        return []
    copy, move = _MOVES[parameters]
    if result in {b"V", b"Z"}:
        signature = (b"confirm:(%bZ)Z" if result == b"Z" else b"confirm:(%b)V") % _PAIR
        confirm = Hook(Member(_OWNER, signature), follows=True, setup=move)
    else:  # AssertJ returns its assertion, which must keep its type
        signature = b"confirm:(%bLjava/lang/Object;)V" % _PAIR
        confirm = Hook(Member(_OWNER, signature), _DUP_X2, gets_result=True, setup=move)
    return [Hook(_EXPECT, setup=copy), confirm]


def _hook_equals(at: Instruction) -> list[Hook]:
    if at.method != _EQUALS:
        return []
    return [_ENTER] * (at.offset == 0) + [_LEAVE] * (at.opcode == _IRETURN)
