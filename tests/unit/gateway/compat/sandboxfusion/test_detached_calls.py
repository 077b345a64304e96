"""Calls that go on after their clients were answered with 504."""

from __future__ import annotations

import json
from typing import Any

import pytest

from twisted.internet.defer import Deferred
from twisted.internet.task import Clock
from twisted.web.client import ResponseNeverReceived

from cluster.core.events import RequestAbandoned
from cluster.gateway.compat.sandboxfusion import detached_calls as kept
from cluster.gateway.compat.sandboxfusion.detached_calls import KEPT_S
from cluster.gateway.core_bridge import JobResponse
from cluster.wire.jobs import (
    JobResult,
    Run,
    Verdict,
)
from tests.support.deferreds import failure_result_of
from tests.support.drop_in.sandboxfusion import CODE, GOOD, told
from tests.support.gateway.fake_gateway import Gateway


def test_a_client_that_waits_for_a_fixed_time_comes_back_to_its_call(gateway: Gateway) -> None:
    data = json.dumps({"code": CODE, "language": "java"}).encode()

    def call() -> Deferred[Any]:
        return gateway.send("POST", "/run_code?wait=20", data=data)

    def late(sent: Deferred[Any]) -> None:
        gateway.clock.advance(20)
        status, body = told(gateway, sent)
        assert (status, body["status"]) == (504, "SandboxError")

    late(call())
    late(call())
    assert len(gateway.events) == 1  # it is the same job
    gateway.clock.advance(1)
    again = call()
    gateway.answer(GOOD)
    assert told(gateway, again)[1]["status"] == "Success"
    late(call())
    gateway.answer(GOOD)  # while its client is away
    assert told(gateway, call())[1]["status"] == "Success"
    assert len(gateway.events) == 2
    late(call())
    gateway.clock.advance(KEPT_S)  # nobody comes
    assert isinstance(gateway.events[-1], RequestAbandoned)
    gone = call()
    gone.cancel()
    gateway.client.flush()
    failure_result_of(gone, ResponseNeverReceived)
    assert isinstance(gateway.events[-1], RequestAbandoned)
    assert gateway.fetch("POST", "/run_code?wait=soon", data=data)[0].code == 400


def test_results_that_nobody_fetches_have_a_bounded_capacity(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(kept, "KEPT_BYTES", 10_000)
    clock, begun = Clock(), list[Deferred[JobResponse]]()

    def begin() -> Deferred[JobResponse]:
        begun.append(Deferred())
        return begun[-1]

    def call() -> Deferred[JobResponse | None]:
        return Deferred.fromCoroutine(calls.answer(("ann", b"{}"), 1.0, begin))

    for written, runs in ((100, 1), (8000, 2)):
        calls = kept.DetachedCalls(clock)
        begun.clear()
        for _ in range(3):  # what was fetched takes no capacity
            late = call()
            clock.advance(1.0)
            assert late.result is None
            run = Run(Verdict.OK, stdout=bytes(written))
            begun[-1].callback(JobResponse("", JobResult(Verdict.OK, runs=(run,))))
            again = call()
            assert len(begun) == runs
            if runs > 1:
                begun[-1].callback(JobResponse("", GOOD))
            assert again.called
            begun.clear()
