"""How the clients encode requests and decode responses."""

from __future__ import annotations

import json

import msgspec
import pytest

from cluster.api.schemas import (
    CompareAsked,
    HelperAsked,
    JavaAsked,
    JobAsked,
    RunRequest,
    TestInput,
    UnitTestsAsked,
    Uploaded,
)
from cluster.client import (
    LimitsAsked,
    ProgramParts,
    input_of,
)
from cluster.client.encoding import encode_batch, encode_request
from cluster.errors import JobError
from cluster.gateway.parsing.run_request import program_of
from cluster.limits import HIGHEST, Limits
from cluster.wire.jobs import Source
from tests.support.clients.scripted_gateway import (
    ANSWERS,
    PENDING,
    RESULT,
    Twisted,
    client,
)


def test_a_request_is_what_the_gateway_decodes() -> None:
    """The request is decoded with the gateway's own schema."""
    body = encode_request("class A {}", {"stdin": "in", "args": ("x",), "limits": LimitsAsked(wall_s=1.5)})
    asked = msgspec.json.decode(body, type=RunRequest)
    assert (asked.source, asked.stdin_base64, asked.args) == ("class A {}", "aW4=", ("x",))
    assert asked.limits == LimitsAsked(wall_s=1.5)
    body = encode_request(
        "", {"files": {"A.java": "class A {}"}, "tests": [input_of(b"\xff"), input_of(args=["y"])]}
    )
    asked = msgspec.json.decode(body, type=RunRequest)
    assert asked.files == {"A.java": "class A {}"}
    assert asked.tests == (input_of(b"\xff"), input_of("", ["y"]))


def test_java_and_its_options_are_keywords() -> None:
    body = encode_request(
        "class A {}",
        {"java": "21.0.5", "libraries": ["junit5"], "release": 17, "lint": ["all"], "parameters": True},
    )
    asked = msgspec.json.decode(body, type=RunRequest)
    assert asked.java == JavaAsked(version="21.0.5", release=17, lint=("all",), parameters=True)
    assert asked.libraries == ("junit5",)
    assert "java" not in msgspec.json.decode(encode_request("class A {}", {}))


def _example(kind):
    """Return a value of a schema type that differs from the default; objects have all their fields."""
    match kind:
        case msgspec.inspect.Metadata():
            return _example(kind.type)
        case msgspec.inspect.UnionType():
            return _example(kind.types[-1])
        case msgspec.inspect.StructType():
            return kind.cls(**{field.name: _example(field.type) for field in kind.fields})
        case msgspec.inspect.DictType():
            return {"name": _example(kind.value_type)}
        case msgspec.inspect.VarTupleType():
            return (_example(kind.item_type),)
        case msgspec.inspect.LiteralType():
            return kind.values[-1]
        case msgspec.inspect.EnumType():
            return next(iter(kind.cls))
    return {"StrType": "text", "BoolType": True, "FloatType": 2.0, "IntType": 2}[type(kind).__name__]


@pytest.mark.parametrize("flat", [False, True])
def test_every_field_of_the_schema_arrives(gateway, url, flat):
    request = _example(msgspec.inspect.type_info(JobAsked))
    fields = msgspec.structs.asdict(request)
    if flat:
        fields |= msgspec.structs.asdict(request.java)
        fields["java"] = fields.pop("version")
    gateway.responses = [(200, {}, RESULT), (202, {}, PENDING), (202, {}, ANSWERS)] * 2
    twisted = Twisted(gateway)
    for each, wait in ((client(url, []), bool), (twisted.client, twisted.result)):
        wait(each.run(**fields))
        wait(each.submit(**fields))
        wait(each.submit_all([{**fields, "key": "k"}]))
    expected = json.loads(msgspec.json.encode(request))
    assert expected.keys() == set(JobAsked.__struct_fields__)
    expected["unit_tests"]["strict"] = True  # the marker for earlier gateways
    assert [body for *_, body in gateway.requests] == [
        expected,
        expected,
        [expected | {"idempotency_key": "k"}],
    ] * 2


def test_every_field_of_the_schema_has_a_static_type():
    fields = {*JobAsked.__struct_fields__, *JavaAsked.__struct_fields__} - {"source", "version"}
    assert fields <= ProgramParts.__optional_keys__, "add the new field to ProgramParts"


def test_only_the_given_fields_are_sent():
    """Gateways of earlier releases reject the others."""
    parts = {"checker": HelperAsked(source="c"), "tests": [TestInput(expected="")], "compare": CompareAsked()}
    sent = {"source": "a", "checker": {"source": "c"}, "tests": [{"expected": ""}], "compare": {}}
    assert json.loads(encode_request("a", parts)) == sent
    assert json.loads(encode_request("a", {"stdin": Uploaded("0")}))["stdin"] == {"sha256": "0"}


def test_an_unknown_keyword_is_refused_before_any_request(gateway, url):
    with pytest.raises(JobError, match="`unit_test`: did you mean `unit_tests`"):
        client(url, []).run("a", unit_test=True)
    with pytest.raises(JobError, match="`xyz`: remove it"):
        client(url, []).submit_all([{"source": "a", "xyz": ""}])
    with pytest.raises(JobError, match="did you mean `label`"):
        list(client(url, []).jobs(lable="ann", status=None))
    assert not gateway.requests


