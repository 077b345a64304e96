"""The warm compiler: one long-lived JVM that compiles programs and never runs them.

Losing the compiler process never loses a job: the program that it was compiling is given once more to the
next process, unless it filled the heap, and queued programs wait for that process. While programs come, a
spare process is kept warm, so that a replacement takes a moment and not the seconds of a start.

javac can't be interrupted, so a slow compilation keeps its process, and the spare takes over the queue. If
one tenant occupies both while another waits, the later compilation is preempted.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial
from typing import Protocol

import attrs

from twisted.internet.defer import Deferred, DeferredList
from twisted.internet.interfaces import IDelayedCall, IReactorTime
from twisted.logger import Logger

from cluster.backoff import compute_backoff, increase_backoff
from cluster.core.jobs.leader.probes import PROBE_TENANT
from cluster.errors import HostExhausted
from cluster.java.compile.compiler_process import Compiled, CompilerProcess, Ticket
from cluster.java.compile.ticket_queue import TicketQueue
from cluster.java.host.errors import fault_of, is_transient
from cluster.java.vm.flags import OUT_OF_MEMORY
from cluster.java.vm.process import Ending, Jvm
from cluster.java.vm.protocol import CRASHED, CompilerResponse
from cluster.wire.jobs import Options, Source

SPARE_AFTER_S = 10.0
"""Delay between the first compilation and the start of a spare: the first programs take priority."""
SPARE_IDLE_S = 60.0
SPARE_IDLE_MAX_S = 960.0
"""A spare ends after `SPARE_IDLE_S` without a compilation. Each such end doubles the time, up to this: a
warm-up takes seconds of CPU time, and a user who pauses often would otherwise pay them for each program."""
TRIES = 2
"""How many compiler processes one source may crash before the source is blamed."""
FIRST_TRIES = 1
"""Retries on a host where no compiler has ever started; transient host errors do not count."""
SHORT_WARMUP_ROUNDS = 4
"""Warm-up rounds of a compiler for which a program already waits."""
PROBE_WAIT_S = 2.5
"""How long a probe waits for a compiler. It needs the rest of its time to compile and run."""
STALLED_CPU_SHARE = 0.05
"""Compilers that get less of a CPU are starved or hang, which is what a probe looks for."""

UNAVAILABLE = "unavailable"
"""Result instead of a response: there is no compiler now, and none could be started."""
BUSY = "busy"
"""Result of a probe that waited for compilers that work. Its expiry would blame the host wrongly."""

_RETRY_S = 0.5
_RETRY_MAX_S = 10.0
_SPARE_RETRY_MAX_S = 60.0


class Spawn(Protocol):
    """Starts a compiler's process."""

    def __call__(self, jvm: Jvm) -> None:
        """Start the process for `jvm`; raise OSError if no process can be started."""


@attrs.frozen
class CompilerSnapshot:
    """Counters since the start.

    Attributes:
        spare: whether a spare process is warm.
        timeouts: processes that were killed at a limit, or preempted.
        abandoned: processes that were killed because no caller waited any more for what they compiled.
        lost: processes that ended without being asked to, whatever they were doing.
    """

    ready: bool
    spare: bool
    queued: int
    compilations: int
    recycles: int
    crashes: int
    timeouts: int
    abandoned: int
    lost: int


