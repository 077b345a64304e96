"""A gateway on fakes whose tenant Ann has a learning platform."""

from functools import cache
from urllib.parse import urlencode

import msgspec

from twisted.internet.defer import execute

from cluster.config import GatewaySettings
from cluster.teaching.exercise_server.lti import keys
from cluster.teaching.exercise_server.store import courses, exercises
from cluster.teaching.exercise_server.store.lti import read_key
from tests.support.gateway.fake_gateway import header
from tests.support.network.lti_platform import FORM, LearningPlatform
from tests.support.teaching.exercise_world import ExerciseWorld

TOOL = "https://tool.test"


generate_key_once = cache(keys._generate)
"""A new RSA key for each test would take longer than the test. The tests of real clusters generate theirs."""


class LtiWorld(ExerciseWorld):
    def __init__(self, tenant="ann", vendor=LearningPlatform, **rules):
        self.platform = vendor(tenant=tenant, now=lambda: self.gateway.utc(), send=self.browse)
        super().__init__(msgspec.convert({"lti": self.platform.configure(TOOL)}, GatewaySettings), **rules)
        self.gateway.store.do(lambda store: read_key(store.engine.execute, generate_key_once))
        self.id = self.exercise["id"]
        self.connect()

    def connect(self):
        self.gateway.call_platform = lambda *request: execute(self.platform.handle, *request)

    def browse(self, method, url, form=None):
        data = form and urlencode(form).encode()
        sent = self.gateway.send(
            method, url.removeprefix(TOOL), data=data, headers=FORM, allow_redirects=False
        )
        self.gateway.clock.advance(0)
        response, body = self.gateway.result(sent)
        assert header(response, "Set-Cookie") is None
        return response.code, header(response, "Location"), body.decode()

    def offer(self, course="c1"):
        """Give a course the exercise, without the launches and the code that an instructor needs for that."""

        def register(store):
            exercise = exercises.find(store.engine.execute, self.id)
            if exercise:
                courses.register(store.engine.execute, exercise, self.platform.url, f"1\t{course}")

        self.gateway.store.do(register)

    def launch(self, user="u1", changes=None, course="c1", **keywords):
        self.offer(course)
        return self.platform.launch(TOOL, self.id, user, changes, course=course, **keywords)

    def admit(self, user="u1", course="c1", **keywords):
        self.offer(course)
        return self.platform.admit(TOOL, self.id, user, course=course, **keywords)

    def earn(self, credential, points):
        assert self.submit(credential)[0] == 202
        self.respond(passed=points)

    def wait(self, seconds):
        self.gateway.clock.pump([2] * (seconds // 2))

    def list_undelivered(self):
        students = self.call("GET", f"{self.path}/students", "ann")[1]["students"]
        return {each["id"]: each["undelivered"] for each in students if each["undelivered"]}
