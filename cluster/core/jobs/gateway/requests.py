"""The gateway's side of work: one response to every request, even if leaders or workers fail (W1, W8).

The gateway owns a job until its clients have the response: it sends the job to each leader that accepts the
gateway, counts the workers that the job lost, and gives up by its own clock. Equal jobs in flight are run
once and shared (C4).
"""

from __future__ import annotations

import copy
from collections import Counter, OrderedDict

import attrs
import msgspec

from cluster.config import CacheSettings, GatewaySettings, WorkSettings
from cluster.core.effects import Effect, Effects, Level, Log, Respond, SendFrame, StreamProgress
from cluster.core.events import ChannelId, InputArrived, ProgramScan, RequestArrived
from cluster.core.jobs.gateway import refusals
from cluster.core.jobs.gateway.cache import CacheKey, CacheSnapshot, ResultCache, cache_key
from cluster.core.jobs.gateway.cancellations import Cancellations
from cluster.core.jobs.gateway.dialogue_table import DialogueTable, stream_cached_result
from cluster.core.jobs.gateway.inventory import Inventory
from cluster.core.jobs.gateway.library_detector import may_need_libraries
from cluster.core.shared.fair_queue import FairQueue
from cluster.core.shared.flow_control import SendWindow
from cluster.core.shared.private_text import PRIVATE
from cluster.core.shared.quota import CAPACITY_FACTOR, Quota
from cluster.core.shared.retries import add_retries
from cluster.core.shared.sizes import program_bytes
from cluster.core.shared.timers import Timers
from cluster.ids import NO_EPOCH, Epoch, NodeId
from cluster.limits import SHARE_MAX, TENANT_MAX, WAIT_MAX_S, Limits, measure_remaining
from cluster.wire.features import INTERACTIVE, RUNTIMES, list_needs
from cluster.wire.jobs import (
    ANONYMOUS,
    Features,
    Job,
    JobResult,
    Program,
    Refusal,
    RefusalReason,
    Retries,
    Verdict,
    describe_verdict,
)
from cluster.wire.messages import (
    Feed,
    Frame,
    LossCounted,
    Offers,
    Placed,
    Pong,
    Progressed,
    Refused,
    Result,
    ResultAck,
    Submit,
    Withdraw,
    WorkerBoot,
)
from cluster.wire.runtimes import Offer, is_runtime_need


@attrs.frozen
class Waiting:
    """A request that waits for a job.

    Attributes:
        job_id: the id of the job that it gets if it can't share this one.
        deadline: when its client stops waiting.
        keep: the response may be cached.
        share: jobs of its tenant in each turn.
    """

    job_id: str
    deadline: float
    keep: bool
    share: int


@attrs.define
class PendingJob:
    """One job that this gateway owes a response for.

    Attributes:
        asked: the program as its first client sent it; `job` has the JDK and the libraries filled in.
        incomplete: it may need libraries, and waits until a leader reports what its workers have.
        key: the key for sharing the job and caching its result; None where its first client forbade both.
        requests: the waiting requests by number, the oldest first.
        deadline: when its first client stops waiting; the cluster stops working for it then.
        wait_until: when it has waited long enough for a leader and a worker (W11).
        sent: whether a leader was given the job, so that it is marked *again* from now on (W7).
        tenant, share: of its first client, for its turn in the leader's queue.
        losses: workers that it has lost so far (W6).
        location: the worker that had it last, unless that one is counted in `losses`.
        watchers: the requests that want live output (W13).
        shown: epoch and attempt of the run whose output they saw last.
        lease, retries, is_client_retry: see `Submit`.
    """

    job: Job
    asked: Program
    incomplete: bool
    key: CacheKey | None
    requests: dict[int, Waiting]
    deadline: float
    wait_until: float
    size: int
    tenant: str
    share: int
    sent: bool = False
    losses: int = 0
    location: WorkerBoot | None = None
    watchers: dict[int, None] = attrs.Factory(dict)
    shown: tuple[int, int] = (0, 0)
    lease: int = 0
    retries: Retries = ()
    is_client_retry: bool = False

    def may_be_joined(self, until: float, progress: bool) -> bool:
        """Whether another client may share this job (C4).

        Its deadline must not be before `until`, and a client that wants live output must get all of it (W13).
        """
        return self.deadline >= until and (not progress or (self.job.progress and self.shown == (0, 0)))


