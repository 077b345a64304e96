"""Authentication and rate limits: bearer tokens, kept only as hashes, and a rate for each tenant.

Clients without a token may have a rate, too, each address its own.
"""

from __future__ import annotations

import hmac
import ipaddress
import math
from collections import Counter, OrderedDict
from collections.abc import Callable, Iterable, Sequence
from http import HTTPStatus
from pathlib import Path
from typing import TypeVar

import attrs

from cluster.config import GatewaySettings
from cluster.config.tokens import Token, digest_of, load
from cluster.errors import ConfigError
from cluster.gateway.problems import HttpProblem

Header = Callable[[str], str | None]
"""Gives a request's header by its name; None if the request does not have it."""

_Key = TypeVar("_Key")

_SCHEME = "bearer"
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
_KEY_DIGITS = 8
"""A token is looked up by the first digits of its hash, and compared by all of them in constant time."""


def bearer(header: Header) -> str | None:
    """Return the header in which this gateway's own interfaces expect a token."""
    return header("Authorization")


@attrs.frozen
class Caller:
    """The sender of a request.

    Attributes:
        name: the tenant; None for a client without a token, where that is allowed.
        checked: the `Access.generation` that knew the token.
        share: how many of the tenant's jobs are started in each of its turns.
        address: where a client without a token is, for its rate.
        digest: the hash of the token.
        is_student: it has the credential of a link and no token, and quotas count it under `address`.
    """

    name: str | None = None
    share: int = 1
    checked: int = attrs.field(default=0, eq=False)
    address: str = attrs.field(default="", eq=False)
    digest: str = attrs.field(default="", eq=False, repr=False)
    is_student: bool = attrs.field(default=False, eq=False)


@attrs.define
class _Bucket:
    """Number of requests that a tenant may still send at once; it rises at the tenant's rate."""

    level: float
    at: float

    def fill(self, now: float, rate: float, burst: float) -> int | None:
        """Raise the level up to now; return None if a request may be sent, else the seconds until one may."""
        self.level = min(burst, self.level + (now - self.at) * rate)
        self.at = now
        return None if self.level >= 1 else max(1, math.ceil((1 - self.level) / rate))


