"""Runs trusted programs of the host, such as the JDK's own."""

from __future__ import annotations

import os
import subprocess
from collections.abc import Mapping, Sequence
from pathlib import Path

from cluster.errors import HostExhausted
from cluster.java.host.errors import fault_of
from cluster.java.host.startup_steps import next_part

_PROBE_S = 20.0
_ATTEMPTS = 3
"""How often a command is tried: a busy host may refuse a process or memory only for a moment."""


def ask(argv: Sequence[str], environment: Mapping[str, str] | None = None) -> str:
    """Run a trusted program of the host and return what it prints, whatever its exit status.

    A program that can't be run raises an error and does not count as one that prints nothing: the libraries
    missing from its output would be missing in the sandbox. It gets no variables but `LC_ALL` and these.

    Raises:
        EnvironmentFault: the program could not be run, or did not end; a HostExhausted if that is transient.
    """
    failure: OSError | None = None
    for _ in range(_ATTEMPTS):
        try:
            done = subprocess.run(
                argv,
                env={**(environment or {}), "LC_ALL": "C"},
                stdin=subprocess.DEVNULL,
                capture_output=True,
                timeout=_PROBE_S,
                check=False,
            )
            return (done.stdout + done.stderr).decode("utf-8", "replace")
        except OSError as error:
            failure = error
        except subprocess.TimeoutExpired as error:
            raise HostExhausted(f"{' '.join(argv)} did not end within {_PROBE_S:g} s") from error
    raise fault_of(f"can't run {' '.join(argv)}: {failure}", failure)


def run_part(argv: Sequence[str | Path], limit_s: float, given: bytes = b"") -> None:
    """Run a trusted command as the next part of a start's step, with `given` on its standard input.

    Raises:
        OSError: it could not be started.
        subprocess.SubprocessError: it failed, or did not end in time.
    """
    next_part()
    environment = {"LC_ALL": "C.UTF-8", "PATH": os.defpath}
    command = list(map(str, argv))
    subprocess.run(command, input=given, capture_output=True, timeout=limit_s, check=True, env=environment)
