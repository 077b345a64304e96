"""Hosts, an inventory and a controller with the settings of a careful institution."""

from __future__ import annotations

import http.client
import json
import os
import shutil
import subprocess
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from tests.hosts.fleet import PLAYBOOK_S, ROOT, Fleet
from tests.hosts.operations import INSTALL, javacluster

CONTROLLER = "10.0.3.1"
CLIENT = "lms.campus.test"
PROXY_PORT = 3128
PASSWORD = "the password for sudo"
POLL_S = 0.25
HARDEN = f"""
useradd --create-home --shell /bin/bash --groups sudo admin
echo 'admin:{PASSWORD}' | chpasswd
cp -r /home/vagrant/.ssh /home/admin && chown -R admin: /home/admin/.ssh
echo 'umask 077' >/home/admin/.bashrc
echo 'Defaults:admin umask=0077' >/etc/sudoers.d/admin
echo 'Acquire::http::Proxy "DIRECT";' >/etc/apt/apt.conf.d/direct
echo "127.0.1.1 $0" >>/etc/hosts
echo '{CONTROLLER} {CLIENT}' >>/etc/hosts
apt-get -q update
{INSTALL} ufw
ufw default deny incoming
ufw allow 22/tcp
ufw --force enable
"""
ADMIT = """
ufw allow proto udp to any port 8000,8010
ufw allow proto tcp to any port 8012,8013,8888
"""


