"""Backup of a running gateway and restore, as docs/operate/backup.md describes them for both databases."""

import hashlib
import os
import re
import subprocess
from pathlib import Path

import pytest

from cluster.client import Client, Rejected, Uploaded
from tests.integration.live import eventually, javacluster, live_cluster
from tests.support import postgres

PAGE = Path(__file__).parents[2] / "docs/operate/backup.md"
ECHO = """class A { public static void main(String[] a) throws Exception {
    Thread.sleep(%d); System.in.transferTo(System.out); } }"""
DATA = b"an uploaded input\n"
SHA256 = hashlib.sha256(DATA).hexdigest()
ONE_SLOT = {"work__slots": 1, "work__quantum_s": 0, "limits_max__wall_s": 600}
"""Without an express slot, in which the waiting job would run."""


def check_round_trip(cluster, back_up, restore):
    """The one slot is taken, so that a job with an upload is waiting in the backup."""
    client, stdin = Client(f"http://127.0.0.1:{cluster.http_port}"), Uploaded(SHA256)
    assert cluster.request("PUT", f"/v1/files/{SHA256}", DATA, cluster.as_owner).status == 201
    ended = client.submit(ECHO % 0, key="ended", stdin=stdin).job
    result = client.result(ended)
    blocker = client.submit(ECHO % 500_000, limits={"wall_s": 600}).job
    waiting = client.submit(ECHO % 1, stdin=stdin).job
    back_up()
    later = client.submit(ECHO % 2).job
    for job in (ended, waiting, blocker):
        client.cancel(job)
    assert cluster.command("kill", "0").code == 0
    eventually(lambda: cluster.status()[0]["pid"] == "-", "the gateway has ended")
    restore()
    assert cluster.command("start", "0").code == 0
    eventually(lambda: cluster.status()[0]["state"] == "OBSERVING", "the gateway is back")
    assert client.cancel(blocker).job == blocker
    assert client.result(waiting).runs[0].stdout == DATA.decode()
    assert client.result(ended) == result
    assert client.submit(ECHO % 0, key="ended", stdin=stdin).job == ended
    assert cluster.request("GET", f"/v1/files/{SHA256}", headers=cluster.as_owner).text == DATA.decode()
    with pytest.raises(Rejected, match="no such job"):
        client.job(later)


@pytest.mark.lengthy
def test_sqlite(tmp_path):
    file = str(tmp_path / "backup.sqlite")

    def back_up():
        assert (
            cluster.command("backup", file).out == f"wrote {file}: 2 pending jobs, 1 ended jobs, 1 uploads\n"
        )
        assert "--force" in cluster.command("backup", file).err
        live = str(cluster.directory / "node-0/state/jobs.sqlite")
        assert "outside" in cluster.command("backup", "--force", live).err
        assert "the gateway is running" in cluster.command("restore", file).err

    def restore():
        damaged = tmp_path / "damaged.sqlite"
        damaged.write_bytes(Path(file).read_bytes().replace(DATA, DATA.upper()))
        refused = cluster.command("restore", str(damaged))
        assert refused.code != 0
        assert "1 damaged upload" in refused.err
        assert "left out" in cluster.command("restore", "--skip-damaged", str(damaged)).err
        ran = javacluster("restore", "--config", str(cluster.directory / "node-0/node.yml"), file)
        assert ran.code == 0, ran.err

    with live_cluster(tmp_path / "c", 1, **ONE_SLOT) as cluster:
        check_round_trip(cluster, back_up, restore)


@postgres.needed
def test_postgresql(tmp_path):
    def run_documented(program):
        (block,) = re.findall(rf"```sh\n(.*{program} .*)\n```", PAGE.read_text())
        path = f"{server.programs}:{os.environ['PATH']}"
        subprocess.run(["sh", "-ec", block], cwd=tmp_path, env=os.environ | {"PATH": path}, check=True)

    def back_up():
        file = str(tmp_path / "backup.sqlite")
        assert cluster.command("backup", file).out.endswith(": 2 pending jobs, 1 ended jobs, 1 uploads\n")
        run_documented("pg_dump")

    address = tmp_path / "jobs-database"
    address.touch(0o600)
    settings = {**ONE_SLOT, "gateway__jobs_store_file": address}
    with postgres.running() as server:
        address.write_text(server.address)
        with live_cluster(tmp_path / "c", 1, **settings) as cluster:
            check_round_trip(cluster, back_up, lambda: run_documented("pg_restore"))
