"""The only place that prints: the output of these commands is for people."""

from __future__ import annotations

import sys


def print_line(line: str) -> None:
    """Print one line, without buffering."""
    sys.stdout.write(line + "\n")
    sys.stdout.flush()
