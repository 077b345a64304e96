"""Callbacks: signed PUT requests, sent in the background so that no client waits for them.

They are sent a few at a time and tried a few times, also after a restart of the gateway. One that still fails
is given up and counted, as its client can still ask for the result. A host's name is resolved here, and the
connection goes to the very address that was checked (`callback_policy`), so that the name can't resolve to
another address in between. Redirects are not followed.
"""

from __future__ import annotations

import hashlib
import hmac
from collections.abc import Callable, Mapping, Sequence
from io import BytesIO
from pathlib import Path
from typing import Any, cast
from urllib.parse import urlsplit

import attrs

from treq.client import HTTPClient
from twisted.internet.defer import CancelledError, Deferred, DeferredLock, succeed
from twisted.internet.endpoints import TCP4ClientEndpoint, TCP6ClientEndpoint, wrapClientTLS
from twisted.internet.error import ConnectError
from twisted.internet.interfaces import (
    IAddress,
    IDelayedCall,
    IHostResolution,
    IProtocol,
    IProtocolFactory,
    IReactorTime,
    IResolutionReceiver,
    IStreamClientEndpoint,
)
from twisted.internet.protocol import Protocol
from twisted.internet.ssl import optionsForClientTLS
from twisted.internet.task import Cooperator
from twisted.logger import Logger
from twisted.python.failure import Failure
from twisted.web.client import URI, Agent, FileBodyProducer
from twisted.web.http_headers import Headers
from twisted.web.iweb import IAgentEndpointFactory, IResponse
from zope.interface import implementer

from cluster.config import CompatSettings
from cluster.errors import ConfigError, EnvironmentFault
from cluster.gateway.callbacks.allowed_urls import LISTS, Policy
from cluster.gateway.jobs.jobs import Jobs
from cluster.gateway.jobs.storage.callbacks import CallbackAttempt, DueCallbacks
from cluster.gateway.jobs.storage.records import LARGE, CallbackState
from cluster.gateway.jobs.stored_job import StoredJob

SIGNATURE = "X-Javacluster-Signature"
"""`sha256=` and, in hexadecimal, the HMAC-SHA-256 of the body under `gateway.compat.callback_key_file`."""

KEY_BYTES_MIN = 16
CONCURRENCY_MAX = 16
PAUSE_S = 1.0
"""Before the second try; four times as long before each further one, which is a day for ten tries."""
PAUSE_FACTOR = 4
EVERY_S = 60.0
"""How often the database is asked, for callbacks of another gateway that died."""
SPARE_S = 10.0
"""Seconds beyond the time of one try after which a callback is due again, as its gateway may have died."""

AWAY_S = 1.0
AWAY_MAX_S = 60.0
"""Seconds in which nothing is sent to a host that did not respond: doubled each time, up to the second
one."""
AWAY_HOSTS = 1000

LOGGED_MAX = 100
"""Refused callbacks that a gateway logs."""

_OK = range(200, 300)

Put = Callable[[str, bytes, Mapping[str, str]], Deferred[int]]
"""Puts a body to a URL and gives the status."""

Describe = Callable[[StoredJob], bytes | None]
"""Returns the callback body for an ended job; None if it came through another interface."""


