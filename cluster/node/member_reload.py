"""Decides whether a running node takes the `members` of an edited `node.yml` (R1)."""

from __future__ import annotations

from collections.abc import Collection

import msgspec

from cluster.config import NodeConfig
from cluster.core.consensus.voter_plan import format_ids
from cluster.core.quorum import VoterSet
from cluster.errors import ConfigError


def merge_members(running: NodeConfig, edited: NodeConfig, needed_voters: Collection[int]) -> NodeConfig:
    """Return the running configuration with the edited `members`.

    Raises:
        ConfigError: the change needs a restart, or would cut this node off from one of `needed_voters`.
    """
    if edited.cluster != running.cluster or edited.me != running.me:
        raise ConfigError("this node's own entry has changed, which needs a restart")
    known_voters = set(needed_voters) & set(running.voters)
    if missing := known_voters - set(edited.voters):
        raise ConfigError(
            f"peer {format_ids(missing)} is still a voter: keep it in `members` until "
            "`javacluster voters set` has removed it"
        )
    return msgspec.structs.replace(running, members=edited.members)


def explain_risk(config: NodeConfig, voter_set: VoterSet, *, has_vote: bool) -> str:
    """Return a warning about accepted `members`; empty if there is none."""
    if not has_vote:
        return ""  # this peer does not know the voters yet
    if voter_set.stamped is None and config.voters != voter_set.voters:
        return "the peers have changed: run `javacluster voters prepare` before any node restarts"
    if missing := set(voter_set.voters) - set(config.voters):
        return f"`members` lacks peer {format_ids(missing)}, which this node knows as a voter"
    return ""


def list_other_changes(running: NodeConfig, edited: NodeConfig) -> list[str]:
    """Return the sections other than `members` that differ, and take effect only at a restart."""
    names = [name for name in NodeConfig.__struct_fields__ if name != "members"]
    return [name for name in names if getattr(running, name) != getattr(edited, name)]
