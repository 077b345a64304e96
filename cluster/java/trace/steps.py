"""Decides where the steps of a method are, and which line each of them has.

A class file's line table gives an instruction without a line of its own that of the instruction before it.
Where branches join, that is the line of the last branch, whichever has run.
"""

from __future__ import annotations

from collections.abc import Iterator
from itertools import accumulate, pairwise

import attrs

from cluster.java.compile.bytecode import list_targets
from cluster.java.trace.methods import (
    GOTOS,
    INVOKEDYNAMIC,
    INVOKES,
    NO_FALL_THROUGH,
    SWITCHES,
    MethodCode,
    Segment,
    list_value_offsets,
)

_BOOLEAN_VALUE = (b"\x04", b"\xa7\x00\x04", b"\x03")
"""`iconst_1`, `goto` and `iconst_0`: they turn the jumps of a condition into a value."""


@attrs.frozen
class Steps:
    """The places at which a method may have a step.

    Attributes:
        sites: the offsets at which execution may arrive from another line or another method.
        loops: the sites at which the loops start that never leave their line.
        resumptions: the calls whose next instruction is no site, so that the step follows the call itself.
    """

    lines: dict[int, int]
    sites: set[int]
    loops: set[int]
    resumptions: set[int]


def find_steps(method: MethodCode) -> Steps:
    jumps = [(at, target) for at, code in method.instructions.items() for target in list_targets(code, at)]
    loop_starts = {target for at, target in jumps if target <= at}
    targets = {target for _at, target in jumps}
    silent = {*_find_generated_jumps(method, targets), *_find_boolean_values(method)} - loop_starts
    operands = set(_find_operands(method, targets - loop_starts - silent))
    operands.update(_find_pattern_tests(method))
    lines = _assign_lines(method, jumps, silent, operands)
    calls = {at + len(code): at for at, code in method.instructions.items() if code[0] in INVOKES}
    sites = {0, *dict(method.lines), *targets, *calls, *(handler.at for handler in method.handlers)}
    sites.update(at for before, at in pairwise(lines) if lines[before] != lines[at])
    sites -= silent | operands
    for handler in method.handlers:
        # javac lets the handlers of `finally` and `synchronized` cover their own start. A stack overflow in
        # a hook there would be an endless loop.
        if handler.start <= handler.at < handler.end:
            sites.difference_update(range(handler.at, handler.end))
            sites.add(handler.end)
    resumptions = {at for following, at in calls.items() if following in silent}
    return Steps(lines, sites & lines.keys(), _find_single_line_loops(lines, jumps), resumptions)


def _find_generated_jumps(method: MethodCode, targets: set[int]) -> Iterator[int]:
    """Yield the instructions that only lead elsewhere, and are no `break` or `continue` of the source."""
    handlers = {handler.at for handler in method.handlers}
    own_lines = dict(method.lines)
    offsets = list(method.instructions)
    for index, (before, at) in enumerate(pairwise(offsets), 1):
        code = method.instructions[at]
        line = method.find_line(at)
        if code[0] in GOTOS:
            end = at + len(code)
            ends_branches = at in targets and line <= method.find_line(before)
            skips_handlers = end in handlers and line >= method.find_line(end)
            if ends_branches or skips_handlers:
                yield at
        elif at in targets and at not in own_lines and _restarts_switch(method, offsets[index : index + 3]):
            yield at


def _restarts_switch(method: MethodCode, offsets: list[int]) -> bool:
    """Return whether the instructions set a variable of javac's and jump back, to try the next pattern."""
    match offsets:
        case [_constant, store, jump] if method.instructions[jump][0] in GOTOS:
            slot = method.find_stored_slot(store)
            is_named = any(each.slot == slot and each.start <= jump < each.end for each in method.variables)
            return (
                slot is not None and not is_named and list_targets(method.instructions[jump], jump)[0] < jump
            )
    return False


