"""The composition root: the one module that knows all the parts of a node.

The order matters, both at the start and at the stop. Start: the record and the secrets are read, every port
is bound, the core starts, and only then the compiler and the JVMs warm up, so that a node votes and follows
long before it can run a program. If any step fails, everything is closed again and the error is reported in
one line. Stop (W10): a gateway closes its port first, while connected clients may still send requests; then
the core hands over and drains. When it reports `Stopped` (or the drain timeout has passed), responses are
flushed, and programs, channels and sockets are closed.
"""

from __future__ import annotations

import os
import secrets
import signal
import sys
from collections.abc import Callable, Iterator, Mapping
from functools import partial
from pathlib import Path
from random import SystemRandom
from types import MappingProxyType
from typing import TYPE_CHECKING, Any

import attrs

from twisted.internet.defer import Deferred, inlineCallbacks, maybeDeferred, succeed
from twisted.internet.interfaces import IListeningPort
from twisted.logger import Logger, globalLogPublisher
from twisted.python.failure import Failure

from cluster.api.job_store import JobStoreStatus
from cluster.config import NodeConfig
from cluster.config import tokens as tokens_file
from cluster.core.effects import Level, Respond
from cluster.core.events import (
    CapacityChanged,
    DrainChanged,
    HostFaultChanged,
    RunFinished,
    RunnerOfferChanged,
    RunnerPreparing,
    RunNotStarted,
    StopRequested,
)
from cluster.core.membership.node_metadata import PREPARING
from cluster.core.node import NodeCore
from cluster.core.record import Record
from cluster.core.snapshots import NodeSettings, initial_metadata
from cluster.errors import ClusterError, EnvironmentFault
from cluster.gateway.auth.operators import OperatorAuth
from cluster.gateway.auth.tokens_and_rate_limits import access_of
from cluster.gateway.cluster_view import ClusterView, view_of
from cluster.gateway.context import NodeContext
from cluster.gateway.core_bridge import CoreBridge
from cluster.gateway.routes.app import node_resource
from cluster.gateway.server.offloader import run_in_thread
from cluster.gateway.server.site import BoundedSite, make_site
from cluster.ids import Boot, NodeId, Role, voters_hash
from cluster.limits import JOINED_MAX
from cluster.net.clock import now, unix_seconds
from cluster.net.disk.atomic_write import read_secret
from cluster.net.disk.drain_mark import DrainMark
from cluster.net.disk.state_file import RecordStore
from cluster.net.driver import Adapters, Driver
from cluster.net.fd_limits import (
    count_joined_channels,
    count_slots,
    limit_dialogue_settings,
    limit_gateway_settings,
)
from cluster.net.signals import SKIP_DRAIN
from cluster.net.tcp_listen import listen
from cluster.net.tls.connections import Channels, build_endpoints
from cluster.net.tls.https_certificate import HttpsCertificate
from cluster.net.tls.identity import (
    Identity,
    load_authority_key,
    load_keyring,
    load_tls_options,
    read_certificate_expiry,
    require_identity,
)
from cluster.net.udp.addresses import Addresses, is_ip_address
from cluster.net.udp.flood_guard import FloodGuard
from cluster.net.udp.socket import DatagramPort
from cluster.self_checks import SelfChecks
from cluster.telemetry.logs import RECEIVED, SENT, LogObserver, NodeLogs
from cluster.telemetry.metrics import Metrics, Reading
from cluster.telemetry.notify import Notifier
from cluster.telemetry.readings import (
    access_readings,
    callback_readings,
    dialogue_readings,
    http_readings,
    https_readings,
    java_readings,
    job_readings,
    loop_readings,
    machine_readings,
    readings_of,
    store_readings,
    traffic_readings,
)
from cluster.telemetry.refusal_report import RefusalReport
from cluster.telemetry.start_report import StartReport
from cluster.wire.jobs import Job, JobResult
from cluster.wire.messages import Datagram, Feed
from cluster.wire.runtimes import Offer
from cluster.wire.sealing import Opener, Sealer

