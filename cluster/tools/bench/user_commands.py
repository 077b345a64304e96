"""The commands that people type with a cluster. Each is a new process, so its start is measured too."""

from __future__ import annotations

import shutil
import sysconfig

from cluster.tools.bench import plain
from cluster.tools.bench.submissions import Submission

COMMAND = shutil.which("javacluster", path=sysconfig.get_path("scripts")) or "javacluster"
"""The command of this installation, even if the PATH has another."""


def run_program(gateway: str, submission: Submission) -> None:
    """Run `javacluster run Main.java`. Raises `Unavailable` if its output is wrong."""
    with plain.create_directory(submission.files) as directory:
        plain.check_outputs(directory, submission, COMMAND, "run", "--gateway", gateway, "Main.java")
