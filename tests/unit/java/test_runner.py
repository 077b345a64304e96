"""The Java side of a node: if the host lacks something, the node loses only slots, and no job (W10)."""

from __future__ import annotations

import errno
import signal
import struct
import subprocess
from collections.abc import Generator, Iterable, Sequence
from functools import partial
from itertools import pairwise
from pathlib import Path
from typing import Any

import pytest

from twisted.internet.defer import CancelledError
from twisted.internet.task import Clock

from cluster.config import JavaSettings, SandboxSettings
from cluster.errors import EnvironmentFault
from cluster.java.compile import entry_finder
from cluster.java.compile.compiler import UNAVAILABLE, Compiler
from cluster.java.compile.entry_point import Entry, NoEntry, choosing
from cluster.java.execution.job_run import TRIES
from cluster.java.host import libraries
from cluster.java.host.startup_steps import in_thread, next_part, step
from cluster.java.jdk import find as jdk
from cluster.java.jdk import harness
from cluster.java.jdk.artifact_cache import Artifact
from cluster.java.jdk.find import Jdk
from cluster.java.runner import AGAIN_MAX_S, AGAIN_S, JavaRunner
from cluster.java.sandbox import cgroups
from cluster.java.sandbox.cgroups import Bounds, Cgroup
from cluster.java.sandbox.confinement import Confinement
from cluster.java.sandbox.sandbox import INFO, Sandbox
from cluster.java.vm.pool import RunnerPool
from cluster.java.vm.process import Jvm
from cluster.java.vm.protocol import CRASHED, SUCCEEDED, Answer
from cluster.limits import MIB, Limits
from cluster.wire.jobs import Input, Job, Options, Outcome, Program, Source, Verdict, deterministic
from tests.conftest import LoggedFailures
from tests.support.pool_scene import Scene
from tests.support.runner_host import Compiled, Host, Performing, entry_of_a, started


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

    def prepare(_sandbox: object) -> bool:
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

    class Counting(JavaRunner):
        def _try_to_start(self, *_entered: object) -> Any:
            tries.append(host.seconds())
            raise MemoryError

    monkeypatch.setattr(cgroups, "enter", lambda: (None, ""))
    java = Counting(host, JavaSettings(), SandboxSettings(), tmp_path, 1, Limits(), lambda _slots: None)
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
    assert "can't start new thread" in jvm.complaint


