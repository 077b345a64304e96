"""Every private name of Twisted that the product uses. Check them before raising the limit on its version.

The classes come before Twisted's own among the bases of a class, and import nothing of Twisted.
"""

from __future__ import annotations

import heapq
from typing import Any


class ChannelInternals:
    """The private parts of `HTTPChannel`."""

    def refuse_malformed(self) -> None:
        """Respond to a request in which Twisted found an error; Twisted's own response gives no reason."""
        raise NotImplementedError  # the channel of `gateway.server.connection` overrides this method

    def _respondToBadRequestAndDisconnect(self) -> None:
        self.refuse_malformed()

    def buffer_input(self) -> None:
        """Keep raw data for the next request from now on, as Twisted does while it handles a request."""
        self._handlingRequest = True


class ReactorInternals:
    """The private parts of `EPollReactor`."""

    def get_polling(self: Any) -> tuple[Any, dict[int, Any], Any]:
        """Return the epoll object, the selectables by descriptor, and the function that handles an event."""
        return self._poller, self._selectables, self._doReadOrWrite

    def drop_cancelled_timers(self: Any) -> None:
        """Remove the cancelled timers that are due first, which Twisted does only when they are due."""
        self._insertNewDelayedCalls()
        timers = self._pendingTimedCalls
        while timers and timers[0].cancelled:
            heapq.heappop(timers)
            self._cancellations -= 1
