"""JVM flags, kernel limits and sandbox arguments: computed, never joined into a command line."""

from __future__ import annotations

import errno
import math
from pathlib import Path
from types import SimpleNamespace

import pytest
from hypothesis import given
from hypothesis import strategies as st

from twisted.internet.protocol import ProcessProtocol
from twisted.internet.task import Clock

from cluster.config import SandboxSettings
from cluster.java.jdk.artifact_cache import Artifact
from cluster.java.jdk.find import Jdk
from cluster.java.sandbox.bubblewrap import Bubblewrap
from cluster.java.sandbox.memory_mounts import sized
from cluster.java.sandbox.mounts import mount_arguments
from cluster.java.sandbox.sandbox import Sandbox
from cluster.java.vm.flags import (
    STACK_MIN,
    bounded_stack,
    budget,
    compiler_flags,
    compiler_kernel_limits,
    program_flags,
    program_kernel_limits,
    resident_limit,
    stack_of,
    stack_room,
)
from cluster.limits import MIB, Limits, bounded
from cluster.wire.jobs import Options

BWRAP = Bubblewrap("bwrap")
KIT = Jdk(Path("/opt/jdk"), "17.0.1", (Path("/lib/libc.so.6"), Path("/etc/java-17-openjdk")))


@given(st.integers(1, 64 * 1024 * MIB))
def test_the_parts_of_the_memory_are_positive_and_the_heap_is_most(memory: int) -> None:
    parts = budget(memory)
    assert min(parts.heap, parts.metaspace, parts.direct, parts.code) >= MIB
    assert max(memory, 32 * MIB) * 7 // 8 <= parts.heap <= max(memory, 32 * MIB)


def test_flags_follow_the_limits() -> None:
    flags = program_flags(Limits(memory_bytes=256 * MIB))
    assert f"-Xmx{256 * MIB}" in flags
    assert f"-XX:MaxDirectMemorySize={32 * MIB}" in flags
    assert "-XX:+DisableAttachMechanism" in flags
    assert "-XX:ActiveProcessorCount=1" in flags
    assert all(flag.startswith("-") for flag in (*flags, *compiler_flags(512 * MIB)))


@pytest.mark.parametrize("flags", [program_flags(Limits()), compiler_flags(512 * MIB)])
def test_a_jvm_leaves_no_file_and_has_the_size_it_is_told(
    flags: tuple[str, ...],
) -> None:
    """A JVM writes no attach, performance or dump files, and sizes itself by its limits, not by the host."""
    assert {
        "-XX:+DisableAttachMechanism",
        "-XX:-UsePerfData",
        "-XX:ErrorFile=/dev/null",
        "-XX:-UseContainerSupport",
        "-XX:ActiveProcessorCount=1",
    } <= set(flags)


def test_a_program_gets_the_stack_that_it_asks_for_within_bounds() -> None:
    caps = Limits(memory_bytes=512 * MIB)
    assert f"-Xss{64 * MIB}" in program_flags(Limits(), stack_bytes=64 * MIB)
    asked = {0: 0, -1: 0, 1: STACK_MIN, 64 * MIB: 64 * MIB, 2**40: 512 * MIB}
    assert {asks: bounded_stack(asks, caps) for asks in asked} == asked
    assert bounded_stack(2**40, Limits(memory_bytes=2**40)) < 1024 * MIB, "or the JVM does not start"


@given(st.integers(32, 512), st.integers(0, 2**40))
def test_memory_and_stack_together_stay_below_the_highest_memory(memory: int, asked: int) -> None:
    """A host is sized by the highest limits, and no option of a program changes that."""
    caps = Limits(memory_bytes=512 * MIB)
    limits = Limits(memory_bytes=memory * MIB)
    stack = stack_of(Options(stack_bytes=bounded_stack(asked, caps)))
    room = stack_room(limits, stack, caps)
    assert resident_limit(limits) <= resident_limit(limits, room) <= resident_limit(caps)
    kernel_limits = program_kernel_limits(limits, stack_bytes=stack, room=room)
    assert kernel_limits.cgroup.memory_bytes <= program_kernel_limits(caps).cgroup.memory_bytes
    assert kernel_limits.rlimits_without_cgroup["data"] >= limits.memory_bytes + stack


def test_the_main_thread_has_a_larger_stack_than_others() -> None:
    """The last flag counts for the JVM's threads, the first for the one that the `java` program makes."""
    flags = program_flags(Limits())
    assert flags.index(f"-Xss{8 * MIB}") < flags.index("-XX:ThreadStackSize=1024")


