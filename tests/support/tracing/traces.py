"""Builds traces for tests of their display."""

from __future__ import annotations

from cluster.api.schemas import ProgramResult, RunResult
from cluster.wire.jobs import Verdict
from cluster.wire.traces import ObjectKind, Trace, TraceEvent, TraceFrame, TraceObject, TraceStep


def build_step(line, variables=None, *, event="line", method="main", depth=1, **fields) -> TraceStep:
    """Return a step in Main.java, with the variables of its innermost frame."""
    frame = TraceFrame(depth - 1, "Main", method, "Main.java", line, variables or {})
    return TraceStep(TraceEvent(event), "Main.java", line, depth, frames=(frame,), **fields)


def build_result(*steps: TraceStep, stdout: str = "", **fields) -> ProgramResult:
    run = RunResult(verdict=Verdict.OK, stdout=stdout)
    return ProgramResult(job="j", verdict=Verdict.OK, runs=(run,), trace=Trace(steps, **fields))


def build_array(*elements: object, kind: str = "array", omitted: int = 0) -> TraceObject:
    return TraceObject(ObjectKind(kind), "int[]", elements=tuple(map(str, elements)), omitted=omitted)


def build_node(**fields) -> TraceObject:
    return TraceObject(ObjectKind.OBJECT, "lists.Node", fields=fields)


def build_string(text: str) -> TraceObject:
    return TraceObject(ObjectKind.STRING, "java.lang.String", text=text)
