"""Simulated interactive programs, with the worker's runner around them (D2, D6)."""

from __future__ import annotations

from typing import TYPE_CHECKING

import msgspec

from cluster.core import events as ev
from cluster.wire.dialogues import DialogueState, FeedAction, SlotUse
from cluster.wire.jobs import Compilation, Job, JobResult, Piece, Stream, Verdict
from cluster.wire.jobs import Run as ProgramRun
from cluster.wire.messages import Feed
from tests.simulation.clock import MS
from tests.simulation.host import Host, Incarnation, Run

if TYPE_CHECKING:
    from tests.simulation.cluster import Cluster

STEADY = "steady"
RANDOM = "random"
UNSTEADY = "unsteady"
"""Kinds of programs: deterministic; known to vary; varying although the compiler's scan finds no reason."""

ALLOWANCE_MS = 50
START_MS = 20


def write_output(salt: int, lines: list[bytes]) -> bytes:
    """Return the standard output of a program that has read these lines."""
    return b"? " + b"".join(b"%d:%b\n? " % (salt, line) for line in lines)


class DialogueProgram:
    """Responds to each line after `think_ms`, and exits at the end of its input."""

    def __init__(self, cluster: Cluster, host: Host, incarnation: Incarnation, job: Job) -> None:
        self._cluster = cluster
        self._host = host
        self._incarnation = incarnation
        self.job = job.id
        text = job.program.sources[0].text
        self._kind = text.split()[0]
        self._think_ms = int(text.split()[1])
        self._compilation = Compilation(varies=self._kind == RANDOM)
        self._run = incarnation.running[job.id] = Run(text)
        self.state = DialogueState(0)
        self._suspensions = 0
        self._start(SlotUse.HELD)

    @property
    def alive(self) -> bool:
        return not self._incarnation.is_over() and self._incarnation.running.get(self.job) is self._run

    def feed(self, frame: Feed) -> None:
        state = self.state
        if frame.run == state.run and frame.action is FeedAction.RESTART:
            self._cluster.probes["dialogue restarted at its gateway's order"] += 1
            self._start(SlotUse.HELD if state.slot is SlotUse.HELD else SlotUse.WANTED)
        elif frame.run == state.run and frame.action is FeedAction.REPEAT:
            self.repeat()
        else:
            if frame.run == state.run and not state.ended and frame.offset <= state.received:
                self._accept(frame)
            self._report()

    def repeat(self) -> None:
        self._sent = 0
        self._compiled_sent = False
        self._report()

    def resume(self) -> None:
        if self.state.slot is SlotUse.WANTED:
            self._update(slot=SlotUse.HELD)
            self._report()
            self._respond_later(self._think_ms)
            quantum_ms = self._cluster.schedule.knobs.quantum_ms
            if 0 < quantum_ms < self._think_ms:
                self._cluster.call_at(self._cluster.now + quantum_ms * MS, self._end_quantum, self.state.run)

    def suspend(self) -> None:
        if self.state.slot is SlotUse.HELD:
            self._suspensions += 1
            self._update(slot=SlotUse.WANTED)
            self._report()

    def _end_quantum(self, run: int) -> None:
        if self.alive and run == self.state.run:
            self._deliver(ev.QuantumEnded(self.job))

    def _start(self, slot: SlotUse) -> None:
        self.state = DialogueState(self._cluster.dialogues.number_run(), slot=slot)
        self._salt = 0 if self._kind == STEADY else self.state.run
        self._input = self._output = b""
        self._sent = 0
        self._compiled_sent = False
        self._report()
        if slot is SlotUse.HELD:
            self._respond_later(START_MS)

    def _accept(self, frame: Feed) -> None:
        fresh = frame.data[self.state.received - frame.offset :]
        ends = frame.end and frame.offset + len(frame.data) >= self.state.received
        if not fresh and not ends:
            return
        self._input += fresh
        self._cluster.dialogues.check_input(self.job, self._input, ended=ends)
        waited = self.state.waiting
        self._update(received=len(self._input), ended=ends, waiting=False)
        if waited and self._think_ms > ALLOWANCE_MS:
            self._update(slot=SlotUse.WANTED)
        elif waited:
            self._respond_later(self._think_ms)

    def _respond_later(self, delay_ms: int) -> None:
        self._cluster.call_at(
            self._cluster.now + delay_ms * MS, self._respond, self.state.run, self._suspensions
        )

    def _respond(self, run: int, suspensions: int) -> None:
        if not self.alive or run != self.state.run or suspensions != self._suspensions:
            return
        self._output = write_output(self._salt, self._input.split(b"\n")[:-1])
        if self.state.ended:
            del self._incarnation.running[self.job]
            done = ProgramRun(Verdict.OK, value=self._input, stdout=self._output)
            self._deliver(ev.RunFinished(self.job, JobResult(Verdict.OK, "", self._compilation, (done,))))
        else:
            self._update(waiting=True, slot=SlotUse.RELEASED)
            self._report()

    def _update(self, **changes: object) -> None:
        self.state = msgspec.structs.replace(self.state, **changes)

    def _report(self) -> None:
        fresh = self._output[self._sent :]
        pieces = (Piece(0, Stream.STDOUT, self._sent, fresh),) if fresh else ()
        compilation = None if self._compiled_sent else self._compilation
        self._sent = len(self._output)
        self._compiled_sent = True
        self._update(stdout=self._sent)
        self._deliver(ev.RunProgressed(self.job, compilation, pieces, self.state))

    def _deliver(self, event: ev.Event) -> None:
        self._cluster.call_at(self._cluster.now, self._cluster.deliver, self._host, self._incarnation, event)
