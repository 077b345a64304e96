"""Steps, and the one loop that performs them.

Grading and uploads are generators that yield steps and do no I/O. So the blocking client, the Twisted client
and a gateway share them, and differ only in how they perform a single step.
"""

from __future__ import annotations

from collections.abc import Callable, Generator, Iterator
from contextlib import contextmanager
from typing import Any, Generic, Literal, Self, TypeVar

import msgspec

from cluster.errors import ClusterError

S = TypeVar("S")
T = TypeVar("T")


class Send(msgspec.Struct, Generic[T], frozen=True):
    """A step: send a request to the gateway. Its result is the decoded response.

    Attributes:
        search: `reachable` asks the other gateways after a 404.
        is_first: no gateway has responded yet, so the address may be wrong. Otherwise a gateway that is down
            is probably restarting, and the request is retried for much longer.
    """

    method: str
    path: str
    response_type: type[T]
    body: bytes = b""
    content_type: str = "application/json"
    search: Literal["one", "reachable"] = "one"
    is_first: bool = False


class Pause(msgspec.Struct, frozen=True):
    """A step: wait."""

    seconds: float


class Work(msgspec.Struct, frozen=True):
    """A step: call a function that reads files or computes for long."""

    call: Callable[[], Any]


class Interact(msgspec.Struct, frozen=True):
    """A step: call a blocking function.

    The function gets another, which takes the JSON of a request and returns its open `Dialogue`.
    """

    call: Callable[[Callable[[bytes], Any]], Any]


class StepLoop(Generic[S, T]):
    """Iterates over the steps of a generator, and passes it the result or the error of each.

        for step in (loop := StepLoop(steps)):
            with loop.catch_error():
                loop.result = perform(step)

    Attributes:
        result: of the current step; None unless it is set.
        value: what the generator returned, once the loop has ended.
    """

    value: T

    def __init__(self, steps: Generator[S, Any, T]) -> None:
        self._steps = steps
        self._error: ClusterError | None = None
        self.result: Any = None

    def __iter__(self) -> Self:
        """Continue with the next step, also after an earlier loop was left."""
        return self

    def __next__(self) -> S:
        """Complete the current step, and return the next."""
        result = self.result
        error = self._error
        self.result = self._error = None
        try:
            return self._steps.send(result) if error is None else self._steps.throw(error)
        except StopIteration as end:
            self.value = end.value
            raise

    @contextmanager
    def catch_error(self) -> Iterator[None]:
        """Raise the step's `ClusterError` in the generator, which may handle it."""
        try:
            yield
        except ClusterError as error:
            self._error = error
