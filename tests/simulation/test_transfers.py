"""Large jobs on slow links, with nodes that are lost meanwhile (W19, W20). `make sim` runs more seeds."""

from __future__ import annotations

import pytest

from cluster.core.jobs.worker.executor import Executor
from cluster.gateway.sharding.transfer_table import TransferTable
from tests.simulation import transfer_sweep
from tests.simulation.slow_channels import INTERRUPTED

pytestmark = pytest.mark.exhaustive


def test_each_load_is_served_with_each_fault_in_the_middle_of_transfers():
    interrupted = [seed for seed in range(12) if transfer_sweep.simulate(seed).probes[INTERRUPTED]]
    assert {seed % 4 for seed in interrupted} == {1, 2, 3}, "a lost leader, worker and channel"


@pytest.mark.parametrize(
    ("owner", "method", "result", "seed", "rule"),
    [
        (Executor, "_announce_result", (), 4, "W19"),
        (TransferTable, "wait", None, 8, "W20"),
    ],
)
def test_the_sweep_finds_a_missing_mechanism(monkeypatch, owner, method, result, seed, rule):
    monkeypatch.setattr(owner, method, lambda *_arguments: result)
    assert transfer_sweep.run_seed(seed).startswith(rule)


def test_the_sweep_finds_large_frames_that_are_sent_whole(monkeypatch):
    monkeypatch.setattr("cluster.wire.frame_queue.LARGE_FRAME_BYTES", float("inf"))
    assert transfer_sweep.run_seed(0).startswith("W19")