@attrs.frozen
class RequestsSnapshot:
    """Figures for status and metrics.

    Attributes:
        requests, jobs, bytes: waiting now.
        stale: frames of leaders older than the one followed (W8).
        late: results of jobs that nobody waits for any longer (W8).
        offers: the distinct sets of JDKs and libraries that workers have, as far as they are known.
        default_java: feature release of the JDK for programs that ask for none; 0: each worker's own.
        dialogues: interactive jobs now; restarts: those announced to their clients so far (D4).
    """

    requests: int
    jobs: int
    bytes: int
    connected: bool
    draining: bool
    answered: int
    refused: int
    expired: int
    shared: int
    stale: int
    late: int
    cache: CacheSnapshot
    offers: tuple[Offer, ...] = ()
    default_java: int = 0
    dialogues: int = 0
    restarts: int = 0


def submission_of(pending: PendingJob, now: float, collect_s: float) -> Submit:
    """The frame that hands a job to the leader; its times count from now."""
    remaining = measure_remaining(pending.deadline, now)
    # A new leader may hold a repeated job back for `collect_s` (W7), so the job may always wait that long.
    queue_s = min(max(pending.wait_until - now, collect_s), remaining)
    return Submit(
        pending.job,
        pending.sent,
        pending.losses,
        queue_s,
        remaining,
        pending.tenant,
        pending.share,
        pending.location,
        pending.lease,
        pending.retries,
        pending.is_client_retry,
    )


def _owner_of(event: RequestArrived) -> str:
    """Return the tenant whose caches a request uses (C5)."""
    return (event.tenant if event.owner is None else event.owner)[:TENANT_MAX] or ANONYMOUS


def with_queue_time(outcome: JobResult, seconds: float) -> JobResult:
    """Set the queue time: the part of `seconds` in which the job neither compiled nor ran."""
    busy = sum(run.wall_s for run in outcome.runs)
    busy += outcome.compilation.seconds if outcome.compilation is not None else 0.0
    return msgspec.structs.replace(outcome, queue_s=max(0.0, seconds - busy))


def request_timeout_s(program: Program, deadline_s: float) -> float:
    """Return how long a client waits: longer for a program that may run longer than by default."""
    default = Limits()
    limits = program.limits
    more = max(limits.wall_s - default.wall_s, 0.0) + max(limits.compile_s - default.compile_s, 0.0)
    return min(deadline_s + more, WAIT_MAX_S)


SHARE_LEAST = 0.5
"""A run in flight is shared while this part of its deadline is left; a later client gets a run of its own."""

_INCOMPLETE = "?"
"""Stands for the needs of a job that are not known yet: its gateway waits for the offers of the workers."""

_TimerKey = tuple[str, int | str]

_OFFERS: _TimerKey = ("offers", "")


