"""Clients that send jobs to `/v1/jobs` and come back for the results, with a record of the responses.

They send several jobs in one go, so that some wait for their turn. Most jobs have an `Idempotency-Key`: if
the connection breaks, the client retries the request, and some are sent twice although they were accepted.
Jobs without a key are sent once. Most jobs read their input from an upload of their own, which no worker has
cached. `jobs_audit` evaluates the record.
"""

from __future__ import annotations

import hashlib
import secrets
import threading
import time
from collections import Counter
from typing import Any

import msgspec

from cluster.errors import Unavailable
from cluster.tools.drill.load import (
    RETRY_TIMEOUT_S,
    RETRYABLE,
    Attempt,
    backoff_after,
    exchange,
    program,
)
from cluster.tools.http_client import OK, read_metric
from cluster.tools.load_driver import Clients

CLIENTS = 4
BURST = 6
"""Jobs that a client sends before it asks for the first result."""

WITHOUT_KEY = 5
"""One job in this many has no key."""

WITHOUT_UPLOAD = 7
"""One job in this many has no upload."""

SENT_TWICE = 3
"""One job in this many is sent again after it was accepted, if it has a key."""

FIRST = 1_000_000
"""The number of the first program: those of `load.Load` have lower ones."""

WAIT_S = 10
"""How long a client lets a gateway wait for a job's end in one request."""

RECONNECT_DELAY_S = 1.0
"""Pause between a connection that broke and the next one."""

RESULT_TIMEOUT_S = 300.0
"""How long after its acceptance a job may end at the latest; one that has not ended then is lost."""

VERIFIED_MAX = 2000
"""Most jobs whose results are read once more at the end of a drill."""

CREATED = 201
ACCEPTED = 202


class SentJob(msgspec.Struct, frozen=True):
    """A job, and the responses that its client got.

    Attributes:
        key: the `Idempotency-Key`, or empty.
        sends: every request that sent the job, and each failed attempt to upload its input.
        polls: every request for the result, except while the job was pending.
        upload: the program's input, which is uploaded before the job is sent; or empty.
    """

    number: int
    expected: str
    key: str
    sends: tuple[Attempt, ...]
    polls: tuple[Attempt, ...] = ()
    upload: str = ""

    @property
    def accepted(self) -> Attempt | None:
        """The first response that accepted the job."""
        return next((sent for sent in self.sends if sent.status == ACCEPTED), None)


class _Outcome(msgspec.Struct):
    """A job's document without its age, which is another number each time."""

    status: str
    result: Any = None
    problem: Any = None


