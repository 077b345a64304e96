"""A node's HTTP port: its site, its HTTPS certificate, and the socket that the service manager keeps open."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from typing import Any

from twisted.internet.defer import Deferred, maybeDeferred, succeed
from twisted.internet.interfaces import IListeningPort

from cluster.config import NodeConfig
from cluster.errors import EnvironmentFault
from cluster.gateway.auth.origins import Origins
from cluster.gateway.routes.root import RootResource
from cluster.gateway.server.site import BoundedSite, CountResponse
from cluster.ids import Role
from cluster.net.clock import unix_seconds
from cluster.net.fd_limits import limit_gateway_settings
from cluster.net.tcp_listen import listen
from cluster.net.tls.https_certificate import HttpsCertificate
from cluster.telemetry.metrics import Reading
from cluster.telemetry.notify import Notifier
from cluster.telemetry.readings import http_readings, https_readings

SOCKET_NAME = "http"
"""The name under which the service manager keeps a gateway's port open while the gateway restarts."""


class HttpServer:
    """Serves one resource on the node's HTTP port.

    Attributes:
        site: the client connections and their limits.
        certificate: None unless the port serves HTTPS.
    """

    def __init__(
        self,
        config: NodeConfig,
        reactor: Any,
        *,
        resource: RootResource[Any],
        origins: Origins | None,
        count_response: CountResponse,
        log: Callable[[str], None],
    ) -> None:
        """Read the certificate, if there is one; no port is bound before `listen`."""
        self._reactor = reactor
        self._is_gateway = config.me.role is Role.GATEWAY
        self._port: IListeningPort | None = None
        self.site = BoundedSite(
            resource,
            settings=limit_gateway_settings(config),
            reactor=reactor,
            count_response=count_response,
            check_early=resource.site.check_early,
            refuse_body=resource.site.refuse_body,
            origins=origins,
        )
        self.site.log_reply = resource.site.unavailable_log.record
        self.certificate: HttpsCertificate | None = None
        if self._is_gateway and config.gateway.tls_certificate_file:
            self._enable_https(HttpsCertificate(config.gateway, unix_seconds), log)

    def listen(self, host: str, port: int, *, kept_fd: int | None, notifier: Notifier) -> None:
        """Take over the socket `kept_fd`, or bind one. A gateway gives a new socket to the service manager.

        Raises:
            EnvironmentFault: the port can't be bound.
        """
        self._port, is_inherited = listen(self._reactor, host, port, self.site, kept_fd)
        if self._is_gateway and not is_inherited:
            notifier.forget(SOCKET_NAME)
            notifier.keep(SOCKET_NAME, self._port.fileno())  # type: ignore[attr-defined]  # a TCP port has it

    def stop_listening(self) -> Deferred[Any]:
        """Close the port, unless it is closed already; open connections stay."""
        port = self._port
        self._port = None
        return succeed(None) if port is None else maybeDeferred(port.stopListening)

    def read_metrics(self) -> Iterator[Reading]:
        """Yield the metrics of the connections and of the certificate."""
        yield from http_readings(self.site.connections, self.site.table.evicted, self.site.body_bytes)
        if (certificate := self.certificate) is not None:
            yield from https_readings(certificate.begins_at, certificate.expires_at, certificate.reload_ok)

    def _enable_https(self, certificate: HttpsCertificate, log: Callable[[str], None]) -> None:
        self.certificate = certificate
        self.site.tls_options = lambda: certificate.options
        try:
            certificate.require_current()
        except EnvironmentFault as error:
            log(f"clients will refuse the HTTPS certificate: {error}")
