"""Equal sources are compiled once, whether they are requested at the same time or later."""

from __future__ import annotations

from collections.abc import Sequence

import pytest

from twisted.internet.defer import CancelledError, Deferred
from twisted.internet.task import Clock

from cluster.java.compile.cache import CompilationCache, key_of
from cluster.java.compile.compiler_process import NoResponse
from cluster.java.vm.protocol import CRASHED, FAILED, SUCCEEDED, CompilerOptions, CompilerResponse
from cluster.wire.jobs import DEFAULT_OPTIONS, DataFile, Options, Source, Support

ONE = (Source("A.java", "class A {}"),)
OTHER = (Source("B.java", "class B {}"),)


class FakeCompiler:
    """Records the requests; the test gives the answers."""

    def __init__(self) -> None:
        self.asked: list[tuple[Sequence[Source], float, float]] = []
        self.tenants: list[str] = []
        self.work: list[Deferred[CompilerResponse | str]] = []

    def compile(
        self, sources: Sequence[Source], options: Options, limit_s: float, remaining_s: float, tenant: str
    ) -> Deferred[CompilerResponse | str]:
        self.tenants.append(tenant)
        self.asked.append((sources, limit_s, remaining_s))
        self.work.append(Deferred())
        return self.work[-1]


class Scene:
    """A cache in front of a fake compiler."""

    def __init__(self, cache_bytes: int = 1 << 20) -> None:
        self.clock = Clock()
        self.compiler = FakeCompiler()
        self.classes = CompilationCache(self.clock, self.compiler, cache_bytes)

    def ask(
        self,
        sources: Sequence[Source] = ONE,
        limit_s: float = 10,
        remaining_s: float = 60,
        options: Options = DEFAULT_OPTIONS,
        scope: str = "ann",
    ) -> list[object]:
        """Request a compilation; return the list to which its result will be added."""
        results: list[object] = []
        self.last = self.classes.compile(sources, options, limit_s, remaining_s, scope)
        self.last.addBoth(results.append)
        return results


def answer(status: int = SUCCEEDED, size: int = 10) -> CompilerResponse:
    return CompilerResponse(1, status, "", (), "", {"A": bytes(size)})


def test_a_compilation_waits_in_the_turn_of_its_scope() -> None:
    scene = Scene()
    scene.ask(scope="ann")
    scene.ask(scope="bob")
    assert scene.compiler.tenants == ["ann", "bob"]


def test_simultaneous_equals_are_compiled_once() -> None:
    """C14 in `tests/hostile`."""
    scene = Scene()
    results = [scene.ask() for _ in range(50)]
    assert len(scene.compiler.asked) == 1
    scene.compiler.work[0].callback(answer())
    assert all(result == [answer()] for result in results)
    assert scene.classes.joined == 49


@pytest.mark.parametrize(("status", "compilations"), [(SUCCEEDED, 1), (FAILED, 1), (CRASHED, 2)])
def test_what_was_compiled_is_kept_and_a_crash_is_not(status: int, compilations: int) -> None:
    scene = Scene()
    scene.ask()
    scene.compiler.work[0].callback(answer(status))
    scene.ask()
    assert len(scene.compiler.asked) == compilations


def test_c5_another_scope_neither_joins_a_compilation_nor_hits_the_cache() -> None:
    scene = Scene()
    scene.ask(scope="ann")
    scene.ask(scope="bob")
    scene.compiler.work[0].callback(answer())
    assert scene.ask(scope="eve") == []
    assert scene.ask(scope="ann") == [answer()]
    assert len(scene.compiler.asked) == 3


def test_names_and_texts_both_count() -> None:
    assert key_of(ONE) != key_of((Source("C.java", "class A {}"),))
    assert key_of((Source("ab", "c"),)) != key_of((Source("a", "bc"),))
    assert key_of((*ONE, *OTHER)) != key_of((*OTHER, *ONE))


