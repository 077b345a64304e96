"""The worker's part in the proofs of endless loops (docs/internals/endless-loops.md).

The compiler adds the checks, and the launcher makes the proofs. The worker tells the launcher that a program
has checks, allows for their time, and turns a proof into a verdict.
"""

from __future__ import annotations

import signal
from collections.abc import Mapping

import msgspec

from cluster.java.compile.references import LOOP_WATCH
from cluster.java.vm.thread_dump import STACK_MAX
from cluster.limits import Limits
from cluster.wire.endless_loops import LOOP_DETAIL
from cluster.wire.jobs import Run, Verdict

LOOPS_ORDER = b"l"
"""Order to a waiting launcher, right before its program: that program has checks."""

ALLOWANCE_S = 0.1
"""Seconds that a program with checks gets beyond each time limit.

The checks themselves take a few milliseconds. When they switch off, the JIT compilers may repeat some work.
"""

_EXPLANATION_MAX = 1000


def has_loop_checks(classes: Mapping[str, bytes]) -> bool:
    """Return whether the compiler has added checks to these classes.

    A source can name the checks' class only by declaring it. Such a program gets no access to the real class.
    """
    return LOOP_WATCH.decode() not in classes and any(LOOP_WATCH in data for data in classes.values())


def extend_times(limits: Limits, seconds: float) -> Limits:
    """Return limits with so much more CPU time and wall time."""
    return msgspec.structs.replace(limits, cpu_s=limits.cpu_s + seconds, wall_s=limits.wall_s + seconds)


def judge_proof(proof: bytes) -> Run:
    """Return the verdict for a launcher's proof, which is a line of explanation and a stack.

    A program that forges a proof only fails itself, so the text is merely bounded.
    """
    explanation, _newline, stack = proof.partition(b"\n")
    return Run(
        Verdict.TIME_LIMIT,
        LOOP_DETAIL,
        explanation.decode(errors="replace")[:_EXPLANATION_MAX],
        signal=signal.SIGKILL,
        stack=stack[:STACK_MAX].decode(errors="ignore"),
    )
