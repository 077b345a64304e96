"""A gateway of 0.4.0 and today's use one store: side by side with PostgreSQL, and in turns with SQLite."""

import contextlib
import json

import pytest

from tests.integration.live import eventually
from tests.releases.differential.release import start_release
from tests.releases.stores.record import TOOL, configure_store
from tests.support import postgres
from tests.support.doubling import RIGHT, WRONG, build_doubling, write_solution
from tests.support.exercise_world import describe_publication
from tests.support.lti_platform import GRADES, SCOPE, LearningPlatform

pytestmark = [pytest.mark.lengthy]

SECOND = 2
"""The node of the second gateway: there is one peer."""


class Update:
    """Sends requests to a gateway of the selected release. While that is 0.4.0, no newer one runs."""

    def __init__(self, release, platform, database):
        self.release, self.cluster, self.platform, self.database = (
            release,
            release.cluster,
            platform,
            database,
        )
        self.node, self.exercise = 0, ""
        if database:
            self._stop(SECOND)

    def use_today(self):
        if self.database:
            self.node = SECOND
        else:
            self._stop(0)
        assert self.cluster.command("start", str(self.node)).code == 0
        self._wait()

    def use_old(self):
        self._stop(self.node)
        self.node = 0
        if not self.database:
            self.release.operate("start", "0")
        self._wait()

    def back_up(self, file):
        if self.database:
            self.database.run("pg_dump", "--format=custom", f"--file={file}")
        else:
            self.release.operate("backup", file)

    def restore_today(self, file):
        for node in {0, self.node}:
            self._stop(node)
        if self.database:
            self.database.run(
                "pg_restore", "--clean", "--if-exists", "--no-owner", "--single-transaction", file
            )
        else:
            assert self.cluster.command("restore", str(file)).code == 0
        assert self.cluster.command("start", str(self.node)).code == 0
        self._wait()

    def send(self, method, path="", body=None, credential=""):
        headers = {"Content-Type": "application/json"}
        if credential:
            headers["Authorization"] = f"Bearer {credential}"
        path = path if path.startswith("/v1") else f"/v1/exercises/{self.exercise}{path}"
        data = b"" if body is None else json.dumps(body).encode()
        return self.cluster.request(method, path, data, headers, node=self.node)

    def ask(self, *request, **keywords):
        answer = self.send(*request, **keywords)
        assert answer.status < 300, answer.text
        return json.loads(answer.text)

    def publish(self, factor):
        publication = describe_publication(version=build_doubling(factor))
        self.exercise = self.ask("POST", "/v1/exercises", publication)["id"]

    def enrol(self, name, **fields):
        return self.ask("POST", "/students", {"students": [{"id": name}], **fields})["students"][-1]

    def launch(self, user, **keywords):
        port = self.cluster.base_port + 10 * SECOND + 3 if self.node else self.cluster.http_port
        return self.platform.admit(f"http://127.0.0.1:{port}", self.exercise, user, **keywords)

    def solve(self, credential, factor):
        self.ask("POST", "/v1/student/attempts", {"files": write_solution(factor)}, credential)
        eventually(lambda: self.view(credential)["attempts"][-1]["status"] == "graded", "it is graded", 600)

    def view(self, credential):
        return self.ask("GET", "/v1/student", credential=credential)

    def await_grades(self, **points):
        def is_delivered():
            students = self.ask("GET", "/students")["students"]
            is_idle = not any(each["undelivered"] for each in students)
            return is_idle and self.platform.grades(self.exercise) == points

        eventually(is_delivered, f"the platform has {points}")

    def _stop(self, node):
        assert self.cluster.command("kill", str(node), "--signal", "TERM").code == 0
        eventually(lambda: self.cluster.status()[node]["pid"] == "-", f"node {node} has ended")

    def _wait(self):
        def has_read_its_key():
            with contextlib.suppress(OSError):
                return self.send("GET", "/v1/student", credential="none").status == 401
            return False

        eventually(has_read_its_key, f"gateway {self.node} is ready")


@pytest.fixture(params=["sqlite", pytest.param("postgres", marks=postgres.needed)])
def update(request, tmp_path):
    with contextlib.ExitStack() as stack:
        platform = stack.enter_context(LearningPlatform().start())
        settings, database = {"gateway.lti": json.dumps(platform.configure(TOOL))}, None
        if request.param == "postgres":
            database = stack.enter_context(postgres.running())
            settings |= configure_store(database, tmp_path)
        release = stack.enter_context(start_release("0.4.0", tmp_path / "c", settings, 2 if database else 1))
        yield Update(release, platform, database)


def test_0_4_0_keeps_corrected_grades_and_its_store_and_backup_are_migrated(update, tmp_path):
    platform = update.platform
    update.publish(WRONG)
    old_link = update.enrol("s1")["credential"]
    users = {name: update.launch(name) for name in ("manual", "kept", "right")}
    for name, credential in users.items():
        update.solve(credential, RIGHT if name == "right" else WRONG)
    update.await_grades(manual=1, kept=1, right=0)
    update.back_up(tmp_path / "backup")
    lost_link = update.enrol("lost")["credential"]

    update.use_today()
    book = update.ask("GET", "/gradebook")
    assert [row["outcomes"] for row in book["rows"]] == ["", "1", "1", "0", ""]
    assert [each["name"] for each in book["exercise"]["courses"]] == ["c1"]
    assert update.view(old_link)["student"] == "s1"
    new_link = update.enrol("s2", id_column="Login")["credential"]
    update.ask("PATCH", f"/students/{users['manual'].split('.')[1]}", {"points": 0.5})
    update.ask("PATCH", "", {"late_penalty": 20})
    update.publish(RIGHT)
    update.ask("POST", "/regrade")
    update.ask("PATCH", "/regrade", {"version": 2, "keep_higher": True})
    update.await_grades(manual=0.5, kept=1, right=1)

    update.use_old()
    sent = len(platform.scores)
    assert update.view(new_link)["student"] == "s2"
    second_column = platform.locate_line_item("second")
    update.launch("manual", changes={GRADES: {"scope": [SCOPE], "lineitem": second_column}})
    update.solve(update.launch("manual"), RIGHT)
    update.launch("kept")
    update.ask("PATCH", "", {"counts": "last"})
    update.solve(users["right"], WRONG)
    update.await_grades(manual=0.5, kept=1, right=0)
    assert [each["userId"] for each in platform.scores[sent:]] == ["right"]

    update.use_today()
    eventually(lambda: platform.grades("second") == {"manual": 0.5}, "the new column has the manual points")
    exercise = update.ask("GET")
    assert (exercise["id_column"], exercise["rules"]["late_penalty"]) == ("Login", 20)
    causes = [(each["points"], each["cause"]) for each in update.view(users["right"])["history"]]
    assert causes == [(0, "earlier_release"), (1, "regrade"), (0, "earlier_release")]

    update.restore_today(tmp_path / "backup")
    assert update.enrol("other")["number"] == int(lost_link.split(".")[1])
    statuses = [update.send("GET", "/v1/student", credential=each).status for each in (old_link, lost_link)]
    assert statuses == [200, 401]
    details = update.ask("GET", f"/students/{users['manual'].split('.')[1]}")
    assert [(each["points"], each["cause"]) for each in details["history"]] == [(1, "earlier_release")]
