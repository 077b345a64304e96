"""Keeps JVMs with live windows within their CPU budget, by stopping them for short slices (D10)."""

from __future__ import annotations

from collections.abc import Callable
from signal import SIGCONT, SIGSTOP

import attrs

from twisted.internet.interfaces import IReactorTime

from cluster.java.dialogues.cpu_budget import CpuAccount, CpuBudget
from cluster.java.vm.one_shot import WATCH_S
from cluster.java.vm.process import Jvm
from cluster.limits import MIB
from cluster.timer import Timer

SLICE_S = 0.02
"""Seconds between two samples of a program whose account is low; less than the time of a frame."""
FRAME_COST_S = 0.001
BYTE_COST_S = 0.02 / MIB
"""CPU time charged for the nodes' work on a frame, so that the budget bounds all frames of a worker."""
EVASION_S = 1.0
"""CPU time during one stop after which a program is ended. Native code can have a timer send SIGCONT."""


@attrs.define
class _Throttled:
    """A JVM's account and latest sample.

    Attributes:
        stopped_cpu_s: its CPU time when it was stopped; None while it may run.
    """

    account: CpuAccount
    on_evasion: Callable[[], None]
    cpu_s: float
    sampled_at: float
    stopped_cpu_s: float | None = None


class CpuThrottle:
    """The JVMs with live windows of one worker. Without any, it has no timer."""

    def __init__(self, clock: IReactorTime, slots: int) -> None:
        self._clock = clock
        self._budget = CpuBudget(slots)
        self._jvms: dict[Jvm, _Throttled] = {}
        self._refilled_at = 0.0
        self._timer = Timer(clock)

    def add(self, jvm: Jvm, tenant: str, on_evasion: Callable[[], None]) -> None:
        """Throttle a running JVM from now on; `on_evasion` must end it."""
        now = self._clock.seconds()
        self._jvms[jvm] = _Throttled(self._budget.open(tenant), on_evasion, jvm.cpu_s(), now)
        if not self._timer.is_set:
            self._refilled_at = now
            self._timer.set(WATCH_S, self._tick)

    def remove(self, jvm: Jvm) -> None:
        """Forget a JVM that has ended."""
        self._budget.close(self._jvms.pop(jvm).account)
        if not self._jvms:
            self._timer.cancel()

    def charge_frame(self, jvm: Jvm, size: int) -> None:
        """Charge a JVM for a frame of `size` bytes."""
        self._jvms[jvm].account.balance_s -= FRAME_COST_S + size * BYTE_COST_S

    def _tick(self) -> None:
        now = self._clock.seconds()
        for jvm, entry in self._jvms.items():
            if entry.account.is_low or now - entry.sampled_at > WATCH_S - SLICE_S:
                cpu_s = max(jvm.cpu_s(), entry.cpu_s)  # a JVM that is gone reports 0
                entry.account.balance_s -= cpu_s - entry.cpu_s
                entry.cpu_s = cpu_s
                entry.sampled_at = now
        self._budget.refill(now - self._refilled_at)
        self._refilled_at = now
        is_any_low = any(entry.account.is_low for entry in self._jvms.values())
        self._timer.set(SLICE_S if is_any_low else WATCH_S, self._tick)
        for jvm, entry in tuple(self._jvms.items()):
            _enforce(jvm, entry)


def _enforce(jvm: Jvm, entry: _Throttled) -> None:
    if entry.stopped_cpu_s is None:
        if entry.account.is_overdrawn:
            entry.stopped_cpu_s = entry.cpu_s
            jvm.send_signal(SIGSTOP)
    elif not entry.account.is_overdrawn:
        entry.stopped_cpu_s = None
        jvm.send_signal(SIGCONT)
    elif entry.cpu_s - entry.stopped_cpu_s > EVASION_S:
        entry.on_evasion()
