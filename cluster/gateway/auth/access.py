"""The rates of each kind of request, for tenants and for each address without a token."""

from __future__ import annotations

import ipaddress
from collections.abc import Callable, Iterable
from http import HTTPStatus
from pathlib import Path

from cluster.config import GatewaySettings
from cluster.config.tokens import Token, load
from cluster.errors import ConfigError
from cluster.gateway.auth.rate_limiter import RateLimiter
from cluster.gateway.auth.tokens import Caller, Tokens
from cluster.gateway.problems import HttpProblem

READS = 10
"""Requests for results and logs that a tenant may send for each program that its rate allows."""
READS_LEAST = 10.0
"""Such requests that every tenant may send in a second, so that one with a low rate can poll for its jobs."""
READS_BURST_LEAST = 100.0
UPLOADS = 10
"""Jobe files that a caller may upload for each program that its rate allows."""
UPLOADS_BURST_LEAST = 200.0
"""CodeRunner uploads all files of a question at once, and starts again if one of them is refused."""
ADDRESSES_MAX = 10_000
"""Addresses without a token whose rate is remembered; one more replaces the one silent for longest."""
ADDRESS_BURST = 2
"""Programs that such an address may send at once after a pause, as a multiple of its programs a second."""
_SUBSCRIBER_BITS = 64
"""Bits of an IPv6 address that belong to a subscriber, who may choose the others for each connection."""


class Access(Tokens):
    """The tokens of a gateway, with their rates. Each kind of request has its own limiter.

    `look`, `read` and the `spend` methods raise `HttpProblem` 429 with `Retry-After` for a caller that is
    over its rate.

    Args:
        anonymous_rate: programs a second that one address may send without a token; 0: any.
        query_rate: editors' queries a second of one tenant or one such address; 0: any.
    """

    def __init__(
        self,
        tokens: Iterable[Token],
        clock: Callable[[], float],
        *,
        anonymous: bool,
        anonymous_rate: float = 0.0,
        has_tenants: bool = False,
        query_rate: float = 0.0,
        owner: str = "",
    ) -> None:
        self._clock = clock
        self._anonymous_rate = anonymous_rate
        self._query_rate = query_rate
        self._programs = RateLimiter()
        self._reads = RateLimiter()
        self._anonymous_programs = RateLimiter(ADDRESSES_MAX)
        self._queries = RateLimiter(ADDRESSES_MAX)
        self._uploads = RateLimiter(ADDRESSES_MAX)
        self._own = RateLimiter(ADDRESSES_MAX)
        super().__init__(tokens, anonymous=anonymous, has_tenants=has_tenants, owner=owner)

    def replace(self, tokens: Iterable[Token]) -> None:
        """Replace all tokens; a tenant that still has one keeps what it has used of its rate."""
        super().replace(tokens)
        self._programs.retain(self._names)
        self._reads.retain(self._names)

    def spend(self, caller: Caller) -> None:
        """Count one request that brings a program, before it is parsed: parsing costs, too."""
        self._take_programs(caller, 1)

    def look(self, caller: Caller) -> None:
        """Refuse a caller that may send no program now; no request is counted."""
        self._take_programs(caller, 0)

    def _take_programs(self, caller: Caller, count: int) -> None:
        now = self._clock()
        if caller.name is not None and (token := self._by_name.get(caller.name)):
            if wait_s := self._programs.take(token.name, now, rate=token.rate, burst=token.burst, cost=count):
                raise self._limited(token.name, f"may send {token.rate:g} programs a second", wait_s)
        elif caller.name is None and (rate := self._anonymous_rate):
            key = _subscriber(caller.address)
            burst = max(1.0, ADDRESS_BURST * rate)
            if wait_s := self._anonymous_programs.take(key, now, rate=rate, burst=burst, cost=count):
                what = f"may send {rate:g} programs a second without a token (gateway.anonymous_rate)"
                raise self._limited("", what, wait_s, "one address")
        else:
            return
        if count:
            self.counters[caller.name or "", "taken"] += count

    def read(self, caller: Caller) -> None:
        """Count one request for a program's result, or for a log."""
        if caller.name is None or (token := self._by_name.get(caller.name)) is None:
            return
        rate = max(READS * token.rate, READS_LEAST)
        burst = max(READS * token.burst, READS_BURST_LEAST)
        if wait_s := self._reads.take(token.name, self._clock(), rate=rate, burst=burst):
            raise self._limited(token.name, f"may ask for {rate:g} jobs and logs a second", wait_s)

    def spend_upload(self, caller: Caller) -> None:
        """Count one upload of a Jobe file."""
        token = self._by_name.get(caller.name or "")
        rate = UPLOADS * (token.rate if token else self._anonymous_rate)
        burst = max(UPLOADS * token.burst if token else 0, UPLOADS_BURST_LEAST)
        if rate and (wait_s := self._uploads.take(_key_of(caller), self._clock(), rate=rate, burst=burst)):
            what = f"may upload {burst:g} files at once, and {rate:g} a second"
            raise self._limited(caller.name or "", what, wait_s, caller.name or "one address")

    def spend_query(self, caller: Caller) -> None:
        """Count one request for diagnostics or completions. A refusal is not in `counters`."""
        rate = self._query_rate
        burst = max(1.0, ADDRESS_BURST * rate)
        if rate and (wait_s := self._queries.take(_key_of(caller), self._clock(), rate=rate, burst=burst)):
            what = f"may ask for {rate:g} diagnostics and completions a second (gateway.assist_rate)"
            raise _build_refusal(caller.name or "one address", what, wait_s)

    def charge_queries(self, caller: Caller, count: int) -> None:
        """Count a request that `spend_query` has admitted as this many more; later ones wait for that."""
        self._queries.charge(_key_of(caller), count)

    def spend_own(self, caller: Caller, kind: str, rate: float, burst: float, who: str = "you") -> None:
        """Count one request of a caller without a token, towards a rate for requests of this kind."""
        key = kind, _subscriber(caller.address)
        if wait_s := self._own.take(key, self._clock(), rate=rate, burst=burst):
            raise self._limited("", f"may send {rate:g} {kind} a second", wait_s, who)

    def charge_own(self, caller: Caller, kind: str, count: int) -> None:
        """Count a request that `spend_own` has admitted as this many more; later ones wait for that."""
        self._own.charge((kind, _subscriber(caller.address)), count)

    def charge(self, tenant: str) -> int:
        """Count a program that runs for a tenant without its token, and return the tenant's share."""
        self.counters[tenant, "taken"] += 1
        return token.share if (token := self._by_name.get(tenant)) else 1

    def _limited(self, name: str, what: str, wait_s: int, who: str = "") -> HttpProblem:
        self.counters[name, "limited"] += 1
        return _build_refusal(who or name, what, wait_s)


