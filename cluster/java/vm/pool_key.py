"""Pool keys of waiting JVMs, and the choice of how many with each key wait."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable

import attrs

from cluster.java.vm.flags import STACK_BYTES, get_main_stack_bytes, get_thread_stack_bytes, stack_room
from cluster.limits import Limits
from cluster.wire.jobs import Options

REGULAR_COUNT = 1.5
"""A key is worth a waiting JVM once it was asked for so often: more than once among the last programs."""
REPLACEMENT_GAIN = 2.0
"""A waiting JVM is ended for one with another key only if that one is so many times as likely to be taken:
each such exchange costs the start of a JVM."""
TEST_RESERVE_MAX = 4
"""Further JVMs that wait for unit tests: grading one submission starts up to this many runs together."""
_COUNT_MIN = 0.01


@attrs.frozen
class PoolKey:
    """Everything that is fixed at the start of a program's JVM; the rest comes with the program.

    Attributes:
        java: feature release of the JDK.
        memory_bytes, tmp_bytes, processes: see `Limits`.
        stack_room: see `cluster.java.vm.flags`.
        tested_with: names of the libraries that are open; empty if the JVM is not for unit tests.
        thread_stack_bytes: stack of the threads that the program starts.
        input_room: space for a large standard input.
        uses_c2: the optimizing JIT compiler is on.
        is_traced: the program's methods are never compiled, so that their variables can be read.
        has_screen: the JVM has room for Swing, and CPU time for the lifetime of a live window.
        has_own_junit: the JVM is for unit tests that bring their JUnit, so `tested_with` is empty.
    """

    java: int
    memory_bytes: int
    tmp_bytes: int
    processes: int
    preview: bool
    stack_bytes: int
    stack_room: int
    tested_with: tuple[str, ...] = ()
    thread_stack_bytes: int = STACK_BYTES
    input_room: int = 0
    uses_c2: bool = True
    is_traced: bool = False
    has_screen: bool = False
    has_own_junit: bool = False

    @classmethod
    def of(cls, java: int, limits: Limits, options: Options, caps: Limits) -> PoolKey:
        """Return the pool key that a program with these limits and options needs on a JDK's release."""
        stack_bytes = get_main_stack_bytes(options)
        thread_stack_bytes = get_thread_stack_bytes(options)
        return cls(
            java=java,
            memory_bytes=limits.memory_bytes,
            tmp_bytes=limits.tmp_bytes,
            processes=limits.processes,
            preview=options.preview,
            stack_bytes=stack_bytes,
            stack_room=stack_room(limits, max(stack_bytes, thread_stack_bytes), caps),
            thread_stack_bytes=thread_stack_bytes,
            is_traced=options.trace is not None,
        )


@attrs.frozen
class PoolChange:
    """The next change of the waiting JVMs: one to start, and before that perhaps one to end."""

    start: PoolKey
    end: PoolKey | None = None


class Demand:
    """Counts the requests for each key, with exponential decay, and chooses the keys of the waiting JVMs.

    Each program lowers the counts of earlier ones, so that the last `4 + 2 * size` programs or so decide.
    Unit tests gain most from the warm-up, and their runs arrive in groups. So from the first run on, further
    JVMs wait with the usual key of unit tests, however many other programs follow.

    Args:
        size: how many JVMs wait beside those.
        default: the key for programs without special needs. One with this key always waits, unless only
            one waits at all.
    """

    def __init__(self, size: int, default: PoolKey) -> None:
        self._size = size
        self._default = default
        self._test_key: PoolKey | None = None
        self._decay = 1 - 1 / (4 + 2 * size)
        self._counts = {default: 1 / (1 - self._decay)}

    @property
    def default(self) -> PoolKey:
        """The key for programs that ask for nothing special."""
        return self._default

    @default.setter
    def default(self, key: PoolKey) -> None:
        count = self._counts.pop(self._default, 0.0)
        self._counts[key] = self._counts.get(key, 0.0) + count
        self._default = key

    def record_request(self, key: PoolKey) -> None:
        """Note that a program needs a JVM with this key."""
        counts = {other: count * self._decay for other, count in self._counts.items()}
        counts[key] = counts.get(key, 0.0) + 1
        self._counts = {other: count for other, count in counts.items() if count > _COUNT_MIN}
        rival_count = 0.0 if self._test_key is None else max(counts.get(self._test_key, 0.0), 1.0)
        if key.tested_with and counts[key] > REPLACEMENT_GAIN * rival_count:
            self._test_key = key

    def forget(self, is_unwanted: Callable[[PoolKey], bool]) -> None:
        """Forget the requests for some keys, because none of their JVMs starts now."""
        self._counts = {key: count for key, count in self._counts.items() if not is_unwanted(key)}
        if self._test_key is not None and is_unwanted(self._test_key):
            self._test_key = None

    def next_change(self, waiting: Counter[PoolKey]) -> PoolChange | None:
        """Return the next change, given how many JVMs with each key wait; None if none is needed."""
        for_tests = Counter({self._test_key: min(self._size, TEST_RESERVE_MAX)} if self._test_key else {})
        reserved = Counter({self._default: 1 if self._size > 1 else 0}) + for_tests
        has_room = self._size + for_tests.total() > waiting.total()
        end = min(waiting - reserved, key=lambda key: self._rate_usefulness(key, waiting[key]), default=None)
        if missing := reserved - waiting:
            return PoolChange(next(iter(missing)), None if has_room else end)
        regular = [key for key, count in self._counts.items() if count >= REGULAR_COUNT]
        start = max((self._default, *regular), key=lambda key: self._rate_usefulness(key, waiting[key] + 1))
        if has_room:
            return PoolChange(start)
        if end is None:
            return None
        gain = self._rate_usefulness(start, waiting[start] + 1)
        loss = self._rate_usefulness(end, waiting[end])
        return PoolChange(start, end) if gain > REPLACEMENT_GAIN * loss else None

    def _rate_usefulness(self, key: PoolKey, number: int) -> float:
        """Return how useful the JVM with a key is that waits as its `number`th."""
        count = self._counts.get(key, 0.0)
        return (max(count, 1.0) if key == self._default else count) / number
