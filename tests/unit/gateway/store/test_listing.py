"""Pages of jobs, on SQLite and on PostgreSQL."""

from __future__ import annotations

from unittest.mock import patch

import attrs
import pytest

from cluster.gateway.store import listing
from cluster.gateway.store.listing import START, Cursor, JobFilter, Page
from cluster.gateway.store.store import JobStore
from tests.support.store.job_store import add, claim, end_one, ending, job


@patch.object(listing, "ROWS", 4)
def test_pages_end_after_the_row_limit(jobs: JobStore) -> None:
    """A page behind which there may be more says so, even if nothing was found so far."""
    for number in range(10):
        labelled = attrs.evolve(job(f"j{number}", "ab"[number % 2]), label="x" if number == 3 else "")
        add(jobs, attrs.evolve(labelled, created=float(number // 2)))
    found: list[list[str]] = []
    mark: Cursor | None = START
    while mark is not None:
        with jobs.transaction():
            page = jobs.list_page(JobFilter(tenant="b", until=4.0), mark, 3, 0.0)
        found.append([one.id for one in page.jobs])
        mark = page.next
    assert found == [["j7", "j5", "j3"], ["j1"]]
    with jobs.transaction():
        assert jobs.list_page(JobFilter(verdicts=frozenset({"ok"})), START, 3, 0.0) == Page([], (3.0, 7))
        assert [one.id for one in jobs.list_page(JobFilter(label="x"), START, 3, 0.0).jobs] == ["j3"]
        assert jobs.list_page(JobFilter("a", "x"), START, 3, 0.0) == Page([], None)


@patch.object(listing, "ROWS", 4)
@pytest.mark.parametrize(("tenant", "index"), [(None, "jobs_by_backlog"), ("a", "pending_jobs_by_owner")])
def test_a_list_of_pending_jobs_reads_no_ended_ones(jobs: JobStore, tenant: str | None, index: str) -> None:
    add(jobs, *(job(f"j{number}", "a") for number in range(10)))
    names = claim(jobs, 10)

    def execute(query, values):
        if not jobs.engine.is_shared:  # PostgreSQL's plan depends on the size of the table
            assert index in str(jobs.engine.execute(f"EXPLAIN QUERY PLAN {query}", values).fetchall())
        return jobs.engine.execute(query, values)

    with jobs.transaction():
        assert all(end_one(jobs, name, ending(), 0.0) for name in names[1:])
        page = listing.read_page(execute, JobFilter(tenant, verdicts=frozenset({""})), START, 3, -1.0)
    assert ([one.id for one in page.jobs], page.next) == (["j0"], None)
