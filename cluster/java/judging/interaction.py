"""Runs a program and its interactor at the same time; what one writes is the other's standard input.

Each has a JVM and a sandbox of its own, and this node passes the bytes on. So one slot has two JVMs during an
interactive test, and may use the memory of two programs. Hosts are sized for one program in each slot: where
the memory is not enough for more, the kernel ends a JVM, and then both run once more.

What a side has not read yet waits here. It is never more than the other side may write
(`Limits.output_bytes`). A side learns that there is no more input when the other one has ended: whether that
one closed its standard output does not show from outside the sandbox.

The interactor's turns are not charged to the program's wall time. A turn lasts from the last output of either
side to the interactor's next output or its end: in between it got no input, so it can't have waited for any.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping

import attrs
import msgspec

from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IReactorTime

from cluster.java.execution.job_run import RERUNS, TRIES, JobRun, WorkerUnavailable
from cluster.java.judging.helper_verdict import Judgement, failed
from cluster.java.judging.helpers import HelperProgram
from cluster.java.vm.one_shot import START_S, JvmTask, OneShot, RunOptions
from cluster.java.vm.pool_key import PoolKey
from cluster.java.vm.starvation import Expiry, Timing, bound_extension, decide_expiry
from cluster.java.vm.verdict import KillCause
from cluster.wire.jobs import Run, Stream, Verdict

AFTER_S = 10.0
"""Seconds that an interactor may go on after the program has ended well."""

TURNS_S = 30.0
TURNS_FACTOR = 3
"""All turns of an interactor together may take `TURNS_FACTOR` times the program's wall time limit, and at
least `TURNS_S` seconds."""

ROLE = "interactor"
"""Name of an interactor in messages."""
_IDLE_CPU_SHARE = 0.1
"""A program with a smaller share of CPU time was waiting for input: even a busy host grants more."""


@attrs.define
class InteractiveRun:
    """A program and its interactor, both running.

    Attributes:
        program, interactor: their JVMs.
        turns_s: seconds that all turns of the interactor may take together.
        judge: returns the judgement in the interactor's run, given the program's output.
        program_run, interactor_run: None until that side has ended.
        program_first: whether the program ended before the interactor.
        outlived: whether the interactor went on for more than `AFTER_S` after the program.
        turns_exceeded: whether the interactor's turns took more than `turns_s`.
        starvation: not empty if the interactor exceeded either limit because the host gave it too little CPU.
    """

    program: OneShot
    interactor: OneShot
    clock: IReactorTime
    turns_s: float
    judge: Callable[[Run, bytes], Judgement]
    program_run: Run | None = None
    interactor_run: Run | None = None
    program_first: bool = False
    outlived: bool = False
    turns_exceeded: bool = False
    starvation: str = ""
    _turn_began: float = 0.0
    _interactor_first: bool = False
    _waited_before_end_s: float = 0.0

    def join(self, from_interactor: _Relay, options: RunOptions) -> RunOptions:
        """Pass on what each side writes, from its beginning; return the program's options with that."""
        self._begin_turn()
        from_program = _Relay(self.program, options.on_output)
        from_program.connect(self.interactor, self._begin_turn)
        from_interactor.connect(self.program, self._end_turn)
        return attrs.evolve(
            options,
            keeps_stdin_open=True,
            on_ready=self._begin_turn,  # the program's time begins now, if its JVM had to start
            on_output=from_program.pass_on,
            on_wall_limit=self._check_turn,
            on_exit=self._program_exited,
        )

    def _program_exited(self) -> None:
        """Record the order of the exits: a run is complete only later, if it returns files."""
        self._interactor_first = not self.interactor.jvm.alive

    def _begin_turn(self) -> None:
        self._turn_began = self.clock.seconds()

    def _end_turn(self) -> None:
        if self.program.has_program and self.program_run is None and self.interactor_run is None:
            self.program.wall.time.exempt(self.clock.seconds() - self._turn_began)
            if self.program.wall.time.uncharged_s > self.turns_s:
                self.turns_exceeded = True
                self._stop_interactor(self.turns_s, 0.0)
        self._begin_turn()

    def _check_turn(self) -> None:
        """Spare a program at its limit if the interactor is still working on its response."""
        if self.interactor.working:
            self._end_turn()

    def program_ended(self, run: Run) -> Run:
        """End the interactor's input; a program that failed needs no judgement."""
        self.program_run = run
        self.program_first = not self._interactor_first
        self.interactor.end_input()
        if run.verdict is not Verdict.OK:
            self.interactor.cancel()
        self._waited_before_end_s = self.interactor.wall.meter.waited_s
        return run

    def interactor_ended(self, run: Run) -> Run:
        """End the program's input; a program that is wrong need not go on."""
        self._end_turn()
        self.interactor_run = run
        self.program.end_input()
        if self.judge(run, b"").verdict is not Verdict.OK:
            self.program.cancel()
        return run

    def too_late(self) -> None:
        """End an interactor that goes on for too long after the program."""
        self.outlived = True
        self._stop_interactor(AFTER_S, self._waited_before_end_s)

    def _stop_interactor(self, limit_s: float, waited_before_s: float) -> None:
        """End the interactor at a limit, and note whether it was starved in that time."""
        timing = Timing(limit_s, min(self.interactor.wall.meter.read() - waited_before_s, limit_s))
        if decide_expiry(limit_s, timing) is Expiry.STARVED:
            self.starvation = timing.describe(f"the {ROLE}")
        self.interactor.cancel()


