"""Packed gossip rows: what the nodes of a cluster have in common is sent once in a datagram (G6).

The first row is sent whole. In each later row every number is the difference from its expected value: rows
ascend by node, nodes started about when the sender did, and a heartbeat counts the rounds since the start.
MessagePack writes a small number in one byte. Rows of nodes that started together take 4 bytes instead of 11,
of nodes that started within a year 8 instead of 16, and up to 13 where metadata has had millions of versions;
at most 36.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence

import msgspec

from cluster.ids import MAX_BOOT
from cluster.wire.messages import Gossip, GossipEntry, Message

NUMBERS_PER_ROW = 4
"""Numbers in a row: node with suspicion, boot, heartbeat, version."""

NUMBER_BOUND = 2**62
"""Bound of a node's number and of a heartbeat: every difference of two fits a MessagePack integer."""

INTERVAL_MAX_MS = 2**31

INTEGER_BYTES_MAX = 9
"""Bytes of the longest integer in MessagePack."""

ROW_BYTES_MAX = NUMBERS_PER_ROW * INTEGER_BYTES_MAX
"""Bytes of the longest row."""

PackedRow = tuple[int, int, int, int]

_SUSPECTED_BIT = 1
"""The lowest bit of a row's first number; the other bits are the difference from the previous node."""

_encode = msgspec.msgpack.Encoder().encode


class PackedGossip(Message, tag="G", frozen=True):
    """A `Gossip` on the wire: `rows` has the sender's interval in milliseconds, then each `PackedRow`."""

    rows: tuple[int, ...]
    ask: bool = False
    reply: bool = False


def pack(message: Gossip) -> PackedGossip:
    """Convert gossip to the form in which it is sent."""
    rows = [message.interval_ms]
    for numbers in _compute_deltas(message.entries, message.interval_ms):
        rows += numbers
    return PackedGossip(tuple(rows), message.ask, message.reply)


def _compute_deltas(entries: Iterable[GossipEntry], interval_ms: int) -> Iterator[PackedRow]:
    """Yield each row's difference from its expected values."""
    previous_node = 0
    first_boot = 0
    first_heartbeat = 0
    is_first = True
    for entry in entries:
        boot_delta = entry.boot - first_boot
        heartbeat_delta = entry.heartbeat - first_heartbeat
        if is_first:
            is_first = False
            first_boot = entry.boot
            first_heartbeat = entry.heartbeat
        elif boot_delta:
            heartbeat_delta -= _predict_heartbeat_delta(boot_delta, interval_ms)
        node_field = (entry.node - previous_node) << 1
        if entry.suspected:
            node_field |= _SUSPECTED_BIT
        yield node_field, boot_delta, heartbeat_delta, entry.version
        previous_node = entry.node


def _predict_heartbeat_delta(boot_delta: int, interval_ms: int) -> int:
    """Return how far a node's counter is ahead of the sender's, if it started `boot_delta` seconds later."""
    return -boot_delta * 1000 // interval_ms


def unpack(packed: PackedGossip) -> Gossip:
    """Restore the gossip that was packed.

    Raises:
        ValueError: the rows are malformed, or have values that no node sends.
    """
    rows = packed.rows
    if len(rows) % NUMBERS_PER_ROW != 1 or not 0 < rows[0] <= INTERVAL_MAX_MS:
        raise ValueError(
            f"rows of gossip are an interval and {NUMBERS_PER_ROW} numbers each, not {len(rows)}"
        )
    numbers = iter(rows)
    interval_ms = next(numbers)
    entries: list[GossipEntry] = []
    node = 0
    first_boot = 0
    first_heartbeat = 0
    packed_rows = zip(numbers, numbers, numbers, numbers, strict=True)  # four numbers at a time
    for node_field, boot_delta, heartbeat_delta, version in packed_rows:
        node += node_field >> 1
        boot = first_boot + boot_delta
        heartbeat = first_heartbeat + heartbeat_delta
        if not entries:
            first_boot = boot
            first_heartbeat = heartbeat
        elif boot_delta:
            heartbeat += _predict_heartbeat_delta(boot_delta, interval_ms)
        is_identity_valid = 0 <= node < NUMBER_BOUND and 0 <= boot <= MAX_BOOT
        are_counters_valid = 0 <= heartbeat < NUMBER_BOUND and version >= 0
        if not (is_identity_valid and are_counters_valid):
            raise ValueError(f"a row of gossip is out of range: {node}, {boot}, {heartbeat}, {version}")
        entries.append(
            GossipEntry(node, boot, heartbeat, version, suspected=bool(node_field & _SUSPECTED_BIT))
        )
    return Gossip(tuple(entries), packed.ask, packed.reply, interval_ms)


def split_rows(
    own: GossipEntry, rows: Sequence[GossipEntry], interval_ms: int, bytes_max: int
) -> Iterator[tuple[GossipEntry, ...]]:
    """Split `rows`, sorted by node, into parts that pack into `bytes_max`; each begins with `own`."""
    if (len(rows) + 1) * ROW_BYTES_MAX + INTEGER_BYTES_MAX <= bytes_max:
        yield (own, *rows)  # few enough to fit, whatever their values
        return
    packed_rows = _compute_deltas((own, *rows), interval_ms)
    own_size, *sizes = [len(_encode(row)) - 1 for row in packed_rows]  # without the array's header byte
    # The first row of a part is relative to `own`, not to its predecessor, so its node may take more bytes.
    capacity = bytes_max - own_size - INTEGER_BYTES_MAX
    start = 0
    bytes_left = capacity
    for index, size in enumerate(sizes):
        if size > bytes_left:
            yield (own, *rows[start:index])
            start = index
            bytes_left = capacity
        bytes_left -= size
    yield (own, *rows[start:])
