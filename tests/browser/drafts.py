"""A student with a draft, and the steps that write one in the page."""

import uuid

import attrs
import urllib3

from cluster.client import Client
from cluster.teaching.api.exercises import Enrolment
from cluster.teaching.client.exercises import Link
from cluster.teaching.scoring.published.version import PublicFile
from tests.support.teaching.exercise_world import build_version

STARTER = "class Main { }"
INTERCEPT = """const real = fetch;
    window.fetch = async (url, options) =>
        `${url}`.endsWith('/draft') && window.respond ? window.respond(() => real(url, options)) : real(url, options)"""  # noqa: E501 (JavaScript)


class Student:
    """The only student of a new exercise."""

    def __init__(self, url, **files):
        self.url, self.name = url.rstrip("/"), uuid.uuid4().hex
        self.teacher = Client(self.url).exercises
        self.exercise = self.publish(**files).id
        (enrolled,) = self.teacher.enrol(self.exercise, [Enrolment(id="ann")])
        self.credential, self.owner = enrolled.credential, f"{self.exercise}.{enrolled.number}"
        self.link = str(Link(self.url, self.exercise, self.credential))

    def publish(self, **files):
        """Publish a version with these starter classes."""
        texts = {"Main": STARTER} | files
        starter = tuple(PublicFile(f"{name}.java", text.encode(), False) for name, text in texts.items())
        return self.teacher.publish(self.name, attrs.evolve(build_version(), files=starter))

    def call(self, body=None):
        headers = {"Authorization": f"Bearer {self.credential}"}
        method = "POST" if body else "GET"
        response = urllib3.request(method, f"{self.url}/v1/student/draft", json=body, headers=headers)
        assert response.status == 200
        return response.json()

    def read_code(self):
        """Return the main class of the draft on the gateway."""
        return (self.call()["draft"] or {"files": {}})["files"].get("Main.java")


def write_code(field):
    return f"class Main {{ int {field}; }}"


def save(page, field):
    page.paste(write_code(field))
    page.wait_for("#draft-state", "Draft saved")


def wait_for_code(page, field):
    page.until(lambda: page.code() == write_code(field), f"the editor has {field}")


def dispatch(page, event):
    """Send the window an event, as a headless browser has no focus; return whether it was cancelled."""
    return not page.script("return dispatchEvent(new Event(arguments[0], {cancelable: true}))", event)


def intercept(page, respond):
    """Let a JavaScript function, which gets one that sends the request, respond to requests for drafts."""
    page.script(f"if (!('respond' in window)) {{ {INTERCEPT} }} window.respond = {respond}")
