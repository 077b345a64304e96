"""Limits the practice submissions that one gateway grades at once."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager

from cluster.core.shared.quota import admits
from cluster.errors import Unavailable
from cluster.gateway.backlog_window import BacklogWindow
from cluster.gateway.routes.endpoint import RETRY_S

PRACTICE_MAX = 64
"""Submissions of all addresses, without those that are known to be long."""


class PracticeQuota:
    """The submissions in progress, by their clients' addresses."""

    def __init__(self) -> None:
        self._window = BacklogWindow(lambda: PRACTICE_MAX, per_tenant=True)

    @contextmanager
    def hold(self, address: str, size: int) -> Iterator[Callable[[], None]]:
        """Hold a place for a submission of so many bytes, and yield its `SubmitOptions.on_long`.

        Raises:
            Unavailable: the address holds as many places as it may.
        """
        window = self._window
        held = window.count_by_holder()
        if not admits(PRACTICE_MAX, held.total(), held[address]):
            raise Unavailable("you have too many open submissions: close one, or try again later", RETRY_S)
        place = window.take(address, size)

        def on_long() -> None:
            window.mark_long(place)

        try:
            yield on_long
        finally:
            window.release(place)
