"""The workload in which the command `javacluster grade` grades a class."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from functools import partial

from cluster.errors import Unavailable
from cluster.java.jdk.find import Jdk
from cluster.teaching.workloads import assignment
from cluster.teaching.workloads.plain import grade_exercise
from cluster.tools.bench.plain import JUNIT_5, create_directory, run_command
from cluster.tools.bench.user_commands import COMMAND
from cluster.tools.bench.workloads import CONSOLE_LAUNCHER, Workload


def make_workload(gateway: str, jdk: Jdk) -> Workload:
    """Return the workload for a gateway."""
    return Workload(
        "`javacluster grade` of a class, with hidden tests",
        0.4,
        assignment.make_sources,
        partial(grade_class, gateway),
        {CONSOLE_LAUNCHER: partial(grade_exercise, jdk, checks_style=False)},
        [JUNIT_5],
        is_class=True,
    )


def grade_class(gateway: str, students: Sequence[Mapping[str, str]]) -> None:
    """Run `javacluster grade` with a new solution and no earlier results.

    Raises:
        Unavailable: a student does not get all points.
    """
    files = {f"task/{name}": text for name, text in assignment.make_folder(assignment.HIDDEN_TESTS).items()}
    for number, sources in enumerate(students):
        files |= {f"class/student{number}/{name}": text for name, text in sources.items()}
    with create_directory(files) as directory:
        output = run_command(directory, COMMAND, "grade", "--gateway", gateway, "--json", "task", "class")
    points = [grade["points"] for grade in json.loads(output)["grades"]]
    if points != [assignment.TEST_POINTS] * len(students):
        raise Unavailable(f"`grade` gave {points} points to correct submissions")
