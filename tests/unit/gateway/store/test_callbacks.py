"""Callbacks in the job store, on SQLite and on PostgreSQL."""

from __future__ import annotations

import attrs

from cluster.gateway.store.records import (
    CallbackState,
)
from cluster.gateway.store.store import JobStore
from tests.support.store.job_store import add, claim, end_one, ending, job


def test_callback_is_due_after_the_job_and_retried_unless_recorded(
    jobs: JobStore,
) -> None:
    add(jobs, *(attrs.evolve(job(name), callback="http://x/") for name in ("a", "b")))

    def due(hold_s: float = 1000.0) -> list[tuple[str, int]]:
        with jobs.transaction():
            return [(call.job, call.attempt) for call in jobs.claim_callbacks(10, 0.0, hold_s).due]

    assert claim(jobs, 1) == ["a"]
    assert due() == []
    with jobs.transaction():
        end_one(jobs, "a", ending(), 0.0)
    assert (due(0.0), due(), due()) == ([("a", 1)], [("a", 1)], [])
    with jobs.transaction():
        jobs.record_callback("a", CallbackState.PENDING, 0.0, 0.0)
    assert due() == [("a", 2)]
    with jobs.transaction():
        jobs.record_callback("a", CallbackState.DELIVERED, 0.0)
        assert jobs.claim_callbacks(10, 1e12, 1.0).due == []
        found = jobs.find("a", 0.0)
    assert found is not None
    assert found.callback_state is CallbackState.DELIVERED


def test_a_callback_keeps_its_method_and_one_of_an_earlier_release_uses_put(jobs: JobStore) -> None:
    add(jobs, attrs.evolve(job("new"), callback="http://localhost/", callback_method="POST"), job("old"))
    claim(jobs)
    with jobs.transaction():
        jobs.engine.execute(
            "INSERT INTO calls (job, url, state)"
            " SELECT seq, 'http://localhost/', 'pending' FROM jobs WHERE id = 'old'"
        )
        assert all(end_one(jobs, name, ending(), 0.0) for name in ("new", "old"))
        due = jobs.claim_callbacks(9, 0.0, 1.0).due
    assert {call.job: call.method for call in due} == {"new": "POST", "old": "PUT"}
