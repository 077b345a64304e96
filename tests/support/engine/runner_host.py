"""A `JavaRunner` on a fake host."""

from __future__ import annotations

from collections.abc import Callable, Generator, Mapping
from pathlib import Path
from types import SimpleNamespace
from typing import Any

from twisted.internet.defer import succeed
from twisted.internet.error import ProcessTerminated
from twisted.internet.task import Clock
from twisted.python.failure import Failure

from cluster.config import JavaSettings, SandboxSettings
from cluster.java.compile.cache import CompilationCache
from cluster.java.compile.entry_point import Entry
from cluster.java.runner import JavaRunner
from cluster.java.snapshot import NOTHING
from cluster.java.vm.protocol import SUCCEEDED, CompilerResponse
from cluster.limits import Limits
from cluster.wire.jobs import Job, JobResult, Program, Source
from tests.support.engine.pool_scene import Scene


class Host(Clock):
    """A reactor that can refuse to start threads; work in a thread is done at once."""

    def __init__(self) -> None:
        super().__init__()
        self.threads = True

    def getThreadPool(self) -> Host:
        return self

    def callInThreadWithCallback(
        self, told: Callable[[bool, Any], None], work: Callable[..., Any], *args: Any, **options: Any
    ) -> None:
        if not self.threads:
            raise RuntimeError("can't start new thread")
        try:
            result = work(*args, **options)
        except Exception:  # a thread pool reports every exception
            told(False, Failure())
        else:
            told(True, result)

    def callFromThread(self, work: Callable[..., Any], *args: Any) -> None:
        work(*args)


class Compiled:
    """A fake compiler that answers at once."""

    def __init__(self, classes: Mapping[str, bytes] | None = None) -> None:
        self.answer = CompilerResponse(1, SUCCEEDED, "", (), "", classes or {"A": b""})

    def compile(self, *_: object) -> Any:
        return succeed(self.answer)


class Jdks:
    """The JDKs of a worker, by what a job asks for."""

    def __init__(self, found: Mapping[int, Any]) -> None:
        self.choose = found.get
        self.doubted: list[tuple[Any, bool]] = []
        self.all = tuple(found.values())

    def find_lazy(self, _program: Any) -> int:
        return 0

    def find_pending_archives(self, _program: Any) -> None:
        return None

    def start_compilers(self, _program: Any) -> int:
        return 0

    def doubt(self, toolchain: Any, *, compiles: bool) -> None:
        self.doubted.append((toolchain, compiles))


def started(scene: Scene, directory: Path, compiled: Compiled) -> JavaRunner:
    """A runner of two slots with this pool and this compiler."""
    java = JavaRunner(
        scene.clock, JavaSettings(), SandboxSettings(), directory, 2, Limits(), on_capacity=lambda _: None
    )
    own = SimpleNamespace(release=17, version="17.0.1", archived=True, snapshot=lambda: NOTHING)
    own.analyzer = SimpleNamespace(process_count=0, starts=0)
    own.classes = CompilationCache(scene.clock, compiled)
    generation = java._generations.current
    generation.pool = scene.pool
    generation.own = own
    generation.toolchains = Jdks({0: own})
    java._generations._live.append(generation)
    return java


def entry_of_a(*_: object) -> Generator[None, None, Entry]:
    """Choose the same entry point, whatever was compiled."""
    yield
    return Entry("A", "run")


class Performing:
    """A full pool, a runner whose compiler answers at once, and the outcome of its one job."""

    def __init__(self, directory: Path) -> None:
        self.scene = Scene()
        self.scene.full()
        self.compiled = Compiled()
        self.java = started(self.scene, directory, self.compiled)
        self.outcomes: list[JobResult | None] = []

    def run(self, remaining_s: float = 60.0, **program: Any) -> None:
        """Start the job."""
        job = Job("0" * 32, 1, Program((Source("", "class A {}"),), **program))
        self.java.run(job, remaining_s).addCallback(self.outcomes.append)

    def taken(self) -> int:
        """Return which of the waiting JVMs was given the program."""
        return next(which for which in range(2) if self.scene.orders(which))

    def end(self, which: int, **how: int) -> None:
        """End a JVM's process, with an exit code or by a signal."""
        self.scene.started[which].processEnded(Failure(ProcessTerminated(**how)))

    @property
    def outcome(self) -> JobResult:
        """Return the outcome; there must be exactly one."""
        (outcome,) = self.outcomes
        assert outcome is not None
        return outcome
