"""Students who keep submitting to an exercise of the last release while its cluster is updated."""

import itertools
import os
import subprocess
import sys

from cluster.api.exercises import Enrolment
from cluster.client import Client
from cluster.client.exercises import Link, StudentClient
from tests.releases.differential.courses import build_course
from tests.support.releases import LAST, RELEASES, source_of


def run_last_release(*arguments, token=None):
    """Run the last release's command, which must succeed, and return its output."""
    source = source_of(RELEASES[LAST])
    done = subprocess.run(
        [sys.executable, "-m", "cluster.cli", *map(str, arguments)],
        cwd=source,
        env={**os.environ, "PYTHONPATH": str(source)} | ({"JAVACLUSTER_TOKEN": token} if token else {}),
        capture_output=True,
        text=True,
        timeout=600,
        check=False,
    )
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def write_files(folder, files):
    for path, text in files.items():
        (folder / path).parent.mkdir(parents=True, exist_ok=True)
        (folder / path).write_bytes(text if isinstance(text, bytes) else text.encode())


class Classroom:
    """An exercise with these features, and students with a right, a wrong and a broken solution.

    The last release publishes it and grades each student once. Later attempts must get the same points.
    A gateway on another host needs the owner's `token`.
    """

    def __init__(self, url, folder, features, token=None):
        self._url, self._client = url, Client(url, token=token)
        course = build_course(features)
        write_files(folder, course.files)
        run_last_release("publish", f"--gateway={url}", f"--name={folder.name}", folder, token=token)
        self._exercise = self._client.exercises.find(folder.name).id
        self._solutions = course.students
        enrolled = self._client.exercises.enrol(self._exercise, map(Enrolment, self._solutions))
        self._links = {each.id: str(Link(url, self._exercise, each.credential)) for each in enrolled}
        self._points = {name: self._submit(name, "before the update").points for name in self._solutions}
        assert self._points["ann"] > self._points["bob"] > 0
        self._counts = dict.fromkeys(self._solutions, 1)
        self._turns = itertools.cycle(self._solutions)

    def submit_next(self, retry, label):
        """Let the next student submit a solution that no cache has seen."""
        name = next(self._turns)
        attempt = self._submit(name, label, retry=retry)
        self._counts[name] += 1
        assert (attempt.number, attempt.points) == (self._counts[name], self._points[name]), attempt

    def check_grades(self):
        """Check that each submission is exactly one graded attempt, and return their number."""
        for name, link in self._links.items():
            view = StudentClient(link).view()
            assert [attempt.points for attempt in view.attempts] == [self._points[name]] * self._counts[name]
            assert view.grade.points == self._points[name]
        return sum(self._counts.values())

    def _submit(self, name, label, **options):
        files = {path: f"{text}// {label}\n" for path, text in self._solutions[name].items()}
        attempt = StudentClient(self._links[name], **options).submit(files)
        # With the default retries: a gateway may close long polls when it stops.
        return StudentClient(self._links[name]).wait(attempt)
