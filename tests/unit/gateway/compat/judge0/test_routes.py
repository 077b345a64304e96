"""Judge0's endpoints for submissions: waiting, deleting, batches and callbacks."""

from __future__ import annotations

import hashlib
import hmac
import json
from typing import Any

import pytest

from cluster.config.tokens import Token, digest_of
from cluster.core.events import RequestAbandoned, RequestArrived
from cluster.gateway.callbacks.signatures import SIGNATURE
from cluster.gateway.compat.judge0.results import DEFAULT_FIELDS
from cluster.limits import MIB
from cluster.wire.jobs import (
    JobResult,
    Refusal,
    RefusalReason,
    Run,
    Verdict,
)
from tests.support.drop_in.judge0 import HOST, JSON, SOURCE, TOKEN, body, create, guarded, post
from tests.support.gateway.fake_gateway import JOB, Gateway

NOBODY = "00000000-0000-4000-8000-000000000000"


def test_it_is_off_unless_it_is_switched_on() -> None:
    assert Gateway().fetch("GET", "/languages")[0].code == 404


def test_a_client_may_wait(gateway: Gateway) -> None:
    sent = post(gateway, body(), "?wait=true&fields=stdout")
    gateway.answer(JobResult(Verdict.OK, "", None, (Run(Verdict.OK, stdout=b"x", exit_code=0),)))
    response, answer = gateway.result(sent)
    assert (response.code, json.loads(answer)) == (201, {"stdout": "x"})


def test_overload_is_a_full_queue_to_a_client_that_waits(gateway: Gateway) -> None:
    def refuse(event: Any) -> None:
        gateway.events.append(event)
        gateway.answer(Refusal(RefusalReason.OVERLOADED, "1000 wait"))

    gateway.requests._feed = refuse
    response, answer = gateway.result(post(gateway, body(), "?wait=true"))
    assert (response.code, json.loads(answer)) == (503, {"error": "queue is full"})
    assert gateway.logs.written[-1][1].endswith("1000 wait")
    assert gateway.fetch("GET", f"/submissions/{TOKEN}")[0].code == 404


@pytest.mark.parametrize("token", [NOBODY, "x", "batch2", f"{TOKEN}0"])
def test_an_unknown_token_is_not_found(gateway: Gateway, token: str) -> None:
    for method in ("GET", "DELETE"):
        response, answer = gateway.fetch(method, f"/submissions/{token}")
        assert (response.code, json.loads(answer)) == (404, {"status": 404, "error": "Not Found"})


def test_only_what_has_ended_can_be_deleted(gateway: Gateway) -> None:
    create(gateway)
    response, answer = gateway.fetch("DELETE", f"/submissions/{TOKEN}")
    assert response.code == 400
    assert json.loads(answer)["error"].endswith("because its status is 2 (Processing)")
    gateway.answer(JobResult(Verdict.OK, "", None, (Run(Verdict.OK, stdout=b"x", exit_code=0),)))
    response, answer = gateway.fetch("DELETE", f"/submissions/{TOKEN}?fields=stdout")
    assert (response.code, json.loads(answer)) == (200, {"stdout": "eA==\n"})
    assert gateway.fetch("GET", f"/submissions/{TOKEN}")[0].code == 404


def test_batches_keep_their_order_and_their_mistakes(gateway: Gateway) -> None:
    tokens = iter([JOB, "f" * 32])
    gateway.requests.new_job_id = lambda: next(tokens)
    submissions = [json.loads(body()), {"language_id": 62}, json.loads(body(stdin="2")), 7]
    response, answer = gateway.result(
        gateway.send(
            "POST", "/submissions/batch", data=json.dumps({"submissions": submissions}).encode(), headers=JSON
        )
    )
    first, second, third, fourth = json.loads(answer)
    assert response.code == 201
    assert (first, second) == ({"token": TOKEN}, {"source_code": ["can't be blank"]})
    assert third == {"token": "ffffffff-ffff-ffff-ffff-ffffffffffff"}
    assert set(fourth) == {"source_code", "language_id"}
    wanted = f"{third['token']},{NOBODY},{TOKEN}"
    for query, headers in ((f"tokens={wanted}&", {}), ("", {"Tokens": wanted})):
        path = f"/submissions/batch?{query}fields=token,stdin"
        assert json.loads(gateway.fetch("GET", path, headers=headers)[1]) == {
            "submissions": [{"token": third["token"], "stdin": "2"}, None, {"token": TOKEN, "stdin": None}]
        }


