"""A channel that ended at the leader only, while its worker goes on hearing the leader (W2)."""

from __future__ import annotations

import pytest

from tests.simulation.schedule import LEADER, Cut, Reset, Schedule
from tests.simulation.simulation import Simulation

BELOW_FOLLOWER_TIMEOUT_MS = 300


@pytest.mark.exhaustive
def test_w2_an_idle_worker_whose_channel_is_gone_at_the_leader_dials_it_again() -> None:
    """A reset reaches the leader but not the worker, which is cut off for a moment and goes on following."""
    faults = (Cut(3000, BELOW_FOLLOWER_TIMEOUT_MS, ((LEADER, 51),)), Reset(3050, (LEADER, 51)))
    simulation = Simulation(Schedule(1, peers=3, workers=1, faults=faults, chaos_ms=5000))
    assert not simulation.run().violation
    cluster = simulation.cluster
    (node, _epoch) = simulation.find_leader() or (0, 0)
    incarnation = cluster.hosts[node].incarnation
    assert incarnation is not None
    scheduler = incarnation.core.work.scheduler
    assert scheduler is not None
    assert 51 in [worker.node for worker in scheduler._workers.list_workers()]
