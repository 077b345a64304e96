"""Remembers when work arrived that the store could not take, so that its retry is as punctual as it was."""

from __future__ import annotations

from collections import OrderedDict
from collections.abc import Hashable

from cluster.gateway.store.clock_offset import Moment

KEPT_S = 24 * 3600
OWNERS_MAX = 20_000
CONTENTS_MAX = 4
"""Of one owner. A page retries only its latest draft, and a student has few submissions under way."""


class FirstArrivals:
    """The times of each owner's latest contents, by their digests. No single owner can fill the memory."""

    def __init__(self) -> None:
        self._owners: OrderedDict[Hashable, dict[bytes, Moment]] = OrderedDict()

    def find(self, owner: Hashable, digest: bytes, now: Moment) -> Moment | None:
        """Return when this content first arrived, unless that was too long ago."""
        first = self._owners.get(owner, {}).get(digest)
        if first is None or now.monotonic - first.monotonic > KEPT_S:
            return None
        return first

    def remember(self, owner: Hashable, digest: bytes, arrival: Moment) -> None:
        """Note the first arrival of a content."""
        contents = self._owners.pop(owner, {})
        contents.pop(digest, None)
        contents[digest] = arrival
        if len(contents) > CONTENTS_MAX:
            del contents[next(iter(contents))]
        self._owners[owner] = contents
        if len(self._owners) > OWNERS_MAX:
            self._owners.popitem(last=False)

    def forget(self, owner: Hashable, digest: bytes) -> None:
        """Drop the time of a content, if there is one."""
        contents = self._owners.get(owner, {})
        contents.pop(digest, None)
        if not contents:
            self._owners.pop(owner, None)

    def forget_before(self, owner: Hashable, moment: Moment) -> None:
        """Drop the times of all contents that arrived earlier."""
        for digest, arrival in list(self._owners.get(owner, {}).items()):
            if arrival.monotonic < moment.monotonic:
                self.forget(owner, digest)