class Campus:
    """Vagrant's machines as a gateway, a peer and workers. The inventories are copies of the example.

    Attributes:
        names: the name of each machine in the inventories. Only the controller's own `/etc/hosts` has them.
        token: the token of the playbooks and of clients.
    """

    def __init__(self, fleet: Fleet, directory: Path) -> None:
        self.fleet = fleet
        self.directory = directory
        self.gateway, self.peer, *self.workers = fleet.all
        titles = ["gateway", "peer", *(f"worker-{number}" for number, _ in enumerate(self.workers, 1))]
        self.names = {host: f"{title}.campus.test" for host, title in zip(fleet.all, titles, strict=True)}
        entries = [f"{fleet.address(host)} {name}\n" for host, name in self.names.items()]
        (directory / "hosts").write_text("".join(["127.0.0.1 localhost\n", *entries]))
        (directory / "password").write_text(PASSWORD)
        self.token = javacluster("keys", "token", "verify", "--file", directory / "tokens.yml").split()[0]

    def run_script(self, script: str, *hosts: str) -> None:
        """Run a script as root on these machines at once, or on all. Its `$0` is the machine's name."""

        def run(host: str) -> None:
            done = self.fleet.on(host).run("sh -ec %s %s", script, self.names[host])
            assert done.rc == 0, f"{host}: {done.stdout[-2000:]}{done.stderr}"

        with ThreadPoolExecutor() as threads:
            list(threads.map(run, hosts or self.fleet.all))

    def write_inventory(self, hosts: list[str], *, is_plain: bool = False) -> Path:
        """Write one that has only the manual's groups. A plain one has what release 0.9.0 needs."""
        path = self.directory / ("plain" if is_plain else "hardened")
        shutil.copytree(ROOT / "tests/hosts/explicit_group_vars", path / "group_vars", dirs_exist_ok=True)
        groups = {"gateways": {"hosts": {}}, "peers": {"hosts": {}}, "workers": {"hosts": {}}}
        for number, host in enumerate(hosts):
            group = {self.gateway: "gateways", self.peer: "peers"}.get(host, "workers")
            address = {"ansible_host": self.fleet.address(host)} if is_plain else {}
            groups[group]["hosts"][self.names[host]] = {"javacluster_id": number, **address}
        login = ("ansible_ssh_private_key_file", "ansible_ssh_common_args")
        files = {
            "hosts.yml": {"cluster": {"children": groups}},
            "group_vars/all/ansible.yml": {name: self.fleet.variable(self.gateway, name) for name in login}
            | (
                {"ansible_user": "vagrant"} if is_plain else {"ansible_user": "admin", "ansible_become": True}
            ),
            "group_vars/all/firewall.yml": {"firewall_http_allowed": [CLIENT]},
            "group_vars/gateways/firewall.yml": {},
            "group_vars/all/vault.yml": {
                "vault_pki_passphrase": "a passphrase",
                "vault_javacluster_token": self.token,
                "vault_javacluster_jobs_database": "",
                "vault_javacluster_callback_key": "",
            },
            "group_vars/all/test.yml": {
                "pki_controller_directory": str(self.directory / "secrets"),
                # The only peer has no leader for its last results, and waits for one until its drain ends.
                "javacluster_settings": {"java": {"compiler_warmup_rounds": 1}, "work": {"drain_s": 3}},
                "javacluster_https": "none",
                "java_library_packages": ["libgoogle-gson-java"],
            },
        }
        for name, content in files.items():
            (path / name).write_text(json.dumps(content))
        shutil.copy(self.directory / "tokens.yml", path)
        return path

    def play(self, inventory: Path, name: str, *options: str, fails: bool = False) -> str:
        """Run a playbook with the umask 077, and with the names in a mount namespace; return its output."""
        namespace = ["unshare", "--mount", "sh", "-ec", 'mount --bind "$0" /etc/hosts; exec "$@"']
        command = [ROOT / ".venv/bin/ansible-playbook", "-i", inventory, f"playbooks/{name}.yml", *options]
        done = subprocess.run(
            [
                *namespace,
                self.directory / "hosts",
                *command,
                f"--become-password-file={self.directory}/password",
            ],
            cwd=ROOT,
            env=os.environ | {"ANSIBLE_NOCOLOR": "1"},
            umask=0o077,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=PLAYBOOK_S,
        )
        print(f"$ ansible-playbook {name}.yml {' '.join(options)}\n{done.stdout}")
        assert (done.returncode != 0) == fails
        return done.stdout

    @contextmanager
    def refusing_proxy(self) -> Iterator[None]:
        """Give all machines a proxy, which no request may reach."""
        requests = []

        class Handler(BaseHTTPRequestHandler):
            def parse_request(self) -> bool:
                super().parse_request()
                requests.append(self.requestline)
                self.send_error(403)
                return False

        with ThreadingHTTPServer((CONTROLLER, PROXY_PORT), Handler) as server:
            threading.Thread(target=server.serve_forever, daemon=True).start()
            self.run_script(f"echo http_proxy=http://{CONTROLLER}:{PROXY_PORT} >/etc/environment")
            try:
                yield
            finally:
                self.run_script(": >/etc/environment")
                server.shutdown()
        assert requests == []

    def _is_ready(self, host: str) -> bool:
        port = 8888 if host == self.gateway else 8013
        with closing(http.client.HTTPConnection(self.fleet.address(host), port, timeout=60)) as connection:
            connection.request("GET", "/readyz")
            return connection.getresponse().status == 200

    def _find_outage(self, host: str, stop: threading.Event) -> tuple[float, float]:
        """Return the longest time between two ready responses; if any had a closed port, only these count."""
        gaps = []
        ready_at = time.monotonic()
        was_closed = False
        while not stop.wait(POLL_S):
            try:
                if self._is_ready(host):
                    now = time.monotonic()
                    gaps.append((was_closed, now - ready_at, (ready_at, now)))
                    ready_at, was_closed = now, False
            except (OSError, http.client.HTTPException):
                was_closed = True
        return max(gaps)[2]

    @contextmanager
    def watch_outages(self, title: str) -> Iterator[dict[str, tuple[float, float]]]:
        """Yield a mapping that has, afterwards, the beginning and the end of each node's restart."""
        outages = {}
        stop = threading.Event()
        with ThreadPoolExecutor(len(self.names)) as threads:
            watches = {host: threads.submit(self._find_outage, host, stop) for host in self.names}
            try:
                yield outages
            finally:
                stop.set()
        outages.update((host, watch.result()) for host, watch in watches.items())
        for host, (began, ended) in outages.items():
            print(f"DOWNTIME: {ended - began:.1f} s: {self.names[host]}, {title}")