def test_source_is_sent_together_with_further_sources():
    request = msgspec.json.decode(encode_request("class A {}", {"files": {"B.java": "//"}}), type=RunRequest)
    sources = program_of(request, Limits(), HIGHEST, 1000).sources
    assert {source.text for source in sources} == {"class A {}", "//"}


def test_a_source_that_is_also_among_the_files_is_sent_once():
    files = {"A.java": "class A {}"}
    assert json.loads(encode_request("class A {}", {"files": files})) == {"files": files}


def test_bytes_in_a_base64_field_and_empty_arguments_are_unambiguous():
    request = json.loads(encode_request("a", {"tests": [{"stdin_base64": b"1"}]}))
    assert (request["tests"], input_of(args="").args) == ([{"stdin_base64": "MQ=="}], ())


def test_bytes_never_arrive_as_their_base64_text():
    parts = {
        "tests": [TestInput(stdin=b"1", expected=b"2")],
        "unit_tests": UnitTestsAsked(files={"T.java": b"t", "data": b"\xff"}),
    }
    assert json.loads(encode_request(b"a", parts)) == {
        "source": "a",
        "tests": [{"stdin_base64": "MQ==", "expected_base64": "Mg=="}],
        "unit_tests": {
            "files": {"T.java": "t", "data": {"base64": "/w=="}},
            "protected": True,
            "strict": True,
        },
    }


@pytest.mark.parametrize(
    ("call", "message"),
    [
        (lambda each: each.run("a", args=[b"x"]), "args: must be str"),
        (lambda _: input_of(args="12"), "must be a list"),
        (lambda each: each.cancel(""), "job id is empty"),
    ],
)
def test_ambiguous_input_is_an_error(url, call, message):
    with pytest.raises(JobError, match=message):
        call(client(url, []))


def test_an_undecodable_source_is_named() -> None:
    with pytest.raises(JobError, match=r"^A\.java: the text is not UTF-8: line 2"):
        encode_request("", {"files": {"A.java": b"class A {\n// Zo\xeb\n}"}})


@pytest.mark.parametrize("source", ["class A {}", ""])
def test_files_may_be_bytes(source: str) -> None:
    """Sources are sent as text, as the gateway takes no others; data as it is."""
    texts = {} if source else {"A.java": "class Ä {}".encode("utf-16")}
    files = {**texts, "a.txt": b"\xef\xbb\xbfx\r\n", "b.bin": b"\xff", "c.txt": "y"}
    asked = msgspec.json.decode(encode_request(source, {"files": files}), type=RunRequest)
    program = program_of(asked, Limits(), HIGHEST, 1000)
    assert program.sources == ((Source("", source),) if source else (Source("A.java", "class Ä {}"),))
    assert {file.name: file.data for file in program.files} == {
        "a.txt": b"\xef\xbb\xbfx\r\n",
        "b.bin": b"\xff",
        "c.txt": b"y",
    }


@pytest.mark.parametrize(
    ("parts", "fields"),
    [
        (
            {"unit_tests": UnitTestsAsked(), "java": JavaAsked(), "protected": False},
            {"unit_tests": {}, "java": {}},
        ),
        ({"unit_tests": UnitTestsAsked(protected=())}, {"unit_tests": {"protected": [], "strict": True}}),
        (
            {"unit_tests": {"files": {"T.java": "t"}}, "protected": False},
            {"unit_tests": {"files": {"T.java": "t"}, "protected": False}},
        ),
        (
            {"unit_tests": {"files": {"T.java": "t"}}, "trace": {"test": "a"}},
            {"unit_tests": {"files": {"T.java": "t"}}, "trace": {"test": "a"}},
        ),
        ({"unit_tests": UnitTestsAsked(submitted_classes=())}, {"unit_tests": {"submitted_classes": []}}),
        (
            {"unit_tests": UnitTestsAsked(files={"T.java": "t"}), "protected": ["reflection"]},
            {"unit_tests": {"files": {"T.java": "t"}, "protected": ["reflection"], "strict": True}},
        ),
        ({"unit_tests": True, "protected": True}, {"unit_tests": {"protected": True, "strict": True}}),
        ({"java": JavaAsked(assertions=False)}, {"java": {"assertions": False}}),
        ({"assertions": False}, {"java": {"assertions": False}}),
    ],
)
def test_protection_and_assertions_are_sent_exactly_if_they_are_given(parts, fields):
    assert json.loads(encode_request("a", parts)) == {"source": "a", **fields}


@pytest.mark.parametrize(
    "encode",
    [
        lambda text: encode_request(text, {}),
        lambda text: encode_request("class A { }", {"stdin": text}),
        lambda text: encode_batch([{"source": text}]),
        input_of,
    ],
    ids=["source", "stdin", "batch", "test"],
)
def test_lone_surrogate_is_a_job_error(encode):
    with pytest.raises(JobError, match=r"lone surrogate .*ud83d"):
        encode("half of \ud83d")
