"""The encoder of requests."""

import msgspec

from cluster.api.requests import (
    UPLOAD_MIN,
    Explicit,
    create_test,
    drop_unsupported,
    encode_data,
    encode_fields,
    encode_request,
    merge,
)
from cluster.api.schemas import JavaAsked, RunRequest, UnitTestsAsked


def test_defaults_are_omitted_at_every_level_unless_they_are_explicit():
    request = RunRequest(source="a", args=(), java=JavaAsked(), unit_tests=UnitTestsAsked(trusted=()))
    assert encode_fields(request) == {"source": "a", "args": [], "unit_tests": {}}
    assert encode_fields(UnitTestsAsked(trusted=Explicit())) == {"trusted": []}


def test_the_gateway_decodes_a_test_with_text_binary_or_uploaded_contents():
    uploads = {}
    contents = [encode_data(each, uploads) for each in (b"", b"\xff", bytes(UPLOAD_MIN))]
    request = RunRequest(source="a", tests=tuple(create_test("t", (), each, each) for each in contents))
    assert msgspec.json.decode(encode_request(request), type=RunRequest) == request
    text, binary, large = request.tests
    assert (text.expected, binary.stdin_base64) == ("", "/w==")
    assert uploads == {large.stdin.sha256: bytes(UPLOAD_MIN)}


def test_merge_keeps_the_fields_that_the_override_does_not_set():
    merged = merge(JavaAsked(version=17, assertions=True), JavaAsked(assertions=False))
    assert merged == JavaAsked(version=17, assertions=False)


def test_share_jvm_is_sent_only_to_a_gateway_that_shares():
    request = RunRequest(share_jvm=False)
    sent = [encode_fields(drop_unsupported(request, shares_jvm=each)) for each in (True, False)]
    assert sent == [{"share_jvm": False}, {}]
