"""Kinds of waiting JVMs, and the choice of how many of each kind wait."""

from __future__ import annotations

from collections.abc import Mapping

import attrs

from cluster.java.vm.flags import stack_of, stack_room
from cluster.limits import Limits
from cluster.wire.jobs import Options

REGULAR = 1.5
"""A kind is worth a waiting JVM once it was asked for so often: more than once among the last programs."""
GAIN = 2.0
"""A waiting JVM is ended for one of another kind only if that one is so many times as likely to be taken:
each such exchange costs the start of a JVM."""
_FORGOTTEN = 0.01


@attrs.frozen
class PoolKey:
    """Everything that is fixed at the start of a program's JVM; the rest comes with the program.

    Attributes:
        java: feature release of the JDK.
        memory_bytes, tmp_bytes, processes: see `Limits`.
        preview: preview features are allowed.
        stack_bytes: stack of the main thread.
        stack_room: see `cluster.java.vm.flags`.
        tested_with: names of the libraries that are open; empty if the JVM is not for unit tests.
    """

    java: int
    memory_bytes: int
    tmp_bytes: int
    processes: int
    preview: bool
    stack_bytes: int
    stack_room: int
    tested_with: tuple[str, ...] = ()

    @classmethod
    def of(cls, java: int, limits: Limits, options: Options, caps: Limits) -> PoolKey:
        """Return the kind of JVM that a program with these limits and options needs.

        Args:
            java: feature release of the JDK.
            limits: the program's.
            options: the program's.
            caps: the highest limits.
        """
        return cls(
            java,
            limits.memory_bytes,
            limits.tmp_bytes,
            limits.processes,
            options.preview,
            stack_of(options),
            stack_room(limits, stack_of(options), caps),
        )


@attrs.frozen
class Change:
    """The next change of the waiting JVMs: one to start, and before that perhaps one to end."""

    start: PoolKey
    end: PoolKey | None = None


class Demand:
    """Counts what programs ask for, and says of which kinds JVMs are to wait.

    Each program lowers the counts of earlier ones, so that the last `4 + 2 * size` programs or so decide.

    Args:
        size: how many JVMs wait.
        usual: the kind for programs that ask for nothing special. One of this kind always waits, unless only
            one waits at all.
    """

    def __init__(self, size: int, usual: PoolKey) -> None:
        self._size = size
        self._usual = usual
        self._kept = 1 - 1 / (4 + 2 * size)
        self._counts = {usual: 1 / (1 - self._kept)}

    @property
    def usual(self) -> PoolKey:
        """The kind for programs that ask for nothing special."""
        return self._usual

    @usual.setter
    def usual(self, kind: PoolKey) -> None:
        count = self._counts.pop(self._usual, 0.0)
        self._counts[kind] = self._counts.get(kind, 0.0) + count
        self._usual = kind

    def ask(self, kind: PoolKey) -> None:
        """Note that a program needs a JVM of this kind."""
        counts = {other: count * self._kept for other, count in self._counts.items()}
        counts[kind] = counts.get(kind, 0.0) + 1
        self._counts = {other: count for other, count in counts.items() if count > _FORGOTTEN}

    def forget(self, kind: PoolKey) -> None:
        """Forget what was asked of this kind: none of its JVMs starts now."""
        self._counts.pop(kind, None)

    def forget_jdk(self, java: int) -> None:
        """Forget what was asked of this JDK."""
        self._counts = {kind: count for kind, count in self._counts.items() if kind.java != java}

    def next_change(self, waiting: Mapping[PoolKey, int]) -> Change | None:
        """Return what to change, given how many JVMs of each kind wait; None if nothing is to be changed."""
        missing = self._size > sum(waiting.values())
        if self._size > 1 and not waiting.get(self._usual):
            return Change(self._usual, None if missing else self._least_useful(waiting))
        regular = [kind for kind, count in self._counts.items() if count >= REGULAR]
        start = max((self._usual, *regular), key=lambda kind: self._use(kind, waiting.get(kind, 0) + 1))
        if missing:
            return Change(start)
        end = self._least_useful(waiting)
        if end is None or self._use(start, waiting.get(start, 0) + 1) <= GAIN * self._use(end, waiting[end]):
            return None
        return Change(start, end)

    def _least_useful(self, waiting: Mapping[PoolKey, int]) -> PoolKey | None:
        """Return the kind whose last JVM is the least likely to be taken; the usual kind keeps one."""
        kept = 1 if self._size > 1 else 0
        spare = [kind for kind, count in waiting.items() if count > (kept if kind == self._usual else 0)]
        return min(spare, key=lambda kind: self._use(kind, waiting[kind]), default=None)

    def _use(self, kind: PoolKey, number: int) -> float:
        """Return how useful the JVM of a kind is that waits as its `number`th."""
        count = self._counts.get(kind, 0.0)
        return (max(count, 1.0) if kind == self._usual else count) / number
