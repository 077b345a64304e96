"""Drives the load of benchmarks and drills: `drive` for a list of requests, `Clients` for a span of time.

Neither retries. A drill's client, whose retries are a part of its record, makes them itself.
"""

from __future__ import annotations

import contextlib
import threading
import time
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Generic, TypeVar

import attrs

from cluster.tools.reports import Percentiles

Item = TypeVar("Item")
Result = TypeVar("Result")
Log = Callable[[str], None]


@attrs.frozen
class Round(Generic[Result]):
    """The measurements of `drive`; `results` and their `durations` are in the order of the items."""

    results: list[Result]
    durations: list[float]
    seconds: float
    cpu_s: float

    @property
    def times(self) -> Percentiles:
        return Percentiles.of(self.durations)

    @property
    def per_s(self) -> float:
        return len(self.results) / self.seconds


def drive(
    perform: Callable[[Item], Result],
    items: Iterable[Item],
    clients: int = 1,
    *,
    pause_s: float = 0.0,
    cpu_s: Callable[[], float] = lambda: 0.0,
) -> Round[Result]:
    """Perform each item as soon as `items` yields it and a client is free. An exception ends the round.

    Args:
        pause_s: a client's pause before each item, which is no part of its duration.
        cpu_s: returns the CPU time that the measured processes have used until now.
    """

    def time_item(item: Item) -> tuple[Result, float]:
        if pause_s:
            time.sleep(pause_s)
        sent = time.perf_counter()
        return perform(item), time.perf_counter() - sent

    used_s = cpu_s()
    began = time.perf_counter()
    with ThreadPoolExecutor(clients) as threads:
        timed = list(threads.map(time_item, items))
    seconds = time.perf_counter() - began
    return Round([result for result, _ in timed], [took for _, took in timed], seconds, cpu_s() - used_s)


class Clients(Generic[Result]):
    """Threads that take turns until they are stopped. Their first turns are spread over one period.

    Attributes:
        turns: how many have begun.
        done: the results of those that have ended, in that order.
    """

    def __init__(self, count: int, take_turn: Callable[[int, int], Result], period_s: float = 0.0) -> None:
        """`take_turn` gets the client, from 0, and the turn among those of all clients, from 1."""
        self.turns = 0
        self.done: list[Result] = []
        self._take_turn = take_turn
        self._period_s = period_s
        self._error: Exception | None = None
        self._lock = threading.Lock()
        self._stopping = threading.Event()
        self._threads = [threading.Thread(target=self._repeat, args=(n,), daemon=True) for n in range(count)]

    def start(self) -> None:
        for thread in self._threads:
            thread.start()

    def stop(self, patience_s: float = threading.TIMEOUT_MAX) -> bool:
        """Wait for the turns that have begun; return whether all ended in time."""
        self._stopping.set()
        deadline = time.monotonic() + patience_s
        for thread in self._threads:
            thread.join(max(0.0, deadline - time.monotonic()))
        return not any(thread.is_alive() for thread in self._threads)

    @contextlib.contextmanager
    def running(self) -> Iterator[list[Result]]:
        """Take turns during the block, and yield `done`. Raises the exception of a turn afterwards."""
        self.start()
        try:
            yield self.done
        finally:
            self.stop()
        if self._error:
            raise self._error

    def _repeat(self, client: int) -> None:
        due = time.monotonic() + self._period_s * client / len(self._threads)
        while not self._stopping.wait(max(0.0, due - time.monotonic())):
            due = max(due + self._period_s, time.monotonic())
            with self._lock:
                self.turns += 1
                turn = self.turns
            try:
                self.done.append(self._take_turn(client, turn))
            except Exception as error:
                self._error = error
                raise  # for its traceback, as a drill goes on without this client
