"""Encodes messages to bytes and decodes them; random bytes raise nothing but `RemoteProtocolError` (X3).

A datagram's payload has at most `DATAGRAM_PAYLOAD_MAX` bytes, a frame at most `FRAME_MAX` and its jars. If a
message of this node does not fit, that is a bug: `LocalProtocolError` is raised and nothing is sent.
"""

from __future__ import annotations

from typing import TypeVar

import msgspec

from cluster.errors import LocalProtocolError, RemoteProtocolError
from cluster.limits import DATAGRAM_PAYLOAD_MAX, FRAME_MAX
from cluster.wire.features import JARS, LARGE_INPUTS
from cluster.wire.framing import FRAME_WITH_JARS_MAX
from cluster.wire.jobs import Job
from cluster.wire.messages import Datagram, Frame, Gossip, PlainDatagram
from cluster.wire.rows import PackedGossip, pack, unpack

UNDECODABLE = "undecodable"
"""Drop reason of bytes that are no message: damaged, with an unknown tag, or with a field of a wrong type."""

T = TypeVar("T")

_encoder = msgspec.msgpack.Encoder()
_datagram_decoder: msgspec.msgpack.Decoder[PlainDatagram | PackedGossip] = msgspec.msgpack.Decoder(
    PlainDatagram | PackedGossip
)
_frame_decoder: msgspec.msgpack.Decoder[Frame] = msgspec.msgpack.Decoder(Frame)


def encode_datagram(message: Datagram) -> bytes:
    """Encode a datagram's plain payload.

    Raises:
        LocalProtocolError: the payload is larger than a datagram's may be (G6).
    """
    return _encode(pack(message) if isinstance(message, Gossip) else message, DATAGRAM_PAYLOAD_MAX)


def decode_datagram(payload: bytes) -> Datagram:
    """Decode a datagram's plain payload.

    Raises:
        RemoteProtocolError: the payload is too long, or no message.
    """
    message = _decode(_datagram_decoder, payload, DATAGRAM_PAYLOAD_MAX)
    if not isinstance(message, PackedGossip):
        return message
    try:
        return unpack(message)
    except ValueError as error:
        raise RemoteProtocolError(UNDECODABLE, str(error)) from error


def encode_frame(message: Frame) -> bytes:
    """Encode the body of a channel frame, without its length prefix.

    Raises:
        LocalProtocolError: the body is larger than a frame may be.
    """
    job = getattr(message, "job", None)
    is_large = isinstance(job, Job) and (JARS in job.needs or LARGE_INPUTS in job.needs)
    return _encode(message, FRAME_WITH_JARS_MAX if is_large else FRAME_MAX)


def decode_frame(body: bytes) -> Frame:
    """Decode the body of a channel frame.

    Raises:
        RemoteProtocolError: the body is too long, or no message.
    """
    return _decode(_frame_decoder, body, FRAME_WITH_JARS_MAX)


def _encode(message: PlainDatagram | PackedGossip | Frame, bytes_max: int) -> bytes:
    try:
        encoded = _encoder.encode(message)
    except (TypeError, ValueError, OverflowError) as error:
        raise LocalProtocolError(f"a {type(message).__name__} can't be encoded: {error}") from error
    if len(encoded) > bytes_max:
        raise LocalProtocolError(
            f"a {type(message).__name__} of {len(encoded)} bytes; at most {bytes_max} may be sent"
        )
    return encoded


def _decode(decoder: msgspec.msgpack.Decoder[T], encoded: bytes, bytes_max: int) -> T:
    if len(encoded) > bytes_max:
        raise RemoteProtocolError("too_long", f"{len(encoded)} bytes, at most {bytes_max}")
    try:
        return decoder.decode(encoded)
    except (ValueError, RecursionError) as error:  # errors of msgspec and of bad UTF-8 are ValueErrors
        raise RemoteProtocolError(UNDECODABLE, str(error)) from error
