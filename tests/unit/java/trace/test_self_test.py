"""A JDK whose probe has a wrong value refuses traces."""

from __future__ import annotations

import msgspec
import pytest

from cluster.java.trace.self_test import review_probe
from cluster.wire.jobs import JobResult, Verdict
from cluster.wire.traces import ObjectKind, Trace, TraceEvent, TraceFrame, TraceObject, TraceStep

PRIMITIVES = {"i": "-1", "l": "1099511627776", "d": "0.1", "f": "2.5", "c": "'x'", "z": "true"}
OBJECTS = {
    1: TraceObject(ObjectKind.ARRAY, "java.lang.String[]"),
    2: TraceObject(ObjectKind.LIST, "java.util.ArrayList", elements=(3,)),
    3: TraceObject(ObjectKind.STRING, "java.lang.String", "a"),
}


def create_outcome(**changed):
    variables = PRIMITIVES | {"args": 1, "list": 2, "nothing": None} | changed
    frames = (TraceFrame(0, "TraceProbe", "main", "TraceProbe.java", 8, variables),)
    statics = {"TraceProbe": {"level": "-7"}}
    step = TraceStep(TraceEvent.LINE, "", 8, 1, stdout=2, frames=frames, statics=statics, objects=OBJECTS)
    return JobResult(Verdict.OK, trace=msgspec.json.encode(Trace((step,))))


def test_right_values_pass():
    assert review_probe(create_outcome(), 17) is None


@pytest.mark.parametrize(
    "outcome",
    [create_outcome(i="0"), create_outcome(list=None), JobResult(Verdict.RUNTIME_ERROR, "no such field")],
)
def test_wrong_value_or_crash_refuses_the_job_with_a_remedy(outcome):
    refusal = review_probe(outcome, 31)
    assert refusal.verdict is Verdict.INTERNAL_ERROR
    assert refusal.message.startswith("JDK 31 fails the self-test of traces")
    assert refusal.request_fault


def test_probe_without_time_lets_another_worker_try():
    refusal = review_probe(JobResult(Verdict.TIME_LIMIT), 17)
    assert refusal.verdict is Verdict.INTERNAL_ERROR
    assert not refusal.request_fault
