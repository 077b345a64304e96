"""The gateway's result cache: whole results, keyed by everything that determines them (C1-C3)."""

from __future__ import annotations

import hashlib
import re
from collections import OrderedDict
from collections.abc import Iterable

import attrs
import msgspec

from cluster.config import CacheSettings
from cluster.core.shared.sizes import result_bytes
from cluster.wire.jobs import (
    DETERMINISTIC_VERDICTS,
    JobResult,
    Program,
    compilation_varies,
    has_deterministic_verdict,
)

CacheKey = bytes

VARYING_MAX = 4096
"""Programs known to vary that a gateway remembers, so that equal requests don't wait for a shared run."""

_IDENTITY_HASH = re.compile(rb"@[0-9a-f]{5,8}\b(?![.@-]\w)")
"""The end of what `Object.toString` returns, but not a part of an email address."""
_MATCH_BYTES = 16
"""More than a match and its lookahead have."""
_WINDOW_BYTES = 1024
SEARCHED_BYTES_MAX = 512 * 1024
"""Bounds the time for which the search in a result blocks the gateway."""


def is_nondeterministic(result: JobResult) -> bool:
    """Whether another run may have another result, judging by the program's classes and by its runs.

    The classes show neither an uncaught stack overflow, whose depth depends on the JIT compiler, nor an
    implicit call of `Object.toString`.
    """
    if compilation_varies(result) or any("StackOverflowError" in run.message for run in result.runs):
        return True
    return _may_have_identity_hash(
        text
        for run in result.runs
        for text in (run.stdout, run.stderr, run.value or b"", *(file.data for file in run.files))
    )


def _may_have_identity_hash(texts: Iterable[bytes]) -> bool:
    """Search the windows that begin with `@`; True, too, if they have more than `SEARCHED_BYTES_MAX`."""
    searched = 0
    for text in texts:
        start = text.find(b"@")
        while start >= 0:
            end = min(start + _WINDOW_BYTES, len(text))
            searched += end - start
            found = _IDENTITY_HASH.search(text, start, end + _MATCH_BYTES)
            if searched > SEARCHED_BYTES_MAX or (found is not None and found.start() < end):
                return True
            start = text.find(b"@", end)
    return False


def cache_key(program: Program, runtimes: object, tenant: str = "") -> CacheKey:
    """Return the SHA-256 of all that decides a deterministic result (C1): the program and its runtimes.

    Bytes of uploads that are sent along don't count, as the program has their hashes. The tenant counts,
    because a hit would show it what another one has run (C5).
    """
    program = msgspec.structs.replace(program, contents=())
    canonical = msgspec.msgpack.encode((program, runtimes, tenant), order="deterministic")
    return hashlib.sha256(canonical).digest()


@attrs.frozen
class _CacheEntry:
    result: JobResult
    stored_at: float
    size: int


@attrs.frozen
class CacheSnapshot:
    """Entries and bytes now; look-ups that hit and missed, and entries evicted, so far."""

    entries: int
    bytes: int
    hits: int
    misses: int
    evictions: int


class ResultCache:
    """An LRU cache bounded by bytes; keeps no result that time or a fault of the cluster decided (C2)."""

    def __init__(self, settings: CacheSettings) -> None:
        self._settings = settings
        self._entries: OrderedDict[CacheKey, _CacheEntry] = OrderedDict()
        self._bytes = 0
        self._varying: OrderedDict[CacheKey, None] = OrderedDict()
        self._hits = 0
        self._misses = 0
        self._evictions = 0

    def get(self, key: CacheKey, now: float) -> tuple[JobResult, float] | None:
        """Return the cached result and its age in seconds, or None."""
        entry = self._entries.get(key)
        if entry is None:
            self._misses += 1
            return None
        self._hits += 1
        self._entries.move_to_end(key)
        return entry.result, now - entry.stored_at

    def put(self, key: CacheKey, result: JobResult, now: float) -> None:
        """Store a result if it is deterministic (C2) and fits."""
        size = result_bytes(result)
        if not self._is_cacheable(result) or size > self._settings.bytes_max:
            return
        self._remove(key)
        if result.retries:
            result = msgspec.structs.replace(result, retries=())
        self._entries[key] = _CacheEntry(result, now, size)
        self._bytes += size
        while self._bytes > self._settings.bytes_max:
            self._remove(next(iter(self._entries)))
            self._evictions += 1

    def _is_cacheable(self, result: JobResult) -> bool:
        # The result has the verdict of the first run that failed; a later one may have reached a limit.
        are_runs_deterministic = all(run.verdict in DETERMINISTIC_VERDICTS for run in result.runs)
        if not has_deterministic_verdict(result) or not are_runs_deterministic:
            return False
        return self._settings.nondeterministic or not is_nondeterministic(result)

    def requires_separate_runs(self, key: CacheKey, result: JobResult) -> bool:
        """Whether each request needs a run of its own, as the result is nondeterministic; remembers that."""
        if self._settings.nondeterministic or not is_nondeterministic(result):
            return False
        self._varying[key] = None
        self._varying.move_to_end(key)
        if len(self._varying) > VARYING_MAX:
            self._varying.popitem(last=False)
        return True

    def is_known_to_vary(self, key: CacheKey) -> bool:
        """Whether an earlier run showed that equal requests need a run each."""
        return key in self._varying

    def clear(self) -> None:
        """Empty the cache: the leader changed (C3)."""
        self._entries.clear()
        self._bytes = 0

    def snapshot(self) -> CacheSnapshot:
        """Return the figures for status and metrics."""
        return CacheSnapshot(
            entries=len(self._entries),
            bytes=self._bytes,
            hits=self._hits,
            misses=self._misses,
            evictions=self._evictions,
        )

    def validate(self) -> None:
        """Assert the bound, and that only deterministic results are in."""
        assert self._bytes == sum(entry.size for entry in self._entries.values())
        assert self._bytes <= self._settings.bytes_max
        assert all(self._is_cacheable(entry.result) for entry in self._entries.values())
        assert len(self._varying) <= VARYING_MAX

    def _remove(self, key: CacheKey) -> None:
        entry = self._entries.pop(key, None)
        if entry is not None:
            self._bytes -= entry.size
