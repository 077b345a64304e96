"""Clients act on a problem's `code`."""

import json

import msgspec
import pytest

from cluster.api.schemas import LimitsInfo, RequestLimits, RunRequest, Runtimes
from cluster.client.calls import Calls
from cluster.client.encoding import decode_response
from cluster.client.errors import Response, raise_for_status
from cluster.errors import OLD_GATEWAY, ClusterError, ProblemCode, Rejected
from cluster.gateway.parsing.run_request import decode_json
from cluster.gateway.problems import HttpProblem, not_uploaded, problem_of, problem_reply, store_unavailable

DIGEST = "ab" * 32


def refuse(body):
    with pytest.raises(HttpProblem) as caught:
        decode_json(json.dumps(body).encode(), RunRequest)
    return caught.value


def receive(error):
    """Return the exception that a client raises for a gateway's error."""
    reply = problem_reply(problem_of(error), plain=False)
    with pytest.raises(ClusterError) as caught:
        raise_for_status(Response(reply.status, {}, reply.body))
    return caught.value


@pytest.mark.parametrize(
    ("make_error", "code"),
    [
        (lambda: store_unavailable("full", 1), ProblemCode.STORE_UNAVAILABLE),
        (lambda: not_uploaded('$.jars["a.jar"]', DIGEST), ProblemCode.NOT_UPLOADED),
        (lambda: refuse({"new": 1}), ProblemCode.UNKNOWN_FIELD),
        (lambda: refuse({"tests": [{"inner": 1}]}), ProblemCode.UNKNOWN_FIELD),
        (lambda: refuse({"files": {": there is no field ": 1}}), ""),
    ],
    ids=["store", "upload", "field", "inner field", "a file's name"],
)
def test_a_client_gets_the_code_of_a_problem(make_error, code):
    assert receive(make_error()).code == code


def test_a_run_drops_its_own_key_only_if_the_store_fails():
    call = Calls("").run("class A {}")
    assert "Idempotency-Key" not in call.without_store(receive(store_unavailable("full", 1))).headers
    assert call.without_store(receive(HttpProblem(503, "no leader"))) is None


@pytest.mark.parametrize(
    ("status", "code", "is_old"),
    [
        (404, ProblemCode.UNKNOWN_ROUTE, True),
        (422, ProblemCode.UNKNOWN_FIELD, True),
        (404, "", False),
        (422, ProblemCode.NOT_UPLOADED, False),
    ],
)
def test_only_an_unknown_route_or_field_advises_to_update_the_gateway(status, code, is_old):
    error = receive(HttpProblem(status, "refused", code=code))
    assert (OLD_GATEWAY in str(error), error.detail) == (is_old, "refused")


def test_the_runtimes_of_an_unsupported_gateway_are_refused():
    runtimes = Runtimes(
        (), LimitsInfo(1, 1, 1, 1, 1, 1, 1), RequestLimits(1, 1), LimitsInfo(1, 1, 1, 1, 1, 1, 1)
    )
    fields = msgspec.to_builtins(runtimes)
    assert decode_response(Response(200, {}, json.dumps(fields).encode()), Runtimes) == runtimes
    del fields["preparations"]
    with pytest.raises(Rejected, match="update the gateway"):
        decode_response(Response(200, {}, json.dumps(fields).encode()), Runtimes)
