"""A socket filter that the kernel runs, so that foreign datagrams never wake the node (X1).

Classic BPF, as `setsockopt(SO_ATTACH_FILTER)` takes it (Linux, Documentation/networking/filter.rst). For a
UDP socket a program sees the datagram from its UDP header on, and returns how many bytes to keep: 0 drops
the datagram.
"""

from __future__ import annotations

import ctypes
import ipaddress
import socket
import struct
from collections.abc import Iterable

from cluster.ids import NodeId
from cluster.version import PROTOCOL_VERSION
from cluster.wire.sealing import DATAGRAM_MAX, HEADER, MAGIC, TAG_BYTES, cluster_hash

Instruction = tuple[int, int, int, int]
"""Code, jump if true, jump if false, operand (struct sock_filter)."""

SAMPLE = 64
"""One in this many datagrams with our header but an unknown source passes: enough for a node that joins."""

SOURCES_MAX = 300
"""Maximum sources in a program; the kernel takes at most 4,096 instructions, and a source needs up to 11."""

_LOAD_WORD = 0x20
_LOAD_HALF = 0x28
_LOAD_BYTE = 0x30
_LOAD_LENGTH = 0x80
_AND = 0x54
_IF_EQUAL = 0x15
_IF_GREATER = 0x25
_IF_AT_LEAST = 0x35
_RETURN = 0x06
_NETWORK_HEADER = 0xFFF00000
"""SKF_NET_OFF: operands from here on count from the IP header."""
_RANDOM = 0xFFFFF000 + 56
"""SKF_AD_OFF + SKF_AD_RANDOM: a random number."""
_UDP_HEADER_BYTES = 8
_SOURCE_AT = {socket.AF_INET: (12, 1), socket.AF_INET6: (8, 4)}
"""Where in the IP header the source address is, and how many words it has."""

# Offsets of the fields in `HEADER`.
_MAGIC_OFFSET = 0
_VERSION_OFFSET = 2
_CLUSTER_OFFSET = 4
_DESTINATION_OFFSET = HEADER.size - 5

_SO_MEMINFO = 55
_MEMINFO = struct.Struct("9I")
_MEMINFO_DROPS = 8

_DROP: Instruction = (_RETURN, 0, 0, 0)
_KEEP: Instruction = (_RETURN, 0, 0, 0xFFFFFFFF)


def build_program(
    family: int, cluster: str, me: NodeId, sources: Iterable[tuple[str, int]]
) -> tuple[Instruction, ...]:
    """Return a program that keeps only datagrams with this cluster's header and this node's id.

    Of these, it keeps all that come from `sources`, and one in `SAMPLE` of the others.

    `family` is `AF_INET` or `AF_INET6`; a source is a literal address and a port. Sources of another family,
    and those beyond `SOURCES_MAX`, are sampled like unknown ones.
    """
    length_min = HEADER.size + TAG_BYTES + _UDP_HEADER_BYTES
    length_max = DATAGRAM_MAX + _UDP_HEADER_BYTES
    program = [
        (_LOAD_LENGTH, 0, 0, 0),
        (_IF_AT_LEAST, 1, 0, length_min),
        _DROP,
        (_IF_GREATER, 0, 1, length_max),
        _DROP,
    ]
    hash_high, hash_low = struct.unpack(">II", cluster_hash(cluster))
    program += _require(_LOAD_HALF, _MAGIC_OFFSET, int.from_bytes(MAGIC, "big"))
    program += _require(_LOAD_BYTE, _VERSION_OFFSET, PROTOCOL_VERSION)
    program += _require(_LOAD_WORD, _CLUSTER_OFFSET, hash_high)
    program += _require(_LOAD_WORD, _CLUSTER_OFFSET + 4, hash_low)
    program += _require(_LOAD_WORD, _DESTINATION_OFFSET, me)
    _, words = _SOURCE_AT[socket.AddressFamily(family)]
    same_family = [
        (host, port) for host, port in sources if len(ipaddress.ip_address(host).packed) == 4 * words
    ]
    for source in same_family[:SOURCES_MAX]:
        program += _keep_from(family, source)
    program += [(_LOAD_WORD, 0, 0, _RANDOM), (_AND, 0, 0, SAMPLE - 1), (_IF_EQUAL, 0, 1, 0), _KEEP, _DROP]
    return tuple(program)


def _require(load: int, offset: int, value: int) -> list[Instruction]:
    """Drop datagrams that do not have this value at this offset of the payload."""
    return [(load, 0, 0, _UDP_HEADER_BYTES + offset), (_IF_EQUAL, 1, 0, value), _DROP]


def _keep_from(family: int, source: tuple[str, int]) -> list[Instruction]:
    """Keep datagrams from this source.

    Every word of the address, then the port, takes a load and a comparison.
    """
    host, port = source
    offset, words = _SOURCE_AT[socket.AddressFamily(family)]
    address = ipaddress.ip_address(host).packed
    comparisons = [
        (_LOAD_WORD, _NETWORK_HEADER + offset + 4 * i, int.from_bytes(address[4 * i : 4 * i + 4], "big"))
        for i in range(words)
    ]
    comparisons.append((_LOAD_HALF, 0, port))
    program: list[Instruction] = []
    for position, (load, operand, value) in enumerate(comparisons):
        jump_past_keep = 2 * (len(comparisons) - position - 1) + 1
        program += [(load, 0, 0, operand), (_IF_EQUAL, 0, jump_past_keep, value)]
    return [*program, _KEEP]


class _Filter(ctypes.Structure):
    _fields_ = (
        ("code", ctypes.c_uint16),
        ("jt", ctypes.c_uint8),
        ("jf", ctypes.c_uint8),
        ("k", ctypes.c_uint32),
    )


class _Program(ctypes.Structure):
    _fields_ = (("len", ctypes.c_uint16), ("filter", ctypes.POINTER(_Filter)))


_SO_ATTACH_FILTER = 26
_SO_DETACH_FILTER = 27


def attach(sock: socket.socket, instructions: tuple[Instruction, ...]) -> None:
    """Have the kernel filter what this socket receives; the program replaces an earlier one.

    Raises:
        OSError: the kernel refuses the program.
    """
    array = (_Filter * len(instructions))(*(_Filter(*instruction) for instruction in instructions))
    fields = _Program(len(instructions), array)
    raw = ctypes.string_at(ctypes.addressof(fields), ctypes.sizeof(fields))
    sock.setsockopt(socket.SOL_SOCKET, _SO_ATTACH_FILTER, raw)


def detach(sock: socket.socket) -> None:
    """Remove the socket's filter, if it has one."""
    try:
        sock.setsockopt(socket.SOL_SOCKET, _SO_DETACH_FILTER, 0)
    except FileNotFoundError:
        return


def count_kernel_drops(sock: socket.socket) -> int:
    """Return how many datagrams the kernel dropped, by filter or for a full buffer, counted modulo 2^32."""
    raw = sock.getsockopt(socket.SOL_SOCKET, _SO_MEMINFO, _MEMINFO.size)
    return int(_MEMINFO.unpack(raw)[_MEMINFO_DROPS])
