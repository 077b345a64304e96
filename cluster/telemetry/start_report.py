"""Reports how far a worker's start is: each step to its log, and now and then the latest to other nodes.

Other nodes learn of a step by this node's metadata, which is gossiped. So a start that is soon over is not
published at all, and a long one a few times a minute.
"""

from __future__ import annotations

from collections.abc import Callable

from twisted.internet.interfaces import IReactorTime

from cluster.timer import Timer

FIRST_S = 3.0
"""Seconds from the start to the first step that is published."""
EVERY_S = 15.0
"""Seconds between two steps that are published."""


class StartReport:
    """The step at which the start is.

    Args:
        clock: a reactor's timers.
        log: called with each step once, and with each text that is published.
        publish: called with the current step, and with "" when the start is over.

    Attributes:
        text: the current step and how far it is, such as `warming the compiler (3 of 72)`; empty before and
            after the start.
    """

    def __init__(
        self, clock: IReactorTime, log: Callable[[str], None], publish: Callable[[str], None]
    ) -> None:
        self._log = log
        self._publish = publish
        self._logged: set[str] = set()
        self._published = ""
        self._timer = Timer(clock)
        self.text = ""

    def step(self, name: str, how_far: str) -> None:
        """Report the current step; an empty name says that the start is over, or was given up."""
        if not name:
            self._timer.cancel()
            self.text = ""
            self._logged.clear()
            self._publish_change()
            return
        self.text = f"{name} ({how_far})" if how_far else name
        if name not in self._logged:
            self._logged |= {name, self.text}
            self._log(self.text)
        if not self._timer.is_set:
            self._timer.set(FIRST_S, self._tell)

    def _tell(self) -> None:
        self._timer.set(EVERY_S, self._tell)
        if self.text not in self._logged:
            self._logged.add(self.text)
            self._log(self.text)
        self._publish_change()

    def _publish_change(self) -> None:
        if self.text != self._published:
            self._published = self.text
            self._publish(self.text)
