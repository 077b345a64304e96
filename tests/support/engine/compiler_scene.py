"""A warm compiler with a fake clock and fake processes."""

from __future__ import annotations

import struct
from collections.abc import Callable
from typing import Any

from twisted.internet.task import Clock

from cluster.java.compile.compiler import Compiler
from cluster.java.compile.compiler_process import CompilerProcess
from cluster.java.compile.headroom import SPARE_AFTER_S
from cluster.java.compile.pool_width import GrowthBudget, PoolWidth
from cluster.java.compile.warmup_sources import PROGRAMS
from cluster.java.sandbox.sandbox import STDIN, STDOUT
from cluster.java.vm.process import Jvm
from cluster.java.vm.protocol import SUCCEEDED
from cluster.wire.jobs import DEFAULT_OPTIONS, Source
from tests.support.engine.fake_jvm import FakeJvm

SOURCE = (Source("", "class A {}"),)


class FakeProcess:
    """One compiler process as the compiler under test sees it."""

    def __init__(self, real: Jvm) -> None:
        self.fake = FakeJvm()
        self.real = real
        self.fake.on_data = lambda fd, data: real.on_data(fd, data)
        self.fake.ended = real.ended
        real.write = self.fake.write
        real.kill = self.fake.kill
        real.usage = self.fake.usage
        real.cpu_s = self.fake.cpu_s

    def number(self) -> int:
        """Return the number of the last request."""
        data, last = self.fake.written[STDIN], 0
        while data:
            length, last = struct.unpack(">II", data[:8])
            data = data[4 + length :]
        return last

    def answer(self, status: int = SUCCEEDED) -> None:
        """Answer the last request."""
        body = struct.pack(">IB", self.number(), status) + b"\0" * 32
        self.fake.say(STDOUT, struct.pack(">I", len(body)) + body)

    def warm(self) -> None:
        """Answer all requests of the warm-up."""
        for _ in range(WARMUP_ROUNDS * len(PROGRAMS)):
            self.answer()


WARMUP_ROUNDS = 2
NODE_LIMIT_S = 10.0


class Scene:
    """A compiler with a clock, the processes that it started, and the results of the compilations."""

    def __init__(
        self,
        recycle_after: int = 100,
        on_warming: Callable[[int, int], None] = lambda _number, _of: None,
        warmup_rounds: int = WARMUP_ROUNDS,
        budget: GrowthBudget | None = None,
    ) -> None:
        self.clock = Clock()
        self.processes: list[FakeProcess] = []
        self.capacity: list[bool] = []
        self.results: list[Any] = []
        self.compiler = Compiler(
            self.clock,
            self.spawn,
            PoolWidth(self.clock, budget or GrowthBudget(), process_bytes=1),
            confined=True,
            recycle_after=recycle_after,
            warmup_rounds=warmup_rounds,
            node_limit_s=NODE_LIMIT_S,
        )
        self.compiler.on_ready = self.capacity.append
        self.compiler.on_warming = on_warming
        self.compiler.start()

    def spawn(self, jvm: Jvm) -> None:
        self.processes.append(FakeProcess(jvm))
        jvm.write = self.processes[-1].fake.write

    def compile(self, limit_s: float = 10.0, remaining_s: float = 60.0) -> Any:
        return self.compiler.compile(SOURCE, DEFAULT_OPTIONS, limit_s, remaining_s).addBoth(
            self.results.append
        )

    def list_alive(self) -> list[tuple[FakeProcess, CompilerProcess]]:
        """Return each process that has not ended, with the compiler's view of it."""
        fakes = {process.real: process for process in self.processes}
        return [(fakes[process.jvm], process) for process in self.compiler._processes]

    def start_spare(self) -> None:
        """Compile a first program, after which the spare starts."""
        self.compile()
        self.processes[0].answer()
        self.results.clear()
        self.clock.advance(SPARE_AFTER_S)


def spared(budget: GrowthBudget | None = None) -> Scene:
    """Return a scene whose compiler has a warm spare."""
    scene = Scene(budget=budget)
    scene.processes[0].warm()
    scene.start_spare()
    assert not scene.compiler.snapshot().spare
    scene.processes[1].warm()
    assert scene.compiler.snapshot().spare
    return scene
