"""Members' IP addresses: literals are used as they are, names resolved regularly in the background."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from functools import partial
from ipaddress import ip_address

from twisted.internet.defer import Deferred, gatherResults, maybeDeferred
from twisted.internet.interfaces import IReactorTime
from twisted.logger import Logger
from twisted.python.failure import Failure

from cluster.ids import NodeId
from cluster.net.throttled_log import ThrottledLog
from cluster.timer import Timer

RESOLVE_INTERVAL_S = 60.0
RESOLVE_RETRY_S = 2.0
"""Shorter interval used while a member's name has never been resolved, and for dynamic addresses."""

Resolve = Callable[[str], Deferred[str]]
"""Resolves a name to one IP address, outside the reactor's thread: `reactor.resolve`."""


def is_ip_address(host: str) -> bool:
    """Whether this is an IP address and not a host name."""
    try:
        ip_address(host)
    except ValueError:
        return False
    return True


class Addresses:
    """Members' IP addresses. A name that does not resolve any longer keeps its last address.

    With `dynamic`, a named member has the source address of its latest authentic datagram: DNS caches are
    out of date for longer than an election may take. Only the names of silent members are resolved then,
    and an unchanged answer, which may be cached, replaces that address only after `RESOLVE_INTERVAL_S`.
    """

    def __init__(
        self, reactor: IReactorTime, hosts: Mapping[NodeId, str], resolve: Resolve, *, dynamic: bool = False
    ) -> None:
        """Literals are known at once, names from `start` on."""
        self._reactor = reactor
        self._resolve = resolve
        self._log = ThrottledLog(reactor, Logger(namespace="cluster.net.udp.addresses"))
        self._addresses = {node: host for node, host in hosts.items() if is_ip_address(host)}
        self._names = {node: host for node, host in hosts.items() if not is_ip_address(host)}
        self._dynamic = dynamic
        self._active: set[NodeId] = set()
        self._trusted_until: dict[NodeId, float] = {}
        self._last_resolved: dict[str, str] = {}
        self._timer = Timer(reactor)
        self._is_running = False

    def get(self, node: NodeId) -> str | None:
        return self._addresses.get(node)

    def set_hosts(self, hosts: Mapping[NodeId, str]) -> None:
        """Use a reloaded `members`. An unchanged name keeps its address; a new one is resolved at once."""
        names = {node: host for node, host in hosts.items() if not is_ip_address(host)}
        changed = {node: name for node, name in names.items() if self._names.get(node) != name}
        kept = {node: address for node, address in self._addresses.items() if node in names.keys() - changed}
        self._addresses = kept | {node: host for node, host in hosts.items() if node not in names}
        self._names = names
        for node in changed:
            self._active.discard(node)
            self._trusted_until.pop(node, None)
        if changed and self._is_running:
            self._resolve_silent_members()

    def on_authentic_datagram(self, node: NodeId, source: str) -> None:
        """Note the source address of an authentic datagram."""
        if self._dynamic and node in self._names:
            self._addresses[node] = source
            self._active.add(node)
            self._trusted_until[node] = self._reactor.seconds() + RESOLVE_INTERVAL_S

    def start(self) -> Deferred[None]:
        """Resolve every name, repeatedly until `stop`; the Deferred fires when all were tried once."""
        self._is_running = True
        return self._resolve_silent_members()

    def stop(self) -> None:
        """Stop resolving names."""
        self._is_running = False
        self._timer.cancel()

    def _resolve_silent_members(self) -> Deferred[None]:
        silent = {host for node, host in self._names.items() if node not in self._active}
        self._active.clear()
        lookups = gatherResults([self._resolve_name(host) for host in sorted(silent)])
        return lookups.addCallback(self._schedule_next_round)

    def _schedule_next_round(self, _results: Iterable[None]) -> None:
        self._timer.cancel()  # a reload starts a round beside the regular one
        if self._is_running and self._names:
            is_settled = not self._dynamic and self._names.keys() <= self._addresses.keys()
            self._timer.set(
                RESOLVE_INTERVAL_S if is_settled else RESOLVE_RETRY_S, self._resolve_silent_members
            )

    def _resolve_name(self, host: str) -> Deferred[None]:
        return maybeDeferred(self._resolve, host).addCallbacks(
            partial(self._on_resolved, host), partial(self._on_failure, host)
        )

    def _on_resolved(self, host: str, address: str) -> None:
        changed = self._last_resolved.get(host) != address
        self._last_resolved[host] = address
        for node, name in self._names.items():
            is_trusted = not changed and self._reactor.seconds() < self._trusted_until.get(node, 0.0)
            if name == host and node not in self._active and not is_trusted:
                self._addresses[node] = address

    def _on_failure(self, host: str, failure: Failure) -> None:
        self._log.warning(
            host, "{host} can't be resolved: {reason}", host=host, reason=failure.getErrorMessage()
        )
