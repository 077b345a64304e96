"""A reader: `python -m cluster.teaching.authoring VERSION [OPTION] DIRECTORY`; see `api.reader_messages`."""

from __future__ import annotations

import errno
import gc
import importlib
import os
import resource
import shutil
import sys
import tempfile
import traceback
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from pathlib import Path

import msgspec

from cluster.errors import ClusterError
from cluster.limits import MIB
from cluster.teaching.api import reader_messages as messages
from cluster.teaching.authoring.channel import Channel
from cluster.teaching.authoring.seal import seal
from cluster.teaching.scoring.files.folders import FolderTooLarge
from cluster.version import __version__

_LOWEST_PRIORITY = 19


def limit_resources() -> None:
    """Bound this process, and let it give way to the gateway when processors or memory are scarce."""
    for kind, limit in (
        (resource.RLIMIT_CPU, messages.CPU_S),
        (resource.RLIMIT_AS, messages.MEMORY_BYTES),
        (resource.RLIMIT_CORE, 0),
    ):
        with suppress(ValueError):  # the gateway's own limit is lower
            resource.setrlimit(kind, (limit, limit))
    os.nice(_LOWEST_PRIORITY)
    with suppress(OSError):
        Path("/proc/self/oom_score_adj").write_text("1000")


def prepare(
    task: messages.Task, channel: Channel, directory: Path
) -> tuple[Callable[[], object], list[Path]]:
    """Return the work of a task, and the host's files that it needs.

    Its modules are imported only now, as most of a short task is imports, and before the seal, which would
    keep Python from caching their bytecode.
    """
    if isinstance(task, messages.ChangeSettings):
        from cluster.teaching.authoring.settings_text import change_settings

        return partial(change_settings, task.asked, task.limits_max), []
    if isinstance(task, messages.PreviewStatement):
        from cluster.teaching.authoring.statement_preview import preview_statement

        return partial(preview_statement, task.asked), []
    if isinstance(task, messages.PlanClass):
        from cluster.teaching.authoring.class_plan import plan_class

        return partial(plan_class, task), []
    from cluster.teaching.authoring.folder_files import pack_folder, unpack_archive

    if isinstance(task, messages.PackFolder):
        return partial(pack_folder, task.folder), []
    from cluster.teaching.assignments.steps.checkstyle_jars import list_installed_jars
    from cluster.teaching.authoring.checks import check_folder, open_folder

    if isinstance(task, messages.OpenArchive):
        return lambda: open_folder(unpack_archive(task.name, task.data, directory), directory), []
    if isinstance(task, messages.OpenFolder):
        return partial(open_folder, task.folder, directory), []
    return partial(check_folder, task.folder, directory, channel), list_installed_jars()


def conclude(channel: Channel, directory: Path) -> messages.Outcome:
    try:
        work, files = prepare(channel.receive_task(), channel, directory)
        seal(directory, files)
        return messages.Done(msgspec.msgpack.encode(work()))
    except MemoryError:
        return messages.InputFault(
            f"reading this needs more than {messages.MEMORY_BYTES // MIB} MiB of memory: "
            "leave out large files, or use the command line"
        )
    except Exception as error:
        return _explain(error)


def _explain(error: Exception) -> messages.Outcome:
    cause: BaseException | None = error
    while cause is not None and not isinstance(cause, OSError):
        cause = cause.__cause__
    if cause is not None and cause.errno in {errno.ENOSPC, errno.EDQUOT}:
        return messages.NoSpace()
    if isinstance(error, ClusterError):
        doubts = getattr(error, "doubts", ())  # importing `Doubtful` would slow down the short tasks
        return messages.InputFault(str(error), isinstance(error, FolderTooLarge), doubts)
    if cause is not None and cause.errno == errno.ENAMETOOLONG:
        return messages.InputFault("a path in assignment.yml or a build file is too long: correct it")
    frame = traceback.extract_tb(error.__traceback__)[-1]
    return messages.Crash(f"{type(error).__name__} in {Path(frame.filename).name}:{frame.lineno}")


def main(version: str, directory: Path, *, preload: bool) -> None:
    """Perform one task in a private directory, which is emptied even if the gateway has died."""
    limit_resources()
    directory = directory.resolve()
    tempfile.tempdir = str(directory)
    channel = Channel(sys.stdin.buffer, sys.stdout.buffer)
    if preload and version == __version__:
        importlib.import_module("cluster.teaching.authoring.checks")
        gc.freeze()
    try:
        outcome: messages.Outcome = (
            conclude(channel, directory)
            if version == __version__
            else messages.Crash(f"release {__version__} was installed after the start: restart the gateway")
        )
    finally:
        shutil.rmtree(directory, ignore_errors=True)
    channel.send(outcome)


if __name__ == "__main__":
    main(sys.argv[1], Path(sys.argv[-1]), preload=messages.PRELOAD in sys.argv)
