"""Controls `alone.py`, a process with a reactor, from programs that have none."""

from __future__ import annotations

import contextlib
import os
import secrets
import selectors
import subprocess
import sys
import threading
from collections.abc import Iterator
from pathlib import Path
from queue import Empty, SimpleQueue
from typing import IO, Any, cast

import msgspec

from cluster.core.events import RunProgressed
from cluster.errors import Unavailable
from cluster.tools.bench.temporary import temporary_directory
from cluster.wire.jobs import JobResult

ROOT = Path(__file__).resolve().parents[3]
"""The process imports `alone.py` from there, because the tests are not installed."""

ANSWER_S = 60.0
"""How long one response may take."""
START_S = 240.0
"""How long a start may take: the first one compiles the harness and makes the CDS archive."""


class Reply(msgspec.Struct, frozen=True):
    """One line from the process."""

    id: str = ""
    outcome: JobResult | None = None
    started: bool | None = None
    text: str = ""
    level: str = ""
    error: str = ""
    version: str = ""
    snapshot: dict[str, Any] | None = None
    capacities: tuple[int, ...] = ()
    took_s: float = 0.0
    report: RunProgressed | None = None


class RunnerProcess:
    """A running `alone.py`; `start` is its first line.

    Attributes:
        prefix: a command that is put before the process's own and executes it, such as one that gives it a
            cgroup of its own.
        patience: how many times longer than usual the responses may take.
    """

    prefix: tuple[str, ...] = ()
    patience = 1.0

    def __init__(self, state: Path, **setup: object) -> None:
        self.state = state
        argument = msgspec.json.encode({"state": str(state), **setup}).decode()
        path = filter(None, (os.environ.get("PYTHONPATH"), str(ROOT)))
        self._process = subprocess.Popen(
            [*self.prefix, sys.executable, "-m", "tests.support.engine.alone", argument],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            env=os.environ | {"PYTHONPATH": os.pathsep.join(path)},
        )
        self.pid = self._process.pid
        self._input, self._output = cast(
            tuple[IO[bytes], IO[bytes]], (self._process.stdin, self._process.stdout)
        )
        self._selector = selectors.DefaultSelector()
        self._selector.register(self._output, selectors.EVENT_READ)
        self._pending = b""
        self.start = self.read(START_S * self.patience)

    def read(self, patience_s: float | None = ANSWER_S) -> Reply:
        """Return the next line; without a deadline if `patience_s` is None.

        Raises:
            Unavailable: no line came in time, or the process died.
        """
        while b"\n" not in self._pending:
            if not self._selector.select(patience_s):
                raise Unavailable(f"no response from the runner's process for {patience_s} s")
            data = os.read(self._output.fileno(), 1 << 16)
            if not data:
                raise Unavailable("the runner's process died")
            self._pending += data
        line, _, self._pending = self._pending.partition(b"\n")
        return msgspec.json.decode(line, type=Reply)

    def send(self, **request: object) -> None:
        """Send one line to the process."""
        self._input.write(msgspec.json.encode(request) + b"\n")
        self._input.flush()

    def stop(self) -> int:
        """Close the process's input, wait for its end, and return its exit code."""
        self._input.close()
        code = self._process.wait(ANSWER_S)
        self._selector.close()
        self._output.close()
        return code


class Engine:
    """A started `alone.py` that several threads use at once. Calls raise `Unavailable` without a reply."""

    def __init__(self, process: RunnerProcess) -> None:
        self.process = process
        self._waiting: dict[str, SimpleQueue[Reply]] = {}
        self._sending = threading.Lock()
        threading.Thread(target=self._pass_replies, daemon=True).start()

    def call(self, op: str, **fields: object) -> Reply:
        """Send a request, and wait for its reply."""
        job = secrets.token_hex(16)
        arrival = self._waiting[job] = SimpleQueue()
        with self._sending:
            self.process.send(op=op, id=job, **fields)
        try:
            return arrival.get(timeout=2 * ANSWER_S)
        except Empty:
            raise Unavailable("the engine did not respond") from None

    def _pass_replies(self) -> None:
        with contextlib.suppress(Unavailable, ValueError, OSError):  # the engine has stopped
            while True:
                reply = self.process.read(None)
                self._waiting.pop(reply.id).put(reply)


@contextlib.contextmanager
def start_engine(**setup: object) -> Iterator[Engine]:
    """Yield a started `alone.py` with a temporary state. Raises `Unavailable` if it does not start."""
    with temporary_directory() as directory:
        runner = RunnerProcess(directory, **setup)
        try:
            if not runner.start.started:
                raise Unavailable(runner.start.text)
            yield Engine(runner)
        finally:
            runner.stop()
