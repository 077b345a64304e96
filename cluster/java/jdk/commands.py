"""Runs trusted programs of the host, such as the JDK's own, and returns what they print."""

from __future__ import annotations

import subprocess
from collections.abc import Mapping, Sequence

from cluster.errors import HostExhausted
from cluster.java.host.errors import fault_of

_PROBE_S = 20.0
_ATTEMPTS = 3
"""How often a command is tried: a busy host may refuse a process or memory only for a moment."""


def ask(argv: Sequence[str], environment: Mapping[str, str] | None = None) -> str:
    """Run a trusted program of the host and return what it prints, whatever its exit status.

    A program that can't be run raises an error and does not count as one that prints nothing: the libraries
    missing from its output would be missing in the sandbox.

    Args:
        argv: the program and its arguments.
        environment: the program's variables beside `LC_ALL`; it gets no others.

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
