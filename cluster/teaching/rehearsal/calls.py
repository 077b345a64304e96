"""A student's requests and their retries, as in `student.js`."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Mapping
from http import HTTPStatus
from random import Random
from typing import TypeVar

import attrs
import msgspec

from cluster.client.errors import Response
from cluster.teaching.rehearsal.browser import NETWORK_ERRORS, Browser
from cluster.teaching.rehearsal.tally import Step, Tally
from cluster.tools.http_client import read_problem

T = TypeVar("T")

PATIENCE_S = 120.0
BACKOFF_S = 0.5
BACKOFF_MAX_S = 8.0
WAIT_S = 20
TIMEOUT_S = WAIT_S + 15

NO_RESPONSE = 0
_TRANSIENT = frozenset({NO_RESPONSE, 429, 502, 503, 504})


class RequestFailed(Exception):
    """A request has failed, and the tally has counted that."""

    def __init__(self, status: int, retry_after_s: float = 0.0) -> None:
        super().__init__(status)
        self.status = status
        self.retry_after_s = retry_after_s
        self.is_transient = status in _TRANSIENT


@attrs.frozen
class Calls:
    """The requests of one student. Each raises `RequestFailed`, and counts it under its step."""

    browser: Browser
    credential: str
    tally: Tally
    random: Random

    async def fetch(
        self, step: Step, path: str, headers: Mapping[str, str], body: bytes, timeout_s: float
    ) -> Response:
        """Send one request, without the credential."""
        try:
            async with asyncio.timeout(timeout_s):
                response = await self.browser.fetch(path, headers, body)
        except NETWORK_ERRORS as error:
            raise self.count_network_error(step, error) from None
        if response.status < HTTPStatus.MULTIPLE_CHOICES:
            return response
        self.tally.add_refusal(step, f"{response.status}: {_read_detail(response)}")
        retry_after = response.headers.get("retry-after", "")
        raise RequestFailed(response.status, float(retry_after) if retry_after.isdecimal() else 0.0)

    async def call_once(
        self, step: Step, path: str, kind: type[T], body: object = None, key: str = ""
    ) -> tuple[T, Mapping[str, str]]:
        """Call the API, and return the document and the headers; `key` is the `Idempotency-Key`."""
        headers = {"Authorization": f"Bearer {self.credential}"}
        if key:
            headers["Idempotency-Key"] = key
        encoded = b"" if body is None else msgspec.json.encode(body)
        response = await self.fetch(step, path, headers, encoded, TIMEOUT_S)
        try:
            return msgspec.json.decode(response.body, type=kind), response.headers
        except msgspec.DecodeError as error:
            raise self.count_network_error(step, error) from None

    async def call(self, step: Step, path: str, kind: type[T], body: object = None, key: str = "") -> T:
        """Call the API until it has a lasting response."""
        deadline = time.monotonic() + PATIENCE_S
        backoff_s = BACKOFF_S
        while True:
            try:
                document, _headers = await self.call_once(step, path, kind, body, key)
                return document
            except RequestFailed as refusal:
                delay_s = max(backoff_s, refusal.retry_after_s)
                if not refusal.is_transient or time.monotonic() + delay_s > deadline:
                    raise
            await asyncio.sleep(self.add_jitter(delay_s))
            backoff_s = min(2 * backoff_s, BACKOFF_MAX_S)

    def add_jitter(self, delay_s: float) -> float:
        return delay_s * self.random.uniform(1, 1.5)

    def count_network_error(self, step: Step, error: Exception) -> RequestFailed:
        self.tally.add_refusal(step, f"no response: {str(error) or type(error).__name__}")
        return RequestFailed(NO_RESPONSE)


def _read_detail(response: Response) -> str:
    problem = read_problem(response.body)
    return problem.detail if problem else " ".join(response.body[:200].decode(errors="replace").split())
