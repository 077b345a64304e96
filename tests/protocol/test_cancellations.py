"""A client that leaves cancels its job, even if the cancellation is lost with its channel (W9)."""

from __future__ import annotations

import pytest

from cluster.core.jobs.gateway.cancellations import RESEND_WINDOW_S, SENT_MAX, Cancellations
from tests.simulation.schedule import LEADER, Cut, Schedule, ScheduledRequest, list_both_directions
from tests.simulation.simulation import Simulation

GATEWAY = 101


@pytest.mark.exhaustive
@pytest.mark.parametrize("cut_ms", [1000, 4000, 7000])
def test_w9_job_is_cancelled_when_its_client_leaves_a_partitioned_gateway(cut_ms: int) -> None:
    """The gateway sends the cancellation on its old channel, which the leader closes within three seconds."""
    cut = Cut(3000, cut_ms, list_both_directions((LEADER,), (GATEWAY,)))
    requests = (ScheduledRequest(2000, GATEWAY, 100_000, disconnect_ms=1300),)
    # The second gateway keeps the leader from handing over (L9).
    schedule = Schedule(3, peers=3, workers=1, gateways=2, faults=(cut,), requests=requests, chaos_ms=12_000)
    simulation = Simulation(schedule)
    assert not simulation.run().violation
    checks = simulation.cluster.checks
    assert checks.requests[1].abandoned
    assert len(checks.leader_by_epoch) == 1


def test_w9_recent_cancellations_are_resent_after_a_lost_channel() -> None:
    cancellations = Cancellations()
    cancellations.add("early")
    assert cancellations.take(1.0) == ("early",)
    for job in ("late", "wanted again"):
        cancellations.add(job)
    assert cancellations.take(1.5 + RESEND_WINDOW_S) == ("late", "wanted again")
    cancellations.on_channel_lost(2.0 + RESEND_WINDOW_S)
    cancellations.add("since")
    cancellations.discard("wanted again")
    assert cancellations.take(20.0) == ("late", "since")
    assert not cancellations.take(20.0)
    cancellations.on_channel_lost(20.0 + 2 * RESEND_WINDOW_S)
    assert not cancellations.take(20.0 + 2 * RESEND_WINDOW_S)


def test_w9_remembered_cancellations_are_bounded() -> None:
    cancellations = Cancellations()
    for number in range(SENT_MAX + 5):
        cancellations.add(str(number))
        cancellations.take(0.0)
    cancellations.on_channel_lost(0.0)
    assert len(cancellations.take(0.0)) == SENT_MAX
