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
from cluster.moved_modules import forward_renamed_names
from cluster.wire.messages import Gossip, GossipEntry, Message

NUMBERS = 4
"""Numbers in a row: node with suspicion, boot, heartbeat, version."""

LARGEST = 2**62
"""Bound of a node's number and of a heartbeat: every difference of two fits a MessagePack integer."""

INTERVAL_MAX_MS = 2**31

INTEGER_MAX = 9
"""Bytes of the longest integer in MessagePack."""

ROW_MAX = NUMBERS * INTEGER_MAX
"""Bytes of the longest row."""

Numbers = tuple[int, int, int, int]

_encode = msgspec.msgpack.Encoder().encode


class PackedGossip(Message, tag="G", frozen=True):
    """A `Gossip` on the wire: the sender's interval in milliseconds, then `NUMBERS` integers for each row."""

    rows: tuple[int, ...]
    ask: bool = False
    reply: bool = False


def pack(message: Gossip) -> PackedGossip:
    """Convert gossip to the form in which it is sent."""
    rows = [message.interval_ms]
    for numbers in _differences(message.entries, message.interval_ms):
        rows += numbers
    return PackedGossip(tuple(rows), message.ask, message.reply)


def _differences(entries: Iterable[GossipEntry], interval_ms: int) -> Iterator[Numbers]:
    """Yield each row's difference from its expected values."""
    before = first_boot = first_heartbeat = 0
    first = True
    for entry in entries:
        later = entry.boot - first_boot
        rounds = entry.heartbeat - first_heartbeat
        if first:
            first = False
            first_boot = entry.boot
            first_heartbeat = entry.heartbeat
        elif later:
            rounds -= -later * 1000 // interval_ms
        yield (entry.node - before) * 2 + entry.suspected, later, rounds, entry.version
        before = entry.node


def unpack(packed: PackedGossip) -> Gossip:
    """Restore the gossip that was packed.

    Raises:
        ValueError: the rows are malformed, or have values that no node sends.
    """
    rows = packed.rows
    if len(rows) % NUMBERS != 1 or not 0 < rows[0] <= INTERVAL_MAX_MS:
        raise ValueError(f"rows of gossip are an interval and {NUMBERS} numbers each, not {len(rows)}")
    numbers = iter(rows)
    interval_ms = next(numbers)
    entries: list[GossipEntry] = []
    node = first_boot = first_heartbeat = 0
    for step, later, rounds, version in zip(numbers, numbers, numbers, numbers, strict=True):
        node += step >> 1
        boot = first_boot + later
        heartbeat = first_heartbeat + rounds
        if not entries:
            first_boot = boot
            first_heartbeat = heartbeat
        elif later:
            heartbeat += -later * 1000 // interval_ms
        if not (0 <= node < LARGEST and 0 <= boot <= MAX_BOOT and 0 <= heartbeat < LARGEST and version >= 0):
            raise ValueError(f"a row of gossip is out of range: {node}, {boot}, {heartbeat}, {version}")
        entries.append(GossipEntry(node, boot, heartbeat, version, bool(step & 1)))
    return Gossip(tuple(entries), packed.ask, packed.reply, interval_ms)


def split_rows(
    own: GossipEntry, rows: Sequence[GossipEntry], interval_ms: int, room: int
) -> Iterator[tuple[GossipEntry, ...]]:
    """Split `rows`, ascending by node, into parts of at most `room` packed bytes; each begins with `own`."""
    if (len(rows) + 1) * ROW_MAX + INTEGER_MAX <= room:
        yield (own, *rows)  # few enough to fit, whatever their values
        return
    sizes = [len(_encode(numbers)) - 1 for numbers in _differences((own, *rows), interval_ms)]
    room -= sizes[0] + INTEGER_MAX  # the first node of a part is relative to `own`, not to the row before it
    start = 0
    left = room
    for at, size in enumerate(sizes[1:]):
        if size > left:
            yield (own, *rows[start:at])
            start = at
            left = room
        left -= size
    yield (own, *rows[start:])


forward_renamed_names(__name__)
