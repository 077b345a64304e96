"""Replays a schedule and prints, line by line, what happened: faults, and the nodes' own log lines."""

from __future__ import annotations

from cluster.core import effects as fx
from tests.simulation.checks import Checks
from tests.simulation.clock import MS
from tests.simulation.console import print_line
from tests.simulation.host import Host
from tests.simulation.schedule import Fault, Schedule
from tests.simulation.simulation import Simulation, SimulationReport


class PrintingChecks(Checks):
    """Prints the nodes' own summary lines with true time."""

    def on_log(self, host: Host, effect: fx.Log) -> None:
        if effect.level is fx.Level.SUMMARY:
            print_line(f"{self._cluster.now / MS:11.3f} ms  {effect.text}")
        super().on_log(host, effect)


def narrate(schedule: Schedule) -> SimulationReport:
    """Run it with every check after every event, and print what happens."""
    simulation = Simulation(schedule, validate_every=1)
    cluster = simulation.cluster
    checks = PrintingChecks(cluster)
    cluster.checks = checks
    print_line(f"seed {schedule.seed}: peers {schedule.peer_ids}, {schedule.knobs}")
    for fault in schedule.faults:
        cluster.call_at(fault.at_ms * MS, _print_fault, fault)
    report = simulation.run()
    if schedule.broken:
        print_line(f"not healed: {schedule.broken}")
    return report


def _print_fault(fault: Fault) -> None:
    print_line(f"{fault.at_ms:11.3f} ms  * {fault}")
