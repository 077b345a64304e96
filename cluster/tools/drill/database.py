"""Stops and starts the gateways' database with the operator's commands."""

from __future__ import annotations

import subprocess
import tempfile
from collections.abc import Sequence

from cluster.errors import EnvironmentFault

COMMAND_S = 120.0


def run_command(command: Sequence[str]) -> None:
    """Run a command without a shell; a server that it starts outlives it, and a Ctrl-C of the drill.

    Raises:
        EnvironmentFault: it failed, so the drill says nothing about the cluster.
    """
    with tempfile.TemporaryFile() as output:  # the server would keep a pipe open
        try:
            status = subprocess.call(
                command,
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
                timeout=COMMAND_S,
                start_new_session=True,
            )
        except (OSError, subprocess.TimeoutExpired) as error:
            raise EnvironmentFault(f"the database's command `{command[0]}` failed: {error}") from error
        if status:
            output.seek(0)
            text = output.read(1000).decode(errors="replace").strip()
            raise EnvironmentFault(f"the database's command `{command[0]}` exited with {status}: {text}")
