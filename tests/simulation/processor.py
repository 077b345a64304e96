"""The CPU cores of a simulated worker: one for each slot, shared equally if express runs add programs."""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING

from tests.simulation.clock import MS

if TYPE_CHECKING:
    from tests.simulation.cluster import Cluster


class Processor:
    """Counts the CPU time of a program that always computes."""

    def __init__(self, cluster: Cluster, cores: int) -> None:
        self._cluster = cluster
        self._cores = cores
        self._programs = 0
        self._cpu_ns = 0
        self._read_at = cluster.now

    def set_programs(self, programs: int) -> None:
        """Note how many programs compute from now on."""
        self._read()
        self._programs = programs

    def call_after(self, cpu_ns: int, function: Callable[[], None]) -> None:
        """Call a function once a program that begins now has had this CPU time."""
        self._cluster.call_at(self._cluster.now + cpu_ns, self._call_if_due, self._read() + cpu_ns, function)

    def _call_if_due(self, due_ns: int, function: Callable[[], None]) -> None:
        missing_ns = due_ns - self._read()
        if missing_ns < MS:
            function()
        else:
            self.call_after(missing_ns, function)

    def _read(self) -> int:
        elapsed_ns = self._cluster.now - self._read_at
        self._read_at = self._cluster.now
        self._cpu_ns += elapsed_ns * self._cores // max(self._programs, self._cores)
        return self._cpu_ns
