"""Publishes the benchmark's assignment as an exercise, and submits to it."""

from __future__ import annotations

from collections.abc import Mapping
from functools import partial
from queue import SimpleQueue

from cluster.client import Client
from cluster.errors import Unavailable
from cluster.java.jdk.find import Jdk
from cluster.teaching.api.exercises import Enrolment
from cluster.teaching.assignments.steps.checkstyle_jars import find_installed
from cluster.teaching.client.exercises import Link, StudentClient
from cluster.teaching.workloads import assignment
from cluster.teaching.workloads.plain import CHECKSTYLE, grade_exercise
from cluster.tools.bench.plain import JUNIT_5, create_directory
from cluster.tools.bench.workloads import CONSOLE_LAUNCHER, Workload

_WAIT_S = 30


def make_workload(gateway: str, jdk: Jdk) -> Workload:
    """Return the workload for a gateway."""
    exercise = Exercise(gateway)
    return Workload(
        "an exercise with hidden tests, a code rule and Checkstyle",
        0.12,
        assignment.make_sources,
        exercise.submit,
        {f"{CONSOLE_LAUNCHER}, Checkstyle": partial(grade_exercise, jdk)},
        [JUNIT_5, CHECKSTYLE],
        exercise.prepare,
    )


class Exercise:
    """An exercise in which each submission comes from another student."""

    def __init__(self, gateway: str) -> None:
        self._gateway = gateway
        self._client = Client(gateway)
        self._students: SimpleQueue[StudentClient] = SimpleQueue()

    def prepare(self, count: int) -> None:
        """Publish the exercise, with students for so many submissions."""
        checkstyle = find_installed()  # the plain command's version
        if checkstyle is None:
            raise Unavailable("the jars of the package checkstyle cannot be read")
        with create_directory(assignment.make_folder(assignment.SETTINGS % checkstyle.version)) as directory:
            version, _warnings = self._client.prepare_exercise(directory)
        exercise = self._client.exercises.publish("benchmark", version).id
        students = self._client.exercises.enrol(exercise, [Enrolment(id=str(at)) for at in range(count)])
        for student in students:
            self._students.put(StudentClient(str(Link(self._gateway, exercise, student.credential or ""))))

    def submit(self, sources: Mapping[str, str]) -> None:
        """Submit, and wait for the stored result.

        Raises:
            Unavailable: its points are wrong.
        """
        student = self._students.get_nowait()
        result = student.wait(student.submit(sources, wait_s=_WAIT_S)).result
        if not result or result.points != assignment.POINTS:
            raise Unavailable(f"the exercise graded a submission wrongly: {result and result.feedback}")
