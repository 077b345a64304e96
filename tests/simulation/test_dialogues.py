"""Interactive jobs under faults (I13, I14), and mutations that these invariants must find."""

from __future__ import annotations

from collections import Counter

import msgspec
import pytest

from cluster.core.jobs.gateway.dialogue import DialogueTracker
from cluster.core.jobs.gateway.transcript import Transcript
from cluster.core.jobs.leader.worker_table import WorkerTable
from cluster.core.jobs.worker.slot_table import SlotTable
from tests.simulation import dialogues
from tests.simulation.chance import Chance
from tests.simulation.generate import generate
from tests.simulation.simulation import run

SEEDS = range(6)


def generate_canary_schedule(seed):
    return dialogues.mix(Chance(seed), generate(seed, peers=3), share=1.0)


@pytest.mark.exhaustive
def test_i13_dialogues_survive_faults():
    probes = Counter()
    for seed in SEEDS:
        report = run(generate_canary_schedule(seed))
        assert not report.violation, f"seed {seed}: {report.where}"
        probes.update(report.probes)
    for name in ("completed", "replayed", "restarted with a notice", "restarted at its gateway's order"):
        assert probes[f"dialogue {name}"], name


def _keep_log(self, reason, real=DialogueTracker._discard_log):
    log = self._log
    restarted = real(self, reason)
    self._log = log
    return restarted


def _skip_input(self, real=DialogueTracker._feed_input):
    return [msgspec.structs.replace(feed, data=feed.data[-4:]) for feed in real(self)]


def _repeat_output(self):
    self.__init__()


MUTATIONS = {
    "old input after a restart": (DialogueTracker, "_discard_log", _keep_log),
    "input skipped": (DialogueTracker, "_feed_input", _skip_input),
    "output shown again": (Transcript, "rewind", _repeat_output),
    "waiting holds a slot": (WorkerTable, "set_parked", lambda *_args, **_kwargs: None),
    "never resumed": (SlotTable, "resume_ready", lambda _self: ()),
}


@pytest.mark.occasional
@pytest.mark.parametrize("name", MUTATIONS)
def test_a_mutation_of_dialogues_is_found(name, monkeypatch):
    monkeypatch.setattr(*MUTATIONS[name])
    violations = (run(generate_canary_schedule(seed)).violation for seed in range(40))
    found = next(filter(None, violations), "")
    assert found
    assert not found.startswith("raised")
