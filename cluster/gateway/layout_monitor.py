"""Tells the core what a gateway knows of a replicated layout: its database, and its virtual address."""

from __future__ import annotations

import socket
from collections.abc import Callable
from functools import partial
from http import HTTPStatus

import msgspec

from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IReactorTime
from twisted.logger import Logger
from twisted.python.failure import Failure
from twisted.web.iweb import IAgent, IResponse

from cluster.api.job_store import JobStoreStatus
from cluster.config.gateway import DatabaseHost, GatewaySettings
from cluster.core.events import LayoutObserved
from cluster.core.health.database import HostReport, assess_hosts, assess_standbys
from cluster.errors import RemoteProtocolError
from cluster.response_body import read_body
from cluster.timer import Timer
from cluster.wire.layout_health import DatabaseHealth

POLL_S = 5.0
TIMEOUT_S = 4.5
"""Above a host's own timeouts for Patroni and etcd, and below `POLL_S`."""
FAILURES_MAX = 2
"""Failed requests in a row after which a host is unreachable; a single one may be due to load."""
REPORT_BYTES_MAX = 64 * 1024

NOT_ASKED = "it has not been asked yet"
NO_REPORT = "it sends no health report: the host is down, or its service javacluster-database-health"

FetchReport = Callable[[DatabaseHost], Deferred[HostReport]]


def fetch_report(agent: IAgent, host: DatabaseHost) -> Deferred[HostReport]:
    """Request a host's report. Fails with `RemoteProtocolError` if the response is none, or another's."""

    def read(response: IResponse) -> Deferred[HostReport]:
        return read_body(response, REPORT_BYTES_MAX).addCallback(decode, response.code)

    def decode(body: bytes, status: int) -> HostReport:
        if status != HTTPStatus.OK:
            raise RemoteProtocolError(f"it responds with status {status}, and no health report")
        try:
            report = msgspec.json.decode(body, type=HostReport)
        except (msgspec.DecodeError, UnicodeDecodeError) as error:
            raise RemoteProtocolError("its health report is malformed") from error
        if report.name != host.name:
            raise RemoteProtocolError("another host responds at its address: check gateway.database_hosts")
        return report

    address = f"[{host.host}]" if ":" in host.host else host.host
    return agent.request(b"GET", f"http://{address}:{host.port}/".encode()).addCallback(read)


def is_local_address(address: str) -> bool:
    """Whether this host has an IP address. Sends nothing.

    Binding alone succeeds for any address if `ip_nonlocal_bind` is set. But the kernel finds a route only
    from a source that it has.
    """
    family = socket.AF_INET6 if ":" in address else socket.AF_INET
    try:
        with socket.socket(family, socket.SOCK_DGRAM) as probe:
            probe.bind((address, 0))
            probe.connect(probe.getsockname())
    except OSError:
        return False
    return True


class LayoutMonitor:
    """Polls the hosts of the database, so that status and metrics never wait for them."""

    _log = Logger()

    def __init__(
        self,
        settings: GatewaySettings,
        clock: IReactorTime,
        *,
        fetch: FetchReport,
        store_status: Callable[[], JobStoreStatus],
        feed: Callable[[LayoutObserved], None],
    ) -> None:
        self._settings = settings
        self._clock = clock
        self._fetch = fetch
        self._store_status = store_status
        self._feed = feed
        self._reports: dict[str, HostReport | str] = {
            host.name: NOT_ASKED for host in settings.database_hosts
        }
        self._failures = dict.fromkeys(self._reports, 0)
        self._requests: dict[str, Deferred[None]] = {}
        self._logged_faults: set[str] = set()
        self._timer = Timer(clock)

    def start(self) -> None:
        """Begin to poll; the core must be running."""
        self._publish()
        self._timer.repeat(POLL_S, self._poll)

    def stop(self) -> None:
        """Stop polling, and abort the requests in flight."""
        self._timer.close()
        for request in list(self._requests.values()):
            request.cancel()

    def _poll(self) -> None:
        if not self._settings.database_hosts:
            self._publish()
        if self._requests:  # the reactor was too late for their timeouts
            return
        for host in self._settings.database_hosts:
            request = self._fetch(host).addTimeout(TIMEOUT_S, self._clock)
            self._requests[host.name] = request.addCallbacks(self._on_report, partial(self._on_failure, host))
        for name, finished in list(self._requests.items()):
            finished.addCallback(self._on_request_ended, name)

    def _on_report(self, report: HostReport) -> None:
        self._reports[report.name] = report
        self._failures[report.name] = 0

    def _on_failure(self, host: DatabaseHost, failure: Failure) -> None:
        self._failures[host.name] += 1
        if self._failures[host.name] >= FAILURES_MAX or isinstance(self._reports[host.name], str):
            is_explained = isinstance(failure.value, RemoteProtocolError)
            self._reports[host.name] = failure.getErrorMessage() if is_explained else NO_REPORT

    def _on_request_ended(self, _result: None, name: str) -> None:
        """Publish only whole rounds: roles and lags compare the reports with each other."""
        del self._requests[name]
        if not self._requests and not self._timer.is_closed:
            self._log_changes(self._publish())

    def _publish(self) -> DatabaseHealth | None:
        address = self._settings.virtual_address
        database = self._assess_database()
        self._feed(LayoutObserved(database, holds_address=bool(address) and is_local_address(address)))
        return database

    def _assess_database(self) -> DatabaseHealth | None:
        if self._reports:
            return assess_hosts(self._reports)
        expected = self._settings.database_standbys
        if expected is None:
            return None
        store = self._store_status()
        if not store.ok or store.replication is None:
            return assess_standbys(expected, None, None)
        return assess_standbys(expected, store.replication.standbys, store.replication.synchronous)

    def _log_changes(self, database: DatabaseHealth | None) -> None:
        """Log the beginning and the end of each host's faults."""
        hosts = () if database is None else database.hosts
        faults = {
            f"database host {host.name}: {fault.cause}": fault.detail
            for host in hosts
            for fault in host.faults
        }
        for subject in sorted(faults.keys() - self._logged_faults):
            self._log.warn("{subject}: {detail}", subject=subject, detail=faults[subject])
        for subject in sorted(self._logged_faults - faults.keys()):
            self._log.warn("{subject}: this fault has ended", subject=subject)
        self._logged_faults = set(faults)
