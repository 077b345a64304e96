"""Clients of interactive jobs, and the invariants of dialogues (I13, I14)."""

from __future__ import annotations

from typing import TYPE_CHECKING

import attrs
import msgspec

from cluster.core import effects as fx
from cluster.core import events as ev
from cluster.core.dialogue_events import Output, Restarted, Waiting
from cluster.wire.dialogues import SlotUse
from cluster.wire.jobs import Job, JobResult, Program, Refusal, Source, Verdict
from tests.simulation.chance import Chance
from tests.simulation.clock import MS
from tests.simulation.dialogue_programs import RANDOM, STEADY, UNSTEADY, DialogueProgram, write_output
from tests.simulation.host import Host, Incarnation
from tests.simulation.schedule import Schedule, ScheduledDialogue
from tests.simulation.violation import require

if TYPE_CHECKING:
    from tests.simulation.cluster import Cluster

SHARE = 0.25
FIRST_REQUEST = 1_000_000
"""Interactive requests are numbered from here, apart from the others."""
LONG_PAUSE_MS = 11_000
"""Longer than a job waits for a slot (W11)."""


def mix(chance: Chance, schedule: Schedule, *, share: float = SHARE) -> Schedule:
    """Add interactive clients to some schedules; the random draws are separate."""
    draw = chance.stream("dialogues")
    if not draw.flip(share):
        return schedule
    dialogues = tuple(
        ScheduledDialogue(
            at_ms=draw.between(50, schedule.chaos_ms - 50),
            gateway=draw.pick(schedule.gateway_ids),
            kind=draw.pick((STEADY, STEADY, RANDOM, UNSTEADY)),
            lines=draw.between(1, 8),
            pause_ms=draw.pick((1, 100, 700)),
            think_ms=draw.pick((1, 20, 120)),
            ahead=draw.flip(0.3),
        )
        for _ in range(draw.between(2, 10))
    )
    return msgspec.structs.replace(schedule, dialogues=dialogues)


@attrs.define
class InputLog:
    """The input that a gateway took between two restarts."""

    data: bytes = b""
    ended: bool = False


@attrs.define
class Client:
    """One interactive client; `must_succeed`: it began in the quiet phase, so its program must end well."""

    number: int
    dialogue: ScheduledDialogue
    host: Host
    incarnation: Incarnation
    must_succeed: bool
    logs: list[InputLog] = attrs.Factory(lambda: [InputLog()])
    typed: int = 0
    shown: bytes = b""
    waited_at: int = -1
    result: JobResult | Refusal | None = None


