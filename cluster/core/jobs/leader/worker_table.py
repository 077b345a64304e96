"""Table of the nodes connected to the leader: which are workers, which have a free slot (W3, W6)."""

from __future__ import annotations

from bisect import insort
from collections import Counter
from collections.abc import Callable, Iterable
from functools import partial
from math import inf

import attrs

from cluster.config import WorkSettings
from cluster.core.events import OWN_CHANNEL, ChannelId
from cluster.core.jobs.leader.pools import Pool, Tier
from cluster.core.shared.flow_control import SendWindow
from cluster.core.shared.timers import Timers
from cluster.ids import NodeId, Role
from cluster.wire.features import LARGE_INPUTS, RUNTIMES
from cluster.wire.jobs import Features
from cluster.wire.messages import DispatchKey, Hello, Ping, Slots
from cluster.wire.runtimes import NO_OFFER, Offer, collect_capabilities

QUERIES_PREFERRED = 2
"""Queries at one worker from which on the next worker gets some, and so starts a compiler for them (Q2)."""
QUERIES_MAX = 8
"""Queries at one worker from which on further ones are refused."""


@attrs.define
class Dispatch:
    """A job at a worker.

    Attributes:
        key: the dispatch that the worker reports on.
        cancelled: no longer wanted; it holds its slot until the worker says that it stopped.
        finished: the job is finished there and its stored result is under way; it holds no slot.
        since: when this leader gave it to the worker; None when it was reported.
        parked: an interactive run that waits for input; it holds no slot (D6).
        is_query: a query; it holds no slot (Q2).
        is_probe: a job of the leader itself, which is not in the job table (W17).
    """

    key: DispatchKey
    cancelled: bool = False
    finished: bool = False
    since: float | None = None
    parked: bool = False
    is_query: bool = False
    is_probe: bool = False

    @property
    def holds_slot(self) -> bool:
        """Whether it counts against the slots of its worker."""
        return not (self.finished or self.parked or self.is_query)


@attrs.define
class Worker:
    """A connected worker; only `WorkerTable` changes the fields that decide whether it is ready.

    Attributes:
        attempts: those that it has, by job, in the order they were given.
        running: slots in use.
        paused: it handed a job back just now: it gets none for a moment.
        given: jobs assigned to it by this leader.
        window: flow control of the jobs sent to it (W14).
        finished_at: when a result of it last came.
        features: what its release can do beyond 0.1.0.
        offer: its JDKs and libraries.
        pool: the workers that can run the same jobs; spare: that of the leader's `work.leader_slots`.
        ejected: it gets only the jobs that no other worker can run (W17).
        distrusted_until: until when retries prefer other workers, because it has failed a job (W16).
        success_streak: jobs that it has completed since it last failed one.
    """

    node: NodeId
    boot: int
    channel: ChannelId
    slots: int
    draining: bool
    window: SendWindow
    features: Features
    offer: Offer
    pool: Pool = attrs.field(init=False)
    spare: Pool | None = None
    dispatches: dict[str, Dispatch] = attrs.Factory(dict)
    running: int = 0
    paused: bool = False
    given: int = 0
    finished_at: float = -inf
    ejected: bool = False
    distrusted_until: float = -inf
    success_streak: int = 0

    @property
    def usable_slots(self) -> int:
        """Its slots, or none while it drains."""
        return 0 if self.draining else self.slots

    @property
    def reports_jdk_only_in_hello(self) -> bool:
        """Whether it has reported no JDK, and will do so only in a HELLO, as it is of release 0.1.0."""
        return self.offer == NO_OFFER and RUNTIMES not in self.features

    def is_ready(self) -> bool:
        """Whether it can take a job now (W3, W4)."""
        return not self.paused and self.has_free_slot()

    def has_free_slot(self) -> bool:
        """Whether it can take a job now, unless it is paused."""
        return self.window.open and not self.draining and self.running < self.slots


@attrs.define
class NodeConnection:
    """A channel whose HELLO was accepted.

    Attributes:
        heard: when a frame last came; missed: pings since.
        window: flow control of the jobs or outcomes sent on it (W14).
        unsent_results: jobs whose outcomes wait until the other end has read more, the oldest first.
        features: what the other end's release can do beyond 0.1.0.
    """

    node: NodeId
    role: Role
    boot: int
    channel: ChannelId
    heard: float
    window: SendWindow
    missed: int = 0
    unsent_results: dict[str, None] = attrs.Factory(dict)
    features: Features = ()


