"""Access to the hosts of an inventory for tests: commands, requests to the gateway, and playbooks."""

from __future__ import annotations

import http.client
import importlib
import json
import os
import shutil
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from functools import cached_property, partial
from pathlib import Path
from typing import Any

import attrs
import pytest

from cluster.errors import ClusterError
from tests.support import waiting

ROOT = Path(__file__).resolve().parents[2]
INVENTORY = str(ROOT / os.environ.get("HOSTS_INVENTORY", "inventory/vagrant"))
FULL_OUTPUT = {"ANSIBLE_NOCOLOR": "1", "ANSIBLE_FORCE_COLOR": "0", "ANSIBLE_STDOUT_CALLBACK": "default"}
"""The tests read each task's result, which the project's brief output omits."""
PLAYBOOK_S = 1200.0
ANSWER_S = 90.0
HEALTHY_S = 300.0
"""How long the cluster may take to be whole: a new release prepares the JDK on all hosts at once."""
CLIENTS = 3
LOAD_MS = 2000
"""How long each program of the load runs: some run whenever a node stops, and few have to be compiled."""
PAUSE_S = 0.5
"""Seconds between two requests of a client: all hosts, and the tools that change them, share one machine."""

HELLO = 'package a.b; public class HelloWorld {{ public String run() {{ return "Hello world! {}"; }} }}'
SLOW = (
    'public class Slow {{ public String run() throws Exception {{ Thread.sleep({}); return "slept {}"; }} }}'
)


@attrs.frozen
class Answer:
    """A gateway's answer; header names in lower case."""

    status: int
    text: str
    headers: dict[str, str]


@attrs.define
class Load:
    """Programs that clients sent in the background: how many, and a line for each wrong answer."""

    sent: int = 0
    wrong: list[str] = attrs.Factory(list)


eventually = partial(waiting.eventually, pause_s=PAUSE_S)


def read_owner_token() -> str:
    return Path(INVENTORY, "secrets/owner.token").read_text().strip()


def ansible(
    tool: str,
    *arguments: str,
    inventories: tuple[str, ...] = (INVENTORY,),
    fails: bool = False,
    checkout: Path = ROOT,
) -> str:
    """Run one of Ansible's commands, which must succeed, or with `fails` must fail; return its output."""
    done = subprocess.run(
        [
            str(ROOT / ".venv/bin" / tool),
            *(word for path in inventories for word in ("-i", path)),
            *arguments,
        ],
        cwd=checkout,
        env=os.environ | FULL_OUTPUT,
        capture_output=True,
        text=True,
        timeout=PLAYBOOK_S,
        stdin=subprocess.DEVNULL,
        check=False,
    )
    said = f"{tool} {' '.join(arguments)}\n{done.stdout[-6000:]}{done.stderr[-2000:]}"
    assert (done.returncode != 0) == fails, said
    return done.stdout


