"""A pool of JVMs with fake processes and a fake clock."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

import attrs

from twisted.internet.task import Clock

from cluster.java.sandbox.confinement import Confinement
from cluster.java.sandbox.sandbox import CHANNEL, CONTROL
from cluster.java.vm.pool import RunnerPool
from cluster.java.vm.pool_key import PoolKey
from cluster.java.vm.process import Jvm
from cluster.limits import Limits
from cluster.wire.jobs import Options

USUAL = PoolKey.of(17, Limits(), Options(), Limits())


@attrs.define
class Pipes:
    """The transport of a fake process, which the test controls."""

    written: dict[int, bytes] = attrs.Factory(dict)
    killed: bool = False
    pid: int = 0

    def writeToChild(self, child: int, data: bytes) -> None:
        self.written[child] = self.written.get(child, b"") + data

    def signalProcess(self, _name: str) -> None:
        self.killed = True


class Scene:
    """A pool whose processes are scripted."""

    def __init__(self, size: int = 2) -> None:
        self.clock = Clock()
        self.started: list[Jvm] = []
        self.flags: list[Sequence[str]] = []
        self.kernel_limits: list[Any] = []
        self.idle = True
        self.pool = RunnerPool(self.clock, size, USUAL, Limits().cpu_s, lambda: self.idle)
        self.pool.sandboxes[17] = self
        self.confined = True

    def spawn(self, jvm: Jvm, java: Sequence[str], kernel_limits: Any, **_view: Any) -> Confinement:
        self.flags.append(java)
        self.kernel_limits.append(kernel_limits)
        jvm.transport = Pipes()
        self.started.append(jvm)
        return Confinement()

    def say(self, which: int, kind: bytes) -> None:
        self.started[which].childDataReceived(CHANNEL, kind + bytes(4))
        self.clock.advance(0)

    def orders(self, which: int) -> bytes:
        pipes: Any = self.started[which].transport
        return bytes(pipes.written.get(CONTROL, b""))

    def taken(self) -> None:
        """Fill the pool, then let a job take one JVM."""
        self.full()
        self.pool.begin()
        self.pool.take(USUAL)

    def full(self) -> None:
        """Fill the pool, without any warm-up."""
        self.idle = False
        self.pool.fill()
        for which in range(2):
            self.clock.advance(0)
            self.say(which, b"R")
