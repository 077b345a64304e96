"""Clients that send programs, stored jobs, attempts and drafts to the virtual address during a fault.

Each client repeats a request until it is acknowledged, as the manual tells it to. Afterwards, `verify` finds
everything that was acknowledged.
"""

from __future__ import annotations

import http.client
import json
import subprocess
import threading
import time
import uuid
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from http import HTTPStatus
from typing import Any

import attrs

from cluster.client import Client
from tests.hosts.fleet import HELLO, eventually, read_owner_token

PORT = 8888
REQUEST_S = 10.0
"""After this time a client reconnects: a host without power does not close its connections."""
RETRY_S = 0.5
GIVE_UP_S = 180.0
POINTS = 10
SOLUTION = (
    "public class Twice {{ public static void main(String[] a) {{"
    " System.out.println({} * new java.util.Scanner(System.in).nextInt()); }} }} // {}\n"
)
PRINTER = 'public class Printer {{ public static void main(String[] a) {{ System.out.print("{}"); }} }}'


@attrs.frozen
class Address:
    """The gateways' virtual address, and the seconds for which a client repeats a request."""

    host: str
    give_up_s: float = GIVE_UP_S

    def connect_as_owner(self) -> Client:
        """Return a teacher's client."""
        return Client(f"http://{self.host}:{PORT}", token=read_owner_token())

    def send(self, path: str, body: object = None, *, credential: str = "", key: str = "") -> Any:
        """Return the JSON of the first response that is no 429 or 503; it must be a success."""
        headers = {"Content-Type": "application/json"}
        if credential:
            headers["Authorization"] = f"Bearer {credential}"
        if key:
            headers["Idempotency-Key"] = key
        deadline = time.monotonic() + self.give_up_s
        failures = []
        while True:
            connection = http.client.HTTPConnection(self.host, PORT, timeout=REQUEST_S)
            try:
                if body is None:
                    connection.request("GET", path, headers=headers)
                else:
                    connection.request("POST", path, json.dumps(body), headers)
                response = connection.getresponse()
                text = response.read().decode()
                if response.status not in {HTTPStatus.TOO_MANY_REQUESTS, HTTPStatus.SERVICE_UNAVAILABLE}:
                    assert response.status < HTTPStatus.MULTIPLE_CHOICES, f"{path}: {response.status} {text}"
                    return json.loads(text)
            except (OSError, http.client.HTTPException) as error:
                text = repr(error)
            finally:
                connection.close()
            failures.append(f"{time.strftime('%X')} {text}")
            assert time.monotonic() < deadline, "\n".join([path, *failures])
            time.sleep(RETRY_S)

    def wait(self, path: str, credential: str = "") -> Any:
        """Return a job or an attempt once it is not pending."""

        def find_ended() -> Any:
            found = self.send(f"{path}?wait=5", credential=credential)
            return found["status"] != "pending" and found

        return eventually(find_ended, f"{path} ends", self.give_up_s)

    def curl(self) -> bool:
        """Whether a new curl gets a program's result within a second; the gateways have it cached."""
        command = ["curl", "--silent", "--fail", "--noproxy", "*", "--max-time", "1"]
        command += ["--header", "Content-Type: text/x-java-source", "--data-binary", HELLO.format("curl")]
        done = subprocess.run([*command, f"http://{self.host}:{PORT}/compileandrun"], capture_output=True)
        return done.stdout == b"Hello world! curl"

    def run_stored_job(self) -> None:
        key = uuid.uuid4().hex
        job = self.send("/v1/jobs", {"source": PRINTER.format(key)}, key=key)["job"]
        assert self.wait(f"/v1/jobs/{job}")["result"]["runs"][0]["stdout"] == key