def test_the_key_tells_all_options_of_the_compiler_apart() -> None:
    every = [
        DEFAULT_OPTIONS,
        Options(java=21),
        Options(libraries=("junit5",)),
        Options(release=8),
        Options(preview=True),
        Options(lint=("junit5",)),
        Options(parameters=True),
        CompilerOptions(own=1),
        CompilerOptions(support=Support(ONE)),
        CompilerOptions(support=Support(OTHER)),
        CompilerOptions(support=Support(binaries=(DataFile("x.jar", b"1"),))),
        CompilerOptions(support=Support(binaries=(DataFile("x.jar", b"2"),))),
    ]
    assert len({key_of(ONE, options) for options in every}) == len(every)
    assert key_of(ONE, Options(assertions=True, stack_bytes=1 << 20)) == key_of(ONE), "they are the JVM's"


def test_what_is_kept_is_bounded_and_the_oldest_goes() -> None:
    scene = Scene(cache_bytes=10_000)
    for number in range(9):
        scene.ask((Source("", f"{number}"),))
        scene.compiler.work[-1].callback(answer(size=1000))
    asked = len(scene.compiler.asked)
    scene.ask((Source("", "8"),))
    assert len(scene.compiler.asked) == asked
    scene.ask((Source("", "0"),))
    assert len(scene.compiler.asked) == asked + 1


def test_larger_than_a_quarter_is_not_kept() -> None:
    scene = Scene(cache_bytes=10_000)
    scene.ask()
    scene.compiler.work[0].callback(answer(size=5000))
    scene.ask()
    assert len(scene.compiler.asked) == 2


def test_one_that_leaves_ends_nothing_for_the_others_and_the_last_ends_it() -> None:
    """A client that leaves cancels its own job (W9), not a compilation that others wait for."""
    scene = Scene()
    first = scene.ask()
    leaving = scene.last
    second = scene.ask()
    leaving.cancel()
    assert isinstance(getattr(first[0], "value", None), CancelledError)
    under_way = [work.called for work in scene.compiler.work]
    scene.last.cancel()
    assert (under_way, [work.called for work in scene.compiler.work]) == ([False], [True])
    assert second
    scene.ask()
    assert len(scene.compiler.asked) == 2


def test_the_first_ones_limit_is_not_the_others() -> None:
    scene = Scene()
    first = scene.ask(limit_s=0.1)
    second = scene.ask(limit_s=10)
    scene.compiler.work[0].callback(NoResponse.TIME_LIMIT)
    assert first == [NoResponse.TIME_LIMIT]
    assert second == []
    assert scene.compiler.asked[1][1] == 10
    scene.compiler.work[1].callback(answer())
    assert second == [answer()]


def test_one_that_joined_expires_by_its_own_deadline() -> None:
    scene = Scene()
    first = scene.ask(remaining_s=60)
    second = scene.ask(remaining_s=1)
    scene.clock.advance(1)
    assert (first, second) == ([], [NoResponse.EXPIRED])
    scene.compiler.work[0].callback(answer())
    assert first == [answer()]
    assert scene.clock.getDelayedCalls() == []


@pytest.mark.parametrize("why", [NoResponse.TIME_LIMIT, NoResponse.EXPIRED])
def test_the_limits_of_one_that_left_are_nobodys(why: str) -> None:
    """Requests that joined the compilation are compiled anew, with their own limits."""
    scene = Scene()
    scene.ask(limit_s=0.5, remaining_s=1)
    leaving = scene.last
    others = [scene.ask(limit_s=10), scene.ask(limit_s=10)]
    leaving.cancel()
    scene.compiler.work[0].callback(why)
    assert others == [[], []]
    assert [limit for _, limit, _ in scene.compiler.asked] == [0.5, 10]
    scene.compiler.work[1].callback(answer())
    assert others == [[answer()], [answer()]]


def test_what_was_asked_for_last_stays_longest() -> None:
    scene = Scene(cache_bytes=8000)
    third, fourth = (Source("C.java", "class C {}"),), (Source("D.java", "class D {}"),)

    def compiled(*programs: Sequence[Source]) -> None:
        for sources in programs:
            scene.ask(sources)
            scene.compiler.work[-1].callback(answer(size=1400))

    compiled(ONE, OTHER, third, (Source("E.java", "class E {}"),))
    scene.ask(ONE)
    assert scene.classes.hits == 1
    compiled(fourth)
    before = len(scene.compiler.asked)
    scene.ask(ONE)
    assert len(scene.compiler.asked) == before
    scene.ask(OTHER)
    assert len(scene.compiler.asked) == before + 1
