"""Measures how long `/livez` waits during each case: `python -m tests.stalls`.

It starts a cluster with one peer. Another process requests `/livez` again and again, and reads the CPU clock
of the gateway's process before and after each request. That clock counts all threads, and no other process.
"""

import argparse
import contextlib
import hashlib
import http.client
import json
import multiprocessing
import os
import re
import socket
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import psutil
import websocket

from tests.stalls.cases import CASES

TOKEN = "stalls-0123456789abcdef"
HEADERS = {
    "Authorization": f"Bearer {TOKEN}",
    "Accept": "application/json, text/event-stream;q=0.5",
    "Cache-Control": "no-cache",
}
PAUSE_S = 0.005
TIMEOUT_S = 180


def read_cpu_s(pid):
    return time.clock_gettime((~pid << 3) | 2)  # the id that `clock_getcpuclockid` returns on Linux


def probe(port, pid, longest):
    with socket.create_connection(("127.0.0.1", port)) as connection:
        while True:
            began = read_cpu_s(pid)
            connection.sendall(b"GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n")
            while not (data := connection.recv(4096)).endswith(b"alive\n"):
                assert data, "the gateway closed the connection"
            longest.value = max(longest.value, read_cpu_s(pid) - began)
            time.sleep(PAUSE_S)


class Client:
    """See `cases`."""

    scale = 1

    def __init__(self, port, pid):
        self.port, self.pid = port, pid
        self.longest = multiprocessing.Value("d", 0.0, lock=False)
        self.began = 0.0

    def send(self, method, path, body=None, content_type="application/json", *, chunked=False, token=""):
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=TIMEOUT_S)
        with contextlib.closing(connection):
            framing = {"Transfer-Encoding": "chunked"} if chunked else {}
            framing |= {"Authorization": f"Bearer {token}"} if token else {}
            connection.request(method, path, body, HEADERS | framing | {"Content-Type": content_type})
            response = connection.getresponse()
            return response.status, response.read()

    def talk(self, path, message):
        url = f"ws://127.0.0.1:{self.port}{path}"
        # A student's credential is in the message, and a tenant's token in the header would be refused.
        headers = {} if path.startswith("/v1/student/") else HEADERS
        connection = websocket.create_connection(url, TIMEOUT_S, header=headers, suppress_origin=True)
        with contextlib.closing(connection):
            connection.send(message)
            while connection.recv():
                pass
        return 101

    def restart_measurement(self):
        time.sleep(0.2)
        self.longest.value, self.began = 0.0, read_cpu_s(self.pid)

    def measure(self, case):
        """Return the status, the longest wait of `/livez`, and the gateway's CPU time."""
        while self.send("GET", "/readyz")[0] != 200:  # a long stall costs the gateway its leader
            time.sleep(0.2)
        self.restart_measurement()
        status = case.run(self)
        time.sleep(0.2)
        return status, self.longest.value, read_cpu_s(self.pid) - self.began


@contextlib.contextmanager
def start_cluster(options):
    """Yield the process id of a new cluster's gateway."""
    with tempfile.TemporaryDirectory() as name:
        directory = options.directory or Path(name)
        directory.mkdir(parents=True, exist_ok=True)
        token = {"name": "stalls", "sha256": hashlib.sha256(TOKEN.encode()).hexdigest()}
        tokens = directory / "tokens.yml"
        tokens.write_text(json.dumps({"tokens": [token | {"rate": 100_000, "burst": 100_000}]}))
        tokens.chmod(0o600)
        settings = (
            "gateway.lti.url=https://tool.test",
            f"gateway.tokens_file={tokens}",
            "gateway.allow_anonymous=true",
            "gateway.mcp=true",
            "work.pings_missed_max=100",  # so that one long stall does not spoil the next cases
            "gateway.compat.interfaces=[jobe, piston, judge0, sandboxfusion]",
        )

        environment = os.environ | {"PYTHONPATH": str(options.checkout.resolve())}

        def run(command, *arguments):
            words = [sys.executable, "-m", "cluster.cli", command, f"--directory={directory / 'cluster'}"]
            subprocess.run(
                [*words, *arguments],
                cwd=options.checkout,
                env=environment,
                check=True,
                stdout=subprocess.DEVNULL,
            )

        try:
            ports = f"--base-port={options.base_port}", f"--http-port={options.http_port}"
            run("up", "--peers=1", *ports, *(f"--set={setting}" for setting in settings))
            listeners = (one for one in psutil.net_connections() if one.status == psutil.CONN_LISTEN)
            yield next(one.pid for one in listeners if one.laddr.port == options.http_port)
        finally:
            run("down")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("pattern", nargs="?", default="", help="selects cases by route and name")
    parser.add_argument("--checkout", type=Path, default=Path.cwd(), help="the source tree to measure")
    parser.add_argument("--directory", type=Path, help="keeps the cluster's files and logs")
    parser.add_argument("--repeat", type=int, default=3, help="runs of each case; the lowest wait counts")
    parser.add_argument("--base-port", type=int, default=18000)
    parser.add_argument("--http-port", type=int, default=18888)
    options = parser.parse_args()
    with start_cluster(options) as pid:
        client = Client(options.http_port, pid)
        prober = multiprocessing.Process(target=probe, args=(client.port, pid, client.longest), daemon=True)
        prober.start()
        print("| route | request | status | wait ms | CPU ms |\n| --- | --- | ---: | ---: | ---: |")
        for case in CASES:
            if re.search(options.pattern, f"{case.route} {case.name}"):
                runs = [client.measure(case) for _ in range(options.repeat)]
                status, wait_s, cpu_s = min(runs, key=lambda run: run[1])
                assert prober.is_alive()
                row = f"`{case.route}`", case.name, status, round(wait_s * 1000), round(cpu_s * 1000)
                print("|", " | ".join(map(str, row)), "|", flush=True)
        prober.terminate()


if __name__ == "__main__":
    main()
