"""A real cluster for tests, used as its users use it: the command line and HTTP, and nothing else."""

from __future__ import annotations

import contextlib
import http.client
import json
import os
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import attrs

from cluster.client.owner import find_owner_token
from tests.support.engine.prepared import java_settings
from tests.support.metrics import read_metric
from tests.support.network.ports import free_base_port
from tests.support.waiting import eventually

COMMAND_S = 600.0
"""The first `up` prepares the JDK, which takes minutes on a busy machine."""
ANSWER_S = 90.0

STEADY = {
    "timing.lease_s": 3.0,
    "timing.guard_s": 3.2,
    "timing.follower_timeout_s": 4.0,
    "work.queue_timeout_s": 30,
}
"""Settings with which a busy machine causes neither an election nor a refusal."""

OWNER_REQUESTS = re.compile(
    r"\w+ /(v1/(exercises|courses|authoring|teacher)|logs/)|(GET|DELETE) /v1/(files|jobs)"
)
"""The requests to which `Live.request` adds the owner's token: those of a teacher, lists and results."""

HELLO = 'package a.b; public class HelloWorld {{ public String run() {{ return "Hello world! {}"; }} }}'


@attrs.frozen
class Ran:
    """The result of a command."""

    code: int
    out: str
    err: str


@attrs.frozen
class Answer:
    """A gateway's answer; header names are in lower case."""

    status: int
    text: str
    headers: dict[str, str]

    @property
    def cached(self) -> str:
        return self.headers.get("cached-response", "absent")


def javacluster(
    *arguments: str,
    environment: dict[str, str] | None = None,
    seconds: float = COMMAND_S,
    under: tuple[str, ...] = (),
) -> Ran:
    """Run a command and wait for it; `under` is a command that runs it, such as `prlimit --nofile=500`."""
    done = subprocess.run(
        [*under, sys.executable, "-m", "cluster.cli", *arguments],
        capture_output=True,
        text=True,
        timeout=seconds,
        stdin=subprocess.DEVNULL,
        env={**os.environ, **(environment or {})},
        check=False,
    )
    return Ran(done.returncode, done.stdout, done.stderr)


def _start_time(pid: int) -> str:
    """Return a process's start time in clock ticks; empty when it is gone or a zombie."""
    with contextlib.suppress(OSError, IndexError):
        fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
        return "" if fields[0] == "Z" else fields[19]
    return ""


