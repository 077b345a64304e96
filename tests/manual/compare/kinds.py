"""Names the kind of a difference between two results, so that many programs can be summed up."""

from __future__ import annotations

import re

from tests.manual.compare.plain import Result

_ADDRESS = re.compile(rb"@[0-9a-f]{4,8}\b|0x[0-9a-f]{8,16}")
"""Identity hashes and addresses, which differ from run to run."""
_NETWORK = (b"java.net.", b"UnknownHost", b"SocketException", b"java.rmi.")
_DISPLAY = (b"HeadlessException", b"java.awt.AWTError", b"libawt_xawt", b"javafx")

SAME = "same"
EXPECTED = ("chance or time", "network", "display")
"""Kinds that no cluster could avoid."""


def kind_of(plain: list[Result], ours: Result) -> str:
    """Return `same`, or what the difference is about."""
    if any(_equal(each, ours) for each in plain):
        return SAME
    first = plain[0]
    everything = b"".join(each.stdout + each.stderr for each in (*plain, ours))
    if any(word in everything for word in _DISPLAY):
        return "display"
    if any(word in everything for word in _NETWORK):
        return "network"
    if not all(_equal(first, other) for other in plain[1:]):
        return "chance or time"
    if first.ending != ours.ending:
        return f"{first.ending} is {ours.ending} here"
    if first.said != ours.said:
        return "the compiler's messages"
    if first.exit_code != ours.exit_code:
        return "exit status"
    return "standard output" if _plain(first.stdout) != _plain(ours.stdout) else "standard error"


def first_difference(one: Result, other: Result) -> tuple[str, str]:
    """Return the first lines that differ."""
    pairs = ((one.said, other.said), *((_text(a), _text(b)) for a, b in _streams(one, other)))
    for left, right in pairs:
        if left != right:
            lines, others = left.splitlines(), right.splitlines()
            at = next((i for i, (a, b) in enumerate(zip(lines, others, strict=False)) if a != b), None)
            at = min(len(lines), len(others)) if at is None else at
            return "".join(lines[at : at + 1])[:160], "".join(others[at : at + 1])[:160]
    return one.ending, other.ending


def _streams(one: Result, other: Result) -> tuple[tuple[bytes, bytes], ...]:
    return (one.stdout, other.stdout), (one.stderr, other.stderr)


def _equal(one: Result, other: Result) -> bool:
    if one.ending != other.ending or one.said != other.said:
        return False
    if one.ending == "time_limit":  # how far a program comes is a matter of speed
        return True
    return one.exit_code == other.exit_code and all(_plain(a) == _plain(b) for a, b in _streams(one, other))


def _plain(data: bytes) -> bytes:
    return _ADDRESS.sub(b"", data)


def _text(data: bytes) -> str:
    return _plain(data).decode("utf-8", "replace")
