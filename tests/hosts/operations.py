"""Runs maintenance tasks on a fleet under load, as an operator does, and counts the failed requests."""

from __future__ import annotations

import json
import os
import re
import signal
import ssl
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import ExitStack, closing, contextmanager, suppress
from http.client import HTTPSConnection
from pathlib import Path
from typing import Any

import yaml

from tests.hosts.fleet import (
    ANSWER_S,
    CLIENTS,
    FULL_OUTPUT,
    HEALTHY_S,
    HELLO,
    ROOT,
    Answer,
    Fleet,
    eventually,
)
from tests.support.releases import source_of

BIN = Path(sys.executable).parent
JAVA = {"compiler_warmup_rounds": 1, "default": "{{ default_java | default(0) }}"}
CHANGED_LIMIT = ("-e", json.dumps({"javacluster_settings": {"java": JAVA, "limits": {"wall_s": 11}}}))
STATE = "/var/lib/javacluster"
INSTALL = "DEBIAN_FRONTEND=noninteractive apt-get -q install -y --no-install-recommends"


def select_source(commit: str) -> tuple[str, str]:
    """Return the options with which today's playbooks install the release of this commit."""
    return "-e", json.dumps({"javacluster_source": str(source_of(commit))})


def javas(fleet: Fleet) -> dict[str, int]:
    """Return the feature release of each host's JDK."""
    hosts = [*fleet.peers, *fleet.group("workers")]
    return {host: int(fleet.run(host, "javac -version").split()[1].split(".")[0]) for host in hosts}


def overlay(**groups):
    return json.dumps({group: {"hosts": hosts} for group, hosts in groups.items()})


def javacluster(*arguments: object) -> str:
    """Run the command on the controller, which must succeed; return its output."""
    command = [str(BIN / "javacluster"), *map(str, arguments)]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout.strip()


class MaintainedFleet(Fleet):
    """A fleet whose inventory the tests change, and some of whose hosts may be dead.

    Attributes:
        variables: what the tests have added to the inventory; each playbook gets them.
        dead: the hosts that are powered off.
        https: how clients verify the gateway; None while it serves plain HTTP.
    """

    def __init__(self) -> None:
        super().__init__()
        self.variables: dict[str, Any] = {}
        self.dead: list[str] = []
        self.https: ssl.SSLContext | None = None

    @property
    def gateway(self) -> str:
        return self.group("gateways")[0]

    @property
    def live(self) -> list[str]:
        return [host for host in self.all if host not in self.dead]

    def playbook(self, name: str, *arguments: str, extra: str = "", fails: bool = False) -> str:
        options = ("-e", json.dumps(self.variables), *arguments)
        return super().playbook(name, *options, extra=extra, fails=fails)

    def interrupt(self, name: str, task: str, occurrence: int) -> None:
        """Start a playbook, and press Ctrl-C a second after the task has begun for this time."""
        command = [ROOT / ".venv/bin/ansible-playbook", "-i", self.inventory_path, f"playbooks/{name}.yml"]
        lines: list[str] = []
        with subprocess.Popen(
            [*command, "-e", json.dumps(self.variables)],
            cwd=ROOT,
            # While skipped hosts are hidden, Ansible prints a task's name only with its first result.
            env=os.environ | FULL_OUTPUT | {"ANSIBLE_DISPLAY_SKIPPED_HOSTS": "1"},
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            start_new_session=True,
            # A shell's background job ignores SIGINT, and so would its children.
            preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL),
        ) as process:
            for line in process.stdout:
                lines.append(line)
                occurrence -= line.startswith("TASK [") and task in line
                if occurrence == 0:
                    time.sleep(1)
                    os.killpg(process.pid, signal.SIGINT)
                    break
            process.communicate()
        assert occurrence == 0, f"the playbook did not reach `{task}`:\n{''.join(lines[-40:])}"
        assert process.returncode != 0

    def change_limit(self) -> str:
        """Change a setting of all nodes in the inventory; return its new line in node.yml."""
        installed = yaml.safe_load(self.read_file("node.yml")[self.gateway])
        seconds = installed.get("limits", {}).get("wall_s", 20) + 1
        self.variables["javacluster_settings"] = {"java": JAVA, "limits": {"wall_s": seconds}}
        return f"wall_s: {seconds}"

    def read_file(self, name: str) -> dict[str, str]:
        """Return a file of /etc/javacluster by live host."""
        return {host: self.on(host).file(f"/etc/javacluster/{name}").content_string for host in self.live}

    def read_starts(self) -> dict[str, str]:
        """Return an id of the node's current process by live host."""
        return {host: self.run(host, "systemctl show -p InvocationID javacluster") for host in self.live}

    def find_restarted(self, starts: dict[str, str]) -> list[str]:
        return [host for host, start in self.read_starts().items() if start != starts[host]]

    def submit(self, source: str, token: str = "") -> Answer:
        if self.https is None:
            return super().submit(source, token)
        address = self.address(self.gateway)
        with closing(HTTPSConnection(address, 8888, timeout=ANSWER_S, context=self.https)) as connection:
            connection.request("POST", "/compileandrun", source, {"Content-Type": "text/x-java-source"})
            response = connection.getresponse()
            return Answer(response.status, response.read().decode(), {})

    def store_job(self, text: str, token: str = "") -> str:
        """Run a stored job to its end; return its path."""
        body = json.dumps({"source": HELLO.format(text)}).encode()
        answer = self.request(self.gateway, 8888, "POST", "/v1/jobs", body, token, "application/json")
        path = f"/v1/jobs/{json.loads(answer.text)['job']}"
        eventually(lambda: f"Hello world! {text}" in self.get(f"{path}?wait=10", token).text, "the job ends")
        return path

    def get(self, path: str, token: str = "") -> Answer:
        return self.request(self.gateway, 8888, "GET", path, token=token)

    def healthy(self) -> None:
        """Wait until the node of each live host is alive, and has no fault."""

        def is_whole() -> bool:
            info = self.info()
            sound = {row["host"] for row in info["nodes"] if row["status"] == "ALIVE" and not row["faults"]}
            return bool(info["ready"]) and sound == set(map(self.address, self.live))

        eventually(is_whole, "every live node serves", HEALTHY_S)

    @contextmanager
    def measure(self, task: str, *, is_outage: bool = False) -> Iterator[None]:
        """Send requests meanwhile, and print how many failed: none may, unless the task is an outage."""
        with ExitStack() as stack:
            load = stack.enter_context(self.load())
            yield
            eventually(lambda: load.sent > 2 * CLIENTS, "a short task has had its load too")
            try:
                with suppress(*([AssertionError] if is_outage else [])):
                    stack.close()
            finally:
                hosts = f"{', '.join(self.dead)} dead" if self.dead else "all hosts up"
                print(f"\nFAILED REQUESTS: {len(load.wrong)} of {load.sent}: {task}, {hosts}")

    def assert_names_dead_hosts(self, output: str) -> None:
        assert sorted(set(re.findall(r"WARNING: skipped (\S+), which", output))) == sorted(self.dead)
