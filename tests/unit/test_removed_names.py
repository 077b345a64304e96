"""A removed name is refused with its replacement. Our own clients' requests keep their meaning."""

import json

import pytest

from cluster.api.requests import encode_request
from cluster.api.schemas import BatchedJob, RunRequest, UnitTestsAsked, UsesAsked
from cluster.errors import JobError, ProblemCode
from cluster.gateway.parsing.run_request import decode_json
from cluster.gateway.problems import HttpProblem

FILES = {"T.java": 'class T { String word = "strict"; }'}


def decode(schema=RunRequest, **fields):
    return decode_json(json.dumps({"source": "class A {}", **fields}, indent=1).encode(), schema)


@pytest.mark.parametrize("schema", [RunRequest, BatchedJob])
@pytest.mark.parametrize("protected", [True, [], ["reflection"]])
def test_the_marker_of_our_clients_changes_nothing(schema, protected):
    tests = {"files": FILES, "protected": protected}
    assert decode(schema, unit_tests={**tests, "strict": True}) == decode(schema, unit_tests=tests)


def test_the_client_sends_the_marker_that_earlier_gateways_need():
    body = encode_request(RunRequest("class A {}", unit_tests=UnitTestsAsked(FILES)))
    assert json.loads(body)["unit_tests"] == {"files": FILES, "protected": True, "strict": True}
    assert json.loads(encode_request(json.loads(body))) == json.loads(body)
    assert decode_json(body, RunRequest).unit_tests == UnitTestsAsked(FILES, protected=True)


@pytest.mark.parametrize(
    "stated",
    [
        {"strict": True},
        {"strict": False},
        {"strict": False, "protected": True},
        {"strict": "true", "protected": True},
        {"strict": True, "protected": False},
    ],
)
def test_gateway_and_client_refuse_any_other_strict(stated):
    with pytest.raises(HttpProblem, match="`protected`") as caught:
        decode(unit_tests={"files": FILES, **stated})
    assert (caught.value.status, caught.value.path) == (422, "$.unit_tests.strict")
    with pytest.raises(JobError, match="`protected`"):
        encode_request({"source": "class A {}", "unit_tests": {"files": FILES, **stated}})


@pytest.mark.parametrize(
    ("fields", "path"),
    [
        ({"uses": {"apis": ["java.util"], "optional": False}}, "$.uses.optional"),
        ({"unit_tests": "strict"}, "$.unit_tests"),
        ({"unit_tests": {"protected": True, "strict": True, "classes": 1}}, "$.unit_tests.classes"),
    ],
)
def test_a_refusal_has_the_place_of_the_fault(fields, path):
    with pytest.raises(HttpProblem) as caught:
        decode(**fields)
    assert (caught.value.status, caught.value.path) == (422, path)
    assert caught.value.code != ProblemCode.UNKNOWN_FIELD, "a client would blame the gateway's age"


def test_the_word_is_no_marker_elsewhere():
    assert decode(args=["strict"], unit_tests=True).args == ("strict",)


def test_python_names_the_replacement():
    with pytest.raises(TypeError, match="`protected`"):
        UnitTestsAsked(FILES, strict=True)
    with pytest.raises(TypeError):  # the tenth argument was `strict`
        UnitTestsAsked(FILES, (), True, (), (), (), False, "refuse", None, True)
    with pytest.raises(TypeError, match="delete it"):
        UsesAsked(("java.util",), optional=True)
