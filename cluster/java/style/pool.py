"""The idle Checkstyle JVMs of a worker. A JVM that checks a submission has the slot of that job."""

from __future__ import annotations

from collections import deque

from twisted.internet.interfaces import IReactorTime

from cluster.java.style.process import StyleProcess
from cluster.timer import Timer

IDLE_S = 120.0
"""Time without a job after which a JVM is ended."""
IDLE_MIN = 2
SLOTS_PER_IDLE = 4
"""A worker keeps `IDLE_MIN` idle JVMs, or one for so many slots if that is more."""
EXCLUDED_MAX = 256


class StylePool:
    """Keeps the JVMs that were used last.

    Attributes:
        starts: JVMs started so far.
        excluded: the latest keys whose jobs always need a JVM of their own.
    """

    def __init__(self, clock: IReactorTime, slots: int) -> None:
        self._clock = clock
        self._capacity = max(IDLE_MIN, slots // SLOTS_PER_IDLE)
        self._idle: dict[StyleProcess, tuple[bytes, Timer]] = {}
        self.starts = 0
        self.excluded: deque[bytes] = deque(maxlen=EXCLUDED_MAX)

    @property
    def idle_count(self) -> int:
        """The number of JVMs that wait for a submission."""
        return len(self._idle)

    def register(self, key: bytes, process: StyleProcess) -> None:
        """Follow a new JVM until it ends."""
        self.starts += 1
        process.ended.addCallback(self._handle_end, key, process)

    def take(self, key: bytes) -> StyleProcess | None:
        """Return the idle JVM with this key that was used last, so that a surplus one expires."""
        for process, (idle_key, _timer) in reversed(self._idle.items()):
            if idle_key == key and process.is_reusable:
                self._remove(process)
                return process
        return None

    def release(self, key: bytes, process: StyleProcess) -> None:
        """Keep a JVM after its check, in place of the one that has been idle longest; or end it."""
        if not process.is_reusable:
            process.kill()
            return
        timer = Timer(self._clock)
        timer.set(IDLE_S, self._evict, process)
        self._idle[process] = key, timer
        if len(self._idle) > self._capacity:
            self._evict(next(iter(self._idle)))

    def _evict(self, process: StyleProcess) -> None:
        self._remove(process)
        process.kill()

    def _remove(self, process: StyleProcess) -> None:
        if process in self._idle:
            _key, timer = self._idle.pop(process)
            timer.cancel()

    def _handle_end(self, has_extension: bool, key: bytes, process: StyleProcess) -> None:
        self._remove(process)
        if has_extension:
            self.excluded.append(key)
