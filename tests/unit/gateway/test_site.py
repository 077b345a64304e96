"""`POST /compileandrun` through a client and the real HTTP code."""

from __future__ import annotations

import pytest

from twisted.web.client import ResponseFailed

from cluster.core.events import RequestAbandoned
from cluster.wire.jobs import (
    Compilation,
    JobResult,
    Verdict,
)
from tests.support.deferreds import assert_no_result, failure_result_of
from tests.support.gateway.fake_gateway import Gateway, returned


def test_lost_line_ends_are_reported_behind_the_error_that_they_cause(gateway: Gateway) -> None:
    failed = JobResult(Verdict.COMPILE_ERROR, "1 error", Compilation(text="Main.java:1: error: x\n1 error"))
    sent = gateway.run(b"class A { // greet void run() { } }")
    gateway.answer(failed)
    lines = gateway.result(sent)[1].decode().splitlines()
    assert lines[:3] == ["1 error", "Main.java:1: error: x", "1 error"]
    assert "--data-binary" in lines[3]
    sent = gateway.run(b"class A { // greet\n void run() { } ")
    gateway.answer(failed)
    assert b"--data-binary" not in gateway.result(sent)[1]


@pytest.mark.parametrize(
    ("cache_control", "use_cache", "keep"),
    [
        (None, True, True),
        ("max-age=60", True, True),
        ("no-cache", False, True),
        ("No-Store", False, False),
        ("max-age=0, no-cache", False, True),
        ("no-cache,no-store", False, False),
        ("max-age=0", False, True),
        ("private ,  Max-Age = 0", False, True),
        ("MAX-AGE=0,NO-STORE", False, False),
        ("max-age=nonsense", True, True),
        ("max-age=" + "9" * 5000, True, True),
    ],
)
def test_a_client_may_decline_the_cache(
    gateway: Gateway, cache_control: str | None, use_cache: bool, keep: bool
) -> None:
    """Rule C3 of docs/internals/protocol.md."""
    headers = {} if cache_control is None else {"Cache_Control": cache_control}
    gateway.run(b"class A {}", **headers)
    assert (gateway.arrived().use_cache, gateway.arrived().keep) == (use_cache, keep)


def test_a_client_that_disconnects_abandons_its_own_request_only(gateway: Gateway) -> None:
    """Each waiting request has its own Deferred (W9, C4)."""
    staying = gateway.run()
    first = gateway.arrived().request
    leaving = gateway.run()
    second = gateway.arrived().request
    leaving.cancel()
    gateway.client.flush()
    failure_result_of(leaving, ResponseFailed)
    assert gateway.events[-1] == RequestAbandoned(second)
    assert first != second
    assert gateway.requests.pending == 1
    assert_no_result(staying)


def test_a_response_that_comes_too_late_is_counted_and_dropped(gateway: Gateway) -> None:
    """Rule W8 of docs/internals/protocol.md."""
    leaving = gateway.run()
    arrived = gateway.arrived()
    leaving.cancel()
    gateway.client.flush()
    failure_result_of(leaving, ResponseFailed)
    gateway.events.append(arrived)
    gateway.answer(returned(b"x"))
    assert gateway.requests.late == 1
