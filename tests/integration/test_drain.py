"""`javacluster drain` and `logs --job` on a real cluster."""

import json
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.integration.live import HELLO, eventually, live_cluster

SLEEPER = 'public class S { public String run() throws Exception { Thread.sleep(5000); return "done"; } }'


def find_line(live, wanted):
    ran = live.command("logs", "--job", wanted, "--json")
    assert ran.code == 0, ran.err
    return json.loads(ran.out)


def list_workers(live, name):
    """Run some programs, and return the nodes that ran them, by the job log."""
    for number in range(4):
        headers = {"Content-Type": "text/x-java-source", "X-Request-Id": name}
        answer = live.request("POST", "/compileandrun", HELLO.format(f"{name} {number}").encode(), headers)
        assert answer.status == 200, answer
    lines = live.request("GET", f"/logs/jobs?id={name}").text.splitlines()
    return {worker for line in lines for worker in json.loads(line.partition(" ")[2])["workers"]}


def test_a_drained_node_gets_no_jobs(three_peers):
    leader, _epoch = three_peers.led()
    follower = min({1, 2, 3} - {leader})
    remote = (
        "--gateway",
        f"http://127.0.0.1:{three_peers.http_port}",
        "--authority",
        f"{three_peers.directory}/authority",
    )
    try:
        ran = three_peers.command("drain", str(follower), *remote)
        assert ran.code == 0, ran.err
        assert follower not in list_workers(three_peers, "drained")
    finally:
        assert three_peers.command("drain", str(follower), "--undo").code == 0


@pytest.mark.lengthy
def test_a_drain_waits_for_jobs_and_survives_a_restart_as_the_job_log_does(tmp_path):
    with live_cluster(tmp_path / "c", work__slots=1, limits__wall_s=30) as live, ThreadPoolExecutor() as pool:
        sleeping = pool.submit(live.run, SLEEPER)
        (worker,) = eventually(
            lambda: [node for node in (1, 2, 3) if live.info(node)["nodes"][node]["running"]], "the job runs"
        )
        assert live.command("drain", str(worker)).code == 0
        assert live.info(worker)["nodes"][worker]["running"] == 0
        job = sleeping.result().headers["x-job-id"]
        assert find_line(live, job).items() >= {"verdict": "ok", "workers": [worker], "retries": 0}.items()

        live.down()
        live.up()
        assert find_line(live, job)["job"] == job
        assert live.leader() != worker
        assert worker not in list_workers(live, "restarted")
        assert live.command("drain", str(worker), "--undo").code == 0
        assert worker in list_workers(live, "undone")

        leader, _epoch = live.led()
        assert live.command("drain", "leader").code == 0
        assert live.claims(leader) != leader
        assert leader not in list_workers(live, "handed-over")
