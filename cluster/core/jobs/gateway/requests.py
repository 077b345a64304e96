"""The gateway's event handlers: one response to every request, even if leaders or workers fail (W1, W8).

The gateway owns a job until its clients have the response: it sends the job to each leader that accepts the
gateway, keeps the leaders' count of lost workers, and times out by its own clock. Equal requests share a job.
"""

from __future__ import annotations

import copy

import attrs
import msgspec

from cluster.config import CacheSettings, GatewaySettings, WorkSettings
from cluster.core.effects import (
    Effect,
    Effects,
    Level,
    Log,
    ReportProlonged,
    Respond,
    SendFrame,
    StreamProgress,
)
from cluster.core.events import ChannelId, InputArrived, ProgramScan, RequestArrived, ScreenInputArrived
from cluster.core.jobs.gateway import refusals, timer_keys
from cluster.core.jobs.gateway.cache import CacheKey, CacheSnapshot, ResultCache, cache_key
from cluster.core.jobs.gateway.dialogue_table import DialogueTable, stream_cached_result
from cluster.core.jobs.gateway.inventory import Inventory
from cluster.core.jobs.gateway.job_sender import JobSender
from cluster.core.jobs.gateway.library_detector import may_need_libraries
from cluster.core.jobs.gateway.pending_job import PendingJob, PendingJobState
from cluster.core.jobs.gateway.pending_job_table import PendingJobTable
from cluster.core.jobs.gateway.timing import add_transfer_time, request_timeout_s, with_queue_time
from cluster.core.shared.private_text import PRIVATE
from cluster.core.shared.retries import add_retries
from cluster.core.shared.sizes import program_bytes
from cluster.core.shared.timers import Timers, find_earliest
from cluster.ids import NO_EPOCH, Epoch, NodeId
from cluster.limits import SHARE_MAX, TENANT_MAX
from cluster.wire.features import INTERACTIVE, list_needs
from cluster.wire.jobs import (
    ANONYMOUS,
    Job,
    JobResult,
    Program,
    Refusal,
    RefusalReason,
    Verdict,
    describe_verdict,
)
from cluster.wire.messages import (
    Feed,
    LossCounted,
    Offers,
    Placed,
    Pong,
    Progressed,
    Prolonged,
    Refused,
    Result,
    ResultAck,
)
from cluster.wire.runtimes import Offer

SHARING_TIME_LEFT_MIN = 0.5
"""The fraction of a request's timeout that a job must have left for the request to join it (C4)."""