class _Relay:
    """Writes to a JVM what another one has written to its standard output, from `connect` on."""

    def __init__(self, source: OneShot, on_output: Callable[[], None] = lambda: None) -> None:
        self._written = source.written(Stream.STDOUT)
        self._on_output = on_output
        self._on_passed: Callable[[], None] = lambda: None
        self._target: OneShot | None = None
        self._sent = 0

    def connect(self, target: OneShot, on_passed: Callable[[], None]) -> None:
        self._target = target
        self._on_passed = on_passed
        self.pass_on()

    def pass_on(self) -> None:
        if self._target is not None and len(self._written) > self._sent:
            self._target.feed(bytes(self._written[self._sent :]))
            self._sent = len(self._written)
            self._on_passed()
        self._on_output()


async def interact(
    job: JobRun,
    task: JvmTask,
    key: PoolKey,
    number: int | None,
    interactor: HelperProgram,
    files: Mapping[str, bytes],
) -> tuple[Run, Judgement]:
    """Run a program with its interactor; return its run, as it ended, and the judgement on it.

    Both run again if a JVM died for a reason outside the two programs. Fails with WorkerUnavailable if none
    can be started, and with JobStarved.

    Args:
        task, key, number: the program, the kind of its JVM, and its number in the live output.
        files: what the interactor finds in its working directory.
    """
    # A JVM that dies before it has its program has run nothing, and costs a try. A kill during the run may be
    # the program's own doing, such as its use of memory, so there are fewer reruns.
    tries = TRIES
    reruns = RERUNS
    while tries:
        if job.is_over():
            run = job.build_skipped_run()
            return run, Judgement(run.verdict, run.message)
        fresh = reruns < RERUNS
        pair = await _run_pair(job, task, key, number, interactor.task(files), interactor, fresh=fresh)
        if pair is None or not pair.program.has_program:
            tries -= 1
            continue
        job.raise_if_starved(pair.program.wall.starvation, pair.starvation, pair.interactor.wall.starvation)
        was_killed = pair.program.killed_externally or pair.interactor.killed_externally
        reruns -= was_killed
        if not was_killed or reruns < 0 or job.cancelled:
            return _decide_verdict(pair)
        job.count_external_kill()
    job.recheck_jdk()
    raise WorkerUnavailable


