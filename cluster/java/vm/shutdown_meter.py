"""Measures how long a JVM waits for a CPU during its shutdown."""

from __future__ import annotations

from twisted.internet.interfaces import IReactorTime

from cluster.java.vm.process import Jvm


class ShutdownMeter:
    """The CPU wait of a JVM since its entry method ended or its exit began.

    Short-lived threads take turns in a shutdown, so the counters of no single thread show the wait. This
    meter samples instead: an interval counts if a thread is runnable at its end. A hook that sleeps has no
    runnable thread, and the CPU time of a hook that computes is subtracted.

    Args:
        clock: the time of the samples.
        jvm: the JVM, whose shutdown begins now.
        waited_before_s: its CPU wait until now.
    """

    def __init__(self, clock: IReactorTime, jvm: Jvm, waited_before_s: float) -> None:
        self._clock = clock
        self._jvm = jvm
        self._waited_before_s = waited_before_s
        self._sampled_at = clock.seconds()
        self._runnable_s = 0.0
        self._first_cpu_s = jvm.cpu_s()
        self._last_cpu_s = self._first_cpu_s

    def sample(self) -> float:
        """Take a sample, and return the JVM's whole CPU wait."""
        now = self._clock.seconds()
        # After the JVM's exit, only bubblewrap and this node still need a CPU.
        if self._jvm.has_runnable_thread() or self._jvm.has_exited():
            self._runnable_s += now - self._sampled_at
        self._sampled_at = now
        self._last_cpu_s = max(self._jvm.cpu_s(), self._last_cpu_s)
        used_s = self._last_cpu_s - self._first_cpu_s
        return self._waited_before_s + max(self._runnable_s - used_s, 0.0)
