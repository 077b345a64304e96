"""The steps in which a waiting JVM loads what programs usually need."""

from __future__ import annotations

from cluster.java.jdk.cds_archive import STEPS
from cluster.java.vm.protocol import WARM_ORDER, WARM_TESTS_ORDER


class WarmUp:
    """The warm-up of one JVM. The steps for unit tests and for jars come first.

    Args:
        opening: the order that prepares the JVM for unit tests; or empty.
        jar_order: the order of a further step, for programs with jars; or empty.

    Attributes:
        has_sent_opening: whether the JVM has got `opening`, which its program then must not repeat.
    """

    def __init__(self, opening: bytes = b"", jar_order: bytes = b"") -> None:
        self._opening = opening
        self._jar_order = jar_order
        self._steps = STEPS + len([order for order in (opening, jar_order) if order])
        self.steps_done = 0
        self.has_sent_opening = False

    @property
    def is_complete(self) -> bool:
        """Whether the JVM has performed all steps."""
        return self.steps_done >= self._steps

    def begin_step(self) -> bytes:
        if self._opening and not self.has_sent_opening:
            self.has_sent_opening = True
            return self._opening + WARM_TESTS_ORDER
        order = self._jar_order or WARM_ORDER
        self._jar_order = b""
        return order

    def end_step(self) -> None:
        """Count a step that the JVM has reported."""
        self.steps_done += 1