class Dialogues:
    """The interactive clients and programs of a cluster, which has `slots` slots on each worker."""

    def __init__(self, cluster: Cluster, slots: int) -> None:
        self._cluster = cluster
        self._slots = slots
        self._clients: dict[int, Client] = {}
        self._programs: dict[tuple[int, str], DialogueProgram] = {}
        self._runs = 0

    # --- clients ----------------------------------------------------------------------------------------

    def begin(self, dialogue: ScheduledDialogue, must_succeed: bool = False) -> None:
        host = self._cluster.hosts[dialogue.gateway]
        if host.incarnation is None:
            return
        number = FIRST_REQUEST + len(self._clients)
        client = self._clients[number] = Client(number, dialogue, host, host.incarnation, must_succeed)
        program = Program((Source("Main.java", f"{dialogue.kind} {dialogue.think_ms}"),))
        event = ev.RequestArrived(number, f"{number:032x}", program, interactive=True)
        self._cluster.deliver(host, host.incarnation, event)
        if dialogue.ahead:
            self._type_later(client)

    def start_more_than_slots(self) -> None:
        """Let more programs wait than there are slots, for longer than a job waits for one (D6)."""
        schedule = self._cluster.schedule
        for _ in range((schedule.peers + schedule.workers) * self._slots):
            self.begin(
                ScheduledDialogue(0, schedule.gateway_ids[0], STEADY, 0, LONG_PAUSE_MS, 120),
                must_succeed=True,
            )

    def _type_later(self, client: Client) -> None:
        self._cluster.call_at(
            self._cluster.now + client.dialogue.pause_ms * MS, self._type, client, len(client.logs)
        )

    def _type(self, client: Client, logs: int) -> None:
        if client.result is not None or logs != len(client.logs):
            return
        client.typed += 1
        end = client.typed > client.dialogue.lines
        event = ev.InputArrived(client.number, b"" if end else b"%d.%d\n" % (logs, client.typed), end)
        self._cluster.deliver(client.host, client.incarnation, event)
        if client.dialogue.ahead and not end:
            self._type_later(client)

    def on_input(self, event: ev.InputArrived) -> None:
        """Note input that reaches the gateway's core now."""
        log = self._clients[event.request].logs[-1]
        if not log.ended:
            log.data = log.data + event.data
            log.ended = event.end

    def check_events(self, effect: fx.StreamDialogue) -> None:
        """Check that output is complete and never repeated, and that only varying programs restart (I13)."""
        client = self._clients[effect.request]
        name = f"I13 dialogue {client.number}"
        require(client.result is None, f"{name} goes on after its result")
        for event in effect.events:
            if isinstance(event, Output):
                require(event.offset == len(client.shown), f"{name} has output at {event.offset}")
                client.shown += event.data
            elif isinstance(event, Restarted):
                require(client.dialogue.kind != STEADY, f"{name} is deterministic, and restarts")
                self._cluster.probes["dialogue restarted with a notice"] += 1
                client.logs.append(InputLog())
                client.typed = 0
                client.shown = b""
                client.waited_at = -1
                if client.dialogue.ahead:
                    self._type_later(client)
            elif isinstance(event, Waiting):
                data = client.logs[-1].data
                require(client.waited_at < event.offset == len(data), f"{name} waits at {event.offset}")
                require(_is_response(client.shown, data), f"{name} shows {client.shown!r} for {data!r}")
                client.waited_at = event.offset
                if not client.dialogue.ahead:
                    self._type_later(client)

    def check_response(self, effect: fx.Respond) -> None:
        """Check that a client has one result, from a whole run with all its input (I13, D5)."""
        client = self._clients[effect.request]
        result = effect.result
        name = f"I13 dialogue {client.number}"
        require(client.result is None and not effect.cached, f"{name} has a second or a cached result")
        client.result = result
        if isinstance(result, Refusal) or result.verdict in {Verdict.WORKER_LOST, Verdict.INTERNAL_ERROR}:
            require(not client.must_succeed, f"{name} began in quiet times, and ends with {result}")
            return
        require(result.verdict is Verdict.OK, f"{name} ends with {result.verdict}")
        run = result.runs[0]
        require(run.stdout == client.shown, f"{name} shows {client.shown!r} of {run.stdout!r}")
        require(InputLog(run.value or b"", ended=True) in client.logs, f"{name} has read {run.value!r}")
        self._cluster.probes["dialogue completed"] += 1

    def check_all_ended(self) -> None:
        for client in self._clients.values():
            over = client.result is not None or client.incarnation.is_over()
            require(over, f"liveness: dialogue {client.number} hangs after {client.shown!r}")

    # --- programs ---------------------------------------------------------------------------------------

    def number_run(self) -> int:
        self._runs += 1
        return self._runs

    def start(self, host: Host, incarnation: Incarnation, job: Job) -> None:
        client = self._clients[int(job.id, 16)]
        if client.dialogue.kind == STEADY and client.waited_at > 0:
            self._cluster.probes["dialogue replayed"] += 1
        self._programs[host.id, job.id] = DialogueProgram(self._cluster, host, incarnation, job)

    def find(self, host: Host, job: str) -> DialogueProgram | None:
        program = self._programs.get((host.id, job))
        return program if program is not None and program.alive else None

    def check_input(self, job: str, data: bytes, *, ended: bool) -> None:
        """Check that a run has received a prefix of one input log, and its end only after all of it (I13)."""
        logs = self._clients[int(job, 16)].logs
        is_valid = InputLog(data, ended) in logs if ended else any(log.data.startswith(data) for log in logs)
        require(is_valid, f"I13 job {job} has received {data!r}, of {logs}")

    def check_slots(self, host: Host, incarnation: Incarnation) -> None:
        """Check that no more programs hold a slot than the worker has (I14)."""
        executor = incarnation.core.work.executor
        assert executor is not None
        express = {job for job, run in executor._runs.items() if run.is_express}
        active = [job for job, run in incarnation.running.items() if not run.rest_ns]
        programs = (self.find(host, job) for job in active if job not in express)
        busy = sum(program is None or program.state.slot is SlotUse.HELD for program in programs)
        require(busy <= self._slots, f"I14 node {host.id} runs {busy} programs")
        require(len(express) <= self._slots, f"I14 node {host.id} has {len(express)} express runs")


def _is_response(shown: bytes, data: bytes) -> bool:
    """Whether the output is that of one run for this input."""
    salt = shown[2:].partition(b":")[0]
    return shown == write_output(int(salt) if salt.isdigit() else 0, data.split(b"\n")[:-1])
