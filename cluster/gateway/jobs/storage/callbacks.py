"""The call-backs that a database still has to have told.

A call-back that is taken is due again after a while, unless its end was noted before. So one that was under
way when its gateway died is tried again, by this gateway or by another one with the same database.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any

import attrs

from cluster.gateway.jobs.storage.records import CallbackState

Execute = Callable[[str, Sequence[object]], Any]
"""Executes a statement."""


@attrs.frozen
class CallbackAttempt:
    """One try of a call-back.

    Attributes:
        job: the id of the job whose end is told.
        tries: how many there are with this one.
        size: bytes of the job.
    """

    job: str
    url: str
    attempt: int
    size: int


@attrs.frozen
class DueCallbacks:
    """Call-backs that are due, and in how many seconds the next one is; None: there is none."""

    due: Sequence[CallbackAttempt]
    next_s: float | None


def add(execute: Execute, seq: int, url: str) -> None:
    """Add the call-back of a new job."""
    execute("INSERT INTO calls (job, url, state) VALUES (?, ?, ?)", (seq, url, CallbackState.PENDING.value))


def state_of(execute: Execute, seq: int) -> CallbackState | None:
    """Return how far the call-back of a job is."""
    found = execute("SELECT state FROM calls WHERE job = ?", (seq,)).fetchone()
    return None if found is None else CallbackState(found[0])


def claim(execute: Execute, number: int, now: float, hold_s: float) -> DueCallbacks:
    """Return up to `number` call-backs that are due; they are due again in `hold_s`."""
    rows = execute(
        "SELECT seq, id, url, tries, size FROM calls JOIN jobs ON seq = job"
        " WHERE due <= ? ORDER BY due LIMIT ?",
        (now, number),
    ).fetchall()
    for seq, *_rest in rows:
        execute("UPDATE calls SET due = ? WHERE job = ?", (now + hold_s, seq))
    later = execute("SELECT min(due) FROM calls WHERE due IS NOT NULL", ()).fetchone()[0]
    next_s = None if later is None else max(0.0, later - now)
    return DueCallbacks(
        [CallbackAttempt(job, url, tries + 1, size) for _seq, job, url, tries, size in rows], next_s
    )


def note(execute: Execute, job: str, state: CallbackState, due: float | None) -> None:
    """Set how far a job's call-back is after one more try, and when it is tried again, if at all."""
    execute(
        "UPDATE calls SET state = ?, due = ?, tries = tries + 1"
        " WHERE job = (SELECT seq FROM jobs WHERE id = ?)",
        (state.value, due, job),
    )
