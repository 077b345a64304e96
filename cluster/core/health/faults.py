"""The faults of a node, and their encoding in node metadata (G8).

A node's own faults travel in the text field `trouble`, as `CAUSE: detail; CAUSE: detail`. Nodes of earlier
releases relay and show that field, whereas they would drop a new one.
"""

from __future__ import annotations

import re
from collections.abc import Iterable

import msgspec

from cluster.wire.health import Cause

TROUBLE_MAX = 160
"""Maximum characters of a node's faults in its metadata (G5); its log has the full text."""

_SEPARATOR = "; "


class Fault(msgspec.Struct, frozen=True):
    """One reason why a node lacks slots or its vote.

    Attributes:
        detail: what happened, for people.
    """

    cause: Cause
    detail: str

    def __str__(self) -> str:
        return self.detail if self.cause is Cause.HOST else f"{self.cause}: {self.detail}"


_RANKS = {cause: rank for rank, cause in enumerate(Cause)}
_TAG = re.compile(rf"(?:^|{_SEPARATOR})({'|'.join(Cause)}): ")


def sort_faults(faults: Iterable[Fault]) -> tuple[Fault, ...]:
    """Return the faults in the order of their causes."""
    return tuple(sorted(faults, key=lambda fault: _RANKS[fault.cause]))


def join_faults(faults: Iterable[Fault]) -> str:
    """Return the faults as one line for people."""
    return _SEPARATOR.join(map(str, sort_faults(faults)))


def encode_trouble(faults: Iterable[Fault]) -> str:
    """Encode a node's own faults in `TROUBLE_MAX` characters: long details are cut, no cause is lost."""
    encoded = [Fault(fault.cause, _TAG.sub(_escape_tag, fault.detail)) for fault in faults]
    encoded.sort(key=lambda fault: len(fault.detail))
    characters_left = TROUBLE_MAX - len(join_faults(Fault(fault.cause, "") for fault in encoded))
    for index, fault in enumerate(encoded):
        encoded[index] = Fault(fault.cause, fault.detail[: characters_left // (len(encoded) - index)])
        characters_left -= len(encoded[index].detail)
    return join_faults(encoded)


def _escape_tag(match: re.Match[str]) -> str:
    """Change text in a detail that would be decoded as a tag."""
    return match[0].replace(":", "")


def decode_trouble(trouble: str) -> tuple[Fault, ...]:
    """Return the faults that a node has published. Text without a known tag is a fault of its host."""
    untagged, *tagged = _TAG.split(trouble)
    faults = [Fault(Cause.HOST, untagged)] if untagged else []
    faults += [Fault(Cause(tag), detail) for tag, detail in zip(tagged[::2], tagged[1::2], strict=True)]
    return tuple(faults)
