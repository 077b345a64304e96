"""Live output of an interactive run, with the run's state in each message (D3)."""

from __future__ import annotations

from collections.abc import Callable

import msgspec

from twisted.internet.interfaces import IReactorTime

from cluster.core.events import RunProgressed
from cluster.java.dialogues.live_screen import LiveScreen
from cluster.java.vm.live_output import PAUSE_S, LiveOutput, OnProgress
from cluster.wire.dialogues import DialogueState
from cluster.wire.jobs import Stream


class DialogueReports(LiveOutput):
    """Sends output as `LiveOutput` does, and the result of `describe` with it.

    Attributes:
        screen: the run's live windows, whose state is sent too.
    """

    def __init__(
        self, clock: IReactorTime, job: str, on_progress: OnProgress, describe: Callable[[], DialogueState]
    ) -> None:
        super().__init__(clock, job, on_progress)
        self._describe = describe
        self._due = False
        self.screen: LiveScreen | None = None

    def report(self) -> None:
        """Send the state and new output without delay: a person waits for them."""
        if self._timer.is_closed or self._compilation is None:
            return
        self._due = True
        self._send()

    def reset(self) -> None:
        """Forget the output, as the program starts anew."""
        self._runs = {}
        self._is_compilation_sent = False

    def _send(self) -> None:
        compilation = None if self._is_compilation_sent else self._compilation
        pieces = self._take_pieces()
        if compilation is None and not pieces and not self._due:
            return
        self._is_compilation_sent = self._compilation is not None
        self._due = False
        self._timer.set(PAUSE_S, self._send)
        state = self._describe()
        if written := self._runs.get(0):
            sent = written.sent
            state = msgspec.structs.replace(
                state,
                stdout=sent[Stream.STDOUT],
                stderr=sent[Stream.STDERR],
                waiting=state.waiting and all(sent[name] == len(written.streams[name]) for name in Stream),
            )
        screen = None if self.screen is None else self.screen.take_report()
        self._on_progress(RunProgressed(self._job, compilation, pieces, state, screen=screen))
