"""Runs traced programs in a real sandbox, and reads their steps."""

from __future__ import annotations

import msgspec

from cluster.api.traces import expand_steps
from cluster.limits import Limits
from cluster.wire.jobs import Input, Options, Program, Source
from cluster.wire.traces import ObjectKind, Trace, Tracing

LIMITS = Limits(wall_s=30.0, cpu_s=5.0)


def wrap(body, members=""):
    """Return a program whose `main` has this body from line 2 on."""
    head = "import java.util.*; public class Main { public static void main(String[] args) throws Exception {"
    return f"{head}\n{body}\n}} {members} }}"


def create_traced(files, *, stdin=b"", limits=LIMITS, options=Options(), unit_tests=None, **tracing):  # noqa: B008 - frozen
    """Return a traced program of one text, or of texts by name."""
    named = {"Main.java": files} if isinstance(files, str) else files
    return Program(
        tuple(Source(name, text) for name, text in named.items()),
        inputs=(Input(stdin=stdin),),
        limits=limits,
        options=msgspec.structs.replace(options, trace=Tracing(**tracing)),
        unit_tests=unit_tests,
    )


def read_trace(outcome):
    assert outcome.trace, outcome
    return msgspec.json.decode(outcome.trace, type=Trace)


def read_states(outcome):
    return list(expand_steps(read_trace(outcome)))


def resolve(state, value):
    """Return a value without cycles as Python text, lists and dictionaries; an opaque object as its type."""
    if not isinstance(value, int):
        return value
    found = state.objects[value]
    match found.kind:
        case ObjectKind.STRING | ObjectKind.VALUE:
            return found.text
        case ObjectKind.ARRAY | ObjectKind.LIST | ObjectKind.SET:
            return [resolve(state, element) for element in found.elements]
        case ObjectKind.MAP:
            return {resolve(state, key): resolve(state, each) for key, each in found.entries}
        case ObjectKind.OBJECT:
            return {name: resolve(state, each) for name, each in found.fields.items()}
    return found.type


def read_variables(state):
    """Return the resolved variables of the innermost frame."""
    return {name: resolve(state, value) for name, value in state.frames[-1].variables.items()}
