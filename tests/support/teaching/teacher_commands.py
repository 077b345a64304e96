"""Runs a teacher's commands against the real routes of an `ExerciseWorld`."""

from __future__ import annotations

import json
from types import SimpleNamespace

from click.testing import CliRunner

from cluster import client
from cluster.cli import main
from cluster.client.encoding import decode_response
from cluster.client.errors import Response
from cluster.teaching.client.courses import Courses
from cluster.teaching.client.exercises import Exercises, Link
from tests.support.gateway.fake_gateway import header
from tests.support.teaching.exercise_world import ExerciseWorld, build_version

GATEWAY = "http://gateway.test"


class Teacher:
    """The owner of the exercise `twice`.

    Attributes:
        version: the result of verifying any assignment.
    """

    def __init__(self, monkeypatch, **rules):
        self.world, self.version = ExerciseWorld(**rules), build_version()
        self.link = str(Link(GATEWAY, self.world.exercise["id"]))
        self._monkeypatch, calls = monkeypatch, SimpleNamespace(token="")
        self.exercises, self.courses = Exercises(self._send, calls), Courses(self._send, calls)
        self.exercises.check_size = lambda _version: None  # the world has no `/v1/runtimes`
        monkeypatch.setattr(client, "Client", lambda *_arguments, **_options: self)

    def prepare_exercise(self, _assignment, **_options):
        return self.version, []

    def use_terminal(self):
        self._monkeypatch.setattr(
            "click.testing._NamedTextIOWrapper.isatty", lambda _self: True, raising=False
        )

    def command(self, *arguments, answers=None, status=0):
        """Return the result of a command; with the status None, it may have any."""
        ran = CliRunner().invoke(
            main, [*map(str, arguments), "--gateway", GATEWAY], answers, catch_exceptions=False
        )
        assert status in {None, ran.exit_code}, ran.output
        return ran

    def submit(self, credential, passed):
        """Store an attempt that passes so many of the two tests."""
        status, response = self.world.submit(credential)
        assert status < 300, response
        self.world.respond(passed=passed)

    def list_students(self):
        return self.exercises.students(self.world.exercise["id"])

    def _send(self, call):
        body = json.loads(call.body) if call.body else None
        sent, content = self.world.gateway.result(self.world.send(call.method, call.path, "ann", body))
        response = Response(sent.code, {"x-ignored": header(sent, "X-Ignored") or ""}, content)
        return decode_response(response, call.response_type)
