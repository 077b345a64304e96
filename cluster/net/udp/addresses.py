"""Members' IP addresses: literals are used as they are, names resolved regularly while traffic goes on."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from functools import partial
from ipaddress import ip_address

from twisted.internet.defer import Deferred, gatherResults, maybeDeferred
from twisted.internet.interfaces import IDelayedCall, IReactorTime
from twisted.logger import Logger
from twisted.python.failure import Failure

from cluster.ids import NodeId
from cluster.net.throttled_log import LimitedLog

RESOLVE_EVERY_S = 60.0
RESOLVE_AGAIN_S = 2.0
"""Shorter interval used while a member's name has never been resolved, and for dynamic addresses."""

Resolve = Callable[[str], Deferred[str]]
"""Resolves a name to one IP address, outside the reactor's thread: `reactor.resolve`."""


def is_literal(host: str) -> bool:
    """Whether this is an IP address and no name."""
    try:
        ip_address(host)
    except ValueError:
        return False
    return True


class Addresses:
    """Members' IP addresses. A name that does not resolve any longer keeps its last address.

    With `dynamic`, a named member has the source address of its latest authentic datagram: DNS caches are
    out of date for longer than an election may take. Only the names of silent members are resolved then,
    and an unchanged answer, which may be cached, replaces that address only after `RESOLVE_EVERY_S`.
    """

    def __init__(
        self, reactor: IReactorTime, hosts: Mapping[NodeId, str], resolve: Resolve, *, dynamic: bool = False
    ) -> None:
        """Literals are known at once, names from `start` on."""
        self._reactor = reactor
        self._resolve = resolve
        self._log = LimitedLog(reactor, Logger(namespace="cluster.net.udp.addresses"))
        self._known = {node: host for node, host in hosts.items() if is_literal(host)}
        self._names = {node: host for node, host in hosts.items() if not is_literal(host)}
        self._dynamic = dynamic
        self._heard: set[NodeId] = set()
        self._trusted_until: dict[NodeId, float] = {}
        self._answers: dict[str, str] = {}
        self._timer: IDelayedCall | None = None
        self._running = False

    def get(self, node: NodeId) -> str | None:
        """The node's address, if it is known."""
        return self._known.get(node)

    def heard(self, node: NodeId, source: str) -> None:
        """Note the source address of an authentic datagram."""
        if self._dynamic and node in self._names:
            self._known[node] = source
            self._heard.add(node)
            self._trusted_until[node] = self._reactor.seconds() + RESOLVE_EVERY_S

    def start(self) -> Deferred[None]:
        """Resolve every name, repeatedly until `stop`; the Deferred fires when all were tried once."""
        self._running = True
        return self._round()

    def stop(self) -> None:
        """Resolve no more."""
        self._running = False
        if self._timer is not None and self._timer.active():
            self._timer.cancel()

    def _round(self) -> Deferred[None]:
        silent = {host for node, host in self._names.items() if node not in self._heard}
        self._heard.clear()
        tried = gatherResults([self._try(host) for host in sorted(silent)])
        return tried.addCallback(self._arm)

    def _arm(self, _tried: Iterable[None]) -> None:
        if self._running and self._names:
            settled = not self._dynamic and self._names.keys() <= self._known.keys()
            self._timer = self._reactor.callLater(
                RESOLVE_EVERY_S if settled else RESOLVE_AGAIN_S, self._round
            )

    def _try(self, host: str) -> Deferred[None]:
        return maybeDeferred(self._resolve, host).addCallbacks(
            partial(self._resolved, host), partial(self._failed, host)
        )

    def _resolved(self, host: str, address: str) -> None:
        changed = self._answers.get(host) != address
        self._answers[host] = address
        for node, name in self._names.items():
            trusted = not changed and self._reactor.seconds() < self._trusted_until.get(node, 0.0)
            if name == host and node not in self._heard and not trusted:
                self._known[node] = address

    def _failed(self, host: str, failure: Failure) -> None:
        self._log.warning(
            host, "{host} can't be resolved: {reason}", host=host, reason=failure.getErrorMessage()
        )