class Live:
    """One cluster in its own directory, on its own ports."""

    def __init__(self, directory: Path, peers: int, settings: dict[str, Any], gateways: int = 1) -> None:
        self.directory = directory
        self.peers = peers
        self.gateways = gateways
        self.settings = settings
        self.under: tuple[str, ...] = ()
        self.base_port = free_base_port()
        self.http_port = self.base_port + 1
        self._seen: set[tuple[int, str]] = set()

    @property
    def token(self) -> str:
        """The owner's token, as a script gets it."""
        return (self.directory / "owner.token").read_text().strip()

    @property
    def as_owner(self) -> dict[str, str]:
        """The header with the owner's token."""
        return {"Authorization": f"Bearer {self.token}"}

    def command(self, name: str, *arguments: str) -> Ran:
        """Run a `javacluster` command for this cluster."""
        self._seen |= self._offspring()
        return javacluster(name, "--directory", str(self.directory), *arguments, under=self.under)

    def up(self) -> Ran:
        """Start the cluster; fail the test if that does not work."""
        settings = [text for key, value in self.settings.items() for text in ("--set", f"{key}={value}")]
        ran = self.command(
            "up",
            *("--peers", str(self.peers), "--gateways", str(self.gateways)),
            *("--base-port", str(self.base_port), "--http-port", str(self.http_port)),
            *settings,
        )
        assert ran.code == 0, f"{ran.out}{ran.err}{self.outputs()}"
        return ran

    def down(self) -> None:
        """Stop the cluster; fail the test if a process is left."""
        ran = self.command("down")
        assert ran.code == 0, ran.err
        assert self.leftovers() == []

    def outputs(self) -> str:
        """Return the end of each node's output, for the message of a failed test."""
        files = sorted(self.directory.glob("node-*/output.log"))
        return "".join(
            f"\n--- {file.parent.name}\n{file.read_text(errors='replace')[-2000:]}" for file in files
        )

    def leftovers(self) -> list[str]:
        """List running processes that name this cluster's directory, or that one of its nodes had started."""
        found = [f"{pid}: started by a node" for pid, start in self._seen if _start_time(pid) == start]
        for entry in Path("/proc").iterdir():
            with contextlib.suppress(OSError):
                line = (entry / "cmdline").read_bytes().replace(b"\0", b" ").decode(errors="replace")
                if entry.name.isdigit() and int(entry.name) != os.getpid() and str(self.directory) in line:
                    found.append(f"{entry.name}: {line}")
        return found

    def _offspring(self) -> set[tuple[int, str]]:
        """Return all descendants of the nodes, with start times: a JVM's arguments lack the directory."""
        children: dict[int, list[int]] = {}
        nodes = []
        for entry in Path("/proc").iterdir():
            with contextlib.suppress(OSError, IndexError, ValueError):
                fields = (entry / "stat").read_text().rpartition(")")[2].split()
                children.setdefault(int(fields[1]), []).append(int(entry.name))
                if str(self.directory) in (entry / "cmdline").read_text(errors="replace"):
                    nodes.append(int(entry.name))
        found: set[tuple[int, str]] = set()
        while nodes:
            for child in children.get(nodes.pop(), []):
                nodes.append(child)
                found.add((child, _start_time(child)))
        return {(pid, start) for pid, start in found if start}

    def status(self) -> dict[int, dict[str, Any]]:
        """`javacluster status --json`, by node."""
        ran = self.command("status", "--json")
        assert ran.code == 0, ran.err
        return {row["id"]: row for row in json.loads(ran.out)["nodes"]}

    def info(self, node: int = 0) -> dict[str, Any]:
        """Return `/cluster-info` of a node, by default of the gateway."""
        answer = self.request("GET", "/cluster-info", node=node)
        assert answer.status == 200, answer
        decoded: dict[str, Any] = json.loads(answer.text)
        return decoded

    def rows(self) -> dict[int, dict[str, Any]]:
        """The nodes of `/cluster-info`."""
        return {row["id"]: row for row in self.info()["nodes"]}

    def alive(self) -> set[int]:
        """The peers that the gateway takes to be alive."""
        return {
            node for node, row in self.rows().items() if row["status"] == "ALIVE" and row["role"] == "peer"
        }

    def leader(self) -> int | None:
        """Return the leader that the gateway follows."""
        leader: int | None = self.info()["leader"]
        return leader

    def led(self) -> tuple[int, int]:
        """Return leader and epoch that the gateway follows; wait while it has none, as on a busy machine."""
        info = eventually(lambda: (now := self.info())["leader"] is not None and now, "somebody leads")
        return info["leader"], info["epoch"]

    def claims(self, node: int) -> int | None:
        """Return the leader that this node itself reports."""
        leader: int | None = json.loads(self.request("GET", "/cluster-info", node=node).text)["leader"]
        return leader

    def metric(self, node: int, name: str, **labels: str) -> float:
        """Return a value of a node's `/metrics`, as `read_metric` does; fail if it never appears."""

        def scrape() -> list[float]:
            answer = self.request("GET", "/metrics", node=node)
            assert answer.status == 200, answer
            return [read_metric(answer.text, name, **labels)]

        (value,) = eventually(scrape, f"node {node} has the metric {name}", retry_on=(LookupError,))
        return value

    def run(
        self,
        source: str | bytes,
        content_type: str | None = "text/x-java-source",
        *,
        seconds: float = ANSWER_S,
    ) -> Answer:
        """Post a program; no answer within `seconds` fails the test."""
        headers = {} if content_type is None else {"Content-Type": content_type}
        body = source.encode() if isinstance(source, str) else source
        return self.request("POST", "/compileandrun", body, headers, seconds=seconds)

    def request(
        self,
        method: str,
        path: str,
        body: bytes = b"",
        headers: dict[str, str] | None = None,
        *,
        node: int = 0,
        seconds: float = ANSWER_S,
        anonymous: bool = False,
    ) -> Answer:
        """Any request to a node; see `OWNER_REQUESTS`, unless it is `anonymous` or has a credential."""
        port = self.base_port + 10 * node + 3 if node else self.http_port
        needs_token = not anonymous and OWNER_REQUESTS.match(f"{method} {path}")
        if needs_token and (token := find_owner_token(f"http://127.0.0.1:{port}")):
            headers = {"Authorization": f"Bearer {token}", **(headers or {})}
        connection = http.client.HTTPConnection("127.0.0.1", port, timeout=seconds)
        with contextlib.closing(connection):
            # A gateway may answer and close the connection before it has read a body that is too large.
            with contextlib.suppress(BrokenPipeError, ConnectionResetError):
                connection.request(method, path, body or None, headers or {})
            response = connection.getresponse()
            text = response.read().decode(errors="replace")
            return Answer(response.status, text, {k.lower(): v for k, v in response.getheaders()})


@contextlib.contextmanager
def live_cluster(
    directory: Path, peers: int = 3, gateways: int = 1, *, under: tuple[str, ...] = (), **settings: Any
) -> Iterator[Live]:
    """Run a cluster during the block, and stop it afterwards in any case.

    It has the settings `STEADY`, unless the test names a profile: a test of failover passes `profile="lan"`.
    """
    defaults = {f"java.{key}": value for key, value in java_settings().items()}
    if "profile" not in settings:
        defaults |= STEADY
    dotted = defaults | {key.replace("__", "."): value for key, value in settings.items()}
    cluster = Live(directory, peers, dotted, gateways)
    cluster.under = under
    try:
        cluster.up()
        yield cluster
    finally:
        cluster.down()