@attrs.frozen
class RequestsSnapshot:
    """Figures for status and metrics.

    Attributes:
        requests, jobs, bytes: waiting now.
        shared: requests that joined another's job.
        stale: frames of leaders older than the one followed.
        late: results of jobs that nobody waits for any longer.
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


@attrs.define
class _RequestCounters:
    """Numbers of events since the start; see `RequestsSnapshot`."""

    answered: int = 0
    refused: int = 0
    expired: int = 0
    shared: int = 0
    stale: int = 0
    late: int = 0


class ClientRequests:
    """Handles the events of a gateway's clients, the frames of its leader, and its timers.

    Attributes:
        java: the workers' own JDKs, by gossip. Cache keys use them while no leader reports the offers (C1).
    """

    def __init__(
        self,
        work: WorkSettings,
        gateway: GatewaySettings,
        cache: CacheSettings,
        me: NodeId,
        default_java: int = 0,
    ) -> None:
        self._settings = work
        self._me = me
        self.java = ""
        self._epoch: Epoch = NO_EPOCH
        self._is_stopping = False
        self._timers: Timers[timer_keys.GatewayTimerKey] = Timers()
        self._table = PendingJobTable(gateway, self._timers)
        self._sender = JobSender(work, self._table, self._timers)
        self._dialogues = DialogueTable(work.dialogues, self._send_feed)
        self._cache = ResultCache(cache)
        self._inventory = Inventory(default_java)
        self._published_inventory = (0, copy.copy(self._inventory))
        """A generation number and a snapshot, in one attribute so that other threads read them atomically."""
        self._counters = _RequestCounters()

    # --- events of clients -------------------------------------------------------------------------

    def on_request(self, event: RequestArrived, now: float) -> Effects:
        """Serve a client's request from the cache, from a pending job, or from a new job."""
        generation, _ = self._published_inventory
        scan = event.scan
        if scan is None or scan.generation != generation:
            scan = self.scan(event.program)
            event = msgspec.structs.replace(event, scan=scan)
        program = scan.resolved
        if isinstance(program, Refusal):
            return self._refuse(event, program)
        if self._is_stopping:
            return self._refuse(event, refusals.refuse_stopping())

        key = None
        if event.use_cache or event.keep:
            key = self._compute_cache_key(program, _get_cache_owner(event), interactive=event.interactive)
        if key is not None and event.use_cache and (hit := self._cache.get(key, now)) is not None:
            result, age_s = hit
            output = stream_cached_result(event.request, result) if event.interactive else ()
            return (*output, Respond(event.request, event.job_id, result, cached=True, age_s=age_s))

        if not self._table.has_capacity(event):
            return self._refuse_queue_full(event)
        pending = self._table.jobs.get(event.job_id)
        if pending is None and event.interactive:
            return self._create_interactive_job(event, program, key, now)
        if pending is None:
            pending = self._find_job_to_share(event, key, now)
        stored_job_timeout_s = event.queue_s + event.run_s
        deadline = now + (stored_job_timeout_s or self._request_timeout_s(event.program))
        if pending is None:
            return self._create_job(event, program, key, now, deadline=deadline)
        return self._join_job(pending, event, deadline)

    def on_input(self, event: InputArrived | ScreenInputArrived, now: float) -> Effects:
        """Pass a client's input on to its interactive job, unless that has ended."""
        job = self._table.job_by_request.get(event.request)
        return () if job is None else self._dialogues.add_input(job, event, now)

    def on_request_abandoned(self, request: int, now: float) -> Effects:
        """Drop the request of a client that has disconnected (W9)."""
        return self._drop_request(request, now) if request in self._table.job_by_request else ()

    def scan(self, program: Program) -> ProgramScan:
        """Fill in a program's JDK and libraries; nothing is sent or changed. Thread-safe."""
        generation, inventory = self._published_inventory
        needs_offers = not inventory.is_known and may_need_libraries(program)
        return ProgramScan(inventory.resolve(program), needs_offers, generation)

    def begin_shutdown(self, now: float) -> Effects:
        """Refuse new requests from now on; those that wait are still served (W10)."""
        del now
        self._is_stopping = True
        return ()

    @property
    def is_idle(self) -> bool:
        """Whether no client waits any longer."""
        return not self._table.jobs

    # --- new jobs ----------------------------------------------------------------------------------

    def _find_job_to_share(
        self, event: RequestArrived, key: CacheKey | None, now: float
    ) -> PendingJob | None:
        """Return an equal pending job that the request may join (C4).

        Only jobs of its own tenant count, because a job waits in its tenant's queue and may be refused there.
        """
        brings_uploads = bool(event.program.contents)  # the equal job may be one that lacks them
        if key is None or not event.use_cache or brings_uploads or self._cache.is_known_to_vary(key):
            return None
        pending = self._table.find_shareable(key, event.tenant[:TENANT_MAX])
        if pending is None:
            return None
        min_deadline = now + SHARING_TIME_LEFT_MIN * self._request_timeout_s(event.program)
        can_share = pending.can_be_shared(min_deadline=min_deadline, wants_progress=event.progress)
        return pending if can_share else None

    def _join_job(self, pending: PendingJob, event: RequestArrived, deadline: float) -> Effects:
        """Let a request wait for an equal job, or for the job whose id its client has repeated."""
        is_interactive = event.interactive or pending.job.interactive
        has_id_conflict = event.job_id == pending.job.id and event.program != pending.original_program
        if is_interactive or has_id_conflict:
            text = "this job id is in use for another program: send a new idempotency key"
            return (Respond(event.request, pending.job.id, JobResult(Verdict.INTERNAL_ERROR, text)),)
        self._counters.shared += 1
        self._table.add_request(pending, event, deadline)
        return (ReportProlonged((event.request,), is_long=True, extension_s=0.0),) if pending.is_long else ()

    def _create_job(
        self, event: RequestArrived, program: Program, key: CacheKey | None, now: float, *, deadline: float
    ) -> Effects:
        needs_offers = not self._inventory.is_known and (event.scan or self.scan(program)).needs_offers
        job = Job(
            id=event.job_id,
            gateway=self._me,
            program=program,
            progress=event.progress or event.interactive,
            needs=list_needs(program, interactive=event.interactive),
            interactive=event.interactive,
            tenant=_get_cache_owner(event),
            worker=event.worker,
            can_return=True,
        )
        patience_s = event.patience_s or event.queue_s or self._settings.queue_timeout_s
        pending = PendingJob(
            job=job,
            state=PendingJobState.AWAITING_OFFERS if needs_offers else PendingJobState.UNSENT,
            original_program=event.program,
            cache_key=key,
            deadline=deadline,
            queue_deadline=now + (event.queue_s or self._settings.queue_timeout_s),
            requeue_timeout_s=max(event.queue_s, self._settings.queue_timeout_s),
            offered_at=now,
            size=program_bytes(program),
            tenant=event.tenant[:TENANT_MAX],
            share=min(max(event.share, 1), SHARE_MAX),
            lease=event.lease,
            is_client_retry=event.is_client_retry,
            student=event.student[:TENANT_MAX],
            patience_s=patience_s if self._settings.quantum_s else 0.0,
        )
        self._table.add_job(pending, is_shareable=event.use_cache and not event.interactive)
        self._table.add_request(pending, event, deadline)
        return self._sender.add(pending, now)

    def _create_interactive_job(
        self, event: RequestArrived, program: Program, key: CacheKey | None, now: float
    ) -> Effects:
        if refusal := self._dialogues.check_capacity(event):
            return self._refuse(event, refusal)
        self._dialogues.open(event, now)
        return self._create_job(event, program, key, now, deadline=now + self._settings.dialogues.total_s)

    def _run_separately(
        self, detached: list[tuple[RequestArrived, float]], program: Program, now: float
    ) -> Effects:
        """Give each request a job that only requests with the same job id share."""
        program = msgspec.structs.replace(program, contents=())  # the shared job has carried them (W20)
        effects: list[Effect] = []
        for event, deadline in detached:
            if (pending := self._table.jobs.get(event.job_id)) is not None:
                effects.extend(self._join_job(pending, event, deadline))
            elif self._table.has_capacity(event):
                effects.extend(self._create_job(event, program, None, now, deadline=deadline))
            else:
                effects.extend(self._refuse_queue_full(event))
        return tuple(effects)

    def _compute_cache_key(self, program: Program, owner: str, *, interactive: bool) -> CacheKey:
        """Return the cache key of a program whose JDK and libraries are filled in."""
        runtimes = self._inventory.list_runtimes(program.options) or self.java
        return cache_key(program, (runtimes, INTERACTIVE) if interactive else runtimes, owner)

    def _request_timeout_s(self, program: Program) -> float:
        return request_timeout_s(program, self._settings.deadline_s)

    # --- changes of leader -------------------------------------------------------------------------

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
        self.on_epoch_changed(epoch)
        self._disconnect(now)
        self._sender.on_connected(channel, features, now)
        cancellations = self._sender.send_cancellations(now)
        if not self._table.jobs:
            return cancellations
        log = self._log(f"sending {len(self._table.jobs)} pending jobs to leader {leader}, epoch {epoch}")
        return (*cancellations, log, *self._sender.send_queued(now))

    def on_disconnected(self, now: float) -> Effects:
        """Handle the loss of the leader's channel: all jobs wait for the next, with new timeouts (W11)."""
        self._disconnect(now)
        return ()

    def on_channel_progressed(self, now: float) -> None:
        """Note that part of a long frame was sent or received (W14)."""
        self._sender.on_channel_progressed(now)

    def on_epoch_changed(self, epoch: Epoch) -> None:
        """Record the epoch that this node follows; a new one empties the cache (C3)."""
        if epoch > self._epoch:
            self._epoch = epoch
            self._cache.clear()

    def set_no_leader_reason(self, reason: RefusalReason, text: str) -> None:
        """Set the reason why jobs wait now; it becomes the message of a 503 (W11)."""
        self._sender.no_leader_reason = (reason, text)

    def _disconnect(self, now: float) -> None:
        if self._sender.is_connected:
            self._inventory.on_leader_lost(now)
            self._publish_inventory()
            self._sender.on_disconnected(now)

    # --- frames of the leader ----------------------------------------------------------------------

    def on_frame(
        self,
        channel: ChannelId,
        frame: Result | Refused | LossCounted | Placed | Progressed | Prolonged | Pong | Offers,
        now: float,
    ) -> Effects:
        """Handle a frame of the leader. Those of an earlier epoch than the one followed are ignored (W8)."""
        if isinstance(frame, Pong):
            return self._sender.on_pong(frame.nonce, now)
        if isinstance(frame, Progressed):
            return self._on_progress(frame, now)
        if isinstance(frame, Prolonged):
            return self._on_prolonged(frame, now)
        if isinstance(frame, Result | Refused | LossCounted) and frame.job not in self._table.jobs:
            self._counters.late += 1
            # A late result is acknowledged too, so that its worker can drop it.
            return (SendFrame(channel, ResultAck((frame.job,))),) if isinstance(frame, Result) else ()
        if frame.epoch < self._epoch:
            self._counters.stale += 1  # not acknowledged: the new leader may still want the stored result
            return ()
        if isinstance(frame, Offers):
            return self._on_offers(frame, now)
        if isinstance(frame, Placed):
            self._on_locations(frame)
            return ()
        pending = self._table.jobs[frame.job]
        if isinstance(frame, LossCounted):
            _record_loss(pending, frame)
            return ()
        if isinstance(frame, Refused):
            return self._respond(pending, frame.refusal)
        acknowledgement = SendFrame(channel, ResultAck((frame.job,)))
        if pending.job.interactive:
            return (acknowledgement, *self._on_interactive_result(pending, frame.outcome, now))
        result = frame.outcome
        if frame.service_s is not None:
            result = add_transfer_time(result, now - pending.offered_at - frame.service_s)
        return (acknowledgement, *self._on_result(pending, result, now))

    def _on_result(self, pending: PendingJob, result: JobResult, now: float) -> Effects:
        """Respond to the job's clients. Of a nondeterministic program, only one gets this run."""
        arrived_at = pending.deadline - pending.extension_s - self._request_timeout_s(pending.job.program)
        result = with_queue_time(result, now - arrived_at)
        if pending.cache_key is not None and pending.may_cache:
            self._cache.put(pending.cache_key, result, now)
        detached = self._detach_if_nondeterministic(pending, result)
        responses = self._respond(pending, result)
        return (*responses, *self._run_separately(detached, pending.job.program, now))

    def _on_interactive_result(self, pending: PendingJob, result: JobResult, now: float) -> Effects:
        """Respond to the client; only a program that never had input is cached (D5)."""
        output, result = self._dialogues.finish(pending.job.id, result, now)
        had_input = self._dialogues.had_input(pending.job.id)
        if pending.cache_key is not None and pending.may_cache and not had_input:
            self._cache.put(pending.cache_key, result, now)
        return (*output, *self._respond(pending, result))

    def _on_progress(self, frame: Progressed, now: float) -> Effects:
        """Stream live output to the requests that asked for it, unless they saw a later dispatch's.

        Dropping live output does no harm, because the result has all of it (W13).
        """
        pending = self._table.jobs.get(frame.key.job)
        if pending is None or frame.epoch < self._epoch:
            return ()
        if frame.has_uploads or frame.timeout is not None:
            return (StreamProgress(tuple(pending.requests), frame),)
        if pending.job.interactive:
            return self._dialogues.on_progress(frame, now)
        dispatch = (frame.key.epoch, frame.key.attempt)
        if not pending.watchers or dispatch < pending.streamed_dispatch:
            return ()
        pending.streamed_dispatch = dispatch
        # Requests that joined must not see the output of a run that will not be theirs.
        result_so_far = JobResult(Verdict.OK, compilation=frame.compilation)
        detached = self._detach_if_nondeterministic(pending, result_so_far)
        output = (StreamProgress(tuple(pending.watchers), frame),) if pending.watchers else ()
        return (*output, *self._run_separately(detached, pending.job.program, now))

    def _detach_if_nondeterministic(
        self, pending: PendingJob, result: JobResult
    ) -> list[tuple[RequestArrived, float]]:
        if pending.cache_key is None or not self._cache.requires_separate_runs(pending.cache_key, result):
            return []
        return self._table.detach_joined_requests(pending)

    def _on_prolonged(self, frame: Prolonged, now: float) -> Effects:
        """Keep for the next leader that a job is long, and follow an extension of its deadline (T1, T5)."""
        pending = self._table.jobs.get(frame.job)
        if pending is None or frame.epoch < self._epoch or not self._settings.quantum_s:
            return ()
        pending.is_long |= frame.is_long
        extension_s = now + frame.remaining_s - pending.deadline
        if frame.remaining_s and extension_s > 0:
            self._table.extend_deadline(pending, extension_s)
        return (ReportProlonged(tuple(pending.requests), pending.is_long, pending.extension_s),)

    def _on_locations(self, frame: Placed) -> None:
        """Remember which worker has which job, in case this worker and the leader are lost together (W6)."""
        for job, location in frame.jobs:
            if (pending := self._table.jobs.get(job)) is not None:
                pending.location = location

    def _on_offers(self, frame: Offers, now: float) -> Effects:
        """Record the workers' JDKs and libraries, and complete the jobs that waited for them."""
        self._inventory.on_offers(frame.offers, now)
        self._publish_inventory()
        effects: list[Effect] = []
        for pending in tuple(self._table.jobs.values()):
            if pending.state is PendingJobState.AWAITING_OFFERS:
                pending.offered_at = now
                effects.extend(self._complete_job(pending))
        return (*effects, *self._sender.send_queued(now))

    def _complete_job(self, pending: PendingJob) -> Effects:
        """Fill in the JDK and libraries of a job that awaited the offers, or refuse it."""
        pending.mark_resolved()
        program = self._inventory.resolve(pending.job.program)
        if isinstance(program, Refusal):
            return self._respond(pending, program)
        interactive = pending.job.interactive
        needs = list_needs(program, interactive=interactive)
        pending.job = msgspec.structs.replace(pending.job, program=program, needs=needs)
        if pending.cache_key is not None:
            key = self._compute_cache_key(program, pending.job.tenant, interactive=interactive)
            self._table.change_cache_key(pending, key)
        self._sender.requeue(pending)
        return ()

    def _publish_inventory(self) -> None:
        """Publish the changed inventory to `scan`, and set the timer for its next expiry."""
        generation, _ = self._published_inventory
        self._published_inventory = (generation + 1, copy.copy(self._inventory))
        expiry = self._inventory.next_expiry()
        if expiry is None:
            self._timers.clear(timer_keys.OfferExpiry())
        else:
            self._timers.set(timer_keys.OfferExpiry(), expiry)

    def _send_feed(self, feed: Feed) -> Effects:
        """Send input only to a leader that was sent its job."""
        if self._table.jobs[feed.job].state is not PendingJobState.SENT:
            return ()
        return (self._sender.send_frame(msgspec.structs.replace(feed, epoch=self._epoch)),)

    # --- timers ------------------------------------------------------------------------------------

    def tick(self, now: float) -> Effects:
        """Handle the timers that are due."""
        effects: list[Effect] = []
        while (key := self._timers.pop_due(now)) is not None:
            effects.extend(self._on_timer(key, now))
        return (*effects, *self._dialogues.tick(now))

    def next_deadline(self) -> float | None:
        """Return when `tick` has something to do."""
        return find_earliest(self._timers.next_deadline(), self._dialogues.next_deadline())

    def _on_timer(self, key: timer_keys.GatewayTimerKey, now: float) -> Effects:
        match key:
            case timer_keys.RequestDeadline():
                return self._on_request_deadline(key.request, now)
            case timer_keys.SendTimeout():
                pending = self._table.jobs[key.job]
                if self._sender.renew_timeout(pending, now):
                    return ()
                return self._respond(pending, self._sender.explain_timeout(pending))
            case timer_keys.OfferExpiry():
                self._inventory.expire(now)
                self._publish_inventory()
        return ()

    def _on_request_deadline(self, request: int, now: float) -> Effects:
        """Respond to a client that has waited long enough; others may go on waiting for the same job."""
        self._counters.expired += 1
        pending = self._table.get_job_of(request)
        if pending.job.interactive:
            timeout_s = self._settings.dialogues.total_s
        else:
            timeout_s = self._request_timeout_s(pending.job.program)
        expired = JobResult(Verdict.EXPIRED, f"no outcome within {timeout_s:g} s")
        response = Respond(request, pending.job.id, add_retries(expired, pending.retries))
        return (response, *self._drop_request(request, now))

    # --- the end of requests and jobs --------------------------------------------------------------

    def _refuse(self, event: RequestArrived, refusal: Refusal) -> Effects:
        self._counters.refused += 1
        return (Respond(event.request, event.job_id, refusal),)

    def _refuse_queue_full(self, event: RequestArrived) -> Effects:
        return self._refuse(event, refusals.refuse_queue_full(len(self._table.job_by_request)))

    def _respond(self, pending: PendingJob, response: JobResult | Refusal) -> Effects:
        """Respond to each client that waits for a job, and remove the job, so that none gets a second one."""
        requests = tuple(pending.requests)
        self._remove_job(pending)
        if isinstance(response, Refusal):
            self._counters.refused += len(requests)
            quotes_request = response.reason is RefusalReason.UNSUPPORTED
            summary = f"refused, {response.reason}:{PRIVATE if quotes_request else ' '}{response.message}"
        else:
            self._counters.answered += len(requests)
            summary = f"answered: {describe_verdict(response)}"
        responses = tuple(Respond(request, pending.job.id, response) for request in requests)
        return (*responses, self._log(f"job {pending.job.id[:8]} {summary}"))

    def _drop_request(self, request: int, now: float) -> Effects:
        """Remove a request, and cancel its job if no other request waits for that."""
        pending = self._table.get_job_of(request)
        self._table.remove_request(request)
        if pending.requests:
            return ()
        self._remove_job(pending)
        log = self._log(f"job {pending.job.id[:8]}: nobody waits for it any longer")
        return (log, *self._sender.cancel(pending, now))

    def _remove_job(self, pending: PendingJob) -> None:
        self._table.remove_job(pending)
        self._sender.remove(pending)
        self._dialogues.close(pending.job.id)

    # --- inspection --------------------------------------------------------------------------------

    @property
    def offers(self) -> tuple[Offer, ...]:
        """The JDKs and libraries that the workers have."""
        return self._inventory.offers

    def snapshot(self) -> RequestsSnapshot:
        """Return the figures for status and metrics."""
        return RequestsSnapshot(
            offers=self._inventory.offers,
            default_java=self._inventory.default_java,
            requests=len(self._table.job_by_request),
            jobs=len(self._table.jobs),
            bytes=self._table.bytes,
            connected=self._sender.is_connected,
            draining=self._is_stopping,
            answered=self._counters.answered,
            refused=self._counters.refused,
            expired=self._counters.expired,
            shared=self._counters.shared,
            stale=self._counters.stale,
            late=self._counters.late,
            cache=self._cache.snapshot(),
            dialogues=len(self._dialogues),
            restarts=self._dialogues.restarts,
        )

    def validate(self) -> None:
        """Assert the invariants of all parts."""
        self._cache.validate()
        self._table.validate()
        self._sender.validate()
        interactive_jobs = {job for job, pending in self._table.jobs.items() if pending.job.interactive}
        self._dialogues.validate(interactive_jobs)

    def _log(self, text: str) -> Log:
        return Log(Level.VERBOSE, f"{self._me}: {text}")


def _get_cache_owner(event: RequestArrived) -> str:
    """Return the tenant whose caches a request uses (C5)."""
    owner = event.tenant if event.owner is None else event.owner
    return owner[:TENANT_MAX] or ANONYMOUS


def _record_loss(pending: PendingJob, frame: LossCounted) -> None:
    """Keep the leader's count of lost workers and its list of retries for the next leader (W6, W16)."""
    pending.losses = max(pending.losses, frame.losses)
    pending.retries = frame.retries or pending.retries
    if pending.location is not None and pending.location.node == frame.worker:
        pending.location = None
