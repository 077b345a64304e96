"""Lists of jobs, the newest first, in pages.

A page ends at a job's time and number, and the next one begins behind them, so that it is right whatever jobs
have come or gone meanwhile. One call looks at `ROWS` jobs at most, as the other work of the database waits.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from typing import Any

import attrs

ROWS = 500

Cursor = tuple[float, int]
"""Where a page ends: when its last job was sent, and its number."""

START: Cursor = (math.inf, 0)


@attrs.frozen
class JobSummary:
    """A job in a list; the times are seconds since 1970, and `verdict` is empty while it is pending."""

    id: str
    tenant: str
    label: str
    created: float
    ended: float | None
    verdict: str


@attrs.frozen
class JobFilter:
    """The jobs that a client wants listed.

    Attributes:
        tenant, label: their owner and their label; None for those of all.
        since, until: when they were sent, in seconds since 1970; not at `until` itself.
        verdicts: how they ended, the empty text for those that have not; None for all.
    """

    tenant: str | None = None
    label: str | None = None
    since: float = 0.0
    until: float = math.inf
    verdicts: frozenset[str] | None = None

    def has(self, job: JobSummary) -> bool:
        """Whether a job of this time is wanted."""
        return (
            (self.tenant is None or job.tenant == self.tenant)
            and (self.label is None or job.label == self.label)
            and (self.verdicts is None or job.verdict in self.verdicts)
        )


@attrs.frozen
class Page:
    """Some jobs, and where the next page begins; None after the last job."""

    jobs: Sequence[JobSummary]
    next: Cursor | None


def page_of(
    execute: Callable[[str, Sequence[object]], Any],
    wanted: JobFilter,
    after: Cursor,
    number: int,
    over: float,
) -> Page:
    """Return up to `number` jobs behind a mark; fewer, or none, do not mean that there are no more.

    Args:
        execute: executes a statement.
        wanted: which jobs.
        after: where the page before ended, or `START`.
        number: how many jobs at most.
        over: jobs that ended until then are gone.
    """
    created, seq = after
    conditions = ["created >= ?", "created < ?", "(created, seq) < (?, ?)"]
    values: list[object] = [wanted.since, wanted.until, created, seq]
    # The statement has only conditions that an index answers, so that it reads no more than `ROWS` rows.
    if wanted.label:
        conditions.append("label = ? AND label <> ''")  # the index has no others
        values.append(wanted.label)
    elif wanted.tenant is not None:
        conditions.append("tenant = ?")
        values.append(wanted.tenant)
    rows = execute(
        "SELECT id, tenant, label, created, ended, coalesce(verdict, ''), deleted, seq FROM jobs"  # noqa: S608
        f" WHERE {' AND '.join(conditions)} ORDER BY created DESC, seq DESC LIMIT ?",  # (constant names)
        (*values, ROWS),
    )
    found: list[JobSummary] = []
    for seen, (*row, deleted, seq) in enumerate(rows, 1):
        job = JobSummary(*row)
        gone = deleted or (job.ended is not None and job.ended <= over)
        if not gone and wanted.has(job):
            found.append(job)
        if len(found) >= number or seen >= ROWS:
            return Page(found, (job.created, seq))
    return Page(found, None)
