"""The schedule of a drill's faults: their kinds, order and times, all decided by a seed (pure).

A schedule shuffles a list of all kinds of faults and goes through it, again and again, so that every kind
occurs. The kinds that end a leadership are in the list several times. A fault names the nodes that it hits by
role (`leader`, `follower`, `gateway`); which nodes these are is looked up when the fault begins.
"""

from __future__ import annotations

import enum
import random
from collections.abc import Collection, Iterator, Sequence

import msgspec

from cluster.local.namespaces import Link

LEADER = "leader"
FOLLOWER = "follower"
GATEWAY = "gateway"


class Kind(enum.StrEnum):
    """Kinds of faults. Their order and weights decide the schedule of a seed.

    Attributes:
        family: the signal that the nodes get, or else the mechanism. A `cut` partitions the network.
        roles: those of the nodes that it hits.
        weight: how often it occurs in each round of a schedule.
    """

    family: str
    roles: tuple[str, ...]
    weight: int

    def __new__(cls, label: str, family: str, roles: tuple[str, ...] = (), weight: int = 1) -> Kind:
        kind = str.__new__(cls, label)
        kind._value_ = label
        kind.family = family
        kind.roles = roles
        kind.weight = weight
        return kind

    KILL_LEADER = "kill -9 leader", "SIGKILL", (LEADER,), 4
    KILL_FOLLOWER = "kill -9 follower", "SIGKILL", (FOLLOWER,), 2
    KILL_BOTH = "kill -9 leader and follower", "SIGKILL", (LEADER, FOLLOWER)
    KILL_TWO_LEADERS = "kill -9 two leaders in a row", "SIGKILL", (LEADER, LEADER)
    KILL_GATEWAY = "kill -9 gateway", "SIGKILL", (GATEWAY,), 3
    PAUSE_LEADER = "SIGSTOP leader", "SIGSTOP", (LEADER,), 2
    PAUSE_FOLLOWER = "SIGSTOP follower", "SIGSTOP", (FOLLOWER,), 2
    PAUSE_GATEWAY = "SIGSTOP gateway", "SIGSTOP", (GATEWAY,)
    LOSE_GATEWAY = "gateway lost with its disk", "SIGKILL", (GATEWAY,), 3
    DRAIN_LEADER = "SIGTERM leader", "SIGTERM", (LEADER,)
    DRAIN_FOLLOWER = "SIGTERM follower", "SIGTERM", (FOLLOWER,)
    DRAIN_GATEWAY = "SIGTERM gateway", "SIGTERM", (GATEWAY,)
    ROLL = "rolling restart", "SIGTERM", (GATEWAY,)  # and all other nodes, one at a time
    CUT_LEADER = "cut off leader", "cut", (LEADER,), 2
    CUT_FOLLOWER = "cut off follower", "cut", (FOLLOWER,)
    CUT_GATEWAY = "cut off gateway", "cut", (GATEWAY,)
    MUTE_LEADER = "leader is not heard", "cut", (LEADER,)
    DEAF_LEADER = "leader hears nobody", "cut", (LEADER,)
    DEAF_FOLLOWER = "follower hears nobody", "cut", (FOLLOWER,)
    CUT_LINK = "cut between leader and follower", "cut", (FOLLOWER, LEADER)
    SPLIT = "split: leader, follower and gateway on one side", "cut", (LEADER, FOLLOWER, GATEWAY)
    RESTART_DATABASE = "database restart", "database", (), 8
    STARVE = "follower starved of CPU time", "starvation", (FOLLOWER,)
    FILL_DISK = "follower's disk full", "disk", (FOLLOWER,)
    FILL_LEADERS_DISK = "leader's disk full", "disk", (LEADER,)
    REMOVE_LIBJVM = "JDK without libjvm.so", "jdk"
    REMOVE_TZDB = "JDK without tzdb.dat", "jdk"
    GATEWAY_LINK = "link between gateway and leader broken", "gateway-link", (GATEWAY, LEADER)
    GATEWAY_TO_LEADER = "link from gateway to leader broken", "gateway-link", (GATEWAY, LEADER)
    LEADER_TO_GATEWAY = "link from leader to gateway broken", "gateway-link", (GATEWAY, LEADER)
    FOLLOWER_LINK = "link between follower and leader broken", "peer-link", (FOLLOWER, LEADER)
    FOLLOWER_TO_LEADER = "link from follower to leader broken", "peer-link", (FOLLOWER, LEADER)
    LEADER_TO_FOLLOWER = "link from leader to follower broken", "peer-link", (FOLLOWER, LEADER)


