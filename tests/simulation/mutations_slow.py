"""Mutations of the rules for slow links and disks, which only `slow_sweep` finds."""

from __future__ import annotations

from cluster.core.consensus.consensus import Consensus
from cluster.core.consensus.election import Election
from cluster.core.consensus.fitness import Fitness
from cluster.core.consensus.leadership import Leadership
from cluster.core.jobs.worker.executor import Executor
from cluster.core.latency.link_meter import LinkMeter

_real_apply_fitness = Consensus.apply_fitness


def _late_acks_postpone(self, _now):
    """The time without a lease counts from the lease's end, which each late acknowledgement moves on."""
    self._resign_at = max(self._lease_end, self._leading_since) + self._settings.follower_timeout_s


def _no_wait_for_writes(self, now):
    _real_apply_fitness(self, now)
    self.leadership.write_wait_s = self.leadership._settings.follower_timeout_s


def _never(*_arguments):
    return False


def _keeps_unstarted_jobs(_self):
    return ()


def _longest_round_trip(self, _doubtful_s):
    return max(self._round_trips)


MUTATIONS = {
    "late acknowledgements keep the leader": (
        "L5",
        (
            (Leadership, "_update_resign_time", _late_acks_postpone),
            (Fitness, "has_bad_link", property(_never)),  # or a handover (L8) would end the stall
        ),
    ),
    "deadlines ignore the disks": ("L1, L5", ((Consensus, "apply_fitness", _no_wait_for_writes),)),
    "handshakes compete": ("E5", ((Election, "_hears_handshake", _never),)),
    "distant peers are elected": ("E8", ((Fitness, "is_too_distant", _never),)),
    "stalled disk keeps its jobs": ("G10", ((Executor, "hand_back_unstarted", _keeps_unstarted_jobs),)),
    "busy host counts as distant": ("G10", ((LinkMeter, "measure_round_trip_s", _longest_round_trip),)),
}
