"""Grades the stored attempts that have no result yet, also those of gateways that have died.

Regrades take the capacity that new submissions leave.
"""

from __future__ import annotations

from collections.abc import Container, Sequence
from functools import partial

import msgspec

from twisted.internet.defer import Deferred
from twisted.logger import Logger

from cluster.api.job_log import Correlation
from cluster.backoff import compute_backoff
from cluster.errors import ConfigError, Unavailable
from cluster.exercises.service.catalog import Catalog
from cluster.exercises.service.recorder import EARLIER_RELEASE, Reason, record_grades
from cluster.exercises.service.runner import Graded, Runner
from cluster.exercises.store import attempts, exercises, regrades, rosters
from cluster.exercises.store.attempts import ClaimedAttempt
from cluster.exercises.store.exercises import Selection
from cluster.gateway.claim_loop import Claim, ClaimLoop
from cluster.gateway.routes.context import RouteContext
from cluster.gateway.store.store import JobStore

POLL_S = 2.0
HOLD_S = 12.0
"""Time after which the attempts of a gateway that has died are graded again."""

TRIES_MAX = 3
"""Gradings of an attempt that the cluster starts and does not finish. A refusal is retried without limit."""

HOST_TRIES_MAX = 6
"""Gradings of an attempt that the workers' hosts fail, with exponential backoff. They are bounded, because
the retries themselves may be what overloads the hosts. In an overload the leader adds its own retries only to
the first grading."""

RETRY_S = 10.0
PER_SLOT = 2
"""Attempts that are graded at once, for each slot of the cluster. Regrades take only free slots."""


class AttemptQueue:
    """This gateway's part of the queue.

    Attributes:
        key: signs the students' credentials; empty until the store has been read.
    """

    _log = Logger()

    def __init__(self, context: RouteContext, catalog: Catalog, runner: Runner) -> None:
        self.key = b""
        self._jobs = context.jobs
        self._catalog = catalog
        self._runner = runner
        self._waiters: dict[tuple[int, int], list[Deferred[None]]] = {}
        self._loop = ClaimLoop(
            context.node.clock, self._claim, self._complete, lambda each: (each.id, each.is_regrade), POLL_S
        )

    def start(self) -> None:
        self._loop.start()

    def stop(self) -> None:
        """Stop grading; the attempts become due again."""
        self._loop.stop()

    def wake(self) -> None:
        """Claim attempts, as far as there is capacity."""
        self._loop.wake()

    def watch(self, student: int, number: int) -> Deferred[None]:
        """Return a Deferred that fires when this gateway has stored the result of an attempt."""

        def remove(waiter: Deferred[None]) -> None:
            self._waiters[student, number].remove(waiter)
            if not self._waiters[student, number]:
                del self._waiters[student, number]

        waiter: Deferred[None] = Deferred(remove)
        self._waiters.setdefault((student, number), []).append(waiter)
        return waiter

    def _claim(self, in_progress: Sequence[ClaimedAttempt]) -> Deferred[Claim[ClaimedAttempt]]:
        """Claim further attempts, and renew the claims of those in progress."""
        slots = self._jobs.requests.slots()
        local = self._jobs.now()
        held = [each.id for each in in_progress if not each.is_regrade]
        regrading = [each.id for each in in_progress if each.is_regrade]

        def claim(store: JobStore) -> tuple[bytes, list[ClaimedAttempt]]:
            execute = store.engine.execute
            now = store.engine.now(local)
            free = max(max(PER_SLOT * slots, 1) - len(held), 0)
            claimed = attempts.claim(execute, free, now, now + HOLD_S, held)
            idle = max(max(slots, 1) - len(in_progress) - len(claimed), 0)
            claimed += regrades.claim(execute, idle, now, now + HOLD_S, regrading)
            return exercises.read_key(execute), claimed

        def keep_key(found: tuple[bytes, list[ClaimedAttempt]]) -> Claim[ClaimedAttempt]:
            self.key, claimed = found
            return Claim(claimed, POLL_S)

        return self._jobs.store.do(claim).addCallback(keep_key)

    async def _complete(self, attempt: ClaimedAttempt) -> None:
        try:
            graded = await self._grade(attempt)
        except Unavailable as error:
            await self._postpone(attempt, error.retry_after_s, attempt.tries)
            return
        if graded.has_host_fault and attempt.tries + 1 < HOST_TRIES_MAX:
            await self._postpone(attempt, compute_backoff(attempt.tries, first_s=RETRY_S), attempt.tries + 1)
            return
        if not graded.is_final and attempt.tries + 1 < TRIES_MAX:
            await self._postpone(attempt, RETRY_S, attempt.tries + 1)
            return
        if graded.trouble:  # only ids: the reason may name a hidden test
            self._log.warn(
                "attempt {id} of exercise {exercise} has no points", id=attempt.id, exercise=attempt.exercise
            )

        in_use = self._jobs.requests.uploads_in_use
        await self._jobs.store.do(partial(_finish, attempt, graded, self._jobs.now(), in_use))
        if not attempt.is_regrade:
            for waiter in self._waiters.pop((attempt.student, attempt.number), ()):
                waiter.callback(None)

    async def _grade(self, attempt: ClaimedAttempt) -> Graded:
        try:
            loaded = await self._catalog.get(attempt.exercise, attempt.version)
        except ConfigError as error:  # a gateway of a newer release may know the version
            raise Unavailable(str(error), RETRY_S) from error
        correlation = Correlation(attempt=f"{attempt.exercise}/{attempt.student}/{attempt.number}")
        files = attempts.decode_files(attempt.files)
        return await self._runner.grade(
            attempt.tenant, loaded, files, correlation, is_retry=attempt.tries > 0
        )

    def _postpone(self, attempt: ClaimedAttempt, delay_s: float, tries: int) -> Deferred[None]:
        now = self._jobs.now()
        postpone = regrades.postpone if attempt.is_regrade else attempts.postpone
        return self._jobs.store.do(
            lambda store: postpone(store.engine.execute, attempt, store.engine.now(now) + delay_s, tries)
        )


def _finish(
    attempt: ClaimedAttempt, graded: Graded, local: float, uploads_in_use: Container[str], store: JobStore
) -> None:
    execute = store.engine.execute
    encoded = msgspec.msgpack.encode(graded.results)
    finish = regrades.finish if attempt.is_regrade else attempts.finish
    is_stored = finish(execute, attempt, graded.results.public, encoded, is_free=graded.is_free)
    if not is_stored:  # the student may have been erased meanwhile
        rosters.delete_uploads(store.engine, attempt.tenant, attempt.files, uploads_in_use)
    elif exercise := exercises.find(execute, attempt.exercise):
        reason = Reason("attempt", f"attempt {attempt.number} was graded")
        record_grades(
            execute,
            exercise,
            Selection(exercise.id, students=(attempt.student,)),
            EARLIER_RELEASE if attempt.is_regrade else reason,
            store.engine.now(local),
        )
