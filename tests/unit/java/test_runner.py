"""The Java side of a node: if the host lacks something, the node loses only slots, and no job (W10)."""

from __future__ import annotations

import errno
import signal
import subprocess
from functools import partial
from itertools import pairwise
from pathlib import Path
from typing import Any

import pytest

from twisted.internet.defer import CancelledError, Deferred
from twisted.internet.task import Clock

from cluster.config import JavaSettings, SandboxSettings
from cluster.errors import EnvironmentFault
from cluster.java.compile import entry_finder
from cluster.java.compile.compiler import Compiler
from cluster.java.compile.entry_errors import NoEntry
from cluster.java.compile.entry_point import Entry, Search
from cluster.java.host import libraries
from cluster.java.host.startup_steps import in_thread, next_part, step
from cluster.java.jdk import find as jdk
from cluster.java.jdk import harness
from cluster.java.jdk.artifact_cache import Artifact
from cluster.java.jdk.find import Jdk
from cluster.java.runner import JavaRunner
from cluster.java.sandbox import cgroups
from cluster.java.sandbox.cgroups import Bounds, Cgroup
from cluster.java.sandbox.confinement import Confinement
from cluster.java.sandbox.sandbox import INFO, Sandbox
from cluster.java.toolchains.registry import AGAIN_MAX_S, AGAIN_S
from cluster.java.vm.pool import RunnerPool
from cluster.java.vm.process import Jvm
from cluster.java.vm.protocol import CRASHED, SUCCEEDED, CompilerResponse
from cluster.limits import MIB, Limits
from cluster.wire.jobs import Job, JobResult, Program, Source, Verdict, has_deterministic_verdict
from tests.conftest import LoggedFailures
from tests.support.engine.pool_scene import Scene
from tests.support.engine.runner_host import Compiled, Host, Performing, entry_of_a, started
from tests.support.engine.runner_jobs import class_without_entry


