"""One run on a fake JVM with a fake clock."""

from __future__ import annotations

import struct

from twisted.internet.task import Clock

from cluster.java.compile.entry_point import Entry
from cluster.java.sandbox.sandbox import CHANNEL, CONTROL
from cluster.java.vm.one_shot import JvmTask, OneShot, RunOptions
from cluster.java.vm.protocol import NONCE_BYTES
from cluster.java.windows.link import ScreenLink
from cluster.limits import Limits
from cluster.wire.jobs import Input, Run
from tests.support.engine.fake_jvm import FakeJvm

READY = b"R\x00\x00\x00\x00"


class Scene:
    """A clock, a fake JVM, and one run."""

    def __init__(
        self,
        remaining_s: float = 60.0,
        *,
        reports_stack: bool = False,
        screen: ScreenLink | None = None,
        **limits: float,
    ) -> None:
        self.clock = Clock()
        self.jvm = FakeJvm()
        self.one_shot = OneShot(self.clock, self.jvm)
        self.limits = Limits(**{"wall_s": 2.0, "cpu_s": 1.0, "output_bytes": 8, **limits})
        self.results: list[Run] = []
        task = JvmTask(
            Entry("A", "run"), {"A": b"class"}, Input(("x",), b"in"), self.limits, reports_stack=reports_stack
        )
        self.one_shot.run(task, remaining_s, RunOptions(screen=screen)).addCallback(self.results.append)

    def ready(self) -> None:
        self.jvm.say(CHANNEL, READY)

    def record(self, kind: bytes, payload: bytes = b"") -> None:
        at = 1 + NONCE_BYTES * (kind == b"E")
        nonce = self.jvm.written[CONTROL][at : at + NONCE_BYTES]
        self.jvm.say(CHANNEL, kind + struct.pack(">I", NONCE_BYTES + len(payload)) + nonce + payload)

    @property
    def result(self) -> Run:
        (run,) = self.results
        assert self.clock.getDelayedCalls() == []
        return run
