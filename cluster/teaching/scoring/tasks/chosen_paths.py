"""Finds the tests that open a path which a submission can choose, such as that of their expected values.

At run time, `SecretFiles.java` recognises only a whole path that the submission returns. This search follows
all that comes from the students' classes through variables, callbacks and helper methods.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator
from typing import NamedTuple

from cluster.formatting import abbreviate
from cluster.source.declarations import read_declarations
from cluster.source.lexer import blank_tokens
from cluster.source.members import parse_members
from cluster.source.tested_files import READING
from cluster.teaching.scoring.model import doubt_codes as codes
from cluster.teaching.scoring.model.doubts import Answer, Doubt, confirm
from cluster.teaching.scoring.points.helper_classes import select_students_code
from cluster.teaching.scoring.points.java_names import collect_types
from cluster.teaching.scoring.points.rubric import Rubric
from cluster.teaching.scoring.points.weak_tests import ARGUMENTS
from cluster.teaching.scoring.tasks.data_access import list_paths
from cluster.teaching.scoring.tasks.data_names import DataNames
from cluster.teaching.scoring.tasks.visible_part import read_solution

_CALL = re.compile(rf"(\.\s*+)?(?:\b([A-Z]\w*+)\s*+\.\s*+)?\b(\w++)\s*+(?=({ARGUMENTS}))")
"""Matches a call: the dot after an object, or else its class, then its name and its arguments."""
_ARGUMENT = re.compile(rf"(?>[^(),]++|{ARGUMENTS})++")
_VALUE = re.compile(
    rf"(?<![\w.])(?>new\s++)?+(\w++)(?!\.class|[\s<>\[\]]++\w)(?=((?>[\w\s.]++|{ARGUMENTS}|\(.*+)*+))",
    re.DOTALL,
)
"""Matches the name with which an expression begins, and the rest of it. A declared type is no expression."""
_HEADER = re.compile(rf"\b(?:for|if|while|try)\s*+{ARGUMENTS}")
_TARGET = re.compile(r"\bfor\s*+\([^:]*?(\w++)\s*+:|\b(\w++)\s*+(?:\[[^\]]*+\]\s*+|\+)?=(?!=)")
_LAMBDA = re.compile(r"(?:\b\w++|\([\w\s,]*+\))\s*+->")
_CONTAINER = re.compile(r"\b(\w++)\s*+=\s*+new\s++\w++<[^()]*+\(\)")
_FILLED = re.compile(r"\b(\w++)(?!\s*+\.(?!add|put|set))")
_RECEIVER = -1
"""Stands for `this` among the positions of a method's parameters."""


class _Member(NamedTuple):
    """A method or a field. `is_lent`: a submission may have created the object that has this method."""

    name: str
    parameters: list[str]
    statements: list[str]
    is_lent: bool


def doubt_chosen_paths(rubric: Rubric) -> Iterator[Doubt]:
    """Yield a doubt if a submission can make the tests open a secret file in place of its own."""
    assignment = rubric.assignment
    if not (secret := list_paths(file for file in assignment.data if file.is_secret)):
        return
    own = collect_types(select_students_code(assignment, read_solution(assignment)))
    if names := abbreviate(
        find_chosen_paths(DataNames(assignment).test_code, own | rubric.policy.simple_names)
    ):
        cause = f"the tests open a path from the submission (in {names}), which could be {abbreviate(secret)}"
        keep = confirm(f"path in {names}", "A submission can't choose that path, or returns the whole path")
        change = Answer("Let the test choose the path, and pass it to the submission")
        yield Doubt(cause, (change, keep), code=codes.EXPOSED_DATA)


def find_chosen_paths(sources: Collection[str], submitted: Collection[str]) -> list[str]:
    """Return the members of the tests' code that open such a path, given the students' classes."""
    members = [member for text in sources for member in _read_members(text)]
    flow = _Flow("\n".join(map(blank_tokens, sources)), members, submitted)
    size = -1
    while size < (size := len(flow.shared) + len(flow.parameters)):
        for member in members:
            flow.follow(member)
    return sorted(flow.openers)


def _read_members(text: str) -> Iterator[_Member]:
    is_test = read_declarations(text).imports_junit
    for member in parse_members(text).members:
        if member.owner and not member.has_own_members:
            code = re.sub(rf"@\w++\s*+(?:{ARGUMENTS})?", "", blank_tokens(text[member.start : member.end]))
            head, _, body = code.partition("{") if member.parameters is not None else ("", "", code)
            parameters = re.findall(r"(\w++)\s*+[,)]", re.sub(r"<[^()>]*+>", "", head))
            statements = re.split(r"[;{}]", _HEADER.sub(r"\g<0>;", body))
            is_lent = not is_test and "static" not in head.split()
            yield _Member((member.names or member.owner.names)[0], parameters, statements, is_lent)


class _Flow:
    """The classes, fields and methods (`shared`) and the `parameters` whose values a submission chooses."""

    def __init__(self, code: str, members: Iterable[_Member], submitted: Collection[str]) -> None:
        self.shared = set(submitted)
        self.parameters: set[tuple[str, int]] = set()
        self.openers: set[str] = set()
        self._members = {member.name for member in members}
        self._containers = set(_CONTAINER.findall(code))
        self._paths = {"File", "Path", "Paths", *re.findall(r"\b(?:File|Path)\s++(\w++)", code)}

    def follow(self, member: _Member) -> None:
        """Pass the chosen values through the statements of a member."""
        positions = enumerate(member.parameters)
        chosen = self.shared | {name for at, name in positions if (member.name, at) in self.parameters}
        if member.is_lent and (member.name, _RECEIVER) in self.parameters:
            chosen.update(re.findall(r"\b[a-z]\w*+(?!\()", " ".join(member.statements)))
        for statement in member.statements:
            if not (values := _list_values(statement, chosen)):
                continue
            added = self._containers.intersection(_FILLED.findall(statement))
            if (target := _TARGET.search(statement)) and _list_values(statement[target.end() :], chosen):
                added.add(target[1] or target[2])
            if statement.split()[0] == "return":
                self.shared.add(member.name)
            for value in values:
                added.update(re.findall(r"\w+", " ".join(_LAMBDA.findall(value))))
                self.parameters.update((name, 0) for name in re.findall(r"::\s*+(\w++)", value))
                called = re.findall(r"\w+", re.sub(ARGUMENTS, " ", value))
                self.parameters.update((name, _RECEIVER) for name in called)
            chosen |= added
            self.shared |= added & self._members
            if [call for call in _CALL.finditer(statement) if self._pass_arguments(call, chosen)]:
                self.openers.add(member.name)

    def _pass_arguments(self, call: re.Match[str], chosen: set[str]) -> bool:
        """Return whether the call opens a chosen argument as a file."""
        dot, owner, name, arguments = call.groups("")
        parts = _ARGUMENT.findall(arguments[1:-1])
        positions = [at for at, part in enumerate(parts) if _list_values(part, chosen)]
        if not dot and owner not in chosen:
            self.parameters.update((name, at) for at in positions)
        is_text = name == "Scanner" and self._paths.isdisjoint(re.findall(r"\w+", arguments))
        return bool(positions and not is_text and READING.fullmatch(f"{owner}.{name}"))


def _list_values(code: str, names: Collection[str]) -> list[str]:
    """Return the rest of each expression that begins with one of the names."""
    return [rest for name, rest in _VALUE.findall(code) if name in names]
