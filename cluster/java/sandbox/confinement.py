"""Confinement of one process: its limits, set before it may start, and the cleanup after its death."""

from __future__ import annotations

import os
from collections.abc import Callable, Mapping
from contextlib import suppress

import attrs

from cluster.java.sandbox.cgroups import Cgroup


@attrs.define
class Confinement:
    """Confinement of one process.

    Attributes:
        clean: called once the process is dead.
        limits: resource limits to set before the gate is opened (`rlimits.bound`); None: the process's own
            command sets them.
        cgroup: cgroup that the process must join before the gate is opened; None without any.
        gate: the write end of a pipe; bubblewrap sets everything up, then waits for a byte at the other end.
            -1: no gate. If this node dies, the JVM starts without limits; but it has no program then, because
            that is sent only once the JVM is ready.
    """

    clean: Callable[[], None] = lambda: None
    limits: Mapping[str, int] | None = None
    cgroup: Cgroup | None = None
    gate: int = -1

    def open_gate(self) -> None:
        """Let the JVM start."""
        if self.gate >= 0:
            with suppress(BrokenPipeError):
                os.write(self.gate, b".")
        self.leave_gate()

    def leave_gate(self) -> None:
        """Close the pipe: the gate is open, or no process waits there any more."""
        if self.gate >= 0:
            os.close(self.gate)
            self.gate = -1
