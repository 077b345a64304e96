"""`/v1/diagnostics` and `/v1/completions`: requests, errors and their own rate."""

from __future__ import annotations

import json

import pytest

from cluster.api.assist import BODY_BYTES_MAX, COMPLETIONS, DIAGNOSTICS
from cluster.config import GatewaySettings
from cluster.gateway.auth.access import Access
from cluster.gateway.auth.early_check import OUR_OWN, EarlyCheck
from cluster.gateway.auth.tokens import Caller
from cluster.gateway.problems import HttpProblem
from cluster.wire.jobs import JobResult, Refusal, RefusalReason, Verdict
from cluster.wire.queries import CompletionCandidate, Cursor, QueryResult, RangeDiagnostic
from tests.support.gateway.fake_gateway import Gateway

FILES = {"B.java": "\ufeff// 😀\r\nclass B\r{ }\n", "A.java": "class A { }", "data.txt": "x"}


def post(gateway, path, result=None, **fields):
    body = json.dumps({"files": FILES} | fields).encode()
    pending = gateway.send("POST", path, data=body, headers={"Content-Type": "application/json"})
    if result is not None:
        gateway.answer(JobResult(Verdict.OK, query=result) if isinstance(result, QueryResult) else result)
    response, content = gateway.result(pending)
    return response.code, json.loads(content)


def test_q1_a_query_bypasses_the_cache_the_store_and_the_statistics():
    gateway = Gateway()
    found = RangeDiagnostic("error", "unknown", "code", "A.java", 1, 2, 1, 3, ("java.util.List",))
    status, body = post(gateway, DIAGNOSTICS, QueryResult((found,)), java={"version": 21})
    assert (status, body["diagnostics"][0]["file"]) == (200, "A.java")
    assert body["diagnostics"][0]["imports"] == ["java.util.List"]
    sent = gateway.arrived()
    assert (sent.use_cache, sent.keep, sent.program.files, sent.program.options.java) == (
        False,
        False,
        (),
        21,
    )
    assert gateway.jobs.store.totals() == Gateway().jobs.store.totals()
    assert gateway.fetch("GET", "/v1/stats")[1] == Gateway().fetch("GET", "/v1/stats")[1]


@pytest.mark.parametrize(
    ("line", "column", "offset"), [(1, 1, 0), (1, 6, 5), (2, 8, 14), (3, 2, 16), (4, 1, 19)]
)
def test_the_cursor_counts_utf16_units_after_any_line_end(line, column, offset):
    gateway = Gateway()
    result = QueryResult(prefix="b", completions=(CompletionCandidate("break", "keyword"),))
    _status, body = post(gateway, COMPLETIONS, result, file="B.java", line=line, column=column)
    assert gateway.arrived().program.query.cursor == Cursor(1, offset)
    assert body["completions"] == [{"name": "break", "kind": "keyword", "detail": "", "import": None}]


@pytest.mark.parametrize(
    ("change", "path"),
    [
        ({"file": "data.txt"}, "$.file"),
        ({"line": 5}, "$.line"),
        ({"line": 0}, "$.line"),
        ({"column": 7}, "$.column"),
        ({"jars": {}}, "$"),
        ({"files": {"data.txt": "x"}}, "$.files"),
    ],
)
def test_a_wrong_request_names_its_field(change, path):
    status, body = post(Gateway(), COMPLETIONS, **{"file": "B.java", "line": 1, "column": 1} | change)
    assert (status, body["path"]) == (422, path)


@pytest.mark.parametrize("field", ["source", "code", "stdin", "timeout"])
def test_an_unknown_field_gets_no_suggestion_that_only_a_run_takes(field):
    detail = post(Gateway(), DIAGNOSTICS, **{field: ""})[1]["detail"]
    assert detail == f'$: there is no field "{field}", only files, java, libraries'


@pytest.mark.parametrize(
    ("result", "status"),
    [
        (Refusal(RefusalReason.OVERLOADED, "busy"), 503),
        (Refusal(RefusalReason.UNSUPPORTED, "no such JDK", option="java.version"), 422),
        (JobResult(Verdict.EXPIRED), 503),
        (JobResult(Verdict.COMPILE_ERROR, "too slow"), 422),
    ],
)
def test_only_failures_that_a_retry_can_fix_are_503(result, status):
    assert post(Gateway(), DIAGNOSTICS, result)[0] == status


@pytest.mark.parametrize("reason", [RefusalReason.OVERLOADED, RefusalReason.NO_WORKER])
def test_answers_say_busy_only_after_a_refusal_for_capacity_or_while_clients_queue(reason):
    gateway = Gateway()

    def is_busy():
        body = json.dumps({"files": FILES}).encode()
        pending = gateway.send("POST", DIAGNOSTICS, data=body, headers={"Content-Type": "application/json"})
        gateway.answer(JobResult(Verdict.OK, query=QueryResult()))
        return gateway.result(pending)[0].headers.hasHeader("X-Busy")

    assert not is_busy()
    post(gateway, DIAGNOSTICS, Refusal(reason, "no"))
    assert is_busy() == (reason is RefusalReason.OVERLOADED)
    gateway.clock.advance(5)
    assert not is_busy()
    gateway.clock.postponed_count = 50
    assert is_busy()


def test_limits_and_the_switch():
    assert post(Gateway(), DIAGNOSTICS, files={"A.java": " " * BODY_BYTES_MAX})[0] == 413
    assert post(Gateway(GatewaySettings(assist_rate=0)), DIAGNOSTICS)[0] == 404
    busy = Gateway(GatewaySettings(pending_max=1))
    busy.run()
    assert post(busy, DIAGNOSTICS)[0] == 503


def test_queries_and_programs_have_separate_rates():
    access = Access((), lambda: 0.0, anonymous=True, anonymous_rate=1, query_rate=2)
    check = EarlyCheck(access, (*OUR_OWN, *Gateway().resource.site._assist.guarded_routes()))

    def count_admitted(path, address):
        return sum(isinstance(check.sender(path, lambda _name: None, address), Caller) for _ in range(10))

    assert count_admitted(b"/v1/diagnostics", "@192.0.2.1") == 4
    assert count_admitted(b"/v1/completions", "@192.0.2.1") == 0
    assert count_admitted(b"/v1/run", "@192.0.2.1") == 2
    other = Caller(address="@192.0.2.2")
    access.spend_query(other)
    access.charge_queries(other, 3)
    with pytest.raises(HttpProblem, match="2 diagnostics and completions a second"):
        access.spend_query(other)
