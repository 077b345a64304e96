"""Chooses the leader's next step towards the voters that an operator wants (R4, R5).

The plan has no memory: each step follows from the present list. So after an interruption, any leader
continues, towards any target.
"""

from __future__ import annotations

import enum
from collections.abc import Iterable

import attrs

from cluster.core.quorum import compute_quorum
from cluster.ids import NodeId
from cluster.wire.voters import VOTERS_MAX


class VoterAction(enum.Enum):
    """The leader's action for an operator's request."""

    DONE = enum.auto()
    STAMP = enum.auto()
    CHANGE = enum.auto()
    HAND_OVER = enum.auto()
    WAIT = enum.auto()
    REFUSE = enum.auto()


@attrs.frozen
class VoterStep:
    """The next step.

    Attributes:
        description: the step, or the reason for a wait or a refusal, for the operator.
        voters: the list that `STAMP` or `CHANGE` issues.
    """

    action: VoterAction
    description: str = ""
    voters: frozenset[NodeId] = frozenset()


class ListState(enum.Enum):
    """How far the leader's present list is on its way to a majority (R4)."""

    UNSTAMPED = enum.auto()
    UNCONFIRMED = enum.auto()
    CONFIRMED = enum.auto()


@attrs.frozen
class LeaderView:
    """The leader's knowledge of the peers.

    Attributes:
        peers: the peers in the leader's `members`.
        acknowledging: the peers whose acknowledgements would give a lease now, and the leader.
        silent: the voters that have acknowledged nothing for long, as they are dead or have lost their disk.
        with_other_peers: the live nodes whose `members` has other peers than the leader's.
    """

    leader: NodeId
    voters: frozenset[NodeId]
    list_state: ListState
    peers: frozenset[NodeId]
    acknowledging: frozenset[NodeId]
    silent: frozenset[NodeId] = frozenset()
    with_other_peers: frozenset[NodeId] = frozenset()


def plan_voter_step(view: LeaderView, target: frozenset[NodeId] | None) -> VoterStep:
    """Return the next step towards `target`; with None, towards a confirmed stamp of the present list."""
    if target == view.voters and view.list_state is ListState.UNSTAMPED:
        return VoterStep(VoterAction.DONE)  # nothing changes, so `members` goes on naming the voters
    if target is None:
        target = view.voters
    is_done = target == view.voters and view.list_state is ListState.CONFIRMED
    if is_done:
        return VoterStep(VoterAction.DONE)
    if reason := _find_refusal(view, target):
        return VoterStep(VoterAction.REFUSE, reason)
    if view.list_state is ListState.UNSTAMPED:
        return VoterStep(VoterAction.STAMP, f"storing the voters {format_ids(view.voters)}", view.voters)
    if view.list_state is ListState.UNCONFIRMED:
        return VoterStep(VoterAction.WAIT, "waiting until a majority has stored the list")
    removals = view.voters - target
    if additions := target - view.voters:
        return _plan_addition(view, additions, removals)
    return _plan_removal(view, removals)


def _find_refusal(view: LeaderView, target: frozenset[NodeId]) -> str:
    if not target or len(target | view.voters) > VOTERS_MAX:
        return f"a cluster has 1 to {VOTERS_MAX} voters, also during a change"
    if unknown := target - view.voters - view.peers:
        return (
            f"the leader's `members` has no peer {format_ids(unknown)}: add it to node.yml on all nodes, "
            "and send them SIGHUP"
        )
    dead = target & view.voters & view.silent
    if len(target - dead) < compute_quorum(len(target)):
        return (
            f"the voters {format_ids(target)} would have no live majority, as the leader does not hear peer "
            f"{format_ids(dead)}: start it, or leave it out"
        )
    return ""


def _plan_addition(view: LeaderView, additions: frozenset[NodeId], removals: frozenset[NodeId]) -> VoterStep:
    if view.with_other_peers:
        nodes = format_ids(view.with_other_peers)
        text = f"waiting until node {nodes} has the leader's peers: edit its `members`, and send SIGHUP"
        return VoterStep(VoterAction.WAIT, text)
    ready = additions & view.acknowledging
    if not ready:
        text = f"waiting until peer {format_ids(additions)} runs, and has got its vote from the leader"
        return VoterStep(VoterAction.WAIT, text)
    if dead := removals & view.silent:
        # Beside a dead voter, the new peer would raise the quorum, and its failure would stop the cluster.
        return _plan_removal(view, dead)
    added = min(ready)
    return _require_majority(
        view, VoterStep(VoterAction.CHANGE, f"adding peer {added}", view.voters | {added})
    )


def _plan_removal(view: LeaderView, removals: frozenset[NodeId]) -> VoterStep:
    """Remove dead voters first, and the leader last: then each of its possible successors stays."""
    followers = removals - {view.leader}
    if not followers:
        text = f"leader {view.leader} hands over, so that it can be removed"
        return _require_majority(view, VoterStep(VoterAction.HAND_OVER, text, view.voters - removals))
    removed = min(followers - view.acknowledging or followers)
    step = VoterStep(VoterAction.CHANGE, f"removing peer {removed}", view.voters - {removed})
    return _require_majority(view, step)


def _require_majority(view: LeaderView, step: VoterStep) -> VoterStep:
    """Return the step if the lease would continue with its voters (R5); otherwise wait."""
    if len(step.voters & view.acknowledging) >= compute_quorum(len(step.voters)):
        return step
    missing = format_ids(step.voters - view.acknowledging)
    return VoterStep(VoterAction.WAIT, f"waiting until the leader hears peer {missing}, for a majority")


def format_ids(nodes: Iterable[int]) -> str:
    """Return the ids in ascending order, separated by commas."""
    return ", ".join(map(str, sorted(nodes)))
