"""Connects a running program to the terminal, for `javacluster run`."""

from __future__ import annotations

import contextlib
import re
import sys
import threading
from collections.abc import Iterable, Sequence
from typing import Any, cast

import click

from cluster.api.interactive import INPUT_BYTES_MAX, Compiled, Output, Restarted, Waiting
from cluster.api.requests import encode_request
from cluster.api.schemas import ProgramResult, RunRequest
from cluster.cli.jdk_wait import explain_jdk_wait
from cluster.cli.spinner import show_spinner
from cluster.client.calls import Calls
from cluster.client.cli_requests import send_to, token_of_environment
from cluster.client.dialogue import Dialogue
from cluster.client.jars import LocalJars
from cluster.errors import JobError
from cluster.source.declarations import read_declarations
from cluster.source.lexer import strip_code

_POLLS = re.compile(r"\.\s*+(?:available|ready)\s*+\(")
_READS = re.compile(r"\bSystem\s*+\.\s*+(?:in|console)\b|\b(?:readln|show(?:Input|Confirm|Option)Dialog)\b")


def reads_keyboard(sources: Iterable[str]) -> bool:
    """Whether the sources refer to standard input, or to a dialog that reads it."""
    return any(_READS.search(strip_code(text)) for text in sources)


def run_in_terminal(
    gateway: str,
    request: RunRequest,
    sources: Sequence[str],
    jars: LocalJars,
    typed: bytearray,
    *,
    fresh: bool,
) -> ProgramResult:
    """Run a program with the terminal as its standard input and output; append its input to `typed`.

    Raises:
        NotInteractive: the cluster can't; nothing was printed or read.
    """
    call = Calls(token_of_environment() or "").connect_encoded(encode_request(request), jars, fresh=fresh)
    with explain_jdk_wait(gateway):  # the dialogue opens after the compilation
        dialogue: Dialogue = send_to(gateway, call)
    polls = any(_POLLS.search(strip_code(text)) for text in sources if reads_keyboard([text]))
    keyboard = _Keyboard(dialogue, typed, eager=polls)
    # Tests print nothing until they end. Other programs get no spinner, as it erases text typed ahead.
    has_tests = any(read_declarations(text).imports_junit for text in sources)
    with dialogue, show_spinner(enabled=has_tests) as stop_spinner:
        for event in dialogue:
            if not isinstance(event, Compiled):
                stop_spinner()
            if isinstance(event, Output):
                stream = (sys.stdout if event.stream == "stdout" else sys.stderr).buffer
                stream.write(event.data)
                stream.flush()
            elif isinstance(event, Waiting):
                keyboard.request_line()
            elif isinstance(event, Restarted):
                click.echo(f"\njavacluster: {event.reason}", err=True)
    return cast(ProgramResult, dialogue.result)


class _Keyboard:
    """A thread that sends typed lines to the program.

    As with `java`, the terminal is read only when the program reads: so lines typed ahead are left to the
    shell, and a background job is not stopped. `eager` is for programs that poll, which never wait.
    """

    def __init__(self, dialogue: Dialogue, typed: bytearray, *, eager: bool) -> None:
        self._typed = typed
        self._dialogue = dialogue
        self._eager = eager
        self._wanted = threading.Event()
        if eager:
            self._wanted.set()
        threading.Thread(target=self._forward, daemon=True).start()

    def request_line(self) -> None:
        self._wanted.set()

    def _forward(self) -> None:
        # Unbuffered: a daemon thread that holds the buffer's lock aborts the interpreter at its exit.
        terminal = cast(Any, sys.stdin.buffer).raw
        while self._wanted.wait():
            try:
                line = terminal.read(INPUT_BYTES_MAX)
            except OSError:  # the terminal is gone
                line = b""
            self._typed += line or b""
            if not (self._eager and line):
                self._wanted.clear()
            with contextlib.suppress(JobError):  # the input has ended
                self._dialogue.send(line) if line else self._dialogue.end_input()