class Compiler:
    """Compiles one program after the other, and keeps a process ready for that.

    Args:
        clock: a reactor's timers.
        spawn: starts a process.
        confined: whether the processes run inside bubblewrap.
        recycle_after: compilations after which a process is replaced by the spare.
        warmup_rounds: how often a process compiles the representative programs before it is ready.
        node_limit_s: see `CompilerProcess`.

    Attributes:
        in_use: whether the sources are those of programs, for which a spare is kept, and not of a self-test.
        on_ready: called with whether a compiler is ready, when that changes.
        on_warming: called with the number of the program that the first compiler warms up with, and with how
            many these are.
        on_hopeless: called instead of a retry if no compiler ever became ready, for no transient reason.
        on_trouble: called with the reason if no compiler is active and none can be started, and with an empty
            string once one is active.
        complaint: the error of the last process that did not start.
    """

    _log = Logger()

    def __init__(
        self,
        clock: IReactorTime,
        spawn: Spawn,
        *,
        confined: bool,
        recycle_after: int,
        warmup_rounds: int,
        node_limit_s: float,
    ) -> None:
        self._clock = clock
        self._spawn = spawn
        self._confined = confined
        self._recycle_after = recycle_after
        self._warmup_rounds = warmup_rounds
        self._node_limit_s = node_limit_s
        self._queue = TicketQueue()
        self._active: CompilerProcess | None = None
        self._spare: CompilerProcess | None = None
        self._replaced: CompilerProcess | None = None
        self._all: set[CompilerProcess] = set()
        self._stopping = False
        self._reported_ready = False
        self._failures = self._permanent_failures = 0
        self._ever_ready = False
        self._retry_timer: IDelayedCall | None = None
        self._spare_timer: IDelayedCall | None = None
        self._idle_timer: IDelayedCall | None = None
        self._spare_idle_s = SPARE_IDLE_S
        self._compilations = self._recycles = self._crashes = self._timeouts = 0
        self._abandoned = self._lost_processes = 0
        self._needs_spare = False
        self.in_use = True
        self.on_ready: Callable[[bool], None] = lambda _ready: None
        self.on_warming: Callable[[int, int], None] = lambda _number, _of: None
        self.on_hopeless: Callable[[], None] = lambda: None
        self.on_trouble: Callable[[str], None] = lambda _why: None
        self.complaint = ""

    def start(self) -> None:
        """Start the first compiler process; `on_ready(True)` is called when it is warm."""
        self._start_spare()

    def shorten_warmup(self, rounds: int) -> None:
        """Let the process that warms up now do at most this many rounds; later ones do all."""
        if self._spare is not None:
            self._spare.shorten_warmup(rounds)

    def compile(
        self,
        sources: Sequence[Source],
        options: Options,
        limit_s: float,
        remaining_s: float,
        tenant: str = "",
    ) -> Deferred[Compiled]:
        """Compile; the Deferred fires with a response, or with the reason why there is none.

        Of the options, the libraries and those of the compiler count.

        The reason is `compile` (the limit for compiling was reached), `expired` (the deadline passed), or
        `UNAVAILABLE`, which is also given if the compilers that worked on the request were killed externally.
        A starved compilation has its `Timing` as the reason, and a probe may have `BUSY`.

        Cancelling the Deferred removes the request from the queue. A compilation that has begun may go on for
        `ABANDONED_S` at most, so that the next request does not wait for a result that is no longer wanted.
        """
        ticket: Ticket

        def forget(_: object) -> None:
            self._forget(ticket)

        deadline = self._clock.seconds() + remaining_s
        ticket = Ticket(sources, options, limit_s, deadline, Deferred(forget), tenant)
        timers = [self._clock.callLater(max(remaining_s, 0), self._expire, ticket)]
        if tenant == PROBE_TENANT:
            timers.append(
                self._clock.callLater(PROBE_WAIT_S, self._return_probe, ticket, self._read_cpu_times())
            )

        def settle(result: object) -> object:
            for timer in timers:
                if timer.active():
                    timer.cancel()
            return result

        ticket.result.addBoth(settle)
        self._queue.append(ticket)
        self._next()
        return ticket.result

    def _forget(self, ticket: Ticket) -> None:
        if ticket in self._queue:
            self._queue.remove(ticket)
        for instance in self._all:
            if instance.ticket is ticket:
                instance.abandon()

    def _expire(self, ticket: Ticket) -> None:
        if ticket in self._queue:
            self._queue.remove(ticket)
            ticket.result.callback("expired")

    def _read_cpu_times(self) -> dict[CompilerProcess, float]:
        return {instance: instance.jvm.cpu_s() for instance in self._all}

    def _return_probe(self, ticket: Ticket, before: dict[CompilerProcess, float]) -> None:
        """End a probe's wait, unless the compilers have been stalled since it had these CPU times."""
        if ticket not in self._queue:
            return
        after = self._read_cpu_times()
        used_s = sum(after.values()) - sum(before.values())
        is_stalled = after.keys() == before.keys() and used_s < STALLED_CPU_SHARE * PROBE_WAIT_S
        if not is_stalled:
            self._queue.remove(ticket)
            ticket.result.callback(BUSY)

    def _next(self) -> None:
        self._preempt()
        self._replace_slow()
        active = self._active
        if self._queue and self._ever_ready and (active is None or active.slow):
            self.shorten_warmup(SHORT_WARMUP_ROUNDS)
        if active is None or not active.ready or active.ticket is not None:
            return
        if active.worn or active.compilations >= self._recycle_after:
            if self._spare is None and self._retry_timer is None:
                self._start_spare()
            elif self._spare is not None and self._spare.ready:
                self._recycles += 1
                active.kill()
                return
        excluded = {each.ticket.tenant for each in self._all if each.ticket and each.excludes_tenant}
        if ticket := self._queue.pop(excluded):
            self._needs_spare |= self.in_use
            active.compile(ticket)

    def _preempt(self) -> None:
        """Free a process for a waiting client if both have an expensive compilation.

        The victim is a compilation that nobody waits for, or else the later of one tenant's two, if another
        tenant waits. That one starts again after the earlier, as it would only be preempted again before.
        """
        earlier = self._replaced
        later = self._active
        if earlier is None or earlier.ticket is None or not earlier.ready:
            return
        if later is None or later.ticket is None or not later.expensive:
            return
        waiting = {ticket.tenant for ticket in self._queue} - {PROBE_TENANT}
        ticket = later.ticket
        if waiting and earlier.ticket.result.called:
            earlier.kill_overdue()
        elif waiting and ticket.result.called:
            self._kill_active()
        elif ticket.tenant == earlier.ticket.tenant and waiting - {ticket.tenant}:
            later.ticket = None
            ticket.tries -= 1
            self._queue.put_back(ticket)
            earlier.excludes_tenant = True
            self._kill_active()

    def _kill_active(self) -> None:
        """Kill the active process; the replaced one takes its place, so that the node keeps its slots."""
        victim = self._active
        self._active = self._replaced
        self._replaced = victim
        if victim is not None:
            victim.kill_overdue()

    def _replace_slow(self) -> None:
        """Give the queue to the spare if the active process is slow."""
        active = self._active
        spare = self._spare
        if active is not None and active.slow and self._lacks_spare():
            self._start_spare()
        if active is None or spare is None or not (active.slow and spare.ready and self._queue):
            return
        if self._replaced is None:  # one at a time, so that slow ones don't take all the memory
            self._replaced = active
            self._active = spare
            self._spare = None

    def _lacks_spare(self) -> bool:
        """Whether there should be a spare, and none is there, is being retried, or has to wait for memory."""
        there = self._spare or self._retry_timer or self._replaced
        return self._needs_spare and there is None

    def _start_spare_later(self) -> None:
        if self._lacks_spare() and self._spare_timer is None and not self._stopping:
            self._spare_timer = self._clock.callLater(SPARE_AFTER_S, self._start_spare)

    def _start_spare(self) -> None:
        for timer in (self._retry_timer, self._spare_timer):
            if timer is not None and timer.active():
                timer.cancel()  # only one series of retries at a time
        self._retry_timer = self._spare_timer = None
        if self._stopping or self._spare is not None:
            return
        jvm = Jvm(confined=self._confined)
        instance = CompilerProcess(self._clock, jvm, self._warmup_rounds, self._node_limit_s)
        try:
            self._spawn(jvm)
        except OSError as error:
            self._log.error("can't start a compiler: {error}", error=error)
            self.complaint = f"no process can be started: {error}"
            self._retry_later(transient=isinstance(fault_of("", error), HostExhausted))
            return
        self._spare = instance
        self._all.add(instance)
        instance.on_ready = self._promote
        if not self._ever_ready:
            instance.on_warming = self.on_warming
        instance.on_slow = self._next
        instance.on_worn = partial(self._on_worn, instance)
        instance.on_expired = self._on_expired
        instance.on_answer = partial(self._answered, instance)
        jvm.ended.addCallback(self._ended, instance)
        instance.warm()

    def _restart_idle_timer(self) -> None:
        if self._idle_timer is not None and self._idle_timer.active():
            self._idle_timer.reset(self._spare_idle_s)
        elif self._spare is not None and not self._stopping:
            self._idle_timer = self._clock.callLater(self._spare_idle_s, self._end_idle_spare)

    def _end_idle_spare(self) -> None:
        """Give back the spare's memory; the next program starts another one."""
        active = self._active
        spare = self._spare
        if spare is None or not spare.ready:
            return  # `_promote` starts the timer again
        if active is None or not active.ready or active.ticket is not None:
            self._restart_idle_timer()
            return
        self._spare = None
        self._needs_spare = False
        self._spare_idle_s = increase_backoff(self._spare_idle_s, max_s=SPARE_IDLE_MAX_S)
        spare.kill()

    def _retry_later(self, *, transient: bool) -> None:
        if not transient:
            self._permanent_failures += 1
        if not self._ever_ready and not transient and self._permanent_failures > FIRST_TRIES:
            self.on_hopeless()
            return
        if self._active is None and (self._ever_ready or transient):
            self.on_trouble(self.complaint.strip() or "the compiler was killed while it started")
        if self._ever_ready and self._active is None:
            self._give_up_waiting()
        most = _RETRY_MAX_S if self._active is None else _SPARE_RETRY_MAX_S
        delay = compute_backoff(self._failures, first_s=_RETRY_S, max_s=most)
        self._failures += 1
        if self._retry_timer is None and not self._stopping:
            self._retry_timer = self._clock.callLater(delay, self._start_spare)

    def _give_up_waiting(self) -> None:
        """Fail queued requests with `UNAVAILABLE`, so that another node can take their jobs."""
        while ticket := self._queue.pop():
            ticket.result.callback(UNAVAILABLE)

    def _promote(self) -> None:
        """Make a ready spare the active process if there is none."""
        if self._spare is not None and self._spare.ready:
            self._failures = 0
            self._ever_ready = True
            if self._active is None:
                self._active = self._spare
                self._spare = None
                self._start_spare_later()
        self._restart_idle_timer()
        self._report_ready()
        self._next()

    def _report_ready(self) -> None:
        ready = self._active is not None and self._active.ready
        if ready != self._reported_ready:
            self._reported_ready = ready
            if ready:
                self.on_trouble("")
            self.on_ready(ready)

    def _answered(self, instance: CompilerProcess, ticket: Ticket, answer: CompilerResponse) -> None:
        self._compilations += 1
        if answer.status == CRASHED:
            self._crashes += 1
            # The process survived, but is not trusted for long: it serves until a fresh one is warm.
            instance.worn = True
        if instance is self._replaced:
            self._reuse(instance)
        if not ticket.result.called:
            ticket.result.callback(answer)
        self._start_spare_later()
        self._restart_idle_timer()
        self._next()

    def _reuse(self, replaced: CompilerProcess) -> None:
        """Keep a process whose slow compilation has ended: a new one would cost seconds of CPU time."""
        if not replaced.worn and self._active is None:
            self._active = replaced
            self._replaced = None
            self._report_ready()
        elif not replaced.worn and self._spare is None:
            self._spare = replaced
            self._replaced = None
        else:
            replaced.kill()

    def _on_worn(self, instance: CompilerProcess) -> None:
        if instance is self._spare:
            self._recycles += 1
            instance.kill()
        self._next()

    def _on_expired(self, ticket: Ticket, reason: Compiled) -> None:
        if not ticket.result.called:
            ticket.result.callback(reason)
        self._next()

    def _ended(self, ending: Ending, instance: CompilerProcess) -> Ending:
        self._all.discard(instance)
        if not instance.killed_by_node:
            self._lost_processes += 1
        if instance.abandoned:
            self._abandoned += 1
        if instance.overdue:
            self._timeouts += 1
        if instance is self._spare:
            self._spare = None
            if instance.ever_ready and not self._stopping:
                self._start_spare()
                return ending
            self.complaint = instance.jvm.setup_error or instance.complaint
            if not self._stopping:
                self._log.error("a compiler did not start: {why}", why=self.complaint.strip())
                self._retry_later(transient=is_transient(self.complaint) or ending.killed)
            return ending
        if instance is not self._active and instance is not self._replaced:
            return ending  # an idle spare
        if instance is self._active:
            self._active = None
        if instance is self._replaced:
            self._replaced = None
        ticket = instance.ticket
        if ticket is not None and not ticket.result.called:
            self._lost(ticket, instance, ending)
        if not self._stopping:
            self._promote()
            if self._spare is None:
                self._start_spare()
                self._next()
        return ending

    def _lost(self, ticket: Ticket, instance: CompilerProcess, ending: Ending) -> None:
        """Retry or fail a request whose compiler process ended.

        The source is blamed, unless the process was killed externally.
        """
        if ending.exit_code == OUT_OF_MEMORY:  # no other compiler's heap is larger
            self._blame(ticket, "the compiler ran out of memory on this source")
        elif ticket.tries >= TRIES and ending.killed and not _full(instance.jvm):
            ticket.result.callback(UNAVAILABLE)
        elif ticket.tries >= TRIES:
            self._blame(ticket, "the compiler crashed on this source")
        else:
            self._queue.put_back(ticket)

    def _blame(self, ticket: Ticket, why: str) -> None:
        self._crashes += 1
        ticket.result.callback(CompilerResponse(0, CRASHED, why, (), "", {}))

    def stop(self) -> Deferred[None]:
        """Kill all compiler processes; the Deferred fires when they are reaped.

        Queued requests are cancelled; no caller may be waiting for a compilation that has begun.
        """
        self._stopping = True
        for timer in (self._retry_timer, self._spare_timer, self._idle_timer):
            if timer is not None and timer.active():
                timer.cancel()
        for ticket in tuple(self._queue):
            ticket.result.cancel()
        endings: list[Deferred[Ending]] = []
        for instance in tuple(self._all):
            ended: Deferred[Ending] = Deferred()
            instance.jvm.ended.addCallback(_pass_on, ended)
            endings.append(ended)
            instance.kill()
        return DeferredList(endings).addCallback(lambda _: None)

    def snapshot(self) -> CompilerSnapshot:
        """Figures for status and metrics."""
        return CompilerSnapshot(
            ready=self._reported_ready,
            spare=self._spare is not None and self._spare.ready,
            queued=len(self._queue),
            compilations=self._compilations,
            recycles=self._recycles,
            crashes=self._crashes,
            timeouts=self._timeouts,
            abandoned=self._abandoned,
            lost=self._lost_processes,
        )


def _full(jvm: Jvm) -> bool:
    """Whether the kernel killed the JVM because the memory of its own cgroup was used up."""
    return jvm.cgroup_usage is not None and jvm.cgroup_usage.out_of_memory > 0


def _pass_on(ending: Ending, to: Deferred[Ending]) -> Ending:
    to.callback(ending)
    return ending
