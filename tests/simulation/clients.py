"""Checks the answers to clients: one each, and the right one; any other than the program's needs a reason.

The reasons are computed here again, from what was asked and what was really sent and lost, so that a core
that gives up too soon is found.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

import attrs

from cluster.core import effects as fx
from cluster.core.jobs.gateway.output_assembler import Wrote
from cluster.core.jobs.worker.deadline import time_to_run
from cluster.wire.jobs import Job, JobResult, Refusal, RefusalReason, Verdict
from cluster.wire.messages import Assign, LossCounted, Placed, Result, Submit
from tests.simulation.channels import Link
from tests.simulation.clock import SECOND
from tests.simulation.host import Host, Incarnation
from tests.simulation.request import Request, by_chance
from tests.simulation.runtimes import USUAL, suits
from tests.simulation.violation import Violation, demand

if TYPE_CHECKING:
    from tests.simulation.cluster import Cluster

MILLISECOND = 0.001

PATIENCE_S = 10.0
"""W11: a job waits for at least this long before it is refused for want of a leader, a worker or a slot."""

ABSENCE_S = 5.0
"""W6: a worker that did not restart counts as lost only when it was away for so long."""

LOSSES = 3
"""W6: a job that has lost so many workers ends as `worker_lost`, and no other does."""

TOLD_S = 5
"""Seconds within which a run that waited for the disk may still begin after its JDK is gone."""

MILLION = 1_000_000


@attrs.frozen
class Attempt:
    """A job that was sent to a worker: to which incarnation of it (None: its channel was gone), and when."""

    to: Incarnation | None
    at: int


class Clients:
    """Every request, and the jobs made from them."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._probes = cluster.network.probes
        self._fastest = 1 + max((0, *cluster.schedule.knobs.drift_ppm)) / MILLION
        self.requests: dict[int, Request] = {}
        self._requests_of: dict[str, list[Request]] = {}
        self._attempts: dict[str, list[Attempt]] = {}
        self._poison: dict[str, tuple[int, int]] = {}
        self._by_chance: dict[str, str] = {}

    def add(self, number: int, request: Request) -> None:
        """Record a client's request."""
        self.requests[number] = request
        self._requests_of.setdefault(request.job, []).append(request)

    def ended(self, host: Host, incarnation: Incarnation) -> None:
        """An incarnation ended; if it was a gateway's, its clients are gone too."""
        for request in self.requests.values():
            if request.node == host.id and request.boot == incarnation.boot:
                request.lost = True

    # --- jobs -------------------------------------------------------------------------------------------

    def assigned(self, host: Host, incarnation: Incarnation, frame: Assign, link: Link | None) -> None:
        """A leader sends a job to a worker; the job must not have lost `LOSSES` workers already (W6)."""
        job = frame.job.id
        if self._poison.get(job) == (host.id, incarnation.boot):
            raise Violation(f"W6 node {host.id} sends job {job} again, which lost {LOSSES} workers")
        to = None if link is None else link.other(link.end_of(host.id)).incarnation
        self._attempts.setdefault(job, []).append(Attempt(to, self._cluster.now))

    def placed(self, host: Host, incarnation: Incarnation, frame: Placed) -> None:
        """A leader tells which worker has a job; no frame shows that it has given the job to itself (W3)."""
        for job, place in frame.jobs:
            attempts = self._attempts.setdefault(job, [])
            if place.node == host.id and all(attempt.to is not incarnation for attempt in attempts):
                attempts.append(Attempt(incarnation, self._cluster.now))

    def loss_counted(self, host: Host, incarnation: Incarnation, frame: LossCounted) -> None:
        """A leader tells a gateway how many workers a job has lost; so many must really be lost (W6)."""
        most = self._losses_at_most(frame.job)
        if frame.losses > most:
            raise Violation(f"W6 node {host.id} counts {frame.losses} losses of {frame.job}: at most {most}")
        if frame.losses >= LOSSES:
            self._poison[frame.job] = host.id, incarnation.boot

    def submitted(self, frame: Submit) -> None:
        """A gateway sends a job; losses that it has not heard of may be unknown to its leader too."""
        if frame.losses < LOSSES:
            self._poison.pop(frame.job.id, None)

    def told(self, host: Host, incarnation: Incarnation, frame: Result) -> None:
        """A leader passes an outcome on; a job that lost `LOSSES` workers must end as `worker_lost` (W6)."""
        lost = self._poison.get(frame.job) == (host.id, incarnation.boot)
        good = not lost or frame.outcome.verdict is Verdict.WORKER_LOST
        demand(good, f"W6 job {frame.job} lost {LOSSES} workers and ends with {frame.outcome.verdict}")

    def _losses_at_most(self, job: str) -> int:
        """Return how many workers a job may have lost by now.

        Each incarnation that it was sent to and that has ended counts, and also each time that a worker may
        have been away for `ABSENCE_S` since the job was sent to it.
        """
        found = 0
        for attempt in self._attempts.get(job, ()):
            over = attempt.to is None or attempt.to.is_over()
            found += over + int(self._seconds_since(attempt.at) // ABSENCE_S)
        return found

    def _seconds_since(self, moment: int) -> float:
        """Return the time since a moment by the fastest clock of the cluster: no node has measured more."""
        return (self._cluster.now - moment) * self._fastest / SECOND

    def run_started(self, host: Host, job: Job) -> bool:
        """Check that a program runs as its client asked, whatever releases its job went through (V3, V4).

        Return False if its JDK or library has just gone from the host, which then can't run it (W15).
        """
        for request in self._requests_of.get(job.id, ()):
            if request.new:
                self._probes["what only new nodes know was run"] += 1
            same = job.program.options.assertions == request.new
            demand(same, f"V4 node {host.id} runs job {job.id} without what its client asked for")
            if not suits(host.has, request.java, request.library):
                late = self._cluster.now - host.changed_at < TOLD_S * SECOND
                good = late and suits(host.had, request.java, request.library)
                demand(good, f"W15 node {host.id} has not what job {job.id} needs: {host.has}")
                self._probes["a job came as its JDK or library went"] += 1
                return False
            if request.java not in {0, USUAL} or request.library:
                self._probes["job ran where its JDK or library is"] += 1
        return True

    # --- answers ----------------------------------------------------------------------------------------

    def answered(self, host: Host, effect: fx.Respond) -> None:
        """One answer a request, the right one, and none to a client that is gone (I10)."""
        request = self.requests.get(effect.request)
        demand(request is not None, f"I10 nobody asked {effect.request}")
        assert request is not None
        demand(request.node == host.id, f"I10 node {host.id} answers {request.node}'s request")
        demand(request.result is None, f"I10 request {effect.request} is answered twice")
        demand(not request.abandoned, f"I10 request {effect.request} was abandoned, and answered")
        request.result = effect.result
        if not isinstance(effect.result, JobResult):
            self._probes["request refused"] += 1
            self._is_refused_rightly(host, effect, effect.result)
            return
        if effect.cached:
            self._probes["answered from the cache"] += 1
        if by_chance(request.text) and effect.result.verdict is Verdict.OK:
            demand(not effect.cached, f"C2 request {effect.request} depends on chance and was cached")
            first = self._by_chance.setdefault(effect.job, request.job)
            demand(first == request.job, f"C4 request {effect.request} depends on chance and shares a run")
            self._probes["chance decided"] += 1
        verdict = effect.result.verdict
        if verdict is Verdict.OK:
            value = effect.result.runs[0].value
            demand(value == request.text.encode(), f"I10 {request.text!r} is answered with {value!r}")
        else:
            self._ends_rightly(effect, verdict)

    def _opener(self, effect: fx.Respond) -> Request:
        """Return the request that the job was made for: another client's when its run was shared (C4)."""
        asked = self.requests[effect.request]
        for request in self._requests_of.get(effect.job, ()):
            if (request.node, request.text) == (asked.node, asked.text):
                return request
        raise Violation(f"I10 request {effect.request} is answered by a job of something else")

    def _ends_rightly(self, effect: fx.Respond, verdict: Verdict) -> None:
        """Check that the rules allow an outcome that the program itself did not cause (W4, W6)."""
        opener, name = self._opener(effect), f"request {effect.request}"
        if verdict is Verdict.WORKER_LOST:
            self._probes["worker_lost answered"] += 1
            lost = self._losses_at_most(opener.job)
            demand(lost >= LOSSES, f"W6 {name}: worker_lost after {lost} lost workers")
            return
        if verdict is Verdict.INTERNAL_ERROR:
            return  # `DegradedHosts` has checked it when the leader sent it (I17)
        demand(verdict is Verdict.EXPIRED, f"I10 {name} ends with {verdict}")
        after = self._seconds_since(opener.asked_at)
        deadline = time_to_run(self._cluster.schedule.knobs.deadline_s)
        demand(after >= deadline - MILLISECOND, f"W4 {name} expired after {after:.3f} s of {deadline}")

    def _is_refused_rightly(self, host: Host, effect: fx.Respond, refusal: Refusal) -> None:
        """Check the reason of a refusal: its gateway stops, others wait, or it waited long (W4, W10, W11)."""
        opener, name = self._opener(effect), f"request {effect.request}"
        reason = refusal.reason
        if reason is RefusalReason.UNSUPPORTED:
            asked = self.requests[effect.request]
            special = asked.java not in {0, USUAL} or asked.library
            demand(special, f"W15 {name} asks for nothing special and is refused: {refusal.message}")
            self._probes["what no worker has refused"] += 1
            return
        if reason is RefusalReason.STOPPING:
            demand(host.restart is not None, f"W10 {name}: node {host.id} refuses, and nobody stops it")
            return
        after = self._seconds_since(opener.asked_at)
        if after >= PATIENCE_S:
            return
        demand(reason is RefusalReason.OVERLOADED, f"W11 {name} is refused after {after:.3f} s: {reason}")
        # An abandoned job may still take up a place: its leader may not know yet that the client left.
        ahead = bool(self._cluster.schedule.talks) or any(
            other.job != opener.job and (other.result is None or other.abandoned)
            for other in reversed(self.requests.values())
        )
        demand(ahead, f"W4 {name} is refused: {reason}, and nobody else waits")

    # --- progress ---------------------------------------------------------------------------------------

    def shown(self, host: Host, effect: fx.StreamProgress) -> None:
        """Check live output: only for waiting clients, never of an earlier attempt, without gaps (W13)."""
        key = effect.progress.key
        attempt = (key.epoch, key.attempt)
        for number in effect.requests:
            request = self.requests.get(number)
            demand(request is not None, f"W13 nobody asked {number}")
            assert request is not None
            waits = request.node == host.id and request.result is None and not request.abandoned
            demand(waits, f"W13 request {number} does not wait at node {host.id}")
            if key.job != request.seen_job:  # shared with others first, then run alone (C4)
                request.seen_job, request.attempt = key.job, (0, 0)
            demand(attempt >= request.attempt, f"W13 request {number}: {attempt} after {request.attempt}")
            if request.attempt not in {(0, 0), attempt}:
                self._probes["progress of a second attempt shown"] += 1
            request.attempt = attempt
            for happening in request.output.take(effect.progress):
                if isinstance(happening, Wrote):
                    self._probes["output shown as it came"] += 1
                    text = request.text.encode()[happening.offset :][: happening.length]
                    demand(request.output.text(happening) == text, f"W13 request {number} is shown otherwise")
