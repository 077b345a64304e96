"""A gateway on fakes with one published exercise: a visible and a hidden test by input and output."""

from __future__ import annotations

import hashlib
import json

import attrs
import msgspec

from cluster.config import GatewaySettings
from cluster.config.tokens import Token, digest_of
from cluster.core.effects import Respond
from cluster.core.events import RequestArrived
from cluster.teaching.scoring.model.assignment import Assignment, Case, Environment, Role, SourceFile
from cluster.teaching.scoring.model.settings import JavaSettings, Settings
from cluster.teaching.scoring.points.rubric import Rubric, build_items
from cluster.teaching.scoring.published.version import create_version, encode_version
from cluster.wire.jobs import Compilation, JobResult, Run, Verdict
from tests.support.gateway.fake_gateway import JOB, Gateway

SECRET = "4711"
"""Only the hidden test has this text."""
FILES = {"files": {"Main.java": "class Main { }"}}
PLAN = b"\x89PNG\r\n\x1a\n"
"""The content of the attachment `plan.png`."""
PLAN_ID = hashlib.sha256(PLAN).hexdigest()


def build_version(statement="# Twice", title="Twice", secret_output=b"9422"):
    starter = SourceFile("Main.java", "Main.java", "class Main { }", frozenset({"Main"}), Role.STUDENT)
    cases = (
        Case("shown", stdin=b"1", expected=b"2"),
        Case("secret", stdin=SECRET.encode(), expected=secret_output),
    )
    assignment = Assignment(title, Settings(hidden=("secret",)), "plain folder", (starter,), cases)
    items = build_items(assignment, None, is_solution=False)
    rubric = Rubric(assignment, items, environment=Environment(JavaSettings(), "", 100))
    return attrs.evolve(create_version(rubric, 2, statement), attachments=(("plan.png", PLAN),))


def describe_publication(name="twice", version=None, **rules):
    content = msgspec.to_builtins(encode_version(version or build_version()))
    return {"name": name, "content": content, "rules": rules}


class ExerciseWorld:
    """The tenants `ann` and `bob` have their names as tokens. Ann's exercise has two students."""

    def __init__(self, settings=None, database=None, **rules):
        self.gateway = Gateway(settings or GatewaySettings())
        self.gateway.store.database = database or self.gateway.store.database
        self.gateway.access.needed = True
        self.gateway.access.replace(
            Token(name=name, sha256=digest_of(name), rate=100.0, burst=100) for name in ("ann", "bob")
        )
        self.service = self.gateway.exercises
        for service in self.gateway.jobs.services:
            service.start()
        self._answered = 0
        _status, self.exercise = self.call("POST", "/v1/exercises", "ann", describe_publication(**rules))
        self.path = f"/v1/exercises/{self.exercise['id']}"
        self.first, self.second = (each["credential"] for each in self.enrol("s1", "s2"))

    def send(self, method, path, token, body=None, key=""):
        headers = {"Content-Type": "application/json", "Authorization": f"Bearer {token}"}
        data = None if body is None else json.dumps(body).encode()
        return self.gateway.send(
            method, path, data=data, headers=headers | ({"Idempotency-Key": key} if key else {})
        )

    def read(self, sent):
        self.gateway.clock.advance(0)
        response, body = self.gateway.result(sent)
        return response.code, json.loads(body)

    def call(self, *arguments, **keywords):
        return self.read(self.send(*arguments, **keywords))

    def enrol(self, *names):
        body = {"students": [{"id": name} for name in names]}
        return self.call("POST", f"{self.path}/students", "ann", body)[1]["students"]

    def submit(self, credential, key="", files=FILES):
        return self.call("POST", "/v1/student/attempts", credential, files, key)

    def list_waiting(self):
        """Return the programs that have reached the core, and have no response."""
        return [each for each in self.gateway.events if isinstance(each, RequestArrived)][self._answered :]

    def respond(self, result=None, *, passed=2):
        """Answer all waiting programs. A failed test's message has its input."""
        while waiting := self.list_waiting():
            self._answered += 1
            runs = tuple(
                Run(Verdict.OK)
                if [b"1", SECRET.encode()].index(each.stdin) < passed
                else Run(Verdict.WRONG_ANSWER, message=f"for {each.stdin.decode()}")
                for each in (() if result else waiting[0].program.inputs)
            )
            verdict = next((run.verdict for run in runs if run.verdict is not Verdict.OK), Verdict.OK)
            outcome = result or JobResult(verdict, compilation=Compilation(), runs=runs)
            self.gateway.requests.answered(Respond(waiting[0].request, JOB, outcome, False, 0.0))
            self.gateway.clock.advance(0)

    def list_statuses(self, credential):
        return [each["status"] for each in self.call("GET", "/v1/student", credential)[1]["attempts"]]
