"""The arguments of the sandbox, and starts that fail."""

from __future__ import annotations

import errno
from pathlib import Path
from types import SimpleNamespace

import pytest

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
    program_kernel_limits,
)
from cluster.limits import MIB, Limits

BWRAP = Bubblewrap("bwrap")
KIT = Jdk(Path("/opt/jdk"), "17.0.1", (Path("/lib/libc.so.6"), Path("/etc/java-17-openjdk")))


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
