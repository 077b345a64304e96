"""The wall clock of a program that uses CPU time while it waits for input (D6)."""

from unittest.mock import Mock

import pytest

from twisted.internet.task import Clock

from cluster.config.dialogues import DialogueSettings
from cluster.java.dialogues.dialogue_run import DialogueRun
from cluster.java.dialogues.monitor import DialogueMonitor
from cluster.java.dialogues.probes import Footprint
from cluster.java.vm.one_shot import WATCH_S, RunOptions
from cluster.wire.jobs import Program


@pytest.mark.parametrize(("cpu_per_sample_s", "is_charged"), [(0.002, False), (0.1, True)])
def test_d6_a_slot_costs_a_waiting_program_wall_time_only_if_it_computes(cpu_per_sample_s, is_charged):
    clock, on_parked, one_shot = Clock(), Mock(), Mock(jvm=Mock(pid=0))
    one_shot.jvm.confined = False
    one_shot.jvm.cpu_s = lambda: clock.seconds() / WATCH_S * cpu_per_sample_s
    monitor = DialogueMonitor(clock, DialogueSettings(), Footprint(2**30, 1000))
    run = DialogueRun(clock, Mock(program=Program(())), Mock(), monitor, on_parked)
    run.attach(one_shot, RunOptions()).on_read(0)
    one_shot.pause_wall_clock.reset_mock()
    for _ in range(100):
        clock.advance(WATCH_S)
        run.sample()
        run.resume()
    on_parked.assert_any_call(False)
    pauses = [call.kwargs["paused"] for call in one_shot.pause_wall_clock.call_args_list]
    assert (False in pauses) == is_charged