class Fleet:
    """The cluster on its hosts. Every host is named as in the inventory."""

    def __init__(self) -> None:
        """Make a directory for the sockets by which ssh shares a connection; it is removed at the end."""
        self._sockets = tempfile.TemporaryDirectory(prefix="ssh-")
        self.inventory_path = INVENTORY

    @cached_property
    def inventory(self) -> dict[str, Any]:
        """The inventory as Ansible sees it."""
        decoded: dict[str, Any] = json.loads(ansible("ansible-inventory", "--list"))
        return decoded

    def group(self, name: str) -> list[str]:
        """Return the hosts of a group."""
        return list(self.inventory.get(name, {}).get("hosts", []))

    @property
    def peers(self) -> list[str]:
        """The peers, in the order of the inventory."""
        return self.group("peers")

    @property
    def all(self) -> list[str]:
        """Every host of the cluster."""
        return [host for group in ("gateways", "peers", "workers") for host in self.group(group)]

    def variable(self, host: str, name: str, default: str = "") -> str:
        """Return a host's variable; Ansible wraps those that come from an inventory plugin in a mapping."""
        value = self.inventory["_meta"]["hostvars"][host].get(name, default)
        return str(value["__ansible_unsafe"] if isinstance(value, dict) else value)

    def address(self, host: str) -> str:
        """Return the address at which a host is reached."""
        return self.variable(host, "ansible_host", host)

    def on(self, host: str) -> Any:
        """Return testinfra's object for a host, which runs commands as root by ssh."""
        testinfra: Any = importlib.import_module("testinfra")  # of the dependency group `hosts`, and untyped
        return testinfra.get_host(
            f"ssh://{self.variable(host, 'ansible_user', 'root')}@{self.address(host)}",
            ssh_identity_file=self.variable(host, "ansible_ssh_private_key_file") or None,
            ssh_extra_args=self.variable(host, "ansible_ssh_common_args") or None,
            controlpath=f"{self._sockets.name}/{self.all.index(host)}",  # a socket has 107 bytes for its path
            sudo=True,
        )

    def run(self, host: str, command: str) -> str:
        """Run a shell command as root, which must succeed; return its output."""
        done = self.on(host).run(command)
        assert done.rc == 0, f"{host}: {command}\n{done.stdout}{done.stderr}"
        return str(done.stdout)

    def playbook(self, name: str, *arguments: str, extra: str = "", fails: bool = False) -> str:
        """Run a playbook as `ansible` runs a command; `extra` is the text of a further inventory."""
        if not extra:
            inventories = (self.inventory_path,)
            return ansible(
                "ansible-playbook", f"playbooks/{name}.yml", *arguments, inventories=inventories, fails=fails
            )
        with tempfile.TemporaryDirectory() as directory:
            path = Path(directory) / "extra.yml"
            path.write_text(extra)
            return ansible(
                "ansible-playbook",
                f"playbooks/{name}.yml",
                *arguments,
                inventories=(self.inventory_path, str(path)),
                fails=fails,
            )

    def find_container(self, host: str) -> str:
        """Return the name of a running host's LXC container; skip the test if the host is none."""
        command = ["lxc-ls", "--running", "--fancy", "--fancy-format=name,ipv4"]
        listing = subprocess.check_output(command, text=True) if shutil.which("lxc-ls") else ""
        for line in listing.splitlines():
            name, *addresses = line.replace(",", " ").split()
            if self.address(host) in addresses:
                return name
        pytest.skip(f"only LXC containers of this machine can be powered off, and {host} is none")

    @contextmanager
    def powered_off(self, host: str) -> Iterator[None]:
        """Cut a host's power; afterwards boot it, and wait until it accepts ssh."""
        name = self.find_container(host)
        close = [
            "ssh",
            "-O",
            "exit",
            "-S",
            f"{self._sockets.name}/{self.all.index(host)}",
            self.address(host),
        ]
        subprocess.run(close, capture_output=True, check=False)  # a shared connection would hang afterwards
        subprocess.run(["lxc-stop", "--kill", "--name", name], check=True)
        try:
            yield
        finally:
            silent = subprocess.DEVNULL
            subprocess.run(["lxc-start", "--name", name], stdout=silent, stderr=silent, check=True)
            active = ["lxc-attach", "--name", name, "--", "systemctl", "is-active", "--quiet", "ssh"]
            eventually(
                lambda: subprocess.run(active, input="", capture_output=True).returncode == 0, f"{host} boots"
            )

    def versions(self) -> set[str]:
        """Return the software versions that the nodes report."""
        return {str(row["software"]) for row in self.info()["nodes"]}

    def lives(self, *but: str) -> dict[str, str]:
        """Return the service's process id and restart count by host, without `but`; restarts change them."""
        return {
            host: self.run(host, "systemctl show --value -p MainPID,NRestarts javacluster")
            for host in self.all
            if host not in but
        }

    # --- HTTP ---------------------------------------------------------------------------------------

    def request(
        self,
        host: str,
        port: int,
        method: str,
        path: str,
        body: bytes | None = None,
        token: str = "",
        kind: str = "text/x-java-source",
    ) -> Answer:
        """One request on a connection of its own; `kind` is the type of its body."""
        connection = http.client.HTTPConnection(self.address(host), port, timeout=ANSWER_S)
        try:
            headers = {"Content-Type": kind} if body is not None else {}
            if token:
                headers["Authorization"] = f"Bearer {token}"
            connection.request(method, path, body, headers)
            response = connection.getresponse()
            text = response.read().decode(errors="replace")
            return Answer(response.status, text, {k.lower(): v for k, v in response.getheaders()})
        finally:
            connection.close()

    def submit(self, source: str, token: str = "") -> Answer:
        """Submit a program through the first gateway."""
        gateway = self.group("gateways")[0]
        return self.request(gateway, 8888, "POST", "/compileandrun", source.encode(), token)

    def run_program(self, program: dict[str, Any]) -> dict[str, Any]:
        """Run a program through the first gateway's `/v1/run`, which must answer 200; return the answer."""
        body, gateway = json.dumps(program).encode(), self.group("gateways")[0]
        answer = self.request(gateway, 8888, "POST", "/v1/run", body, kind="application/json")
        assert answer.status == 200, answer.text
        decoded: dict[str, Any] = json.loads(answer.text)
        return decoded

    def info(self) -> dict[str, Any]:
        """`/cluster-info` of the first gateway."""
        answer = self.request(self.group("gateways")[0], 8888, "GET", "/cluster-info")
        decoded: dict[str, Any] = json.loads(answer.text)
        return decoded

    def status(self, host: str) -> str:
        """Return a node's status according to the gateway: ALIVE, FAILED, or GONE if it knows none there."""
        address = self.address(host)
        return next((str(row["status"]) for row in self.info()["nodes"] if row["host"] == address), "GONE")

    def node_id(self, host: str) -> int:
        """Return the id of a host's node, according to the gateway."""
        address = self.address(host)
        return next(int(row["id"]) for row in self.info()["nodes"] if row["host"] == address)

    def role(self, host: str) -> str:
        """Return a node's role according to the gateway; empty if it knows none there."""
        address = self.address(host)
        return next((str(row["role"]) for row in self.info()["nodes"] if row["host"] == address), "")

    def leader(self, *but: str) -> str:
        """Wait for a leader that is on none of the hosts `but`, and return its host."""

        def led() -> str | None:
            number = self.info()["leader"]
            rows = {row["id"]: row["host"] for row in self.info()["nodes"]}
            found = next((host for host in self.peers if self.address(host) == rows.get(number)), None)
            return found if found not in but else None

        return str(eventually(led, f"a leader other than {but or 'none'}"))

    def followers(self) -> list[str]:
        """The peers that do not lead."""
        leader = self.leader()
        return [host for host in self.peers if host != leader]

    def healthy(self) -> None:
        """Wait until a leader is known, every node is alive and ready to work, and the gateway serves."""

        def whole() -> bool:
            info = self.info()
            alive = [row for row in info["nodes"] if row["status"] == "ALIVE"]
            warm = all(row["slots"] for row in alive if row["role"] != "gateway")
            return bool(info["ready"]) and info["leader"] is not None and len(alive) == len(self.all) and warm

        eventually(whole, "every node alive under one leader", HEALTHY_S)

    @contextmanager
    def load(
        self, token: str = "", others: Sequence[Callable[[str], None]] = (), *, slow_clients: int = CLIENTS
    ) -> Iterator[Load]:
        """Send distinct programs in the background; at the end every answer must have been right.

        Each of `others` is a further client: it gets a new label for each request, and raises if that fails.
        """
        load, stop = Load(), threading.Event()

        def run_slow(tag: str) -> None:
            answer = self.submit(SLOW.format(LOAD_MS, tag), token)
            assert (answer.status, answer.text) == (200, f"slept {tag}"), answer

        def repeat(send: Callable[[str], None]) -> None:
            while not stop.is_set():
                load.sent += 1
                try:
                    send(f"load {threading.get_ident()} {time.monotonic_ns()}")
                except (AssertionError, ClusterError, OSError, http.client.HTTPException) as error:
                    load.wrong.append(f"{time.strftime('%X')} {error!r:.300}")
                stop.wait(PAUSE_S)

        senders = (*[run_slow] * slow_clients, *others)
        threads = [threading.Thread(target=repeat, args=(send,)) for send in senders]
        for thread in threads:
            thread.start()
        try:
            yield load
        finally:
            stop.set()
            for thread in threads:
                thread.join()
        print(f"load: {load.sent} sent, {len(load.wrong)} failed")
        assert not load.wrong, "\n".join(load.wrong[:20])
        assert load.sent > 2 * CLIENTS
