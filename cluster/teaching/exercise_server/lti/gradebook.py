"""Sends scores to one platform, with its access token and one backoff for all its grades."""

from __future__ import annotations

import math
from collections.abc import Awaitable
from functools import partial
from http import HTTPStatus
from typing import Annotated
from urllib.parse import urlencode

import attrs
import msgspec

from twisted.internet.defer import DeferredLock
from twisted.logger import Logger

from cluster.backoff import compute_backoff
from cluster.core.shared.private_text import PRIVATE
from cluster.errors import Unavailable
from cluster.gateway.callbacks.backoff import RETRY_AFTER_MAX_S, parse_retry_after
from cluster.gateway.routes.context import RouteContext
from cluster.teaching.exercise_server.lti import scores
from cluster.teaching.exercise_server.lti.http_client import FetchResponse
from cluster.teaching.exercise_server.lti.keys import KeyLoader
from cluster.teaching.exercise_server.lti.messages import RESULT_SCOPE, SCORE_SCOPE
from cluster.teaching.exercise_server.lti.platforms import PlatformClient
from cluster.teaching.exercise_server.store.lti import ClaimedGrade, Undelivered

BACKOFF_S = 1.0
BACKOFF_MAX_S = 300.0
RENEWAL_S = 60.0
"""Time between two renewals of a rejected token: a grade that is refused for good looks the same."""
ASSERTION_S = 300
"""Lifetime of a request for a token."""

_TOKEN_REJECTIONS = frozenset({400, 401, 403})
"""Sakai responds with 400 or 403 to a token from before its restart."""
_ADVICE = " (check `token_url`, `token_audience`, and the tool's key and grade service at the platform)"


class _AccessToken(msgspec.Struct):
    access_token: Annotated[str, msgspec.Meta(pattern=r"\A[!-~]+\Z")]
    expires_in: float = 3600.0


class _Paused(Exception):
    """The platform's backoff has not ended."""


