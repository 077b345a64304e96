"""Compares a trace with the steps of `JdiTracer.java`, a debugger on the unchanged classes.

Two steps are equal if they have the same frames, lines, variables, static fields and graph of objects. Of the
JDK's objects that the debugger does not read, such as views and `BigInteger`, only type and identity count.
It reads neither the causes of exceptions nor the names of captured variables.
"""

from __future__ import annotations

import codecs
import re
import subprocess
from bisect import bisect_left
from itertools import pairwise
from pathlib import Path

import attrs
import msgspec

from cluster.api.traces import expand_steps
from cluster.java.jdk.compilation import QUICK
from cluster.java.jdk.find import find
from cluster.wire.traces import ObjectKind, TraceFrame, TraceObject, Value

_IDENTITY_HASH = re.compile(r"(?<=[\w;]@)[0-9a-f]{5,8}\b")
_TIMEOUT_S = 600
_SOURCE_NAMES = {
    r".* \(lambda\)|.*\$\$Lambda.*": "lambda",
    r".* \(anonymous\)|(?!java\.).*\$\d+": "anonymous",
    r"java\.util\.\w+\$(Node|Entry)": "java.util.Map.Entry",
    r"java\.util\.(Arrays\$ArrayList|ImmutableCollections\$List(N|12))": "java.util.List",
    r"java\.util\.(\w+\$.*|Collection|Iterator|ListIterator|Map|(Navigable|Regular)?(Enum)?Set)": "view",
}
"""Patterns for the debugger's and the trace's names of classes that no source names."""


class JdiState(msgspec.Struct):
    frames: tuple[TraceFrame, ...]
    statics: dict[str, dict[str, Value]]
    objects: dict[int, TraceObject]


class Debugger:
    """The compiled `JdiTracer`. A program is a folder with sources and the file `stdin`."""

    def __init__(self, directory: Path, port: int = 0):
        jdk = find("")
        source = Path(__file__).with_name("JdiTracer.java")
        subprocess.run([jdk.javac, *(f"-J{flag}" for flag in QUICK), "-d", directory, source], check=True)
        self._command = [jdk.java, *QUICK, "-cp", directory, "JdiTracer"]
        self._port = port

    def compile(self, folders):
        subprocess.run([*self._command, "compile", *folders], check=True)

    def trace(self, folder, main_class, steps):
        command = [*self._command, "trace", folder, main_class, str(steps), str(self._port)]
        output = subprocess.run(command, stdout=subprocess.PIPE, check=True, timeout=_TIMEOUT_S).stdout
        return [msgspec.json.decode(line, type=JdiState) for line in output.splitlines()]


@attrs.frozen
class Comparison:
    """The debugger's steps, by what the trace has for them.

    Attributes:
        missing: the places of those for which it has no step.
        different: pairs of the debugger's state and the trace's at the same place.
    """

    equal: int
    missing: list
    different: list


def compare(trace, reference):
    """Align the debugger's steps with those of a trace, which also has steps for returns and exceptions."""
    objects = (found for state in reference for found in state.objects.values())
    unread = {_normalize_type(found.type) for found in objects if found.kind is ObjectKind.OPAQUE}
    expected = [_Normalizer(state, unread, is_escaped=False).normalize() for state in reference]
    actual = [_Normalizer(state, unread, is_escaped=True).normalize() for state in expand_steps(trace)]
    pairs = _align(expected, actual)
    missing = []
    different = []
    for (start, other_start), (end, other_end) in pairwise([(-1, -1), *pairs, (len(expected), len(actual))]):
        by_place = {state[0]: state for state in reversed(actual[other_start + 1 : other_end])}
        for state in expected[start + 1 : end]:
            if state[0] in by_place:
                different.append((state, by_place[state[0]]))
            else:
                missing.append(state[0])
    return Comparison(len(pairs), missing, different)


def _align(expected, actual):
    """Return the pairs of indices of a longest common subsequence (Hunt and Szymanski)."""
    positions = {}
    for index, state in enumerate(actual):
        positions.setdefault(state, []).append(index)
    ends = []
    chains = [None]
    for index, state in enumerate(expected):
        for position in reversed(positions.get(state, ())):
            length = bisect_left(ends, position)
            ends[length : length + 1] = [position]
            chains[length + 1 : length + 2] = [((index, position), chains[length])]
    pairs = []
    chain = chains[-1]
    while chain:
        pair, chain = chain
        pairs.append(pair)
    return pairs[::-1]


class _Normalizer:
    """Numbers the objects of a state in the order of a walk, and removes the differences of notation."""

    def __init__(self, state, unread, *, is_escaped):
        self._state = state
        self._unread = unread
        self._is_escaped = is_escaped
        self._numbers = {}
        self._reached = []

    def normalize(self):
        frames = self._state.frames
        place = tuple(
            (
                each.level,
                _normalize_type(each.class_name),
                each.method,
                each.file.rpartition("/")[2],
                each.line,
            )
            for each in frames
        )
        variables = tuple(self._normalize_fields(frame.variables) for frame in frames)
        owners = {_normalize_type(name): fields for name, fields in self._state.statics.items() if fields}
        statics = tuple((name, self._normalize_fields(owners[name])) for name in sorted(owners))
        objects = tuple(self._normalize_object(self._state.objects.get(number)) for number in self._reached)
        return place, variables, statics, objects

    def _normalize_object(self, found):
        if found is None:
            return "cut"
        name = _normalize_type(found.type)
        if name in self._unread:
            return name
        # The JVM computes the message of a `NullPointerException` on demand.
        text = None if name == "java.lang.NullPointerException" else found.text
        if text is not None:
            is_character = name == "java.lang.Character"
            text = self._normalize_value(text) if is_character else _IDENTITY_HASH.sub("", text)
        elements = tuple(map(self._normalize_value, found.elements))
        entries = tuple(tuple(map(self._normalize_value, entry)) for entry in found.entries)
        fields = {key: value for key, value in found.fields.items() if key != "cause"}
        if name == "lambda" and self._is_escaped:
            fields = {f"arg${number}": value for number, value in enumerate(fields.values(), 1)}
        return (
            name,
            found.kind.value,
            text,
            self._normalize_fields(fields),
            elements,
            entries,
            found.omitted,
        )

    def _normalize_fields(self, fields):
        named = {
            re.sub(r"^val\$|(?<=^this)\$\d+$|^.*\.(?=this$)", "", name): each for name, each in fields.items()
        }
        named = {name.replace("$", "."): value for name, value in named.items()}
        return tuple((name, self._normalize_value(named[name])) for name in sorted(named))

    def _normalize_value(self, value):
        if isinstance(value, int):
            if value not in self._numbers:
                self._numbers[value] = len(self._numbers)
                self._reached.append(value)
            return self._numbers[value]
        if self._is_escaped and value is not None and value.startswith("'\\"):
            return codecs.decode(value, "unicode_escape")
        return value


def _normalize_type(name):
    matches = (common for pattern, common in _SOURCE_NAMES.items() if re.fullmatch(pattern, name))
    return next(matches, re.sub(r".*\$\d+", "", name).replace("$", "."))
