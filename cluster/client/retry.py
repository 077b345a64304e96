"""The retry policy of both clients, without I/O."""

from __future__ import annotations

from collections.abc import Iterator

import attrs

from cluster.client.errors import Refused
from cluster.errors import ClusterError


@attrs.frozen
class Retry:
    """How often a request is sent again, and how long in between.

    Attributes:
        tries: how often it is sent at most.
        first_s: pause before the second try; doubled before each further one.
        longest_s: no pause is longer, whatever the gateway asks for.
    """

    tries: int = 6
    first_s: float = 0.25
    longest_s: float = 5.0

    def pauses(self) -> Iterator[float]:
        """One pause for each try after the first."""
        for number in range(self.tries - 1):
            yield min(self.longest_s, self.first_s * 2**number)

    def pause(self, planned_s: float, error: ClusterError) -> float:
        """The longer of the planned pause and the one that the gateway asks for, `longest_s` at most."""
        asked = error.retry_after_s if isinstance(error, Refused) else 0.0
        return min(self.longest_s, max(planned_s, asked))
