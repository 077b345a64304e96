"""The jobs of several gateways that share a database: each gateway serves all jobs."""

from __future__ import annotations

from collections import OrderedDict
from collections.abc import Mapping, Sequence
from typing import Any
from weakref import WeakValueDictionary

from twisted.internet.defer import Deferred
from twisted.python.failure import Failure

from cluster.gateway.core_bridge import JobResponse
from cluster.gateway.jobs.jobs import Jobs, KeyConflict
from cluster.gateway.jobs.stored_job import StoredJob
from cluster.gateway.store.engine import Topic
from cluster.gateway.store.records import JobRecord, Ownership, abbreviate_id
from cluster.wire.jobs import Refusal, RefusalReason

ALL = -1
"""Stands for the gateway in the ids of jobs with a key, as all gateways know the same keys."""

ENDS_KEPT = 4096
"""Ends of jobs that are remembered for lookups in flight; polling finds the others."""

REFUSED = Refusal(
    RefusalReason.OVERLOADED, "another gateway had this request, and it was refused: try again", 1.0
)


class SharedJobs(Jobs):
    """The jobs that clients may ask this gateway about, whichever gateway runs them.

    An outcome is returned only once it is stored: another gateway may have taken over the job.
    """

    _returns_unstored = False

    def __init__(self, *args: Any, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        self._by_name: WeakValueDictionary[str, StoredJob] = WeakValueDictionary()
        """The jobs in use that were pending, by their names in notifications."""
        self._recent_ends: OrderedDict[str, None] = OrderedDict()
        """Such names of jobs that have ended. A lookup that began earlier still returns them as pending."""
        self.store.subscribe(Topic.ENDED, self._on_ended_elsewhere)

    def update_ownership(self, owners: Mapping[str, Ownership]) -> None:
        """Abandon the jobs that this gateway no longer owns, and load the results of those that ended."""
        for name, owner in owners.items():
            job = self._active.get(name)
            if job is None or job.response is not None:
                continue
            if owner is Ownership.ELSEWHERE:
                job.abandon()
            elif owner is Ownership.ENDED:
                self._refresh(job)

    def _on_ended_elsewhere(self, names: Sequence[str]) -> None:
        for name in names:
            self._remember_end(name)
            job = self._by_name.get(name)
            if job is not None and job.response is None:
                self._refresh(job)

    def _report(self, job: StoredJob, response: JobResponse) -> None:
        if job.stored:
            self._remember_end(abbreviate_id(job.id))
        super()._report(job, response)

    def _remember_end(self, name: str) -> None:
        self._recent_ends[name] = None
        if len(self._recent_ends) > ENDS_KEPT:
            self._recent_ends.popitem(last=False)

    def _job(self, record: JobRecord) -> StoredJob:
        job = super()._job(record)
        name = abbreviate_id(job.id)
        if job.response is None and self._by_name.get(name) is not job:
            self._by_name[name] = job
            if name in self._recent_ends:
                self._refresh(job)
        return job

    def _refresh(self, job: StoredJob) -> None:
        """Load the result of a job that has probably ended."""

        def report(failure: Failure) -> None:
            if not failure.check(KeyConflict):  # it was deleted meanwhile, which the next poll finds
                self._log.error("a job can't be read: {why}", why=failure.getErrorMessage())

        Deferred.fromCoroutine(self._load_result(job)).addErrback(report)

    async def _load_result(self, job: StoredJob) -> None:
        found = await self._find(job.id)
        if job.response is not None:
            return
        if found is not None:
            await self._load_whole(found)
        elif job.accepted:
            self._deleted(job, self.now())
        else:
            self._refused(job, JobResponse(job.id, REFUSED), forgotten=True)
