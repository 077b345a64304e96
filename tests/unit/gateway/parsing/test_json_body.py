"""Deep or huge JSON is refused at every route that takes a body, before it takes memory."""

from __future__ import annotations

import json
import tracemalloc

import pytest
from hypothesis import given
from hypothesis import strategies as st

from cluster.api.assist import BODY_BYTES_MAX, COMPLETIONS, DIAGNOSTICS
from cluster.api.schemas import ARGS_MAX, BATCH_MAX, TESTS_MAX
from cluster.gateway.parsing import json_body
from cluster.gateway.parsing.json_body import (
    CONTAINERS_MAX,
    DEPTH_MAX,
    VALUES_MAX,
    JsonLimitError,
    check_json_limits,
    parse_json,
    split_batch,
)
from cluster.limits import MIB
from tests.support.gateway.tenant_routes import ROUTES, call, gateway_of_ann  # noqa: F401 (a fixture)

pytestmark = pytest.mark.teaching

JSON_ROUTES = [route for route, row in ROUTES.items() if isinstance(row.body, dict)]
MEMORY_MAX = 64 * MIB
"""Bytes that a refusal may allocate at once, with the test's own copies of the body."""

HOSTILE = {
    "deep list": lambda: b"[" * 5000 + b"]" * 5000,
    "deep object": lambda: b'{"a":' * 5000 + b"1" + b"}" * 5000,
    "long list": lambda: b"[" + b"1," * (2 * MIB) + b"1]",
    "long field": lambda: b'{"args":[' + b"{}," * MIB + b"{}]}",
}


@pytest.mark.exhaustive
@pytest.mark.parametrize("route", JSON_ROUTES, ids=" ".join)
def test_every_route_refuses_deep_and_huge_json(gateway, route):
    for name, make in HOSTILE.items():
        status, body = call(gateway, "ann", *route, make())
        if route[1] in {DIAGNOSTICS, COMPLETIONS} and "long" in name:  # their limit of bytes comes first
            assert (status, f"at most {BODY_BYTES_MAX}".encode() in body) == (413, True), name
            continue
        assert status in {400, 422}, name
        assert (b"nested more than" if "deep" in name else b"more than") in body


@pytest.mark.exhaustive
@pytest.mark.parametrize(
    ("path", "start", "item", "count", "end"),
    [
        ("/v1/jobs", b"[", b"1,", 8 * MIB - 2, b"1]"),
        ("/v1/jobs", b"[", b"[],", CONTAINERS_MAX, b"1]"),
        ("/api/v2/execute", b"[", b'{"a":1},', VALUES_MAX // 2 - 1, b"1]"),
        ("/api/v2/execute", b"[", b'{"a":{"a":{"a":{"a":1}}}},', VALUES_MAX // 5 - 1, b"1]"),
        ("/api/v2/execute", b"", b'"', 16 * MIB, b""),
    ],
)
def test_a_refusal_stays_under_the_memory_cap(gateway, path, start, item, count, end):
    body = start + item * count + end
    tracemalloc.start()
    try:
        status, _body = call(gateway, "ann", "POST", path, body)
        peak = tracemalloc.get_traced_memory()[1]
    finally:
        tracemalloc.stop()
    print(f"{peak / MIB:.0f} MiB")
    assert status in {400, 422}
    assert peak < MEMORY_MAX


def test_the_largest_real_requests_pass():
    check_json_limits(json.dumps({"tests": [{"args": ["a"] * ARGS_MAX}] * TESTS_MAX}).encode())
    check_json_limits(json.dumps({"stdin": '[{\\",' * MIB}).encode())
    check_json_limits(b"[" * DEPTH_MAX + b"]" * DEPTH_MAX)


@pytest.mark.exhaustive
@pytest.mark.parametrize(
    "test",
    [{"name": "a", "points": 1, "args": ["1", "2"], "stdin": "1", "expected": "2"}, {"args": ["a"] * 35}],
)
def test_the_largest_batches_of_release_0_2_pass(test):
    program = json.dumps(
        {"source": "class A {}", "tests": [test] * TESTS_MAX}, separators=(",", ":")
    ).encode()
    body = b"[%b]" % b",".join([program] * BATCH_MAX)
    assert len(body) < 16 * MIB
    assert list(map(bytes, split_batch(body))) == [program] * BATCH_MAX


def test_a_batch_keeps_its_null_elements_and_has_at_most_the_maximum():
    assert list(map(bytes, split_batch(b"[null, 1]"))) == [b"null", b"1"]
    for count in (0, BATCH_MAX + 1):
        with pytest.raises(JsonLimitError, match="1 to 1000 may be sent together"):
            split_batch(json.dumps([{}] * count).encode())


def count_values(value):
    if not isinstance(value, list | dict):
        return 0
    items = value.values() if isinstance(value, dict) else value
    return max(1, len(items)) + sum(map(count_values, items))


TEXTS = st.text('\\"[]{},aé\n', max_size=8)
DOCUMENTS = st.recursive(
    TEXTS | st.none(), lambda inner: st.lists(inner) | st.dictionaries(TEXTS, inner), max_leaves=12
)


@pytest.mark.exhaustive
@given(DOCUMENTS, st.sampled_from([None, 1]))
def test_decoding_in_steps_gives_the_same_value(document, indent):
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(json_body, "CHUNK_BYTES", 2)
        patch.setattr(json_body, "STEP_MEMBERS", 0)
        assert parse_json(b" " + json.dumps({"a": document}, indent=indent).encode()) == {"a": document}


@pytest.mark.exhaustive
@given(st.lists(DOCUMENTS, max_size=4), st.integers(1, 9))
def test_values_are_counted_exactly_wherever_chunks_end(document, chunk_bytes):
    data, values = json.dumps(document).encode(), count_values(document)
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(json_body, "CHUNK_BYTES", chunk_bytes)
        check_json_limits(data, values)
        with pytest.raises(JsonLimitError):
            check_json_limits(data, values - 1)
