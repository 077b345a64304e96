"""Helpers for tests that run programs on a `JavaRunner` in a process of its own."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import msgspec

from cluster.errors import RemoteProtocolError
from cluster.limits import Limits
from cluster.tools.bench.usage import tree
from cluster.wire.jobs import HostFault, Input, JobResult, Program, Run, Source
from tests.support.engine.prepared import cache_settings, java_settings
from tests.support.engine.runner_process import ANSWER_S, Reply, RunnerProcess

__all__ = ["ANSWER_S", "JavaDriver", "main_class", "program"]

WALL_S, CPU_S = 30.0, 5.0
"""Limits that no correct program reaches on a busy machine. A test of a limit sets a tight one."""
STARVED_RETRIES = 3
CGROUPS = Path("/sys/fs/cgroup")


class SequentialRunner(RunnerProcess):
    """A runner's process whose replies one thread reads in their order."""

    _jobs = 0

    def submit(self, program: Program, remaining_s: float = 60.0) -> str:
        """Send a job without waiting for its outcome; returns its id."""
        self._jobs += 1
        job = f"{self._jobs:032x}"
        self.send(op="run", id=job, program=program, remaining_s=remaining_s)
        return job

    def outcome(self, program: Program, remaining_s: float = 60.0) -> JobResult:
        """Run a job to its end."""
        job = self.submit(program, remaining_s)
        reply = self.read(ANSWER_S * self.patience)
        if reply.id != job or reply.outcome is None:
            raise RemoteProtocolError("another_answer")
        return reply.outcome

    def snapshot(self) -> Reply:
        """Return the runner's counters and the capacities that it reported."""
        self.send(op="snapshot")
        return self.read()

    def jvms(self) -> list[int]:
        """Return the ids of all JVMs below the process."""
        return [process.pid for process in tree([self.pid]) if process.name == "java"]


class JavaDriver(SequentialRunner):
    """A running `JavaRunner` process; `start` is the first line that it wrote.

    Attributes:
        stretch: how many times slower than any real machine this one is, if it is emulated.
    """

    stretch = 1.0

    def __init__(self, state: Path, **setup: Any) -> None:
        java = setup.get("java", {})
        setup["java"] = java_settings() | ({} if "cache_directory" in java else cache_settings()) | java
        super().__init__(state, **setup)

    def outcome(self, program: Program, remaining_s: float = 60.0) -> JobResult:
        """Run a job to its end, and retry it like a leader if the other tests have starved it."""
        for _retry in range(STARVED_RETRIES):
            outcome = self.run_once(program, remaining_s)
            if outcome.host_fault != HostFault.STARVED:
                return outcome
        return self.run_once(program, remaining_s)

    def has_reply(self) -> bool:
        """Return whether the process has written something that `read` has not returned yet."""
        return bool(self._pending or self._selector.select(0))

    def run_once(self, program: Program, remaining_s: float = 60.0) -> JobResult:
        return super().outcome(program, remaining_s)

    def run(self, text: str, given: Input | None = None, **limits: Any) -> Run:
        """Run one bare source with one input; time limits grow with `stretch`."""
        for name, usual in (("wall_s", WALL_S), ("cpu_s", CPU_S)):
            limits[name] = limits.get(name, usual) * self.stretch
        outcome = self.outcome(program(text, given, **limits), remaining_s=60.0 * self.stretch)
        assert outcome.runs, outcome
        return outcome.runs[0]

    def group(self) -> Path:
        """The process's own control group, of version 2."""
        for line in Path(f"/proc/{self.pid}/cgroup").read_text().splitlines():
            if line.startswith("0::/"):
                return CGROUPS / line.removeprefix("0::/")
        raise LookupError("no control groups of version 2")

    def cgroups(self) -> list[Path]:
        """The control groups of the runner's JVMs; none where the runner can't divide its own group."""
        return [path for path in (self.group().parent / "machines").glob("*-*") if path.is_dir()]


def program(text: str, given: Input | None = None, **limits: Any) -> Program:
    """One bare source, with one input."""
    bounds = msgspec.convert({"wall_s": WALL_S, "cpu_s": CPU_S, **limits}, Limits)
    return Program((Source("", text),), inputs=(given or Input(),), limits=bounds)


def main_class(body: str, members: str = "") -> str:
    """A source whose `main` has this body."""
    packages = ("java.io", "java.net", "java.nio", "java.nio.file", "java.util")
    imports = " ".join(f"import {name}.*;" for name in packages)
    return (
        f"{imports} public class M {{ {members} "
        f"public static void main(String[] args) throws Throwable {{ {body} }} }}"
    )
