"""The compiler of a JDK that few ask for runs only while it is used."""

from __future__ import annotations

from typing import Any

from twisted.internet.defer import Deferred, succeed
from twisted.internet.task import Clock

from cluster.java.compile.compiler_process import NoResponse
from cluster.java.compile.lazy_compiler import REST_AFTER_S, LazyCompiler
from cluster.java.snapshot import NOTHING
from cluster.wire.jobs import DEFAULT_OPTIONS


class Fake:
    """A compiler that answers when the test says so."""

    def __init__(self) -> None:
        self.on_hopeless: Any = None
        self.on_trouble: Any = None
        self.starts = self.stops = 0
        self.work: list[Deferred[Any]] = []

    def start(self) -> None:
        self.starts += 1

    def compile(self, *_: object) -> Deferred[Any]:
        self.work.append(Deferred())
        return self.work[-1]

    def stop(self) -> Deferred[None]:
        self.stops += 1
        return succeed(None)

    def snapshot(self) -> Any:
        return NOTHING


class Scene:
    """A resting compiler, and the compilers that it made."""

    def __init__(self) -> None:
        self.clock = Clock()
        self.made: list[Fake] = []
        self.answers: list[Any] = []
        self.resting = LazyCompiler(self.clock, self.make)

    def make(self) -> Any:
        self.made.append(Fake())
        return self.made[-1]

    def compile(self) -> Deferred[Any]:
        work = self.resting.compile((), DEFAULT_OPTIONS, 1.0, 1.0)
        work.addBoth(self.answers.append)
        return work


def test_it_starts_with_the_first_request_and_stops_after_an_hour_without_one() -> None:
    scene = Scene()
    assert scene.made == []
    scene.compile()
    scene.clock.advance(2 * REST_AFTER_S)
    scene.made[0].work[0].callback("done")
    scene.clock.advance(REST_AFTER_S / 2)
    scene.compile()
    scene.made[0].work[1].callback("done")
    scene.clock.advance(REST_AFTER_S - 1)
    assert (len(scene.made), scene.made[0].starts, scene.made[0].stops) == (1, 1, 0)
    scene.clock.advance(1)
    assert scene.made[0].stops == 1
    scene.compile()
    assert len(scene.made) == 2


def test_requests_are_handed_back_when_no_compiler_can_be_started() -> None:
    """Another worker may have one; a later request tries again."""
    for how in ("on_hopeless", "on_trouble"):
        scene = Scene()
        scene.compile()
        scene.compile()
        getattr(scene.made[0], how)(*["no memory"] * (how == "on_trouble"))
        assert scene.answers == [NoResponse.UNAVAILABLE] * 2
        assert scene.made[0].stops == 1
        scene.compile()
        assert len(scene.made) == 2


def test_a_caller_may_leave() -> None:
    scene = Scene()
    scene.compile().cancel()
    assert scene.answers[0].type.__name__ == "CancelledError"
    assert scene.made[0].stops == 0


def test_waking_starts_one_compiler_and_lasts_until_its_first_response():
    scene = Scene()
    assert [scene.resting.wake((), DEFAULT_OPTIONS, 1.0, 1.0) for _ in range(2)] == [True, True]
    (compiler,) = scene.made
    compiler.work[0].callback("done")
    assert not scene.resting.wake((), DEFAULT_OPTIONS, 1.0, 1.0)
    scene.clock.advance(REST_AFTER_S)
    assert scene.resting.wake((), DEFAULT_OPTIONS, 1.0, 1.0)


def test_a_compiler_that_does_not_start_is_not_woken_again():
    scene = Scene()
    scene.resting.wake((), DEFAULT_OPTIONS, 1.0, 1.0)
    scene.made[0].on_hopeless()
    assert not scene.resting.wake((), DEFAULT_OPTIONS, 1.0, 1.0)
    assert len(scene.made) == 1
