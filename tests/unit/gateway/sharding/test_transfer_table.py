"""One job carries an upload to a worker, and the others wait for it (W20)."""

from __future__ import annotations

import json

import pytest

from twisted.internet.defer import execute, succeed
from twisted.internet.task import Clock

from cluster.api.job_log import NO_CORRELATION
from cluster.core.effects import Respond, StreamProgress
from cluster.core.events import RequestArrived
from cluster.gateway.core_bridge import CoreBridge, SubmitOptions, ignore_cancellation
from cluster.gateway.routes.context import format_job_line
from cluster.gateway.server.offloader import Offloader
from cluster.gateway.sharding.submitter import ShardingSubmitter
from cluster.gateway.sharding.transfer_table import RECHECK_S
from cluster.wire.jobs import JobResult, Program, Refusal, RefusalReason, Source, Upload, Verdict
from cluster.wire.messages import DispatchKey, Progressed
from tests.support.deferreds import success_result_of

JAR = Upload("files", "a" * 64, name="a.jar", size=3, jar=True)
PROGRAM = Program((Source("", "class A {}"),), uploads=(JAR,))


class Scene:
    """A gateway at which job 1 of the tenant `ann` carries the jar to worker 7."""

    def __init__(self):
        self.sent = []
        self.clock = Clock()
        self.core = CoreBridge(self._feed, str)
        offloader = Offloader(self.clock, execute)
        self.submitter = ShardingSubmitter(
            self.core, self.clock, lambda: 4, 60.0, lambda _hashes: succeed([b"jar"]), offloader
        )
        self.carrier_done = self.submit(1)
        (self.carrier,) = self.miss(self.sent[-1])

    def _feed(self, event):
        if isinstance(event, RequestArrived):
            self.sent.append(event)

    def submit(self, number, tenant="ann", owner=None):
        options = SubmitOptions(job_id=f"{number}" * 32, tenant=tenant, owner=owner)
        return self.submitter.submit(PROGRAM, options).addErrback(ignore_cancellation)

    def add_waiter(self, number, **options):
        done = self.submit(number, **options)
        assert self.miss(self.sent[-1]) == []
        return done

    def respond(self, request, result):
        """Return the jobs that the response causes."""
        before = len(self.sent)
        self.core.answered(Respond(request.request, request.job_id, result))
        return self.sent[before:]

    def miss(self, request, worker=7):
        return self.respond(request, JobResult(Verdict.INTERNAL_ERROR, worker=worker, missing=(JAR.sha256,)))

    def report_arrival(self):
        report = Progressed(1, 7, DispatchKey(self.carrier.job_id, 1, 1), has_uploads=True)
        self.core.show(StreamProgress((self.carrier.request,), report))


def test_waiting_jobs_follow_without_the_upload_while_its_carrier_still_runs():
    scene = Scene()
    scene.add_waiter(2)
    scene.add_waiter(3, tenant="@jobs", owner="ann")
    assert scene.core.pending == 1
    scene.report_arrival()
    assert [(job.worker, job.program.contents) for job in scene.sent[-2:]] == [(7, ()), (7, ())]
    assert len({job.job_id for job in scene.sent}) == len(scene.sent)
    assert not scene.clock.getDelayedCalls()


@pytest.mark.parametrize(
    ("tenant", "owner", "worker"), [("bob", None, 7), ("ann", "bob", 7), ("ann", None, 8)]
)
def test_another_tenant_or_worker_gets_its_own_copy_at_once(tenant, owner, worker):
    scene = Scene()
    scene.submit(2, tenant, owner)
    (job,) = scene.miss(scene.sent[-1], worker)
    assert job.program.contents == (b"jar",)


@pytest.mark.parametrize(
    "end",
    [
        None,
        Refusal(RefusalReason.NO_LEADER, ""),
        JobResult(Verdict.WORKER_LOST),
        JobResult(Verdict.OK, worker=8),
    ],
    ids=["cancelled", "leader lost", "worker lost", "ran elsewhere"],
)
def test_one_waiting_job_takes_over_a_transfer_that_has_failed(end):
    scene = Scene()
    scene.add_waiter(2)
    scene.add_waiter(3)
    if end is None:
        scene.carrier_done.cancel()
    else:
        scene.respond(scene.carrier, end)
    second, third = scene.sent[-2:]
    assert [job.program.contents for job in scene.miss(second)] == [(b"jar",)]
    assert scene.miss(third) == []


def test_request_for_an_upload_that_has_crossed_its_arrival_causes_no_copy():
    scene = Scene()
    scene.submit(2)
    scene.report_arrival()
    (again,) = scene.miss(scene.sent[-1])
    assert not again.program.contents
    (evicted,) = scene.miss(again)
    assert evicted.program.contents


def test_requests_with_one_job_id_send_the_same_job():
    scene = Scene()
    scene.submit(1)
    (job,) = scene.miss(scene.sent[-1])
    assert (job.job_id, job.program) == (scene.carrier.job_id, scene.carrier.program)


def test_waiting_job_tries_any_worker_periodically_until_it_is_refused_with_the_cause():
    scene = Scene()
    done = scene.add_waiter(2)
    for _ in range(12):
        scene.clock.advance(RECHECK_S)
        assert (scene.core.pending, scene.sent[-1].worker) == (2, -1)
        scene.miss(scene.sent[-1])
        if done.called:
            break
    assert scene.clock.seconds() >= 60 - RECHECK_S
    assert "network" in success_result_of(done).result.message
    assert not scene.clock.getDelayedCalls()


def test_cancelled_jobs_leave_no_timer_or_transfer():
    scene = Scene()
    scene.add_waiter(2).cancel()
    scene.carrier_done.cancel()
    assert (scene.core.pending, len(scene.submitter.transfers), scene.clock.getDelayedCalls()) == (0, 0, [])


def test_job_log_has_the_wait_for_an_upload_as_transfer_time():
    scene = Scene()
    done = scene.add_waiter(2)
    scene.clock.advance(4)
    scene.report_arrival()
    scene.respond(scene.sent[-1], JobResult(Verdict.OK, queue_s=4.5))
    line = json.loads(format_job_line(success_result_of(done), 4.5, "ann", NO_CORRELATION))
    assert (line["queue_s"], line["transfer_s"]) == (0.5, 4)