class GradebookClient:
    """The client of a platform's score service. The reasons of its failures are texts for teachers."""

    _log = Logger()

    def __init__(self, client: PlatformClient, context: RouteContext, key: KeyLoader) -> None:
        self._client = client
        self._platform = client.platform
        self._key = key
        self._clock = context.node.clock
        self._utc = context.jobs.now
        self._token = self._outage = ""
        self._token_until = self._renew_at = self._paused_until = -math.inf
        self._failures = 0
        self._token_lock = DeferredLock()

    async def send(self, grade: ClaimedGrade) -> Undelivered | None:
        """Send a score, unless the platform's backoff lasts; return None once the platform has it."""
        if not self._platform.owns(grade.line_item):
            return Undelivered("the gradebook's address is not among the platform's `origins`")
        result = await self._read(grade)
        if isinstance(result, scores.Result):
            failure = await self._replace(grade, result)
            return failure and attrs.evolve(failure, is_stale=True)  # the next read protects a correction
        if not result.is_refused:
            return result
        if grade.restored is None:
            return await self._write(grade)  # only its old timestamp can protect a correction
        reason = f"after a restore, the tool must read the cell first, with the scope {RESULT_SCOPE}"
        return attrs.evolve(result, reason=f"{reason}: {result.reason}")

    async def _replace(self, grade: ClaimedGrade, result: scores.Result) -> Undelivered | None:
        """Write a cell whose value is known, unless it has the score already, or a person's grade."""
        comparison = scores.compare_result(grade, result)
        if isinstance(comparison, bool):
            return await self._write(grade) if comparison else None
        if not grade.is_confirmed:
            return comparison
        if failure := await self._write(grade):
            return failure
        # Moodle accepts the score, but goes on showing a grade that a teacher has overridden.
        after = await self._read(grade)
        outcome = after if isinstance(after, Undelivered) else scores.compare_result(grade, after)
        return outcome if isinstance(outcome, Undelivered) else None

    async def _read(self, grade: ClaimedGrade) -> scores.Result | Undelivered:
        response = await self._complete(self._get_result(grade))
        return (
            response if isinstance(response, Undelivered) else scores.parse_result(response.body, grade.user)
        )

    async def _write(self, grade: ClaimedGrade) -> Undelivered | None:
        result = await self._complete(self._negotiate(grade))
        return result if isinstance(result, Undelivered) else None

    async def _complete(self, request: Awaitable[FetchResponse]) -> FetchResponse | Undelivered:
        """Return the response to a request if it is a success."""
        try:
            response = await request
        except _Paused:
            return Undelivered(self._outage, pause_s=self._remaining_s, was_tried=False)
        except Unavailable as error:
            self._pause(error)
            return Undelivered(str(error), pause_s=self._remaining_s)
        if response.is_success:
            return response
        is_stale = response.status == HTTPStatus.CONFLICT
        is_refused = HTTPStatus.BAD_REQUEST <= response.status < HTTPStatus.INTERNAL_SERVER_ERROR
        is_refused |= response.status == HTTPStatus.NOT_IMPLEMENTED
        reason = f"the gradebook responded with {scores.describe_response(response)}"
        return Undelivered(reason, is_refused and not is_stale, is_stale)

    @property
    def _remaining_s(self) -> float:
        return max(self._paused_until - self._clock.seconds(), 0.0)

    def _pause(self, error: Unavailable) -> None:
        """Start the backoff. Requests that were in flight together count as one failure."""
        delay_s = error.retry_after_s
        if not self._remaining_s:
            if not self._failures:
                self._log.warn(
                    "grades for a learning platform wait:" + PRIVATE + "{issuer}: {why}",
                    issuer=self._platform.issuer,
                    why=str(error),
                )
            backoff_s = compute_backoff(self._failures, first_s=BACKOFF_S, max_s=BACKOFF_MAX_S)
            delay_s = max(delay_s, backoff_s)
            self._failures += 1
        self._outage = str(error)
        self._paused_until = max(self._paused_until, self._clock.seconds() + delay_s)

    async def _negotiate(self, grade: ClaimedGrade) -> FetchResponse:
        """Post a score, and post it again if the rejection has a remedy."""
        first, second, third = grade.stamps
        is_new = grade.is_new_submission
        token = await self._get_token()
        response = await self._post(grade, first, token, is_new=is_new)
        if response.status in _TOKEN_REJECTIONS and (renewed := await self._get_token(token)) != token:
            token = renewed
            response = await self._post(grade, second, token, is_new=is_new)
        if response.status == HTTPStatus.UNPROCESSABLE_ENTITY and is_new:
            # At its own limit of attempts, Canvas accepts a grade, but no further submission.
            response = await self._post(grade, third, token, is_new=False)
        self._failures = 0  # not after a read: a platform may answer these, and fail for each score
        return response

    async def _get_result(self, grade: ClaimedGrade) -> FetchResponse:
        headers = {"Accept": "application/vnd.ims.lis.v2.resultcontainer+json"}
        ask = partial(self._request, "GET", scores.locate_result(grade), headers, b"")
        response = await ask(token := await self._get_token())
        if response.status in _TOKEN_REJECTIONS and (renewed := await self._get_token(token)) != token:
            response = await ask(renewed)
        return response

    async def _post(self, grade: ClaimedGrade, stamp: float, token: str, *, is_new: bool) -> FetchResponse:
        headers = {"Content-Type": "application/vnd.ims.lis.v1.score+json"}
        body = scores.encode_score(grade, stamp, is_new_submission=is_new)
        return await self._request("POST", scores.locate_scores(grade.line_item), headers, body, token)

    async def _request(
        self, method: str, url: str, headers: dict[str, str], body: bytes, token: str
    ) -> FetchResponse:
        response = await self._client.request(
            method, url, headers | {"Authorization": f"Bearer {token}"}, body
        )
        if scores.is_outage(response):
            raise self._describe_outage("the gradebook responded with", response)
        return response

    async def _get_token(self, rejected: str | None = None) -> str:
        """Return an access token; if possible, another one than `rejected`."""
        async with self._token_lock:
            if self._remaining_s:
                raise _Paused
            now = self._clock.seconds()
            if rejected == self._token and now >= self._renew_at:
                self._token_until = -math.inf
                self._renew_at = now + RENEWAL_S
            if now >= self._token_until:
                try:
                    token = await self._request_token()
                except Unavailable as error:
                    self._pause(error)  # before the lock admits the next grade
                    raise
                self._token_until = now + token.expires_in / 2
                self._token = token.access_token
            return self._token

    async def _request_token(self) -> _AccessToken:
        """Ask for an access token (Security Framework 1.0, 4.1); if need be, for one that can't read."""
        platform = self._platform
        claims = {"aud": platform.token_audience or platform.token_url}
        headers = {"Content-Type": "application/x-www-form-urlencoded"}
        for scope in (f"{SCORE_SCOPE} {RESULT_SCOPE}", SCORE_SCOPE):
            form = {
                "grant_type": "client_credentials",
                "client_assertion_type": "urn:ietf:params:oauth:client-assertion-type:jwt-bearer",
                "client_assertion": (await self._key.get()).sign(platform, claims, self._utc(), ASSERTION_S),
                "scope": scope,
            }
            response = await self._client.request(
                "POST", platform.token_url, headers, urlencode(form).encode()
            )
            if response.status not in _TOKEN_REJECTIONS or scores.is_outage(response):
                break
        if not response.is_success:
            advice = "" if scores.is_outage(response) else _ADVICE
            raise self._describe_outage(f"the platform refused an access token{advice} with", response)
        try:
            return msgspec.json.decode(response.body, type=_AccessToken, strict=False)
        except (msgspec.DecodeError, ValueError, RecursionError) as error:
            # The body is not shown, as it may hold a token.
            raise Unavailable("the platform's access token is malformed") from error

    def _describe_outage(self, introduction: str, response: FetchResponse) -> Unavailable:
        delay_s = parse_retry_after(response.headers.get("retry-after", ""), self._utc())
        text = f"{introduction} {scores.describe_response(response)}"
        return Unavailable(text, min(delay_s, RETRY_AFTER_MAX_S))