@pytest.mark.parametrize(
    ("memory", "classes", "code"),
    [
        (1, 16, 16),
        (32, 16, 16),
        (128, 16, 16),
        (256, 32, 32),
        (512, 64, 64),
        (1024, 128, 64),
        (4096, 256, 64),
    ],
)
def test_classes_and_machine_code_have_their_parts_of_the_memory(
    memory: int, classes: int, code: int
) -> None:
    """Each part is an eighth, but neither less than a JVM needs to start nor more than it can use (M17)."""
    flags = program_flags(Limits(memory_bytes=memory * MIB))
    told = [flag for flag in flags if "Metaspace" in flag or "ClassSpace" in flag or "CodeCache" in flag]
    assert sorted(told) == [
        f"-XX:CompressedClassSpaceSize={classes * MIB}",
        f"-XX:MaxMetaspaceSize={classes * MIB}",
        f"-XX:ReservedCodeCacheSize={code * MIB}",
    ]


@pytest.mark.parametrize(("memory", "classes"), [(64, 64), (512, 128), (1024, 256)])
def test_the_compilers_parts_follow_its_memory(memory: int, classes: int) -> None:
    """A compiler that has used up a part ends, with an exit status that says so."""
    flags = compiler_flags(memory * MIB)
    assert "-XX:+ExitOnOutOfMemoryError" in flags
    assert f"-XX:MaxMetaspaceSize={classes * MIB}" in flags
    assert "-XX:ReservedCodeCacheSize=64m" in flags


@pytest.mark.parametrize(("tmp", "file"), [(1, 64), (64, 64), (200, 200)])
def test_one_file_may_fill_what_there_is_to_write_to(tmp: int, file: int) -> None:
    """The limit is never less than the archive of a small program's classes takes."""
    assert program_kernel_limits(Limits(tmp_bytes=tmp * MIB)).rlimits["fsize"] == file * MIB
    assert compiler_kernel_limits(512 * MIB).rlimits["fsize"] == 64 * MIB


def test_the_kernel_bounds_threads_files_and_memory() -> None:
    kernel_limits = program_kernel_limits(Limits(processes=64, cpu_s=4.2))
    bounds = kernel_limits.rlimits | kernel_limits.rlimits_without_cgroup
    assert bounds["nproc"] == 88
    assert bounds["core"] == 0
    assert bounds["nofile"] == compiler_kernel_limits(512 * MIB).rlimits["nofile"] == 512
    assert bounds["data"] > 256 * MIB
    assert bounds["cpu"] >= 5


@pytest.mark.parametrize("bad", [0.0, -1.0, math.nan, math.inf, 1e9])
def test_a_limit_that_is_none_becomes_the_cap(bad: float) -> None:
    """An invalid limit must never mean unlimited."""
    limits = bounded(Limits(wall_s=bad, cpu_s=bad), Limits(wall_s=10, cpu_s=5))
    assert (limits.wall_s, limits.cpu_s) == (10, 5)


def test_a_smaller_limit_is_kept() -> None:
    assert bounded(Limits(memory_bytes=64 * MIB), Limits()).memory_bytes == 64 * MIB


def test_the_sandbox_shows_the_jdk_read_only_and_nothing_else_of_the_host() -> None:
    argv = mount_arguments(BWRAP, KIT, None, sized(64 * MIB), {"/state/harness.jar": "/run/harness.jar"})
    for flag in ("--unshare-all", "--die-with-parent", "--new-session", "--clearenv"):
        assert flag in argv
    assert argv[argv.index("--cap-drop") + 1] == "ALL"
    shown = {argv[at + 1] for at, word in enumerate(argv) if word == "--ro-bind"}
    assert shown == {
        "/opt/jdk",
        "/lib/libc.so.6",
        "/etc/java-17-openjdk",
        "/state/harness.jar",
    }
    assert not {"--bind", "--proc", "--dev", "--share-net", "--ro-bind-try"} & set(argv)
    sizes = [argv[at + 1] for at, word in enumerate(argv) if word == "--size"]
    assert len(sizes) == argv.count("--tmpfs")
    assert str(64 * MIB) in sizes
    assert argv[argv.index("--remount-ro") + 1] == "/"


def test_a_prepared_root_takes_the_place_of_what_it_has() -> None:
    """Apart from the root itself, nothing is mounted that is not mounted without one."""
    bound = mount_arguments(BWRAP, KIT, None, sized(64 * MIB), {"/state/image": "/opt/jdk/lib/modules"})
    rooted = mount_arguments(
        BWRAP, KIT, None, sized(64 * MIB), {"/state/image": "/opt/jdk/lib/modules"}, Path("/state/root")
    )
    assert rooted[rooted.index("--ro-bind") + 1 : rooted.index("--ro-bind") + 3] == ["/state/root", "/"]
    mounts = ("--ro-bind", "--dev-bind", "--tmpfs")
    more = {rooted[at + 1] for at, word in enumerate(rooted) if word in mounts}
    assert more - {bound[at + 1] for at, word in enumerate(bound) if word in mounts} == {"/state/root"}
    assert len(rooted) < len(bound)


