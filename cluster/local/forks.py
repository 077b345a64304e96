"""Several nodes of an embedded cluster that start as forks of one process.

Importing a node's code takes most of the CPU time of its start. So one process, the starter, does it
for all of them. It prints the process id of each fork. The forks wait until the command that started them has
recorded these, as nobody could stop a node that is not recorded.
"""

from __future__ import annotations

import os
import subprocess
import sys
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from pathlib import Path

from cluster.errors import EnvironmentFault
from cluster.local.processes import Process, fields_of

OUTPUT = "output.log"
"""The file beside a node's `node.yml` with everything that the node's process printed."""

NODES = ("-m", "cluster.cli.nodes")
"""Python's options for the starter."""

_ARGUMENTS = slice(45, 47)
"""Index of `arg_start` and `arg_end` in `fields_of` (fields 48 and 49 of `/proc/PID/stat`)."""

_GO = b"."
"""Each fork reads this byte from the starter's standard input, and ends if there is none."""


def command_of(file: Path) -> list[str]:
    """Return the command that runs the node of a `node.yml`."""
    return [sys.executable, "-m", "cluster.cli", "node", "--config", str(file)]


@contextmanager
def forked(files: Sequence[Path], variables: Mapping[str, str] | None = None) -> Iterator[list[Process]]:
    """Start a node for each `node.yml`; none does anything before the block ends, or if it fails.

    The nodes get `variables` in addition to this process's environment.

    Raises:
        EnvironmentFault: a process could not be started, or the block could not write a file.
    """
    options = (word for file in files for word in ("--config", str(file)))
    said = files[0].with_name(OUTPUT)
    try:
        with (
            said.open("ab") as errors,
            subprocess.Popen(
                [sys.executable, *NODES, *options],
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=errors,
                cwd=files[0].parent,  # Python looks for modules there first
                env={**os.environ, **(variables or {})},
                start_new_session=True,
            ) as starter,
        ):
            assert starter.stdin is not None and starter.stdout is not None  # noqa: S101 (for the type checker)
            processes = [process for line in starter.stdout if (process := Process.of(int(line)))]
            if len(processes) < len(files):
                raise EnvironmentFault(f"can't start the nodes: see {said}")
            yield processes
            starter.stdin.write(_GO * len(files))
    except OSError as error:  # also of the block, which writes files
        raise EnvironmentFault(f"can't start the nodes: {error.strerror}") from error


def fork(files: Sequence[Path]) -> Path:
    """Fork this process for each `node.yml`, and end it; return the file in the fork that is its node."""
    for file in files:
        process = os.fork()
        if process == 0:
            _become(file)
            return file
        os.write(sys.stdout.fileno(), b"%d\n" % process)
    os._exit(0)


def _become(file: Path) -> None:
    """Give a fork a session, directory and output of its own, and wait until it may begin."""
    os.setsid()
    os.chdir(file.parent)
    output = os.open(file.with_name(OUTPUT), os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o666)
    for stream in (sys.stdout, sys.stderr):
        os.dup2(output, stream.fileno())
    if os.read(sys.stdin.fileno(), len(_GO)) != _GO:
        os._exit(0)
    nothing = os.open(os.devnull, os.O_RDONLY)
    os.dup2(nothing, sys.stdin.fileno())
    os.close(output)
    os.close(nothing)
    with suppress(OSError):  # a hardened kernel may refuse it
        _show(command_of(file))


def _show(command: Sequence[str]) -> None:
    """Let `ps` show a command in place of the starter's, which names every node.

    The arguments are in the process's own memory, at the place that proc(5) calls `arg_start`.
    """
    start, end = map(int, fields_of(os.getpid())[_ARGUMENTS])
    shown = b"".join(os.fsencode(word) + b"\0" for word in command)
    with open("/proc/self/mem", "r+b", buffering=0) as memory:
        memory.seek(start)
        memory.write(shown.ljust(end - start, b"\0")[: end - start])
