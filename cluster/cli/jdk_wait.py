"""Explains a long wait: a worker may have to prepare a JDK for its first program."""

from __future__ import annotations

import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from threading import Event, Lock, Thread

import click

from cluster.cli.class_path import fetch_runtimes
from cluster.errors import ClusterError
from cluster.formatting import shown

POLL_S = 4.0
"""Seconds before the first question to the gateway, and between two questions."""


@contextmanager
def explain_jdk_wait(gateway: str | Callable[[], str]) -> Iterator[Callable[[], None]]:
    """Print a note about each preparation that the gateway reports, until the yielded function is called."""
    wait_ended = Event()
    printing = Lock()

    def print_notes() -> None:
        printed: set[str] = set()
        while not wait_ended.wait(POLL_S):
            new = [each for each in _fetch_preparations(gateway) if each not in printed]
            printed.update(new)
            with printing:
                for preparation in [] if wait_ended.is_set() else new:
                    _print_note(preparation)

    def end_wait() -> None:
        with printing:
            wait_ended.set()

    Thread(target=print_notes, daemon=True).start()
    try:
        yield end_wait
    finally:
        end_wait()


def _fetch_preparations(gateway: str | Callable[[], str]) -> tuple[str, ...]:
    try:
        return fetch_runtimes(gateway() if callable(gateway) else gateway).preparations
    except ClusterError:  # the program's own request reports a gateway's failure
        return ()


def _print_note(preparation: str) -> None:
    over_spinner = "\r" if sys.stderr.isatty() else ""
    note = f"note: {preparation}. Programs that need it wait, which can take a minute or more"
    click.echo(over_spinner + shown(note), err=True)
