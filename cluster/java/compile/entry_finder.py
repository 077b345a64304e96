"""Reads compiled programs in short reactor turns: finds entry points, tests, and what chance decides.

The results are cached with the classes.
"""

from __future__ import annotations

from collections.abc import Generator, Iterable, Sequence
from functools import partial
from itertools import islice
from typing import Any, TypeVar

from twisted.internet.defer import Deferred, inlineCallbacks
from twisted.internet.interfaces import IReactorTime
from twisted.internet.task import Cooperator

from cluster.java.compile.classfile import MalformedClass
from cluster.java.compile.entry_point import Entry, NoEntry, choosing
from cluster.java.compile.nondeterminism import detect_nondeterminism
from cluster.java.compile.tests_finder import TestClasses, finding
from cluster.java.vm.protocol import CompilerResponse

AT_ONCE = 16
"""Steps that are taken in the first reactor turn; a program of many classes needs more turns."""
CACHED_MAX = 8
"""Entry points cached for one compilation, for callers that name different classes of it."""

T = TypeVar("T")


class EntryFinder:
    """Finds the entry points of programs without blocking the reactor.

    Args:
        clock: a reactor's timers.
    """

    def __init__(self, clock: IReactorTime) -> None:
        self._cooperator = Cooperator(scheduler=partial(clock.callLater, 0.0))

    @inlineCallbacks
    def choose(
        self, answer: CompilerResponse, wanted: str, files: Sequence[str] = ("",), expected: str = ""
    ) -> Generator[Deferred[Any], Any, Entry | NoEntry]:
        """Choose like `entry_point.choose`; at once if the result is cached or the classes are few.

        Sets `answer.varies`, too.
        """
        key = repr((wanted, expected))
        if cached := answer.chosen.get(key):
            return cached
        steps = choosing(answer.classes.values(), wanted, files, answer.beside.values(), expected)
        chosen: Entry | NoEntry = yield self.complete(answer, steps)
        if len(answer.chosen) >= CACHED_MAX:
            answer.chosen.clear()
        answer.chosen[key] = chosen
        return chosen

    @inlineCallbacks
    def with_tests(
        self, answer: CompilerResponse, sources: Iterable[str]
    ) -> Generator[Deferred[Any], Any, TestClasses]:
        """Find the classes with unit tests like `tests_finder.finding`; none where a class can't be read.

        Sets `answer.varies`, too.
        """
        steps = finding(answer.classes.values(), sources, answer.beside.values())
        try:
            found: TestClasses = yield self.complete(answer, steps)
        except MalformedClass:
            return TestClasses()
        return found

    def complete(self, answer: CompilerResponse, work: Generator[None, None, T]) -> Deferred[T]:
        """Set `answer.varies` and finish `work`."""

        def all_steps() -> Generator[None, None, T]:
            if answer.varies is None:
                answer.varies = yield from detect_nondeterminism(
                    (*answer.classes.values(), *answer.beside.values())
                )
            return (yield from work)

        return self.finish(all_steps())

    @inlineCallbacks
    def finish(self, work: Generator[None, None, T]) -> Generator[Deferred[Any], Any, T]:
        """Finish `work`, in this reactor turn if the steps are few."""
        results: list[T] = []

        def all_steps() -> Generator[None, None, None]:
            results.append((yield from work))

        steps = all_steps()
        for _ in islice(steps, AT_ONCE):
            pass
        if not results:
            yield self._cooperator.coiterate(steps)
        return results[0]
