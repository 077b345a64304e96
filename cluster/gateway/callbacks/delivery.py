"""Callbacks: signed HTTP requests, sent in the background so that no client waits for them.

They are sent a few at a time and tried a few times, also after a restart of the gateway. One that still fails
is given up and counted, as its client can still ask for the result.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from twisted.internet.defer import CancelledError, Deferred, DeferredLock, succeed
from twisted.internet.interfaces import IReactorTime
from twisted.logger import Logger

from cluster.backoff import increase_backoff
from cluster.config import CompatSettings
from cluster.core.shared.private_text import PRIVATE
from cluster.errors import ConfigError, EnvironmentFault
from cluster.gateway.callbacks.allowed_urls import LISTS, Policy, UrlRefusal
from cluster.gateway.callbacks.backoff import choose_delay, compute_longest_delay
from cluster.gateway.callbacks.http_client import CallbackResponse, Send, make_sender
from cluster.gateway.callbacks.signatures import Signer
from cluster.gateway.claim_loop import Claim, ClaimLoop
from cluster.gateway.jobs.jobs import Jobs
from cluster.gateway.jobs.stored_job import StoredJob
from cluster.gateway.store.callbacks import CallbackAttempt
from cluster.gateway.store.records import LARGE, CallbackState
from cluster.gateway.store.store import JobStore
from cluster.gateway.store.waits import Wait

KEY_BYTES_MIN = 16
CONCURRENCY_MAX = 16
POLL_S = 60.0
"""How often the store is polled, for callbacks of another gateway that died."""
HOLD_MARGIN_S = 10.0
"""Seconds beyond an attempt's timeout after which a callback is due again, as its gateway may have died."""

HOST_BACKOFF_S = 1.0
HOST_BACKOFF_MAX_S = 60.0
"""Seconds in which nothing is sent to a host that did not respond. The backoff doubles each time."""
BACKOFF_HOSTS_MAX = 1000

LOGGED_MAX = 100
"""Refused callbacks that a gateway logs."""

_OK = range(200, 300)

Describe = Callable[[StoredJob], bytes | Deferred[bytes] | None]
"""Returns the callback body for an ended job; None if it came through another interface."""


