"""Further JDKs are prepared while the worker serves; one that fails costs only the programs that need it."""

from __future__ import annotations

from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from twisted.internet.defer import Deferred, fail, succeed
from twisted.internet.task import Clock
from twisted.logger import capturedLogs, formatEvent

from cluster.config import JavaSettings
from cluster.errors import EnvironmentFault, HostExhausted
from cluster.java.jdk import find as jdk
from cluster.java.jdk.find import Jdk
from cluster.java.toolchains.registry import AGAIN_S, Toolchains
from cluster.wire.jobs import Options, Program, UnitTests
from cluster.wire.runtimes import feature_release
from tests.support.engine.jdks import make_jdk


class Fake:
    """A JDK whose tests end as the worker's `ends` say, and well once there are none left."""

    def __init__(self, worker: Worker, kit: Jdk, *, further: bool = True) -> None:
        self.worker = worker
        self.further = further
        self.version = kit.version
        self.release = self.default_key = feature_release(kit.version)
        self.sandbox = f"sandbox of {self.release}"
        self.stops = self.releases = 0
        worker.made.append(self)

    def open(self) -> Deferred[None]:
        return succeed(None)

    def test(self, _pool: object, _rule: object, *, stays: bool) -> Deferred[None]:
        self.stays = stays
        return self.check(_pool)

    def check(self, _pool: object) -> Deferred[None]:
        ends = self.worker.ends
        end = ends.pop(0) if ends else None
        if isinstance(end, Deferred):
            return end
        return fail(end) if end else succeed(None)

    def stop(self) -> Deferred[None]:
        self.stops += 1
        return succeed(None)

    def release_files(self) -> None:
        self.releases += 1


class Worker:
    """A worker whose own JDK is 17 and whose others are in directories named after their versions."""

    def __init__(self, *homes: str, default: int = 0, lazy: tuple[str, ...] = ()) -> None:
        self.clock = Clock()
        self.ends: list[Any] = []
        self.made: list[Fake] = []
        self.defaults: list[int] = []
        self.withdrawn: list[int] = []
        self.changes: list[tuple[str, ...]] = []
        pool: Any = SimpleNamespace(sandboxes={}, expect=self.defaults.append, withdraw=self.withdrawn.append)
        context: Any = SimpleNamespace(
            reactor=self.clock,
            java=JavaSettings(homes=homes, default=default, lazy_homes=lazy),
            cache=SimpleNamespace(own=None),
        )
        self.pool, self.context = pool, context
        self.own: Any = Fake(self, Jdk(Path("/own"), "17.0.15", ()), further=False)
        self.java = Toolchains(context, self.own, pool, lambda: self.changes.append(self.java.versions))

    def prepare(self, monkeypatch: pytest.MonkeyPatch) -> None:
        """Prepare the further JDKs."""
        monkeypatch.setattr(
            "cluster.java.toolchains.registry.in_thread", lambda _, work, *args: succeed(work(*args))
        )
        monkeypatch.setattr(jdk, "find_further", lambda home: Jdk(Path(home), Path(home).name, ()))
        monkeypatch.setattr(
            "cluster.java.toolchains.registry.Toolchain", lambda _, *of, **how: Fake(self, *of, **how)
        )
        self.java.prepare_in_background()


def test_each_jdk_is_offered_as_soon_as_it_works(monkeypatch: pytest.MonkeyPatch) -> None:
    worker, tested = Worker("21.0.5", "25"), Deferred[None]()
    worker.ends = [tested]
    worker.prepare(monkeypatch)
    assert (worker.java.versions, worker.java.choose(21)) == (("17.0.15",), None)
    tested.callback(None)
    assert worker.changes == [("17.0.15", "21.0.5"), ("17.0.15", "21.0.5", "25")]
    assert worker.java.choose(25) is worker.made[2]
    assert (worker.java.choose(17), worker.java.choose(0)) == (worker.own, worker.own)
    assert worker.java.choose(18) is None


def test_one_that_fails_is_reported_and_the_next_is_prepared(monkeypatch: pytest.MonkeyPatch) -> None:
    worker = Worker("21", "25")
    worker.ends = [EnvironmentFault("no shared libraries: apt install them")]
    with capturedLogs() as said:
        worker.prepare(monkeypatch)
    assert worker.java.versions == ("17.0.15", "25")
    assert (worker.made[1].stops, worker.made[1].releases, list(worker.pool.sandboxes)) == (1, 1, [25])
    assert [formatEvent(event) for event in said] == [
        "the JDK in 21 is not used: no shared libraries: apt install them"
    ]


def test_two_of_one_release_are_reported(monkeypatch: pytest.MonkeyPatch) -> None:
    worker = Worker("17.0.2", "21")
    with capturedLogs() as said:
        worker.prepare(monkeypatch)
    assert worker.java.versions == ("17.0.15", "21")
    (text,) = map(formatEvent, said)
    assert "it is 17.0.2, and this worker has 17.0.15 already" in text


def test_a_host_that_lacks_memory_is_tried_again(monkeypatch: pytest.MonkeyPatch) -> None:
    worker = Worker("21")
    worker.ends = [HostExhausted("no memory")]
    worker.prepare(monkeypatch)
    assert worker.java.versions == ("17.0.15",)
    worker.clock.advance(AGAIN_S)
    assert worker.java.versions == ("17.0.15", "21")


