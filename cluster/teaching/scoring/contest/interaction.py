"""Connects an interactor on this machine to a submission on the cluster, through the interactive API."""

from __future__ import annotations

import os
import select
import subprocess
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import closing, suppress
from pathlib import Path
from typing import Protocol

import attrs
import msgspec
from msgspec.structs import replace

from cluster.api.interactive import INPUT_BYTES_MAX, Output, Restarted, Waiting
from cluster.api.requests import encode_request
from cluster.api.schemas import ProgramResult, RunRequest
from cluster.errors import JobError, Unavailable
from cluster.teaching.scoring.contest.native import NativeValidator
from cluster.teaching.scoring.model.problem import ProblemTest
from cluster.teaching.scoring.model.verdict import INCONCLUSIVE, Verdict
from cluster.teaching.scoring.points.responses import CaseResult, ProgramOutcome

DEADLOCK_S = 2.0
"""Time for which both programs wait for each other before the test ends as `time_limit`."""

REACTION_S = 0.2
"""Time in which an interactor that rejects the last output counts as having ended before the submission."""

_POLL_S = 0.05
_DEADLOCK = "the program waits for input, and so does the interactor: flush the output before each read"


class Dialogue(Protocol):
    """A running program; see `cluster.client.dialogue`."""

    @property
    def result(self) -> ProgramResult | None:
        """Its result, once all events are read."""

    def __iter__(self) -> Iterator[object]:
        """Yield its events."""

    def send(self, data: bytes) -> None: ...

    def end_input(self) -> None: ...

    def close(self) -> None:
        """Cancel it, if it still runs."""


@attrs.frozen
class Interaction:
    """Runs the tests of one task, one after the other."""

    request: RunRequest
    tests: Sequence[ProblemTest]
    interactor: NativeValidator
    stop: bool

    def __call__(self, wanted: Sequence[int], connect: Callable[[bytes], Dialogue]) -> ProgramOutcome:
        """Return the result of the wanted tests, or raise `Unavailable` if the cluster lost the program."""
        runs: list[CaseResult] = []
        whole = ProgramOutcome(Verdict.OK)
        for test in (self.tests[index] for index in wanted):
            with closing(connect(encode_request(replace(self.request, args=test.args)))) as dialogue:
                run, result = self._run(test, dialogue)
            if result and result.verdict == Verdict.COMPILE_ERROR:
                return replace(result, runs=())
            whole = replace(whole, compilation=result.compilation) if result else whole
            runs.append(run)
            if self.stop and run.verdict != Verdict.OK:
                break
        return replace(whole, runs=tuple(runs))

    def _run(self, test: ProblemTest, dialogue: Dialogue) -> tuple[CaseResult, ProgramOutcome | None]:
        """Judge as the ICPC format does: an early rejection wins, and else the submission's own failure."""
        with self.interactor.start(test) as (process, decide):
            relay = _Relay(process, dialogue)
            try:
                relay.run()
            except JobError as error:  # the interactor wrote more than the gateway accepts
                return CaseResult(Verdict.CHECKER_ERROR, message=f"the interactor's output: {error}"), None
            if relay.is_deadlock:
                return CaseResult(Verdict.TIME_LIMIT, message=_DEADLOCK), None
            if dialogue.result is None:
                return decide().apply(CaseResult(Verdict.ABSENT)), None
            result = msgspec.json.decode(msgspec.json.encode(dialogue.result), type=ProgramOutcome)
            if result.unfinished or result.verdict in INCONCLUSIVE:
                raise Unavailable(result.unfinished or result.message)
            run = replace(next(iter(result.runs), CaseResult(result.verdict)), stdout="", stdout_base64="")
            if run.verdict != Verdict.OK and not relay.rejects_within(REACTION_S):
                return run, result
            return decide().apply(replace(run, detail="")), result


class _Relay:
    """Copies each program's output to the other's input. It cancels the submission once that is rejected."""

    def __init__(self, process: subprocess.Popen[bytes], dialogue: Dialogue) -> None:
        self._process = process
        self._dialogue = dialogue
        self._sent = 0
        self._awaited = -1
        """The bytes that the submission had read when it last began to wait."""
        self._is_writing = self._is_over = self._is_cancelled = self.is_deadlock = False

    def run(self) -> None:
        """Return when the submission has ended or was cancelled."""
        sender = threading.Thread(target=self._send_input)
        sender.start()
        try:
            for event in self._dialogue:
                if isinstance(event, Restarted):
                    raise Unavailable(event.reason)
                if isinstance(event, Waiting):
                    self._awaited = event.input_bytes
                elif isinstance(event, Output) and event.stream == "stdout" and self._process.stdin:
                    self._is_writing = True
                    with suppress(BrokenPipeError):
                        self._process.stdin.write(event.data)
                        self._process.stdin.flush()
                    self._is_writing = False
        except Unavailable:
            if not self._is_cancelled:
                raise
        finally:
            self._is_over = True
            sender.join()

    def rejects_within(self, seconds: float) -> bool:
        """Whether the interactor ends by itself without accepting."""
        with suppress(subprocess.TimeoutExpired):
            return self._process.wait(seconds) != NativeValidator.ACCEPTED
        return False

    def _send_input(self) -> None:
        output = self._process.stdout
        idle_s = 0.0
        while output and not self._is_over:
            if select.select([output], [], [], _POLL_S)[0]:
                if not (data := os.read(output.fileno(), INPUT_BYTES_MAX)):
                    break
                self._sent += len(data)
                self._dialogue.send(data)
                idle_s = 0.0
            elif (self._awaited != self._sent and not self._is_writing) or _is_running(self._process.pid):
                idle_s = 0.0
            elif (idle_s := idle_s + _POLL_S) > DEADLOCK_S:
                self.is_deadlock = not self._is_writing  # an interactor that stops reading has failed
                self._process.kill()
        while self._process.poll() is None and not self._is_over:
            time.sleep(0.001)  # the sandbox closes its output as it exits
        if self._is_over:
            return
        if self._process.returncode == NativeValidator.ACCEPTED:
            self._dialogue.end_input()
        else:
            self._is_cancelled = True
            self._dialogue.close()


def _is_running(pid: int) -> bool:
    """Whether a thread of a process or of its descendants is runnable."""
    with suppress(OSError):
        for task in Path(f"/proc/{pid}/task").iterdir():
            if (task / "stat").read_bytes().rpartition(b")")[2].split()[0] in {b"R", b"D"}:
                return True
            if any(_is_running(int(child)) for child in (task / "children").read_bytes().split()):
                return True
    return False
