"""The parts that only a gateway has, and how they are created."""

from __future__ import annotations

import sys
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any

from twisted.web.client import Agent, HTTPConnectionPool

from cluster.config import NodeConfig
from cluster.core.events import FaultChanged, LayoutObserved
from cluster.gateway.auth.access import Access
from cluster.gateway.callbacks.delivery import callbacks_of, describe_wait
from cluster.gateway.context import NodeContext
from cluster.gateway.core_bridge import CoreBridge
from cluster.gateway.jobs.cleaner import Cleaner
from cluster.gateway.jobs.jobs import Jobs, Service
from cluster.gateway.jobs.leases import Leases
from cluster.gateway.jobs.purge_watcher import PurgeWatcher
from cluster.gateway.jobs.shared_jobs import ALL, SharedJobs
from cluster.gateway.jobs.state_watcher import StateWatcher
from cluster.gateway.jobs.store_monitor import StoreMonitor
from cluster.gateway.layout_monitor import LayoutMonitor, fetch_report
from cluster.gateway.routes.context import RouteContext
from cluster.gateway.routes.peer_client import PeerClient
from cluster.gateway.server.offloader import SWITCH_INTERVAL_S, Offloader, run_in_thread
from cluster.gateway.sharding.submitter import ShardingSubmitter
from cluster.gateway.store.engine import Engine
from cluster.gateway.store.lanes import AsyncStore, Lane
from cluster.gateway.store.postgres_config import create_shared_database
from cluster.gateway.store.retries import RetryingWriter
from cluster.gateway.store.sqlite import FILE, SqliteEngine, SqliteReader
from cluster.gateway.store.store import JobStore
from cluster.gateway.store.thread import StoreThread
from cluster.gateway.store.uploads import EVICTION_WAIT
from cluster.gateway.store.watchdog import Watchdog
from cluster.gateway.store.work_queue import Outage

if TYPE_CHECKING:
    from cluster.gateway.store.postgres_database import PostgresDatabase

PEER_LOGS_CONNECT_S = 2.0


def create_gateway_context(
    node: NodeContext,
    requests: CoreBridge,
    access: Access,
    config: NodeConfig,
    reactor: Any,
    opened: list[tuple[str, Any]],
    utc: Callable[[], float],
    read_secret: Callable[[Path, str, str], bytes],
    feed: Callable[[FaultChanged | LayoutObserved], None],
    has_spare_capacity: Callable[[], bool],
) -> RouteContext:
    """Create the parts of this node's gateway; those that must be closed later are added to `opened`.

    `utc` returns Unix time. `feed` passes an event to the core. For
    `read_secret` see `net.disk.atomic_write`, for `has_spare_capacity` see `StoreThread`.

    Raises:
        ConfigError: the key file of the callbacks is missing, too short, or open to other users.
        StorageError: the file of jobs can't be used.
    """
    pool = HTTPConnectionPool(reactor)
    opened.append(("peer logs", pool.closeCachedConnections))
    agent = Agent(reactor, connectTimeout=PEER_LOGS_CONNECT_S, pool=pool)
    callbacks = callbacks_of(config.gateway.compat, reactor, read_secret)
    shared = create_shared_database(config, reactor, read_secret)
    state = Path(config.state_directory)
    engine = shared.queue if shared else SqliteEngine(state / FILE, config.gateway)
    store = _open_lanes(engine, shared, config, reactor, opened, has_spare_capacity)

    def run(name: str, service: Service) -> None:
        opened.append((name, service.stop))
        service.start()

    monitor = StoreMonitor(store, reactor, utc, shared=shared is not None)
    run("store monitor", monitor)
    watcher = StateWatcher(state, reactor, utc, partial(run_in_thread, reactor), shared=shared is not None)
    run("state watcher", watcher)
    run("cleaner", Cleaner(store, reactor, utc, (describe_wait(config.gateway.compat), EVICTION_WAIT)))
    sys.setswitchinterval(SWITCH_INTERVAL_S)
    offloader = Offloader(reactor, partial(run_in_thread, reactor))
    writer = RetryingWriter(store, reactor)
    submitter = ShardingSubmitter(
        requests,
        reactor,
        lambda: node.view().slots,
        config.work.deadline_s,
        writer.read_uploads,
        offloader,
        share_jvm=config.gateway.share_jvm,
        has_quantum=config.work.quantum_s > 0,
    )
    times = config.work.jobs_wait_s, config.gateway.jobs_s
    if isinstance(engine, SqliteEngine):
        jobs = Jobs(submitter, store, writer, utc, config.node, *times)
        run("purge watcher", PurgeWatcher(jobs, engine, reactor))
    else:
        jobs = shared_jobs = SharedJobs(submitter, store, writer, utc, ALL, *times)
        run("leases", Leases(store, engine, shared_jobs, reactor))
        fetch = partial(fetch_report, Agent(reactor))
        jobs.services.append(
            LayoutMonitor(config.gateway, reactor, fetch=fetch, store_status=monitor.status, feed=feed)
        )
    opened.append(("jobs", jobs.stop))
    opened.append(("call-backs", callbacks.stop))
    return RouteContext(
        node=node,
        requests=requests,
        access=access,
        peers=PeerClient(agent, reactor),
        settings=config.gateway,
        limits=config.limits,
        limits_max=config.limits_max,
        utc=utc,
        callbacks=callbacks,
        jobs=jobs,
        store_status=lambda: watcher.annotate(monitor.status()),
        report_fault=lambda cause, detail: feed(FaultChanged(cause, detail)),
        state_directory=state,
    )


def _open_lanes(
    queue: Engine,
    shared: PostgresDatabase | None,
    config: NodeConfig,
    reactor: Any,
    opened: list[tuple[str, Any]],
    has_spare_capacity: Callable[[], bool],
) -> AsyncStore:
    wait_s = config.gateway.store_wait_s if shared else 0.0

    def create_thread(lane: Lane, engine: Engine, outage: Outage | None = None) -> StoreThread:
        # A report on a large course is slow without a fault, and a wait of 0 is no time limit for queries.
        allows_slow_queries = lane is Lane.REPORTS or wait_s == 0
        return StoreThread(
            reactor,
            JobStore(engine),
            reactor.seconds,
            wait_s,
            has_spare_capacity,
            outage,
            allows_slow_queries=allows_slow_queries,
            after_iteration=partial(reactor.callLater, 0),
        )

    threads = {Lane.QUEUE: create_thread(Lane.QUEUE, queue)}
    if shared is None:
        reader = SqliteReader(Path(config.state_directory) / FILE, config.gateway)
        threads[Lane.REPORTS] = create_thread(Lane.REPORTS, reader)
        lanes = AsyncStore(threads)
        opened.append(("job store", lanes.close))
        return lanes
    for lane in shared.engines.keys() - {Lane.QUEUE}:
        threads[lane] = create_thread(lane, shared.engines[lane], threads[Lane.QUEUE].outage)
    lanes = AsyncStore(threads)
    watchdog = Watchdog(shared.interrupt, lanes.expire)

    def close() -> None:
        watchdog.begin_shutdown()
        lanes.close()
        shared.close()
        watchdog.stop()

    opened.append(("job store", close))
    watchdog.start()
    shared.listen(partial(reactor.callFromThread, lanes.publish))
    return lanes