class WorkerTable:
    """The connected nodes and the round-robin pointer.

    Finding the next worker costs the same with one and with hundreds: those that are ready are kept in order,
    in pools of workers that can run the same jobs, of which there are few.

    Invariants: each node has one connection; every worker has a connection; the pools list as ready exactly
    the workers that can take a job and that gossip does not suspect; no pool is empty.

    Each pool has a `Tier`. So the leader steps in when no follower can run a job, and neither an election nor
    an ejection makes a JDK unavailable (W3).

    Attributes:
        offers_version: counts changes of the set of distinct offers; 0 until a worker has slots or an offer.
        parked: attempts of all workers that are parked.
        awaits_reports: the leader is new, and some workers have still to report (W7).
    """

    def __init__(self, settings: WorkSettings, *, is_only_voter: bool = False) -> None:
        """Start without nodes; `is_only_voter`: the leader is the only voter, and a worker like all others (N1)."""
        self._settings = settings
        self._alone = is_only_voter
        self.awaits_reports = False
        self._connections: dict[ChannelId, NodeConnection] = {}
        self._channels: dict[NodeId, ChannelId] = {}
        self._workers: dict[NodeId, Worker] = {}
        self._sorted_ids: list[NodeId] = []
        self._pools: dict[tuple[frozenset[str], Tier], Pool] = {}
        self._offers: Counter[Offer] = Counter()
        self.offers_version = 0
        self.parked = 0
        self._last_chosen: NodeId | None = None
        self._timers: Timers[ChannelId] = Timers()
        self._suspects: frozenset[NodeId] = frozenset()

    def add_connection(
        self, node: NodeId, role: Role, hello: Hello, channel: ChannelId, now: float
    ) -> NodeConnection:
        """Add a connected node. It is pinged when it falls silent, except for the leader itself."""
        window = SendWindow(self._settings.window_bytes if channel != OWN_CHANNEL else inf)
        connection = NodeConnection(node, role, hello.boot, channel, now, window, features=hello.features)
        self._connections[channel] = connection
        self._channels[connection.node] = connection.channel
        if connection.channel != OWN_CHANNEL:
            self._timers.set(connection.channel, connection.heard + self._settings.ping_s)
        return connection

    def add_worker(self, connection: NodeConnection, hello: Hello) -> Worker:
        """Add a connected node to the workers; one of release 0.1.0 has the JDK that its HELLO names."""
        offer = hello.offer
        if offer == NO_OFFER and hello.java:
            offer = Offer((hello.java,))
        worker = Worker(
            connection.node,
            connection.boot,
            connection.channel,
            0,
            hello.draining,
            connection.window,
            connection.features,
            NO_OFFER,
        )
        self._workers[worker.node] = worker
        insort(self._sorted_ids, worker.node)
        self._join_pools(worker)
        self.on_slots(worker, Slots(hello.slots, hello.draining, offer))
        return worker

    def remove_connection(self, channel: ChannelId) -> tuple[NodeConnection, Worker | None] | None:
        """Remove a closed channel, and with it its node."""
        connection = self._connections.pop(channel, None)
        if connection is None:
            return None
        self._timers.clear(channel)
        del self._channels[connection.node]
        worker = self._workers.pop(connection.node, None)
        if worker is not None:
            self._sorted_ids.remove(connection.node)
            self.parked -= sum(dispatch.parked for dispatch in worker.dispatches.values())
            self._leave_pools(worker)
            self._count_offer(worker.offer, -1)
        return connection, worker

    def list_connections(self) -> Iterable[NodeConnection]:
        """All connections."""
        return self._connections.values()

    def get_connection(self, channel: ChannelId) -> NodeConnection | None:
        """The connection on this channel."""
        return self._connections.get(channel)

    def get_channel(self, node: NodeId) -> ChannelId | None:
        """The channel to a connected node."""
        return self._channels.get(node)

    def get_worker(self, node: NodeId) -> Worker | None:
        """The worker with this id, if it is connected."""
        return self._workers.get(node)

    def list_workers(self) -> list[Worker]:
        """All connected workers, by id."""
        return [self._workers[node] for node in self._sorted_ids]

    def count_slots(self) -> int:
        """Slots that jobs without needs may use."""
        return sum(pool.slots for pool in self._pools.values() if not pool.defers(()))

    def count_leader_slots(self) -> int:
        """Return how many of `slots` are the leader's."""
        own = next((worker for worker in self._workers.values() if worker.channel == OWN_CHANNEL), None)
        if own is None:
            return 0
        if own.pool.accepts(()):
            return own.usable_slots
        return own.spare.slots if own.spare is not None and own.spare.accepts(()) else 0

    # --- readiness of workers ----------------------------------------------------------------------

    def add_dispatch(self, worker: Worker, job: str, dispatch: Dispatch) -> None:
        """Note that a worker has this job."""
        assert job not in worker.dispatches
        worker.dispatches[job] = dispatch
        worker.running += dispatch.holds_slot
        self._update_readiness(worker)

    def remove_dispatch(self, worker: Worker, job: str) -> Dispatch | None:
        """Note that a worker no longer has this job, if it had it."""
        dispatch = worker.dispatches.pop(job, None)
        if dispatch is not None:
            worker.running -= dispatch.holds_slot
            self.parked -= dispatch.parked
            self._update_readiness(worker)
        return dispatch

    def set_parked(self, worker: Worker, dispatch: Dispatch, *, parked: bool) -> None:
        """Note that an interactive run has released its slot, or needs one again (D6)."""
        worker.running -= dispatch.holds_slot
        self.parked += parked - dispatch.parked
        dispatch.parked = parked
        worker.running += dispatch.holds_slot
        self._update_readiness(worker)

    def on_slots(self, worker: Worker, report: Slots) -> None:
        """Take what a worker reports about itself: its slots, whether it is draining, its JDKs and libraries.

        One that reports no JDK has not started its Java side yet, or runs release 0.1.0: nothing has changed.
        """
        self._add_slots(worker, -1)
        worker.slots = report.slots
        worker.draining = report.draining
        self._add_slots(worker, 1)
        if report.offer not in (NO_OFFER, worker.offer):
            self._leave_pools(worker)
            self._count_offer(worker.offer, -1)
            self._count_offer(report.offer, 1)
            worker.offer = report.offer
            self._join_pools(worker)
        if worker.slots and not self.offers_version:
            self.offers_version = 1
        self._update_readiness(worker)

    def set_ejected(self, worker: Worker, *, ejected: bool) -> None:
        """Move a worker to the last tier, or back (W17)."""
        self._leave_pools(worker)
        worker.ejected = ejected
        self._join_pools(worker)
        self._update_readiness(worker)

    def record_slot_time(self, worker: Worker, slot_time_s: float) -> None:
        """Note for how long a job has held a slot of this worker."""
        worker.pool.record_slot_time(slot_time_s)
        if worker.spare is not None:
            worker.spare.record_slot_time(slot_time_s)

    def _join_pools(self, worker: Worker) -> None:
        """Add a worker to its pools. `runtimes` asks something of the leader is_only_voter: to choose the worker."""
        capabilities = collect_capabilities((*worker.features, RUNTIMES), "", worker.offer)
        tier = Tier.LEADER if worker.channel == OWN_CHANNEL and not self._alone else Tier.FOLLOWER
        worker.pool = self._join_pool(capabilities, Tier.EJECTED if worker.ejected else tier)
        has_spare = worker.pool.tier is Tier.LEADER and self._settings.leader_slots
        worker.spare = self._join_pool(capabilities, Tier.SPARE) if has_spare else None
        self._add_slots(worker, 1)

    def _join_pool(self, capabilities: frozenset[str], tier: Tier) -> Pool:
        pool = self._pools.get((capabilities, tier))
        if pool is None:
            pool = self._pools[capabilities, tier] = Pool(capabilities, tier)
            if tier is not Tier.FOLLOWER:
                pool.defers = partial(self._defers_to_better_tier, tier)
        pool.members += 1
        return pool

    def _leave_pools(self, worker: Worker) -> None:
        self._add_slots(worker, -1)
        for pool in filter(None, (worker.pool, worker.spare)):
            pool.set_ready(worker.node, ready=False)
            pool.members -= 1
            if not pool.members:
                del self._pools[pool.capabilities, pool.tier]

    def _add_slots(self, worker: Worker, sign: int) -> None:
        worker.pool.slots += sign * worker.usable_slots
        if worker.spare is not None:
            worker.spare.slots += sign * min(worker.usable_slots, self._settings.leader_slots)

    def _defers_to_better_tier(self, tier: Tier, needs: Features) -> bool:
        """Whether the pools of this tier run no jobs with such needs.

        A new leader does not step in before its followers have had the time to report (W7).
        """
        first = Tier.EJECTED
        for pool in self._pools.values():
            if pool.slots and pool.tier < first and pool.capabilities.issuperset(needs):
                first = pool.tier
        if tier is Tier.EJECTED:
            return first is not Tier.EJECTED
        if tier is Tier.SPARE:
            return first is not Tier.FOLLOWER
        return first is Tier.FOLLOWER or self.awaits_reports

    def _count_offer(self, offer: Offer, change: int) -> None:
        if offer == NO_OFFER:
            return
        before = len(self._offers)
        self._offers[offer] += change
        if not self._offers[offer]:
            del self._offers[offer]
        self.offers_version += len(self._offers) != before

    def list_distinct_offers(self) -> tuple[Offer, ...]:
        """The sets of JDKs and libraries that workers have, each once."""
        return tuple(self._offers)

    def on_job_sent(self, worker: Worker, size: int) -> Ping | None:
        """Count a job of `size` bytes as sent to a worker; return the ping that must follow, if any (W14)."""
        ping = worker.window.sent(size)
        if not worker.window.open:
            self._update_readiness(worker)
        return ping

    def on_pong(self, worker: Worker, nonce: int) -> None:
        """Note that a worker has read the jobs sent before (W14)."""
        worker.window.read(nonce)
        self._update_readiness(worker)

    def set_paused(self, worker: Worker, *, paused: bool) -> None:
        """Give a worker no jobs for a moment, or let it get some again."""
        worker.paused = paused
        self._update_readiness(worker)

    def set_suspects(self, nodes: frozenset[NodeId]) -> bool:
        """Skip the nodes that gossip suspects, exactly these (W3); return whether any of that is new."""
        news = nodes ^ self._suspects
        self._suspects = nodes
        for node in news:
            if (worker := self._workers.get(node)) is not None:
                self._update_readiness(worker)
        return bool(news)

    def _update_readiness(self, worker: Worker) -> None:
        ready = self._is_ready(worker)
        worker.pool.set_ready(worker.node, ready=ready)
        if worker.spare is not None:
            worker.spare.set_ready(worker.node, ready=ready and worker.running < worker.spare.slots)

    def _is_ready(self, worker: Worker) -> bool:
        return worker.is_ready() and worker.node not in self._suspects

    def choose_round_robin(
        self, job: str, needs: Features = (), preferred: NodeId | None = None
    ) -> Worker | None:
        """The next worker in circular id order that can take this job; the pointer moves on to it (W3).

        One that still has an earlier, cancelled run of the same job is skipped until that has stopped. The
        `preferred` worker comes first, even if it is the leader. Only a job with a large input waits while
        that one is merely busy, because it has the earlier parts.
        """
        worker = None if preferred is None else self._workers.get(preferred)
        if worker is not None and self._is_available(worker):
            accepts = (
                worker.pool.accepts(needs) if worker.ejected else worker.pool.capabilities.issuperset(needs)
            )
            if accepts and worker.is_ready() and job not in worker.dispatches:
                return worker
            if accepts and LARGE_INPUTS in needs:
                return None
        start = -1 if self._last_chosen is None else self._last_chosen
        best = None
        for pool in self._pools.values():
            if not (pool.ready and pool.accepts(needs)):
                continue
            for node in pool.iterate_ready_after(self._last_chosen):
                if job not in self._workers[node].dispatches:
                    rank = (pool.tier, node <= start, node)
                    best = rank if best is None else min(best, rank)
                    break
        if best is None:
            return None
        self._last_chosen = best[-1]
        return self._workers[self._last_chosen]

    def choose_for_retry(
        self, job: str, needs: Features, avoided: frozenset[NodeId], now: float
    ) -> Worker | None:
        """Return a free worker among those on which the job is most likely to succeed, if any (W16)."""

        def rank(worker: Worker) -> tuple[bool, bool, bool, Tier]:
            return worker.node in avoided, worker.ejected, now < worker.distrusted_until, worker.pool.tier

        capable = self.list_capable(needs)
        best = min(map(rank, capable), default=None)
        free = (one for one in capable if self._is_ready(one) and job not in one.dispatches)
        return min((one for one in free if rank(one) == best), key=lambda one: one.running, default=None)

    def choose_reserve(self, job: str, needs: Features, avoided: frozenset[NodeId]) -> Worker | None:
        """Return the leader, or else an ejected worker, if it can run this job at once (W18).

        A worker with a JDK or library that the followers lack stays free for the jobs that need it.
        """
        if self.awaits_reports:
            return None
        followers = [pool for pool in self._pools.values() if pool.tier is Tier.FOLLOWER and pool.slots]
        reserves = [pool for pool in self._pools.values() if pool.tier is not Tier.FOLLOWER]
        for pool in sorted(reserves, key=lambda pool: pool.tier):
            is_indispensable = bool(followers) and not any(
                pool.capabilities <= other.capabilities for other in followers
            )
            if is_indispensable or not pool.capabilities.issuperset(needs):
                continue
            for node in pool.ready:
                worker = self._workers[node]
                if node not in avoided and job not in worker.dispatches:
                    return worker
        return None

    def list_capable(self, needs: Features) -> list[Worker]:
        """Return the workers of all tiers that have usable slots and meet these needs."""
        return [
            one for one in self.list_workers() if one.usable_slots and one.pool.capabilities.issuperset(needs)
        ]

    def _is_available(self, worker: Worker) -> bool:
        return bool(worker.usable_slots) and not worker.paused and worker.node not in self._suspects

    def choose_for_query(self, job: str, needs: Features, *, jobs_wait: bool) -> Worker | None:
        """Return the worker for a query: always the first ones, so that the others start no compiler (Q2).

        While jobs wait, only workers with a free slot count.
        """
        best = None
        fewest = QUERIES_MAX
        for worker in map(self._workers.__getitem__, self._sorted_ids):
            takes = worker.is_ready() if jobs_wait else worker.window.open
            if (
                not takes
                or job in worker.dispatches
                or not (self._is_available(worker) and worker.pool.accepts(needs))
            ):
                continue
            queries = sum(dispatch.is_query for dispatch in worker.dispatches.values())
            if queries < fewest:
                best = worker
                fewest = queries
            if fewest < QUERIES_PREFERRED:
                break
        return best

    def has_ready_worker(self, needs: Features = ()) -> bool:
        """Whether any worker can take a job with these needs."""
        return any(pool.ready and pool.accepts(needs) for pool in self._pools.values())

    def are_all_busy(self) -> bool:
        """Whether no worker can take any job."""
        return not any(pool.ready for pool in self._pools.values())

    def list_pools(self, needs: Features) -> list[Pool]:
        """The pools with slots, busy or not, that can run a job with these needs."""
        return [pool for pool in self._pools.values() if pool.slots and pool.accepts(needs)]

    # --- pings ---------------------------------------------------------------------------------------

    def on_traffic(self, channel: ChannelId, now: float) -> NodeConnection | None:
        """Note that a frame came on this channel; return its connection."""
        connection = self._connections.get(channel)
        if connection is not None:
            connection.heard = now
            connection.missed = 0
        return connection

    def check_liveness(
        self, now: float, ping: Callable[[NodeConnection], None], dead: Callable[[NodeConnection], None]
    ) -> None:
        """Ping the silent connections; report those as dead that missed too many pings (W6).

        A leader that was paused itself counts one missed ping at most, however late this is called.
        """
        while (channel := self._timers.pop_due(now)) is not None:
            connection = self._connections[channel]
            silent_from = connection.heard + self._settings.ping_s
            if silent_from > now:
                self._timers.set(channel, silent_from)
            elif connection.missed >= self._settings.pings_missed_max:
                dead(connection)
            else:
                connection.missed += 1
                self._timers.set(channel, now + self._settings.ping_s)
                ping(connection)

    def next_deadline(self) -> float | None:
        """When `due` has something to do."""
        return self._timers.next()

    def validate(self) -> None:
        """Assert the invariants of the class."""
        assert sorted(self._workers) == self._sorted_ids
        for key, pool in self._pools.items():
            assert key == (pool.capabilities, pool.tier)
            members = [worker for worker in self.list_workers() if pool in {worker.pool, worker.spare}]
            most = self._settings.leader_slots if pool.tier is Tier.SPARE else inf
            assert members and pool.members == len(members)
            assert pool.slots == sum(min(worker.usable_slots, most) for worker in members)
            assert pool.ready == [one.node for one in members if self._is_ready(one) and one.running < most]
        pools = {pool for worker in self._workers.values() for pool in (worker.pool, worker.spare) if pool}
        assert pools == set(self._pools.values())
        report = Counter(worker.offer for worker in self._workers.values() if worker.offer != NO_OFFER)
        assert report == self._offers
        for worker in self._workers.values():
            assert worker.running == sum(dispatch.holds_slot for dispatch in worker.dispatches.values())
        assert self.parked == sum(
            one.parked for each in self.list_workers() for one in each.dispatches.values()
        )
        channels = {connection.node: channel for channel, connection in self._connections.items()}
        assert channels == self._channels
        for node, worker in self._workers.items():
            assert self._channels[node] == worker.channel
        for channel in self._connections:
            assert (channel in self._timers) == (channel != OWN_CHANNEL)
