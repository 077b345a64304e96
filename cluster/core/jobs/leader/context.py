"""The state that all parts of one leadership share."""

from __future__ import annotations

import attrs

from cluster.config import WorkSettings
from cluster.core.effects import Outbox
from cluster.core.jobs.leader.express_throttle import ExpressThrottle
from cluster.core.jobs.leader.job_table import JobTable
from cluster.core.jobs.leader.timer_keys import TimerKey
from cluster.core.jobs.leader.worker_table import WorkerTable
from cluster.core.shared.timers import Timers
from cluster.ids import Epoch, NodeId


@attrs.define
class SchedulerCounters:
    """Numbers of events under this leadership. Their names are label values of a metric.

    Attributes:
        assigned: dispatches of jobs.
        attached: jobs that a worker reported as running or finished, and that were not dispatched again.
        duplicates: results of jobs that had one already.
        returned: jobs that a worker handed back without running them.
        losses: times that a job lost its worker.
        worker_lost: jobs that ended because they had lost too many workers.
        orphans: reported jobs that no gateway claimed.
        strays: frames that their sender had no reason to send.
        throttled: retries that the throttle refused.
        overflowed: jobs that went to a reserve worker instead of being refused.
        express: dispatches to express slots.
        preempted: those whose job was handed back as long.
        no_slot: jobs that were refused for lack of slots.
    """

    assigned: int = 0
    attached: int = 0
    finished: int = 0
    duplicates: int = 0
    refused: int = 0
    expired: int = 0
    cancelled: int = 0
    returned: int = 0
    losses: int = 0
    worker_lost: int = 0
    orphans: int = 0
    strays: int = 0
    progress_dropped: int = 0
    retried: int = 0
    probes: int = 0
    ejected: int = 0
    readmitted: int = 0
    throttled: int = 0
    overflowed: int = 0
    express: int = 0
    preempted: int = 0
    no_slot: int = 0


@attrs.frozen(kw_only=True)
class LeaderContext:
    """The settings, tables and timers of one leadership, and the outbox for the present event's effects."""

    settings: WorkSettings
    leader: NodeId
    epoch: Epoch
    workers: WorkerTable
    job_table: JobTable
    express_throttle: ExpressThrottle
    timers: Timers[TimerKey]
    outbox: Outbox
    counters: SchedulerCounters
