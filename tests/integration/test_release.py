"""A release works where there is no checkout: installed from a wheel that was built from a git URL."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest

from tests.environment import list_download_variables
from tests.integration.live import free_base_port
from tests.support.engine.prepared import java_settings

pytestmark = pytest.mark.lengthy

ROOT = Path(__file__).parents[2]
LIMIT_S = 600


def test_an_installed_release_runs_a_program(tmp_path: Path) -> None:
    """The wheel is built from the git URL, as `pip install` does it."""
    environment = os.environ | list_download_variables()
    pip = [sys.executable, "-m", "pip", "wheel", "--quiet", "--no-deps", "--wheel-dir", str(tmp_path)]
    subprocess.run([*pip, f"git+{ROOT.as_uri()}"], check=True, env=environment, timeout=LIMIT_S)
    (wheel,) = tmp_path.glob("javacluster-*.whl")
    base = free_base_port()
    options = ["--peers", "1", "--base-port", str(base), "--http-port", str(base + 1)]
    quick = [text for key, value in java_settings().items() for text in ("--set", f"java.{key}={value}")]
    command = [str(ROOT / "scripts" / "release"), "try", str(wheel), *options, *quick]
    done = subprocess.run(
        command, capture_output=True, text=True, env=environment, timeout=LIMIT_S, check=False
    )
    assert done.returncode == 0, done.stdout + done.stderr
    assert "installed and running" in done.stdout