def _find_boolean_values(method: MethodCode) -> Iterator[int]:
    """Yield the constants in which a condition ends; `? 1 : 0` on a line of its own has that line."""
    own_lines = dict(method.lines)
    for at in method.instructions:
        found = tuple(method.instructions.get(at + distance) for distance in (0, 1, 4))
        if found == _BOOLEAN_VALUE and own_lines.keys().isdisjoint((at, at + 4)):
            yield at
            yield at + 4


def _find_operands(method: MethodCode, targets: set[int]) -> Iterator[int]:
    """Yield the targets at which a further operand of `&&` or `||` starts; javac gives it no line.

    A statement on the line of the last operand has none either, but it calls a method, or leaves.
    """
    own_lines = dict(method.lines)
    start = None
    follows_branch = False
    for at, code in method.instructions.items():
        leaves = code[0] in INVOKES or code[0] in NO_FALL_THROUGH
        is_branch = not leaves and bool(list_targets(code, at))
        if follows_branch and at in targets and at not in own_lines:
            start = at
        if start is not None and (is_branch or at in own_lines):
            yield start
        if leaves or is_branch or at in own_lines:
            start = None
        follows_branch = is_branch


def _find_pattern_tests(method: MethodCode) -> Iterator[int]:
    """Yield the cases of a switch on patterns that start without a line, as a record pattern may."""
    own_lines = dict(method.lines)
    for (_before, selector), (at, code) in pairwise(method.instructions.items()):
        if selector[0] == INVOKEDYNAMIC and code[0] in SWITCHES:
            yield from (target for target in list_targets(code, at) if target not in own_lines)


def _assign_lines(
    method: MethodCode, jumps: list[tuple[int, int]], silent: set[int], operands: set[int]
) -> dict[int, int]:
    """Return each instruction's line. Where the branches of a value join, it is the line that chose one."""
    first_sources = {target: at for at, target in reversed(jumps) if at < target}
    branches = {at for at, _target in jumps}
    joins = {target for at, target in jumps if at < target and method.instructions[at][0] in GOTOS}
    joins = joins & list_value_offsets(method) | operands
    own_lines = dict(method.lines)
    lines: dict[int, int] = {}
    dominators: list[int] = []
    """The jumps that each path to the current instruction has passed."""
    line = previous = method.find_line(0)
    for at in method.instructions:
        while dominators and dominators[-1] > first_sources.get(at, at):
            dominators.pop()
        if at in joins and dominators:
            line = _choose_join_line(own_lines.get(at), choice_line=lines[dominators[-1]], last_line=line)
        elif at in own_lines:
            line = own_lines[at]
        elif at in first_sources and at not in silent:
            line = method.find_line(at)
        lines[at] = previous = previous if at in silent else line
        if at in branches:
            dominators.append(at)
    return lines


def _choose_join_line(own_line: int | None, *, choice_line: int, last_line: int) -> int:
    """Return the line at which branches join, which is never one in their midst.

    If the last branch is a `switch` on an enum, javac gives the code after it the line of that `switch`.
    """
    if own_line is None or choice_line < own_line < last_line:
        return choice_line
    return own_line


def _find_single_line_loops(lines: dict[int, int], jumps: list[tuple[int, int]]) -> set[int]:
    counts = accumulate((before != line for before, line in pairwise(lines.values())), initial=0)
    changes = dict(zip(lines, counts, strict=True))
    return {target for at, target in jumps if target <= at and changes[target] == changes[at]}


def list_segments(method: MethodCode, steps: Steps, body_start: int) -> list[Segment]:
    """Divide a method's code wherever the line or the variables change, and at `body_start`."""
    lines = steps.lines
    bounds = {0, body_start, *(at for before, at in pairwise(lines) if lines[before] != lines[at])}
    bounds.update(bound for variable in method.variables for bound in (variable.start, variable.end))
    return [
        Segment(
            start,
            lines[start],
            tuple(index for index, each in enumerate(method.variables) if each.start <= start < each.end),
        )
        for start in sorted(bounds & lines.keys())
    ]
