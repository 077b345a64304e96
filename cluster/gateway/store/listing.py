"""Lists of jobs, the newest first, in pages.

Pagination is by keyset (creation time and sequence number), so that it stays correct while jobs come and go.
One call reads at most `ROWS` rows, because other work waits meanwhile.
"""

from __future__ import annotations

import math
from collections.abc import Sequence

import attrs

from cluster.gateway.store.engine import Execute

ROWS = 500

Cursor = tuple[float, int]
"""The creation time and sequence number of a page's last job."""

START: Cursor = (math.inf, 0)

_PENDING = frozenset({""})


@attrs.frozen
class JobSummary:
    """A job in a list; times are Unix time, and `verdict` is empty while it is pending."""

    id: str
    tenant: str
    label: str
    created: float
    ended: float | None
    verdict: str


@attrs.frozen
class JobFilter:
    """Which jobs to list; None matches all.

    Attributes:
        since, until: bounds of the creation time; `until` is exclusive.
        verdicts: the empty string stands for pending jobs.
    """

    tenant: str | None = None
    label: str | None = None
    since: float = 0.0
    until: float = math.inf
    verdicts: frozenset[str] | None = None

    def matches(self, job: JobSummary) -> bool:
        """Whether a job within the time bounds matches."""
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


def read_page(execute: Execute, wanted: JobFilter, after: Cursor, number: int, expired: float) -> Page:
    """Return up to `number` jobs after a cursor, without those that ended by the time `expired`.

    A short or empty page need not be the last.
    """
    created, seq = after
    conditions = ["created >= ?", "created < ?", "(created, seq) < (?, ?)"]
    values: list[object] = [wanted.since, wanted.until, created, seq]
    # Only indexed conditions, so that the query reads no more than `ROWS` rows.
    if wanted.verdicts == _PENDING and not wanted.label:
        conditions.append("ended IS NULL AND deleted = 0")  # matches the partial indexes
    if wanted.label:
        conditions.append("label = ? AND label <> ''")  # matches the partial index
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
        gone = deleted or (job.ended is not None and job.ended <= expired)
        if not gone and wanted.matches(job):
            found.append(job)
        if len(found) >= number or seen >= ROWS:
            return Page(found, (job.created, seq))
    return Page(found, None)