_PARTIAL_FAMILIES = {
    family: frozenset(kind for kind in Kind if kind.family == family)
    for family in ("starvation", "disk", "jdk", "gateway-link", "peer-link")
}
PARTIAL = frozenset[Kind]().union(*_PARTIAL_FAMILIES.values())
"""Kinds after which all nodes still run. They last until status names them."""

OUTAGES = frozenset(Kind) - PARTIAL
"""Kinds that take nodes away for a few seconds."""

SELECTIONS = {"outages": OUTAGES, "partial": PARTIAL, **_PARTIAL_FAMILIES}
"""The values of `drill --faults`."""

PAUSE_S = (1.0, 6.0)
"""Shortest and longest pause between the cluster's recovery and the next fault."""

OUTAGE_S = (0.5, 6.0)
"""Shortest and longest time for which the nodes that a fault hits stay away."""


class Fault(msgspec.Struct, frozen=True):
    """One entry of a schedule.

    Attributes:
        number: counts from 1.
        pause_s: time from the cluster's recovery from the previous fault to this one.
        outage_s: time until the nodes that were hit come back.
        pick: from 0 to below 1; selects one of several followers or gateways.
    """

    number: int
    kind: Kind
    pause_s: float
    outage_s: float
    pick: float


def select_links(kind: Kind, hit: Sequence[int], nodes: Collection[int]) -> set[Link]:
    """Return the links (from, to) that a fault takes away, given the nodes of its roles."""
    if kind is Kind.CUT_LINK or kind in PARTIAL:
        outgoing = {(hit[0], hit[1])}
    else:
        outgoing = {(sender, receiver) for sender in hit for receiver in nodes if receiver not in hit}
    incoming = {(receiver, sender) for sender, receiver in outgoing}
    if kind in {Kind.MUTE_LEADER, Kind.GATEWAY_TO_LEADER, Kind.FOLLOWER_TO_LEADER}:
        return outgoing
    if kind in {Kind.DEAF_LEADER, Kind.DEAF_FOLLOWER, Kind.LEADER_TO_GATEWAY, Kind.LEADER_TO_FOLLOWER}:
        return incoming
    return outgoing | incoming


def _keeps_service(kind: Kind, peers: int, gateways: int) -> bool:
    """Whether a majority of the peers, and a gateway, remain. A single broken link takes no node away."""
    away = () if kind is Kind.CUT_LINK or kind in PARTIAL else kind.roles
    return 2 * (len(away) - away.count(GATEWAY)) < peers and away.count(GATEWAY) < gateways


def faults(
    seed: int,
    *,
    peers: int,
    gateways: int,
    cuts: bool,
    shared: bool = False,
    database: bool = False,
    kinds: Collection[Kind] = OUTAGES,
) -> Iterator[Fault]:
    """Yield the endless schedule of a seed; it has those `kinds` that leave such a cluster able to serve.

    Without `cuts` no fault partitions the network, and a gateway loses its disk only if the jobs are in a
    `shared` database, which restarts only with `database`. The same seed gives another schedule then.
    """
    rng = random.Random(seed)  # noqa: S311 - a schedule must be repeatable, not unguessable
    possible = [
        kind
        for kind in Kind
        for _ in range(kind.weight)
        if kind in kinds
        and _keeps_service(kind, peers, gateways)
        and (cuts or kind.family != "cut")
        and (shared or kind is not Kind.LOSE_GATEWAY)
        and (database or kind is not Kind.RESTART_DATABASE)
    ]
    number = 0
    while True:
        rng.shuffle(possible)
        for kind in possible:
            number += 1
            yield Fault(
                number, kind, round(rng.uniform(*PAUSE_S), 2), round(rng.uniform(*OUTAGE_S), 2), rng.random()
            )
