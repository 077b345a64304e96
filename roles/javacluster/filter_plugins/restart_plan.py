"""Ansible filters that decide which nodes restart, and in which order. They are pure functions."""

from __future__ import annotations

import hashlib
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import asdict, dataclass, field, fields, replace
from typing import Any

Member = Mapping[str, Any]
"""An entry of `members` in node.yml."""

ROLE_ORDER = ("gateway", "worker", "peer")
"""The order of a rolling restart; among the peers, the leader is last."""
ALLOW_OUTAGE = "`-e javacluster_allow_outage=true`"
OTHER_PEERS = "the list of peers"
WITHOUT_RESTART = frozenset({"none", "update", "reload"})
EPOCH_MARGIN = 1000
"""A granted vote begins this far above all known epochs: a dead worker may have followed a later leader."""


@dataclass(frozen=True)
class Node:
    """A reachable host of the run.

    Attributes:
        action: what it needs: none, update, reload, restart or start.
        changes: the reasons for that action.
        duty: what it does now: none (stopped, or without a leader), impaired, member or leader.
        members: those of its installed node.yml; empty on a new host.
        has_other_voters: whether its record was written under another list of peers (N1).
        voters: the ids in its record, if a leader has stamped them; otherwise the peers of `members` vote.
        reloads_peers: whether peer_change.py changes its peers online.
        has_other_timings: whether its `timing` or `gossip` settings change (G7).
        has_other_secrets: whether its authority or key is no longer the cluster's.
        has_expired: whether its installed certificate, or that of its authority, has expired.
        may_vote: whether its record lets it vote (N5).
        accepted: the highest epoch in its record.
        required_votes: how many other peers must be able to vote before it stops.
        other_votes: ids of the other peers that can vote now.
        offers: the JDKs and libraries with which it takes jobs now; empty if it has no slot.
    """

    host: str
    id: int
    role: str
    action: str
    duty: str
    changes: Sequence[str] = ()
    members: Sequence[Member] = ()
    has_other_voters: bool = False
    voters: Sequence[int] = ()
    reloads_peers: bool = False
    has_other_timings: bool = False
    has_other_secrets: bool = False
    has_expired: bool = False
    may_vote: bool = False
    accepted: int = 0
    required_votes: int = 0
    other_votes: Sequence[int] = ()
    offers: Sequence[str] = ()

    @property
    def is_serving(self) -> bool:
        """Whether a restart may affect clients."""
        return self.duty != "none"

    @property
    def old_voters(self) -> set[int]:
        """The ids of the peers whose votes it counts now."""
        return set(self.voters) or _ids(self.members, "peer")


@dataclass
class Plan:
    """The steps of playbooks/nodes.yml in their order, as lists of hosts.

    Attributes:
        refusal: why nothing may be done; empty if the plan is safe.
        summary: the plan, as lines for the operator.
        stop: stop before anything else.
        together: change at once.
        in_turn: restart one batch after the other.
        batches: the number of hosts in each batch of `in_turn`.
        held: stay unchanged, because the quorum needs them.
        unknown: gateways that can't be ready before the peers have restarted, and so are not awaited.
        restart: restart, although a reload would read their changed files.
        accept_voters: get the new list of peers into their records.
        grant_epoch: each peer gets its vote before it starts, for the epochs above this; 0 if none does.
    """

    refusal: str = ""
    summary: list[str] = field(default_factory=list)
    stop: list[str] = field(default_factory=list)
    together: list[str] = field(default_factory=list)
    in_turn: list[str] = field(default_factory=list)
    batches: list[int] = field(default_factory=list)
    held: list[str] = field(default_factory=list)
    unknown: list[str] = field(default_factory=list)
    restart: list[str] = field(default_factory=list)
    accept_voters: list[str] = field(default_factory=list)
    grant_epoch: int = 0


