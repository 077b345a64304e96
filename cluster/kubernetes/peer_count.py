"""The number of a release's peers, as the Secrets store it."""

from __future__ import annotations

import re
from collections.abc import Mapping
from pathlib import Path

import attrs

from cluster.errors import ConfigError
from cluster.net.disk.atomic_write import read_file

PEERS = "peers"
TARGET = "target"

PEERS_MAX = 9

_SCALED = " (scaled)"
"""The suffix of the entry `peers` that stores `PeerCount.is_stamped`."""

_ENTRY = re.compile(rf"([1-{PEERS_MAX}])({re.escape(_SCALED)})?")


@attrs.frozen
class PeerCount:
    """How many peers a release has, and how many it will have.

    Attributes:
        listed: the number of peers in every node's `members`. No other peer is a voter.
        is_stamped: a majority has stored the list of voters, which then no longer follows from `members`.
        target: the number that an unfinished change aims at; None if exactly the listed peers vote.
    """

    listed: int
    is_stamped: bool = False
    target: int | None = None

    def encode(self) -> dict[str, bytes]:
        """Return the entries of a Secret."""
        entries = {PEERS: f"{self.listed}{_SCALED if self.is_stamped else ''}".encode()}
        if self.target is not None:
            entries[TARGET] = str(self.target).encode()
        return entries


def decode_peer_count(entries: Mapping[str, bytes]) -> PeerCount:
    """Return the count in the entries of a Secret.

    Raises:
        ConfigError: an entry is missing or damaged.
    """
    listed = _match_entry(entries, PEERS)
    target = int(_match_entry(entries, TARGET)[1]) if TARGET in entries else None
    return PeerCount(int(listed[1]), is_stamped=listed[2] is not None, target=target)


def read_peer_count(directory: Path) -> PeerCount:
    """Return the count in the mounted Secret of the members.

    Raises:
        ConfigError: its entry is damaged.
        EnvironmentFault: its entry is missing.
    """
    entry = read_file(directory / PEERS, "Secret's entry", "run `helm upgrade`, which writes it")
    return decode_peer_count({PEERS: entry})


def _match_entry(entries: Mapping[str, bytes], key: str) -> re.Match[str]:
    text = entries.get(key, b"").decode(errors="replace")
    if found := _ENTRY.fullmatch(text):
        return found
    raise ConfigError(f"the Secret's entry `{key}` is {text!r}, which is no number of peers: restore it")
