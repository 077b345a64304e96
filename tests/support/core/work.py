"""Builders for jobs, frames and nodes of the work protocol, shared by its tests."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any, TypeVar

from cluster.core.durable_state import DurableState
from cluster.core.effects import Decision, Effect, Log, Respond, SendFrame
from cluster.core.events import ChannelId, RequestArrived
from cluster.core.jobs.leader.scheduler import Scheduler
from cluster.core.record import Record
from cluster.ids import Boot, Epoch, NodeId, Role
from cluster.version import LEVEL
from cluster.wire.features import FEATURES, level_need
from cluster.wire.jobs import Input, Job, JobResult, Program, Run, Source, Verdict
from cluster.wire.messages import Assign, DispatchKey, Frame, Hello, Submit
from cluster.wire.runtimes import NO_OFFER, Offer

GATEWAY = NodeId(9)
LEADER = NodeId(5)
GATEWAY_CHANNEL: ChannelId = 90
LAST_FEATURES = tuple(name for name in FEATURES if name != level_need(LEVEL))
"""The features of a node of the last release."""

F = TypeVar("F")


def program(text: str = "class A {}", stdin: bytes = b"") -> Program:
    return Program((Source("A.java", text),), inputs=(Input(stdin=stdin),))


def job(name: str, gateway: NodeId = GATEWAY) -> Job:
    return Job(name, gateway, program(name))


def build_result(verdict: Verdict = Verdict.OK, stdout: bytes = b"out") -> JobResult:
    return JobResult(verdict, runs=(Run(verdict, stdout=stdout),))


def durable_state(fence: int = 0, leader: int = -1, node: int = 1) -> DurableState:
    record = Record("test", node, "hash", 1, accepted=fence, fence_epoch=fence, fence_leader=leader)
    return DurableState(record)


def request(number: int, name: str, text: str = "", **flags: Any) -> RequestArrived:
    return RequestArrived(number, name, program(text or name), **flags)


def hello(
    node: int,
    role: Role = Role.WORKER,
    *,
    slots: int = 1,
    boot: int = 1,
    epoch: int = 1,
    running: Iterable[DispatchKey] = (),
    kept: Iterable[DispatchKey] = (),
    draining: bool = False,
    features: tuple[str, ...] = FEATURES,
) -> Hello:
    return Hello(
        1,
        "test",
        node,
        boot,
        role,
        epoch,
        "hash",
        "timing",
        slots,
        "17",
        tuple(running),
        tuple(kept),
        draining,
        features=features,
        offer=Offer(("17",)) if role is not Role.GATEWAY else NO_OFFER,
    )


def submit(
    name: str, *, again: bool = False, losses: int = 0, queue_s: float = 10.0, left: float = 60.0
) -> Submit:
    return Submit(job(name), again, losses, queue_s, left)


def frames(steps: Iterable[Effect | Decision], kind: type[F], channel: ChannelId | None = None) -> list[F]:
    """The frames of one kind that are sent, on one channel or on any."""
    return [
        step.frame
        for step in steps
        if isinstance(step, SendFrame)
        and isinstance(step.frame, kind)
        and (channel is None or step.channel == channel)
    ]


def list_sent(steps: Iterable[Effect | Decision]) -> list[tuple[ChannelId, Frame]]:
    """Every frame with its channel."""
    return [(step.channel, step.frame) for step in steps if isinstance(step, SendFrame)]


def list_dispatches(steps: Iterable[Effect | Decision]) -> list[tuple[ChannelId, str]]:
    """Channel and job of each dispatch."""
    return [(channel, frame.job.id) for channel, frame in list_sent(steps) if isinstance(frame, Assign)]


def list_responses(steps: Iterable[Effect | Decision]) -> list[Respond]:
    return [step for step in steps if isinstance(step, Respond)]


def without_logs(steps: Iterable[Effect | Decision]) -> list[Effect | Decision]:
    """Everything but the log lines."""
    return [step for step in steps if not isinstance(step, Log)]


def welcome_worker(scheduler: Scheduler, node: int, now: float = 0.0, **fields: object) -> tuple[Effect, ...]:
    """A worker says HELLO on channel 10 x its id."""
    return scheduler.on_hello(10 * node, NodeId(node), Role.WORKER, hello(node, **fields), now)


def welcome_gateway(scheduler: Scheduler, now: float = 0.0, boot: int = 1) -> tuple[Effect, ...]:
    """The gateway says HELLO on its channel."""
    return scheduler.on_hello(
        GATEWAY_CHANNEL, GATEWAY, Role.GATEWAY, hello(GATEWAY, Role.GATEWAY, boot=boot), now
    )


BOOT = Boot(1)
LAST_FEATURES = tuple(name for name in FEATURES if name != level_need(LEVEL))
"""As a node of the last release lists them."""
EPOCH = Epoch(1)
