"""Runs work whose cost a client chooses, so that it delays neither other requests nor heartbeats (W12).

Small work runs on the reactor, within a time budget. Large work runs in a thread, one piece at a time, and
tenants take turns. Background work has a second thread, so that no other work waits for it. The threads share
the GIL, so such work must not make a long C call either: it passes large data to regular expressions and
encoders in slices.
"""

from __future__ import annotations

from collections.abc import Callable
from threading import Thread
from typing import TypeVar

from twisted.internet.defer import Deferred, maybeDeferred
from twisted.internet.interfaces import IReactorFromThreads, IReactorTime
from twisted.python.failure import Failure

from cluster.core.shared.sizes import program_bytes
from cluster.gateway.semaphore import FairSemaphore
from cluster.gateway.server.time_budget import TimeBudget
from cluster.wire.jobs import Program

SMALL_BYTES = 32 * 1024
"""Largest input of work on the reactor. Ordinary requests are smaller, so they never wait for the thread."""

SWITCH_INTERVAL_S = 0.001
"""For `sys.setswitchinterval`: the reactor waits this long for the GIL after each system call."""

_VALUE_BYTES = 32
"""Bytes charged for a test or an argument, even an empty one."""

T = TypeVar("T")

InThread = Callable[[Callable[[], T]], Deferred[T]]


class Offloader:
    """Decides where work runs. Work may use no state that the reactor changes, and must not log.

    Attributes:
        budget: runs small work on the reactor.
    """

    def __init__(self, clock: IReactorTime, in_thread: InThread[object]) -> None:
        self.budget = TimeBudget(clock)
        self._in_thread = in_thread
        self._turns = FairSemaphore(lambda: 1)
        self._background_turns = FairSemaphore(lambda: 1)
        self._unfinished = {False: 0, True: 0}  # by `is_background`

    def run(
        self, size: int, tenant: str, work: Callable[[], T], *, is_background: bool = False
    ) -> Deferred[T]:
        """Return the result of work on `size` bytes. Cancelling drops work that has not begun."""
        if size > SMALL_BYTES:
            return self.run_large(tenant, work, is_background=is_background)
        done: Deferred[T] = Deferred()

        def perform() -> None:
            if not done.called:
                maybeDeferred(work).chainDeferred(done)

        self.budget.do(perform)
        return done

    def wait_until_idle(self) -> Deferred[None]:
        """Return a Deferred that fires when no work is left."""
        return self.run(0, "", lambda: None).addCallback(self._wait_for_thread)

    def _wait_for_thread(self, _result: None) -> Deferred[None] | None:
        if not any(self._unfinished.values()):
            return None
        last = self.run_large("", lambda: None, is_background=not self._unfinished[False])
        return last.addCallback(self._wait_for_thread)

    def _count_finished(self, result: T, *, is_background: bool) -> T:
        self._unfinished[is_background] -= 1
        return result

    def run_large(self, tenant: str, work: Callable[[], T], *, is_background: bool = False) -> Deferred[T]:
        """Return the result of work that needs the thread, whatever the size of its input."""
        turns = self._background_turns if is_background else self._turns
        turn = turns.acquire(tenant, 1)
        done: Deferred[T] = Deferred(lambda _done: None if turn.called else turn.cancel())
        self._unfinished[is_background] += 1
        done.addBoth(self._count_finished, is_background=is_background)

        def finish(result: object) -> None:
            # The next work starts afterwards, so that the reactor handles one large result in a turn.
            if not done.called:
                done.callback(result)  # type: ignore[arg-type]  # a `Failure` makes it fail
            turns.release()

        def start(_turn: None) -> None:
            maybeDeferred(self._in_thread, work).addBoth(finish)

        turn.addCallbacks(start, lambda _cancelled: None)
        return done


def run_in_thread(reactor: IReactorFromThreads, work: Callable[[], T]) -> Deferred[T]:
    """Run work in a new thread, which does not keep the process alive."""
    done: Deferred[T] = Deferred()

    def run() -> None:
        try:
            reactor.callFromThread(done.callback, work())
        except Exception:  # any error is passed on to the caller
            reactor.callFromThread(done.errback, Failure())

    try:
        Thread(target=run, name="offloader", daemon=True).start()
    except RuntimeError:  # the host has no thread left: a stall is better than a job that never ends
        run()
    return done


def weigh_program(program: Program) -> int:
    """Return the size of work on a program, for `Offloader.run`."""
    values = len(program.uploads) + sum(1 + len(given.args) for given in program.inputs)
    return program_bytes(program) + _VALUE_BYTES * values