def test_a_batch_is_not_as_large_as_twenty_times_the_largest(gateway: Gateway) -> None:
    """The response is made in one step, and a client may ask for the same submission several times in it."""
    gateway.fetch(
        "POST",
        "/submissions",
        data=json.dumps({"source_code": SOURCE, "language_id": 62}).encode(),
        headers=JSON,
    )
    gateway.answer(JobResult(Verdict.OK, runs=(Run(Verdict.OK, stdout=b"x" * (2 * MIB)),)))
    for count, status in ((15, 200), (16, 413)):
        path = "/submissions/batch?tokens=" + ",".join([TOKEN] * count)
        response, answer = gateway.fetch("GET", path + "&fields=token")
        assert response.code == status
    assert "ask for fewer" in json.loads(answer)["error"]


@pytest.mark.parametrize(
    ("method", "path", "sent"),
    [
        ("POST", "/submissions/batch", {"submissions": []}),
        ("POST", "/submissions/batch", {}),
        ("POST", "/submissions/batch", {"submissions": [{}] * 21}),
        ("GET", "/submissions/batch", None),
        ("GET", "/submissions/batch?tokens=" + ",".join([NOBODY] * 21), None),
    ],
)
def test_a_batch_has_one_to_twenty(gateway: Gateway, method: str, path: str, sent: Any) -> None:
    response, answer = gateway.fetch(
        method, path, data=json.dumps(sent).encode() if sent is not None else b"", headers=JSON
    )
    assert response.code == 400
    assert "in a batch" in json.loads(answer)["error"]


def test_a_batch_of_mistakes_alone_is_422(gateway: Gateway) -> None:
    sent = json.dumps({"submissions": [{}]}).encode()
    assert gateway.fetch("POST", "/submissions/batch", data=sent, headers=JSON)[0].code == 422


def test_a_batch_is_taken_whole_or_not_at_all(gateway: Gateway) -> None:
    """Submissions before the refused one are cancelled without callbacks: no client has their tokens."""
    gateway.access.needed = True
    gateway.access.replace([Token(name="course", sha256=digest_of("secret"), rate=1.0, burst=2)])
    tokens = iter([JOB, "f" * 32])
    gateway.requests.new_job_id = lambda: next(tokens)
    one = json.loads(body(callback_url=f"https://{HOST}/done"))
    sent = json.dumps({"submissions": [one] * 3}).encode()
    known = {"X-Auth-Token": "secret"}
    response, answer = gateway.fetch("POST", "/submissions/batch", data=sent, headers=JSON | known)
    assert (response.code, list(json.loads(answer))) == (429, ["error"])
    arrived = [event.request for event in gateway.events if isinstance(event, RequestArrived)]
    cancelled = [event.request for event in gateway.events if isinstance(event, RequestAbandoned)]
    assert (len(arrived), cancelled) == (2, arrived)
    assert gateway.fetch("GET", f"/submissions/{TOKEN}", headers=known)[0].code == 404
    assert gateway.puts == []


def test_a_callback_is_signed_and_holds_the_default_attributes(gateway: Gateway) -> None:
    create(gateway, callback_url=f"https://{HOST}/done")
    assert gateway.puts == []
    gateway.answer(JobResult(Verdict.OK, "", None, (Run(Verdict.OK, stdout=b"x", exit_code=0),)))
    ((url, sent, headers, answer),) = gateway.puts
    assert url == f"https://{HOST}/done"
    decoded = json.loads(sent)
    assert (tuple(decoded), decoded["stdout"]) == (DEFAULT_FIELDS, "eA==\n")
    signature = hmac.new(b"0123456789abcdef", sent, hashlib.sha256).hexdigest()
    assert {name: headers[name] for name in ("Content-Type", SIGNATURE)} == {
        "Content-Type": "application/json",
        SIGNATURE: f"sha256={signature}",
    }
    answer.callback(200)
    assert gateway.callbacks.sent == 1


def test_a_submission_is_its_tenants_own() -> None:
    gateway = guarded()
    gateway.result(post(gateway, body(), headers=JSON | {"X-Auth-Token": "secret"}))
    mine = gateway.fetch("GET", f"/submissions/{TOKEN}", headers={"X-Auth-Token": "secret"})[0].code
    theirs = gateway.fetch("GET", f"/submissions/{TOKEN}", headers={"X-Auth-Token": "another"})[0].code
    assert (mine, theirs) == (200, 404)
    gateway.access.needed = False
    for method, path in (("GET", f"/{TOKEN}"), ("DELETE", f"/{TOKEN}")):
        assert gateway.fetch(method, f"/submissions{path}")[0].code == 404, "nor anybody's without a token"
