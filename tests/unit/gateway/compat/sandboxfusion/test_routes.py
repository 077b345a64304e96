"""SandboxFusion's endpoints: tokens, retries, and the order of many calls."""

from __future__ import annotations

import base64
import json

import pytest

from twisted.web.client import ResponseNeverReceived

from cluster.core.effects import Respond
from cluster.core.events import RequestAbandoned, RequestArrived
from cluster.gateway.auth.access import Access
from cluster.gateway.compat.sandboxfusion.routes import OUTAGE_S, PREPARATION_PAUSE_S, TRIES_MAX
from cluster.limits import HIGHEST
from cluster.wire.jobs import (
    Compilation,
    JobResult,
    Refusal,
    RefusalReason,
    Run,
    Verdict,
)
from tests.support.deferreds import failure_result_of
from tests.support.drop_in.sandboxfusion import GOOD, answer, send, told
from tests.support.gateway.fake_gateway import JOB, Gateway, report_long


def test_it_responds_to_a_ping(gateway: Gateway) -> None:
    assert json.loads(gateway.fetch("GET", "/v1/ping")[1]) == "pong"


@pytest.mark.parametrize(
    ("data", "kind"), [(b"{", "json_invalid"), (b"{}", "missing"), (b"[]", "value_error")]
)
def test_a_body_that_is_no_request_is_refused(gateway: Gateway, data: bytes, kind: str) -> None:
    response, body = gateway.fetch("POST", "/run_code", data=data)
    assert (response.code, json.loads(body)["detail"][0]["type"]) == (422, kind)


def test_a_token_may_be_in_the_address(gateway: Gateway, monkeypatch: pytest.MonkeyPatch) -> None:
    seen: list[str | None] = []
    real = Access.caller
    monkeypatch.setattr(gateway.access, "needed", True)
    monkeypatch.setattr(Access, "caller", lambda self, sent, at="": seen.append(sent) or real(self, sent, at))
    for address in (b"any:jc_1", b"jc_1:", b"jc_1"):
        status, body = told(
            gateway, send(gateway, {"Authorization": f"Basic {base64.b64encode(address).decode()}"})
        )
        assert (status, list(body)) == (401, ["detail"])
    assert seen == ["Bearer jc_1"] * 3


def test_a_program_that_needs_more_than_the_default_memory_gets_it(gateway: Gateway) -> None:
    full = Run(Verdict.MEMORY_LIMIT, "heap", exit_code=1)
    sent = send(gateway)
    gateway.answer(JobResult(full.verdict, compilation=Compilation(), runs=(full,)))
    assert gateway.arrived().program.limits.memory_bytes == HIGHEST.memory_bytes
    gateway.answer(GOOD)
    assert told(gateway, sent)[1]["status"] == "Success"


def test_a_time_limit_is_final_whatever_share_of_a_cpu_the_run_had(gateway: Gateway) -> None:
    gateway.run()
    sent = send(gateway, run_timeout=10)
    late = Run(Verdict.TIME_LIMIT, "wall", wall_s=10.0, cpu_s=4.0)
    gateway.answer(JobResult(late.verdict, compilation=Compilation(), runs=(late,)))
    assert told(gateway, sent)[1]["run_result"]["status"] == "TimeLimitExceeded"


@pytest.mark.parametrize(
    "reason", [RefusalReason.OVERLOADED, RefusalReason.NO_LEADER, RefusalReason.NO_WORKER]
)
def test_a_call_waits_while_the_cluster_can_not_take_it(gateway: Gateway, reason: RefusalReason) -> None:
    sent = send(gateway)
    for _ in range(50):
        before = len(gateway.events)
        gateway.answer(Refusal(reason, "not now", 5.0))
        gateway.clock.advance(5.0)
        assert len(gateway.events) == before + 1
    gateway.answer(GOOD)
    assert told(gateway, sent)[1]["status"] == "Success"


def test_what_the_cluster_can_not_run_is_sent_again(gateway: Gateway) -> None:
    """Training frameworks send a call again that gets a 504, and take other errors as the program's."""
    status, body = answer(gateway, Refusal(RefusalReason.STOPPING, "it stops"))
    assert (status, body["status"], body["message"]) == (504, "SandboxError", "it stops")
    sent = send(gateway)
    gateway.clock.advance(OUTAGE_S)
    gateway.answer(Refusal(RefusalReason.NO_WORKER, "nobody"))
    assert told(gateway, sent)[0] == 504
    sent = send(gateway)
    before = len(gateway.events)
    for _ in range(3):
        gateway.answer(JobResult(Verdict.INTERNAL_ERROR, "the worker failed"))
    assert len(gateway.events) == before + 2
    assert told(gateway, sent)[0] == 504
    assert answer(gateway, JobResult(Verdict.WORKER_LOST, "3 lost"))[1]["status"] == "SandboxError"
    assert answer(gateway, Refusal(RefusalReason.UNSUPPORTED, "no junit5"))[0] == 422


@pytest.mark.parametrize("is_prepared", [True, False])
def test_a_call_waits_while_its_jdk_is_prepared(gateway: Gateway, is_prepared: bool) -> None:
    preparing = JobResult(Verdict.EXPIRED, "Java 25 is being prepared", preparing=True)
    sent = send(gateway)
    for _ in range(2 * TRIES_MAX):
        gateway.answer(preparing)
        gateway.clock.advance(PREPARATION_PAUSE_S)
    gateway.clock.advance(OUTAGE_S)
    for result in [GOOD] if is_prepared else [preparing] * TRIES_MAX:
        gateway.answer(result)
    assert told(gateway, sent)[0] == (200 if is_prepared else 504)


def test_calls_wait_for_their_turn_and_one_whose_client_leaves_frees_its_place(gateway: Gateway) -> None:
    sent = [send(gateway, stdin=str(number)) for number in range(12)]
    places = 2 * gateway.view.slots
    assert len(gateway.events) == places < 10
    for number in (places, 0):  # the first waits in the gateway, the other one at the core
        sent[number].cancel()
        gateway.client.flush()
        failure_result_of(sent[number], ResponseNeverReceived)
    assert [type(event) for event in gateway.events[places:]] == [RequestAbandoned, RequestArrived]
    assert gateway.arrived().program.inputs[0].stdin == b"%d" % (places + 1)
    done = {0, places}
    while len(done) < len(sent):
        for event in list(gateway.events):
            if isinstance(event, RequestArrived):
                number = int(event.program.inputs[0].stdin)
                if number not in done:
                    done.add(number)
                    gateway.requests.answered(Respond(event.request, JOB, GOOD))
                    assert told(gateway, sent[number])[1]["status"] == "Success"


def test_long_call_gives_its_place_to_the_next(gateway: Gateway) -> None:
    places = 2 * gateway.view.slots
    for number in range(places + 2):
        send(gateway, stdin=str(number))
    report_long(gateway.requests, gateway.arrived())
    assert len(gateway.events) == places + 1