@dataclass(frozen=True)
class Run:
    """The inventory and the operator's options.

    Attributes:
        members: the wanted members.
        unreachable: ids of members whose hosts do not respond.
        leaving: retired hosts whose nodes still run, with their roles.
        too_old: hosts, also retired ones, whose release can't run beside the new one. They count as stopped.
        is_rolling: whether a common restart is forbidden.
        allows_outage: whether the operator accepts the loss of the quorum.
        is_recovery: whether playbooks/recover_majority.yml has stopped all nodes and fenced the lost ones.
        worker_batch: how many workers may restart together.
    """

    members: Sequence[Member]
    unreachable: Sequence[int] = ()
    leaving: Mapping[str, str] = field(default_factory=dict)
    too_old: Sequence[str] = ()
    is_rolling: bool = False
    allows_outage: bool = False
    is_recovery: bool = False
    worker_batch: int = 1


def hash_voters(members: Sequence[Member], cluster: str) -> str:
    """Return the hash of the voter list that a record must have (N1), like `cluster.ids.voters_hash`."""
    text = ",".join(map(str, sorted(_ids(members, "peer"))))
    return hashlib.sha256(f"{cluster}:{text}".encode()).hexdigest()[:16]


def _ids(members: Sequence[Member], role: str) -> set[int]:
    return {int(member["id"]) for member in members if member["role"] == role}


def _endpoints(members: Sequence[Member], role: str) -> dict[int, tuple[str, int, int]]:
    return {
        int(member["id"]): (member["host"], int(member["udp"]), int(member.get("tcp", 0)))
        for member in members
        if member["role"] == role
    }


def _hosts(nodes: Iterable[Node]) -> list[str]:
    return [node.host for node in nodes]


def _waits_for_expired_leader(nodes: Sequence[Node]) -> bool:
    """Whether a node would restart before the leader, and could not connect to it again."""
    has_expired_leader = any(node.duty == "leader" and node.has_expired for node in nodes)
    return has_expired_leader and any(node.duty != "leader" and node.action == "restart" for node in nodes)


def _find_conflicts(node: Node, nodes: Sequence[Node], run: Run) -> list[str]:
    """Return the changes after which the node can't work with unchanged nodes."""
    has_other_peers = bool(node.members) and _endpoints(node.members, "peer") != _endpoints(
        run.members, "peer"
    )
    conflicts = {
        OTHER_PEERS: node.has_other_voters or (has_other_peers and not node.reloads_peers),
        "the timings": node.has_other_timings,
        "the keys": node.has_other_secrets,
        "expired certificates": node.has_expired and _waits_for_expired_leader(nodes),
    }
    return [name for name, applies in conflicts.items() if applies]


def _find_left_out(nodes: Sequence[Node], run: Run, *roles: str) -> list[int]:
    """Return the ids of the members with these roles that `--limit` excludes."""
    wanted: set[int] = set()
    for role in roles:
        wanted |= _ids(run.members, role)
    return sorted(wanted - {node.id for node in nodes} - set(run.unreachable))


def _needs_the_others(node: Node, nodes: Sequence[Node], run: Run) -> bool:
    """Whether a conflicting change of the node needs a common restart, and is not just its catching up."""
    if node.role != "worker":
        return node.is_serving
    # A ready worker has the settings that peers outside `--limit` keep. With old keys, it follows lost peers.
    return node.duty == "member" and not node.has_other_secrets and bool(_find_left_out(nodes, run, "peer"))


def _needs_granted_votes(nodes: Sequence[Node], run: Run) -> bool:
    """Whether all peers stop for a new list, in which too few could vote to elect a leader (N5)."""
    peers = [node for node in nodes if node.role == "peer"]
    voting = {node.id for node in peers if node.may_vote}

    def has_old_majority(node: Node) -> bool:
        """An interrupted run may have stopped the peers; a lost majority needs a recovery instead."""
        return node.is_serving or 2 * len(node.old_voters & voting) > len(node.old_voters)

    return (
        {node.id for node in peers} == _ids(run.members, "peer")
        and any(node.has_other_voters and has_old_majority(node) for node in peers)
        and 2 * len(voting) <= len(peers)
    )


