"""Finds and runs the controller's tools; each failure becomes one line with a remedy."""

from __future__ import annotations

import shutil
import subprocess
from pathlib import Path


class BoxError(Exception):
    """The box can't be built. The message is one line: the cause, then the remedy."""


def require_tool(name: str, remedy: str) -> None:
    if shutil.which(name) is None:
        raise BoxError(f"{name} is missing: {remedy}")


def run_tool(*command: str | Path, failure: str, remedy: str) -> None:
    """Run a command; if it fails, raise `failure`, the command's first error line, and `remedy`."""
    done = subprocess.run(
        command, stdin=subprocess.DEVNULL, capture_output=True, text=True, errors="replace", check=False
    )
    if done.returncode != 0:
        lines = done.stderr.strip().splitlines() or [f"exit status {done.returncode}"]
        # Some tools print progress to standard error before the cause.
        cause = next((line for line in lines if "error" in line.lower()), lines[0])
        raise BoxError(f"{failure} ({cause.strip()}): {remedy}")
