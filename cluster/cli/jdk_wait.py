"""Explains a long wait for a JDK that is not the default: a worker may prepare it for its first program."""

from __future__ import annotations

import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from threading import Event, Lock, Thread

import click

from cluster.api.schemas import RunRequest
from cluster.cli.class_path import fetch_runtimes
from cluster.errors import ClusterError
from cluster.wire.runtimes import feature_release

NOTE_AFTER_S = 4.0


@contextmanager
def explain_jdk_wait(request: RunRequest, gateway: str, token: str | None) -> Iterator[Callable[[], None]]:
    """Print a note after `NOTE_AFTER_S`, unless the yielded function reports a worker's response first."""
    release = feature_release(str(request.java.version or ""))
    wait_ended = Event()
    printing = Lock()

    def print_note_if_late() -> None:
        if wait_ended.wait(NOTE_AFTER_S) or not _is_further_jdk(release, gateway, token):
            return
        with printing:
            if not wait_ended.is_set():
                _print_note(release)

    def end_wait() -> None:
        with printing:
            wait_ended.set()

    if release:
        Thread(target=print_note_if_late, daemon=True).start()
    try:
        yield end_wait
    finally:
        end_wait()


def _is_further_jdk(release: int, gateway: str, token: str | None) -> bool:
    try:
        runtimes = fetch_runtimes(gateway, token)
    except ClusterError:  # the program's own request reports a gateway's failure
        return False
    releases = {feature_release(runtime.version) for runtime in runtimes.runtimes}
    return release in releases and len(releases) > 1 and release != runtimes.default_java


def _print_note(release: int) -> None:
    over_spinner = "\r" if sys.stderr.isatty() else ""
    click.echo(
        f"{over_spinner}note: waiting for Java {release}. A worker may have to prepare this JDK for its "
        "first program, which can take a minute or more",
        err=True,
    )