def _refuse_common_restart(nodes: Sequence[Node], run: Run, cause: str) -> str:
    """Return why a serving cluster must not restart; empty if it will serve again."""
    if run.is_rolling or _find_left_out(nodes, run, "peer", "gateway"):
        return f"a change of {cause} needs a common restart: run playbooks/site.yml on every host"
    if run.allows_outage or _needs_granted_votes(nodes, run):
        return ""
    peers = _ids(run.members, "peer")
    voting = sorted(node.id for node in nodes if node.id in peers and node.may_vote)
    if len(voting) > len(peers) // 2:
        return ""
    remedy = "Start the others" if peers & set(run.unreachable) else "Run playbooks/recover_majority.yml"
    return (
        f"after a change of {cause}, only the peers {voting} of {sorted(peers)} could vote, which is no "
        f"majority: a new peer gets its vote from a leader. {remedy}, or add fewer peers at a time"
    )


def _warn_of_second_cluster(nodes: Sequence[Node], run: Run) -> list[str]:
    """Return a warning if a majority of an old list of peers is not stopped by this run (N1)."""
    leaving = list(run.leaving.values()).count("peer")
    for node in nodes:
        old = node.old_voters
        absent = old - {each.id for each in nodes}
        if node.has_other_voters and len(absent) - leaving > len(old) // 2:
            return [
                f"WARNING: the peers {sorted(absent)} can elect a leader of their own if they return. "
                "playbooks/recover_majority.yml shuts them out."
            ]
    return []


def _is_needed(node: Node, nodes: Sequence[Node]) -> bool:
    """Whether the quorum would need the node in its turn, when the run has started all peers that it can."""
    peers_of_run = {other.id for other in nodes if other.role == "peer"}
    votes = peers_of_run.union(node.other_votes) - {node.id}
    return len(votes) < node.required_votes


def _find_unknown_gateways(nodes: Sequence[Node], in_turn: Sequence[Node], run: Run) -> list[str]:
    wanted = _endpoints(run.members, "gateway")
    known = [_endpoints(node.members, "gateway") for node in in_turn if node.role == "peer"]
    gateways = [node for node in nodes if node.role == "gateway"]
    return _hosts(node for node in gateways if any(each.get(node.id) != wanted[node.id] for each in known))


def _may_restart_together(batch: Sequence[Node], nodes: Sequence[Node]) -> bool:
    """Whether they are workers, and other nodes have all their JDKs and libraries meanwhile.

    The leader does not count, because it may keep all its slots in reserve (W3).
    """
    others = [node for node in nodes if node not in batch and node.duty == "member"]
    remaining = {offer for node in others for offer in node.offers}
    return all(node.role == "worker" and node.offers and remaining.issuperset(node.offers) for node in batch)


def _form_batches(in_turn: Sequence[Node], nodes: Sequence[Node], size: int) -> list[list[Node]]:
    """Put each node into the first batch that may take it."""
    batches: list[list[Node]] = []
    for node in in_turn:
        for batch in batches:
            if len(batch) < size and _may_restart_together([*batch, node], nodes):
                batch.append(node)
                break
        else:
            batches.append([node])
    return batches


def _describe(verb: str, nodes: Iterable[Node]) -> list[str]:
    return [f"{node.host}: {verb.format(node.action)} ({', '.join(node.changes)})" for node in nodes]


