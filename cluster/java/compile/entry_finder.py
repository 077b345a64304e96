"""Reads compiled programs: finds entry points, tests, and what chance decides.

The work runs in an inspector, or else in short reactor turns. The results are cached with the classes.
"""

from __future__ import annotations

from collections.abc import Generator, Iterable, Sequence
from functools import partial
from itertools import islice
from typing import TypeVar

from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IReactorTime
from twisted.internet.task import Cooperator

from cluster.java.compile.classfile import MalformedClass
from cluster.java.compile.entry_errors import NoEntry
from cluster.java.compile.entry_point import Entry, Search, choosing
from cluster.java.compile.inspector_pool import InspectorPool, Work
from cluster.java.compile.nondeterminism import detect_nondeterminism
from cluster.java.compile.pool_width import GrowthBudget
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
        inspectors: by default there are none.
    """

    def __init__(self, clock: IReactorTime, inspectors: InspectorPool | None = None) -> None:
        self._inspectors = inspectors or InspectorPool(clock, GrowthBudget())
        self._cooperator = Cooperator(scheduler=partial(clock.callLater, 0.0))

    async def choose(
        self, answer: CompilerResponse, search: Search, files: Sequence[str] = ("",)
    ) -> Entry | NoEntry:
        """Choose like `entry_point.choose`; at once if the result is cached or the classes are few.

        Sets `answer.varies`, too.
        """
        key = repr(search)
        if cached := answer.chosen.get(key):
            return cached
        classes = tuple(answer.classes.values())
        work = partial(choosing, classes, search, files, tuple(answer.beside.values()))
        chosen = await self.complete(answer, work)
        if len(answer.chosen) >= CACHED_MAX:
            answer.chosen.clear()
        answer.chosen[key] = chosen
        return chosen

    async def with_tests(self, answer: CompilerResponse, sources: Iterable[str]) -> TestClasses:
        """Find the classes with unit tests like `tests_finder.finding`; none where a class can't be read.

        Sets `answer.varies`, too.
        """
        work = partial(finding, tuple(answer.classes.values()), tuple(sources), tuple(answer.beside.values()))
        try:
            return await self.complete(answer, work)
        except MalformedClass:
            answer.varies = True
            return TestClasses()

    async def complete(self, answer: CompilerResponse, work: Work[T]) -> T:
        """Set `answer.varies`, and do `work` on its classes."""
        classes = (*answer.classes.values(), *answer.beside.values())
        if answer.varies is not None:
            return await self.read(work, classes)
        detect: Work[tuple[bool, T]] = partial(_detect_and_do, classes, work)
        answer.varies, result = await self.read(detect, classes)
        return result

    def read(self, work: Work[T], classes: Iterable[bytes]) -> Deferred[T]:
        """Do `work`, which reads these classes, in parallel if possible."""
        size = sum(map(len, classes))
        return self._inspectors.run(work, size, lambda own: Deferred.fromCoroutine(self.finish(own())))

    async def finish(self, work: Generator[None, None, T]) -> T:
        """Finish `work` on the reactor, in this turn if the steps are few."""
        results: list[T] = []

        def all_steps() -> Generator[None, None, None]:
            results.append((yield from work))

        steps = all_steps()
        for _ in islice(steps, AT_ONCE):
            pass
        if not results:
            await self._cooperator.coiterate(steps)
        return results[0]


def _detect_and_do(classes: Sequence[bytes], work: Work[T]) -> Generator[None, None, tuple[bool, T]]:
    varies = yield from detect_nondeterminism(classes)
    return varies, (yield from work())