class Callbacks:
    """Delivers the callbacks of ended jobs; the pending ones are in the database.

    Attributes:
        sent, failed, dropped: delivered; given up after the last try; dropped, as the job was deleted.
        describe: for each interface its `Describe`; the last one that returns something counts.
    """

    _log = Logger()

    def __init__(self, clock: IReactorTime, settings: CompatSettings, key: bytes, put: Put) -> None:
        """Sign with `key`, deliver by `put`; nothing is sent before `serve`."""
        self._clock = clock
        self._settings = settings
        self._key = key
        self._put = put
        self._jobs: Jobs | None = None
        self._running: dict[str, Deferred[None]] = {}
        self._large = DeferredLock()
        """Held for a callback whose job is large, so that few of these are in memory."""
        self._looking = self._look_again = False
        """The database is being asked; and a job has ended since."""
        self._timer: IDelayedCall | None = None
        self._away: dict[str, tuple[float, float]] = {}
        """Hosts that did not respond: until when nothing is sent there, and how long that pause is.

        Otherwise the callbacks to a host that is gone would hold up those to all others.
        """
        self._policy = Policy(settings.callback_allow)
        self._refused: set[str] = set()
        self.describe: list[Describe] = []
        self.sent = self.failed = self.dropped = 0

    def refusal(self, url: str) -> str:
        """Return why no callback may go to this URL; empty when one may.

        The operator reads of each host once, as only he can allow it.
        """
        why = self._policy.refusal(url)
        host = ascii(url.partition("://")[2].partition("/")[0][:80])
        if LISTS in why and host not in self._refused and len(self._refused) < LOGGED_MAX:
            self._refused.add(host)
            self._log.warn("a callback to {host} is refused: {lists}", host=host, lists=LISTS)
        return why

    @property
    def results(self) -> Mapping[str, int]:
        """Number of callbacks that were delivered, given up, and dropped."""
        return {"sent": self.sent, "failed": self.failed, "dropped": self.dropped}

    def serve(self, jobs: Jobs) -> None:
        """Start delivering the callbacks of these jobs, first those left over from before a restart."""
        self._jobs = jobs
        jobs.on_end.append(lambda job: None if job.callback_state is None else self.wake())
        self.wake()

    def stop(self) -> None:
        """Cancel what is under way; it is tried again after the next start."""
        self._jobs = None
        if self._timer is not None and self._timer.active():
            self._timer.cancel()
        for running in tuple(self._running.values()):
            running.cancel()

    def wake(self) -> None:
        """Send what is due, as far as there is capacity."""
        capacity = CONCURRENCY_MAX - len(self._running)
        self._look_again = self._looking
        if self._jobs is None or self._looking or capacity <= 0:
            return
        self._looking = True
        now, hold_s = self._jobs.now(), self._settings.callback_timeout_s + SPARE_S
        due = self._jobs.store.do(lambda database: database.claim_callbacks(capacity, now, hold_s))
        due.addCallbacks(self._send, self._failed)

    def _send(self, calls: DueCallbacks) -> None:
        self._looking = False
        if self._jobs is None:
            return
        for call in calls.due:
            if call.job not in self._running:
                running = self._running[call.job] = Deferred.fromCoroutine(self._attempt(self._jobs, call))
                running.addBoth(self._ended, call.job)
        if self._look_again:
            self.wake()
        elif calls.next_s is not None:
            self._wake_in(calls.next_s)
        elif self._settings.callback_allow:
            self._wake_in(EVERY_S)

    def _failed(self, failure: Failure) -> None:
        self._looking = False
        self._log.error("callbacks can't be read: {why}", why=failure.getErrorMessage())
        self._wake_in(EVERY_S)

    def _wake_in(self, seconds: float) -> None:
        if self._timer is not None and self._timer.active():
            self._timer.cancel()
        if self._jobs is not None:
            self._timer = self._clock.callLater(min(seconds, EVERY_S), self.wake)

    def _ended(self, result: object, job: str) -> None:
        self._running.pop(job, None)
        if self._jobs is None:
            return
        if isinstance(result, Failure):
            self._log.failure("internal error in a callback", result)
        self.wake()

    async def _attempt(self, jobs: Jobs, call: CallbackAttempt) -> None:
        """Try a callback once, and note how that went."""
        if self._away.get(_host(call), (0.0, 0.0))[0] > self._clock.seconds():
            return  # it is due again soon
        if call.size > LARGE:
            async with self._large:
                why = await self._deliver(jobs, call)
        else:
            why = await self._deliver(jobs, call)
        if why is None:
            self.dropped += 1
            return
        state, again_s = CallbackState.DELIVERED, None
        if why and call.attempt < self._settings.callback_tries:
            state, again_s = CallbackState.PENDING, PAUSE_S * PAUSE_FACTOR ** (call.attempt - 1)
        elif why:
            state = CallbackState.FAILED
            self.failed += 1
            self._log.warn("a callback to {url} was not delivered: {why}", url=call.url[:200], why=why[:200])
        else:
            self.sent += 1
        now = jobs.now()
        await jobs.store.do(lambda database: database.record_callback(call.job, state, now, again_s))

    async def _deliver(self, jobs: Jobs, call: CallbackAttempt) -> str | None:
        """Return why a callback failed; empty if it did not, None if its job is gone."""
        if why := self.refusal(call.url):  # the operator may have changed the list since
            return why
        if (job := await jobs.get(call.job)) is None:
            return None
        await job.wait()  # the database may know a moment earlier than the job itself
        body = next(filter(None, (describe(job) for describe in reversed(self.describe))), b"")
        signature = hmac.new(self._key, body, hashlib.sha256).hexdigest()
        headers = {"Content-Type": "application/json", SIGNATURE: f"sha256={signature}"}
        try:
            response = self._put(call.url, body, headers)
            status = await response.addTimeout(self._settings.callback_timeout_s, self._clock)
        except CancelledError:
            raise  # shutting down
        except Exception as error:  # whatever the remote server did: try again, or give up
            self._miss(_host(call))
            return f"{type(error).__name__}: {error}"
        self._away.pop(_host(call), None)
        return "" if status in _OK else f"status {status}"

    def _miss(self, host: str) -> None:
        """Send nothing to a host for a while."""
        now = self._clock.seconds()
        until, pause_s = self._away.get(host, (0.0, AWAY_S / 2))
        if until > now:  # another one that was under way at the same time
            return
        if len(self._away) >= AWAY_HOSTS:
            self._away.clear()
        pause_s = min(2 * pause_s, AWAY_MAX_S)
        self._away[host] = now + pause_s, pause_s