class ClientRequests:
    """The requests that wait at this gateway, and the jobs that they wait for.

    Invariants: every request waits for exactly one job; every job has a request; both tables are bounded.
    """

    def __init__(
        self,
        work: WorkSettings,
        gateway: GatewaySettings,
        cache: CacheSettings,
        me: NodeId,
        default_java: int = 0,
    ) -> None:
        self._work = work
        self._settings = gateway
        self._me = me
        self._cache = ResultCache(cache)
        self.java = ""
        """The workers' own JDKs, by gossip: part of each cache key while no leader reports more (C1)."""
        self._inventory = Inventory(default_java)
        self._published = 0, copy.copy(self._inventory)
        """The inventory's generation and a snapshot of it, which other threads may read."""
        self._epoch: Epoch = NO_EPOCH
        self._channel: ChannelId | None = None
        self._leader_features: frozenset[str] = frozenset()
        self._window = SendWindow(work.window_bytes)
        self._unsent = FairQueue()
        self._jobs: OrderedDict[str, PendingJob] = OrderedDict()
        self._job_of: dict[int, str] = {}
        self._places = Quota(CAPACITY_FACTOR * gateway.pending_max)
        self._shared: dict[tuple[CacheKey, str], str] = {}
        self._bytes = Quota(gateway.pending_bytes)
        self._timers: Timers[_TimerKey] = Timers()
        self._why = (RefusalReason.NO_LEADER, "no leader is known")
        self._cancellations = Cancellations()
        self._dialogues = DialogueTable(work.dialogues, self._send_feed)
        self._draining = False
        self._answered = self._refused = self._expired = self._joined = self._stale = self._late = 0

    # --- clients -----------------------------------------------------------------------------------

    def on_request(self, event: RequestArrived, now: float) -> Effects:
        """Serve a client's request from the cache, from a run in flight, or from a job of its own."""
        if event.scan is None or event.scan.generation != self._published[0]:
            event = msgspec.structs.replace(event, scan=self.scan(event.program))
        assert event.scan is not None
        program = event.scan.completed
        if isinstance(program, Refusal):
            return self._refuse(event, program)
        if self._draining:
            return self._refuse(event, refusals.refuse_stopping())
        key = (
            self._key(program, _owner_of(event), event.interactive) if event.use_cache or event.keep else None
        )
        if key is not None and event.use_cache and (hit := self._cache.get(key, now)) is not None:
            outcome, age = hit
            shown = stream_cached_result(event.request, outcome) if event.interactive else ()
            return (*shown, Respond(event.request, event.job_id, outcome, cached=True, age_s=age))
        if not self._has_room(event):
            return self._refuse(event, refusals.refuse_queue_full(len(self._job_of)))
        if event.interactive and event.job_id not in self._jobs:
            return self._open_dialogue(event, program, key, now)
        same = event.job_id if event.job_id in self._jobs else self._to_share(key, event, now)
        deadline = now + (event.queue_s + event.run_s or self._request_timeout_s(event.program))
        if same is None:
            return self._open(event, program, key, now, deadline)
        return self._join(same, event, deadline)

    def on_input(self, event: InputArrived, now: float) -> Effects:
        """Take the input of an interactive request's client (D1)."""
        return self._dialogues.add_input(self._job_of.get(event.request, ""), event, now)

    def scan(self, program: Program) -> ProgramScan:
        """Complete a program; nothing is sent or changed. Thread-safe."""
        generation, inventory = self._published
        incomplete = not inventory.is_known and may_need_libraries(program)
        return ProgramScan(inventory.complete(program), incomplete, generation)

    def _key(self, program: Program, owner: str, interactive: bool) -> CacheKey:
        """Return the cache key of a program whose JDK and libraries are filled in (C1, C5)."""
        runtimes = self._inventory.list_runtimes(program.options) or self.java
        return cache_key(program, (runtimes, INTERACTIVE) if interactive else runtimes, owner)

    def on_request_abandoned(self, request: int, now: float) -> Effects:
        """Drop the request of a client that is gone; the last one of a job cancels the job (W9, C4)."""
        return self._leave(request, now) if request in self._job_of else ()

    def drain(self, now: float) -> Effects:
        """Refuse new requests from now on; those that wait are still served (W10)."""
        del now
        self._draining = True
        return ()

    @property
    def is_idle(self) -> bool:
        """Whether no client waits any longer."""
        return not self._jobs

    # --- the leader --------------------------------------------------------------------------------

    def on_welcome(
        self,
        channel: ChannelId,
        leader: NodeId,
        epoch: Epoch,
        now: float,
        features: frozenset[str] = frozenset(),
    ) -> Effects:
        """Send the pending jobs, the oldest first, to a leader that accepted this gateway (W7).

        Jobs that need features which this leader does not have go on waiting.
        """
        self._follow(epoch)
        if self._channel is not None:
            self._channel_lost(now)
        self._channel = channel
        self._unsent = FairQueue()
        self._leader_features = features
        self._window = SendWindow(self._work.window_bytes)
        cancellations = self._send_cancellations(now)
        for pending in self._jobs.values():
            self._let_wait(pending)
        if not self._jobs:
            return cancellations
        log = self._log(f"sending {len(self._jobs)} pending jobs to leader {leader}, epoch {epoch}")
        return (*cancellations, log, *self._send_waiting(now))

    def on_disconnected(self, now: float) -> Effects:
        """Handle the loss of the leader's channel: all jobs wait for the next, with new timeouts (W11)."""
        if self._channel is None:
            return ()
        self._channel = None
        self._unsent = FairQueue()
        self._channel_lost(now)
        for job, pending in self._jobs.items():
            self._timers.set(("wait", job), pending.wait_until)
        return ()

    def on_epoch_changed(self, epoch: Epoch) -> None:
        """Note the epoch that is followed now; a new one empties the cache (C3)."""
        self._follow(epoch)

    def set_no_leader_reason(self, reason: RefusalReason, text: str) -> None:
        """Set the reason why jobs wait now; it becomes the message of a 503 (W11)."""
        self._why = (reason, text)

    def on_frame(
        self,
        channel: ChannelId,
        frame: Result | Refused | LossCounted | Placed | Progressed | Pong | Offers,
        now: float,
    ) -> Effects:
        """Handle a leader's message about a job, or its pong for the jobs that it has read (W14)."""
        if isinstance(frame, Pong):
            self._window.on_pong(frame.nonce)
            return self._send_waiting(now)
        if isinstance(frame, Offers):
            return self._on_offers(frame, now)
        if isinstance(frame, Progressed):
            return self._progressed(frame, now)
        if isinstance(frame, Placed):
            return self._note_locations(frame)
        job = frame.job
        if (pending := self._jobs.get(job)) is None:
            self._late += 1
            # Acknowledged all the same, so that the worker can free the stored result (W8).
            return (SendFrame(channel, ResultAck((job,))),) if isinstance(frame, Result) else ()
        if frame.epoch < self._epoch:
            self._stale += 1  # not acknowledged: the new leader may still want the stored result
            return ()
        if isinstance(frame, LossCounted):
            pending.losses = max(pending.losses, frame.losses)
            pending.retries = frame.retries or pending.retries
            if pending.location is not None and pending.location.node == frame.worker:
                pending.location = None
            return ()
        if isinstance(frame, Refused):
            return self._answer(pending, frame.refusal)
        if pending.job.interactive:
            return (SendFrame(channel, ResultAck((job,))), *self._end_dialogue(pending, frame.outcome, now))
        outcome = with_queue_time(
            frame.outcome, now - (pending.deadline - self._request_timeout_s(pending.job.program))
        )
        if pending.key is None:
            return (SendFrame(channel, ResultAck((job,))), *self._answer(pending, outcome))
        if any(waiting.keep for waiting in pending.requests.values()):
            self._cache.put(pending.key, outcome, now)
        others = self._separate(pending) if self._cache.requires_separate_runs(pending.key, outcome) else ()
        steps = [SendFrame(channel, ResultAck((job,))), *self._answer(pending, outcome)]
        for event, deadline in others:
            steps.extend(self._run_alone(event, pending.job.program, now, deadline))
        return tuple(steps)

    def _progressed(self, frame: Progressed, now: float) -> Effects:
        """Show live output to the requests that asked for it, unless they saw a later attempt's (W13).

        Output that is dropped here does no harm.
        """
        pending = self._jobs.get(frame.key.job)
        if pending is None or frame.epoch < self._epoch:
            return ()
        if pending.job.interactive:
            return self._dialogues.on_progress(frame, now)
        if not pending.watchers:
            return ()
        attempt = (frame.key.epoch, frame.key.attempt)
        if attempt < pending.shown:
            return ()
        pending.shown = attempt
        # Coalesced requests must not see the output of a run that will not be theirs (C4).
        compiled = JobResult(Verdict.OK, compilation=frame.compilation)
        varies = pending.key is not None and self._cache.requires_separate_runs(pending.key, compiled)
        others = self._separate(pending) if varies else ()
        steps: list[Effect] = [StreamProgress(tuple(pending.watchers), frame)] if pending.watchers else []
        for event, deadline in others:
            steps.extend(self._run_alone(event, pending.job.program, now, deadline))
        return tuple(steps)

    def _note_locations(self, frame: Placed) -> Effects:
        """Remember which worker has which job, in case this worker and the leader are lost together (W6)."""
        if frame.epoch < self._epoch:
            self._stale += 1
            return ()
        for job, place in frame.jobs:
            if (pending := self._jobs.get(job)) is not None:
                pending.location = place
        return ()

    # --- time --------------------------------------------------------------------------------------

    def tick(self, now: float) -> Effects:
        """Respond to the clients whose deadline has passed (W4, W11)."""
        steps: list[Effect] = []
        while (key := self._timers.pop_due(now)) is not None:
            kind, name = key
            if key == _OFFERS:
                self._inventory.expire(now)
                self._watch_offers()
            elif kind == "wait":
                pending = self._jobs[str(name)]
                steps.extend(self._answer(pending, self._waited(pending)))
            else:
                steps.extend(self._expire(int(name), now))
        return (*steps, *self._dialogues.tick(now))

    def next_deadline(self) -> float | None:
        """When `tick` has something to do."""
        deadline = self._timers.next_deadline()
        poll = self._dialogues.next_deadline()
        return deadline if poll is None or (deadline is not None and deadline < poll) else poll

    def snapshot(self) -> RequestsSnapshot:
        """Figures for people and metrics."""
        return RequestsSnapshot(
            offers=self._inventory.offers,
            default_java=self._inventory.default_java,
            requests=len(self._job_of),
            jobs=len(self._jobs),
            bytes=self._bytes.held,
            connected=self._channel is not None,
            draining=self._draining,
            answered=self._answered,
            refused=self._refused,
            expired=self._expired,
            shared=self._joined,
            stale=self._stale,
            late=self._late,
            cache=self._cache.snapshot(),
            dialogues=len(self._dialogues),
            restarts=self._dialogues.restarts,
        )

    def validate(self) -> None:
        """Assert the invariants of the class."""
        self._cache.validate()
        assert Counter(self._jobs[job].tenant for job in self._job_of.values()) == self._places.holders
        assert self._places.held <= self._places.capacity
        self._places.validate()
        self._bytes.validate()
        assert self._bytes.held == sum(pending.size for pending in self._jobs.values())
        waiting = {request: job for job, pending in self._jobs.items() for request in pending.requests}
        assert waiting == self._job_of, "each request waits for exactly one job"
        for job, pending in self._jobs.items():
            assert pending.requests, "a job that nobody waits for"
            unsent = self._channel is None or job in self._unsent
            assert (("wait", job) in self._timers) == unsent, "nothing may hang (W11)"
        assert not self._unsent or self._channel is not None
        assert self._unsent.peek(self._leader_takes) is None or not self._window.is_open
        assert not self._cancellations or self._channel is None, "a leader is there to be told (W9)"
        self._unsent.validate()
        assert all(("deadline", request) in self._timers for request in self._job_of)
        assert set(self._shared.values()) <= self._jobs.keys()
        self._dialogues.validate({job for job, pending in self._jobs.items() if pending.job.interactive})

    # --- interactive jobs --------------------------------------------------------------------------

    def _open_dialogue(
        self, event: RequestArrived, program: Program, key: CacheKey | None, now: float
    ) -> Effects:
        if self._channel is not None and INTERACTIVE not in self._leader_features:
            # Terminals and the page ask for every program, and then fall back: waiting would delay each run.
            return self._refuse(event, refusals.refuse_old_leader((INTERACTIVE,)))
        if refusal := self._dialogues.check_capacity(event):
            return self._refuse(event, refusal)
        self._dialogues.open(event, now)
        return self._open(event, program, key, now, now + self._work.dialogues.total_s)

    def _end_dialogue(self, pending: PendingJob, outcome: JobResult, now: float) -> Effects:
        """Respond to the client; only a program that never had input is cached (D5)."""
        keep = any(waiting.keep for waiting in pending.requests.values())
        shown, outcome = self._dialogues.finish(pending.job.id, outcome, now)
        if pending.key is not None and keep and not self._dialogues.had_input(pending.job.id):
            self._cache.put(pending.key, outcome, now)
        return (*shown, *self._answer(pending, outcome))

    def _send_feed(self, feed: Feed) -> Effects:
        """Send a frame if the leader was given its job, and so knows this kind of frame (V3)."""
        if self._channel is None or feed.job in self._unsent:
            return ()
        return (self._to_leader(msgspec.structs.replace(feed, epoch=self._epoch)),)

    # --- jobs --------------------------------------------------------------------------------------

    def _refuse(self, event: RequestArrived, refusal: Refusal) -> Effects:
        self._refused += 1
        return (Respond(event.request, event.job_id, refusal),)

    def _has_room(self, event: RequestArrived) -> bool:
        new = event.job_id not in self._jobs
        if new and not self._bytes.admits(event.tenant[:TENANT_MAX], program_bytes(event.program)):
            return False
        return self._places.admits(event.tenant[:TENANT_MAX])

    def _to_share(self, key: CacheKey | None, event: RequestArrived, now: float) -> str | None:
        """An equal job of this tenant in flight (C4), unless too little is left of its deadline.

        Other tenants don't share it, because it waits in its tenant's queue and may be refused there (W4). A
        client that wants live output shares only a job that reports it, and only before its run began (W13).
        A program that brings uploads along shares none: the other job may be one that lacks them.
        """
        if key is None or not event.use_cache or event.program.contents or self._cache.is_known_to_vary(key):
            return None
        job = self._shared.get((key, event.tenant[:TENANT_MAX]))
        until = now + SHARE_LEAST * self._request_timeout_s(event.program)
        return job if job is not None and self._jobs[job].may_be_joined(until, event.progress) else None

    def _join(self, job: str, event: RequestArrived, deadline: float) -> Effects:
        """Let a request wait for a job that is in flight (C4), or whose id the client repeated (W1)."""
        pending = self._jobs[job]
        interactive = event.interactive or pending.job.interactive
        if interactive or (event.job_id == job and event.program != pending.asked):
            text = "this job id is in use for another program: send a new idempotency key"
            return (Respond(event.request, job, JobResult(Verdict.INTERNAL_ERROR, text)),)
        self._joined += 1
        self._wait(pending, event, deadline)
        return ()

    def _open(
        self, event: RequestArrived, program: Program, key: CacheKey | None, now: float, deadline: float
    ) -> Effects:
        size = program_bytes(program)
        incomplete = not self._inventory.is_known and (event.scan or self.scan(program)).incomplete
        job = Job(
            event.job_id,
            self._me,
            program,
            event.progress,
            self._needs(program, event.interactive),
            tenant=_owner_of(event),
            worker=event.worker,
        )
        tenant = event.tenant[:TENANT_MAX]
        share = min(max(event.share, 1), SHARE_MAX)
        if event.interactive:
            job = msgspec.structs.replace(job, progress=True, interactive=True)
        wait_until = now + (event.queue_s or self._work.queue_timeout_s)
        pending = PendingJob(
            job, event.program, incomplete, key, {}, deadline, wait_until, size, tenant, share
        )
        pending.lease = event.lease
        pending.is_client_retry = event.is_client_retry
        self._jobs[job.id] = pending
        self._cancellations.discard(job.id)
        self._bytes.take(tenant, size)
        if key is not None and event.use_cache and not event.interactive:
            self._shared[key, tenant] = job.id
        self._wait(pending, event, deadline)
        if self._channel is not None and self._window.is_open and self._leader_takes(self._kind(pending)):
            return self._submit(pending, now)
        self._let_wait(pending)
        return ()

    def _needs(self, program: Program, interactive: bool) -> Features:
        needs = list_needs(program, self._inventory.default_java)
        return (*needs, INTERACTIVE) if interactive else needs

    def _on_offers(self, frame: Offers, now: float) -> Effects:
        """Learn what the workers have, and complete the jobs that waited for that."""
        if frame.epoch < self._epoch:
            self._stale += 1
            return ()
        self._inventory.on_offers(frame.offers, now)
        self._watch_offers()
        steps: list[Effect] = []
        for pending in [pending for pending in self._jobs.values() if pending.incomplete]:
            steps.extend(self._complete(pending))
        return (*steps, *self._send_waiting(now))

    def _watch_offers(self) -> None:
        """Publish the changed inventory, and set the timer for the offers that nobody reports any longer."""
        self._published = self._published[0] + 1, copy.copy(self._inventory)
        lapse = self._inventory.next_expiry()
        if lapse is None:
            self._timers.clear(_OFFERS)
        else:
            self._timers.set(_OFFERS, lapse)

    def _complete(self, pending: PendingJob) -> Effects:
        """Fill in what a waiting job's program leaves out; a job that was sent stays as it is."""
        pending.incomplete = False
        if pending.sent:
            return ()
        program = self._inventory.complete(pending.job.program)
        if isinstance(program, Refusal):
            return self._answer(pending, program)
        needs = self._needs(program, pending.job.interactive)
        pending.job = msgspec.structs.replace(pending.job, program=program, needs=needs)
        if pending.key is not None:
            before = pending.key, pending.tenant
            pending.key = self._key(program, pending.job.tenant, pending.job.interactive)
            if self._shared.get(before) == pending.job.id:
                del self._shared[before]
                self._shared.setdefault((pending.key, pending.tenant), pending.job.id)
        self._unsent.discard(pending.job.id)
        self._let_wait(pending)
        return ()

    def _separate(self, pending: PendingJob) -> list[tuple[RequestArrived, float]]:
        """Take the requests that need runs of their own from this job; return each with its deadline (C4).

        Requests with one job id, such as those that repeat an idempotency key, stay together.
        """
        ids = [waiting.job_id for waiting in pending.requests.values()]
        owner = pending.job.id if pending.job.id in ids else ids[0]
        others = []
        for request, waiting in tuple(pending.requests.items()):
            if waiting.job_id != owner:
                event = RequestArrived(
                    request,
                    waiting.job_id,
                    pending.asked,
                    tenant=pending.tenant,
                    share=waiting.share,
                    progress=request in pending.watchers,
                    owner=pending.job.tenant,
                )
                others.append((event, waiting.deadline))
                del pending.requests[request]
                pending.watchers.pop(request, None)
                self._forget_request(request)
        return others

    def _run_alone(self, event: RequestArrived, program: Program, now: float, deadline: float) -> Effects:
        """Give a request a job that only requests with the same job id share."""
        if event.job_id in self._jobs:
            return self._join(event.job_id, event, deadline)
        if not self._has_room(event):
            return self._refuse(event, refusals.refuse_queue_full(len(self._job_of)))
        return self._open(event, program, None, now, deadline)

    def _wait(self, pending: PendingJob, event: RequestArrived, deadline: float) -> None:
        pending.requests[event.request] = Waiting(event.job_id, deadline, event.keep, event.share)
        if event.progress:
            pending.watchers[event.request] = None
        self._job_of[event.request] = pending.job.id
        self._places.take(pending.tenant)
        self._timers.set(("deadline", event.request), deadline)

    def _let_wait(self, pending: PendingJob) -> None:
        """Let a job wait for a leader, or until that has read earlier jobs; fair queuing (W11, W14)."""
        if self._channel is not None:
            self._unsent.push(pending.job.id, pending.tenant, pending.share, self._kind(pending))
        self._timers.set(("wait", pending.job.id), pending.wait_until)

    def _send_waiting(self, now: float) -> Effects:
        """Send waiting jobs to the leader while flow control allows it."""
        steps: list[Effect] = []
        while self._window.is_open and (job := self._unsent.peek(self._leader_takes)) is not None:
            self._unsent.take(job)
            pending = self._jobs[job]
            self._timers.clear(("wait", pending.job.id))
            steps.extend(self._submit(pending, now))
        return tuple(steps)

    def _submit(self, pending: PendingJob, now: float) -> Effects:
        """Send a job to the leader, which from now on decides how long it waits (W4)."""
        submit = self._to_leader(submission_of(pending, now, self._work.collect_s))
        pending.sent = True
        ping = self._window.record_sent(pending.size)
        return (submit,) if ping is None else (submit, self._to_leader(ping))

    def _answer(self, pending: PendingJob, result: JobResult | Refusal) -> Effects:
        """Give the one response to each client that waits for this job (W8)."""
        requests = tuple(pending.requests)
        for request in requests:
            self._forget_request(request)
        self._forget_job(pending)
        if isinstance(result, Refusal):
            self._refused += len(requests)
            quotes_request = result.reason is RefusalReason.UNSUPPORTED
            word = f"refused, {result.reason}:{PRIVATE if quotes_request else ' '}{result.message}"
        else:
            self._answered += len(requests)
            word = f"answered: {describe_verdict(result)}"
        log = self._log(f"job {pending.job.id[:8]} {word}")
        return (*(Respond(request, pending.job.id, result) for request in requests), log)

    def _expire(self, request: int, now: float) -> Effects:
        """Respond to a client that has waited long enough; others may go on waiting for the same job (W4)."""
        self._expired += 1
        job = self._job_of[request]
        asked = self._jobs[job].job
        limit_s = (
            self._work.dialogues.total_s if asked.interactive else self._request_timeout_s(asked.program)
        )
        text = f"no outcome within {limit_s:g} s"
        answer = Respond(request, job, add_retries(JobResult(Verdict.EXPIRED, text), self._jobs[job].retries))
        return (answer, *self._leave(request, now))

    def _leave(self, request: int, now: float) -> Effects:
        pending = self._jobs[self._job_of[request]]
        del pending.requests[request]
        pending.watchers.pop(request, None)
        self._forget_request(request)
        if pending.requests:
            return ()
        self._forget_job(pending)
        log = self._log(f"job {pending.job.id[:8]}: nobody waits for it any longer")
        if pending.sent:
            self._cancellations.add(pending.job.id)
        return (log, *self._send_cancellations(now))

    def _send_cancellations(self, now: float) -> Effects:
        """Send the cancellations to the leader; without one, later, as the next may be the same node (W9)."""
        jobs = self._cancellations.take(now) if self._channel is not None else ()
        return (self._to_leader(Withdraw(jobs)),) if jobs else ()

    def _request_timeout_s(self, program: Program) -> float:
        return request_timeout_s(program, self._work.deadline_s)

    def _follow(self, epoch: Epoch) -> None:
        if epoch > self._epoch:
            self._epoch = epoch
            self._cache.clear()

    def _channel_lost(self, now: float) -> None:
        """Handle a lost channel: the last cancellations are sent again, and waiting begins anew (W9, W11)."""
        self._cancellations.on_channel_lost(now)
        self._inventory.on_leader_lost(now)
        self._watch_offers()
        for pending in self._jobs.values():
            pending.wait_until = now + self._work.queue_timeout_s

    def _kind(self, pending: PendingJob) -> Features:
        """Needs that a leader must meet: features of its release, and perhaps that it reports the offers."""
        features = tuple(need for need in pending.job.needs if not is_runtime_need(need))
        return (*features, _INCOMPLETE) if pending.incomplete and not pending.sent else features

    def _leader_takes(self, kind: Features) -> bool:
        """Whether jobs of this kind can be sent: a leader drops what it does not know.

        No job waits for the offers of the workers under a leader whose release does not report them.
        """
        if _INCOMPLETE in kind:
            return RUNTIMES not in self._leader_features and self._leader_features.issuperset(kind[:-1])
        return self._leader_features.issuperset(kind)

    def _waited(self, pending: PendingJob) -> Refusal:
        if self._channel is None:
            return refusals.refuse_no_leader(self._why, self._work.queue_timeout_s)
        kind = self._kind(pending)
        if self._leader_takes(kind):
            return refusals.refuse_slow_leader()
        missing = tuple(need for need in kind if need not in {_INCOMPLETE, *self._leader_features})
        return refusals.refuse_old_leader(missing) if missing else refusals.refuse_no_worker()

    def _forget_request(self, request: int) -> None:
        pending = self._jobs[self._job_of.pop(request)]
        self._timers.clear(("deadline", request))
        self._places.release(pending.tenant)

    def _forget_job(self, pending: PendingJob) -> None:
        del self._jobs[pending.job.id]
        self._dialogues.close(pending.job.id)
        self._bytes.release(pending.tenant, pending.size)
        self._timers.clear(("wait", pending.job.id))
        self._unsent.discard(pending.job.id)
        if pending.key is not None and self._shared.get((pending.key, pending.tenant)) == pending.job.id:
            del self._shared[pending.key, pending.tenant]

    def _to_leader(self, frame: Frame) -> SendFrame:
        assert self._channel is not None
        return SendFrame(self._channel, frame)

    def _log(self, text: str) -> Log:
        return Log(Level.VERBOSE, f"{self._me}: {text}")
