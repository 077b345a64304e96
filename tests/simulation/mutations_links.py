"""Mutations of the handover and of the gateways' link checks, which only `link_sweep` finds."""

from __future__ import annotations

from cluster.core import node
from cluster.core.consensus.election import Election
from cluster.core.consensus.handover import Handover
from cluster.core.links.link_monitor import LinkMonitor, find_unreached
from cluster.ids import Status

_real_finish_check = LinkMonitor._finish_check
_real_report = LinkMonitor._report


def _never_resigns(_self, _now):
    return None


def _any_follower_succeeds(_self, _now):
    return True


def _priority_ignored(self):
    return self._durable_state.durable.fence_epoch


def _one_gateway_suffices(membership, gateways):
    return frozenset().union(*(find_unreached(membership, (gateway,)) for gateway in gateways))


def _dead_gateway_reaches_all(membership, gateways):
    if any(membership.status(gateway) is Status.FAILED for gateway in gateways):
        return frozenset()
    return find_unreached(membership, gateways)


def _tcp_ignored(self, check):
    check.without_tcp.clear()
    return _real_finish_check(self, check)


def _udp_ignored(self, check):
    check.without_udp.clear()
    return _real_finish_check(self, check)


def _only_the_leader_reported(self, unreached):
    """The other peers count as reached, though they failed the same check."""
    leaders = {self._membership.metadata(peer).leader for peer in unreached}
    return _real_report(self, {peer: detail for peer, detail in unreached.items() if peer in leaders})


MUTATIONS = {
    "no handover": ("L8", ((Handover, "decide_resignation", _never_resigns),)),
    "handover without a successor": ("L8", ((Handover, "_has_successor", _any_follower_succeeds),)),
    "priority ignored": ("E7", ((Election, "_compute_rank", _priority_ignored),)),
    "one gateway deposes": ("L9", ((node, "find_unreached", _one_gateway_suffices),)),
    "dead gateway keeps the leader": ("L9", ((node, "find_unreached", _dead_gateway_reaches_all),)),
    "TCP not checked": ("L9", ((LinkMonitor, "_finish_check", _tcp_ignored),)),
    "UDP not checked": ("L9", ((LinkMonitor, "_finish_check", _udp_ignored),)),
    "only the leader checked": ("L9", ((LinkMonitor, "_report", _only_the_leader_reported),)),
}
