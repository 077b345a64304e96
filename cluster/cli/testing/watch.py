"""Notices changes of a project's files by polling, which works on every system and on shared folders."""

from __future__ import annotations

import os
import time
from collections.abc import Callable, Iterable
from contextlib import suppress
from itertools import islice
from pathlib import Path

from cluster.projects.model import FILES_MAX, list_files

POLL_S = 0.3

Snapshot = dict[Path, tuple[int, int]]
"""The modification time and the size of each file."""


def take_snapshot(
    folder: Path, is_ignored: Callable[[Path], bool], outputs: Iterable[Path | int]
) -> Snapshot:
    """Return the state of the files below a folder, except the `outputs`, which are paths or descriptors."""
    own = []
    found = {}
    for output in outputs:
        with suppress(OSError):  # it is not written yet
            own.append(os.stat(output))
    for file in islice(list_files(folder), FILES_MAX):
        with suppress(OSError):  # an editor replaces it just now
            status = file.stat()
            if not is_ignored(file) and not any(os.path.samestat(status, each) for each in own):
                found[file] = (status.st_mtime_ns, status.st_size)
    return found


def wait_for_change(before: Snapshot, take: Callable[[], Snapshot]) -> Snapshot:
    """Return the next state other than `before` that lasts for a poll: editors save in steps."""
    previous = before
    while True:
        time.sleep(POLL_S)
        now = take()
        if now == previous != before:
            return now
        previous = now
