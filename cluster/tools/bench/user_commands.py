"""The commands that people type with a cluster. Each is a new process, so its start is measured too."""

from __future__ import annotations

import json
import shutil
import sysconfig
from collections.abc import Mapping, Sequence

from cluster.errors import Unavailable
from cluster.teaching.workloads import assignment
from cluster.tools.bench import plain
from cluster.tools.bench.submissions import Submission

_COMMAND = shutil.which("javacluster", path=sysconfig.get_path("scripts")) or "javacluster"
"""The command of this installation, even if the PATH has another."""


def run_program(gateway: str, submission: Submission) -> None:
    """Run `javacluster run Main.java`. Raises `Unavailable` if its output is wrong."""
    with plain.create_directory(submission.files) as directory:
        plain.check_outputs(directory, submission, _COMMAND, "run", "--gateway", gateway, "Main.java")


def grade_class(gateway: str, students: Sequence[Mapping[str, str]]) -> None:
    """Run `javacluster grade` with a new solution and no earlier results.

    Raises:
        Unavailable: a student does not get all points.
    """
    files = {f"task/{name}": text for name, text in assignment.make_folder(assignment.HIDDEN_TESTS).items()}
    for number, sources in enumerate(students):
        files |= {f"class/student{number}/{name}": text for name, text in sources.items()}
    with plain.create_directory(files) as directory:
        output = plain.run_command(
            directory, _COMMAND, "grade", "--gateway", gateway, "--json", "task", "class"
        )
    points = [grade["points"] for grade in json.loads(output)["grades"]]
    if points != [assignment.TEST_POINTS] * len(students):
        raise Unavailable(f"`grade` gave {points} points to correct submissions")
