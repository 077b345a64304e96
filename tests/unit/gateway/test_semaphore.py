"""The order in which the weighted semaphores admit waiters, and cancellation."""

from __future__ import annotations

from twisted.internet.defer import CancelledError

from cluster.gateway.semaphore import FairSemaphore
from tests.support.deferreds import failure_result_of


def test_cancelling_the_first_waiter_admits_the_next_one_that_fits() -> None:
    semaphore = FairSemaphore(lambda: 10)
    semaphore.acquire(weight=6)
    large, small, last = semaphore.acquire(weight=8), semaphore.acquire(weight=4), semaphore.acquire(weight=1)
    assert not small.called, "it must not overtake"
    large.cancel()
    failure_result_of(large, CancelledError)
    assert (small.called, last.called, semaphore.held) == (True, False, 10)


def test_a_request_above_the_capacity_is_clamped() -> None:
    semaphore = FairSemaphore(lambda: 10)
    semaphore.acquire(weight=1)
    huge = semaphore.acquire(weight=99)
    assert not huge.called
    semaphore.release(1)
    assert (huge.called, semaphore.held) == (True, 10)
    semaphore.release(99)
    assert semaphore.held == 0


def test_tenants_are_queued_fairly() -> None:
    semaphore = FairSemaphore(lambda: 2)
    order: list[str] = []
    for tenant in ("ann", "ann", "ann", "ann", "bob"):
        semaphore.acquire(tenant, 1).addCallback(lambda _none, tenant=tenant: order.append(tenant))
    for _ in range(3):
        semaphore.release()
    assert order == ["ann", "ann", "ann", "bob", "ann"]


def test_a_cancelled_waiter_gets_no_permit() -> None:
    semaphore = FairSemaphore(lambda: 2)
    waiters = [semaphore.acquire("", 1) for _ in range(4)]
    waiters[2].cancel()
    failure_result_of(waiters[2], CancelledError)
    assert not waiters[3].called
    semaphore.release()
    assert (waiters[3].called, semaphore.held) == (True, 2)
