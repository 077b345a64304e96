"""Pool of JVMs that are started ahead of the programs that they will run.

An empty pool means a cold start, never an error.
"""

from __future__ import annotations

import os
from collections import Counter
from collections.abc import Callable
from functools import partial

import attrs

from twisted.internet.defer import Deferred, DeferredList
from twisted.internet.interfaces import IDelayedCall, IReactorTime
from twisted.logger import Logger

from cluster.java.host.kernel_files import read_kernel_file
from cluster.java.jdk.harness import LAUNCHER
from cluster.java.sandbox.sandbox import Sandbox
from cluster.java.vm.flags import (
    SCREEN_CPU_S,
    TRACE_FLAGS,
    UNIT_TEST_FLAGS,
    program_flags,
    program_kernel_limits,
)
from cluster.java.vm.one_shot import OneShot
from cluster.java.vm.pool_key import Demand, PoolKey
from cluster.java.vm.process import Ending, Jvm
from cluster.java.vm.protocol import encode_jar_warmup
from cluster.java.vm.warmup import WarmUp
from cluster.limits import Limits

REFILL_DELAY_S = 0.002
"""Seconds from the taking of a JVM, or the end of its job, to the start of another. A start blocks the node
for a millisecond, so pending messages are sent first."""
BUSY_REFILL_DELAY_S = 0.05
"""Seconds that a program runs undisturbed before the JVM that it took is replaced, on a host whose CPU cores
are all busy."""
WARMUP_DELAY_S = 0.25
"""Seconds that a node must have been without work before a JVM warms up. Under steady load a warm-up costs
more CPU time than it saves: the next programs would wait for JVMs that are yet to start."""
IDLE_CHECK_S = 0.01
"""Seconds between two checks whether the host has CPU time for the warm-up."""
SLOW_IDLE_CHECK_S = 0.25
"""Seconds between two such checks once `FAST_IDLE_CHECKS` of them have found the host busy."""
FAST_IDLE_CHECKS = 20

OPENINGS_MAX = 16
"""Different sets of libraries with which JVMs warm up unit tests."""

JAR_WARMUP_S = 600.0
"""Seconds after a program with jars in which new JVMs also warm up for jars."""

FAILED_STARTS_MAX = 2
"""If this many JVMs with one key died in a row before they were ready, and no other with it is ready, that
key is considered unable to start."""

_CORES = os.cpu_count() or 1

_RETRY_S = 1.0
"""Seconds until the next start, after a waiting JVM died by itself or none could be started."""


@attrs.frozen
class PoolSnapshot:
    """Counters since the start, and how many JVMs wait now.

    Attributes:
        lost: JVMs that died by themselves before they had a program, including those that a job had taken.
        fully_warm: how many of the waiting JVMs have done the whole warm-up.
    """

    waiting: int
    warm_starts: int
    cold_starts: int
    lost: int
    fully_warm: int = 0


def has_idle_core() -> bool:
    """Return whether a CPU core is idle: the warm-up uses only CPU time that would be wasted."""
    try:
        runnable = read_kernel_file("/proc/loadavg").split()[3].partition(b"/")[0]
    except OSError:
        return True
    return int(runnable) <= _CORES  # this process is one of the runnable ones


