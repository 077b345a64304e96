"""A gateway whose job store fails: what the operator sees, and what clients can still do."""

import hashlib
import json
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

import pytest

from cluster.client import Client, Refused, Retry
from tests.integration.host_faults import NEEDS_ROOT, full, small_disk
from tests.integration.live import eventually, live_cluster
from tests.support.programs.holds import Hold
from tests.support.store import postgres

PROGRAM = """class A { public static void main(String[] a) throws Exception {
    Thread.sleep(%d); System.out.print("done"); } }"""

ECHO = """class B { public static void main(String[] a) throws Exception {
    System.in.transferTo(System.out); } }"""

TWISTED = """
import sys
from twisted.internet.task import react
from cluster.client.on_twisted import TwistedClient

async def main(reactor, url, source):
    print((await TwistedClient(reactor, url).run(source, fresh=True)).runs[0].stdout)

react(main, sys.argv[1:])
"""


def url_of(cluster):
    return f"http://127.0.0.1:{cluster.http_port}"


def check_outage(cluster, outage, error):
    """One job holds one of the two slots during the outage."""
    client = Client(url_of(cluster))
    pending = client.submit(PROGRAM % 500_000, limits={"wall_s": 600}).job
    eventually(lambda: cluster.metric(0, "backlog_jobs") == 1, "the backlog is sampled")
    assert cluster.metric(0, "job_store_ok") == 1
    with outage():
        eventually(lambda: cluster.metric(0, "job_store_ok") == 0, "the failure is noticed without requests")
        assert cluster.metric(0, "backlog_jobs") == 1
        assert cluster.metric(0, "stored_jobs", state="pending") >= 1
        assert cluster.metric(0, "backlog_oldest_seconds") > 0
        assert cluster.request("GET", "/readyz").status == 200
        assert cluster.request("GET", "/readyz?store=1").status == 503
        status = cluster.command("status").out
        assert "pending jobs: 1, the oldest for 0:" in status
        assert f"the job store fails: {error}" in status
        assert json.loads(cluster.command("status", "--json").out)["job_store"]["ok"] is False
        assert client.run(PROGRAM % 0, fresh=True).runs[0].stdout == "done"
        assert (
            subprocess.check_output([sys.executable, "-c", TWISTED, url_of(cluster), PROGRAM % 0])
            == b"done\n"
        )
        with pytest.raises(Refused, match="can't be stored"):
            Client(url_of(cluster), retry=Retry(1)).submit(PROGRAM % 1)
        refused = cluster.request("DELETE", f"/v1/jobs/{pending}", headers=cluster.as_owner)
        assert (refused.status, "retry-after" in refused.headers) == (503, True)
    eventually(lambda: cluster.metric(0, "job_store_ok") == 1, "the store works again")
    assert cluster.request("GET", "/readyz?store=1").status == 200
    assert client.job(pending).status == "pending"
    client.cancel(pending)
    eventually(lambda: cluster.metric(0, "backlog_oldest_seconds") == 0, "the backlog is empty")


def check_short_outage(cluster, outage, pool):
    """A job that is sent only once waits for the store, and a run passes it."""
    with outage():
        eventually(lambda: cluster.metric(0, "job_store_ok") == 0, "the failure is noticed")
        waiting = pool.submit(Client(url_of(cluster), retry=Retry(1)).submit, PROGRAM % 2)
        assert Client(url_of(cluster)).run(PROGRAM % 0).runs[0].stdout == "done"
        assert not waiting.done()
    assert Client(url_of(cluster)).result(waiting.result(60).job).runs[0].stdout == "done"
    eventually(lambda: cluster.metric(0, "job_store_ok") == 1, "the store works again")


@postgres.needed
@pytest.mark.lengthy
def test_postgresql_stops(tmp_path):
    @contextmanager
    def stopped():
        server.stop()
        yield
        server.start()

    address = tmp_path / "address"
    address.touch(0o600)
    settings = {"work__slots": 2, "limits_max__wall_s": 600, "gateway__jobs_store_file": address}
    with postgres.running() as server:
        address.write_text(server.address)
        with live_cluster(tmp_path / "c", 1, **settings) as cluster, ThreadPoolExecutor(1) as pool:
            check_outage(cluster, stopped, "the database of jobs does not answer")
            eventually(lambda: cluster.metric(1, "slots_busy") == 0, "the cancelled job has ended")
            check_short_outage(cluster, stopped, pool)
            in_flight = pool.submit(Client(url_of(cluster)).run, PROGRAM % 3000)
            eventually(lambda: cluster.metric(1, "slots_busy"), "it runs")
            server.stop()
            assert in_flight.result(120).runs[0].stdout == "done"


@postgres.needed
@pytest.mark.lengthy
def test_a_job_with_an_upload_waits_for_postgresql(tmp_path):
    """The job's turn comes while the database, which has the only copy of its input, is down."""
    data = b"uploaded"
    digest = hashlib.sha256(data).hexdigest()
    body = json.dumps({"source": ECHO, "tests": [{"stdin": {"sha256": digest}}]}).encode()
    address = tmp_path / "address"
    address.touch(0o600)
    with postgres.running() as server:
        address.write_text(server.address)
        one_slot = {"work__slots": 1, "work__quantum_s": 0}  # in an express slot, the job would not wait
        with live_cluster(tmp_path / "c", 1, **one_slot, gateway__jobs_store_file=address) as cluster:
            client = Client(url_of(cluster))
            assert cluster.request("PUT", f"/v1/files/{digest}", data).status == 201
            hold = Hold()
            first = client.submit(
                PROGRAM.replace("Thread.sleep(%d);", hold.statement), limits={"wall_s": 60}
            ).job
            hold.wait()
            accepted = cluster.request("POST", "/v1/jobs", body, {"Content-Type": "application/json"})
            assert accepted.status == 202
            eventually(lambda: cluster.metric(1, "queue"), "the second job waits at the leader")
            server.stop()
            hold.release()
            eventually(lambda: cluster.metric(1, "queue") == 0, "the second job has its turn")
            time.sleep(3)  # no metric or log line shows that the read of the upload waits for the store
            server.start()
            eventually(lambda: cluster.metric(0, "job_store_ok") == 1, "the store works again")
            assert client.result(json.loads(accepted.text)["job"]).runs[0].stdout == "uploaded"
            assert client.result(first).runs[0].stdout == "done"


@NEEDS_ROOT
@pytest.mark.lengthy
def test_the_disk_is_full(tmp_path):
    with live_cluster(tmp_path / "c", 1, work__slots=2, limits_max__wall_s=600) as cluster:
        state = cluster.directory / "node-0" / "state"
        assert cluster.command("kill", "0").code == 0
        eventually(lambda: cluster.status()[0]["pid"] == "-", "the gateway has ended")
        with small_disk(state):
            assert cluster.command("start", "0").code == 0
            eventually(lambda: cluster.status()[0]["state"] == "OBSERVING", "the gateway is back")
            check_outage(
                cluster, lambda: full(state), "jobs.sqlite: database or disk is full: free some space"
            )
