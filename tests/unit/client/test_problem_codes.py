"""Clients act on a problem's `code`. Gateways and commands of the last release have only its words."""

import json

import msgspec
import pytest

from cluster.api.problem_codes import find_code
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


def receive(error, *, has_code=True):
    """Return the exception that a client raises for a gateway's error."""
    reply = problem_reply(problem_of(error), plain=False)
    fields = {name: value for name, value in json.loads(reply.body).items() if has_code or name != "code"}
    with pytest.raises(ClusterError) as caught:
        raise_for_status(Response(reply.status, {}, json.dumps(fields).encode()))
    return caught.value


@pytest.mark.parametrize(
    ("make_error", "code", "words"),
    [
        (lambda: store_unavailable("full", 1), ProblemCode.STORE_UNAVAILABLE, "jobs can't be stored now"),
        (lambda: not_uploaded('$.jars["a.jar"]', DIGEST), ProblemCode.NOT_UPLOADED, f"/v1/files/{DIGEST}"),
        (lambda: refuse({"new": 1}), ProblemCode.UNKNOWN_FIELD, 'no field "new"'),
        (lambda: refuse({"tests": [{"inner": 1}]}), ProblemCode.UNKNOWN_FIELD, 'no field "inner"'),
    ],
)
def test_a_problem_has_its_code_and_the_words_that_the_last_release_reads(make_error, code, words):
    error = make_error()
    assert problem_of(error).code == code
    assert words in str(receive(error))
    assert (receive(error).code, receive(error, has_code=False).code) == (code, code)


def test_a_file_name_cannot_imitate_the_words_of_a_code():
    problem = refuse({"files": {": there is no field ": 1}})
    assert ": there is no field " in problem.detail
    assert (problem.code, find_code("", problem.detail)) == ("", "")


def test_a_run_drops_its_own_key_only_if_the_store_fails():
    call = Calls("").run("class A {}")
    assert "Idempotency-Key" not in call.without_store(receive(store_unavailable("full", 1))).headers
    assert call.without_store(receive(HttpProblem(503, "no leader"))) is None


@pytest.mark.parametrize(
    ("status", "detail", "is_old"),
    [
        (404, "unknown path: GET / shows the endpoints", True),
        (405, "use GET, POST here", True),
        (422, '$.unit_tests: there is no field "protected", only files', True),
        (404, "there is no such exercise", False),
        (422, "$.source: must not be empty", False),
    ],
)
def test_only_an_unknown_route_or_field_advises_to_update_the_gateway(status, detail, is_old):
    error = receive(HttpProblem(status, detail))
    assert (OLD_GATEWAY in str(error), error.detail) == (is_old, detail)


def test_the_runtimes_of_an_unsupported_gateway_are_refused():
    runtimes = Runtimes((), LimitsInfo(1, 1, 1, 1, 1, 1, 1), RequestLimits(1, 1))
    fields = msgspec.to_builtins(runtimes)
    assert decode_response(Response(200, {}, json.dumps(fields).encode()), Runtimes) == runtimes
    del fields["preparations"]
    with pytest.raises(Rejected, match="update the gateway"):
        decode_response(Response(200, {}, json.dumps(fields).encode()), Runtimes)
