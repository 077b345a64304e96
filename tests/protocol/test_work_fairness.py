"""Tenants share the leader's queue and the gateway's places: a flood leaves the others alone (W4)."""

from __future__ import annotations

import heapq

import attrs
import msgspec
import pytest

from cluster.config import CacheSettings, GatewaySettings, WorkSettings
from cluster.core.events import RequestArrived
from cluster.core.jobs.gateway.requests import ClientRequests
from cluster.core.jobs.leader.scheduler import Scheduler
from cluster.ids import NodeId
from cluster.wire.jobs import Refusal, RefusalReason
from cluster.wire.messages import Assign, DispatchKey, Finished, Refused, Submit
from tests.support.core.work import (
    EPOCH,
    GATEWAY,
    GATEWAY_CHANNEL,
    LEADER,
    build_result,
    frames,
    job,
    list_dispatches,
    list_responses,
    list_sent,
    request,
    submit,
    welcome_gateway,
    welcome_worker,
)

RUN_S = 0.2
WORKERS = 4


def build_submit(tenant: str, name: str, share: int = 1, *, again: bool = False) -> Submit:
    return Submit(job(name), again, 0, 30.0, 60.0, tenant, share)


def make_leader(queue_max: int = 1000, workers: int = WORKERS) -> Scheduler:
    settings = WorkSettings(queue_max=queue_max)
    scheduler = Scheduler(settings, LEADER, EPOCH, 0.0, awaited=frozenset())
    welcome_gateway(scheduler)
    for node in range(1, workers + 1):
        welcome_worker(scheduler, node)
    return scheduler


@attrs.define
class Site:
    """Workers that need `RUN_S` for a job, in virtual time."""

    scheduler: Scheduler
    now: float = 0.0
    arrivals: list[tuple[float, Submit]] = attrs.Factory(list)
    ends: list[tuple[float, int, DispatchKey]] = attrs.Factory(list)
    done: dict[str, float] = attrs.Factory(dict)
    refused: list[Refused] = attrs.Factory(list)

    def play(self) -> None:
        """Let time pass until every job that arrived has run or was refused."""
        self.arrivals.sort(key=lambda arrival: arrival[0])
        while self.arrivals or self.ends:
            if not self.ends or (self.arrivals and self.arrivals[0][0] <= self.ends[0][0]):
                self.now, frame = self.arrivals.pop(0)
                steps = self.scheduler.on_frame(GATEWAY_CHANNEL, frame, self.now)
            else:
                self.now, channel, key = heapq.heappop(self.ends)
                self.done[key.job] = self.now
                steps = self.scheduler.on_frame(channel, Finished(key, build_result()), self.now)
            self.refused += frames(steps, Refused)
            for channel, given in list_sent(steps):
                if isinstance(given, Assign):
                    key = DispatchKey(given.job.id, given.epoch, given.attempt)
                    heapq.heappush(self.ends, (self.now + RUN_S, channel, key))
        self.scheduler.validate()


def test_flood_of_one_tenant_does_not_raise_the_latency_of_others() -> None:
    alone = Site(make_leader())
    beside = Site(make_leader())
    quiet = [(1.0 + number * 0.5, build_submit("quiet", f"q{number}")) for number in range(10)]
    alone.arrivals += quiet
    beside.arrivals += [(0.5 + number * 0.001, build_submit("flood", f"f{number}")) for number in range(500)]
    beside.arrivals += quiet
    alone.play()
    beside.play()
    # Every slot is busy all the time, so a job waits for the next free one, and for one turn of the flood.
    for at, frame in quiet:
        assert alone.done[frame.job.id] - at <= RUN_S + 0.001
        assert beside.done[frame.job.id] - at <= RUN_S + 2 * RUN_S / WORKERS + 0.01
    assert max(beside.done.values()) > 500 * RUN_S / WORKERS, "the flood itself waited its time"


@pytest.mark.exhaustive
def test_accepted_jobs_keep_their_latency_under_tenfold_overload() -> None:
    patience = 2.0
    full_speed = WORKERS / RUN_S
    site = Site(make_leader(queue_max=1000))
    for number in range(int(60 * 10 * full_speed)):
        frame = Submit(job(f"j{number}"), again=False, losses=0, queue_s=patience, remaining_s=60.0)
        site.arrivals.append((number / (10 * full_speed), frame))
    arrived = {frame.job.id: at for at, frame in site.arrivals}
    site.play()
    waits = sorted(end - arrived[name] for name, end in site.done.items())
    assert len(waits) >= 60 * full_speed, "the slots are never idle"
    assert waits[-1] <= patience + 2 * RUN_S, "an admitted job is served in the promised time"
    assert len(site.refused) == len(arrived) - len(waits), "everybody else is told at once"
    assert all(1 <= refused.refusal.retry_after_s <= 1 + patience + RUN_S for refused in site.refused)
    assert {refused.refusal.reason for refused in site.refused} == {RefusalReason.OVERLOADED}


