"""Messages between node and harness: complete, limited in size, and safe whatever a program sends."""

from __future__ import annotations

import struct

import pytest
from hypothesis import given
from hypothesis import strategies as st

from cluster.errors import RemoteProtocolError
from cluster.java.vm.protocol import (
    NONCE_BYTES,
    RESPONSE_BYTES_MAX,
    LauncherRecord,
    Omission,
    RecordReader,
    ResponseBuffer,
    decode_response,
    encode_request,
)
from cluster.wire.jobs import Diagnostic, Source

NONCE = bytes(range(NONCE_BYTES))
EXIT_NONCE = b"e" * NONCE_BYTES


def packed(data: bytes) -> bytes:
    return struct.pack(">I", len(data)) + data


def record(kind: bytes, payload: bytes, nonce: bytes = b"") -> bytes:
    return kind + packed((nonce or (EXIT_NONCE if kind == b"E" else NONCE)) + payload)


def test_a_response_carries_diagnostics_and_classes() -> None:
    data = (
        struct.pack(">IB", 7, 1)
        + packed(b"")
        + struct.pack(">I", 1)
        + packed(b"A.java")
        + struct.pack(">II", 3, 9)
        + packed(b"error")
        + packed(b"some.code")
        + packed("größer".encode())
        + packed(b"all of it")
        + packed(b"java.util")
        + struct.pack(">I", 1)
        + packed(b"p.A$B")
        + packed(b"run")
        + packed(b"A.java:3: no")
        + struct.pack(">I", 1)
        + packed(b"BTest.java")
        + struct.pack(">I", 1)
        + packed(b"p/A")
        + packed(b"\xca\xfe")
        + struct.pack(">I", 1)
        + packed(b"Helper")
        + packed(b"\xca")
    )
    answer = decode_response(data)
    assert answer.number == 7
    assert answer.status == 1
    assert (answer.text, answer.missing_package) == ("all of it", "java.util")
    assert answer.diagnostics == (Diagnostic("A.java", 3, 9, "error", "some.code", "größer"),)
    assert answer.omitted == (Omission("p.A$B", "run", "A.java:3: no"),)
    assert answer.replaced == ("BTest.java",)
    assert answer.classes == {"p/A": b"\xca\xfe"}
    assert answer.beside == {"Helper": b"\xca"}
    for cut in range(len(data)):
        with pytest.raises(RemoteProtocolError):
            decode_response(data[:cut])


@given(st.binary(max_size=200))
def test_random_responses_are_refused_or_decoded(data: bytes) -> None:
    try:
        decode_response(data)
    except RemoteProtocolError:
        return


@given(st.lists(st.binary(max_size=40), max_size=5), st.integers(1, 7))
def test_payloads_come_whole_however_the_stream_is_cut(payloads: list[bytes], step: int) -> None:
    stream = b"".join(map(packed, payloads))
    buffer = ResponseBuffer()
    pieces = [stream[at : at + step] for at in range(0, len(stream), step)]
    assert [found for piece in pieces for found in buffer.feed(piece)] == payloads


def test_a_response_over_the_limit_is_refused_by_its_length_alone() -> None:
    with pytest.raises(RemoteProtocolError):
        list(ResponseBuffer().feed(struct.pack(">I", RESPONSE_BYTES_MAX + 1)))


def test_a_request_with_invalid_text_can_be_encoded() -> None:
    assert b"?" in encode_request(1, [Source("", "\ud800")])


def reader() -> RecordReader:
    ready = RecordReader(64)
    assert list(ready.feed(b"R" + packed(b""))) == [LauncherRecord("R", b"")]
    ready.allow(NONCE + EXIT_NONCE, 100)
    return ready


@pytest.mark.parametrize(("size", "is_rejected"), [(100, False), (101, True)])
def test_a_record_without_a_nonce_has_the_same_limit(size: int, is_rejected: bool) -> None:
    subject = reader()
    subject.allow_steps()
    list(subject.feed(b"S" + packed(bytes(size))))
    assert subject.broken == is_rejected


@given(st.integers(1, 30))
def test_records_come_whole_however_the_stream_is_cut(step: int) -> None:
    stream = record(b"V", b"value") + record(b"E", b"")
    subject = reader()
    pieces = [stream[at : at + step] for at in range(0, len(stream), step)]
    found = [event for piece in pieces for event in subject.feed(piece)]
    assert found == [LauncherRecord("V", b"value"), LauncherRecord("E", b"")]


@pytest.mark.parametrize(
    "forged",
    [
        record(b"V", b"mine", nonce=bytes(NONCE_BYTES)),
        record(b"V", b"mine", nonce=EXIT_NONCE),
        record(b"E", b"", nonce=NONCE),
        b"V" + packed(b"short"),
        b"Z" + packed(NONCE),
        b"V\xff\xff\xff\xff",
        record(b"V", bytes(101)),
    ],
)
def test_a_record_without_the_nonce_stops_the_reader(forged: bytes) -> None:
    """Records that a program writes there by itself are not believed, and neither is what follows."""
    subject = reader()
    assert list(subject.feed(forged + record(b"V", b"late"))) == []
    assert subject.broken
    assert list(subject.feed(record(b"V", b"later"))) == []


@pytest.mark.parametrize(
    ("first", "more"),
    [
        (record(b"E", b""), record(b"E", b"")),
        (record(b"V", b"one"), record(b"V", b"two")),
        (record(b"D", b""), record(b"X", b"\0other")),
        (record(b"E", b""), record(b"R", b"")),
        (record(b"E", b""), record(b"W", b"")),
        (record(b"E", b""), record(b"V", b"\xff")),
        (record(b"E", b""), record(b"X", b"")),
    ],
)
def test_an_invalid_record_stops_the_reader_despite_the_right_nonce(first: bytes, more: bytes) -> None:
    """A program that found the nonce gets one outcome and one exit record past the reader, no flood."""
    subject = reader()
    assert len(list(subject.feed(first + more * 1000 + record(b"D", b"")))) == 1
    assert subject.broken


@given(st.binary(max_size=200))
def test_random_records_never_crash(data: bytes) -> None:
    assert list(reader().feed(data)) == []


def test_reader_reports_a_partial_record() -> None:
    subject = reader()
    whole = record(b"V", b"value")
    assert list(subject.feed(whole[:-1])) == []
    assert subject.has_partial_record is True
    assert len(list(subject.feed(whole[-1:]))) == 1
    assert subject.has_partial_record is False


def test_a_byte_order_mark_before_the_source_is_removed() -> None:
    """Editors write the mark there, and javac refuses it; elsewhere in the text it is the program's own."""
    plain = encode_request(1, [Source("A.java", 'class A { String s = "\ufeff"; }')])
    assert encode_request(1, [Source("A.java", '\ufeffclass A { String s = "\ufeff"; }')]) == plain


def test_unit_tests_send_events_with_the_nonce_and_output_without() -> None:
    subject = RecordReader(64)
    subject.allow(NONCE + EXIT_NONCE, 100, unit_tests=True)
    events = [record(b"T", b"one"), b"O" + packed(b"text"), record(b"T", b"two")]
    found = [(event.kind, event.payload) for event in subject.feed(b"".join(events))]
    assert found == [("T", b"one"), ("O", b"text"), ("T", b"two")]
    assert list(subject.feed(b"T" + struct.pack(">I", 50) + b"forged")) == []
    assert subject.broken, "a wrong nonce is seen before the record is whole"
    assert list(reader().feed(record(b"T", b"one"))) == [], "other programs have no events"
