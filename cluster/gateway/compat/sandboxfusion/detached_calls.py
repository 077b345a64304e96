"""Calls that go on although their clients were answered with 504, as these send the same call again.

A framework that waits for a fixed time counts a call without a response as a failure of the program. So it
may ask to be answered before (`wait`), and the next call with the same body gets the place of the first one,
or its result.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable

import attrs

from twisted.internet.defer import CancelledError, Deferred, TimeoutError
from twisted.internet.interfaces import IDelayedCall, IReactorTime

from cluster.core.shared.quota import Quota
from cluster.core.shared.sizes import OVERHEAD, result_bytes
from cluster.gateway.core_bridge import JobResponse
from cluster.gateway.jobs.jobs import shielded
from cluster.limits import MIB
from cluster.wire.jobs import JobResult

KEPT_S = 15.0
"""Seconds that a call goes on without a client; frameworks come back within a few."""
KEPT_BYTES = 64 * MIB
"""Bytes of such calls and of their results; one for which there is no capacity ends, and begins anew when its
client comes back."""

Key = tuple[str, bytes]
"""The tenant, and the body of the request."""


@attrs.define(eq=False)
class _Kept:
    """A call without a client; `size` is what it takes of `KEPT_BYTES`."""

    running: Deferred[JobResponse]
    expires: IDelayedCall
    size: int


class DetachedCalls:
    """The calls without a client, by tenant and body; of equal ones the first is taken first."""

    def __init__(self, clock: IReactorTime) -> None:
        self._clock = clock
        self._calls: dict[Key, deque[_Kept]] = {}
        self._bytes = Quota(KEPT_BYTES)

    async def answer(
        self, key: Key, wait_s: float, begin: Callable[[], Deferred[JobResponse]]
    ) -> JobResponse | None:
        """Return the response to a call; None if there is none within `wait_s`, and its client may come back.

        The call ends if its client leaves.
        """
        running = self._take(key) or begin()
        try:
            return await shielded(running).addTimeout(wait_s, self._clock)
        except TimeoutError:
            self._keep(key, running)
            return None
        except CancelledError:
            running.cancel()
            raise

    def _take(self, key: Key) -> Deferred[JobResponse] | None:
        calls = self._calls.get(key)
        return self._release(key, calls[0]).running if calls else None

    def _release(self, key: Key, kept: _Kept) -> _Kept:
        self._calls[key].remove(kept)
        if not self._calls[key]:
            del self._calls[key]
        self._bytes.release(key[0], kept.size)
        if kept.expires.active():
            kept.expires.cancel()
        return kept

    def _keep(self, key: Key, running: Deferred[JobResponse]) -> None:
        if not self._bytes.admits(key[0], len(key[1])):
            running.cancel()
            return
        self._bytes.take(key[0], len(key[1]))
        expires = self._clock.callLater(KEPT_S, self._expire, key)
        kept = _Kept(running, expires, len(key[1]))
        self._calls.setdefault(key, deque()).append(kept)
        running.addCallback(self._weigh, key, kept)

    def _weigh(self, response: JobResponse | None, key: Key, kept: _Kept) -> JobResponse | None:
        """Count a result that its client has not fetched; without capacity for it, its program is run again.

        None: there was an error instead.
        """
        if kept in self._calls.get(key, ()):
            result = response and response.result
            size = result_bytes(result) if isinstance(result, JobResult) else OVERHEAD
            if response is not None and self._bytes.admits(key[0], size):
                self._bytes.take(key[0], size)
                kept.size += size
            else:
                self._release(key, kept)
        return response

    def _expire(self, key: Key) -> None:
        """End the first of these calls, which is the one whose time is over."""
        if (running := self._take(key)) is not None:
            running.cancel()
