"""Random small gossip clusters whose members come, go and come back, with old datagrams replayed.

I12 is checked from outside: what one node shows of another never goes back, not even across its removal; a
node that was dead when another started is never ALIVE there; a dead node is FAILED everywhere in time; one
that came back is ALIVE everywhere in time; and without any fault no node is shown as FAILED.
"""

from __future__ import annotations

from cluster.config import GossipSettings
from cluster.ids import NodeId, Status
from cluster.wire.messages import FactsDelta, FactsWanted, Gossip
from tests.simulation.clock import MS, SECOND
from tests.simulation.gossip_world import GossipWorld
from tests.simulation.violation import Violation, require

T = 0.25
SETTINGS = GossipSettings(interval_s=T)
FAILED_ROUNDS = 20
"""Rounds after which a dead node is FAILED everywhere: `fail_rounds` after the last news of it has spread."""

RECOVERY_ROUNDS = 24
STARTUP_S = 8.0

Message = Gossip | FactsWanted | FactsDelta


class GossipRun:
    """One seed."""

    def __init__(self, seed: int) -> None:
        draw = self.draw = GossipWorld(seed, settings=SETTINGS).chance.stream("gossip shape")
        count = draw.between(4, 14)
        loss = (0.0, 0.1, 0.2)[draw.between(0, 2)]
        self.world = GossipWorld(seed, settings=SETTINGS, loss=loss, seeds=(1, 2))
        self.ids = list(range(1, count + 1))
        self.recorded: list[tuple[int, Message, int]] = []
        self.highest_keys: dict[tuple[int, int], tuple[int, int]] = {}
        self.started_at: dict[int, int] = {}
        self.died_at: dict[int, int] = {}
        self.boots = dict.fromkeys(self.ids, 1_700_000_000)
        self.world.tap = self._tap
        self._stride = draw.between(3, 40)

    def run(self) -> None:
        """Let one node die for good, one come back, and one join late, while old datagrams arrive again."""
        world = self.world
        draw = self.draw
        for node in self.ids:
            self._start(node)
        world.run(STARTUP_S)
        self._check_views()
        false_failures = [v for v in world.status_changes if v[3] is Status.FAILED]
        require(not false_failures or world.loss, f"G3 declared failed without a fault: {false_failures[:3]}")
        require(world.knows_all(), "G2 not everybody is known after a quiet start")
        dead, returning = draw.sample(tuple(self.ids[2:]), 2)
        self._kill(dead)
        self._kill(returning)
        self._run_checked(FAILED_ROUNDS * T)
        for node in world.members:
            status = world.status(node, dead)
            require(
                status not in (Status.ALIVE, Status.SUSPECT), f"G3 node {node} still shows {dead} as {status}"
            )
        self._replay_old(dead)
        late = len(self.ids) + 1
        self.boots[late] = 1_700_000_000
        self._start(late)
        self.boots[returning] += 9
        self._start(returning)
        self._replay_old(dead)
        self._replay_to(late, dead)
        self._run_checked(RECOVERY_ROUNDS * T)
        for node in world.members:
            for other in world.members:
                ok = node == other or world.status(node, other) is Status.ALIVE
                require(ok, f"G2 node {node} shows {other} as {world.status(node, other)}")
            status = world.status(node, dead)
            require(status is not Status.ALIVE, f"I12 node {node} shows the dead {dead} as {status}")
        self._run_checked(30 * T)

    def _start(self, node: int) -> None:
        self.world.start(node, boot=self.boots[node])
        self.started_at[node] = self.world.now
        self.died_at.pop(node, None)
        self.highest_keys = {pair: highest for pair, highest in self.highest_keys.items() if pair[0] != node}

    def _kill(self, node: int) -> None:
        self.world.kill(node)
        self.died_at[node] = self.world.now

    def _tap(self, sender: int, to: int, message: Message) -> None:
        del to
        if len(self.recorded) < 4000:
            self.recorded.append((sender, message, self.boots[sender]))

    def _replay_old(self, dead: int) -> None:
        """Replay old entries about a dead node, from live nodes to nodes that knew it while it lived.

        (A node that started later can't tell old entries from new ones; sealing protects it.)
        """
        for sender, message, boot in self.recorded[:: self._stride]:
            if sender in self.world.members and self.boots[sender] == boot and sender != dead:
                for to in list(self.world.members):
                    if to != sender and self.started_at[to] < self.died_at[dead]:
                        self.world.replay(sender, to, boot, message, self.draw.between(0, 4000))

    def _replay_to(self, late: int, dead: int) -> None:
        """Replay one old entry about a dead node, once, to a node that joined later and never heard of it."""
        old = [
            (sender, message, boot)
            for sender, message, boot in self.recorded
            if isinstance(message, Gossip)
            and sender not in (dead, late)
            and boot == self.boots[sender]
            and any(entry.node == dead for entry in message.entries)
        ]
        for sender, message, boot in old[-1:]:
            self.world.replay(sender, late, boot, message, 20)

    def _run_checked(self, seconds: float) -> None:
        for _ in range(int(seconds / T)):
            self.world.run(T)
            self._check_views()

    def _check_views(self) -> None:
        """Check that no heartbeat decreases, and that dead nodes stay dead."""
        for node, member in self.world.members.items():
            member.core.validate()
            for view in member.core.snapshot(self.world.now / SECOND).members:
                if view.node == node:
                    continue
                pair = (node, int(view.node))
                key = (int(view.boot), view.heartbeat)
                highest = self.highest_keys.get(pair, (0, 0))
                require(
                    key >= highest or key == (0, 0),
                    f"I12 node {node} shows {view.node} at {key}: was {highest}",
                )
                revived = key == highest and view.status is Status.ALIVE and self._is_long_dead(view.node)
                require(not revived, f"I12 node {node} shows the dead {view.node} as alive again")
                self.highest_keys[pair] = max(key, highest)

    def _is_long_dead(self, node: NodeId) -> bool:
        died = self.died_at.get(int(node))
        return died is not None and self.world.now - died > FAILED_ROUNDS * int(T * 1000) * MS


def run_seed(seed: int) -> str:
    """Run one seed; return its violation, or an empty string."""
    try:
        GossipRun(seed).run()
    except AssertionError as error:
        return str(error) if isinstance(error, Violation) else f"core: {error}"
    return ""