def make_plan(nodes: Sequence[Node], run: Run) -> Plan:
    """Order the changes so that a serving cluster keeps serving, unless they need a common restart."""
    plan = Plan()
    conflicts = {node.host: _find_conflicts(node, nodes, run) for node in nodes}
    with_other_peers = [node for node in nodes if OTHER_PEERS in conflicts[node.host]]
    plan.restart = _hosts(node for node in with_other_peers if node.action in WITHOUT_RESTART)
    plan.accept_voters = _hosts(node for node in nodes if node.has_other_voters)
    nodes = [
        replace(node, action="restart", changes=node.changes or conflicts[node.host])
        if node.host in plan.restart
        else node
        for node in nodes
    ]
    interrupted = [node for node in nodes if conflicts[node.host] and _needs_the_others(node, nodes, run)]
    if interrupted:
        cause = " and ".join(conflicts[interrupted[0].host])
        plan.refusal = _refuse_common_restart(nodes, run, cause)
        plan.summary.append(f"COMMON RESTART for a change of {cause}: clients wait, and some may get 503.")
    if any(node.role == "peer" and node.has_other_voters for node in nodes):
        if _find_left_out(nodes, run, "peer"):
            plan.refusal = (
                "a change of the list of peers needs all of them: run playbooks/site.yml on every host"
            )
        # A gateway has no vote. It only restarts, so that its port stays open.
        plan.stop = _hosts(node for node in nodes if node.has_other_voters and node.role != "gateway")
        plan.stop += [host for host, role in run.leaving.items() if role == "peer"]
        plan.summary += [] if run.is_recovery else _warn_of_second_cluster(nodes, run)
    if run.is_recovery or _needs_granted_votes(nodes, run):
        plan.grant_epoch = max(node.accepted for node in nodes) + EPOCH_MARGIN
    # Restarted peers refuse a retired gateway. It stays until the end only if clients have no other.
    if any(node.role == "gateway" and node.is_serving for node in nodes):
        plan.stop += [host for host, role in run.leaving.items() if role == "gateway"]

    changed = [node for node in nodes if node.action != "none"]
    careful = [
        node for node in changed if node.action == "restart" and node.is_serving and not conflicts[node.host]
    ]
    together = [node for node in changed if node not in careful]
    held = [node for node in careful if _is_needed(node, nodes) and not run.allows_outage]
    in_turn = sorted(
        (node for node in careful if node not in held),
        key=lambda node: (ROLE_ORDER.index(node.role), node.duty == "leader", node.duty != "impaired"),
    )
    plan.together = _hosts(together)
    batches = _form_batches(in_turn, nodes, run.worker_batch)
    plan.in_turn = _hosts(node for batch in batches for node in batch)
    plan.batches = [len(batch) for batch in batches]
    plan.held = _hosts(held)
    plan.unknown = _find_unknown_gateways(nodes, [*in_turn, *held], run)
    plan.summary += [f"{host}: stop first (retired)" for host in plan.stop if host in run.leaving]
    if run.too_old:
        plan.stop = list(dict.fromkeys([*plan.stop, *run.too_old]))
        plan.summary.append(f"STOP FIRST, as too old for a rolling update: {', '.join(run.too_old)}.")
    plan.summary += _describe("{} at once", together)
    for batch in batches:
        together_with = f", in a batch of {len(batch)}" if len(batch) > 1 else ""
        plan.summary += _describe(f"restart in turn{together_with}", batch)
    plan.summary += _describe(f"HELD, as the quorum needs it; {ALLOW_OUTAGE} restarts it", held)
    if any(node.role == "peer" and not node.required_votes for node in in_turn):
        plan.summary.append("With fewer than three peers, there is no leader while one restarts.")
    return plan


def plan_restarts(nodes: Sequence[Mapping[str, Any]], **run: Any) -> dict[str, Any]:
    """`make_plan` for plain data."""
    known = {each.name for each in fields(Node)}  # the others are for peer_change.py
    loaded = [Node(**{name: node[name] for name in known.intersection(node)}) for node in nodes]
    return asdict(make_plan(loaded, Run(**run)))


class FilterModule:
    """Ansible's entry point."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Return the filters by name."""
        return {"javacluster_plan_restarts": plan_restarts, "javacluster_hash_voters": hash_voters}