def _host(call: CallbackAttempt) -> str:
    return urlsplit(call.url).netloc


def callbacks_of(
    settings: CompatSettings,
    reactor: Any,
    read_secret: Callable[[Path, str, str], bytes],
) -> Callbacks:
    """Make a gateway's `Callbacks`; with an empty list of allowed hosts they can't send anything.

    For `read_secret` see `net.disk.atomic_write`.

    Raises:
        ConfigError: the key is not there, too short, or others can read it.
    """
    if not settings.callback_allow:
        return Callbacks(reactor, settings, b"", _no_put)
    path = Path(settings.callback_key_file)
    try:
        key = read_secret(path, "key of the callbacks", f"`openssl rand -hex 32 > {path}` makes one").strip()
    except EnvironmentFault as error:
        raise ConfigError(f"$.gateway.compat.callback_key_file: {error}") from error
    if len(key) < KEY_BYTES_MIN:
        raise ConfigError(
            f"$.gateway.compat.callback_key_file: {path} has {len(key)} bytes: write {KEY_BYTES_MIN} or more"
        )
    return Callbacks(reactor, settings, key, guarded_put(reactor, settings.callback_allow))


def guarded_put(reactor: Any, allowed: Sequence[str]) -> Put:
    """Make a `Put` that connects only to addresses that the `Policy` of `allowed` admits."""
    agent = Agent.usingEndpointFactory(reactor, _Endpoints(reactor, Policy(allowed)))
    client = HTTPClient(agent)
    steps = Cooperator(scheduler=lambda step: reactor.callLater(0.0, step))

    def put(url: str, body: bytes, headers: Mapping[str, str]) -> Deferred[int]:
        response = client.put(
            url,
            data=FileBodyProducer(BytesIO(body), steps),
            headers=Headers({name: [value] for name, value in headers.items()}),
            allow_redirects=False,
            unbuffered=True,
        )
        return cast("Deferred[int]", response.addCallback(_status))

    return put


def _status(response: IResponse) -> int:
    """Return the status; the connection is closed without reading the body, which nothing needs."""
    nobody = Protocol()
    response.deliverBody(nobody)
    cast(Any, nobody.transport).loseConnection()
    status: int = response.code
    return status


@implementer(IAgentEndpointFactory)
@attrs.frozen
class _Endpoints:
    """Makes the endpoints that the agent connects to."""

    _reactor: Any
    _policy: Policy

    def endpointForURI(self, uri: URI) -> IStreamClientEndpoint:
        """Return an endpoint that checks the address before it connects."""
        host = uri.host.decode("ascii")
        endpoint = _ResolvingEndpoint(self._reactor, self._policy, host, uri.port)
        if uri.scheme == b"https":
            return wrapClientTLS(optionsForClientTLS(host), endpoint)
        return endpoint


@implementer(IStreamClientEndpoint)
@attrs.frozen
class _ResolvingEndpoint:
    """Resolves a name and connects to the first of its addresses that is admitted."""

    _reactor: Any
    _policy: Policy
    _host: str
    _port: int

    def connect(self, protocolFactory: IProtocolFactory) -> Deferred[IProtocol]:
        """Connect; fails with ConnectError when no address is admitted."""
        receiver = _Receiver()
        self._reactor.nameResolver.resolveHostName(receiver, self._host, portNumber=self._port)

        def connect(addresses: list[IAddress]) -> Deferred[IProtocol]:
            for address in cast("list[Any]", addresses):
                if self._policy.admits(address.host):
                    kind = TCP6ClientEndpoint if ":" in address.host else TCP4ClientEndpoint
                    endpoint = kind(self._reactor, address.host, self._port)
                    return cast("Deferred[IProtocol]", endpoint.connect(protocolFactory))
            raise ConnectError(string=f"{self._host} has no permitted address: {LISTS}")

        return receiver.done.addCallback(connect)


@implementer(IResolutionReceiver)
class _Receiver:
    """Collects the addresses of a name."""

    def __init__(self) -> None:
        self._addresses: list[IAddress] = []
        self.done: Deferred[Any] = Deferred()

    def resolutionBegan(self, resolutionInProgress: IHostResolution) -> None:
        """Do nothing, as no address is known yet."""

    def addressResolved(self, address: IAddress) -> None:
        self._addresses.append(address)

    def resolutionComplete(self) -> None:
        if not self.done.called:
            self.done.callback(self._addresses)


def _no_put(_url: str, _body: bytes, _headers: Mapping[str, str]) -> Deferred[int]:
    """Stand in for a `Put` at a gateway that allows no hosts: nothing is ever sent."""
    return succeed(0)
