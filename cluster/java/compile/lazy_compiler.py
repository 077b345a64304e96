"""A compiler that is started when a program needs it, and stopped when none did for a while.

A compiler and its spare take 150 MB. A worker with several JDKs has that much for each, though most programs
use the same one.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence

from twisted.internet.defer import CancelledError, Deferred, succeed
from twisted.internet.interfaces import IReactorTime
from twisted.python.failure import Failure

from cluster.java.compile.compiler import Compiler, CompilerSnapshot
from cluster.java.compile.compiler_process import Compiled, NoResponse
from cluster.java.snapshot import NOTHING, total
from cluster.timer import Timer
from cluster.wire.jobs import Options, Source

REST_AFTER_S = 3600.0
"""Seconds without a compilation after which the compiler is stopped."""


class LazyCompiler:
    """Passes requests on to a compiler that runs only while it is used.

    Args:
        clock: a reactor's timers.
        make: returns a new compiler, not yet started.
    """

    def __init__(self, clock: IReactorTime, make: Callable[[], Compiler]) -> None:
        self._clock = clock
        self._make = make
        self._compiler: Compiler | None = None
        self._working: set[Deferred[Compiled]] = set()
        self._given_up: set[Deferred[Compiled]] = set()
        self._timer = Timer(clock)
        self._ending: Deferred[None] = succeed(None)
        self._before = NOTHING
        self._is_waking = False
        self._has_failed = False

    def wake(self, sources: Sequence[Source], options: Options, limit_s: float, remaining_s: float) -> bool:
        """Start a resting compiler with these sources; return whether it has not compiled them yet.

        After a failed start, the next request starts it instead, and so learns of the failure.
        """
        if self._compiler is None and not self._has_failed and not self._is_waking:
            self._is_waking = True
            self.compile(sources, options, limit_s, remaining_s).addBoth(self._finish_waking)
        return self._is_waking

    def _finish_waking(self, _result: object) -> None:
        self._is_waking = False

    def compile(
        self,
        sources: Sequence[Source],
        options: Options,
        limit_s: float,
        remaining_s: float,
        tenant: str = "",
    ) -> Deferred[Compiled]:
        """Compile like `Compiler.compile`; a compiler that must be started first takes some seconds."""
        self._timer.cancel()
        compiler = self._compiler or self._start()
        if self._compiler is None:
            return succeed(NoResponse.UNAVAILABLE)
        work = compiler.compile(sources, options, limit_s, remaining_s, tenant)
        self._working.add(work)
        work.addBoth(self._settled, work)
        return work

    def _start(self) -> Compiler:
        self._has_failed = False
        compiler = self._compiler = self._make()
        compiler.on_hopeless = self._give_up
        compiler.on_trouble = lambda why: self._give_up() if why else None
        compiler.start()
        return compiler

    def _settled(self, result: Compiled | Failure, work: Deferred[Compiled]) -> Compiled | Failure:
        self._working.discard(work)
        if not self._working and self._compiler is not None:
            self._timer.set(REST_AFTER_S, self.rest)
        if work in self._given_up and isinstance(result, Failure) and result.check(CancelledError):
            return NoResponse.UNAVAILABLE
        return result

    def _give_up(self) -> None:
        """Fail all requests with `UNAVAILABLE`, so that other workers take them: no compiler starts now."""
        self._has_failed = True
        self._given_up = set(self._working)
        for work in self._given_up:
            work.cancel()
        self._given_up = set()
        self.rest()

    def rest(self) -> Deferred[None]:
        """Stop the compiler until the next request; fires when none of its processes is left."""
        self._timer.cancel()
        compiler = self._compiler
        self._compiler = None
        if compiler is not None:
            self._ending = compiler.stop()
            self._before = total((self._before, compiler.snapshot()))
        return self._ending

    def snapshot(self) -> CompilerSnapshot:
        """Figures of the compiler and of those before it."""
        return total((self._before, self._compiler.snapshot())) if self._compiler else self._before