def test_mode_none_is_loud(tmp_path: Path) -> None:
    settings = SandboxSettings(mode="none")
    (tmp_path / "jar").touch()
    report = Sandbox(None, settings, KIT, Artifact(tmp_path / "jar"), tmp_path).report("17")
    assert (report.level, report.namespaces, report.seccomp) == ("none", False, False)
    assert "SANDBOX OFF" in report.text


def test_a_jvm_that_is_gone_before_it_is_looked_at_is_told_by_its_end(tmp_path: Path) -> None:
    """On a busy host, a failed start may be reaped at once: then there is no priority to lower (W12)."""

    class Buries(Clock):
        """A reactor whose processes have ended and been reaped before `spawnProcess` returns."""

        def spawnProcess(self, *_what: object, **_how: object) -> SimpleNamespace:
            return SimpleNamespace(pid=None)

    (tmp_path / "jar").touch()
    settings = SandboxSettings(bwrap="/bin/true")
    sandbox = Sandbox(Buries(), settings, KIT, Artifact(tmp_path / "jar"), tmp_path)
    confinement = sandbox.spawn(
        ProcessProtocol(), ("-version",), program_kernel_limits(Limits()), for_program=False
    )
    confinement.clean()


class Starts(Clock):
    """A reactor that records the command of a process instead of starting it, or refuses to start any."""

    def __init__(self, *, refuses: bool = False) -> None:
        super().__init__()
        self.refuses = refuses
        self.argv: list[str] = []

    def spawnProcess(self, _protocol: object, _program: str, argv: list[str], **_how: object) -> object:
        if self.refuses:
            raise BlockingIOError(errno.EAGAIN, "Resource temporarily unavailable")
        self.argv = argv
        return SimpleNamespace(pid=4_190_000)


def sandbox_on(reactor: Starts, directory: Path, mode: str = "bubblewrap") -> Sandbox:
    """Return a sandbox that starts its processes on this reactor."""
    (directory / "jar").touch()
    settings = SandboxSettings(mode=mode, bwrap="/bin/true")
    return Sandbox(reactor, settings, KIT, Artifact(directory / "jar"), directory)


def test_a_process_that_can_not_be_made_leaves_no_descriptor(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The node keeps trying while a host refuses processes (decision 9), so leaks would add up."""
    monkeypatch.setattr("cluster.java.sandbox.sandbox.may_renice_others", lambda: True)
    sandbox = sandbox_on(Starts(refuses=True), tmp_path)
    before = sorted(Path("/proc/self/fd").iterdir())
    for _ in range(3):
        with pytest.raises(BlockingIOError):
            sandbox.spawn(
                ProcessProtocol(), ("-version",), program_kernel_limits(Limits()), for_program=False
            )
    assert sorted(Path("/proc/self/fd").iterdir()) == before


def test_bubblewrap_itself_gives_way_to_the_node(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Bubblewrap's mounts for a program take processor time too (W12)."""
    lowered = list[int]()
    monkeypatch.setattr("cluster.java.sandbox.sandbox.may_renice_others", lambda: True)
    monkeypatch.setattr("cluster.java.sandbox.sandbox.lower_priority", lowered.append)
    sandbox = sandbox_on(Starts(), tmp_path)
    sandbox.spawn(
        ProcessProtocol(), ("-version",), program_kernel_limits(Limits()), for_program=False
    ).clean()
    assert lowered == [4_190_000]


def test_without_namespaces_no_bound_counts_the_users_other_processes(tmp_path: Path) -> None:
    """RLIMIT_NPROC would count them, and a program might start no thread; the other limits are set."""
    reactor = Starts()
    confinement = sandbox_on(reactor, tmp_path, "none").spawn(
        ProcessProtocol(), ("-version",), program_kernel_limits(Limits()), for_program=False
    )
    confinement.clean()
    bounds = {word.partition("=")[0] for word in reactor.argv}
    assert {"--cpu", "--nofile", "--fsize", "--core", "--data"} <= bounds
    assert "--nproc" not in bounds
    assert [path.name for path in tmp_path.iterdir()] == ["jar"]


@pytest.mark.parametrize(("processors", "carriers"), [(1, 4), (8, 8)])
def test_virtual_threads_have_at_least_four_carriers(processors: int, carriers: int) -> None:
    flags = program_flags(Limits(), processors, java=21)
    assert f"-Djdk.virtualThreadScheduler.parallelism={carriers}" in flags
