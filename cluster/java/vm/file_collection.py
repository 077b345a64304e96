"""Adds the files that a program has written to its run, without blocking the reactor."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any

import msgspec

from twisted.internet.defer import Deferred, succeed

from cluster.java.host.startup_steps import in_thread
from cluster.java.vm.process import Jvm
from cluster.java.vm.returned_files import UNREADABLE, Collected, WorkingDirectory
from cluster.wire.jobs import ReturnFiles, Run

_SHARES = 3
"""A run's outputs and files together may take as much of a frame as its three outputs alone."""


class FileCollection:
    """Holds the working directory of a JVM from before it gets its program until the files are read.

    Args:
        jvm: waits for its program, so its working directory is still the one that it was started in.
        wanted: the files to return.
        given: the files that the program starts with.
    """

    def __init__(self, reactor: Any, jvm: Jvm, wanted: ReturnFiles, given: Mapping[str, bytes]) -> None:
        self._reactor = reactor
        self._wanted = wanted
        self._given = given
        self._directory: WorkingDirectory | None = None
        self._clean: Callable[[], None] = lambda: None
        try:
            self._directory = WorkingDirectory(f"/proc/{jvm.pid}/cwd")
        except OSError:
            return
        if not jvm.confined and jvm.confinement is not None:  # its cleanup deletes the directory
            self._clean = jvm.confinement.clean
            jvm.confinement.clean = lambda: None

    def add_to(self, run: Run) -> Deferred[Run]:
        """Return the run with its files; call this once, after the JVM's end. Never fails."""
        directory = self._directory
        share = self._wanted.bytes_max
        if directory is None:
            return succeed(_attach_files(UNREADABLE, run))
        outputs = sum(min(len(data), share) for data in (run.stdout, run.stderr, run.value or b""))
        wanted = msgspec.structs.replace(self._wanted, bytes_max=min(share, _SHARES * share - outputs))

        def finish(collected: Collected) -> Run:
            directory.close()
            self._clean()
            return _attach_files(collected, run)

        reading = in_thread(self._reactor, directory.collect, wanted, self._given)
        return reading.addErrback(lambda _no_thread: UNREADABLE).addCallback(finish)


def _attach_files(collected: Collected, run: Run) -> Run:
    files, omitted, removed = collected
    return msgspec.structs.replace(
        run, files=files, files_omitted=omitted, files_removed=removed or msgspec.UNSET
    )
