"""The examples in Python, as their users run them: against a real cluster (docs: examples/)."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

from tests.integration.live import Live

EXAMPLES = Path(__file__).parents[2] / "examples"


def _run(cluster: Live, example: str) -> list[str]:
    command = [sys.executable, str(EXAMPLES / example), f"http://127.0.0.1:{cluster.http_port}"]
    done = subprocess.run(
        command, capture_output=True, text=True, timeout=100, check=False, cwd=EXAMPLES.parent
    )
    assert done.returncode == 0, done.stderr
    return done.stdout.splitlines()


def test_the_examples_run(shared: Live) -> None:
    assert _run(shared, "grade.py") == [
        "right: 1 2 -> 3",
        "right: -5 5 -> 0",
        "wrong: 2147483647 1 -> -2147483648",
        "wrong: one two -> java.util.InputMismatchException",
    ]
    assert _run(shared, "many.py") == [str(number**2) for number in range(10)]