class JobLoad:
    """Clients that each send some jobs, collect their results, and pause until their next turn.

    Attributes:
        done: every job that its client is done with.
    """

    def __init__(self, gateways: dict[int, str], rate: float, seed: int, *, shared: bool = False) -> None:
        """Prepare to send.

        Args:
            rate: jobs per second of all clients together, as long as the results come in time.
            seed: makes the programs of one drill unlike those of another.
            shared: each gateway serves all jobs, not only those that it accepted.
        """
        self.done: list[SentJob] = []
        self._gateways = gateways
        self._nodes = sorted(gateways)
        self._shared = shared
        self._seed = seed
        self._name = secrets.token_hex(8)
        """Begins all keys: a database may still have the jobs of an earlier drill."""
        self._pending: Counter[int] = Counter()
        self._accepted_count: Counter[int] = Counter()
        self._lock = threading.Lock()
        self._accepted = threading.Condition(self._lock)
        self.clients = Clients(CLIENTS if rate else 0, self._take_turn, CLIENTS * BURST / (rate or 1))

    def count_pending(self, gateway: int) -> int:
        """Return how many jobs that this gateway accepted have no response yet."""
        with self._lock:
            return self._pending[gateway]

    def wait_until_accepted(self, gateway: int, timeout_s: float) -> None:
        """Return when this gateway has just accepted a job: its client is about to send more."""
        with self._accepted:
            number = self._accepted_count[gateway]
            self._accepted.wait_for(lambda: self._accepted_count[gateway] > number, timeout_s)

    def stored(self) -> int:
        """Return how many jobs all gateways keep: each its own, or all the same ones.

        Raises:
            Unavailable: a gateway does not report.
        """
        numbers = []
        for node in self._nodes[:1] if self._shared else self._nodes:
            found = read_metric(self._gateways[node], "javacluster_stored_jobs")
            if not found:
                raise Unavailable(f"gateway {node} does not report how many jobs it keeps")
            numbers.append(int(sum(found)))
        return sum(numbers)

    def verify_results(self) -> None:
        """Read the results once more, now that all faults are over: they must be those that clients got."""
        step = 1 + len(self.done) // VERIFIED_MAX
        for at, job in list(enumerate(self.done))[::step]:
            if (accepted := job.accepted) is not None:
                self.done[at] = self._collect(job, accepted)

    def _take_turn(self, client: int, turn: int) -> None:
        for job in [self._send(client, (turn - 1) * BURST + at + 1) for at in range(BURST)]:
            accepted = job.accepted
            ended = job
            if accepted is not None:
                if job.key and job.number % SENT_TWICE == 0:
                    ended = self._send_until_accepted(job, self._next_gateway(accepted.gateway))
                ended = self._collect(ended, accepted)
            with self._lock:
                self.done.append(ended)
                if accepted is not None:
                    self._pending[accepted.gateway] -= 1

    def _send(self, client: int, number: int) -> SentJob:
        upload = f" input {self._name}-{number}" if number % WITHOUT_UPLOAD else ""
        _source, expected = program(self._seed, FIRST + number, upload)
        key = f"{self._name}-{number}" if number % WITHOUT_KEY else ""
        gateway = self._nodes[(client + number) % len(self._nodes)]
        job = self._send_until_accepted(SentJob(number, expected, key, (), upload=upload), gateway)
        if (accepted := job.accepted) is not None:
            with self._accepted:
                self._pending[accepted.gateway] += 1
                self._accepted_count[accepted.gateway] += 1
                self._accepted.notify_all()
        return job

    def _send_until_accepted(self, job: SentJob, gateway: int) -> SentJob:
        """Send a job; without a key not again after the connection broke, as two jobs might run."""
        source, _expected = program(self._seed, FIRST + job.number, job.upload)
        sha256 = hashlib.sha256(job.upload.encode()).hexdigest()
        stdin = {"stdin": {"sha256": sha256}} if job.upload else {}
        body = msgspec.json.encode({"source": source, **stdin}).decode()
        uploaded = not job.upload or job.accepted is not None
        headers = {"Content-Type": "application/json"} | ({"Idempotency-Key": job.key} if job.key else {})
        begin = time.monotonic()
        attempts: list[Attempt] = []
        while True:
            address = self._gateways[gateway]
            if not uploaded:
                attempt, _text = exchange(gateway, address, "PUT", f"/v1/files/{sha256}", job.upload, {})
                uploaded = attempt.status in {OK, CREATED}
            if uploaded:
                attempt, _text = exchange(gateway, address, "POST", "/v1/jobs", body, headers)
            attempts.append(attempt)
            if attempt.status == 0 and (job.key or not attempt.connected or not uploaded):
                time.sleep(RECONNECT_DELAY_S)
                gateway = self._next_gateway(gateway)
            elif attempt.status in RETRYABLE:
                time.sleep(backoff_after(attempt))
            else:
                break
            if attempt.end - begin > RETRY_TIMEOUT_S:
                break
        return msgspec.structs.replace(job, sends=(*job.sends, *attempts))

    def _collect(self, job: SentJob, accepted: Attempt) -> SentJob:
        """Ask for a job's result until there is a response, or `RESULT_TIMEOUT_S` has passed."""
        gateway = accepted.gateway if job.number % 2 else self._next_gateway(accepted.gateway)
        begin = time.monotonic()
        polls: list[Attempt] = []
        while True:
            path = f"/v1/jobs/{accepted.job}?wait={WAIT_S}"
            attempt, text = exchange(gateway, self._gateways[gateway], "GET", path, "", {})
            late = attempt.end - begin > RESULT_TIMEOUT_S
            if attempt.status == OK:
                attempt = _read(attempt, text)
            if attempt.outcome or late or attempt.status not in {0, OK, *RETRYABLE}:
                polls.append(attempt)
                return msgspec.structs.replace(job, polls=(*job.polls, *polls))
            if attempt.status != OK:
                polls.append(attempt)
                time.sleep(RECONNECT_DELAY_S if attempt.status == 0 else backoff_after(attempt))
                gateway = self._next_gateway(gateway)

    def _next_gateway(self, gateway: int) -> int:
        """Return another gateway that serves this one's jobs, or the same one if the others don't."""
        if not self._shared:
            return gateway
        return self._nodes[(self._nodes.index(gateway) + 1) % len(self._nodes)]


def _read(attempt: Attempt, text: str) -> Attempt:
    """Return the poll with what a job's document says: the program's value, or whatever came in its place."""
    try:
        job = msgspec.json.decode(text, type=_Outcome)
        runs = job.result.get("runs") if job.result and job.result["verdict"] == "ok" else None
        value = runs[0].get("value") if runs else None
    except (msgspec.DecodeError, AttributeError, LookupError) as error:
        return msgspec.structs.replace(attempt, message=f"{error}: {text[:200]}", outcome="unreadable")
    if job.status == "pending":
        return msgspec.structs.replace(attempt, message=job.status)
    outcome = msgspec.json.encode(job)
    return msgspec.structs.replace(
        attempt, message=value or outcome.decode(), outcome=hashlib.sha256(outcome).hexdigest()
    )