def access_of(settings: GatewaySettings, clock: Callable[[], float], owner: str = "") -> Access:
    """Make the `Access` that the configuration describes, with the owner's token if there is one.

    Raises:
        ConfigError: the file of tokens can't be read, or there is no token in it and one is needed.
    """
    tokens = load(Path(settings.tokens_file)) if settings.tokens_file else ()
    if settings.tokens_file and not tokens and not settings.allow_anonymous:
        raise ConfigError(f"{settings.tokens_file}: it has no token: `javacluster keys token NAME` makes one")
    return Access(
        tokens,
        clock,
        anonymous=settings.allow_anonymous or not settings.tokens_file,
        anonymous_rate=settings.anonymous_rate,
        has_tenants=bool(settings.tokens_file),
        query_rate=settings.assist_rate,
        owner=owner,
    )


def _build_refusal(who: str, what: str, wait_s: int) -> HttpProblem:
    text = f"{who} {what}: try again in {wait_s} s"
    return HttpProblem(HTTPStatus.TOO_MANY_REQUESTS, text, {"Retry-After": str(wait_s)})


def _key_of(caller: Caller) -> tuple[str | None, str]:
    return caller.name, _subscriber(caller.address) if caller.name is None else ""


def _subscriber(address: str) -> str:
    """Return an IPv4 address, or the network of an IPv6 address that one subscriber has."""
    if ":" not in address:  # also the name of a student, at which the parser would fail slowly
        return address
    try:
        known = ipaddress.ip_address(address.lstrip("@"))
    except ValueError:
        return address
    if isinstance(known, ipaddress.IPv4Address):
        return address
    if known.ipv4_mapped is not None:
        return f"@{known.ipv4_mapped}"
    return str(int(known) >> (known.max_prefixlen - _SUBSCRIBER_BITS))