def test_a_node_that_starts_without_threads_is_tried_again_until_a_person_is_needed(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Transient host errors never end the node (decision 9). Its control group is divided only once."""
    host, told, ended, entered = Host(), list[str](), list[Any](), list[int]()
    lacks = iter([OSError(errno.ENOMEM, "Cannot allocate memory"), MemoryError(), EnvironmentFault("no JDK")])

    def enter() -> tuple[None, str]:
        entered.append(1)
        return None, "none here"

    def find(_home: str) -> None:
        raise next(lacks)

    monkeypatch.setattr(cgroups, "enter", enter)
    monkeypatch.setattr(jdk, "find", find)
    java = JavaRunner(
        host,
        JavaSettings(),
        SandboxSettings(),
        tmp_path,
        slots=1,
        caps=Limits(),
        on_capacity=lambda _slots: None,
        on_trouble=told.append,
    )
    host.threads = False
    java.start().addBoth(ended.append)
    assert (ended, len(told)) == ([], 1)
    assert "can't start new thread" in told[0]
    host.threads = True
    host.advance(AGAIN_S)
    assert "Cannot allocate memory" in told[1]
    host.advance(2 * AGAIN_S)
    assert "memory" in told[2]
    assert ended == []
    host.advance(4 * AGAIN_S)
    assert ended[0].check(EnvironmentFault)
    assert "no JDK" in ended[0].getErrorMessage()
    assert entered == [1]


@pytest.mark.exhaustive
def test_each_step_of_a_start_is_reported_and_a_second_attempt_from_its_beginning(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, logged_failures: LoggedFailures
) -> None:
    """The steps themselves are stand-ins; the first attempt lacks memory for the harness."""
    host, told, ended = Host(), list[str](), list[Any]()
    lacks = [MemoryError()]

    def build(_jdk: object, directory: Path) -> Artifact:
        with step("compiling the harness"):
            if lacks:
                raise lacks.pop()
        return Artifact(directory)

    def prepare(_sandbox: object, **_options: object) -> bool:
        next_part()
        return True

    def self_test(
        _pool: object,
        compiler: Compiler,
        _kind: object,
        _limits: object,
        prepare: Any,
        *_: object,
        **__: object,
    ) -> Any:
        compiler.on_warming(3, 72)
        return prepare()

    monkeypatch.setattr(cgroups, "enter", lambda: (None, ""))
    monkeypatch.setattr(jdk, "find", lambda _home: Jdk(tmp_path, "17.0.1", ()))
    monkeypatch.setattr(harness, "build", build)
    monkeypatch.setattr(libraries, "prepare", lambda *_: libraries.Libraries())
    monkeypatch.setattr(Sandbox, "prepare", prepare)
    monkeypatch.setattr("cluster.java.toolchains.toolchain.run_self_test", self_test)
    monkeypatch.setattr(RunnerPool, "fill", lambda _pool: None)
    java = JavaRunner(
        host,
        JavaSettings(),
        SandboxSettings(mode="none"),
        tmp_path,
        slots=1,
        caps=Limits(),
        on_capacity=lambda _slots: None,
        on_step=lambda name, how_far: told.append(f"{name} {how_far}".strip()),
    )
    java.start().addBoth(ended.append)
    first = ["finding the JDK", "checking the libraries"]
    first += ["checking the harness", "compiling the harness", "checking the harness"]
    assert told == [*first, ""]
    told.clear()
    host.advance(AGAIN_S)
    assert told == [
        *first,
        "warming the compiler 3 of 72",
        "checking the files that programs start from",
        "checking the files that programs start from part 1",
        "running a first program",
        "",
    ]
    assert ended[0].level == "none"
    assert len(logged_failures.take()) == 1, "that the sandbox is off"
    java.stop()


def test_a_thread_that_outlasts_the_stop_of_its_node_reports_nothing(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    told = list[str]()
    java = JavaRunner(
        Host(),
        JavaSettings(),
        SandboxSettings(),
        tmp_path,
        slots=1,
        caps=Limits(),
        on_capacity=lambda _slots: None,
        on_step=lambda name, _how_far: told.append(name),
    )

    def find(_home: str) -> None:
        java.stop()
        with step("too late"):
            raise EnvironmentFault("no JDK")

    monkeypatch.setattr(cgroups, "enter", lambda: (None, ""))
    monkeypatch.setattr(jdk, "find", find)
    java.start().addErrback(lambda _failure: None)
    assert told == ["finding the JDK", ""]


@pytest.fixture
def threadless(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> tuple[Host, JavaRunner, list[float]]:
    """A host, a runner that lacks memory whenever it tries to start there, and the times of its tries."""
    host, tries = Host(), list[float]()

    def find(_home: str) -> None:
        tries.append(host.seconds())
        raise MemoryError

    monkeypatch.setattr(jdk, "find", find)
    monkeypatch.setattr(cgroups, "enter", lambda: (None, ""))
    java = JavaRunner(host, JavaSettings(), SandboxSettings(), tmp_path, 1, Limits(), lambda _slots: None)
    return host, java, tries


def test_the_pauses_between_two_starts_grow_and_not_for_ever(
    threadless: tuple[Host, JavaRunner, list[float]],
) -> None:
    """A host that lacks something is not kept busy, and its recovery is noticed soon (decision 9)."""
    host, java, tries = threadless
    java.start()
    host.pump([1.0] * 400)
    pauses = [after - before for before, after in pairwise(tries)]
    assert pauses[:3] == [AGAIN_S, 2 * AGAIN_S, 4 * AGAIN_S]
    assert max(pauses) == AGAIN_MAX_S


def test_a_node_that_stops_while_it_waits_for_its_host_tries_no_more(
    threadless: tuple[Host, JavaRunner, list[float]],
) -> None:
    """A start that is tried during the stop would leave a compiler that nothing ends (W10)."""
    host, java, tries = threadless
    ended, stopped = list[Any](), list[Any]()
    java.start().addErrback(ended.append)
    java.stop().addCallback(stopped.append)
    host.pump([AGAIN_MAX_S] * 3)
    assert ended[0].check(CancelledError)
    assert (stopped, tries, host.getDelayedCalls()) == ([None], [0.0], [])


def test_a_jvm_that_no_thread_lets_into_its_control_group_ends_and_says_why(tmp_path: Path) -> None:
    """Otherwise the JVM would wait at its gate for ever."""
    host = Host()
    host.threads = False
    jvm = Jvm(confined=True)
    cgroup = Cgroup(tmp_path / "run-1", Bounds(MIB, 16), partial(in_thread, host))
    jvm.confinement = Confinement(cgroup=cgroup)
    child = subprocess.Popen(["sleep", "60"])
    try:
        jvm.childDataReceived(INFO, b'{ "child-pid": %d }' % child.pid)
        assert child.wait(10) == -signal.SIGKILL
    finally:
        child.kill()
        child.wait(10)
    assert "can't start new thread" in jvm.setup_error


@pytest.fixture
def work(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Performing:
    """Return a runner for which every program's entry point is `run` of a class `A`."""
    monkeypatch.setattr(entry_finder, "choosing", entry_of_a)
    return Performing(tmp_path)


def test_a_crash_of_the_compiler_is_told_as_one(tmp_path: Path) -> None:
    """The host may have caused the crash, so no cache keeps the answer (C2)."""
    scene, outcomes = Scene(), list[JobResult | None]()
    compiled = Compiled()
    compiled.answer = CompilerResponse(0, CRASHED, "the compiler ran out of stack", (), "", {})
    java = started(scene, tmp_path, compiled)
    java.run(Job("0" * 32, 1, Program((Source("", "class A {}"),))), 60.0).addCallback(outcomes.append)
    assert outcomes[0] is not None
    assert outcomes[0].verdict is Verdict.COMPILE_ERROR
    assert not has_deterministic_verdict(outcomes[0])


def test_what_is_kept_of_where_a_program_starts_is_bounded() -> None:
    """Callers may name any number of classes of the same program."""
    found = CompilerResponse(1, SUCCEEDED, "", (), "", {"C": class_without_entry("C")})
    clock, told = Clock(), list[Entry | NoEntry]()
    chooser = entry_finder.EntryFinder(clock)
    for number in range(10 * entry_finder.CACHED_MAX):
        Deferred.fromCoroutine(chooser.choose(found, Search(f"C{number}"))).addCallback(told.append)
        clock.advance(0)
    assert (len(told), len(found.chosen) <= entry_finder.CACHED_MAX) == (10 * entry_finder.CACHED_MAX, True)
    assert all(isinstance(each, NoEntry) for each in told)


@pytest.mark.parametrize(
    ("first", "second", "hits"), [("ann", "ann", 1), ("ann", "bob", 0), ("ann", "", 0), ("", "", 0)]
)
def test_c5_only_jobs_of_one_known_tenant_share_classes(work, first, second, hits) -> None:
    for number, tenant in enumerate((first, second)):
        work.java.run(Job(f"{number:032x}", 1, Program((Source("", "class A {}"),)), tenant=tenant), 60.0)
    assert work.java._generations.current.own.classes.hits == hits
