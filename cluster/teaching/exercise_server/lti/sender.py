"""Sends the queued grades, also those of gateways that have died."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from twisted.internet.defer import CancelledError, Deferred, succeed
from twisted.internet.defer import TimeoutError as DeferredTimeout
from twisted.logger import Logger

from cluster.backoff import compute_backoff
from cluster.config.lti import Platform
from cluster.core.shared.private_text import PRIVATE
from cluster.gateway.callbacks.backoff import RETRY_AFTER_MAX_S
from cluster.gateway.claim_loop import Claim, ClaimLoop
from cluster.gateway.routes.context import RouteContext
from cluster.gateway.store.lanes import Lane
from cluster.gateway.store.store import JobStore
from cluster.gateway.store.waits import Wait
from cluster.teaching.exercise_server.lti.gradebook import BACKOFF_MAX_S, BACKOFF_S, GradebookClient
from cluster.teaching.exercise_server.store import lti
from cluster.teaching.exercise_server.store.lti import ClaimedGrade, Undelivered

POLL_S = 2.0
CONCURRENCY_MAX = 8
DELIVERY_S = 25.0
HOLD_S = DELIVERY_S + 5.0
"""Time after which the grades of a gateway that has died are sent again."""

REFUSED_BACKOFF_MAX_S = 3600.0

GRADE_WAITS = (
    Wait("grades", "held", [HOLD_S], "due IS NOT NULL"),
    Wait("grades", "due", [max(REFUSED_BACKOFF_MAX_S, RETRY_AFTER_MAX_S)]),
)


class GradeSender:
    """This gateway's part of the queue. No grade is ever given up."""

    _log = Logger()

    def __init__(self, context: RouteContext, clients: Mapping[Platform, GradebookClient]) -> None:
        self._jobs = context.jobs
        self._settings = context.settings.lti
        self._clients = clients
        self._clock = context.node.clock
        self._loop = ClaimLoop(self._clock, self._claim, self._deliver, lambda grade: grade, POLL_S)

    def start(self) -> None:
        if self._clients:
            self._loop.start()

    def stop(self) -> None:
        """Stop sending; the grades become due again."""
        self._loop.stop()

    def _claim(self, in_progress: Sequence[ClaimedGrade]) -> Deferred[Claim[ClaimedGrade]]:
        free = CONCURRENCY_MAX - len(in_progress)
        local = self._jobs.now()
        if free <= 0:
            return succeed(Claim((), None))

        def claim(store: JobStore) -> Claim[ClaimedGrade]:
            now = store.engine.now(local)
            return Claim(lti.claim(store.engine.execute, free, now, now + HOLD_S), POLL_S)

        return self._jobs.store.do_in(Lane.EXTENSION, claim)

    async def _deliver(self, grade: ClaimedGrade) -> None:
        platform = self._settings.find(grade.issuer, grade.client_id)
        failure: Undelivered | None = Undelivered("the platform is no longer registered for this tenant")
        if platform is not None and platform.tenant == grade.tenant:
            sent = Deferred.fromCoroutine(self._clients[platform].send(grade))
            try:
                failure = await sent.addTimeout(DELIVERY_S, self._clock)
            except (DeferredTimeout, CancelledError):
                failure = Undelivered("the platform does not respond")
        if not self._loop.is_running:
            return
        if failure and not failure.pause_s and not grade.tries:  # the client logs its platform's outages
            self._log.warn(
                "a grade waits:" + PRIVATE + "student {id}: {why}", id=grade.student, why=failure.reason
            )
        delay_s = _choose_delay(grade, failure) if failure else 0.0
        local = self._jobs.now()
        await self._jobs.store.do_in(
            Lane.EXTENSION,
            lambda store: lti.release(store.engine.execute, grade, failure, store.engine.now(local), delay_s),
        )


def _choose_delay(grade: ClaimedGrade, failure: Undelivered) -> float:
    """Return the seconds until the retry: the grade's own backoff, or its platform's if that is longer."""
    if not failure.was_tried:
        return failure.pause_s
    limit_s = REFUSED_BACKOFF_MAX_S if failure.is_refused else BACKOFF_MAX_S
    return max(compute_backoff(grade.tries, first_s=BACKOFF_S, max_s=limit_s), failure.pause_s)
