"""A run on a fake JVM, on a host whose load the test chooses."""

from __future__ import annotations

import itertools
import struct

from twisted.internet.task import Clock

from cluster.java.compile.entry_point import Entry
from cluster.java.sandbox.sandbox import CHANNEL, CONTROL
from cluster.java.vm.one_shot import JvmTask, OneShot, RunOptions
from cluster.java.vm.process import ProcessUsage
from cluster.java.vm.protocol import NONCE_BYTES
from cluster.java.vm.starvation import (
    WaitBudget,
)
from cluster.limits import Limits
from cluster.wire.jobs import Input
from tests.support.engine.fake_jvm import FakeJvm
from tests.support.engine.one_shot_scene import READY

MAIN_THREAD = 1
TEST_THREAD = 2
STEP_S = 0.01


class Listener:
    def on_event(self, event, stdout, cpu_s, stderr=b""):
        return event != b"over"


class Host:
    """A run with 2 s of wall time, on a fake JVM whose share of a CPU the test chooses."""

    def __init__(self, listener=None, remaining_s=60.0, cpu_s=100.0):
        self.clock = Clock()
        self.jvm = FakeJvm()
        self.jvm.schedule(MAIN_THREAD, 0.05, 0)
        self.one_shot = OneShot(self.clock, self.jvm)
        self.budget = WaitBudget.for_job(remaining_s)
        self.runs = []
        self.thread_ids = itertools.count(TEST_THREAD)
        task = JvmTask(Entry("", "main"), {}, Input(), Limits(wall_s=2, cpu_s=cpu_s), listener=listener)
        self.one_shot.run(task, remaining_s, RunOptions(budget=self.budget)).addCallback(self.runs.append)
        self.jvm.say(CHANNEL, READY)

    def compute(self, seconds, share, thread=MAIN_THREAD):
        """Keep a thread runnable for this time, or until the JVM is killed."""
        for _step in range(round(seconds / STEP_S)):
            if not self.jvm.kills:
                self.jvm.schedule(thread, share * STEP_S, (1 - share) * STEP_S)
                self.clock.advance(STEP_S)

    def take_turns(self, seconds, share):
        """Like `compute`, but each step has a new thread, whose counters end with it."""
        for _step in range(round(seconds / STEP_S)):
            self.compute(STEP_S, share, next(self.thread_ids))
            self.jvm.used = ProcessUsage(cpu_s=self.jvm.cpu_s() + share * STEP_S)
            for thread in list(self.jvm.threads)[:-1]:
                self.jvm.end_thread(thread)

    def use_pool(self, seconds, share):
        """Like `compute`, but eight threads take turns."""
        for step in range(round(seconds / STEP_S)):
            self.compute(STEP_S, share, TEST_THREAD + step % 8)
            self.jvm.used = ProcessUsage(cpu_s=sum(times.run_s for times in self.jvm.threads.values()))

    def sleep(self, seconds):
        self.jvm.threads.clear()
        for _step in range(round(seconds / STEP_S)):
            if not self.jvm.kills:
                self.clock.advance(STEP_S)

    def send(self, event, kind=b"T"):
        nonce = self.jvm.written[CONTROL][1:][:NONCE_BYTES]
        self.jvm.say(CHANNEL, kind + struct.pack(">I", NONCE_BYTES + len(event)) + nonce + event)