if TYPE_CHECKING:
    from cluster.gateway.callbacks.delivery import Callbacks
    from cluster.gateway.extension import Extension
    from cluster.gateway.jobs.jobs import Jobs
    from cluster.java.runner import JavaRunner
    from cluster.java.sandbox.sandbox import SandboxReport


@attrs.define
class RunnerRuns:
    """Performs the effects that concern runs, and reports to the core how a run ended."""

    runner: JavaRunner
    checks: SelfChecks
    driver: Driver | None = None

    def start(self, job: Job, remaining_s: float) -> None:
        """Compile and run a job, and report its end to the core."""

        def finished(outcome: JobResult | None) -> None:
            if self.driver is not None:
                self.driver.feed(RunNotStarted(job.id) if outcome is None else RunFinished(job.id, outcome))

        self.checks.supervise(job, self.runner.run(job, remaining_s)).addCallback(finished)

    def stop(self, job: str) -> None:
        """Stop a job now."""
        self.runner.cancel(job)

    def resend_progress(self, job: str) -> None:
        """Send a job's live output again from the beginning."""
        self.runner.repeat(job)

    def feed(self, feed: Feed) -> None:
        """Pass input or an order to an interactive job."""
        self.runner.feed(feed)

    def resume(self, job: str) -> None:
        """Continue an interactive job that has a slot again."""
        self.runner.resume(job)


class NoRuns:
    """Stands in for `RunnerRuns` on a gateway, which is never asked to run anything."""

    def start(self, job: Job, remaining_s: float) -> None:
        """Fail: a gateway runs no jobs."""
        raise AssertionError(f"a gateway was told to run job {job.id} ({remaining_s} s)")

    def stop(self, job: str) -> None:
        """Fail: a gateway has no job to stop."""
        raise AssertionError(f"a gateway was told to stop job {job}")

    def resend_progress(self, job: str) -> None:
        """Fail: a gateway has no job with live output."""
        raise AssertionError(f"a gateway was told to repeat the progress of job {job}")

    def feed(self, feed: Feed) -> None:
        """Fail: a gateway has no job that takes input."""
        raise AssertionError(f"a gateway was told to feed job {feed.job}")

    def resume(self, job: str) -> None:
        """Fail: a gateway has no job to resume."""
        raise AssertionError(f"a gateway was told to resume job {job}")


DRAIN_GRACE_S = 2.0
"""Extra time after the core's own drain timeout, before the node stops without waiting for the core."""

HTTP = "http"
"""The name under which the service manager keeps a gateway's port open while the gateway restarts."""

JOB_ID_BYTES = 16


def _should_align(config: NodeConfig) -> bool:
    """Whether the nodes should send their periodic datagrams at the same instants.

    A node wakes up with cold CPU caches, so one burst costs it less than the same datagrams one by one. Only
    the nodes of one host have the same clock. In a cluster where gossip needs several hops, simultaneous
    rounds would spread it more slowly.
    """
    hosts = {member.host for member in config.members}
    return len(hosts) == 1 and len(config.members) <= config.gossip.fanout + 1


def start(
    config: NodeConfig,
    reactor: Any,
    sockets: Mapping[str, int],
) -> Deferred[None]:
    """Run one node; `sockets` are the sockets that a service manager held for it, by name (`kept_sockets`).

    Returns:
        Fires when the node has stopped, after SIGTERM or SIGINT. Fails with EnvironmentFault or ConfigError
        when it can't start, after everything was closed again.
    """
    return Node(config, reactor, sockets).start()


