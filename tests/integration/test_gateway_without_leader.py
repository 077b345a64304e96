"""A real gateway loses its link to the leader but not the database, and the other one finishes its work."""

import json
import time
from contextlib import ExitStack
from threading import Event

import psycopg
import pytest
import yaml

from cluster.client import Client
from cluster.teaching.api.exercises import Enrolment
from tests.integration.live import eventually, live_cluster
from tests.releases.stores.record import configure_store
from tests.support.store.database_proxy import HOST, relayed
from tests.support.store.postgres import needed, running
from tests.support.teaching.doubling import RIGHT, build_doubling, write_solution

pytestmark = [pytest.mark.lengthy, needed]

PEER = 1
CUT_OFF = 2
JOB = {"source": "class A { public static void main(String[] a) { System.out.print(42); } }"}
HOLDER = "SELECT node FROM sent JOIN gateways USING (owner)"


@pytest.fixture
def scene(tmp_path):
    """The cluster, a session of its database, and the proxy between the second gateway and the peer."""
    with ExitStack() as stack:
        server = stack.enter_context(running())
        settings = configure_store(server, tmp_path)
        cluster = stack.enter_context(live_cluster(tmp_path / "c", 1, 2, profile="lan", **settings))
        (path,) = cluster.directory.glob(f"*{CUT_OFF}/node.yml")
        config = yaml.safe_load(path.read_text())
        peer = config["members"][PEER]
        proxy = stack.enter_context(relayed((HOST, peer["tcp"])))
        peer["tcp"] = proxy.port
        path.write_text(yaml.safe_dump(config))
        assert cluster.command("kill", str(CUT_OFF)).code == 0
        assert cluster.command("start", str(CUT_OFF)).code == 0
        eventually(lambda: proxy.round_trips > 2, "the gateway uses the proxy")
        yield cluster, stack.enter_context(psycopg.connect(server.address, autocommit=True)), proxy


def test_job_and_attempt_move_to_the_other_gateway_when_the_link_falls_silent(scene, request):
    cluster, database, proxy = scene
    teacher = Client(f"http://{HOST}:{cluster.http_port}").exercises
    (student,) = teacher.enrol(teacher.publish("twice", build_doubling()).id, [Enrolment(id="ann")])
    bearer = {"Authorization": f"Bearer {student.credential}"}

    def ask(path, body=None, **headers):
        method, data = ("POST", json.dumps(body).encode()) if body else ("GET", b"")
        headers["Content-Type"] = "application/json"
        return json.loads(cluster.request(method, path, data, headers, node=CUT_OFF).text)

    assert ask("/v1/run", JOB | {"stdin": "first"})["verdict"] == "ok"
    resumed = Event()
    request.addfinalizer(resumed.set)
    proxy.before_response = resumed.wait  # the worker runs both, but its results do not arrive
    began = time.monotonic()
    job = ask("/v1/jobs", JOB)["job"]
    ask("/v1/student/attempts?wait=0", {"files": write_solution(RIGHT)}, **bearer)
    assert eventually(lambda: database.execute(HOLDER).fetchone(), "the job is claimed") == (CUT_OFF,)
    eventually(lambda: database.execute(HOLDER).fetchone() != (CUT_OFF,), "the job is returned")
    print(f"returned after {time.monotonic() - began:.1f} s")
    assert ask(f"/v1/jobs/{job}?wait=30")["result"]["runs"][0]["stdout"] == "42"
    assert ask("/v1/student/attempts/1?wait=30", **bearer)["points"] == 1
    assert database.execute("SELECT lease FROM jobs WHERE id = %s", (job,)).fetchall() == [(2,)]
    assert database.execute("SELECT tries FROM attempts").fetchall() == [(0,)]
