"""Weakened rules for changing the voters. An exhaustive model refutes each, and so must `voter_sweep`."""

from __future__ import annotations

from msgspec.structs import replace

from cluster.core.consensus import voter_plan
from cluster.core.consensus.consensus import Consensus
from cluster.core.consensus.follower import Follower
from cluster.core.consensus.leadership import Leadership, LeadershipPhase
from cluster.core.consensus.reconfiguration import Reconfiguration
from cluster.core.consensus.voter_plan import ListState, VoterAction, VoterStep
from cluster.core.durable_state import DurableState
from cluster.wire.voters import get_stamp

_real_set_voters = Leadership.set_voters
_real_on_propose = Follower.on_propose
_real_extend_guard = Follower._extend_guard
_real_gain_vote = DurableState.gain_vote
_real_list_state = Reconfiguration.get_list_state


def _confirmed_without_acknowledgements(self, epoch):
    state = _real_list_state(self, epoch)
    stamp = get_stamp(self._durable_state.record.voter_list)
    is_own = stamp == self.voter_set.stamp and stamp[0] == epoch
    return ListState.CONFIRMED if is_own else state


def _confirmed_in_earlier_epoch(self, epoch):
    """The bug of Raft's single-server changes: a new leader changes the list before it has stamped it."""
    stamp = get_stamp(self._durable_state.record.voter_list)
    is_inherited = self.voter_set.stamped is not None and stamp == self.voter_set.stamp and stamp[0] < epoch
    return ListState.CONFIRMED if is_inherited else _real_list_state(self, epoch)


def _never_stamps_again(_self, _now):
    return ()


def _all_removals_at_once(view, removals):
    voters = (view.voters - removals) | {view.leader}
    return VoterStep(VoterAction.CHANGE if voters != view.voters else VoterAction.HAND_OVER, "", voters)


def _no_list_is_older(_self, _message):
    return False


def _any_list_is_promised(self, sender, boot, message, now):
    own_list = replace(message, voters=self._durable_state.record.voters)
    return _real_on_propose(self, sender, boot, own_list if message.voter_list else message, now)


def _lease_of_old_list(self, voter_set):
    """The leader announces its new list, and counts its lease in the one that elected it."""
    if self.phase is not LeadershipPhase.LEADING:
        self.__dict__["elected_by"] = voter_set
    else:
        self.__dict__.setdefault("elected_by", self._voter_set)
    return _real_set_voters(self, voter_set)


_real_update_lease = Leadership._update_lease


def _update_lease_of_old_list(self):
    present = self._voter_set
    self._voter_set = self.__dict__.get("elected_by", present)
    _real_update_lease(self)
    self._voter_set = present


def _guard_of_voters_only(self, leader, heartbeat, now):
    if self._me in self._voter_set:
        _real_extend_guard(self, leader, heartbeat, now)


def _vote_without_list(self, accepted, _voter_list=None):
    return _real_gain_vote(self, accepted)


MUTATIONS = {
    "change without confirmation": (
        "R4",
        ((Reconfiguration, "get_list_state", _confirmed_without_acknowledgements),),
    ),
    "change without a new stamp": (
        "R4",
        (
            (Reconfiguration, "get_list_state", _confirmed_in_earlier_epoch),
            (Consensus, "_stamp_list_if_due", _never_stamps_again),
        ),
    ),
    "two voters at once": ("R5", ((voter_plan, "_plan_removal", _all_removals_at_once),)),
    "promise to an older list": (
        "R3",
        ((Follower, "has_newer_list", _no_list_is_older), (Follower, "on_propose", _any_list_is_promised)),
    ),
    "lease of the old list": (
        "R6",
        (
            (Leadership, "set_voters", _lease_of_old_list),
            (Leadership, "_update_lease", _update_lease_of_old_list),
        ),
    ),
    "non-voter without a guard": ("R6", ((Follower, "_extend_guard", _guard_of_voters_only),)),
    "rejoin without the list": ("R7", ((DurableState, "gain_vote", _vote_without_list),)),
}
