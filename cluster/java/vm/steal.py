"""Removes steal time from a JVM's CPU time, on kernels that count it as such. Pure.

*Steal time* is the time for which a hypervisor did not run a virtual CPU that had work. The scheduler leaves
it out of a thread's run time only with `CONFIG_PARAVIRT_TIME_ACCOUNTING` (`update_rq_clock_task` in
`kernel/sched/core.c`). The CPU clock of a process, `schedstat` and a cgroup's usage all have that run time.
The busy ticks of `/proc/stat` and RLIMIT_CPU never include steal time (`account_process_tick` in
`kernel/sched/cputime.c`).
"""

from __future__ import annotations

import re

import attrs

TICKS_MIN = 5
"""Clock ticks of the host that an estimate of the stolen share needs."""

_OPTION = b"\nCONFIG_PARAVIRT_TIME_ACCOUNTING=y\n"
_DISABLING_PARAMETER = b"no-steal-acc"
_DEBIAN_WITHOUT_OPTION = re.compile(r" Debian 6\.(1|12)\.\d")
"""Matches the build version of the kernels of Debian 12 and 13."""


@attrs.frozen
class Kernel:
    """The facts about a kernel that decide how it counts steal time.

    Attributes:
        config: its build configuration; None if that is not readable, as in most containers.
        version, machine: as `uname` reports them.
    """

    config: bytes | None
    command_line: bytes
    version: str
    machine: str

    @property
    def charges_steal(self) -> bool:
        """Whether run times include steal time. False if unknown, so that nothing is subtracted twice."""
        if _DISABLING_PARAMETER in self.command_line.split():
            return True
        if self.config is not None:
            return _OPTION not in self.config
        return self.machine == "x86_64" and _DEBIAN_WITHOUT_OPTION.search(self.version) is not None


@attrs.frozen
class HostTicks:
    """Clock ticks for which the host's CPUs ran, and for which a hypervisor did not let them."""

    busy: int = 0
    stolen: int = 0


class StealFilter:
    """The CPU time of one process without steal time, of which the process has the host's average share."""

    def __init__(self) -> None:
        self._baseline: HostTicks | None = None
        self._baseline_run_s = 0.0
        self._stolen_before_s = 0.0
        self._share = 0.0
        self._cpu_s = 0.0

    def subtract_steal(self, run_s: float, host: HostTicks) -> float:
        """Return the CPU time within the scheduler's run time; the result never decreases."""
        if self._baseline is None:
            self._baseline = host
            self._baseline_run_s = run_s
        stolen = max(host.stolen - self._baseline.stolen, 0)
        ticks = max(host.busy - self._baseline.busy, 0) + stolen
        has_new_share = ticks >= TICKS_MIN
        if has_new_share:
            self._share = stolen / ticks
        stolen_s = self._stolen_before_s + self._share * (run_s - self._baseline_run_s)
        if has_new_share:
            self._baseline = host
            self._baseline_run_s = run_s
            self._stolen_before_s = stolen_s
        self._cpu_s = max(run_s - stolen_s, self._cpu_s)
        return self._cpu_s


def scale_run_time(run_s: float, cpu_s: float, stolen_s: float) -> float:
    """Return the CPU time within a thread's run time, given that of its process and the steal beside it."""
    return run_s * cpu_s / (cpu_s + stolen_s) if stolen_s > 0 else run_s