class RunnerPool:
    """Keeps `size` JVMs waiting, with the keys that programs ask for (`Demand`); starts others when asked.

    CPU time is the scarcest resource of a node, so the pool does not compete with programs for it: JVMs
    are started one at a time, during a program's first moments only if another CPU core is idle, and they
    warm up only while the host is idle.

    Args:
        size: how many JVMs wait, beside those that `Demand` reserves for unit tests.
        default: the key for programs that ask for nothing special.
        cpu_s: the most CPU time that any program may have.
        is_host_idle: whether the host has CPU time to spare.

    Attributes:
        sandboxes: the sandboxes that start JVMs, by the feature release of the JDK.
    """

    _log = Logger()

    def __init__(
        self,
        clock: IReactorTime,
        size: int,
        default: PoolKey,
        cpu_s: float,
        is_host_idle: Callable[[], bool] = has_idle_core,
    ) -> None:
        self._clock = clock
        self.sandboxes: dict[int, Sandbox] = {}
        self._openings: dict[tuple[int, tuple[str, ...]], bytes] = {}
        self._jar_warmups: dict[int, tuple[bytes, float]] = {}
        self._demand = Demand(size, default)
        self._cpu_s = cpu_s
        self._is_host_idle = is_host_idle
        self._waiting: dict[OneShot, PoolKey] = {}
        self._live: dict[Jvm, OneShot] = {}
        self._stopping = False
        self._timer: IDelayedCall | None = None
        self._active_jobs = 0
        self._taken_at = 0.0
        self._job_ended_at = -WARMUP_DELAY_S
        self._spawn_failed_at = 0.0
        self._idle_checks = 0
        self._warm_starts = 0
        self._cold_starts = 0
        self._lost = 0
        self._failed_starts = Counter[PoolKey]()
        self.trouble = ""
        """Why no JVM can be started now; empty if one can, as far as is known."""
        self.on_trouble: Callable[[str], None] = lambda _reason: None

    def fill(self) -> None:
        """Begin to start the missing JVMs."""
        self._schedule_maintenance(0)

    def begin(self) -> None:
        """Note that work on a job begins, with its compilation."""
        self._active_jobs += 1

    def end(self) -> None:
        """Note that a job is done."""
        self._active_jobs -= 1
        self._job_ended_at = self._clock.seconds()
        if not self._active_jobs:
            self._idle_checks = 0
            self._schedule_maintenance(REFILL_DELAY_S)

    def take(self, key: PoolKey, *, fresh: bool = False) -> OneShot:
        """Return a JVM with this key: a waiting one if there is any, else a new one.

        Args:
            key: its JDK must have a sandbox.
            fresh: return only a new JVM: whatever killed the last one may have killed the waiting ones too,
                which may still be dying.

        Raises:
            OSError: no JVM waits and no process can be started.
        """
        self._taken_at = self._clock.seconds()
        self._demand.record_request(key)
        self._schedule_maintenance(REFILL_DELAY_S)
        if not fresh and (found := self._pop_waiting(key)):
            self._warm_starts += 1
            return found
        self._cold_starts += 1
        try:
            return self._start(key)
        except OSError as error:
            self._spawn_failed_at = self._clock.seconds()
            self._set_trouble(f"no process can be started: {error}")
            raise

    def warm_up_tests(self, key: PoolKey, opening: bytes) -> None:
        """Have waiting JVMs with this key warm up for unit tests from now on; see `WarmUp`."""
        self._openings[key.java, key.tested_with] = opening
        if len(self._openings) > OPENINGS_MAX:
            del self._openings[next(iter(self._openings))]

    def warm_up_jars(self, java: int, path: str) -> None:
        """Have the next JVMs of this JDK open the warm-up jar at `path` while they wait."""
        self._jar_warmups[java] = encode_jar_warmup(path), self._clock.seconds() + JAR_WARMUP_S

    def _pop_waiting(self, key: PoolKey) -> OneShot | None:
        """Remove and return the waiting JVM with this key that would start a program soonest, or None."""
        same_key = [one_shot for one_shot, waiting_key in self._waiting.items() if waiting_key == key]
        for found in sorted(
            same_key, key=lambda one_shot: (one_shot.idle, one_shot.warmup.steps_done), reverse=True
        ):
            del self._waiting[found]
            if found.jvm.alive:
                return found
        return None

    def expect(self, default: PoolKey) -> None:
        """Change the default key, which programs without special needs have."""
        self._demand.default = default
        self.fill()

    def withdraw(self, java: int) -> None:
        """Keep no JVM of this JDK waiting until programs ask for it again."""
        for one_shot, key in list(self._waiting.items()):
            if key.java == java:
                self._discard(one_shot)
        self._demand.forget(lambda key: key.java == java)
        self.fill()

    def _discard(self, one_shot: OneShot) -> None:
        del self._waiting[one_shot]
        one_shot.cancel()

    def _schedule_maintenance(self, delay: float) -> None:
        """Call `_maintain` after `delay` seconds, or earlier if that is planned already."""
        if self._stopping:
            return
        if self._timer is not None and self._timer.active():
            if self._timer.getTime() <= self._clock.seconds() + delay:
                return
            self._timer.cancel()
        self._timer = self._clock.callLater(delay, self._maintain)

    def _maintain(self) -> None:
        if self._stopping or any(not one_shot.ready for one_shot in self._waiting):
            return  # `_on_ready` or `_on_jvm_end` follows for the JVM that is starting
        change = self._demand.next_change(Counter(self._waiting.values()))
        if change is None:
            self._clear_trouble()
            self._warm_up()
            return
        delay_s = self._taken_at + BUSY_REFILL_DELAY_S - self._clock.seconds()
        if self._active_jobs and delay_s > 0 and not self._is_host_idle():
            self._schedule_maintenance(delay_s)
            return
        if change.end is not None:
            unneeded = [one_shot for one_shot, key in self._waiting.items() if key == change.end]
            self._discard(min(unneeded, key=lambda one_shot: one_shot.warmup.steps_done))
        try:
            one_shot = self._start(change.start, on_ready=partial(self._on_ready, change.start))
        except OSError as error:
            self._log.error("can't start a JVM: {error}", error=error)
            if not self._waiting:
                self._set_trouble(f"no process can be started: {error}")
            self._schedule_maintenance(_RETRY_S)
            return
        self._waiting[one_shot] = change.start

    def _clear_trouble(self) -> None:
        """Clear the trouble after `_RETRY_S` without a refused start.

        All waiting JVMs are ready, so no further start will prove that starting works again.
        """
        pause = self._spawn_failed_at + _RETRY_S - self._clock.seconds()
        if self.trouble and pause > 0:
            self._schedule_maintenance(pause)
        else:
            self._set_trouble("")

    def _on_ready(self, key: PoolKey) -> None:
        del self._failed_starts[key]
        if self._failed_starts[self._demand.default] < FAILED_STARTS_MAX:
            self._set_trouble("")
        self._schedule_maintenance(0)

    def _set_trouble(self, trouble: str) -> None:
        """Report the trouble when it changes."""
        if trouble != self.trouble:
            self.trouble = trouble
            self.on_trouble(trouble)

    def _warm_up(self) -> None:
        """Start the next warm-up step of the JVM that has done most; so each is finished before the next."""
        unfinished = [one_shot for one_shot in self._waiting if not one_shot.warmup.is_complete]
        if not unfinished or self._active_jobs:  # `end` calls `_maintain` again
            return
        wait = self._job_ended_at + WARMUP_DELAY_S - self._clock.seconds()
        if wait > 0:
            self._schedule_maintenance(max(wait, IDLE_CHECK_S))
            return
        if not self._is_host_idle():
            self._idle_checks += 1
            self._schedule_maintenance(
                IDLE_CHECK_S if self._idle_checks < FAST_IDLE_CHECKS else SLOW_IDLE_CHECK_S
            )
            return
        self._idle_checks = 0
        max(unfinished, key=lambda one_shot: one_shot.warmup.steps_done).warm_up()

    def _start(self, key: PoolKey, on_ready: Callable[[], None] = lambda: None) -> OneShot:
        sandbox = self.sandboxes[key.java]
        limits = Limits(
            cpu_s=SCREEN_CPU_S if key.has_screen else self._cpu_s,
            memory_bytes=key.memory_bytes,
            tmp_bytes=key.tmp_bytes,
            processes=key.processes,
        )
        stacks = {"stack_bytes": key.stack_bytes, "thread_stack_bytes": key.thread_stack_bytes}
        flags = program_flags(
            limits,
            java=key.java,
            preview=key.preview,
            uses_c2=key.uses_c2,
            has_screen=key.has_screen,
            **stacks,
        )
        flags += TRACE_FLAGS if key.is_traced else ()
        flags += UNIT_TEST_FLAGS if key.tested_with or key.has_own_junit else ()
        kernel_limits = program_kernel_limits(
            limits, room=key.stack_room, input_room=key.input_room, **stacks
        )
        jvm = Jvm(confined=sandbox.confined)
        opening = self._openings.get((key.java, key.tested_with), b"")
        jar_warmup, until = self._jar_warmups.get(key.java, (b"", 0.0))
        warmup = WarmUp(opening, jar_warmup if self._clock.seconds() < until else b"")
        one_shot = OneShot(self._clock, jvm, warmup, on_ready)
        jvm.confinement = sandbox.spawn(
            jvm, (*flags, LAUNCHER), kernel_limits, for_program=True, tested_with=key.tested_with
        )
        self._live[jvm] = one_shot
        jvm.ended.addCallback(self._on_jvm_end, jvm)
        return one_shot

    def _on_jvm_end(self, ending: Ending, jvm: Jvm) -> Ending:
        one_shot = self._live.pop(jvm)
        if one_shot.lost and not self._stopping:
            self._lost += 1
        key = self._waiting.pop(one_shot, None)
        if key is not None and not self._stopping:
            self._log.warn(
                "a waiting JVM ended: {why}; another one replaces it", why=one_shot.startup_output.strip()
            )
            if not one_shot.ready:
                self._failed_starts[key] += 1
            same_key = (other for other, waiting_key in self._waiting.items() if waiting_key == key)
            if self._failed_starts[key] >= FAILED_STARTS_MAX and not any(other.ready for other in same_key):
                self._on_repeated_start_failure(
                    key, one_shot.startup_output.strip() or "a JVM was killed while it started"
                )
            self._schedule_maintenance(_RETRY_S)
        return ending

    def _on_repeated_start_failure(self, key: PoolKey, reason: str) -> None:
        """Handle that no JVM with a key starts.

        With a key that programs asked for, the key may be the cause: none of it waits until it is asked for
        again. With the default key, the host is the cause: report it.
        """
        if key == self._demand.default:
            self._set_trouble(reason)
        else:
            self._demand.forget(lambda other: other == key)
            del self._failed_starts[key]

    def stop(self) -> Deferred[None]:
        """Kill all JVMs, waiting or running; fires when all are reaped."""
        self._stopping = True
        if self._timer is not None and self._timer.active():
            self._timer.cancel()
        reaped = DeferredList([jvm.ended for jvm in self._live])
        for one_shot in list(self._live.values()):
            one_shot.cancel()
        self._waiting.clear()
        return reaped.addCallback(lambda _: None)

    def snapshot(self) -> PoolSnapshot:
        """Return the figures for status and metrics."""
        fully_warm = [one_shot for one_shot in self._waiting if one_shot.warmup.is_complete]
        return PoolSnapshot(
            waiting=len(self._waiting),
            warm_starts=self._warm_starts,
            cold_starts=self._cold_starts,
            lost=self._lost,
            fully_warm=len(fully_warm),
        )
