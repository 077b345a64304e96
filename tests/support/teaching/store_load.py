"""Clients of stored jobs, and students who save drafts. None repeats a request, so each failure shows."""

import asyncio
import json
import random
import re
import time
import uuid
from contextlib import closing

from cluster.client.owner import find_owner_token
from tests.support.teaching.exercise_world import describe_publication

TIMEOUT_S = 90
DRAFT = "/v1/student/draft"
SOURCE = "class A { public static void main(String[] a) { System.out.print(42); } }"


class Client:
    """One HTTP connection, cheap enough for a thousand to share the machine with a gateway."""

    def __init__(self, address, credential=""):
        self.seconds = []
        self._address = address
        self._authorization = f"Authorization: Bearer {credential}\r\n" if credential else ""
        self._reader = self._writer = None

    async def call(self, path, body=None):
        """Return the JSON of a response, which must be a success."""
        began = time.monotonic()
        data = b"" if body is None else json.dumps(body).encode()
        host, port = self._address
        head = (
            f"{'POST' if data else 'GET'} {path} HTTP/1.1\r\nHost: {host}:{port}\r\n{self._authorization}"
            f"Content-Type: application/json\r\nContent-Length: {len(data)}\r\n\r\n"
        )
        async with asyncio.timeout(TIMEOUT_S):
            if self._reader is None or self._reader.at_eof():
                self.close()
                self._reader, self._writer = await asyncio.open_connection(host, port)
            self._writer.write(head.encode() + data)
            headers = await self._reader.readuntil(b"\r\n\r\n")
            content = await self._read_body(headers)
        assert headers.startswith(b"HTTP/1.1 2"), (path, headers[:12], content)
        self.seconds.append(time.monotonic() - began)
        return json.loads(content)

    async def _read_body(self, headers):
        if length := re.search(rb"(?i)\r\ncontent-length: (\d+)", headers):
            return await self._reader.readexactly(int(length[1]))
        chunks = []
        while size := int(await self._reader.readline(), 16):
            chunks.append(await self._reader.readexactly(size))
            await self._reader.readline()
        await self._reader.readline()
        return b"".join(chunks)

    def close(self):
        if self._writer is not None:
            self._writer.close()


async def call(address, path, body=None, credential=""):
    with closing(Client(address, credential)) as client:
        return await client.call(path, body)


async def run_stored_job(submitter, waiter, source=SOURCE, **fields):
    """Submit a job, wait for its result, and return its id."""
    document = await submitter.call("/v1/jobs", {"source": source, **fields})
    job = document["job"]
    while (document := await waiter.call(f"/v1/jobs/{job}?wait=30"))["status"] == "pending":
        pass
    assert document["result"]["verdict"] == "ok", document
    return job


def find_token(address):
    """Return the owner's token of a gateway on this host."""
    return find_owner_token("http://{}:{}".format(*address))


async def open_exam(address, students, token=""):
    """Publish an exercise; return its id, and the credentials of its students."""
    token = token or find_token(address)
    publication = describe_publication(f"exam-{uuid.uuid4().hex[:8]}")
    exercise = await call(address, "/v1/exercises", publication, token)
    people = [{"id": f"s{number}"} for number in range(students)]
    listed = await call(address, f"/v1/exercises/{exercise['id']}/students", {"students": people}, token)
    return exercise["id"], [student["credential"] for student in listed["students"]]


class Student:
    """Saves as the page does while its student types: by default every 5 s on average."""

    def __init__(self, address, credential, period_s=5.0):
        self.client = Client(address, credential)
        self.drafts = 0
        self.attempts = 0
        self._period_s = period_s

    async def type_until(self, is_over):
        """Each draft replaces only the last acknowledged one: if that was lost, the gateway responds 409."""
        await asyncio.sleep(random.uniform(0, self._period_s))
        await self.client.call(DRAFT)
        while not is_over():
            revision = f"r{self.drafts + 1}"
            draft = {"revision": revision, "files": {"Main.java": f"// {uuid.uuid4().hex}\n" * 60}}
            await self.client.call(DRAFT, {"draft": draft, "replaces": [f"r{self.drafts}"]})
            self.drafts += 1
            if random.random() < 1 / 12:
                await self.client.call("/v1/student")
            await asyncio.sleep(random.uniform(0.3, 1.7) * self._period_s)

    async def submit_until(self, is_over):
        """The submissions have no idempotency key, so one that the gateway repeats counts twice."""
        while not is_over():
            attempt = await self.client.call(
                "/v1/student/attempts", {"files": {"Main.java": "class Main { }"}}
            )
            self.attempts += 1
            assert attempt["number"] == self.attempts
            while attempt["status"] == "pending" and not is_over():
                attempt = await self.client.call(f"/v1/student/attempts/{self.attempts}?wait=2")
            await asyncio.sleep(max(self._period_s, 2))

    async def verify(self):
        assert len((await self.client.call("/v1/student"))["attempts"]) == self.attempts
        if self.drafts:
            assert (await self.client.call(DRAFT))["draft"]["revision"] == f"r{self.drafts}"


async def survive(addresses, fault, *, students, job_clients, period_s, label, token=""):
    """Call `fault` in a thread under load, and check all that was acknowledged; return the jobs' ids.

    `fault` gets a function that waits until each client has had a further request acknowledged.
    """
    _exercise, credentials = await open_exam(addresses[0], students + len(addresses), token)
    everyone = [
        Student(addresses[number % len(addresses)], credential, period_s)
        for number, credential in enumerate(credentials)
    ]
    clients = [Client(addresses[number % len(addresses)]) for number in range(2 * job_clients)]
    all_clients = [*clients, *(student.client for student in everyone)]
    over = asyncio.Event()
    jobs = []

    async def send_jobs(submitter, waiter):
        while not over.is_set():
            jobs.append(await run_stored_job(submitter, waiter, label=label))
            await asyncio.sleep(period_s / 10)

    def wait_for_progress():
        deadline = time.monotonic() + 2 * TIMEOUT_S
        for client, count in [(client, len(client.seconds)) for client in all_clients]:
            while len(client.seconds) <= count + 1 and not over.is_set():
                assert time.monotonic() < deadline, "a client makes no progress"
                time.sleep(0.05)

    try:
        async with asyncio.TaskGroup() as tasks:
            for student in everyone[:students]:
                tasks.create_task(student.type_until(over.is_set))
            for student in everyone[students:]:
                tasks.create_task(student.submit_until(over.is_set))
            for pair in zip(clients[::2], clients[1::2], strict=True):
                random_order = random.sample(pair, 2)
                tasks.create_task(send_jobs(*random_order))
            await asyncio.to_thread(wait_for_progress)
            await asyncio.to_thread(fault, wait_for_progress)
            over.set()
        await asyncio.gather(*(student.verify() for student in everyone))
    finally:
        over.set()
        for client in all_clients:
            client.close()
    slowest_s = max(max(client.seconds) for client in all_clients)
    drafts = sum(student.drafts for student in everyone)
    attempts = sum(student.attempts for student in everyone)
    print(
        f"{len(jobs)} jobs, {drafts} drafts, {attempts} attempts; the slowest request took {slowest_s:.1f} s"
    )
    return jobs