def test_programs_that_ask_for_none_get_the_clusters_default_once_it_works(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    worker, tested = Worker("21", "25", default=21), Deferred[None]()
    worker.ends = [tested]
    worker.prepare(monkeypatch)
    assert worker.java.choose(0) is worker.own
    tested.callback(None)
    assert worker.java.choose(0) is worker.made[1]
    assert worker.defaults == [21, 21]
    assert [made.stays for made in worker.made[1:]] == [True, False], "only its compiler is always there"


def test_one_that_stops_working_is_not_offered_until_it_works_again(monkeypatch: pytest.MonkeyPatch) -> None:
    worker = Worker("21")
    worker.prepare(monkeypatch)
    newer = worker.java.choose(21)
    assert newer is not None
    worker.ends = [EnvironmentFault("bin/java is missing")] * 2
    with capturedLogs() as said:
        worker.java.doubt(newer, compiles=True)
    assert (worker.java.choose(21), worker.withdrawn) == (None, [21])
    assert [formatEvent(event) for event in said] == ["JDK 21: bin/java is missing"]
    worker.clock.pump([AGAIN_S] * 3)
    assert worker.java.choose(21) is newer
    assert worker.changes[1:] == [("17.0.15",), ("17.0.15", "21")]


def test_a_program_whose_jvm_never_starts_does_not_take_its_jdk_from_others(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """The program's own limits may be the cause, so the JDK is offered while it is checked."""
    worker, checked = Worker("21"), Deferred[None]()
    worker.prepare(monkeypatch)
    newer = worker.java.choose(21)
    assert newer is not None
    worker.ends = [checked]
    worker.java.doubt(newer, compiles=True)
    worker.java.doubt(newer, compiles=True)
    assert worker.java.choose(21) is newer
    checked.callback(None)
    assert len(worker.changes) == 1


def test_what_was_made_for_a_jdk_goes_with_it(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    """A further compiler takes 150 MB."""
    worker = Worker("21")
    worker.context.cache.own = tmp_path
    kept = [tmp_path / f"java-{release}" / "image-0123456789abcdef.modules" for release in (21, 25)]
    for path in kept:
        path.parent.mkdir()
        path.touch()
    worker.prepare(monkeypatch)
    assert [path.exists() for path in kept] == [True, False]


def test_a_worker_that_stops_prepares_no_other(monkeypatch: pytest.MonkeyPatch) -> None:
    worker = Worker("21", "25")
    worker.ends = [HostExhausted("no memory")]
    worker.prepare(monkeypatch)
    Deferred.fromCoroutine(worker.java.stop())
    worker.clock.pump([AGAIN_S] * 3)
    assert (len(worker.made), worker.clock.getDelayedCalls()) == (2, [])


def lazy_worker(monkeypatch, tmp_path):
    worker = Worker(lazy=tuple(str(make_jdk(tmp_path / name, name)) for name in ("17.0.2", "25.0.1")))
    worker.prepare(monkeypatch)
    return worker


def asking_for(release):
    return SimpleNamespace(options=Options(java=release), judging=None)


def test_a_lazy_jdk_is_offered_at_once_and_prepared_once_for_all_who_wait(monkeypatch, tmp_path):
    worker, tested = lazy_worker(monkeypatch, tmp_path), Deferred()
    assert (worker.java.versions, worker.made) == (("17.0.15", "25.0.1"), [worker.own])
    assert [worker.java.find_lazy(asking_for(release)) for release in (0, 17, 21, 25)] == [0, 0, 0, 25]
    worker.ends = [tested]
    cancelled, waiting = worker.java.prepare_lazy(25), worker.java.prepare_lazy(25)
    cancelled.addErrback(lambda _: None).cancel()
    assert not waiting.called
    tested.callback(None)
    assert waiting.called
    assert (worker.java.find_lazy(asking_for(25)), worker.made[1:]) == (0, [worker.java.choose(25)])
    assert (worker.java.versions, worker.java.choose(0)) == (("17.0.15", "25.0.1"), worker.own)


def test_a_lazy_jdk_that_fails_is_withdrawn(monkeypatch, tmp_path):
    worker = lazy_worker(monkeypatch, tmp_path)
    worker.ends = [EnvironmentFault("broken")]
    with capturedLogs():
        assert worker.java.prepare_lazy(25).called
    assert (worker.changes, worker.java.find_lazy(asking_for(25))) == ([("17.0.15",)], 0)


def test_the_files_of_a_lazy_jdk_survive_a_restart(monkeypatch, tmp_path):
    worker = Worker(lazy=(str(make_jdk(tmp_path / "25", "25")),))
    worker.context.cache.own = tmp_path
    kept = tmp_path / "java-25" / "image-0123456789abcdef.modules"
    kept.parent.mkdir()
    kept.touch()
    worker.prepare(monkeypatch)
    assert kept.exists()


def test_only_unit_tests_on_the_own_jdk_wait_for_pending_archives(monkeypatch):
    worker = Worker("25")
    worker.prepare(monkeypatch)
    archives = worker.java.choose(0).junit_archives = SimpleNamespace(is_pending=True)

    def find(release, unit_tests):
        return worker.java.find_pending_archives(
            Program((), options=Options(java=release), unit_tests=unit_tests)
        )

    assert find(0, UnitTests(())) is archives
    assert find(17, UnitTests(())) is archives
    assert find(0, None) is None
    assert find(25, UnitTests(())) is None
    archives.is_pending = False
    assert find(0, UnitTests(())) is None
