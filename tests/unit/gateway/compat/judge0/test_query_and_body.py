"""Decoding of the query and the body of a request to Judge0's interface."""

from __future__ import annotations

import json
from urllib.parse import parse_qsl

import pytest
from hypothesis import given
from hypothesis import strategies as st

from cluster.gateway.compat.judge0 import query_and_body
from cluster.gateway.compat.judge0.query_and_body import UNEVEN
from cluster.wire.jobs import (
    JobResult,
    Run,
    Source,
    Verdict,
)
from tests.support.drop_in.judge0 import body, post
from tests.support.gateway.fake_gateway import JOB, Gateway

FORM = "application/x-www-form-urlencoded"
PARTS = (
    b'--x\r\nContent-Disposition: form-data; name="language_id"\r\n\r\n62\r\n'
    b'--x\r\nContent-Disposition: form-data; name="source_code"; filename="A.java"\r\n'
    b"Content-Type: text/x-java\r\n\r\nclass A {}\r\n--x--\r\n"
)


@pytest.mark.parametrize(
    ("query", "kind", "sent"),
    [
        ("", FORM, b"language_id=62&source_code=class+A+%7B%7D"),
        ("", "multipart/form-data; boundary=x", PARTS),
        ("?language_id=62", FORM, b"source_code=class+A+%7B%7D"),
        ("?language_id=62&source_code=class+A+%7B%7D", "", b""),
        ("?source_code=class+A+%7B%7D", "application/json", b'{"language_id": 62}'),
    ],
)
def test_attributes_may_come_in_a_form_or_in_the_address(
    gateway: Gateway, query: str, kind: str, sent: bytes
) -> None:
    headers = {"Content-Type": kind} if kind else {"Accept": "*/*"}
    response, _answer = gateway.result(post(gateway, sent, query, headers))
    assert response.code == 201
    assert gateway.arrived().program.sources == (Source("", "class A {}"),)


def test_a_form_may_hold_a_batch(gateway: Gateway) -> None:
    fields = "submissions[][language_id]=62&submissions[][source_code]=class+A+%7B%7D&"
    tokens = iter([JOB, "f" * 32])
    gateway.requests.new_job_id = lambda: next(tokens)
    headers = {"Content-Type": FORM}
    answer = gateway.fetch("POST", "/submissions/batch", data=(fields * 2).encode(), headers=headers)[1]
    assert [list(one) for one in json.loads(answer)] == [["token"], ["token"]]
    uneven = (fields + "submissions[][stdin]=1&" + fields).encode()
    response, answer = gateway.fetch("POST", "/submissions/batch", data=uneven, headers=headers)
    assert (response.code, json.loads(answer)) == (400, {"error": UNEVEN})


def test_a_body_may_say_how_it_gets_a_response(gateway: Gateway) -> None:
    sent = post(gateway, body(wait="true", fields="stdout"))
    gateway.answer(JobResult(Verdict.OK, "", None, (Run(Verdict.OK, stdout=b"x", exit_code=0),)))
    assert json.loads(gateway.result(sent)[1]) == {"stdout": "x"}


@pytest.mark.parametrize("sent", [b"{", b"[]", b"\xff", b"[" * 1500])
def test_what_is_no_object_is_refused(gateway: Gateway, sent: bytes) -> None:
    response, answer = gateway.result(post(gateway, sent))
    assert (response.code, list(json.loads(answer))) == (400, ["error"])


@pytest.mark.exhaustive
@given(
    st.lists(st.sampled_from(["a", "é", "+", "=", "&", "%", "%2B", "%C3", "%A9", "%FF", "0"])).map("".join)
)
def test_a_form_is_decoded_in_slices_as_werkzeug_decodes_it(form):
    expected = dict(parse_qsl(form, keep_blank_values=True, errors="werkzeug.url_quote"))
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(query_and_body, "CHUNK_BYTES", 1)
        assert query_and_body.parameters_of({}, query_and_body.URL_ENCODED, form.encode()) == expected
