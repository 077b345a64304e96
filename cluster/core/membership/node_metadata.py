"""Node metadata: each node's description of itself, versioned by that node and relayed by all others (G5).

The `version` in a gossip entry advertises only metadata that the sender holds and can pass on. A receiver
with an older one requests it. The wire format calls metadata *facts*.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import Any

import msgspec

from cluster.ids import NodeId
from cluster.limits import DATAGRAM_PAYLOAD_MAX, FACTS_MAX
from cluster.wire.messages import FactsDelta, FactsWanted, NodeMetadata

MetadataVersion = tuple[int, int, int]
"""(node, boot, version) of metadata held; boot and version are 0 for none."""

TRIMMED_FIELDS = ("libraries", "jdks", "trouble", "sandbox", "software", "java", "host")
"""Texts and lists that are shortened when metadata is too long, the least important first."""

PREPARING = "preparing: "
"""Beginning of a node's `trouble` while the node can't run programs only because it is starting."""

ENVELOPE_MAX = 32
"""Maximum bytes of a gossip message around its entries, metadata or known versions."""

_encoder = msgspec.msgpack.Encoder()


def encoded_size(value: object) -> int:
    """Number of bytes that a value takes on the wire."""
    return len(_encoder.encode(value))


def trim(metadata: NodeMetadata) -> NodeMetadata:
    """Shorten texts until the metadata fits `FACTS_MAX`; numbers are never touched."""
    for name in TRIMMED_FIELDS:
        while encoded_size(metadata) > FACTS_MAX and (text := getattr(metadata, name)):
            metadata = msgspec.structs.replace(metadata, **{name: text[: len(text) // 2]})
    return metadata


def take_fitting(items: Iterable[Any], room: int = DATAGRAM_PAYLOAD_MAX - ENVELOPE_MAX) -> tuple[Any, ...]:
    """Return the first of these items, as many as fit one datagram together (G6)."""
    taken = []
    for item in items:
        room -= encoded_size(item)
        if room < 0:
            break
        taken.append(item)
    return tuple(taken)


class MetadataStore:
    """This node's own metadata, and the newest known metadata of all others."""

    def __init__(self, own: NodeMetadata) -> None:
        """Start with this node's own metadata for this boot."""
        self.own = trim(own)
        self._others: dict[NodeId, NodeMetadata] = {}

    def update(self, changes: Mapping[str, object]) -> bool:
        """Change this node's own metadata; the version increases only when something is different."""
        assert not {"node", "boot", "version"} & changes.keys(), "a node's identity does not change"
        if all(getattr(self.own, name) == value for name, value in changes.items()):
            return False  # called after every event: measure the size only for a change
        changed = trim(msgspec.structs.replace(self.own, **changes))
        if changed == self.own:
            return False
        self.own = trim(msgspec.structs.replace(changed, version=self.own.version + 1))
        return True

    def get(self, node: NodeId) -> NodeMetadata | None:
        """The newest metadata held about a node."""
        return self.own if node == self.own.node else self._others.get(node)

    def get_version(self, node: NodeId, boot: int) -> int:
        """The version to advertise for this boot of a node: 0 when its metadata is not held."""
        metadata = self._others.get(node) or self.get(node)
        return metadata.version if metadata is not None and metadata.boot == boot else 0

    def lacks(self, node: NodeId, boot: int, version: int) -> bool:
        """Whether a node that advertises this version has newer metadata than this node."""
        metadata = self._others.get(node)
        if metadata is None or boot > metadata.boot:
            return version > 0
        return boot == metadata.boot and version > metadata.version

    def accept(self, metadata: NodeMetadata) -> bool:
        """Keep newer metadata of another node; ignore what is older, too long, or about this node."""
        if metadata.node == self.own.node or encoded_size(metadata) > FACTS_MAX:
            return False
        node = NodeId(metadata.node)
        if not self.lacks(node, metadata.boot, metadata.version):
            return False
        self._others[node] = trim(metadata)
        return True

    def forget(self, node: NodeId) -> None:
        """Drop the metadata of a node that was removed from the table."""
        self._others.pop(node, None)

    def list_versions(self, nodes: Iterable[NodeId]) -> tuple[MetadataVersion, ...]:
        """The versions of the metadata held about these nodes."""
        versions: list[MetadataVersion] = []
        for node in nodes:
            metadata = self.get(node)
            versions.append((node, 0, 0) if metadata is None else (node, metadata.boot, metadata.version))
        return tuple(versions)

    def find_newer(self, known: Iterable[MetadataVersion]) -> tuple[NodeMetadata, ...]:
        """All metadata held that is newer than these versions; nodes not listed count as unknown."""
        known_versions = {node: (boot, version) for node, boot, version in known}
        everything = (self.own, *self._others.values())
        return tuple(
            metadata
            for metadata in everything
            if (metadata.boot, metadata.version) > known_versions.get(metadata.node, (0, 0))
        )

    def build_request(self, nodes: Sequence[NodeId]) -> tuple[FactsWanted, bool]:
        """Request as many of these nodes as one response datagram can hold, unknown ones first.

        Also return whether any are left out. The metadata of all nodes is much alike, so the size of this
        node's own serves as an estimate for the others'.
        """
        ordered = sorted(self.list_versions(nodes), key=lambda held: held[1:] != (0, 0))
        count_max = max(1, (DATAGRAM_PAYLOAD_MAX - ENVELOPE_MAX) // encoded_size(self.own))
        return FactsWanted(take_fitting(ordered[:count_max])), len(ordered) > count_max

    def build_delta(self, wanted: FactsWanted) -> FactsDelta | None:
        """Respond with as much as fits one datagram, and only about the nodes asked for."""
        found = []
        for node, boot, version in wanted.known:
            metadata = self.get(NodeId(node))
            if metadata is not None and (metadata.boot, metadata.version) > (boot, version):
                found.append(metadata)
        return FactsDelta(take_fitting(found)) if found else None

    def validate(self, nodes: Iterable[NodeId]) -> None:
        """Assert the bounds: metadata only of members, and this node's own within its limit."""
        assert encoded_size(self.own) <= FACTS_MAX
        assert set(self._others) <= set(nodes), "metadata is removed with its member"
