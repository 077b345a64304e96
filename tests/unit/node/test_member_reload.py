"""Which edits of `node.yml` a running node takes at SIGHUP (R1)."""

import pytest

from cluster.config import config_of
from cluster.core.quorum import VoterSet
from cluster.errors import ConfigError
from cluster.local.cluster import Layout
from cluster.node.member_reload import explain_risk, list_other_changes, merge_members
from cluster.wire.voters import VoterList

RUNNING = config_of(Layout().document(2))
VOTERS = (1, 2, 3)


def edit(**layout):
    return config_of(Layout(**layout).document(2))


def test_new_members_are_taken_and_other_changes_are_named():
    edited = edit(changed_peers=(1, 2, 3, 4), settings={"work.slots": 7})
    merged = merge_members(RUNNING, edited, VOTERS)
    assert merged.voters == (1, 2, 3, 4)
    assert merged.work == RUNNING.work
    assert list_other_changes(merged, edited) == ["work"]


def test_a_voter_cannot_leave_members_before_it_is_removed():
    edited = edit(changed_peers=(2, 3, 4))
    with pytest.raises(ConfigError, match="peer 1 is still a voter"):
        merge_members(RUNNING, edited, VOTERS)
    assert merge_members(RUNNING, edited, (2, 3, 4)).voters == (2, 3, 4)


def test_a_change_of_the_nodes_own_address_needs_a_restart():
    with pytest.raises(ConfigError, match="restart"):
        merge_members(RUNNING, edit(base_port=9000), VOTERS)


def test_other_peers_without_a_stamp_cause_a_warning():
    unstamped = VoterSet.of("local", VOTERS)
    stamped = unstamped.with_list("local", VoterList(1, 0, VOTERS))
    grown = edit(changed_peers=(1, 2, 3, 4))
    assert "voters prepare" in explain_risk(grown, unstamped, has_vote=True)
    assert not explain_risk(grown, stamped, has_vote=True)
    assert not explain_risk(RUNNING, unstamped, has_vote=True)
