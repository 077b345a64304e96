"""The reactor of a node: epoll, with every timer on the node's clock (`net.clock`)."""

from __future__ import annotations

from twisted.internet.epollreactor import EPollReactor
from twisted.internet.main import installReactor
from twisted.logger import Logger

from cluster.net.clock import monotonic_seconds
from cluster.twisted_internals import ReactorInternals

BULK_TURN_S = 0.02
"""Time in each iteration for the descriptors whose `is_bulk` is true: the port and connections of clients."""


class BootTimeReactor(ReactorInternals, EPollReactor):
    """Epoll, with every timer on the node's clock.

    A node wakes up with cold CPU caches, so its CPU time depends on how often it wakes up, and on how much
    code it passes through each time. `timeout` and `doIteration` reduce both.
    """

    _logger = Logger()

    def __init__(self) -> None:
        """Make the epoll object; `install` is what a process calls."""
        super().__init__()  # type: ignore[no-untyped-call]  # Twisted does not annotate it
        self._epoll, self._by_descriptor, self._dispatch = self.get_polling()
        self._postponed: list[int] = []

    seconds = staticmethod(monotonic_seconds)

    @property
    def postponed_count(self) -> int:
        """Clients whose events did not fit into the last iteration."""
        return len(self._postponed)

    def timeout(self) -> float | None:
        """Return the seconds until the next timer; unlike Twisted, don't wake up for a cancelled one."""
        self.drop_cancelled_timers()
        return super().timeout()

    def doIteration(self, delay: float | None) -> None:
        """Wait for events and handle them, without the context that Twisted sets up for its legacy log."""
        bulk = {}
        for descriptor, event in self._epoll.poll(-1 if delay is None else delay, len(self._by_descriptor)):
            if getattr(self._by_descriptor.get(descriptor), "is_bulk", False):
                bulk[descriptor] = event
            else:
                self._handle(descriptor, event)
        if bulk or self._postponed:
            self._handle_bulk(bulk)

    def _handle_bulk(self, events: dict[int, int]) -> None:
        """Handle events for a limited time, so that thousands of TLS clients delay no heartbeat (W12).

        Epoll reports the others again, and then they come first.
        """
        earlier = [descriptor for descriptor in self._postponed if descriptor in events]
        remaining = iter(dict.fromkeys([*earlier, *events]))
        deadline = self.seconds() + BULK_TURN_S
        for descriptor in remaining:
            self._handle(descriptor, events[descriptor])
            if self.seconds() >= deadline:
                break
        self._postponed = list(remaining)

    def _handle(self, descriptor: int, event: int) -> None:
        selectable = self._by_descriptor.get(descriptor)
        if selectable is None:  # an earlier handler has removed it
            return
        try:
            self._dispatch(selectable, descriptor, event)
        except Exception:  # the other events must still be handled
            self._logger.failure("internal error while a connection was closed: the node continues")


def install() -> BootTimeReactor:
    """Install a `BootTimeReactor` as the process's reactor.

    Must come before anything imports `twisted.internet.reactor`, as Klein does.

    Raises:
        ReactorAlreadyInstalledError: a reactor is already installed.
    """
    reactor = BootTimeReactor()
    installReactor(reactor)
    return reactor
