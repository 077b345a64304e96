"""Decides from the sources whether an empty submission must run, to find the tests that need no code.

The worker replaces a test that does not compile by a stub that fails. Without a submission, that is certain
if the test's own body uses a class that only the solution declares, or a field of such a class.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable

from cluster.source.declarations import find_declared_types
from cluster.source.junit_source import Member, Outline
from cluster.source.lexer import strip_code
from cluster.teaching.scoring.model.assignment import Assignment, Role
from cluster.teaching.scoring.points.java_names import collect_types
from cluster.teaching.scoring.points.responses import UnitResult

_USE = re.compile(r"\bnew\s+([\w$]+)|(?<![\w$.])([\w$]+)\s*\.")
"""A class that is instantiated, or the first part of a dotted name."""

_FIELD_TYPE = re.compile(r"\s*(?:(?:public|protected|private|static|final)\s+)*([\w$]+)")


def may_pass_without_code(
    assignment: Assignment, solution: Collection[str], listed: Iterable[UnitResult] = ()
) -> bool:
    """Return false only if an empty submission certainly fails all tests.

    Args:
        solution: the texts of the solution's sources.
        listed: the tests that JUnit has found, which the sources may not show.
    """
    supplied = [source.text for source in assignment.select(Role.TEST, Role.PROVIDED, Role.FALLBACK)]
    if not assignment.tests:
        return bool(supplied)
    if not solution or assignment.cases or assignment.scheme:
        return True
    missing = collect_types(solution).difference(*map(find_declared_types, supplied))
    outline = Outline(supplied)
    code = {
        member: strip_code(text[member.start : member.end])
        for text, members in zip(supplied, outline.members, strict=True)
        for member in members
        if not member.has_own_members
    }
    types = {member: _FIELD_TYPE.match(code[member]) for member in code if member.parameters is None}
    fields = [member for member, found in types.items() if found and found[1] in missing]

    def fails_to_compile(method: Member) -> bool:
        broken = missing.union(*(field.names for field in fields if field.owner is method.owner))
        return any(broken.intersection(use) for use in _USE.findall(code[method]))

    declared = [(test.test_class, test.method, test.parameters) for test in outline.list_tests()]
    names = {(test_class, method) for test_class, method, _parameters in declared}
    if not declared or any((test.test_class, test.method) not in names for test in listed):
        return True
    return not all(any(map(fails_to_compile, outline.find_methods(*test)[:1])) for test in declared)
