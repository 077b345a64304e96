"""The jobs of several gateways that share a database: each gateway serves all jobs."""

from __future__ import annotations

from collections.abc import Mapping

from twisted.internet.defer import Deferred

from cluster.gateway.core_bridge import JobResponse
from cluster.gateway.jobs.jobs import Jobs
from cluster.gateway.jobs.stored_job import StoredJob
from cluster.gateway.store.records import JobRecord, Ownership
from cluster.wire.jobs import Refusal, RefusalReason

ALL = -1
"""Stands for the gateway in the ids of jobs with a key, as all gateways know the same keys."""

REFUSED = Refusal(
    RefusalReason.OVERLOADED, "another gateway had this request, and it was refused: try again", 1.0
)


class SharedJobs(Jobs):
    """The jobs that clients may ask this gateway about, whichever gateway runs them.

    An outcome is returned only once it is stored: another gateway may have taken over the job.
    """

    _returns_unstored = False

    def update_ownership(self, owners: Mapping[str, Ownership]) -> None:
        """Abandon the jobs that this gateway no longer owns, and load the results of those that ended."""
        for name, owner in owners.items():
            job = self._active.get(name)
            if job is None or job.response is not None:
                continue
            if owner is Ownership.ELSEWHERE:
                job.abandon()
            elif owner is Ownership.ENDED:
                self._large.run(self._load_result, job).addErrback(
                    lambda failure: self._log.error(
                        "a job can't be read: {why}", why=failure.getErrorMessage()
                    )
                )

    def _load_result(self, job: StoredJob) -> Deferred[None]:
        """Load the result of a job that ended at another gateway."""

        def loaded(found: JobRecord | None) -> None:
            if found is not None:
                self._job(found)
            elif job.accepted:
                self._deleted(job, self.now())
            else:
                self._refused(job, JobResponse(job.id, REFUSED), forgotten=True)

        now = self.now()
        return self.store.do(lambda database: database.find(job.id, now, whole=True)).addCallback(loaded)
