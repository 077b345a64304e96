"""The jobs of several gateways that share a database: each answers for all of them."""

from __future__ import annotations

from collections.abc import Callable, Mapping

from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IReactorTime

from cluster.gateway.core_bridge import Answered, CoreBridge
from cluster.gateway.jobs.jobs import Jobs
from cluster.gateway.jobs.storage.records import JobRecord
from cluster.gateway.jobs.storage.store import Ownership
from cluster.gateway.jobs.storage.thread import AsyncStore
from cluster.gateway.jobs.stored_job import StoredJob
from cluster.wire.jobs import Reason, Refusal

ALL = -1
"""Stands for the gateway in the ids of jobs with a key, as all gateways know the same keys."""

REFUSED = Refusal(Reason.OVERLOADED, "another gateway had this request, and it was refused: try again", 1.0)


class SharedJobs(Jobs):
    """The jobs that clients may ask this gateway about, whichever gateway runs them.

    An outcome is told when it is stored, not before: another gateway may have the job by then.
    """

    _tells_first = False

    def __init__(
        self,
        requests: CoreBridge,
        store: AsyncStore,
        clock: IReactorTime,
        utc: Callable[[], float],
        slots: Callable[[], int],
        wait_s: float,
        jobs_s: float,
        deadline_s: float = 60.0,
    ) -> None:
        """See `Jobs`."""
        super().__init__(requests, store, clock, utc, ALL, slots, wait_s, jobs_s, deadline_s)

    def wake(self) -> None:
        """Look for jobs that wait: other gateways accepted them, or had them."""
        self._dispatcher.wake()

    def pending(self) -> list[str]:
        """Return the stored jobs that somebody is concerned with here, and that may not have ended."""
        return [job.id for job in self._known.values() if job.stored and job.answered is None]

    def moved(self, places: Mapping[str, Ownership]) -> None:
        """Let go of the jobs that this gateway has no longer, and tell the ends of those that are over."""
        for name, place in places.items():
            job = self._known.get(name)
            if job is None or job.answered is not None:
                continue
            if place is Ownership.ELSEWHERE:
                job.abandon()
            elif place is Ownership.ENDED:
                self._large.run(self._read_end, job).addErrback(
                    lambda failure: self._log.error(
                        "a job can't be read: {why}", why=failure.getErrorMessage()
                    )
                )

    def _read_end(self, job: StoredJob) -> Deferred[None]:
        """Tell how a job ended at another gateway."""

        def told(found: JobRecord | None) -> None:
            if found is not None:
                self._job(found)
            elif job.accepted:
                self._deleted(job, self._utc())
            else:
                self._refused(job, Answered(job.id, REFUSED), forgotten=True)

        now = self._utc()
        return self._store.do(lambda database: database.find(job.id, now, whole=True)).addCallback(told)
