"""A token bucket for each key. A request takes 1 from its bucket, which refills at `rate` up to `burst`.

Invariants:
- A request is admitted only at a level of at least 1, so a key gets at most `burst + rate * t` in t seconds.
- A refused request takes nothing, so the next one is admitted after the wait that was returned.
- Only `charge` takes a level below 0. Later requests wait until that debt is repaid.
- A new or forgotten key has a full bucket. Beyond `keys_max`, the least recently used key is forgotten.
"""

from __future__ import annotations

import math
from collections import OrderedDict
from collections.abc import Hashable, Iterable

import attrs


@attrs.define
class _Bucket:
    level: float
    filled_at: float


class RateLimiter:
    """Rate and burst come with each request, because a reload of the tokens may change them."""

    def __init__(self, keys_max: float = math.inf) -> None:
        self._keys_max = keys_max
        self._buckets: OrderedDict[Hashable, _Bucket] = OrderedDict()

    def take(self, key: Hashable, now: float, *, rate: float, burst: float, cost: int = 1) -> int:
        """Admit a request and return 0, or return the whole seconds to wait. A `cost` of 0 only checks."""
        bucket = self._buckets.setdefault(key, _Bucket(burst, now))
        self._buckets.move_to_end(key)
        if len(self._buckets) > self._keys_max:
            self._buckets.popitem(last=False)
        bucket.level = min(burst, bucket.level + (now - bucket.filled_at) * rate)
        bucket.filled_at = now
        if bucket.level < 1:
            return max(1, math.ceil((1 - bucket.level) / rate))
        bucket.level -= cost
        return 0

    def charge(self, key: Hashable, cost: int) -> None:
        """Take more for a request that was admitted before its cost was known."""
        if (bucket := self._buckets.get(key)) is not None:
            bucket.level -= cost

    def retain(self, keys: Iterable[Hashable]) -> None:
        """Forget all other keys."""
        for key in self._buckets.keys() - keys:
            del self._buckets[key]
