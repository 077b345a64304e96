"""The owner's token of a cluster of `up`: its file, its link, and the clients that find it."""

from __future__ import annotations

import contextlib
import json
import os
import stat
import subprocess
import sys
import threading
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

import pytest

from cluster.client import Client, Rejected, Retry
from cluster.client.owner import find_owner_token
from tests.integration.live import HELLO, Live, eventually, javacluster, live_cluster
from tests.support.teaching.exercise_world import describe_publication


@contextlib.contextmanager
def other_server(port: int = 0) -> Iterator[tuple[str, list[str | None]]]:
    """Yield the URL of a server that is no gateway, and the `Authorization` header of each request to it."""
    received: list[str | None] = []

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            received.append(self.headers["Authorization"])
            self.send_error(401)

        def log_message(self, *_arguments: object) -> None:
            """Say nothing."""

    with HTTPServer(("127.0.0.1", port), Handler) as server:
        threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.01}).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}", received
        finally:
            server.shutdown()


def list_as_program_and_command(url: str, live: Live) -> None:
    with pytest.raises(Rejected):
        Client(url, retry=Retry(tries=1)).exercises.list()
    assert javacluster("exercises", "list", "--directory", str(live.directory), "--gateway", url).code != 0


def test_only_its_user_can_read_the_token(shared: Live) -> None:
    files = list(shared.directory.rglob("owner.token*"))
    assert [stat.S_IMODE(file.stat().st_mode) for file in files] == [0o600, 0o600]


@pytest.mark.parametrize("host", ["127.0.0.1", "localhost"])
def test_a_client_finds_the_token_without_the_directory(shared: Live, host: str) -> None:
    client = Client(f"http://{host}:{shared.http_port}")
    job = client.submit("class Broken {", label=host).job
    assert [row.job for row in client.jobs(label=host)] == [job]
    assert shared.request("GET", "/v1/jobs", anonymous=True).status == 401


def test_a_token_in_the_environment_wins(shared: Live) -> None:
    arguments = ("exercises", "list", "--directory", str(shared.directory))
    ran = javacluster(*arguments, environment={"JAVACLUSTER_TOKEN": "jc_of_another_gateway"})
    assert "refused (401)" in ran.err


def test_up_keeps_the_token_out_of_the_journal(shared: Live, tmp_path: Path) -> None:
    journal = tmp_path / "journal"
    with journal.open("w") as stream:
        variables = os.environ | {"JOURNAL_STREAM": f"{journal.stat().st_dev}:{journal.stat().st_ino}"}
        command = [sys.executable, "-m", "cluster.cli", "up", f"--directory={shared.directory}"]
        subprocess.run(command, stdout=stream, env=variables, check=True)
    assert "playground" in journal.read_text()
    assert shared.token not in journal.read_text()


def test_the_owner_sees_the_ids_of_jobs_in_a_peers_log(shared: Live) -> None:
    job = shared.run(HELLO.format("to the owner")).headers["x-job-id"][:8]
    leader = str(shared.led()[0])  # the only peer that sees every job
    arguments = "logs", leader, "--verbose", "-n", "50000"  # other tests write to this log too
    eventually(lambda: job in shared.command(*arguments).out, "the log names the job")


def test_another_server_gets_no_token(shared: Live) -> None:
    with other_server() as (url, received):
        list_as_program_and_command(url, shared)
    assert received == [None, None]


def test_the_token_belongs_to_the_cluster_and_not_to_its_port(tmp_path: Path) -> None:
    with live_cluster(tmp_path / "c", peers=1, gateway__public_url="https://java.test") as live:
        token, url = live.token, f"http://127.0.0.1:{live.http_port}"
        publication = json.dumps(describe_publication()).encode()
        exercise = live.request("POST", "/v1/exercises", publication, {"Content-Type": "application/json"})
        link = f"https://java.test/exercises/{json.loads(exercise.text)['id']}"
        ran = javacluster("exercises", "students", link, "--directory", str(live.directory))
        assert ran.code == 0, ran.err
        assert Client(url).exercises.list()

        live.down()
        with other_server(live.http_port) as (_url, received):
            list_as_program_and_command(url, live)
        assert received == [None, None]

        live.directory = live.directory.rename(tmp_path / "moved")
        live.gateways = 2
        live.settings["state_directory"] = "elsewhere"
        assert f"{url}/teach#{token}\n" in live.up().out
        assert find_owner_token(f"http://127.0.0.1:{live.base_port + 23}") == token
        assert Client(url).exercises.list()
        assert live.request("GET", "/v1/exercises", headers=live.as_owner, node=2).status == 200
        holders = [file for file in live.directory.glob("node-*/**/*.log") if token in file.read_text()]
        assert holders == []
