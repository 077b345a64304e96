"""Calls a platform, and caches its key set."""

from __future__ import annotations

import math
from collections.abc import Mapping
from contextlib import suppress
from typing import Any

import jwt
import msgspec
from cryptography.hazmat.primitives.asymmetric.rsa import RSAPublicKey
from jwt.algorithms import RSAAlgorithm

from twisted.internet.defer import Deferred, DeferredLock
from twisted.logger import Logger

from cluster.config.lti import Platform
from cluster.core.shared.private_text import PRIVATE
from cluster.errors import Unavailable
from cluster.gateway.jobs.jobs import shielded
from cluster.gateway.routes.context import RouteContext
from cluster.teaching.exercise_server.lti.http_client import TIMEOUT_S, Fetch, FetchResponse
from cluster.teaching.exercise_server.lti.keys import KEY_BITS
from cluster.teaching.exercise_server.lti.messages import refuse_launch

KEYS_S = 3600.0
"""Time for which a key set is used."""
REFETCH_S = 5.0
"""Time between two requests for a key set, as anyone can name an unknown key."""


class _KeySet(msgspec.Struct):
    keys: list[dict[str, Any]]


class PlatformClient:
    """The client of one platform. Its errors are `Unavailable`, with texts for teachers."""

    _log = Logger()

    def __init__(self, platform: Platform, context: RouteContext, fetch: Fetch) -> None:
        self.platform = platform
        self._fetch = fetch
        self._clock = context.node.clock
        self._keys: Mapping[str, RSAPublicKey] = {}
        self._keys_until = self._refetch_at = -math.inf
        self._keys_error = ""
        self._keys_lock = DeferredLock()

    async def find_key(self, key_id: str) -> RSAPublicKey:
        """Return one of the platform's public keys.

        Raises:
            HttpProblem: 401, it has no such key.
            Unavailable: its key set can't be read.
        """
        if not self._has_key(key_id):
            await shielded(Deferred.fromCoroutine(self._refresh_keys()))
        if self._has_key(key_id):
            return self._keys[key_id]
        if self._keys_error:
            raise Unavailable(
                f"the platform's keys can't be read at `keys_url`: {self._keys_error}", REFETCH_S
            )
        raise refuse_launch("the platform does not publish its key", "The operator must check `keys_url`")

    async def request(self, method: str, url: str, headers: Mapping[str, str], body: bytes) -> FetchResponse:
        """Send a request to one of the platform's origins.

        Raises:
            Unavailable: there is no response, or the URL has another origin.
        """
        if not self.platform.owns(url):
            raise Unavailable("the address is not among the platform's `origins`")
        sent = self._fetch(
            method, url, {"Accept": "application/json", "User-Agent": "javacluster", **headers}, body
        )
        try:
            return await sent.addTimeout(TIMEOUT_S, self._clock)
        except Exception as error:  # the errors of connections and timeouts have no common base
            route = "through its `proxy`" if self.platform.proxy else "without a `proxy`"
            raise Unavailable(f"the platform does not respond {route} ({type(error).__name__})") from error

    def _has_key(self, key_id: str) -> bool:
        return key_id in self._keys and self._clock.seconds() < self._keys_until

    async def _refresh_keys(self) -> None:
        async with self._keys_lock:
            if self._clock.seconds() < self._refetch_at:
                return
            try:
                response = await self.request("GET", self.platform.keys_url, {}, b"")
                status = response.status
                keys = parse_key_set(response.body) if response.is_success else {}
                lack = f"the response has status {status}, and no RSA key of at least {KEY_BITS} bits"
                self._keys_error = "" if keys else lack
            except Unavailable as error:
                self._keys_error = str(error)
            else:
                if keys:
                    self._keys = keys
                    self._keys_until = self._clock.seconds() + KEYS_S
            self._refetch_at = self._clock.seconds() + REFETCH_S
            if self._keys_error:
                self._log.warn(
                    "the keys of a learning platform can't be read:" + PRIVATE + "{why}", why=self._keys_error
                )


def parse_key_set(body: bytes) -> dict[str, RSAPublicKey]:
    """Return the RSA keys of a key set that are long enough, by their ids. Others are skipped (RFC 7517)."""
    try:
        entries = msgspec.json.decode(body, type=_KeySet).keys
    except (msgspec.DecodeError, ValueError, RecursionError):
        return {}
    found = {}
    for entry in entries:
        with suppress(jwt.PyJWTError, TypeError, ValueError):
            key = RSAAlgorithm.from_jwk({name: entry.get(name) for name in ("kty", "n", "e")})
            if isinstance(key, RSAPublicKey) and key.key_size >= KEY_BITS:
                found[str(entry.get("kid"))] = key
    return found