async def _run_pair(
    job: JobRun,
    task: JvmTask,
    key: PoolKey,
    number: int | None,
    judging: JvmTask,
    interactor: HelperProgram,
    *,
    fresh: bool,
) -> InteractiveRun | None:
    """Run both to their ends; None if the interactor's JVM did not start.

    The program is started second, so that the start of the other JVM does not count as its time. Its limit on
    time comes first: if both wait for each other, the program is late, not the interactor.
    """
    turns_s = max(TURNS_S, TURNS_FACTOR * task.limits.wall_s)
    # The interactor's own limit exceeds all that it may wait for: the program's time with its extension on a
    # busy host, all turns, the start of the program's JVM, and the time after the program, with a margin.
    wall_s = task.limits.wall_s + bound_extension(task.limits.wall_s) + turns_s + START_S + 2 * AFTER_S
    judging = attrs.evolve(judging, limits=msgspec.structs.replace(judging.limits, wall_s=wall_s))
    helper = interactor.work.take(interactor.key, fresh=fresh)
    from_interactor = _Relay(helper)
    ended, begun = _start_interactor(job, helper, judging, from_interactor)
    await begun
    if job.cancelled or not helper.has_program:
        helper.cancel()
        await ended
        return None
    try:
        program = job.take(key, fresh=fresh)
    except WorkerUnavailable:
        helper.cancel()
        await ended
        raise
    pair = InteractiveRun(program, helper, job.clock, turns_s, interactor.judge)
    options = pair.join(from_interactor, job.connect(program, number))
    ended.addCallback(pair.interactor_ended)
    await program.run(task, job.remaining_s, options).addCallback(pair.program_ended)
    timer = job.clock.callLater(AFTER_S, pair.too_late)
    await ended
    if timer.active():
        timer.cancel()
    return pair


def _start_interactor(
    job: JobRun, helper: OneShot, task: JvmTask, relay: _Relay
) -> tuple[Deferred[Run], Deferred[None]]:
    """Return the run, and a Deferred that fires when the JVM has its program, or has ended without it."""
    begun: Deferred[None] = Deferred()

    def notify() -> None:
        if not begun.called:
            begun.callback(None)

    options = RunOptions(
        budget=job.budget, keeps_stdin_open=True, on_ready=notify, on_output=relay.pass_on, on_exit=notify
    )
    ended = helper.run(task, job.remaining_s, options)
    if helper.has_program or not helper.jvm.alive:
        notify()
    return ended, begun


def _decide_verdict(pair: InteractiveRun) -> tuple[Run, Judgement]:
    """Return the program's run and the judgement.

    The side that failed first is to blame, because its end usually makes the other side fail too. A program
    that failed never passes, even if the interactor accepts its output.
    """
    run = pair.program_run
    interactor_run = pair.interactor_run
    if run is None or interactor_run is None:
        raise RuntimeError("both have to end first")
    if pair.turns_exceeded:
        return run, failed(ROLE, f"it took more than {pair.turns_s:g} s to answer the program")
    if run.verdict is not Verdict.OK and pair.program_first:
        return run, Judgement(run.verdict, _explain_timeout(run), 0.0)
    if pair.outlived:
        return run, failed(ROLE, f"it did not end within {AFTER_S:g} s after the program")
    judgement = pair.judge(interactor_run, run.stdout)
    if judgement.verdict is Verdict.CHECKER_ERROR and pair.program_first:
        after = f"{judgement.message}, after the program had ended"
        return run, attrs.evolve(judgement, message=after)
    if judgement.verdict is Verdict.OK and run.verdict is not Verdict.OK:
        return run, Judgement(run.verdict, run.message, 0.0)
    return run, judgement


def _explain_timeout(run: Run) -> str:
    """Return the run's message; of a program that waited for ever, it says what may be the reason."""
    is_wall_timeout = (run.verdict, run.detail) == (Verdict.TIME_LIMIT, KillCause.WALL)
    if not is_wall_timeout or run.cpu_s > _IDLE_CPU_SHARE * run.wall_s:
        return run.message
    return f"{run.message}, and waited for the interactor: it must flush its output and read all answers"
