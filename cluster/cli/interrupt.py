"""Ctrl-C while a command waits for the network.

Windows does not interrupt a call that waits for the network, and Python notices Ctrl-C after such a call.
There a thread makes the call, and the main thread polls for Ctrl-C meanwhile.
"""

from __future__ import annotations

import queue
from collections.abc import Callable, Iterable, Iterator
from threading import Thread
from typing import TypeVar

from cluster.cli.systems import system

T = TypeVar("T")

POLL_S = 0.1
"""How soon Ctrl-C is noticed on Windows."""

_PREFETCH = 100
"""Items that the thread may read ahead."""


def interruptible(items: Iterable[T]) -> Iterator[T]:
    """Yield the items; Ctrl-C raises KeyboardInterrupt while the next one is awaited.

    After Ctrl-C on Windows a thread lasts until the process ends, which closes its connection.
    """
    if system() != "win32":
        yield from items
        return
    arrived: queue.Queue[T | Exception] = queue.Queue(_PREFETCH)
    Thread(target=_produce, args=(items, arrived), daemon=True).start()
    while True:
        try:
            item = arrived.get(timeout=POLL_S)
        except queue.Empty:
            continue
        if isinstance(item, StopIteration):
            return
        if isinstance(item, Exception):
            raise item
        yield item


def awaited(call: Callable[[], T]) -> T:
    """Return what a call returns; Ctrl-C raises KeyboardInterrupt meanwhile, as in `interruptible`."""
    return next(interruptible(call() for _once in range(1)))


def _produce(items: Iterable[T], arrived: queue.Queue[T | Exception]) -> None:
    """Queue the items, and then the error that ended them, or else StopIteration."""
    try:
        for item in items:
            arrived.put(item)
        arrived.put(StopIteration())
    except Exception as error:
        arrived.put(error)
