"""Coverage of N5 (b): a vote that was lost with a disk and regained must count in a later election."""

from __future__ import annotations

from typing import TYPE_CHECKING

from cluster.core import effects as fx

if TYPE_CHECKING:
    from tests.simulation.cluster import Cluster


class RegainedVotes:
    """Notes which voters have regained their vote, and counts the epochs that needed such a vote."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._voters: set[int] = set()

    def on_log(self, node: int, effect: fx.Log) -> None:
        """Read from a core's log that it regained its vote, or that it leads an epoch."""
        if effect.level is not fx.Level.SUMMARY:
            return
        if "gains the vote: a leader was heard" in effect.text:
            self._voters.add(node)
        elif self._voters and ": leading epoch " in effect.text:
            self._on_new_epoch(int(effect.text.rsplit(" ", 1)[1]))

    def on_disk_lost(self, node: int) -> None:
        """A node lost its disk, and with it its vote, again."""
        self._voters.discard(node)

    def _on_new_epoch(self, epoch: int) -> None:
        cluster = self._cluster
        promisers = {voter for voter, promised in cluster.checks.promised if promised == epoch}
        if len(promisers - self._voters) <= len(cluster.voters) // 2:
            cluster.probes["epoch rests on a regained vote"] += 1