def test_tenants_get_their_shares_while_both_have_jobs() -> None:
    site = Site(make_leader())
    site.arrivals += [(0.0, build_submit("one", f"a{number}", 1)) for number in range(100)]
    site.arrivals += [(0.0, build_submit("three", f"b{number}", 3)) for number in range(100)]
    site.play()
    first = sorted(site.done, key=lambda name: site.done[name])[20:100]
    assert 55 <= sum(name.startswith("b") for name in first) <= 65


def test_full_queue_still_admits_a_tenant_below_its_quota() -> None:
    scheduler = make_leader(queue_max=10, workers=1)
    for number in range(11):
        scheduler.on_frame(GATEWAY_CHANNEL, build_submit("flood", f"f{number}"), 0.0)
    (refusal,) = frames(scheduler.on_frame(GATEWAY_CHANNEL, build_submit("flood", "too many"), 0.0), Refused)
    assert refusal.refusal.reason is RefusalReason.OVERLOADED
    for number in range(5):
        assert not frames(
            scheduler.on_frame(GATEWAY_CHANNEL, build_submit("quiet", f"q{number}"), 0.0), Refused
        )
    assert frames(scheduler.on_frame(GATEWAY_CHANNEL, build_submit("quiet", "q5"), 0.0), Refused)
    scheduler.validate()


def test_lost_workers_job_is_next_in_its_tenants_queue() -> None:
    scheduler = make_leader(workers=2)
    for frame in (
        build_submit("a", "a0"),
        build_submit("a", "a1"),
        build_submit("a", "a2"),
        build_submit("b", "b0"),
    ):
        scheduler.on_frame(GATEWAY_CHANNEL, frame, 0.0)
    scheduler.on_channel_closed(10, "gone", 0.1)
    order = []
    for name in ("a1", "a0", "b0", "a2"):
        steps = scheduler.on_frame(
            20, Finished(DispatchKey(name, EPOCH, 1 + (name == "a0")), build_result()), 0.2
        )
        order += [given for _, given in list_dispatches(steps)]
    assert sorted(order[:2]) == ["a0", "b0"], "a round of both tenants, the lost job first of its own"
    assert order[2:] == ["a2"]


def test_gateway_passes_the_tenant_on_and_keeps_places_for_others() -> None:
    gateway = ClientRequests(WorkSettings(), GatewaySettings(pending_max=4), CacheSettings(), GATEWAY)
    gateway.on_welcome(1, NodeId(5), EPOCH, 0.0)

    def asks(number: int, tenant: str, share: int = 2) -> RequestArrived:
        return msgspec.structs.replace(request(number, f"{number:032x}"), tenant=tenant, share=share)

    for number in range(4):
        (frame,) = frames(gateway.on_request(asks(number, "flood"), 0.0), Submit)
        assert frame.tenant == "flood"
        assert frame.share == 2
    (refused,) = list_responses(gateway.on_request(asks(4, "flood"), 0.0))
    assert isinstance(refused.result, Refusal)
    assert refused.result.retry_after_s >= 1
    assert [bool(list_responses(gateway.on_request(asks(number, "quiet"), 0.0))) for number in (5, 6, 7)] == [
        False,
        False,
        True,
    ]
    gateway.validate()


def test_tenants_name_and_share_are_clamped_to_the_frames_limits() -> None:
    gateway = ClientRequests(WorkSettings(), GatewaySettings(), CacheSettings(), GATEWAY)
    gateway.on_welcome(1, NodeId(5), EPOCH, 0.0)
    event = msgspec.structs.replace(request(1, f"{1:032x}"), tenant="t" * 10_000, share=10**9)
    (frame,) = frames(gateway.on_request(event, 0.0), Submit)
    assert len(frame.tenant) <= 64
    assert frame.share <= 1000


def test_oldest_job_goes_first_without_tenants() -> None:
    scheduler = make_leader(workers=1)
    for name in ("first", "second", "third"):
        scheduler.on_frame(GATEWAY_CHANNEL, submit(name), 0.0)
    order = []
    for name in ("first", "second"):
        order += list_dispatches(
            scheduler.on_frame(10, Finished(DispatchKey(name, EPOCH, 1), build_result()), 1.0)
        )
    assert [name for _, name in order] == ["second", "third"]
