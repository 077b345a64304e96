"""Checks the responses to clients: one each, and the right one; any other than the program's needs a reason.

The reasons are computed here again, from what was asked and what was really sent and lost, so that a core
that gives up too soon is found.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

import attrs

from cluster.core import effects as fx
from cluster.core.jobs.gateway.output_assembler import OutputChunk
from cluster.core.jobs.worker.deadline import compute_run_timeout
from cluster.wire.jobs import Job, JobResult, Refusal, RefusalReason, Verdict
from cluster.wire.messages import Assign, LossCounted, Placed, Result, Submit
from tests.simulation.channels import Link
from tests.simulation.clock import SECOND
from tests.simulation.host import Host, Incarnation
from tests.simulation.request import Request, is_nondeterministic
from tests.simulation.runtimes import USUAL, can_run
from tests.simulation.violation import Violation, require

if TYPE_CHECKING:
    from tests.simulation.cluster import Cluster

MILLISECOND = 0.001

QUEUE_TIMEOUT_S = 10.0
"""W11: a job waits for at least this long before it is refused for want of a leader, a worker or a slot."""

ABSENCE_S = 5.0
"""W6: a worker that did not restart counts as lost only when it was away for so long."""

LOSSES = 3
"""W6: a job that has lost so many workers ends as `worker_lost`, and no other does."""

RUNTIME_GRACE_S = 5
"""Seconds within which a run that waited for the disk may still begin after its JDK is gone."""

MILLION = 1_000_000


@attrs.frozen
class SentDispatch:
    """A job that was sent to a worker: to which incarnation of it (None: its channel was gone), and when."""

    to: Incarnation | None
    at: int


class Clients:
    """Every request, and the jobs made from them."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._probes = cluster.network.probes
        self._fastest_clock_rate = 1 + max((0, *cluster.schedule.knobs.drift_ppm)) / MILLION
        self.requests: dict[int, Request] = {}
        self._requests_of: dict[str, list[Request]] = {}
        self._dispatches: dict[str, list[SentDispatch]] = {}
        self._exhausted_jobs: dict[str, tuple[int, int]] = {}
        self._job_requesters: dict[str, str] = {}

    def add(self, number: int, request: Request) -> None:
        """Record a client's request."""
        self.requests[number] = request
        self._requests_of.setdefault(request.job, []).append(request)

    def on_node_ended(self, host: Host, incarnation: Incarnation) -> None:
        """An incarnation ended; if it was a gateway's, its clients are gone too."""
        for request in self.requests.values():
            if request.node == host.id and request.boot == incarnation.boot:
                request.lost = True

    # --- jobs -------------------------------------------------------------------------------------------

    def on_assign(self, host: Host, incarnation: Incarnation, frame: Assign, link: Link | None) -> None:
        """A leader sends a job to a worker; the job must not have lost `LOSSES` workers already (W6)."""
        job = frame.job.id
        if self._exhausted_jobs.get(job) == (host.id, incarnation.boot):
            raise Violation(f"W6 node {host.id} sends job {job} again, which lost {LOSSES} workers")
        to = None if link is None else link.other(link.end_of(host.id)).incarnation
        self._dispatches.setdefault(job, []).append(SentDispatch(to, self._cluster.now))

    def on_placed(self, host: Host, incarnation: Incarnation, frame: Placed) -> None:
        """A leader tells which worker has a job; no frame shows that it has given the job to itself (W3)."""
        for job, place in frame.jobs:
            if place.node == host.id:
                self.record_holder(incarnation, job)

    def record_holder(self, incarnation: Incarnation, job: str) -> None:
        """Note that a node has a job. A leader may run one without any frame, if its gateway is away."""
        dispatches = self._dispatches.setdefault(job, [])
        if all(attempt.to is not incarnation for attempt in dispatches):
            dispatches.append(SentDispatch(incarnation, self._cluster.now))

    def check_loss_count(self, host: Host, incarnation: Incarnation, frame: LossCounted) -> None:
        """A leader tells a gateway how many workers a job has lost; so many must really be lost (W6)."""
        losses_max = self._count_possible_losses(frame.job)
        if frame.losses > losses_max:
            raise Violation(
                f"W6 node {host.id} counts {frame.losses} losses of {frame.job}: at most {losses_max}"
            )
        if frame.losses >= LOSSES:
            self._exhausted_jobs[frame.job] = host.id, incarnation.boot

    def on_submit(self, frame: Submit) -> None:
        """A gateway sends a job; losses that it has not heard of may be unknown to its leader too."""
        if frame.losses < LOSSES:
            self._exhausted_jobs.pop(frame.job.id, None)

    def check_result(self, host: Host, incarnation: Incarnation, frame: Result) -> None:
        """A leader sends a result; a job that lost `LOSSES` workers must end as `worker_lost` (W6)."""
        lost = self._exhausted_jobs.get(frame.job) == (host.id, incarnation.boot)
        is_valid = not lost or frame.outcome.verdict is Verdict.WORKER_LOST
        require(is_valid, f"W6 job {frame.job} lost {LOSSES} workers and ends with {frame.outcome.verdict}")

    def _count_possible_losses(self, job: str) -> int:
        """Return how many workers a job may have lost by now.

        Each incarnation that it was sent to and that has ended counts, and also each time that a worker may
        have been away for `ABSENCE_S` since the job was sent to it.
        """
        losses = 0
        for attempt in self._dispatches.get(job, ()):
            over = attempt.to is None or attempt.to.is_over()
            losses += over + int(self._seconds_since(attempt.at) // ABSENCE_S)
        return losses

    def _seconds_since(self, moment: int) -> float:
        """Return the time since a moment by the fastest clock of the cluster: no node has measured more."""
        return (self._cluster.now - moment) * self._fastest_clock_rate / SECOND

    def check_run_start(self, host: Host, job: Job) -> bool:
        """Check that a program runs as its client asked, whatever releases its job went through (V3, V4).

        Return False if its JDK or library has just gone from the host, which then can't run it (W15).
        """
        for request in self._requests_of.get(job.id, ()):
            if request.needs_new_release:
                self._probes["what only new nodes know was run"] += 1
            same = job.program.options.assertions == request.needs_new_release
            require(same, f"V4 node {host.id} runs job {job.id} without what its client asked for")
            if not can_run(host.runtimes, request.java, request.library):
                late = self._cluster.now - host.changed_at < RUNTIME_GRACE_S * SECOND
                is_valid = late and can_run(host.previous_runtimes, request.java, request.library)
                require(is_valid, f"W15 node {host.id} has not what job {job.id} needs: {host.runtimes}")
                self._probes["a job came as its JDK or library went"] += 1
                return False
            if request.java not in {0, USUAL} or request.library:
                self._probes["job ran where its JDK or library is"] += 1
        return True

    # --- responses --------------------------------------------------------------------------------------

    def check_response(self, host: Host, effect: fx.Respond) -> None:
        """One response a request, the right one, and none to a client that is gone (I10)."""
        request = self.requests.get(effect.request)
        require(request is not None, f"I10 nobody asked {effect.request}")
        assert request is not None
        require(request.node == host.id, f"I10 node {host.id} answers {request.node}'s request")
        require(request.result is None, f"I10 request {effect.request} is answered twice")
        require(not request.abandoned, f"I10 request {effect.request} was abandoned, and answered")
        request.result = effect.result
        request.answered_at = self._cluster.now
        if not isinstance(effect.result, JobResult):
            self._probes["request refused"] += 1
            self._check_refusal(host, effect, effect.result)
            return
        if effect.cached:
            self._probes["answered from the cache"] += 1
        if is_nondeterministic(request.text) and effect.result.verdict is Verdict.OK:
            require(not effect.cached, f"C2 request {effect.request} depends on chance and was cached")
            first = self._job_requesters.setdefault(effect.job, request.job)
            require(first == request.job, f"C4 request {effect.request} depends on chance and shares a run")
            self._probes["chance decided"] += 1
        verdict = effect.result.verdict
        if verdict is Verdict.OK:
            value = effect.result.runs[0].value
            require(value == request.text.encode(), f"I10 {request.text!r} is answered with {value!r}")
        else:
            self._check_cluster_verdict(effect, verdict)

    def _find_first_request(self, effect: fx.Respond) -> Request:
        """Return the request that the job was made for: another client's when its run was shared (C4)."""
        asked = self.requests[effect.request]
        for request in self._requests_of.get(effect.job, ()):
            if (request.node, request.text) == (asked.node, asked.text):
                return request
        raise Violation(f"I10 request {effect.request} is answered by a job of something else")

    def _check_cluster_verdict(self, effect: fx.Respond, verdict: Verdict) -> None:
        """Check that the rules allow a result that the program itself did not cause (W4, W6)."""
        first_request = self._find_first_request(effect)
        name = f"request {effect.request}"
        if verdict is Verdict.WORKER_LOST:
            self._probes["worker_lost answered"] += 1
            lost = self._count_possible_losses(first_request.job)
            require(lost >= LOSSES, f"W6 {name}: worker_lost after {lost} lost workers")
            return
        if verdict is Verdict.INTERNAL_ERROR:
            return  # `DegradedHosts` has checked it when the leader sent it (I17)
        require(verdict is Verdict.EXPIRED, f"I10 {name} ends with {verdict}")
        after = self._seconds_since(first_request.submitted_at)
        deadline = compute_run_timeout(self._cluster.schedule.knobs.deadline_s)
        require(after >= deadline - MILLISECOND, f"W4 {name} expired after {after:.3f} s of {deadline}")

    def _check_refusal(self, host: Host, effect: fx.Respond, refusal: Refusal) -> None:
        """Check the reason of a refusal: its gateway stops, others wait, or it waited long (W4, W10, W11)."""
        first_request = self._find_first_request(effect)
        name = f"request {effect.request}"
        reason = refusal.reason
        if reason is RefusalReason.UNSUPPORTED:
            asked = self.requests[effect.request]
            special = asked.java not in {0, USUAL} or asked.library
            require(special, f"W15 {name} asks for nothing special and is refused: {refusal.message}")
            self._probes["what no worker has refused"] += 1
            return
        if reason is RefusalReason.STOPPING:
            require(host.restart is not None, f"W10 {name}: node {host.id} refuses, and nobody stops it")
            return
        after = self._seconds_since(first_request.submitted_at)
        if after >= QUEUE_TIMEOUT_S:
            return
        require(reason is RefusalReason.OVERLOADED, f"W11 {name} is refused after {after:.3f} s: {reason}")
        # An abandoned job may still take up a place: its leader may not know yet that the client left.
        ahead = bool(self._cluster.schedule.dialogues) or any(
            other.job != first_request.job and (other.result is None or other.abandoned)
            for other in reversed(self.requests.values())
        )
        require(ahead, f"W4 {name} is refused: {reason}, and nobody else waits")

    # --- progress ---------------------------------------------------------------------------------------

    def check_progress(self, host: Host, effect: fx.StreamProgress) -> None:
        """Check live output: only for waiting clients, never of an earlier attempt, without gaps (W13)."""
        key = effect.progress.key
        attempt = (key.epoch, key.attempt)
        for number in effect.requests:
            request = self.requests.get(number)
            require(request is not None, f"W13 nobody asked {number}")
            assert request is not None
            waits = request.node == host.id and request.result is None and not request.abandoned
            require(waits, f"W13 request {number} does not wait at node {host.id}")
            if key.job != request.seen_job:  # shared with others first, then run alone (C4)
                request.seen_job = key.job
                request.attempt = (0, 0)
            require(attempt >= request.attempt, f"W13 request {number}: {attempt} after {request.attempt}")
            if request.attempt not in {(0, 0), attempt}:
                self._probes["progress of a second attempt shown"] += 1
            request.attempt = attempt
            for output_event in request.output.on_progress(effect.progress):
                if isinstance(output_event, OutputChunk):
                    self._probes["output shown as it came"] += 1
                    text = request.text.encode()[output_event.offset :][: output_event.length]
                    require(
                        request.output.read(output_event) == text, f"W13 request {number} is shown otherwise"
                    )
