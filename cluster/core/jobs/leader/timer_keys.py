"""The keys of a leader's timers. `Scheduler._on_timer` names the handler of each."""

from __future__ import annotations

import msgspec

from cluster.ids import NodeId


class TimerKey(msgspec.Struct, frozen=True):
    """The base of all keys. Keys of different classes are never equal."""


class QueueTimeout(TimerKey, frozen=True):
    """A job has waited too long for a slot."""

    job: str


class PreferenceTimeout(TimerKey, frozen=True):
    """A job with uploads stops waiting for the worker that asked for them."""

    job: str


class JobDeadline(TimerKey, frozen=True):
    """A job's client stops waiting."""

    job: str


class RetentionTimeout(TimerKey, frozen=True):
    """A job is so far past its deadline that its result is no longer kept or awaited."""

    job: str


class UnclaimedTimeout(TimerKey, frozen=True):
    """No gateway has claimed a job that a worker reported."""

    job: str


class ResultTimeout(TimerKey, frozen=True):
    """A worker has not sent the stored result that it reported."""

    job: str
    worker: NodeId


class ProbeTimeout(TimerKey, frozen=True):
    """A worker has not responded to a probe."""

    job: str


class WorkerAbsenceTimeout(TimerKey, frozen=True):
    """A worker that was lost with jobs has not reconnected."""

    worker: NodeId


class GatewayAbsenceTimeout(TimerKey, frozen=True):
    """A lost gateway has not reconnected."""

    gateway: NodeId


class PauseEnd(TimerKey, frozen=True):
    """A paused worker may get jobs again."""

    worker: NodeId


class EjectionBackoffEnd(TimerKey, frozen=True):
    """An ejected worker is due for a probe."""

    worker: NodeId


class HelloTimeout(TimerKey, frozen=True):
    """A new leader stops waiting for the workers' HELLOs, which report their jobs."""


class DispatchQueuedJobs(TimerKey, frozen=True):
    """A worker has become ready outside any event, so queued jobs may be dispatched."""


class BatchEnd(TimerKey, frozen=True):
    """A tenant's jobs of this kind may take express slots again."""

    tenant: str
    kind: tuple[str, ...]


class SendLocations(TimerKey, frozen=True):
    """Gateways are due to learn which workers have their jobs."""


class AnnounceOffers(TimerKey, frozen=True):
    """Gateways are due to learn which JDKs and libraries the workers have."""