class Access:
    """The tokens of a gateway.

    Attributes:
        needed: a request without a token is refused.
        has_tenants: tenants are identified by tokens, even if all of these are revoked now.
        generation: number of the present list of tokens; `replace` raises it.
        counters: for each tenant, programs `taken` and requests over a rate (`limited`); under the empty
            name, requests `refused` for their token, and those of clients without one.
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
    ) -> None:
        """With `anonymous`, accept requests without a token, but never one with a wrong token.

        `anonymous_rate` is the number of programs a second that one address may send without a token; 0: any.
        `query_rate` is the number of editors' queries a second of one tenant or one such address; 0: any.
        """
        self.needed = not anonymous
        self.has_tenants = has_tenants
        self.counters: Counter[tuple[str, str]] = Counter()
        self.generation = 0
        self._clock = clock
        self._tokens: dict[str, list[Token]] = {}
        self._by_name: dict[str, Token] = {}
        self._digests: dict[str, list[str]] = {}
        self._watchers: dict[object, tuple[Callable[[], Caller | None], Callable[[], object]]] = {}
        self._buckets: dict[str, _Bucket] = {}
        self._reads: dict[str, _Bucket] = {}
        self._anonymous_rate = anonymous_rate
        self._addresses: OrderedDict[str, _Bucket] = OrderedDict()
        self._query_rate = query_rate
        self._queries: OrderedDict[tuple[str | None, str], _Bucket] = OrderedDict()
        self._uploads: OrderedDict[tuple[str | None, str], _Bucket] = OrderedDict()
        self._own: OrderedDict[tuple[str, str], _Bucket] = OrderedDict()
        self.replace(tokens)

    def __len__(self) -> int:
        return sum(map(len, self._tokens.values()))

    def replace(self, tokens: Iterable[Token]) -> None:
        """Replace all tokens; a tenant that still has one keeps what it has used of its rate."""
        self.generation += 1
        self._tokens.clear()
        self._by_name.clear()
        self._digests.clear()
        for token in tokens:
            self._tokens.setdefault(token.sha256[:_KEY_DIGITS], []).append(token)
            self._by_name[token.name] = token
            self._digests.setdefault(token.name, []).append(token.sha256)
            self.has_tenants = True
        self._names = frozenset(self._by_name)
        for buckets in (self._buckets, self._reads):
            for name in buckets.keys() - self._by_name.keys():
                del buckets[name]
        for key, (get_caller, close) in tuple(self._watchers.items()):
            caller = get_caller()
            revoked = caller and caller.name is not None and caller.digest not in self.digests_of(caller.name)
            if revoked and self._watchers.pop(key, None):
                close()

    def watch(
        self, get_caller: Callable[[], Caller | None], close: Callable[[], object]
    ) -> Callable[[], object]:
        """Call `close` once if the caller's token is revoked, until the returned function is called.

        `get_caller` returns None as long as the client is not authenticated.
        """
        key = object()
        self._watchers[key] = get_caller, close
        return lambda: self._watchers.pop(key, None)

    def digests_of(self, tenant: str) -> Sequence[str]:
        """Return the hashes of a tenant's tokens, the oldest first."""
        return self._digests.get(tenant, ())

    def hides(self, tenant: str, caller: Caller) -> bool:
        """Whether this tenant's jobs are hidden from the caller.

        Where there are tokens, all clients without one are the tenant with the empty name.
        """
        return self.has_tenants and tenant != (caller.name or "")

    def caller(self, authorization: str | None, address: str = "") -> Caller:
        """Return the sender of this `Authorization` header, who is at this address.

        Raises:
            HttpProblem: 401, a token is needed and missing, or the token is not known.
        """
        if authorization is None:
            if not self.needed:
                return Caller(checked=self.generation, address=address)
            raise self.refusal("send a token: `Authorization: Bearer TOKEN`")
        if (found := self._token(authorization)) is None:
            raise self.refusal(
                "unknown or revoked token: check that it is complete, or ask for a new one",
                ', error="invalid_token"',
            )
        return Caller(found.name, found.share, self.generation, digest=found.sha256)

    def name_of(self, authorization: str | None) -> str | None:
        """Return the tenant whose token this is, or None. Nothing is counted, and no request refused."""
        token = None if authorization is None else self._token(authorization)
        return None if token is None else token.name

    def _token(self, authorization: str) -> Token | None:
        scheme, _space, secret = authorization.strip().partition(" ")
        digest = digest_of(secret.strip())
        found = None
        for token in self._tokens.get(digest[:_KEY_DIGITS], ()):
            if hmac.compare_digest(token.sha256, digest):
                found = token
        return found if scheme.lower() == _SCHEME else None

    def spend(self, caller: Caller) -> None:
        """Count one request of this caller that brings a program, before it is parsed: parsing costs, too.

        Raises:
            HttpProblem: 429, the caller is over its rate; `Retry-After` says when it no longer is.
        """
        if (bucket := self.look(caller)) is not None:
            bucket.level -= 1
            self.counters[caller.name or "", "taken"] += 1

    def look(self, caller: Caller) -> _Bucket | None:
        """Return what the caller may still send, or None if it has no rate limit; no request is counted.

        Raises:
            HttpProblem: 429, the caller may send nothing now.
        """
        if caller.name is None:
            return self._look_at(caller.address) if self._anonymous_rate else None
        if (token := self._by_name.get(caller.name)) is None:
            return None
        bucket = self._buckets.setdefault(token.name, _Bucket(token.burst, self._clock()))
        if (wait_s := bucket.fill(self._clock(), token.rate, token.burst)) is not None:
            raise self._limited(token.name, f"may send {token.rate:g} programs a second", wait_s)
        return bucket

    def _look_at(self, address: str) -> _Bucket:
        """Return what an address may still send without a token."""
        rate = self._anonymous_rate
        now = self._clock()
        burst = max(1.0, ADDRESS_BURST * rate)
        bucket = _find_bucket(self._addresses, _subscriber(address), burst, now)
        if (wait_s := bucket.fill(now, rate, burst)) is not None:
            what = f"may send {rate:g} programs a second without a token (gateway.anonymous_rate)"
            raise self._limited("", what, wait_s, "one address")
        return bucket

    def read(self, caller: Caller) -> None:
        """Count one request of this caller for a program's result, or for a log.

        Raises:
            HttpProblem: 429, as in `look`.
        """
        if caller.name is None or (token := self._by_name.get(caller.name)) is None:
            return
        rate = max(READS * token.rate, READS_LEAST)
        burst = max(READS * token.burst, READS_BURST_LEAST)
        bucket = self._reads.setdefault(token.name, _Bucket(burst, self._clock()))
        if (wait_s := bucket.fill(self._clock(), rate, burst)) is not None:
            raise self._limited(token.name, f"may ask for {rate:g} jobs and logs a second", wait_s)
        bucket.level -= 1

    def spend_upload(self, caller: Caller) -> None:
        """Count one upload of a Jobe file; the caller's rate of programs is not affected.

        Raises:
            HttpProblem: 429, as in `look`.
        """
        token = self._by_name.get(caller.name or "")
        rate = UPLOADS * (token.rate if token else self._anonymous_rate)
        if not rate:
            return
        burst = max(UPLOADS * token.burst if token else 0, UPLOADS_BURST_LEAST)
        now = self._clock()
        bucket = _find_bucket(self._uploads, _bucket_key(caller), burst, now)
        if (wait_s := bucket.fill(now, rate, burst)) is not None:
            what = f"may upload {burst:g} files at once, and {rate:g} a second"
            raise self._limited(caller.name or "", what, wait_s, caller.name or "one address")
        bucket.level -= 1

    def spend_query(self, caller: Caller) -> None:
        """Count one request for diagnostics or completions; the caller's rate of programs is not affected.

        Raises:
            HttpProblem: 429, as in `look`.
        """
        if not (rate := self._query_rate):
            return
        burst = max(1.0, ADDRESS_BURST * rate)
        now = self._clock()
        bucket = _find_bucket(self._queries, _bucket_key(caller), burst, now)
        if (wait_s := bucket.fill(now, rate, burst)) is not None:
            who = caller.name or "one address"
            what = f"may ask for {rate:g} diagnostics and completions a second (gateway.assist_rate)"
            text = f"{who} {what}: try again in {wait_s} s"
            raise HttpProblem(HTTPStatus.TOO_MANY_REQUESTS, text, {"Retry-After": str(wait_s)})
        bucket.level -= 1

    def spend_own(self, caller: Caller, kind: str, rate: float, burst: float, who: str = "you") -> None:
        """Count one request of a caller without a token, towards a rate for requests of this kind.

        Raises:
            HttpProblem: 429, as in `look`.
        """
        now = self._clock()
        bucket = _find_bucket(self._own, (kind, _subscriber(caller.address)), burst, now)
        if (wait_s := bucket.fill(now, rate, burst)) is not None:
            raise self._limited("", f"may send {rate:g} {kind} a second", wait_s, who)
        bucket.level -= 1

    def charge_own(self, caller: Caller, kind: str, count: int) -> None:
        """Count a request that `spend_own` has admitted as this many more; later ones wait for that."""
        if (bucket := self._own.get((kind, _subscriber(caller.address)))) is not None:
            bucket.level -= count

    def has_tenant(self, name: str) -> bool:
        """Whether a tenant has a token; the empty name is a tenant only without tokens. Thread-safe."""
        return name in self._names if self.has_tenants else not name

    def charge(self, tenant: str) -> int:
        """Count a program that runs for a tenant without its token, and return the tenant's share."""
        self.counters[tenant, "taken"] += 1
        return token.share if (token := self._by_name.get(tenant)) else 1

    def charge_queries(self, caller: Caller, count: int) -> None:
        """Count a request that `spend_query` has admitted as this many more; later ones wait for that."""
        if (bucket := self._queries.get(_bucket_key(caller))) is not None:
            bucket.level -= count

    def _limited(self, name: str, what: str, wait_s: int, who: str = "") -> HttpProblem:
        self.counters[name, "limited"] += 1
        text = f"{who or name} {what}: try again in {wait_s} s"
        return HttpProblem(HTTPStatus.TOO_MANY_REQUESTS, text, {"Retry-After": str(wait_s)})

    def refusal(self, text: str, error: str = "") -> HttpProblem:
        """Return the refusal of a request for its token, or for the lack of one; it is counted."""
        self.counters["", "refused"] += 1
        challenge = f'Bearer realm="javacluster"{error}'
        return HttpProblem(HTTPStatus.UNAUTHORIZED, text, {"WWW-Authenticate": challenge})


def access_of(settings: GatewaySettings, clock: Callable[[], float]) -> Access:
    """Make the `Access` that the configuration describes.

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
    )


def _find_bucket(buckets: OrderedDict[_Key, _Bucket], key: _Key, burst: float, now: float) -> _Bucket:
    """Return a bucket, which is full if it is new; in a full table it replaces the least recently used."""
    bucket = buckets.setdefault(key, _Bucket(burst, now))
    buckets.move_to_end(key)
    if len(buckets) > ADDRESSES_MAX:
        buckets.popitem(last=False)
    return bucket


def _bucket_key(caller: Caller) -> tuple[str | None, str]:
    return caller.name, _subscriber(caller.address) if caller.name is None else ""


def _subscriber(address: str) -> str:
    """Return an IPv4 address, or the network of an IPv6 address that one subscriber has."""
    try:
        known = ipaddress.ip_address(address.lstrip("@"))
    except ValueError:
        return address
    if isinstance(known, ipaddress.IPv4Address):
        return address
    if known.ipv4_mapped is not None:
        return f"@{known.ipv4_mapped}"
    return str(int(known) >> (known.max_prefixlen - _SUBSCRIBER_BITS))
