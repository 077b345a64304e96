"""Steps of a worker's start: what is being prepared, and how far it is, reported by the code that does it.

Much of this work is done in a thread, by functions that are called from several places and through several
layers. A context variable brings them the receiver of their reports, so that none of these layers passes it
on; without a receiver nothing is reported.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from typing import TYPE_CHECKING, Any, ParamSpec, TypeVar

from cluster.errors import HostExhausted

if TYPE_CHECKING:
    from twisted.internet.defer import Deferred

P = ParamSpec("P")
T = TypeVar("T")

Receive = Callable[[str, str], None]
"""Called with the step, such as `warming the compiler`, and how far it is, such as `3 of 72` or nothing."""


class _Current:
    """The step that is being done, and the number of its part."""

    def __init__(self, receive: Receive, name: str) -> None:
        self.receive = receive
        self.name = name
        self.part = 0

    def report(self) -> None:
        self.receive(self.name, f"part {self.part}" if self.part else "")


_current: ContextVar[_Current | None] = ContextVar("current", default=None)


def reporting(receive: Receive, name: str, work: Callable[P, T], *args: P.args, **options: P.kwargs) -> T:
    """Call `work` as the step `name`; `receive` gets this step, and those that `work` consists of."""
    token = _current.set(_Current(receive, name))
    try:
        receive(name, "")
        return work(*args, **options)
    finally:
        _current.reset(token)


@contextmanager
def step(name: str) -> Iterator[None]:
    """Report a step that takes a while; the step around it goes on afterwards."""
    outer = _current.get()
    if outer is None:
        yield
        return
    inner = _Current(outer.receive, name)
    token = _current.set(inner)
    try:
        inner.report()
        yield
    finally:
        _current.reset(token)
        outer.report()


def next_part() -> None:
    """Report that the next part of the current step begins; each part has a time limit of its own."""
    current = _current.get()
    if current is not None:
        current.part += 1
        current.report()


def in_thread(reactor: Any, work: Callable[..., T], *args: object) -> Deferred[T]:
    """Call `work` in a thread; the Deferred fires with its result.

    Never raises. The thread is requested immediately; if the host refuses it, the Deferred fails with the
    RuntimeError that says so.
    """
    # Commands such as `up` use `step` alone. Twisted would double the time that they take to start.
    from twisted.internet.defer import maybeDeferred
    from twisted.internet.threads import deferToThreadPool

    return maybeDeferred(deferToThreadPool, reactor, reactor.getThreadPool(), work, *args)


def do_in_thread(
    reactor: Any,
    receive: Receive,
    is_stopping: Callable[[], bool],
    name: str,
    work: Callable[..., T],
    *args: object,
) -> Deferred[T]:
    """Call `work` in a thread as the step `name`; `receive` is called in the reactor's own thread.

    A process can't end before its threads do. So the work fails at its next step once the node stops.
    """

    def report(step_name: str, how_far: str) -> None:
        if is_stopping():
            raise HostExhausted("the node stops")
        reactor.callFromThread(receive, step_name, how_far)

    return in_thread(reactor, reporting, report, name, work, *args)