class Callbacks:
    """Delivers the callbacks of ended jobs; the pending ones are in the database.

    Attributes:
        sent, failed, dropped: delivered; given up after the last try or a 410; dropped with their jobs.
        describe: for each interface its `Describe`; the last one that returns something counts.
    """

    _log = Logger()

    def __init__(self, clock: IReactorTime, settings: CompatSettings, key: bytes, send: Send) -> None:
        """Sign with `key`, deliver by `send`; nothing is sent before `serve`."""
        self._clock = clock
        self._settings = settings
        self.signer = Signer(key)
        self._send_request = send
        self._loop: ClaimLoop[CallbackAttempt] | None = None
        self._large = DeferredLock()
        """Held for a callback whose job is large, so that few of these are in memory."""
        self._backoffs: dict[str, tuple[float, float]] = {}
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
        host = ascii(re.split("[/?#]", url.partition("://")[2])[0].rpartition("@")[2][:80])
        is_unlisted = why in {UrlRefusal.DISABLED, UrlRefusal.NOT_LISTED}
        if is_unlisted and host not in self._refused and len(self._refused) < LOGGED_MAX:
            self._refused.add(host)
            self._log.warn("a callback is refused: {lists}" + PRIVATE + "{host}", host=host, lists=LISTS)
        return why.value if why else ""

    @property
    def results(self) -> Mapping[str, int]:
        """Number of callbacks that were delivered, given up, and dropped."""
        return {"sent": self.sent, "failed": self.failed, "dropped": self.dropped}

    def serve(self, jobs: Jobs) -> None:
        """Start delivering the callbacks of these jobs, first those left over from before a restart."""
        claim = partial(self._claim, jobs)
        attempt = partial(self._attempt, jobs)
        loop = self._loop = ClaimLoop(self._clock, claim, attempt, lambda call: call.job, POLL_S)
        jobs.on_end.append(lambda job: None if job.callback_state is None else loop.wake())
        loop.start()

    def stop(self) -> None:
        """Cancel the deliveries in progress; they are retried after the next start."""
        if self._loop is not None:
            self._loop.stop()

    def _claim(self, jobs: Jobs, in_progress: Sequence[CallbackAttempt]) -> Deferred[Claim[CallbackAttempt]]:
        capacity = CONCURRENCY_MAX - len(in_progress)
        if capacity <= 0:
            return succeed(Claim((), None))
        now = jobs.now()
        hold_s = self._settings.callback_timeout_s + HOLD_MARGIN_S

        def claim(store: JobStore) -> Claim[CallbackAttempt]:
            calls = store.claim_callbacks(capacity, now, hold_s)
            if calls.next_s is not None:
                return Claim(calls.due, min(calls.next_s, POLL_S))
            return Claim(calls.due, POLL_S if self._settings.callback_allow else None)

        return jobs.store.do(claim)

    async def _attempt(self, jobs: Jobs, call: CallbackAttempt) -> None:
        """Try a callback once, and note how that went."""
        if self._backoffs.get(_host(call), (0.0, 0.0))[0] > self._clock.seconds():
            return  # it is due again soon
        if call.size > LARGE:
            async with self._large:
                result = await self._deliver(jobs, call)
        else:
            result = await self._deliver(jobs, call)
        if result is None:
            self.dropped += 1
            return
        response = result if isinstance(result, CallbackResponse) else None
        now = jobs.now()
        again_s = None
        if response is not None and response.status in _OK:
            state = CallbackState.DELIVERED
            self.sent += 1
        elif call.attempt < self._settings.callback_tries and (
            again_s := choose_delay(call.attempt, response, now)
        ):
            state = CallbackState.PENDING
        else:
            state = CallbackState.FAILED
            self.failed += 1
            why = result if isinstance(result, str) else f"status {result.status}"
            text = "the callback of job {job:.8} was not delivered" + PRIVATE + "to {host}: {why}"
            self._log.warn(text, job=call.job, host=_host(call), why=why[:200])
        await jobs.store.do(lambda database: database.record_callback(call.job, state, now, again_s))

    async def _deliver(self, jobs: Jobs, call: CallbackAttempt) -> CallbackResponse | str | None:
        """Return the receiver's response, or why there is none; None if the job is gone."""
        if why := self.refusal(call.url):  # the operator may have changed the list since
            return why
        if (job := await jobs.get(call.job)) is None:
            return None
        await job.wait()  # the database may know a moment earlier than the job itself
        descriptions = (describe(job) for describe in reversed(self.describe))
        described = next((one for one in descriptions if one is not None), b"")
        body = described if isinstance(described, bytes) else await described
        message_id = f"msg_{job.id}_{int(job.created)}"  # an idempotency key can bring an expired id back
        signatures = self.signer.sign(job.tenant, message_id, jobs.now(), body)
        headers = {"Content-Type": "application/json", **signatures}
        try:
            pending = self._send_request(call.method, call.url, body, headers)
            response = await pending.addTimeout(self._settings.callback_timeout_s, self._clock)
        except CancelledError:
            raise  # shutting down
        except Exception as error:  # whatever the remote server did: try again, or give up
            self._back_off(_host(call))
            return f"{type(error).__name__}: {error}"
        self._backoffs.pop(_host(call), None)
        return response

    def _back_off(self, host: str) -> None:
        """Send nothing to a host for a while."""
        now = self._clock.seconds()
        until, pause_s = self._backoffs.get(host, (0.0, 0.0))
        if until > now:  # another one that was under way at the same time
            return
        if len(self._backoffs) >= BACKOFF_HOSTS_MAX:
            self._backoffs.clear()
        pause_s = increase_backoff(pause_s, min_s=HOST_BACKOFF_S, max_s=HOST_BACKOFF_MAX_S)
        self._backoffs[host] = now + pause_s, pause_s


def _host(call: CallbackAttempt) -> str:
    return urlsplit(call.url).netloc


def describe_wait(settings: CompatSettings) -> Wait:
    """Return how long a stored callback may wait: for its claim, and after each failed attempt."""
    hold_s = settings.callback_timeout_s + HOLD_MARGIN_S
    delays_s = map(compute_longest_delay, range(1, settings.callback_tries))
    return Wait("calls", "due", [hold_s, *delays_s])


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
        return Callbacks(reactor, settings, b"", _send_nothing)
    path = Path(settings.callback_key_file)
    try:
        key = read_secret(path, "key of the callbacks", f"`openssl rand -hex 32 > {path}` makes one").strip()
    except EnvironmentFault as error:
        raise ConfigError(f"$.gateway.compat.callback_key_file: {error}") from error
    if len(key) < KEY_BYTES_MIN:
        raise ConfigError(
            f"$.gateway.compat.callback_key_file: {path} has {len(key)} bytes: write {KEY_BYTES_MIN} or more"
        )
    return Callbacks(reactor, settings, key, make_sender(reactor, settings.callback_allow))


def _send_nothing(*_request: object) -> Deferred[CallbackResponse]:
    """Stand in for a `Send` at a gateway that allows no hosts: nothing is ever sent."""
    return succeed(CallbackResponse(0))