@attrs.define
class Traffic:
    """The work that the gateways have acknowledged to one student, and to a client of jobs."""

    address: Address
    credential: str
    label: str = attrs.Factory(lambda: uuid.uuid4().hex)
    programs: int = 0
    jobs: dict[str, str] = attrs.Factory(dict)
    """The output of each job, by its id."""
    attempts: list[tuple[str, float]] = attrs.Factory(list)
    """The source and the reported points of each attempt."""
    drafts: int = 0

    def send_program(self) -> None:
        text = f"{self.label} program {self.programs}"
        assert self.address.send("/v1/run", {"source": PRINTER.format(text)})["runs"][0]["stdout"] == text
        self.programs += 1

    def send_job(self) -> None:
        text = f"{self.label}-{len(self.jobs)}"
        response = self.address.send(
            "/v1/jobs", {"source": PRINTER.format(text), "label": self.label}, key=text
        )
        self.jobs[response["job"]] = text

    def send_attempt(self) -> None:
        """Right and wrong solutions alternate, so that each attempt changes the grade."""
        number = len(self.attempts) + 1
        is_right = number % 2 == 1
        source = SOLUTION.format(2 if is_right else 3, f"{self.label} {number}")
        body = {"files": {"Twice.java": source}}
        key = f"{self.label}-{number}"
        attempt = self.address.send("/v1/student/attempts", body, credential=self.credential, key=key)
        assert attempt["number"] == number
        points = self.address.wait(f"/v1/student/attempts/{number}", self.credential)["points"]
        assert points == (POINTS if is_right else 0)
        self.attempts.append((source, points))

    def send_draft(self) -> None:
        """Each draft replaces only the last acknowledged one: if that was lost, the gateway responds 409."""
        draft = {"revision": f"r{self.drafts + 1}", "files": {"Twice.java": f"// {self.drafts + 1}"}}
        body = {"draft": draft, "replaces": [f"r{self.drafts}"]}
        self.address.send("/v1/student/draft", body, credential=self.credential)
        self.drafts += 1

    def count(self) -> list[int]:
        return [self.programs, len(self.jobs), len(self.attempts), self.drafts]

    def wait_for_progress(self) -> None:
        """Wait until each client has had a further request acknowledged."""
        before = self.count()
        eventually(lambda: all(map(int.__gt__, self.count(), before)), "each client progresses", GIVE_UP_S)

    def verify(self) -> None:
        for job, text in self.jobs.items():
            assert self.address.wait(f"/v1/jobs/{job}")["result"]["runs"][0]["stdout"] == text

        view = self.address.send("/v1/student", credential=self.credential)
        assert len(view["attempts"]) == len(self.attempts)
        assert view["grade"]["points"] == self.attempts[-1][1]
        for number, (source, points) in enumerate(self.attempts, 1):
            attempt = self.address.send(f"/v1/student/attempts/{number}", credential=self.credential)
            assert attempt["submission"]["files"] == {"Twice.java": source}
            assert attempt["points"] == points

        stored = self.address.send("/v1/student/draft", credential=self.credential)["draft"]
        assert stored["files"] == {"Twice.java": f"// {self.drafts}"}


@contextmanager
def sending(address: Address, credential: str, slowdown: float = 1) -> Iterator[Traffic]:
    """Run the clients around a `with` block, and then verify what they had acknowledged."""
    traffic = Traffic(address, credential)
    stop = threading.Event()

    def repeat(send: Callable[[], None], pause_s: float) -> None:
        while not stop.is_set():
            send()
            stop.wait(pause_s * slowdown)

    # All hosts share one machine, so most writes are drafts, which need no JVM.
    pauses = {traffic.send_program: 4, traffic.send_job: 3, traffic.send_attempt: 3, traffic.send_draft: 0.5}
    with ThreadPoolExecutor(len(pauses)) as threads:
        clients = [threads.submit(repeat, send, pause_s) for send, pause_s in pauses.items()]
        try:
            traffic.wait_for_progress()
            yield traffic
            traffic.wait_for_progress()
        finally:
            stop.set()
            for client in clients:
                client.result()
    traffic.verify()
    print("acknowledged and verified: {} programs, {} jobs, {} attempts, {} drafts".format(*traffic.count()))
