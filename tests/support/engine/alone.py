"""A process with nothing but a `JavaRunner`, to measure what the Java engine costs alone.

Input and output are JSON, one object per line. `{"op": "run", "id": ..., "program": ...}` is answered with
the outcome; `cancel` cancels the job with that id, and `snapshot` is answered with the runner's counters. The
end of the input stops the process. The first output line reports how the start went.

An `interactive` job takes `feed` and `resume`, and each of its reports is a line of output.
"""

from __future__ import annotations

import sys
from pathlib import Path

import attrs
import msgspec

from twisted.internet import stdio
from twisted.protocols.basic import LineOnlyReceiver

from cluster.config import JavaSettings, SandboxSettings
from cluster.config.dialogues import DialogueSettings
from cluster.core.events import RunProgressed
from cluster.java.runner import JavaRunner
from cluster.limits import Limits
from cluster.net.reactor import BootTimeReactor, install
from cluster.wire.jobs import ANONYMOUS, Job, Program
from cluster.wire.messages import Feed


class Setup(msgspec.Struct, frozen=True):
    """The process's only argument, as JSON."""

    state: str
    slots: int = 1
    java: JavaSettings = JavaSettings()
    sandbox: SandboxSettings = SandboxSettings()
    caps: Limits = Limits()
    dialogues: DialogueSettings = DialogueSettings()


class Request(msgspec.Struct, frozen=True):
    """One line of input."""

    op: str
    id: str = ""
    program: Program | None = None
    remaining_s: float = 60.0
    interactive: bool = False
    tenant: str = ""
    feed: Feed | None = None


class Driver(LineOnlyReceiver):
    """Passes requests to the runner, and its responses to the output."""

    delimiter = b"\n"
    MAX_LENGTH = 1 << 26

    def __init__(self, reactor: BootTimeReactor, setup: Setup) -> None:
        self._reactor = reactor
        self._capacities: list[int] = []
        self._runner = JavaRunner(
            reactor,
            setup.java,
            setup.sandbox,
            Path(setup.state),
            setup.slots,
            setup.caps,
            self._capacities.append,
            self._write_progress,
            dialogues=setup.dialogues,
        )

    def _write_progress(self, report: RunProgressed) -> None:
        if not report.has_uploads and report.timeout is None:  # jobs without live output have these too
            self._write(id=report.job, report=report)

    def connectionMade(self) -> None:
        """Start the runner, and report how that went."""
        self._runner.start().addCallbacks(
            lambda report: self._write(
                started=True, level=report.level, text=report.text, version=self._runner.java_version
            ),
            lambda failure: self._write(
                started=False, error=type(failure.value).__name__, text=failure.getErrorMessage()
            ),
        )

    def _write(self, **fields: object) -> None:
        self.sendLine(  # type: ignore[no-untyped-call]
            msgspec.json.encode(fields)
        )

    def lineReceived(self, line: bytes) -> None:
        request = msgspec.json.decode(line, type=Request)
        if request.op == "run" and request.program is not None:
            began = self._reactor.seconds()
            tenant = request.tenant or ANONYMOUS
            job = Job(request.id, 0, request.program, interactive=request.interactive, tenant=tenant)
            self._runner.run(job, request.remaining_s).addCallback(
                lambda outcome: self._write(
                    id=request.id, outcome=outcome, took_s=self._reactor.seconds() - began
                )
            )
        elif request.op == "cancel":
            self._runner.cancel(request.id)
        elif request.op == "feed" and request.feed is not None:
            self._runner.feed(request.feed)
        elif request.op == "resume":
            self._runner.resume(request.id)
        else:
            self._write(
                id=request.id, snapshot=attrs.asdict(self._runner.snapshot()), capacities=self._capacities
            )

    def connectionLost(self, reason: object = None) -> None:
        """Stop the runner, then the reactor, at the end of the input."""
        self._runner.stop().addBoth(lambda _: self._reactor.stop())


def main() -> None:
    """Serve until the end of the input, on the same kind of reactor as a node."""
    reactor = install()
    stdio.StandardIO(Driver(reactor, msgspec.json.decode(sys.argv[1], type=Setup)), reactor=reactor)
    reactor.run()


if __name__ == "__main__":
    main()
