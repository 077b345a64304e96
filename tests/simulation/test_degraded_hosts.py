"""Starved workers, damaged JDKs and full disks (I17, I18), and mutations that these invariants must find."""

from __future__ import annotations

from collections import Counter

import pytest

from cluster.core.jobs.leader import ejections
from cluster.core.jobs.leader.ejections import Ejections
from cluster.core.jobs.leader.latencies import Latencies
from cluster.core.jobs.leader.retry_policy import RetryPolicy
from cluster.core.jobs.leader.worker_table import WorkerTable
from tests.simulation.degraded_sweep import simulate

DAMAGED_JDKS = 1
STARVED_DIALOGUE = 4
FULL_DISK = 5
SLOW_WORKER = 11
"""Seeds, by their faults. The slow worker fails no job."""


@pytest.mark.exhaustive
def test_i17_degraded_hosts_change_no_result():
    probes = Counter()
    for seed in (STARVED_DIALOGUE, FULL_DISK, SLOW_WORKER):
        report = simulate(seed).run()
        assert not report.violation, f"seed {seed}: {report.where}"
        probes.update(report.probes)
    for name in ("a degraded host failed a job", "worker probed", "worker ejected", "dialogue replayed"):
        assert probes[name], name


def _avoid_nobody(self, job, needs, _avoided, _now):
    return self.choose_round_robin(job, needs)


def _blame_the_successor(self, _retries, successor, now):
    self._histories.setdefault(successor.node, ejections._ProbeHistory())
    if not successor.ejected:
        self._eject(successor, "error", "", now)


MUTATIONS = {
    "no retry": ("I17", FULL_DISK, RetryPolicy, "allows", lambda *_args: False),
    "a retry avoids nobody": ("I17", DAMAGED_JDKS, WorkerTable, "choose_for_retry", _avoid_nobody),
    "nobody is ejected": ("I18", FULL_DISK, Ejections, "_eject", lambda *_args: None),
    "slow jobs are not noticed": ("I18", SLOW_WORKER, Latencies, "add", lambda *_args: False),
    "the wrong worker is blamed": ("I18", FULL_DISK, Ejections, "on_retry_succeeded", _blame_the_successor),
    "no readmission": ("I18", SLOW_WORKER, ejections, "BACKOFF_MIN_S", 60.0),
}


@pytest.mark.occasional
@pytest.mark.parametrize("name", MUTATIONS)
def test_a_mutation_of_retries_or_ejections_is_found(name, monkeypatch):
    invariant, seed, *patch = MUTATIONS[name]
    monkeypatch.setattr(*patch)
    assert simulate(seed).run().violation.startswith(invariant)
