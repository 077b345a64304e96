"""Checks what one node shows of another (I12): it never goes back, and dead nodes stay dead."""

from __future__ import annotations

import attrs

from cluster.core.membership.snapshot import MembershipSnapshot
from cluster.ids import Status
from tests.simulation.clock import SECOND
from tests.simulation.violation import Violation

BURIED_NS = 5 * SECOND
"""Time after which no datagram of a dead node is under way any more, whatever the seed."""

CHECK_INTERVAL_NS = SECOND // 2
"""An observer with few events is checked this often, so that a change is noticed when it happens."""


@attrs.define(eq=False)
class GossipWatch:
    """Checks I12 for all pairs of an observer and another node."""

    _died_at: dict[int, int] = attrs.Factory(dict)
    _checked_at: dict[int, int] = attrs.Factory(dict)
    _last_views: dict[tuple[int, int], tuple[tuple[int, int], Status]] = attrs.Factory(dict)

    def on_start(self, node: int) -> None:
        """A node starts: it knows nothing of the others yet."""
        self._died_at.pop(node, None)
        for pair in [pair for pair in self._last_views if pair[0] == node]:
            del self._last_views[pair]

    def on_death(self, node: int, now: int) -> None:
        """A node died, at this true time."""
        self._died_at[node] = now

    def is_due(self, observer: int, now: int) -> bool:
        """Whether the observer's last check is too long ago."""
        return now - self._checked_at.get(observer, 0) >= CHECK_INTERVAL_NS

    def check(self, observer: int, snapshot: MembershipSnapshot, now: int) -> None:
        """Check what the observer shows at this true time."""
        self._checked_at[observer] = now
        for view in snapshot.members:
            node = int(view.node)
            if node == observer:
                continue
            key = (int(view.boot), view.heartbeat)
            before, status = self._last_views.get((observer, node), ((0, 0), Status.UNKNOWN))
            if key == (0, 0):
                continue  # removed, but for its tombstone
            if key < before:
                raise Violation(f"I12 node {observer} shows {node} at {key}: was {before}")
            died_at = self._died_at.get(node)
            is_revived = view.status is Status.ALIVE and status is not Status.ALIVE
            is_long_dead = died_at is not None and now - died_at > BURIED_NS
            if is_revived and is_long_dead:
                raise Violation(f"I12 node {observer} shows the dead {node} as alive again")
            self._last_views[observer, node] = (key, view.status)