@pytest.fixture
def work(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Performing:
    """Return a runner for which every program's entry point is `run` of a class `A`."""
    monkeypatch.setattr(entry_finder, "choosing", entry_of_a)
    return Performing(tmp_path)


def test_a_program_whose_jvms_all_die_before_they_have_it_is_handed_back(work: Performing) -> None:
    """An answer at once would draw more jobs to this node (W10, decision 9).

    The waiting JVMs do not show whether one of another shape can start.
    """
    work.run(limits=Limits(memory_bytes=64 * MIB))
    for number in range(TRIES):
        assert work.outcomes == []
        work.end(2 + number, exitCode=1)
    assert work.scene.pool.trouble == ""
    assert work.outcomes == [None]
    assert work.java._toolchains.doubted == [(work.java._own, True)]


def test_a_program_for_a_jdk_that_is_not_here_is_handed_back(work: Performing) -> None:
    work.run(options=Options(java=21))
    assert work.outcomes == [None]
    assert work.scene.pool.snapshot().warm_starts == 0


def test_a_program_that_no_compiler_takes_is_handed_back(work: Performing) -> None:
    work.compiled.answer = UNAVAILABLE
    work.run()
    assert work.outcomes == [None]
    assert work.java._toolchains.doubted == [(work.java._own, False)]


def test_the_outcome_names_the_jdk_that_ran(work: Performing) -> None:
    work.run()
    work.end(work.taken(), exitCode=0)
    assert work.outcome.compilation is not None
    assert work.outcome.compilation.java == "17.0.1"


def test_a_program_that_asks_for_another_stack_gets_a_jvm_with_it(work: Performing) -> None:
    work.run(options=Options(stack_bytes=2**40))
    assert work.scene.pool.snapshot().cold_starts == 1
    assert f"-Xss{Limits().memory_bytes}" in work.scene.flags[-1], "at most the highest memory"


def test_a_killed_program_runs_again_on_a_jvm_that_was_not_there_when_it_was_killed(
    work: Performing,
) -> None:
    """Whatever kills one JVM may kill the waiting ones as well, and their ends are reported later."""
    work.run()
    first = work.taken()
    for which in (first, 1 - first):
        work.end(which, signal=signal.SIGKILL)
    assert (work.outcomes, len(work.scene.started)) == ([], 3)
    work.scene.say(2, b"R")
    assert work.scene.orders(2)
    work.end(2, exitCode=0)
    assert work.outcome.verdict is Verdict.OK
    assert work.java.snapshot().struck == 1


def class_without_entry(name: str) -> bytes:
    """Return the smallest class file."""
    text = name.encode()
    constants = b"\x01" + struct.pack(">H", len(text)) + text + b"\x07" + struct.pack(">H", 1)
    return struct.pack(">IHHH", 0xCAFEBABE, 0, 61, 3) + constants + struct.pack(">7H", 0, 2, 0, 0, 0, 0, 0)


def test_a_program_of_many_classes_does_not_hold_up_its_node_and_is_looked_at_once(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A leader that examines 2,000 classes in one turn of the reactor loses its lease."""
    scene, looks = Scene(), list[str]()
    scene.full()
    names = [f"C{number}" for number in range(2000)]
    java = started(scene, tmp_path, Compiled({name: class_without_entry(name) for name in names}))

    def counted(
        classes: Iterable[bytes], wanted: str, files: Sequence[str], beside: Iterable[bytes], expected: str
    ) -> Generator[None, None, Entry | NoEntry]:
        looks.append(wanted)
        return choosing(classes, wanted, files, beside, expected)

    monkeypatch.setattr(entry_finder, "choosing", counted)

    def outcomes(number: int, main_class: str = "") -> list[Outcome | None]:
        found = list[Outcome | None]()
        program = Program((Source("", "class A {}"),), main_class=main_class)
        java.run(Job(f"{number:032x}", 1, program), 60.0).addCallback(found.append)
        return found

    first, other = outcomes(1), outcomes(2, "C7")
    assert (first, other) == ([], []), "others have their turn first"
    scene.clock.pump([0.0] * 10_000)
    for outcome in (*first, *other, *outcomes(3), *outcomes(4, "C7")):
        assert outcome is not None
        assert outcome.verdict is Verdict.COMPILE_ERROR
        assert "entry point" in outcome.message
    assert looks == ["", "C7"]


def test_a_crash_of_the_compiler_is_told_as_one(tmp_path: Path) -> None:
    """The host may have caused the crash, so no cache keeps the answer (C2)."""
    scene, outcomes = Scene(), list[Outcome | None]()
    compiled = Compiled()
    compiled.answer = Answer(0, CRASHED, "the compiler ran out of stack", (), "", {})
    java = started(scene, tmp_path, compiled)
    java.run(Job("0" * 32, 1, Program((Source("", "class A {}"),))), 60.0).addCallback(outcomes.append)
    assert outcomes[0] is not None
    assert outcomes[0].verdict is Verdict.COMPILE_ERROR
    assert not deterministic(outcomes[0])


def test_a_job_has_no_more_than_its_node_grants_whoever_sent_it(work: Performing) -> None:
    """The gateway checks limits by its own configuration, which may allow more than this node's."""
    greedy = Limits(wall_s=1e6, memory_bytes=2**40, processes=10**5, tmp_bytes=2**40)
    work.run(1e7, limits=greedy)
    assert work.scene.pool.snapshot().cold_starts == 0, "of another shape than the node's own most"
    work.scene.clock.advance(Limits().wall_s)
    work.end(work.taken(), exitCode=137)
    assert (work.outcome.verdict, work.outcome.runs[0].detail) == (Verdict.TIME_LIMIT, "wall")


def test_what_is_over_for_a_job_is_over_for_its_other_inputs(work: Performing) -> None:
    """After the deadline, the outcome contains no runs for inputs that were not run."""
    work.run(1.0, inputs=(Input(), Input(), Input()))
    work.scene.clock.advance(1.0)
    work.end(work.taken(), exitCode=137)
    assert [run.verdict for run in work.outcome.runs] == [Verdict.EXPIRED]


def test_a_job_at_its_deadline_gives_back_the_runs_that_it_has(work: Performing) -> None:
    """The verdict is that of the job, not that of a run before, as the other inputs were not run."""
    work.run(1.0, inputs=(Input(),) * 3)
    first = work.taken()
    work.end(first, exitCode=3)
    work.scene.clock.advance(1.0)
    work.end(1 - first, exitCode=137)
    assert [run.verdict for run in work.outcome.runs] == [Verdict.RUNTIME_ERROR, Verdict.EXPIRED]
    assert work.outcome.verdict is Verdict.EXPIRED
    assert work.outcome.message == "stopped at the job's deadline after 1 of 3 runs"


def test_nobody_gets_another_jvm_for_a_job_that_was_cancelled_meanwhile(work: Performing) -> None:
    """The JVM, broken before it had the program, is still dying when the cancellation arrives (W9)."""
    work.run(limits=Limits(memory_bytes=64 * MIB))
    work.scene.say(2, b"?")
    work.java.cancel("0" * 32)
    work.end(2, exitCode=137)
    assert len(work.outcomes) == 1
    assert work.scene.pool.snapshot().cold_starts == 1


def test_what_is_kept_of_where_a_program_starts_is_bounded() -> None:
    """Callers may name any number of classes of the same program."""
    found = Answer(1, SUCCEEDED, "", (), "", {"C": class_without_entry("C")})
    clock, told = Clock(), list[Entry | NoEntry]()
    chooser = entry_finder.EntryFinder(clock)
    for number in range(10 * entry_finder.CACHED_MAX):
        chooser.choose(found, f"C{number}").addCallback(told.append)
        clock.advance(0)
    assert (len(told), len(found.chosen) <= entry_finder.CACHED_MAX) == (10 * entry_finder.CACHED_MAX, True)
    assert all(isinstance(each, NoEntry) for each in told)


@pytest.mark.parametrize(
    ("first", "second", "hits"), [("ann", "ann", 1), ("ann", "bob", 0), ("ann", "", 0), ("", "", 0)]
)
def test_c5_only_jobs_of_one_known_tenant_share_classes(work, first, second, hits) -> None:
    """A gateway or leader of an earlier release does not pass the tenant on."""
    for number, tenant in enumerate((first, second)):
        work.java.run(Job(f"{number:032x}", 1, Program((Source("", "class A {}"),)), tenant=tenant), 60.0)
    assert work.java._own.classes.hits == hits
