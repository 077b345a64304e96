"""The outbox of callbacks (webhooks).

A claimed callback becomes due again unless its attempt is recorded. So a gateway retries those that were in
flight when it, or another one with the same database, crashed.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence

import attrs

from cluster.gateway.store.engine import Execute
from cluster.gateway.store.records import CallbackState, NewJob
from cluster.gateway.store.statements import Rows


@attrs.frozen
class CallbackAttempt:
    """One delivery attempt, counted from 1; `size` is the job's bytes."""

    job: str
    url: str
    method: str
    attempt: int
    size: int


@attrs.frozen
class DueCallbacks:
    """The callbacks that are due, and the seconds until the next one, if there is one."""

    due: Sequence[CallbackAttempt]
    next_s: float | None


def add(execute: Execute, jobs: Sequence[NewJob]) -> None:
    state = CallbackState.PENDING.value
    values = [(job.id, job.callback, job.callback_method, state) for job in jobs if job.callback]
    execute(
        "INSERT INTO calls (job, url, method, state)"
        " SELECT (SELECT seq FROM jobs WHERE id = given.job), url, method, state FROM given",
        Rows("job TEXT, url TEXT, method TEXT, state TEXT", values),
    )


def schedule(execute: Execute, due_by_seq: Mapping[int, float]) -> None:
    """Set the times of some callbacks' next attempts."""
    for seq, due in due_by_seq.items():
        execute("UPDATE calls SET due = ? WHERE job = ?", (due, seq))


def claim(execute: Execute, number: int, now: float, hold_s: float) -> DueCallbacks:
    """Return up to `number` callbacks that are due; they are due again in `hold_s`."""
    rows = execute(
        "SELECT seq, id, url, method, tries, size FROM calls JOIN jobs ON seq = job"
        " WHERE due <= ? ORDER BY due LIMIT ?",
        (now, number),
    ).fetchall()
    schedule(execute, {seq: now + hold_s for seq, *_rest in rows})
    later = execute("SELECT min(due) FROM calls WHERE due IS NOT NULL", ()).fetchone()[0]
    next_s = None if later is None else max(0.0, later - now)
    return DueCallbacks(
        [CallbackAttempt(job, url, method, made + 1, size) for _seq, job, url, method, made, size in rows],
        next_s,
    )


def record(execute: Execute, job: str, state: CallbackState, due: float | None) -> None:
    """Record an attempt, and when to retry, if at all."""
    execute(
        "UPDATE calls SET state = ?, due = ?, tries = tries + 1"
        " WHERE job = (SELECT seq FROM jobs WHERE id = ?)",
        (state.value, due, job),
    )
