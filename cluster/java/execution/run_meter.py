"""Measures for how long a job's programs have computed or slept, and what they hold (T1, T10)."""

from __future__ import annotations

from cluster.java.dialogues.probes import Footprint, measure_footprint
from cluster.java.vm.one_shot import OneShot

JVM_S = 0.02
"""The time that each JVM counts beforehand. Samples would miss a long series of short-lived ones."""


class RunMeter:
    """The JVMs of one job.

    Attributes:
        running_s: without waits for a compiler, a JVM's start or a CPU. Parallel threads count once.
    """

    def __init__(self) -> None:
        self._cpu_s: dict[OneShot, float] = {}
        self.running_s = 0.0

    def add(self, one_shot: OneShot) -> None:
        """Measure a JVM from now on."""
        self._cpu_s = {other: cpu_s for other, cpu_s in self._cpu_s.items() if other.jvm.alive}
        self._cpu_s[one_shot] = one_shot.jvm.cpu_s()
        self.running_s += JVM_S

    def exempt(self, seconds: float) -> None:
        """Leave out so much of the coming running time, in which a tool of the worker starts."""
        self.running_s -= seconds

    def sample(self, interval_s: float) -> None:
        """Add the running time within the interval that has just ended."""
        used_s = 0.0
        is_starting = False
        jvms = []
        for one_shot in self._list_alive():
            cpu_s = one_shot.jvm.cpu_s()
            if one_shot.has_program:
                used_s += max(cpu_s - self._cpu_s[one_shot], 0.0)
                jvms.append(one_shot.jvm)
            else:
                is_starting = True
            self._cpu_s[one_shot] = cpu_s
        if not jvms or is_starting:
            return
        has_waited = used_s < interval_s and any(jvm.has_runnable_thread() for jvm in jvms)
        self.running_s += used_s if has_waited else interval_s

    def measure_footprints(self) -> list[Footprint]:
        """Return the memory and threads of each JVM with a program.

        One that starts may still have the host's root, and all files in the host's `/tmp` would count.
        """
        started = [one_shot for one_shot in self._list_alive() if one_shot.has_program]
        return [measure_footprint(one_shot.jvm.pid, confined=one_shot.jvm.confined) for one_shot in started]

    def _list_alive(self) -> list[OneShot]:
        return [one_shot for one_shot in self._cpu_s if one_shot.jvm.alive]
