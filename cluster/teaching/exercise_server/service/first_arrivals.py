"""Proves when work arrived that the store could not take, so that its retry is as punctual as it was.

There are two proofs. A gateway's own table outlasts its restart, and serves clients that got no response.
A receipt comes with the 503, and is valid at all gateways of the cluster. Neither needs the store.
"""

from __future__ import annotations

import hmac
import threading
from collections.abc import Iterable
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import Any

import msgspec

from twisted.internet.defer import Deferred
from twisted.internet.task import LoopingCall

from cluster.gateway.server.offloader import run_in_thread
from cluster.net.disk.atomic_write import replace_file

KEPT_S = 24 * 3600
OWNERS_MAX = 20_000
CONTENTS_MAX = 4
"""Of one owner. A page retries only its latest draft, and a student has few submissions under way."""

FILE = "arrivals"
SAVE_S = 0.5

_Table = dict[str, dict[bytes, float]]


def sign_receipt(key: str, subject: str, arrival: float) -> str:
    """Return the proof that some work arrived at a Unix time. `subject` names the work and its owner."""
    microseconds = round(arrival * 1e6)
    signature = hmac.digest(key.encode(), f"arrival {subject} {microseconds}".encode(), "sha256")
    return f"{microseconds}.{signature.hex()}"


def read_receipt(keys: Iterable[str], subject: str, receipt: str, now: float) -> float | None:
    """Return the time in a receipt, unless that was too long ago, or it is no receipt for this subject."""
    with suppress(ValueError, OverflowError):
        arrival = int(receipt.partition(".")[0]) / 1e6
        signed = (sign_receipt(key, subject, arrival).encode() for key in keys)
        if now - arrival <= KEPT_S and any(hmac.compare_digest(each, receipt.encode()) for each in signed):
            return arrival
    return None


class FirstArrivals:
    """The Unix times of each owner's latest contents, by their digests. No single owner can fill the table.

    While this service runs, it copies the table to a file in `directory`, if there is one.
    """

    def __init__(self, reactor: Any, directory: Path | None) -> None:
        self._reactor = reactor
        self._file = directory and directory / FILE
        self._owners: _Table = {}
        self._saved: _Table = {}
        self._lock = threading.Lock()
        self._timer = LoopingCall(self._save_in_thread)
        self._timer.clock = reactor
        with suppress(OSError, msgspec.DecodeError):
            if self._file:
                self._saved = msgspec.msgpack.decode(self._file.read_bytes(), type=_Table)
                self._owners = dict(self._saved)

    def start(self) -> None:
        self._timer.start(SAVE_S, now=False)

    def stop(self) -> None:
        if self._timer.running:
            self._timer.stop()
        self._save(dict(self._owners))

    def _save_in_thread(self) -> Deferred[None] | None:
        if not self._file or self._owners == self._saved:
            return None
        # A shallow copy is a snapshot, as the inner dictionaries never change.
        return run_in_thread(self._reactor, partial(self._save, dict(self._owners)))

    def _save(self, table: _Table) -> None:
        # The state watcher reports a disk that fails, and receipts work without it.
        with self._lock, suppress(OSError):
            if self._file and table != self._saved:
                replace_file(self._file, msgspec.msgpack.encode(table))
                self._saved = table

    def find(self, owner: str, digest: bytes, now: float) -> float | None:
        """Return when this content first arrived, unless that was too long ago."""
        first = self._owners.get(owner, {}).get(digest)
        return None if first is None or now - first > KEPT_S else first

    def remember(self, owner: str, digest: bytes, arrival: float, *, is_verified: bool = True) -> None:
        """Note the first arrival of a content. Unverified owners may be invented, so they displace nobody."""
        if not is_verified and owner not in self._owners and len(self._owners) >= OWNERS_MAX // 2:
            return
        others = [each for each in self._owners.pop(owner, {}).items() if each[0] != digest]
        self._owners[owner] = dict([*others, (digest, arrival)][-CONTENTS_MAX:])
        if len(self._owners) > OWNERS_MAX:
            del self._owners[next(iter(self._owners))]

    def forget(self, owner: str, digest: bytes, *, before: float = 0.0) -> None:
        """Drop the time of a content, and those of all contents that arrived `before` a time."""
        contents = self._owners.pop(owner, {}).items()
        if kept := {other: arrival for other, arrival in contents if other != digest and arrival >= before}:
            self._owners[owner] = kept
