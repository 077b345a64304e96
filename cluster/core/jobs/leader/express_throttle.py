"""Withholds express slots from batches of long jobs, each of which would waste a quantum there (T7)."""

from __future__ import annotations

from collections import OrderedDict

import attrs

from cluster.core.jobs.leader.job_table import JobRequest
from cluster.core.shared.fair_queue import Kind
from cluster.wire.jobs import Verdict

BATCH_MIN = 4
"""Long jobs in a row that make a batch. They must end as `ok`: endless loops are no reason to expect more."""

SILENCE_FACTOR = 2
"""A batch is over if none of its jobs has ended for this multiple of the last one's time."""

SAMPLE_INTERVAL = 100
"""Quanta of a batch's slot time that earn it one express run, in which a short job can end the batch."""

BATCHES_MAX = 1000


@attrs.define
class _Batch:
    """Consecutive long jobs; `credit_s` is their slot time since the last express run."""

    jobs: int = 0
    ends_at: float = 0.0
    credit_s: float = 0.0


class ExpressThrottle:
    """The batches by tenant and kind of job, so that a course's slow tests do not hold up its plain runs."""

    def __init__(self, quantum_s: float) -> None:
        self._sample_cost_s = SAMPLE_INTERVAL * quantum_s
        self._batches: OrderedDict[tuple[str, Kind], _Batch] = OrderedDict()

    def on_short_job_ended(self, request: JobRequest) -> None:
        """End the batch of such jobs."""
        self._batches.pop((request.tenant, request.kind), None)

    def on_long_job_ended(self, request: JobRequest, verdict: Verdict, time_s: float, now: float) -> None:
        """Add a job to its batch."""
        if verdict is not Verdict.OK:
            return
        key = (request.tenant, request.kind)
        batch = self._batches.pop(key, None)
        if batch is None or batch.ends_at < now:
            batch = _Batch()
        batch.jobs += 1
        batch.ends_at = now + SILENCE_FACTOR * time_s
        batch.credit_s += time_s
        self._batches[key] = batch
        if len(self._batches) > BATCHES_MAX:
            self._batches.popitem(last=False)

    def on_express_dispatch(self, request: JobRequest) -> None:
        """Use up the credit of the job's batch."""
        if (batch := self._batches.get((request.tenant, request.kind))) is not None:
            batch.credit_s = 0.0

    def find_batch_end(self, tenant: str, kind: Kind, now: float) -> float | None:
        """Return until when such jobs are expected to be long; None if they are not."""
        batch = self._batches.get((tenant, kind))
        if batch is None or batch.jobs < BATCH_MIN or batch.ends_at <= now:
            return None
        return batch.ends_at

    def allows(self, tenant: str, kind: Kind, now: float) -> bool:
        """Return whether such a job may take an express slot."""
        if self.find_batch_end(tenant, kind, now) is None:
            return True
        return self._batches[tenant, kind].credit_s >= self._sample_cost_s
