"""Pages of a tenant's own submissions, the newest first, as Judge0's `GET /submissions` has them."""

from __future__ import annotations

from typing import Any

from cluster.gateway.compat.judge0.attributes import Given
from cluster.gateway.jobs.batches import JobBatches
from cluster.gateway.problems import BadRequest
from cluster.gateway.store.listing import START, JobFilter

PER_PAGE = 20
PER_PAGE_MAX = 100
COUNTED_MAX = 10_000
"""Submissions that are counted, and can be paged through: the database looks at each."""


def label_of(tenant: str | None) -> str:
    """Return the label that a submission's job has, by which its tenant's are found; empty for no tenant."""
    return f"judge0 {tenant}" if tenant else ""


async def list_page(batches: JobBatches, tenant: str, given: Given) -> tuple[list[str], dict[str, Any]]:
    """Return the ids of the jobs on the page that `page` and `per_page` name, and the response's `meta`.

    Raises:
        BadRequest: a parameter is out of its range; the text is Judge0's.
    """
    page = _number(given, "page", 1, COUNTED_MAX)
    size = _number(given, "per_page", PER_PAGE, PER_PAGE_MAX)
    found = (await batches.page(JobFilter(tenant=tenant, label=label_of(tenant)), START, COUNTED_MAX)).jobs
    last = -(-len(found) // size)
    return [job.id for job in found[(page - 1) * size : page * size]], {
        "current_page": page,
        "next_page": page + 1 if page < last else None,
        "prev_page": page - 1 if page > 1 else None,
        "total_pages": max(last, 1),
        "total_count": len(found),
    }


def _number(given: Given, name: str, default: int, most: int) -> int:
    text = str(given.get(name) or default)
    if text.isascii() and text.isdigit() and len(text) <= len(str(most)) and 0 < int(text) <= most:
        return int(text)
    raise BadRequest(f"invalid {name}: {text[:40]}")
