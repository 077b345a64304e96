"""Frames in a byte stream (W2)."""

from __future__ import annotations

import struct

import pytest
from hypothesis import given
from hypothesis import strategies as st

from cluster.errors import LocalProtocolError, RemoteProtocolError
from cluster.wire.framing import FRAME_WITH_JARS_MAX, FrameDecoder, encode_chunk_prefix, encode_length_prefix


def framed(*bodies: bytes) -> bytes:
    return b"".join(encode_length_prefix(body) + body for body in bodies)


@pytest.mark.exhaustive
@given(st.lists(st.binary(max_size=50), max_size=8), st.integers(1, 30))
def test_frames_are_decoded_whole_and_in_order_from_any_chunks(bodies: list[bytes], step: int) -> None:
    stream = framed(*bodies)
    decoder = FrameDecoder()
    got = [frame for at in range(0, len(stream), step) for frame in decoder.feed(stream[at : at + step])]
    assert got == bodies
    assert decoder.buffered == 0


def test_the_length_is_checked_before_the_body_is_buffered() -> None:
    decoder = FrameDecoder(first_max=10)
    with pytest.raises(RemoteProtocolError) as caught:
        decoder.feed(struct.pack(">I", 11) + b"x" * 4)
    assert caught.value.reason == "frame_too_long"
    assert decoder.buffered == 0


def test_a_broken_stream_stays_broken() -> None:
    decoder = FrameDecoder(first_max=10)
    for data in (struct.pack(">I", 11), framed(b"fine")):
        with pytest.raises(RemoteProtocolError):
            decoder.feed(data)


def test_only_the_first_frame_has_the_smaller_bound() -> None:
    """The larger bound applies even if HELLO and a large frame arrive in the same bytes."""
    decoder = FrameDecoder(first_max=5, frame_max=100)
    assert decoder.feed(framed(b"hello", b"x" * 100)) == [b"hello", b"x" * 100]
    with pytest.raises(RemoteProtocolError):
        decoder.feed(struct.pack(">I", 101))


def test_an_oversized_frame_gets_no_length_prefix() -> None:
    with pytest.raises(LocalProtocolError):
        encode_length_prefix(bytes(FRAME_WITH_JARS_MAX + 1))


def test_the_chunks_of_a_frame_count_towards_one_bound() -> None:
    decoder = FrameDecoder(first_max=10)
    assert decoder.feed(encode_chunk_prefix(6, is_last=False) + bytes(6)) == []
    with pytest.raises(RemoteProtocolError):
        decoder.feed(encode_chunk_prefix(5, is_last=True))
    assert decoder.buffered == 0
