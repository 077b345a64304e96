"""The steps of generated programs agree with the path that each program has recorded itself.

`TRACED_PATHS=50` checks more programs, and `JAVA_HOME` with a JDK from 21 on adds record patterns.
"""

from __future__ import annotations

import json
import os

import pytest

from cluster.java.jdk.find import find
from cluster.wire.jobs import Verdict
from cluster.wire.runtimes import feature_release
from cluster.wire.traces import STEPS_MAX, TraceCut
from tests.support.tracing.path_programs import PathProgram
from tests.support.tracing.traced_runs import create_traced, read_trace


@pytest.mark.parametrize("seed", range(int(os.environ.get("TRACED_PATHS", "3"))))
def test_steps_are_on_the_recorded_path_and_show_each_assignment(java, seed):
    program = PathProgram(seed, 30, has_patterns=feature_release(find("").version) >= 21)
    outcome = java.outcome(create_traced(program.source, steps=STEPS_MAX))
    assert outcome.verdict is Verdict.OK, outcome.message
    trace = read_trace(outcome)
    assert set(trace.cut) <= {TraceCut.ELEMENTS, TraceCut.TEXT}
    hits = json.loads(outcome.runs[0].stdout)
    ran = {line for line in program.counted if hits[line]}
    assert len(ran) > 50
    assert len(program.counted - ran) > 20

    frames = [frame for step in trace.steps for frame in step.frames]
    shown = {step.line for step in trace.steps} | {frame.line for frame in frames}
    assert quote(program, shown & program.counted - ran) == ""
    assert quote(program, shown & program.else_lines) == ""
    assert quote(program, program.statements & ran - shown) == ""

    values = {pair for frame in frames for pair in frame.variables.items()}
    unseen = {
        line
        for line, name in program.assignments.items()
        for count in range(1, hits[line] + 1)
        if (name, str(1000 * line + count)) not in values
    }
    unseen |= {line for line, last in program.counters.items() if line in ran and last not in values}
    assert quote(program, unseen) == ""


def quote(program, lines):
    """Return the first of the lines, with those around it."""
    first = min(lines, default=0)
    numbered = enumerate(program.source.split("\n"), 1)
    near = (f"{'>' if at == first else ' '} {text}" for at, text in numbered if abs(at - first) < 8)
    return "\n".join(near) if lines else ""
