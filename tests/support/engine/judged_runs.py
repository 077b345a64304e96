"""A judged job on fake JVMs."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from pathlib import Path
from types import SimpleNamespace
from typing import Any, cast

from cluster.java.sandbox.sandbox import STDERR, STDIN, STDOUT
from cluster.java.vm.pool import REFILL_DELAY_S
from cluster.wire.jobs import (
    DataFile,
    Helper,
    Source,
)
from tests.support.engine.runner_host import Host, Performing

HELPER = Helper((Source("Check.java", "class Check {}"),), (DataFile("words.txt", b"known words"),))
SECRET = b"the right answer"


class Judged(Performing):
    """A runner whose JVMs the test scripts; a waiting one replaces each that was taken."""

    def __init__(self, directory: Path) -> None:
        super().__init__(directory)
        clock: Any = self.scene.clock
        clock.getThreadPool, clock.callFromThread = Host().getThreadPool, Host().callFromThread
        self.scene.idle = True
        self._ended = set[int]()

    def delay_threads(self) -> list[Callable[[], None]]:
        """Let work in threads wait until the test calls it; return the list of these calls."""
        waiting = list[Callable[[], None]]()
        host, clock = Host(), cast(Any, self.scene.clock)
        pool = SimpleNamespace(
            callInThreadWithCallback=lambda *work: waiting.append(
                partial(host.callInThreadWithCallback, *work)
            )
        )
        clock.getThreadPool = lambda: pool
        return waiting

    def next(self) -> int:
        """Return which JVM was given a program that has not ended."""
        for _ in range(4):
            for which in range(len(self.scene.started)):
                if which not in self._ended and self.scene.orders(which).startswith(b"t"):
                    return which
            self.scene.clock.advance(REFILL_DELAY_S)
            self.refill()
        raise AssertionError("no program runs")

    def refill(self) -> None:
        """Let a JVM that starts become ready."""
        for one in (*self.java._generations.current.pool._live.values(),):
            if not one.ready:
                self.scene.say(self.scene.started.index(one.jvm), b"R")

    def write(self, which: int, text: bytes, descriptor: int = STDOUT) -> None:
        self.scene.started[which].childDataReceived(descriptor, text)

    def finish(self, text: bytes = b"", error: bytes = b"", exit_code: int = 0) -> int:
        """Let the program that runs write something and end."""
        which = self.next()
        self.write(which, text)
        self.write(which, error, STDERR)
        self._ended.add(which)
        self.end(which, exitCode=exit_code)
        return which

    def given(self, which: int, descriptor: int = STDIN) -> bytes:
        """Return what a JVM got on a descriptor."""
        pipes: Any = self.scene.started[which].transport
        return bytes(pipes.written.get(descriptor, b""))
