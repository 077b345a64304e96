"""A steady load of distinct programs from several clients, with a record of every attempt of each request.

A client does what the documentation tells clients to do: after 503 and 429 it waits as long as `Retry-After`
says, and when the connection to its gateway breaks it asks another gateway. The result of each attempt is
only recorded here; `audit` evaluates it.
"""

from __future__ import annotations

import time

import msgspec

from cluster.tools import http_client
from cluster.tools.http_client import OK
from cluster.tools.load_driver import Clients

REQUEST_TIMEOUT_S = 90.0
"""How long one attempt may take: longer than a gateway lets its clients wait (`work.deadline_s`)."""

RETRY_TIMEOUT_S = 60.0
"""A request that is refused again and again is given up this long after its first attempt."""

PATIENCE_S = REQUEST_TIMEOUT_S + RETRY_TIMEOUT_S
"""How long a request takes at most, with all its attempts."""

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
        outcome: hash of the whole outcome, where the response is a job that has ended.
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

    @property
    def is_explained(self) -> bool:
        """Whether a refusal says why, and when to retry."""
        return self.retry_after.isdigit() and bool(self.message)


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


class Load(Clients[Request]):
    """Clients that each send a program, wait for its response, and pause until their next turn."""

    def __init__(self, gateways: dict[int, str], clients: int, rate: float, seed: int) -> None:
        """`gateways` has the URL of each, by node. For `rate` and `seed` see `JobLoad`."""
        super().__init__(clients, self._request, clients / rate)
        self._gateways = sorted(gateways.items())
        self._seed = seed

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
    gateway: int, address: str, method: str, path: str, body: str, headers: dict[str, str]
) -> tuple[Attempt, str]:
    """Send one request on a new connection; return the attempt and the response body."""
    begin = time.monotonic()
    response = http_client.request(method, address + path, body, headers, REQUEST_TIMEOUT_S)
    end = time.monotonic()
    message = response.text.partition("\n")[0]
    retry_after, job = (response.headers.get(name, "") for name in ("Retry-After", "X-Job-Id"))
    problem = http_client.read_problem(message) if response.status in RETRYABLE else None
    code = problem.code if problem else ""
    attempt = Attempt(
        gateway, begin, end, response.status, message, retry_after, job, response.connected, code=code
    )
    return attempt, response.text


def backoff_after(refused: Attempt) -> float:
    """Return the seconds that a client waits after a refusal."""
    return min(RETRY_AFTER_MAX_S, float(refused.retry_after) if refused.retry_after.isdigit() else 1.0)
