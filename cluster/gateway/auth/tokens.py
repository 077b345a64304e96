"""Authentication: bearer tokens, which are kept only as hashes, and the tenants that they identify."""

from __future__ import annotations

import hmac
from collections import Counter
from collections.abc import Callable, Iterable, Sequence
from http import HTTPStatus

import attrs

from cluster.config.tokens import OWNER, OWNER_FILE, Token, digest_of
from cluster.gateway.problems import HttpProblem

Header = Callable[[str], str | None]
"""Gives a request's header by its name; None if the request does not have it."""

_UNKNOWN = "unknown or revoked token: check that it is complete, or ask for a new one"
_MISSING = "send a token: `Authorization: Bearer TOKEN`"
_OWNERS = f"this gateway's token is in the file {OWNER_FILE} of its state directory"
_NOT_OWNERS = f"unknown token: {_OWNERS}, and programs need none"
_SCHEME = "bearer"
_KEY_DIGITS = 8
"""A token is looked up by the first digits of its hash, and compared by all of them in constant time."""

OTHER_HEADERS = ("X-API-KEY", "X-Auth-Token", "X-RapidAPI-Key")
"""Headers in which clients of Jobe, of Judge0 and of Judge0's public service send their token."""


def bearer(header: Header) -> str | None:
    """Return the header in which this gateway's own interfaces expect a token."""
    return header("Authorization")


def qualify_tenant(tenant: str) -> str:
    """Return the name under which the jobs and uploads of a tenant's exercises are kept."""
    return tenant or OWNER


def show_tenant(kept: str) -> str:
    """Return the tenant of a job as its client has named it."""
    return kept.removeprefix(OWNER)


class TokenRequired(HttpProblem):
    """The refusal of a caller that may run programs without a token, but nothing else."""


@attrs.frozen
class Caller:
    """The sender of a request.

    Attributes:
        name: the tenant, or `OWNER`; None for a client without a token, where that is allowed.
        checked: the `Tokens.generation` that knew the token.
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


class Tokens:
    """The tokens of a gateway.

    Attributes:
        needed: a program without a token is refused.
        has_tenants: tenants are identified by tokens, even if all of these are revoked now.
        generation: number of the present list of tokens; `replace` raises it.
        counters: for each tenant, programs `taken` and requests over a rate (`limited`); under the empty
            name, requests `refused` for their token, and those of clients without one.
    """

    def __init__(self, tokens: Iterable[Token], *, anonymous: bool, has_tenants: bool, owner: str) -> None:
        """With `anonymous`, accept programs without a token, but never with a wrong token.

        `owner` is the token of a gateway without tenants, or empty.
        """
        self._owners = [Token(name=OWNER, sha256=digest_of(owner))] if owner else []
        self.needed = not anonymous
        self.has_tenants = has_tenants
        self.counters: Counter[tuple[str, str]] = Counter()
        self.generation = 0
        self._tokens: dict[str, list[Token]] = {}
        self._by_name: dict[str, Token] = {}
        self._digests: dict[str, list[str]] = {}
        self._watchers: dict[object, tuple[Callable[[], Caller | None], Callable[[], object]]] = {}
        self.replace(tokens)

    def __len__(self) -> int:
        return sum(map(len, self._tokens.values()))

    def replace(self, tokens: Iterable[Token]) -> None:
        """Replace all tokens, and close the watched connections of those that are revoked."""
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
        Elsewhere the owner sees all jobs, and nobody else sees the owner's.
        """
        if self.has_tenants:
            return tenant != (caller.name or "")
        return caller.name is None and tenant.startswith(OWNER)

    def caller(self, authorization: str | None, address: str = "") -> Caller:
        """Return the sender of this `Authorization` header, who is at this address.

        Raises:
            HttpProblem: 401, a token is needed and missing, or the token is not known.
        """
        if authorization is None:
            if not self.needed:
                return Caller(checked=self.generation, address=address)
            raise self.refusal(_MISSING)
        if (found := self._token(authorization)) is None:
            raise self.refusal(_UNKNOWN if self.has_tenants else _NOT_OWNERS, ', error="invalid_token"')
        return Caller(found.name, found.share, self.generation, digest=found.sha256)

    def require(self, authorization: str | None) -> None:
        """Refuse a request without a valid token, even if programs need none.

        Raises:
            HttpProblem: 401.
        """
        if self.caller(authorization).name is None:
            problem = self.refusal(_MISSING if self.has_tenants else f"{_MISSING}; {_OWNERS}")
            raise TokenRequired(problem.status, problem.detail, problem.headers)

    def name_of(self, authorization: str | None) -> str | None:
        """Return the tenant whose token this is, or None. Nothing is counted, and no request refused."""
        token = None if authorization is None else self._token(authorization)
        return None if token is None else token.name

    def _token(self, authorization: str) -> Token | None:
        scheme, _space, secret = authorization.strip().partition(" ")
        digest = digest_of(secret.strip())
        found = None
        for token in self._tokens.get(digest[:_KEY_DIGITS], ()) if self.has_tenants else self._owners:
            if hmac.compare_digest(token.sha256, digest):
                found = token
        return found if scheme.lower() == _SCHEME else None

    def has_tenant(self, name: str) -> bool:
        """Whether a tenant has a token; the empty name is a tenant only without tokens. Thread-safe."""
        return name in self._names if self.has_tenants else not name

    def refusal(self, text: str, error: str = "") -> HttpProblem:
        """Return the refusal of a request for its token, or for the lack of one; it is counted."""
        self.counters["", "refused"] += 1
        challenge = f'Bearer realm="javacluster"{error}'
        return HttpProblem(HTTPStatus.UNAUTHORIZED, text, {"WWW-Authenticate": challenge})


def authorization_of(header: Header) -> str | None:
    """Return the request's token in the form of an `Authorization` header.

    The token may be sent as a bearer token, or as clients of the other systems send theirs.
    """
    authorization = header("Authorization")
    for name in OTHER_HEADERS:
        if authorization is None and (sent := header(name)):
            authorization = sent
    if authorization is not None and " " not in authorization.strip():
        authorization = f"Bearer {authorization}"
    return authorization