class Node:
    """One node's parts, and the order in which they start and stop."""

    _log = Logger()

    def __init__(
        self,
        config: NodeConfig,
        reactor: Any,
        sockets: Mapping[str, int] = MappingProxyType({}),
    ) -> None:
        """Nothing is opened before `start`."""
        self._config = config
        self._reactor = reactor
        self._me = NodeId(config.node)
        self._sockets = sockets
        self._ended: Deferred[None] = Deferred()
        self._http: list[IListeningPort] = []
        self._stopping = False
        self._drain = True
        self._drain_calls: Callable[[float], Deferred[None]] = lambda _timeout_s: succeed(None)
        self._core_stopped: Deferred[None] = Deferred()
        self._opened: list[tuple[str, Any]] = []
        self._weak_sandbox: bool | None = None
        self._sandbox_level = ""
        self._site: BoundedSite | None = None
        self._https: HttpsCertificate | None = None
        self._callbacks: Callbacks | None = None
        self._jobs: Jobs | None = None
        self._extensions: list[Extension] = []
        self._store_status: Callable[[], JobStoreStatus | None] = lambda: None
        self._refusals = RefusalReport(
            reactor, lambda text: self._logs.write(Level.SUMMARY, f"{self._me}: {text}")
        )
        self._start_report = StartReport(
            reactor,
            lambda text: self._logs.write(Level.SUMMARY, f"{self._me}: {PREPARING}{text}"),
            lambda text: self._feed(RunnerPreparing(text)),
        )

    # --- start --------------------------------------------------------------------------------------

    def start(self) -> Deferred[None]:
        """See the module's `start`."""
        try:
            self._open()
        except Exception:  # reported through the Deferred, whatever it is
            self._take_down(Failure())
            return self._ended
        self._reactor.addSystemEventTrigger("before", "shutdown", self.stop)
        if self._runner is not None:
            self._runner.start().addCallbacks(self._runner_started, self._runner_failed)
        return self._ended

    def _open(self) -> None:
        """Read the record and the secrets, bind every port, start the core."""
        config = self._config
        reactor = self._reactor
        me = self._me
        self._logs = NodeLogs(config.log, reactor, unix_seconds, sys.stdout)
        self._opened.append(("logs", self._logs.close))
        self._opened.append(("refusals", self._refusals.close))
        observer = LogObserver(self._logs)
        globalLogPublisher.addObserver(observer)
        self._opened.append(("observer", lambda: globalLogPublisher.removeObserver(observer)))
        store = RecordStore(Path(config.state_directory), reactor)
        self._opened.append(("store", store.close))
        record = store.load(config.cluster, me, voters_hash(config.cluster, config.voters))
        self._runner = self._make_runner()
        core = self._make_core(record)
        self._core = core
        self._certificate_ends = read_certificate_expiry(config.tls)
        self._requests = CoreBridge(self._feed, lambda: secrets.token_hex(JOB_ID_BYTES))
        self._metrics = Metrics(self._readings)
        self._access = access_of(config.gateway, lambda: now(reactor))
        self._datagrams = self._make_datagrams(Boot(record.boot))
        self._channels = self._make_channels()
        jdks = self._runner.integrity if self._runner is not None else None
        self._checks = SelfChecks(
            reactor, Path(config.state_directory), self._feed, jdks, lambda: self._store_status()
        )
        runs = RunnerRuns(self._runner, self._checks) if self._runner is not None else NoRuns()
        self._driver = Driver(
            core,
            reactor,
            Adapters(
                datagrams=self._datagrams,
                channels=self._channels,
                store=store,
                runs=runs,
                respond=self._answer,
                log=lambda effect: self._logs.write(effect.level, effect.text),
                on_stopped=self._on_core_stopped,
                stream_progress=self._requests.show,
                stream_dialogue=self._requests.show_dialogue,
            ),
        )
        if isinstance(runs, RunnerRuns):
            runs.driver = self._driver
        self._notifier = Notifier.from_environment(os.environ, reactor)
        self._opened.append(("notifier", self._notifier.close))
        self._drain_mark = DrainMark(
            Path(config.state_directory),
            partial(run_in_thread, reactor),
            lambda drained: self._feed(DrainChanged(drained)),
        )
        self._bind()
        self._opened.append(("driver", self._driver.stop))
        self._driver.start()
        if self._drain_mark.is_set:  # before the reactor delivers the first message
            self._feed(DrainChanged(drained=True))
        self._opened.append(("checks", self._checks.stop))
        self._checks.start()
        if self._jobs is not None:
            self._jobs.start()
        signal.signal(signal.SIGHUP, lambda *_: reactor.callFromThread(self._reread_keys))
        signal.signal(SKIP_DRAIN, self._skip_drain)
        self._notifier.ready()

    def _make_core(self, record: Record) -> NodeCore:
        metadata = initial_metadata(self._config, record.boot)
        settings = attrs.evolve(NodeSettings.of(self._config), aligned=_should_align(self._config))
        return NodeCore(settings, record, metadata, SystemRandom(), now(self._reactor))

    def _make_runner(self) -> JavaRunner | None:
        config = self._config
        if config.me.role is Role.GATEWAY:
            return None
        from cluster.java.runner import JavaRunner  # a tenth of all imports, which gateways do without

        runner = JavaRunner(
            self._reactor,
            config.java,
            config.sandbox,
            Path(config.state_directory),
            count_slots(config),
            config.limits_max,
            lambda slots: self._feed(CapacityChanged(slots)),
            self._feed,
            lambda trouble: self._feed(HostFaultChanged(trouble)),
            config.limits,
            self._start_report.step,
            self._on_offer,
            limit_dialogue_settings(config),
        )
        self._opened.append(("runner", runner.stop))
        return runner

    def _make_datagrams(self, boot: Boot) -> DatagramPort:
        config = self._config
        me = self._me
        keyring = load_keyring(Path(config.key_file))
        members = [NodeId(member.id) for member in config.members]
        hosts = {NodeId(member.id): member.host for member in config.members}
        addresses = Addresses(self._reactor, hosts, self._reactor.resolve, dynamic=config.dynamic_addresses)
        self._addresses = addresses
        self._opened.append(("addresses", addresses.stop))
        addresses.start()
        ports = {NodeId(member.id): member.udp for member in config.members}

        def configured() -> Iterator[tuple[str, int]]:
            return ((host, port) for node, port in ports.items() if (host := addresses.get(node)) is not None)

        return DatagramPort(
            self._reactor,
            me,
            ports,
            addresses,
            Sealer(keyring, config.cluster, me, boot),
            Opener(keyring, config.cluster, me, members, JOINED_MAX),
            FloodGuard(self._reactor, config.cluster, me, configured),
            self._feed,
            self._traffic,
            lambda sender, boot, source: self._core.is_claim(sender, boot, source, now(self._reactor)),
        )

    def _make_channels(self) -> Channels:
        config = self._config
        require_identity(config.tls, Identity(config.cluster, config.me.role, self._me))
        peers = [member for member in config.members if member.role is Role.PEER]
        return Channels(
            self._reactor,
            config.cluster,
            self._me,
            build_endpoints(self._reactor, peers, self._addresses.get if config.dynamic_addresses else None),
            frozenset(NodeId(member.id) for member in config.members),
            load_tls_options(config.tls),
            SystemRandom(),
            self._feed,
            count_joined_channels(config),
        )

    def _bind(self) -> None:
        """Bind every port before anything is sent; if one is taken, the start fails and names it."""
        config = self._config
        member = config.me
        host = config.listen or member.host
        if not is_ip_address(host):
            raise EnvironmentFault(
                f"this node can't listen on the name `{host}`: set $.listen to its IP address in node.yml"
            )
        self._opened.append(("datagrams", self._datagrams.stop))
        self._datagrams.listen(host, member.udp)
        self._opened.append(("channels", self._channels.stop))
        if member.tcp and member.role is Role.PEER:
            self._channels.listen(host, member.tcp)
        if member.http:
            self._listen_http(host, member.http)

    def _listen_http(self, host: str, port: int) -> None:
        config = self._config
        operators = OperatorAuth(load_authority_key(config.tls), lambda: now(self._reactor))
        context = NodeContext(
            self.view,
            self._logs,
            self._metrics.exposition,
            self._metrics,
            self._reactor,
            operators.require,
            self._drain_mark,
        )
        resource = node_resource(context)
        origins = None
        if config.me.role is Role.GATEWAY:
            # A third of all imports, which the other nodes do without.
            from cluster.extensions import select_extensions
            from cluster.gateway.capacity import SlotCount, count_cores
            from cluster.gateway.components import create_gateway_context
            from cluster.gateway.site import gateway_resource

            gateway = create_gateway_context(
                *(self._requests, self._access, config, self._reactor, self._opened),
                *(lambda: self.view().slots, unix_seconds, read_secret),
            )
            self._jobs = gateway.jobs
            self._store_status = gateway.store_status
            self._jobs.use_scanner(self._core.scan)
            self._jobs.requests.cores = SlotCount(lambda: count_cores(self.view()), self._reactor)
            self._jobs.requests.has_mixed_releases = lambda: self.view().has_mixed_releases
            extensions = select_extensions(config.gateway, self._reactor)
            resource = endpoints = gateway_resource(context, gateway, extensions)
            origins = endpoints.site.origins
            self._drain_calls = endpoints.site.drain
            self._extensions = endpoints.site.extensions
            self._callbacks = gateway.callbacks
        bounds = limit_gateway_settings(config)
        responded = self._metrics.responded
        self._site = site = make_site(
            *(resource, bounds, self._reactor, responded),
            *(resource.check_early, resource.refuse_body, origins),
        )
        if config.me.role is Role.GATEWAY and config.gateway.tls_certificate_file:
            self._serve_https(site)
        listening, inherited = listen(self._reactor, host, port, site, self._sockets.get(HTTP))
        if not inherited and config.me.role is Role.GATEWAY:
            self._notifier.forget(HTTP)
            self._notifier.keep(HTTP, listening.fileno())  # type: ignore[attr-defined]  # (any TCP port has it)
        self._http.append(listening)
        self._opened.append(("http", self._close_http))

    def _serve_https(self, site: BoundedSite) -> None:
        self._https = certificate = HttpsCertificate(self._config.gateway, unix_seconds)
        site.tls_options = lambda: certificate.options
        try:
            certificate.require_current()
        except EnvironmentFault as error:
            self._logs.write(Level.SUMMARY, f"{self._me}: clients will refuse the HTTPS certificate: {error}")

    def _runner_started(self, report: SandboxReport) -> None:
        self._logs.write(Level.SUMMARY, f"{self._me}: {report.text}")
        self._weak_sandbox = not (report.namespaces and report.seccomp)
        self._sandbox_level = report.level
        self._describe_runner()

    def _on_offer(self, offer: Offer) -> None:
        self._logs.write(Level.SUMMARY, f"{self._me}: programs can use JDK {', '.join(offer.java)}")
        self._describe_runner()

    def _describe_runner(self) -> None:
        """Report to the core what programs may ask of this worker now."""
        if self._runner is not None:
            self._feed(RunnerOfferChanged(self._runner.java_version, self._sandbox_level, self._runner.offer))
            self._checks.check_jdks()

    def _runner_failed(self, failure: Failure) -> None:
        if not self._stopping:  # a runner that is stopped during its warm-up fails: that is expected
            self._take_down(failure)

    # --- while it runs ------------------------------------------------------------------------------

    def _reread_keys(self) -> None:
        """Read keys and tokens from their files again after SIGHUP (X1); a bad file changes nothing."""
        self._reread("keys", lambda: self._datagrams.rekey(load_keyring(Path(self._config.key_file))))
        if name := self._config.gateway.tokens_file:
            self._reread("tokens", lambda: self._access.replace(tokens_file.load(Path(name))))
            for warning in tokens_file.list_warnings(Path(name)):
                self._logs.write(Level.SUMMARY, f"{self._me}: {warning}")
        if self._https is not None:
            self._reread("HTTPS certificate and key", self._https.reload)

    def _reread(self, what: str, read: Callable[[], None]) -> None:
        try:
            read()
        except ClusterError as error:
            text = "; ".join(str(error).splitlines())
            self._logs.write(
                Level.SUMMARY, f"{self._me}: {what} not read again, the earlier ones stay valid: {text}"
            )
        else:
            self._logs.write(Level.SUMMARY, f"{self._me}: {what} read again")

    def _feed(self, event: Any) -> None:
        """Pass an event to the driver, which drops it once stopped; none comes before the driver exists."""
        self._driver.feed(event)

    def _answer(self, effect: Respond) -> None:
        self._refusals.answered(effect)
        self._metrics.count_verdict(effect)
        self._requests.answered(effect)

    def _traffic(self, direction: str, peer: NodeId, message: Datagram) -> None:
        self._logs.traffic(SENT if direction == "sent" else RECEIVED, peer, message)

    def view(self) -> ClusterView:
        """The cluster as this node sees it now."""
        snapshot = self._core.snapshot(now(self._reactor))
        config = self._config
        step = self._start_report.text
        unreached = self._channels.dial_error
        return view_of(snapshot, config.cluster, config.members, step, unreached)

    def _readings(self) -> Iterator[Reading]:
        yield from readings_of(self._core.snapshot(now(self._reactor)))
        yield from loop_readings(self._driver.lag_s, self._driver.lag_max_s, self._driver.counters)
        yield from traffic_readings(
            {
                "sent": self._datagrams.sent,
                "received": self._datagrams.received,
                "dropped": self._datagrams.count_drops(),
                "failed": self._datagrams.failed,
                "frames": self._channels.frames,
                "frames_dropped": self._channels.dropped,
                "channel_faults": self._channels.faults,
            }
        )
        if self._site is not None:
            yield from http_readings(self._site.connections, self._site.table.evicted, self._site.body_bytes)
        if self._config.me.role is Role.GATEWAY:
            by_tenant = self._config.gateway.tenant_metrics
            yield from access_readings(len(self._access), self._access.counters, by_tenant=by_tenant)
        if self._https is not None:
            yield from https_readings(self._https.expires_at, self._https.reload_ok)
        if self._callbacks is not None:
            yield from callback_readings(self._callbacks.results)
        if self._jobs is not None:
            yield from job_readings(*attrs.astuple(self._jobs.totals()))
        for extension in self._extensions:
            yield from extension.read_metrics()
        if (store := self._store_status()) is not None:
            yield from store_readings(store)
        yield from machine_readings(self._certificate_ends, self._weak_sandbox)
        if self._runner is not None:
            yield from java_readings(attrs.asdict(self._runner.snapshot()))
            yield from dialogue_readings(*attrs.astuple(self._runner.dialogues.snapshot()))

    # --- stop ---------------------------------------------------------------------------------------

    def _skip_drain(self, *_signal: object) -> None:
        self._drain = False

    def _on_core_stopped(self) -> None:
        if not self._core_stopped.called:
            self._core_stopped.callback(None)

    @inlineCallbacks
    def stop(self) -> Any:
        """Drain and stop (W10); the reactor waits for this before it ends."""
        if self._stopping:
            return
        self._stopping = True
        self._notifier.stopping()
        if self._config.me.role is Role.GATEWAY:
            yield self._close_http()
            if self._site is not None:
                yield self._site.table.leave()
        if self._jobs is not None:
            self._jobs.stop()
        self._driver.feed(StopRequested(self._drain))
        patience = self._config.work.drain_s + DRAIN_GRACE_S
        late = self._reactor.callLater(patience, self._on_core_stopped)
        calls = self._drain_calls(patience)
        yield self._core_stopped
        if late.active():
            late.cancel()
        yield calls
        if self._jobs is not None:
            self._jobs.long_polls.end()
            yield self._jobs.offloader.wait_until_idle()  # it may be encoding a response
        if self._site is not None:
            yield self._site.table.flush()
        yield self._close_all()
        self._end(None)

    def _take_down(self, failure: Failure) -> None:
        """Close everything that is open, and end with the failure that keeps the node from running."""
        self._stopping = True
        if self._opened:  # so its logs are open
            self._logs.write(Level.SUMMARY, f"{self._me}: stopped: {failure.getErrorMessage()}")
        self._close_all().addBoth(lambda _closed: self._end(failure))

    @inlineCallbacks
    def _close_all(self) -> Any:
        """Close everything that was opened, the newest first; a part that fails to close stops no other."""
        while self._opened:
            name, close = self._opened.pop()
            try:
                yield maybeDeferred(close)
            except Exception:
                self._log.failure("closing {name} failed", name=name)

    def _close_http(self) -> Deferred[Any]:
        ports = self._http
        self._http = []
        return maybeDeferred(ports[0].stopListening) if ports else maybeDeferred(lambda: None)

    def _end(self, failure: Failure | None) -> None:
        if self._ended.called:
            return
        if failure is None:
            self._ended.callback(None)
        else:
            self._ended.errback(failure)
