"""Finds where a variable would end before any step has shown its last assignment."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Sequence

from cluster.java.compile.bytecode import list_targets
from cluster.java.compile.classfile import Pool
from cluster.java.trace.methods import NO_FALL_THROUGH, MethodCode, Segment, Variable
from cluster.java.trace.steps import Steps

_ARRAY_STORES = range(0x4F, 0x57)
_PUTFIELD = 0xB5


def find_scope_ends(
    method: MethodCode, steps: Steps, segments: Sequence[Segment], pool: Pool
) -> set[tuple[int, int]]:
    """Return the pairs of an instruction and its successor between which such a variable ends."""
    scopes = _list_scopes(method, segments)
    unseen: dict[int, set[int]] = defaultdict(set)
    """For each instruction, the slots that may have changed since the last step."""
    ends = set()
    waiting = list(reversed(method.instructions))
    while waiting:
        at = waiting.pop()
        changed = unseen[at] | _find_changed_slots(method, at, scopes[at], pool)
        for successor in _list_successors(method, at) if changed else ():
            kept = changed & scopes[successor].keys()
            if not scopes[at].keys().isdisjoint(changed - kept):
                ends.add((at, successor))
            elif not _has_step(steps, at, successor) and not kept <= unseen[successor]:
                unseen[successor] |= kept
                waiting.append(successor)
    return ends


def _list_scopes(method: MethodCode, segments: Sequence[Segment]) -> dict[int, dict[int, Variable]]:
    """Return the variables of each instruction, by slot."""
    starts = {segment.start: segment.variables for segment in segments}
    scopes = {}
    scope: dict[int, Variable] = {}
    for at in method.instructions:
        if at in starts:
            scope = {method.variables[index].slot: method.variables[index] for index in starts[at]}
        scopes[at] = scope
    return scopes


def _find_changed_slots(method: MethodCode, at: int, scope: dict[int, Variable], pool: Pool) -> set[int]:
    """Return the variable that an instruction assigns, or those whose element or field it may assign."""
    code = method.instructions[at]
    if code[0] in _ARRAY_STORES:
        return {slot for slot, variable in scope.items() if variable.descriptor.startswith("[")}
    if code[0] == _PUTFIELD:
        owner, _signature = pool.members[int.from_bytes(code[1:3])]
        descriptor = f"L{pool.text(pool.classes[owner])};"
        return {slot for slot, variable in scope.items() if variable.descriptor == descriptor}
    stored = method.find_stored_slot(at)
    return set() if stored is None else {stored}


def _list_successors(method: MethodCode, at: int) -> list[int]:
    code = method.instructions[at]
    targets = list_targets(code, at)
    return targets if code[0] in NO_FALL_THROUGH else [*targets, at + len(code)]


def _has_step(steps: Steps, at: int, successor: int) -> bool:
    return successor in steps.sites and (
        successor in steps.loops or steps.lines[successor] != steps.lines[at]
    )
