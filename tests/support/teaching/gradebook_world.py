"""A gateway on fakes with a learning platform, whose results depend on the submission and on the version.

A submission is a text such as `v1=3 v2=4`: the number of tests that it passes in each version. Each test of a
version gives one point, and the last one is hidden.
"""

import re
from datetime import UTC, datetime

import pytest

from cluster.config import GatewaySettings
from cluster.core.effects import Respond
from cluster.teaching.exercise_server.store import exercises
from cluster.teaching.scoring.model.assignment import Assignment, Case, Environment, Role, SourceFile
from cluster.teaching.scoring.model.settings import JavaSettings, Settings
from cluster.teaching.scoring.points.rubric import Rubric, build_items
from cluster.teaching.scoring.published.version import create_version
from cluster.wire.jobs import Compilation, JobResult, Run, Verdict
from tests.support.gateway.fake_gateway import JOB
from tests.support.store import postgres
from tests.support.teaching.exercise_world import describe_publication
from tests.support.teaching.lti_world import LtiWorld

ENGINES = ["sqlite", pytest.param("postgres", marks=[pytest.mark.exhaustive, postgres.needed])]
DAY = 86_400


def build_numbered_version(number, tests=4):
    starter = SourceFile("Main.java", "Main.java", "class Main { }", frozenset({"Main"}), Role.STUDENT)
    cases = tuple(Case(f"t{at}", stdin=f"v{number} {at}".encode(), expected=b"ok") for at in range(tests))
    assignment = Assignment("Leap", Settings(hidden=(cases[-1].name,)), "plain folder", (starter,), cases)
    rubric = Rubric(
        assignment,
        build_items(assignment, None, is_solution=False),
        environment=Environment(JavaSettings(), "", 100),
    )
    return create_version(rubric, tests, "")


@pytest.fixture(name="world", params=ENGINES)
def world_fixture(request):
    """A world on each database; needs the fixtures of `postgres_store`. Its quota is right at the end."""
    database = None
    if request.param == "postgres":
        database = request.getfixturevalue("gateway")(settings=GatewaySettings())
    world = GradebookWorld(database)
    yield world
    world.check_quota()


class GradebookWorld(LtiWorld):
    """The exercise begins with version 2, which has four tests."""

    def __init__(self, database=None):
        if database:
            database.engine.now = lambda local: local  # the fake clock, in place of the server's
            database.engine.convert_time = lambda moment: moment.unix
        super().__init__(database=database)
        self.gateway.access.spend = self.gateway.access.read = lambda _caller: None
        self.gateway.access.spend_own = lambda *_request: None
        self.gateway.access.look = lambda _caller: None
        self.version = 1
        self.publish()

    def format_time(self, seconds):
        """Return a time so long from now."""
        return datetime.fromtimestamp(int(self.gateway.utc()) + seconds, UTC).isoformat()

    def ask(self, method, path="", body=None, token="ann"):
        """Return the response of a route below the exercise, or of an absolute path. It must succeed."""
        status, response = self.call(
            method, path if path.startswith("/v1") else self.path + path, token, body
        )
        assert status < 300, response
        return response

    def publish(self, tests=4, course=None, **rules):
        self.version += 1
        publication = describe_publication(version=build_numbered_version(self.version, tests), **rules)
        return self.ask("POST", "/v1/exercises", publication | ({"course": course} if course else {}))

    def hand_in(self, credential, text):
        """Submit, and return the status."""
        return self.submit(credential, files={"files": {"Main.java": f"class Main {{ }} // {text}"}})[0]

    def solve(self, credential, text):
        assert self.hand_in(credential, text) == 202
        self.work()

    def work(self, programs=10**6, fault=None):
        """Answer waiting programs. With `error` in place of a number, the checker fails.

        With `fault`, each run has that verdict.
        """
        while (waiting := self.list_waiting()) and (programs := programs - 1) >= 0:
            self._answered += 1
            program = waiting[0].program
            claims = dict(re.findall(r"(v\d+)=(\w+)", program.sources[0].text))
            runs = tuple(_judge(claims, *each.stdin.decode().split()) for each in program.inputs)
            if fault is not None:
                runs = (Run(fault),) * len(runs)
            verdict = next((run.verdict for run in runs if run.verdict is not Verdict.OK), Verdict.OK)
            outcome = JobResult(verdict, compilation=Compilation(), runs=runs)
            self.gateway.requests.answered(Respond(waiting[0].request, JOB, outcome, False, 0.0))
            self.gateway.clock.advance(0)

    def regrade(self, query="", **options):
        self.ask("POST", f"/regrade{query}")
        self.work()
        return self.ask("PATCH", f"/regrade{query}", {"version": self.version, **options})

    def adjust(self, credential, **changes):
        return self.ask("PATCH", f"/students/{credential.split('.')[1]}", changes)

    def view(self, credential):
        return self.ask("GET", "/v1/student", token=credential)

    def list_points(self):
        return {each["id"]: each["points"] for each in self.ask("GET", "/students")["students"]}

    def read_platform(self, course="c1"):
        """Return the platform's points, once the sender has had time."""
        self.wait(6)
        return self.platform.grades(self.id, course)

    def query(self, statement, *values):
        database = self.gateway.store.database
        with database.transaction():
            cursor = database.engine.execute(statement, values)
            return cursor.fetchall() if statement.startswith("SELECT") else None

    def check_quota(self):
        """Without its students, an exercise counts only its versions and courses."""
        database = self.gateway.store.database
        for (exercise,) in self.query("SELECT id FROM exercises"):
            with database.transaction():
                exercises.delete_students(database.engine.execute, exercises.Selection(exercise))
            sizes = self.query("SELECT length(data) FROM versions WHERE exercise = ?", exercise)
            sizes += self.query("SELECT 0 FROM offerings WHERE exercise = ?", exercise)
            expected = sum(size + exercises.OVERHEAD for (size,) in sizes)
            assert self.query("SELECT size FROM exercises WHERE id = ?", exercise) == [(expected,)]


def _judge(claims, version, test):
    passed = claims.get(version, "0")
    if passed == "error":
        return Run(Verdict.CHECKER_ERROR)
    return (
        Run(Verdict.OK) if int(test) < int(passed) else Run(Verdict.WRONG_ANSWER, message=f"wrong at {test}")
    )
