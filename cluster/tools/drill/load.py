"""A steady load of distinct programs from several clients, with a record of every attempt of each request.

A client does what the documentation tells clients to do: after 503 and 429 it waits as long as `Retry-After`
says, and when the connection to its gateway breaks it asks another gateway. The result of each attempt is
only recorded here; `audit` evaluates it.
"""

from __future__ import annotations

import threading
import time

import msgspec

from cluster.api.problem_codes import find_code
from cluster.api.schemas import Problem
from cluster.tools import http_client
from cluster.tools.http_client import OK, Address

REQUEST_TIMEOUT_S = 90.0
"""How long one attempt may take: longer than a gateway lets its clients wait (`work.deadline_s`)."""

RETRY_TIMEOUT_S = 60.0
"""A request that is refused again and again is given up this long after its first attempt."""

RETRY_AFTER_MAX_S = 5.0
RECONNECT_DELAY_S = 0.05
"""Pause between a connection that broke and the next attempt, at another gateway."""

SLOW_EVERY = 4
SLOW_MS = (400, 1200, 2500)
"""Every fourth program sleeps for one of these times, so that faults hit jobs that run."""

ZONE_EVERY = 3
_USE_ZONE = ' java.time.ZoneId.of("Europe/Berlin");'
"""Every third program needs the JDK's time zones, so that their loss would change its result."""

RETRYABLE = frozenset({429, 503})
JAVA_SOURCE = {"Content-Type": "text/x-java-source"}

_PROGRAM = """public class P{number} {{
  public String run() throws Exception {{
    long x = {number}; for (int i = 0; i < 1000; i++) x = (x * 31 + 7) % 1000003;
    Thread.sleep({sleep_ms});{zone}
    return {tag} + " " + x;
  }}
}}
"""


class Attempt(msgspec.Struct, frozen=True):
    """One HTTP exchange.

    Attributes:
        begin, end: monotonic seconds.
        status: 0 when the connection broke or could not be made.
        message: the response's first line, or the connection's error.
        retry_after: text of the `Retry-After` header.
        job: text of the `X-Job-Id` header.
        connected: whether the connection was made at all.
        outcome: hash of the whole outcome, where the response is a job that has ended.
        code: the `code` of the response's problem.
    """

    gateway: int
    begin: float
    end: float
    status: int
    message: str = ""
    retry_after: str = ""
    job: str = ""
    connected: bool = True
    outcome: str = ""
    code: str = ""


class Request(msgspec.Struct, frozen=True):
    """One client's request, and every attempt of it; the last one is final."""

    client: int
    number: int
    expected: str
    attempts: tuple[Attempt, ...]

    @property
    def begin(self) -> float:
        """When the request was first sent."""
        return self.attempts[0].begin

    @property
    def end(self) -> float:
        """When the last attempt ended."""
        return self.attempts[-1].end

    @property
    def is_correct(self) -> bool:
        """Whether the client got what the program returns."""
        last = self.attempts[-1]
        return last.status == OK and last.message == self.expected


def program(seed: int, number: int, stdin: str = "") -> tuple[str, str]:
    """Return the source of a program that no other number has, and the text that it returns.

    With `stdin`, the program reads its standard input, and returns that text only if it gets this input.
    """
    x = number
    for _ in range(1000):
        x = (x * 31 + 7) % 1000003
    tag = f"s{seed}-{number}"
    sleep = SLOW_MS[number // SLOW_EVERY % len(SLOW_MS)] if number % SLOW_EVERY == 0 else 0
    expression = f'"{tag}" + new String(System.in.readAllBytes())' if stdin else f'"{tag}"'
    zone = _USE_ZONE if number % ZONE_EVERY == 0 else ""
    return _PROGRAM.format(number=number, tag=expression, sleep_ms=sleep, zone=zone), f"{tag}{stdin} {x}"


class Load:
    """Clients, each a thread that sends a program, waits for its response, and pauses until its next turn.

    Attributes:
        done: every finished request, in the order in which they ended.
    """

    def __init__(self, gateways: dict[int, Address], clients: int, rate: float, seed: int) -> None:
        """Prepare to send.

        Args:
            gateways: host and HTTP port of each gateway, by node.
            clients: how many send concurrently.
            rate: requests per second of all clients together, as long as responses come in time.
            seed: makes the programs of one drill unlike those of another.
        """
        self.done: list[Request] = []
        self._gateways = sorted(gateways.items())
        self._period = clients / rate
        self._seed = seed
        self._next = 0
        self._lock = threading.Lock()
        self._stopping = threading.Event()
        self._threads = [
            threading.Thread(target=self._client, args=(number,), daemon=True) for number in range(clients)
        ]

    def start(self) -> None:
        """Begin to send."""
        for thread in self._threads:
            thread.start()

    def stop(self) -> bool:
        """Stop sending and wait for pending responses; return whether every client finished."""
        self._stopping.set()
        deadline = time.monotonic() + REQUEST_TIMEOUT_S + RETRY_TIMEOUT_S
        for thread in self._threads:
            thread.join(max(0.0, deadline - time.monotonic()))
        return not any(thread.is_alive() for thread in self._threads)

    @property
    def sent(self) -> int:
        """Requests begun."""
        return self._next

    def _client(self, client: int) -> None:
        turn = time.monotonic() + self._period * client / len(self._threads)
        while not self._stopping.wait(max(0.0, turn - time.monotonic())):
            turn = max(turn + self._period, time.monotonic())
            with self._lock:
                self._next += 1
                number = self._next
            request = self._request(client, number)
            with self._lock:
                self.done.append(request)

    def _request(self, client: int, number: int) -> Request:
        """Retry until there is a response, or `RETRY_TIMEOUT_S` has passed."""
        source, expected = program(self._seed, number)
        at = client
        attempts: list[Attempt] = []
        while True:
            gateway, address = self._gateways[at % len(self._gateways)]
            attempt, _body = exchange(gateway, address, "POST", "/compileandrun", source, JAVA_SOURCE)
            attempts.append(attempt)
            again = attempt.status == 0 or attempt.status in RETRYABLE
            if not again or attempt.end - attempts[0].begin > RETRY_TIMEOUT_S:
                return Request(client, number, expected, tuple(attempts))
            if attempt.status == 0:
                at += 1
                time.sleep(RECONNECT_DELAY_S)
            else:
                if len(attempts) > 1:  # another gateway may have capacity
                    at += 1
                time.sleep(backoff_after(attempt))


def exchange(
    gateway: int, address: Address, method: str, path: str, body: str, headers: dict[str, str]
) -> tuple[Attempt, str]:
    """Send one request on a new connection; return the attempt and the response body."""
    begin = time.monotonic()
    response = http_client.request(address, method, path, body, headers, REQUEST_TIMEOUT_S)
    end = time.monotonic()
    message = response.text.partition("\n")[0]
    retry_after, job = (response.headers.get(name, "") for name in ("Retry-After", "X-Job-Id"))
    code = _read_code(message) if response.status in RETRYABLE else ""
    attempt = Attempt(
        gateway, begin, end, response.status, message, retry_after, job, response.connected, code=code
    )
    return attempt, response.text


def _read_code(text: str) -> str:
    try:
        problem = msgspec.json.decode(text, type=Problem)
    except msgspec.DecodeError:
        return ""
    return find_code(problem.code, problem.detail)


def backoff_after(refused: Attempt) -> float:
    """Return the seconds that a client waits after a refusal."""
    return min(RETRY_AFTER_MAX_S, float(refused.retry_after) if refused.retry_after.isdigit() else 1.0)
