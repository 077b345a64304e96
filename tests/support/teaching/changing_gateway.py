"""A gateway on fakes with a real store, a `node.yml` and a file of tokens, whose settings a test changes."""

from __future__ import annotations

import psycopg
import pytest
import yaml
from click.testing import CliRunner

from cluster.cli import main
from cluster.config import load, tokens
from cluster.gateway.auth.access import access_of
from cluster.gateway.store.postgres_config import connect_shared_engine
from cluster.gateway.store.sqlite import FILE, SqliteEngine
from cluster.gateway.store.store import JobStore
from cluster.net.clock import monotonic_seconds
from cluster.net.disk.atomic_write import read_secret
from cluster.teaching.api.drafts import DRAFT
from cluster.teaching.exercise_server.service.monitor import POLL_S
from tests.support.gateway.fake_gateway import OWNER_TOKEN
from tests.support.node_config import node_document
from tests.support.store.postgres import needed
from tests.support.teaching.exercise_world import FILES, ExerciseWorld, describe_publication


class ChangingGateway(ExerciseWorld):
    """A gateway with Ann's exercise `twice`. Tenants have their names as tokens; None is the owner."""

    def __init__(self, folder, address=""):
        self.file = folder / "node.yml"
        self._store_settings = {"jobs_store_file": "database"} if address else {}
        (folder / "database").touch(0o600)
        (folder / "database").write_text(address)
        (folder / "state").mkdir()
        config = self._write(["ann", "bob"], {})
        engine = connect_shared_engine(config, 0, monotonic_seconds, print, read_secret)
        self.store = JobStore(engine or SqliteEngine(folder / "state" / FILE, config.gateway))
        self.store.engine.now = lambda local: local  # the fake clock, in place of the server's
        self.store.engine.convert_time = lambda moment: moment.unix
        super().__init__(database=self.store)

    def _write(self, tenants, settings):
        entries = [
            tokens.Token(name=name, sha256=tokens.digest_of(name), burst=999) for name in tenants or ()
        ]
        self.file.with_name("tokens.yml").write_text(tokens.render(tuple(entries)))
        gateway = self._store_settings | settings | ({} if tenants is None else {"tokens_file": "tokens.yml"})
        document = node_document(node=0, listen="127.0.0.1", state_directory="state", gateway=gateway)
        self.file.write_text(yaml.safe_dump(document))
        return load(self.file)

    def configure(self, tenants, **settings):
        """Take the tokens of these tenants as after a restart; with None, there is no file of tokens."""
        config = self._write(tenants, settings)
        vars(self.gateway.access).update(vars(access_of(config.gateway, lambda: 0.0, OWNER_TOKEN)))

    def send(self, method, path, token, body=None, key=""):
        return super().send(method, path, token or OWNER_TOKEN, body, key)

    def ask(self, method, path, token, body=None):
        status, response = self.call(method, path, token, body)
        assert status < 300, response
        return response

    def teach(self, tenant, name="week1", course="cs1"):
        """Store an exercise in a course, with a grade and a draft; return a path for each kind of link."""
        publication = describe_publication(name, practice=True) | {"course": course}
        exercise = self.ask("POST", "/v1/exercises", tenant, publication)
        students = {"students": [{"id": "ida"}]}
        (member,) = self.ask(
            "POST", f"/v1/courses/{exercise['courses'][0]['id']}/students", tenant, students
        )["students"]
        enrolled = self.ask("POST", f"/v1/exercises/{exercise['id']}/students", tenant, students)["students"]
        (personal,) = (each["credential"] for each in enrolled if not each["course"])
        self.submit(personal)
        self.respond()
        self.ask("POST", DRAFT, personal, {"draft": {"revision": "a", **FILES}})
        teachers = self.ask("POST", "/v1/teacher/links", tenant, {"exercise": exercise["id"]})
        return [
            ("/v1/student", personal),
            (DRAFT, personal),
            ("/v1/student", exercise["practice_credential"]),
            ("/v1/student/course", member["credential"]),
            ("/v1/teacher", teachers["credential"]),
        ]

    def open(self, links):
        """Return the status and the response of each link, without the time."""
        responses = (self.call("GET", path, credential) for path, credential in links)
        return [(status, response | {"now": None}) for status, response in responses]

    def list_names(self, tenant, kind="exercises"):
        return [each["name"] for each in self.ask("GET", f"/v1/{kind}", tenant)[kind]]

    def read_warnings(self):
        self.gateway.clock.advance(POLL_S)
        return [*self.service.list_store_warnings()]

    def transfer(self, *options, status=0, answers=None):
        ran = CliRunner().invoke(main, ["keys", "transfer", "--config", str(self.file), *options], answers)
        assert ran.exit_code == status, ran.output
        return ran


@pytest.fixture(name="world", params=["sqlite", pytest.param("postgres", marks=needed)])
def world_fixture(request, tmp_path):
    """Needs the fixture `server` of `postgres_store`."""
    address = request.getfixturevalue("server").address if request.param == "postgres" else ""
    if address:
        with psycopg.connect(address, autocommit=True) as admin:
            admin.execute("DROP SCHEMA public CASCADE; CREATE SCHEMA public")
    world = ChangingGateway(tmp_path, address)
    yield world
    world.store.validate()
    world.store.engine.close()
