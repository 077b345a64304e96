"""A gateway's asynchronous jobs with a fake core and clock."""

from __future__ import annotations

from collections.abc import Coroutine
from itertools import count
from pathlib import Path
from typing import Any, TypeVar

from twisted.internet.defer import Deferred, execute
from twisted.internet.task import Clock

from cluster.config import GatewaySettings
from cluster.core.effects import Respond
from cluster.core.events import Event, RequestArrived
from cluster.gateway.core_bridge import CoreBridge, JobResponse, SubmitOptions
from cluster.gateway.jobs.jobs import JobRequest, Jobs
from cluster.gateway.jobs.stored_job import StoredJob
from cluster.gateway.server.offloader import Offloader
from cluster.gateway.sharding.submitter import ShardingSubmitter
from cluster.gateway.store.retries import RetryingWriter
from cluster.gateway.store.sqlite import SqliteEngine
from cluster.gateway.store.store import JobStore
from cluster.wire.jobs import JobResult, Program, Refusal, Source
from tests.support.deferreds import success_result_of
from tests.support.gateway.fake_gateway import InlineStore, returned

SETTINGS = GatewaySettings(jobs_max=60, jobs_bytes=400_000, jobs_s=100)
T = TypeVar("T")


def program(text: str = "class A {}") -> Program:
    return Program((Source("", text),))


def result(work: Coroutine[Any, Any, T]) -> T:
    return success_result_of(Deferred.fromCoroutine(work))


class Scene:
    """The jobs of a gateway, and a fake core that records its events."""

    def __init__(self, path: Path = Path(":memory:"), slots: int = 2, *, has_quantum: bool = True) -> None:
        self.has_quantum = has_quantum
        self.events: list[Event] = []
        self.ended: list[tuple[JobResponse, float]] = []
        numbers = count(1)
        self.clock = Clock()
        self.clock.advance(1000)
        self.requests = CoreBridge(self.events.append, lambda: f"{next(numbers):032x}")
        self.store = InlineStore(JobStore(SqliteEngine(path, SETTINGS)))
        self.slots = slots
        self.jobs = self.create_jobs(Jobs, 0)
        self.jobs.on_response = lambda answered, s, *_ids: self.ended.append((answered, s))
        self.jobs.start()

    def create_jobs(self, kind, me):
        writer, slots = RetryingWriter(self.store, self.clock), lambda: self.slots
        offloader = Offloader(self.clock, execute)
        submitter = ShardingSubmitter(
            self.requests,
            self.clock,
            slots,
            60.0,
            writer.read_uploads,
            offloader,
            has_quantum=self.has_quantum,
        )
        return kind(submitter, self.store, writer, self.clock.seconds, me, 1000, SETTINGS.jobs_s)

    def send(self, text: str = "class A {}", key: str = "", tenant: str = "") -> StoredJob:
        return result(self.jobs.send(request(text, key, tenant)))

    def run(self, text: str = "class A {}", key: str = "k") -> StoredJob:
        return result(self.jobs.run(request(text, key)))

    def arrived(self, job: str) -> RequestArrived:
        return next(e for e in reversed(self.events) if isinstance(e, RequestArrived) and e.job_id == job)

    def end(self, job: StoredJob, answer: JobResult | Refusal | None = None) -> None:
        told = Respond(self.arrived(job.id).request, "the one that ran", answer or returned(b"x"))
        self.requests.answered(told)

    def get(self, job: StoredJob) -> StoredJob | None:
        return result(self.jobs.get(job.id))


def request(text: str = "class A {}", key: str = "", tenant: str = "") -> JobRequest:
    return JobRequest(program(text), SubmitOptions(tenant=tenant), key=key)
