"""The interactive jobs of a gateway: their admission, their timers, and their effects (D1, D7)."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Sequence

import attrs
import msgspec

from cluster.config.dialogues import DialogueSettings
from cluster.core.dialogue_events import Restarted
from cluster.core.effects import Effect, Effects, StreamDialogue
from cluster.core.events import InputArrived, RequestArrived, ScreenInputArrived
from cluster.core.jobs.gateway.dialogue import DialogueStep, DialogueTracker
from cluster.core.jobs.gateway.refusals import RETRY_UNAVAILABLE_S
from cluster.core.shared.timers import Timers
from cluster.limits import TENANT_MAX
from cluster.wire.jobs import JobResult, Refusal, RefusalReason, Verdict
from cluster.wire.messages import Feed, Progressed

TENANT_PLACES = 250
"""By default, a tenant may have more interactive jobs only while the workers have places for them."""
RESERVED_PLACES = 750
"""By default, a gateway admits this many jobs more than one tenant can have."""


@attrs.frozen
class _DialogueEntry:
    dialogue: DialogueTracker
    request: int
    tenant: str
    opened_at: float


def stream_cached_result(request: int, result: JobResult) -> Effects:
    """Return the events of an interactive request that is served from the cache."""
    events = tuple(step for step in DialogueTracker("", 0.0).finish(result) if not isinstance(step, Feed))
    return (StreamDialogue(request, events),)


class DialogueTable:
    """Interactive jobs by id. Each has one request, as it is never shared (D5).

    Args:
        settings: the limits.
        send: returns the effects that send a frame to the leader; none if no leader has the job.

    Attributes:
        restarts: restarts that were announced to clients.
    """

    def __init__(self, settings: DialogueSettings, send: Callable[[Feed], Effects]) -> None:
        self._settings = settings
        self._send = send
        self._entries: dict[str, _DialogueEntry] = {}
        self._tenants: Counter[str] = Counter()
        self._timers: Timers[str] = Timers()
        self.restarts = 0

    def __len__(self) -> int:
        """Return the number of interactive jobs."""
        return len(self._entries)

    def check_capacity(self, event: RequestArrived) -> Refusal | None:
        """Return why there is no capacity for this interactive request, or None."""
        count = self._tenants[event.tenant[:TENANT_MAX]]
        of_other_tenants = len(self._entries) - count
        default_tenant_max = max(TENANT_PLACES, event.dialogue_places - of_other_tenants)
        default_gateway_max = max(TENANT_PLACES, event.dialogue_places) + RESERVED_PLACES
        if len(self._entries) >= (self._settings.gateway_max or default_gateway_max):
            text = f"this gateway has {len(self._entries)} interactive programs: try again later"
            setting = "work.dialogues.gateway_max"
        elif count >= (self._settings.tenant_max or default_tenant_max):
            text = f"this tenant has {count} interactive programs: end one, or try again later"
            setting = "work.dialogues.tenant_max"
        else:
            return None
        return Refusal(RefusalReason.OVERLOADED, f"{text} ({setting})", RETRY_UNAVAILABLE_S)

    def open(self, event: RequestArrived, now: float) -> None:
        """Add the job of a request."""
        entry = _DialogueEntry(
            DialogueTracker(event.job_id, now), event.request, event.tenant[:TENANT_MAX], now
        )
        self._entries[event.job_id] = entry
        self._tenants[entry.tenant] += 1
        self._timers.set(event.job_id, entry.dialogue.poll_at)

    def close(self, job: str) -> None:
        """Forget a job, if it is interactive."""
        if entry := self._entries.pop(job, None):
            self._tenants[entry.tenant] -= 1
            if not self._tenants[entry.tenant]:
                del self._tenants[entry.tenant]
            self._timers.clear(job)

    def add_input(self, job: str, event: InputArrived | ScreenInputArrived, now: float) -> Effects:
        """Pass a client's input to its job."""
        entry = self._entries.get(job)
        if entry is None:
            return ()
        if isinstance(event, ScreenInputArrived):
            return self._to_effects(job, entry.dialogue.add_screen_input(event, now))
        if event.stop:
            return self._to_effects(job, entry.dialogue.stop(now))
        return self._to_effects(job, entry.dialogue.add_input(event.data, now, end=event.end))

    def on_progress(self, frame: Progressed, now: float) -> Effects:
        """Handle the report of a job's run."""
        job = frame.key.job
        return self._to_effects(job, self._entries[job].dialogue.on_progress(frame, now))

    def had_input(self, job: str) -> bool:
        """Return whether a job's result may depend on its client (D5)."""
        return self._entries[job].dialogue.had_input

    def finish(self, job: str, result: JobResult, now: float) -> tuple[Effects, JobResult]:
        """Return a job's last events, and its result as the client gets it."""
        entry = self._entries[job]
        started_at = entry.dialogue.started_at
        compile_s = result.compilation.seconds if result.compilation is not None else 0.0
        queue_s = max(0.0, (now if started_at is None else started_at) - entry.opened_at - compile_s)
        result = msgspec.structs.replace(result, queue_s=queue_s)
        if result.verdict is Verdict.EXPIRED and result.runs:
            text = f"an interactive program may run for {self._settings.total_s:g} s at most"
            result = msgspec.structs.replace(result, message=text)
        return self._to_effects(job, entry.dialogue.finish(result)), result

    def tick(self, now: float) -> Effects:
        """Poll the runs that are due."""
        effects: list[Effect] = []
        while (job := self._timers.pop_due(now)) is not None:
            effects.extend(self._to_effects(job, self._entries[job].dialogue.poll(now)))
        return tuple(effects)

    def next_deadline(self) -> float | None:
        """Return when `tick` has something to do."""
        return self._timers.next_deadline()

    def validate(self, jobs: set[str]) -> None:
        """Assert the invariants, given the ids of the gateway's interactive jobs."""
        assert self._entries.keys() == jobs
        assert all(job in self._timers for job in jobs)
        assert self._tenants == Counter(entry.tenant for entry in self._entries.values())

    def _to_effects(self, job: str, steps: Sequence[DialogueStep]) -> Effects:
        entry = self._entries[job]
        self._timers.set(job, entry.dialogue.poll_at)
        frames = tuple(effect for step in steps if isinstance(step, Feed) for effect in self._send(step))
        events = tuple(step for step in steps if not isinstance(step, Feed))
        self.restarts += sum(1 for event in events if isinstance(event, Restarted))
        return (*frames, StreamDialogue(entry.request, events)) if events else frames
