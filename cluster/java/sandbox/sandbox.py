"""Start JVMs in a sandbox that shows nothing of the host but the JDK, or without one (mode `none`).

Commands are argument vectors only, and never contain bytes of the submitted program. Descriptors of a
sandboxed process: 0-2 are the program's, 3 brings its task, 4 carries the launcher's records, 5 reports the
process id on the host. Bubblewrap reads the others, and closes them before it starts the JVM.
"""

from __future__ import annotations

import os
import shutil
import signal
import tempfile
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from functools import cached_property, partial
from pathlib import Path
from typing import Any

import attrs

from twisted.internet.defer import Deferred, succeed
from twisted.internet.interfaces import IReactorProcess, IReactorTime
from twisted.internet.protocol import ProcessProtocol
from twisted.logger import Logger

from cluster.config import SandboxSettings
from cluster.errors import EnvironmentFault
from cluster.java.host.packages import found, how_to_install
from cluster.java.jdk.artifact_cache import Artifact, discard, locked
from cluster.java.jdk.cds_archive import succeeds
from cluster.java.jdk.find import Jdk
from cluster.java.jdk.startup import INSIDE_FILES, INSIDE_LIBRARIES, Launch
from cluster.java.sandbox import rootfs, seccomp
from cluster.java.sandbox.bubblewrap import Bubblewrap, examine, hosts_file
from cluster.java.sandbox.cgroups import Subtree
from cluster.java.sandbox.confinement import Confinement
from cluster.java.sandbox.memory_mounts import (
    MEMORY_DIRECTORIES,
    TABLE,
    bound,
    mounter,
    sized,
    table,
    unsized,
)
from cluster.java.sandbox.mounts import (
    DEVICES,
    ENVIRONMENT,
    INSIDE_HOSTS,
    INSIDE_PRLIMIT,
    mount_arguments,
)
from cluster.java.sandbox.orphans import end_abandoned
from cluster.java.sandbox.rlimits import (
    NICE,
    as_arguments,
    lower_priority,
    may_bound_others,
    may_renice_others,
)
from cluster.java.sandbox.syscalls import memfd_create
from cluster.java.vm.flags import KernelLimits

STDIN, STDOUT, STDERR, CONTROL, CHANNEL, INFO = range(6)
_SECCOMP = 6
GATE = 7
"""Descriptor on which bubblewrap waits for a byte, with everything set up, before it starts the JVM."""
_HOSTS = 8
_PIPES = {STDIN: "w", STDOUT: "r", STDERR: "r", CONTROL: "w", CHANNEL: "r"}

NOBODY = 65534
"""User id of programs on the host when the node is root, because no limit on processes applies to root."""

_TO_A_JOB = (signal.SIGINT, signal.SIGHUP, signal.SIGTERM)
"""Signals that a terminal, or a shell's `kill`, sends to every process of a shell job."""

LOOK_S = 1.0
"""Seconds between two checks whether the host's files have changed since they were copied."""


@attrs.frozen
class SandboxReport:
    """Summary of what protects this host from the programs.

    Attributes:
        level: short, for status and metrics, such as `bubblewrap+seccomp`.
    """

    level: str
    namespaces: bool
    seccomp: bool
    text: str


class ProcessReactor(IReactorProcess, IReactorTime):
    """A reactor that starts processes and has a clock."""


class Sandbox:
    """Starts JVMs, confined as the settings and the host allow.

    Making one blocks for some milliseconds: it tries what the installed bubblewrap is able to do.

    Args:
        jar: the harness, readable for the user that starts bubblewrap; `release` releases it too.
        state_directory: holds the private directories that mode `none` needs, and nothing else.
        subtree: the cgroup that this node may divide; None where it has none.
        libraries: the directory with the libraries for programs; None: there are none.
    """

    _log = Logger()

    def __init__(
        self,
        reactor: ProcessReactor,
        settings: SandboxSettings,
        jdk: Jdk,
        jar: Artifact,
        state_directory: Path,
        subtree: Subtree | None = None,
        libraries: Path | None = None,
    ) -> None:
        self._reactor = reactor
        self._settings = settings
        self._jdk = jdk
        self._directory = state_directory
        self.confined = settings.mode == "bubblewrap"
        self._jar = jar.path
        self._libraries = {libraries: INSIDE_LIBRARIES} if libraries else {}
        self.launch = Launch(jdk, jar.path, confined=self.confined, libraries=libraries)
        self.jar_cache = self.launch.jars
        self._root: Artifact | None = None
        self._has_dropped_root = False
        self._held = [jar]
        self._checked_at = -LOOK_S
        self._subtree = subtree if self.confined else None
        self._bwrap = Bubblewrap("")
        self._is_root = os.geteuid() == 0
        self._filter = b""
        if self.confined:
            self._bwrap = examine(found(settings.bwrap, "bubblewrap"), build_nobody_prefix())
        self._needs_nice = self._is_root and not may_renice_others()
        self._needs_prlimit = self._is_root and not may_bound_others()
        self._gated = self._subtree is not None or not self._needs_nice
        if self.confined:
            try:
                self._filter = seccomp.filter_program()
            except OSError as error:
                if "seccomp" in settings.require:
                    raise EnvironmentFault(
                        f"sandbox.require lists seccomp, and libseccomp can't build the filter ({error}): "
                        f"{how_to_install('libseccomp')}"
                    ) from error

    @property
    def filtered(self) -> bool:
        return bool(self._filter)

    def command(
        self,
        java: Sequence[str],
        kernel_limits: KernelLimits,
        *,
        for_program: bool,
        tested_with: Sequence[str] = (),
    ) -> list[str]:
        """Return the whole argument vector of a confined JVM.

        Args:
            java: the JVM's flags, then its main class and what follows.
            kernel_limits: the size of `/tmp`, and the limits where this node can't set them from outside.
            for_program: whether the JVM is a program's, not the compiler's (`Launch`).
            tested_with: the libraries with which the JVM will run unit tests; empty if it runs none.
        """
        nice = [found("nice", "coreutils"), f"-n{NICE}"] if self._needs_nice else []
        inside = [INSIDE_PRLIMIT, *as_arguments(self._limits(kernel_limits))] if self._needs_prlimit else []
        sized_here = self._bwrap.sets_sizes
        ours = self.launch.mounted_files(for_program=for_program, tested_with=tested_with)
        if self._root is None:  # which has copies of the libraries
            ours = {str(path): within for path, within in self._libraries.items()} | ours
        return [
            *self._nobody_prefix,
            *nice,
            *(() if sized_here else mounter()),
            self._bwrap.path,
            *mount_arguments(
                self._bwrap,
                self._jdk,
                self._prlimit(),
                sized(kernel_limits.tmp_bytes, kernel_limits.classes_bytes)
                if sized_here
                else bound(*self._user()),
                ours,
                self._root.path if self._root else None,
                _HOSTS,
            ),
            "--info-fd",
            str(INFO),
            *(("--seccomp", str(_SECCOMP)) if self._filter else ()),
            *(("--block-fd", str(GATE)) if self._gated else ()),
            "--",
            *inside,
            str(self._jdk.java),
            *self.launch.class_path(for_program=for_program, tested_with=tested_with),
            *java,
        ]

    @cached_property
    def _nobody_prefix(self) -> list[str]:
        """Kept, because it takes a search of the PATH."""
        return build_nobody_prefix()

    def _user(self) -> tuple[int, int]:
        """Return the ids of the user and the group that JVMs run as."""
        return (NOBODY, NOBODY) if self._is_root else (os.getuid(), os.getgid())

    def _limits(self, kernel_limits: KernelLimits) -> dict[str, int]:
        """Return the limits that no cgroup enforces."""
        return kernel_limits.rlimits | (
            {} if self._subtree is not None else kernel_limits.rlimits_without_cgroup
        )

    def _prlimit(self) -> Path | None:
        """Return the program that sets limits inside the sandbox, where it is needed."""
        return Path(found("prlimit", "util-linux")) if self._needs_prlimit else None

    def prepare(self, *, defer_junit: bool = False) -> bool:
        """Make or find the files that JVMs start from; return whether there is a CDS archive.

        See `Launch.prepare`. Orphaned sandbox processes of killed nodes (`orphans`) are ended first: they
        hold files of the same directory.
        """
        if self.confined:
            if ended := end_abandoned(self._jar.parent):
                self._log.info("ended {ended} processes that killed nodes had left behind", ended=ended)
            with suppress(OSError), locked(self._jar.parent):
                self._root = self._working_root() or self._working_root()
        return self.launch.prepare(self._bwrap.path, defer_junit=defer_junit)

    def _working_root(self) -> Artifact | None:
        """Return a root directory in which a JVM starts, or None.

        If no JVM starts in it, the directory is deleted unless another node uses it: a power cut may have
        damaged it, or its file system may forbid to execute files.
        """
        prlimit = self._prlimit()
        files = (*(f"/dev/{name}" for name in DEVICES), *INSIDE_FILES)
        files += () if self._bwrap.may_name_host else (INSIDE_HOSTS,)
        copies = self._libraries | ({prlimit: INSIDE_PRLIMIT} if prlimit else {})
        made = rootfs.prepare(self._jdk, copies, MEMORY_DIRECTORIES, files, self._jar.parent)
        if made is None:
            return None
        mounts = mount_arguments(self._bwrap, self._jdk, prlimit, unsized(), {}, made.path)
        argv = [*self._nobody_prefix, self._bwrap.path, *mounts, "--", *([INSIDE_PRLIMIT] if prlimit else [])]
        if succeeds([*argv, str(self._jdk.java), "-XX:+UseSerialGC", "-version"]):
            self._held.append(made)
            return made
        made.release()
        discard(made.path)
        return None

    def list_essentials(self) -> list[Artifact]:
        """Return the artifacts from which running JVMs load classes: the harness, and the root directory."""
        return list(self._held)

    def is_outdated(self) -> bool:
        """Whether a new preparation would let JVMs start from other files. Blocks."""
        is_fitting = all(artifact.fits() for artifact in self._held)
        return (
            self._has_dropped_root or not is_fitting or self.jar_cache.is_lost() or self.launch.is_outdated()
        )

    def _drop_outdated(self) -> None:
        """Stop using copies of host files that were updated, while the next generation is prepared.

        The root directory itself stays, because JVMs that were started still use it. This checks at most once
        in `LOOK_S`: to check a hundred files at each start would cost every program half a millisecond.
        """
        now = self._reactor.seconds()
        if now - self._checked_at < LOOK_S:
            return
        self._checked_at = now
        if self._root and not self._root.fits():
            self._has_dropped_root = True
            self._root = None
        self.launch.drop_outdated()

    def release(self) -> None:
        """Release the files that JVMs start from; call this once nothing runs or will be started."""
        self._root = None
        for artifact in self._held:
            artifact.release()
        self.launch.release()

    def spawn(
        self,
        protocol: ProcessProtocol,
        java: Sequence[str],
        kernel_limits: KernelLimits,
        *,
        for_program: bool,
        tested_with: Sequence[str] = (),
    ) -> Confinement:
        """Start a JVM; see `command`.

        Raises:
            OSError: no process can be started now.
        """
        if not self.confined:
            class_path = partial(self.launch.class_path, for_program=for_program, tested_with=tested_with)
            return self._spawn_bare(protocol, java, kernel_limits, class_path)
        self._drop_outdated()
        argv = self.command(java, kernel_limits, for_program=for_program, tested_with=tested_with)
        confinement = self._confinement(kernel_limits)
        held: list[int] = []
        children: dict[int, int | str] = {**_PIPES, INFO: "r"}
        try:
            if self._gated:
                waits, confinement.gate = os.pipe()
                held.append(waits)
                children[GATE] = waits
            for descriptor, data in self._files(kernel_limits).items():
                held.append(_memory_file(data))
                children[descriptor] = held[-1]
            with _terminal_signals_blocked():  # empty environment: else each helper program loads its locale
                started = self._reactor.spawnProcess(protocol, argv[0], argv, env={}, childFDs=children)
            if not self._needs_nice and started.pid:  # without an id it is dead and reaped already
                with suppress(OSError):  # it is dead, which `protocol` learns by itself
                    lower_priority(started.pid)
        except BaseException:
            confinement.clean()
            raise
        finally:
            for descriptor in held:
                os.close(descriptor)
        return confinement

    def _files(self, kernel_limits: KernelLimits) -> dict[int, bytes]:
        """Return what is read while the sandbox is set up, by the descriptor that brings it."""
        files = {_SECCOMP: self._filter} if self._filter else {}
        if not self._bwrap.may_name_host:
            files[_HOSTS] = hosts_file()
        if not self._bwrap.sets_sizes:
            files[TABLE] = table(kernel_limits.tmp_bytes, kernel_limits.classes_bytes)
        return files

    def _confinement(self, kernel_limits: KernelLimits) -> Confinement:
        """Return the confinement of a JVM that is about to be started."""
        outside = {} if self._needs_prlimit else self._limits(kernel_limits)
        confinement = Confinement(limits=None if self._needs_nice else outside)
        if self._subtree is not None:
            confinement.cgroup = self._subtree.cgroup(kernel_limits.kind, kernel_limits.cgroup)
        confinement.clean = partial(self._clean_up, confinement)
        return confinement

    def _clean_up(self, confinement: Confinement) -> None:
        confinement.leave_gate()
        if self._subtree is not None and confinement.cgroup is not None:
            self._subtree.give_up(confinement.cgroup)

    def settled(self) -> Deferred[Any]:
        """Return a Deferred that fires once nothing is left of the dead JVMs."""
        return self._subtree.settled() if self._subtree is not None else succeed(None)

    def _spawn_bare(
        self,
        protocol: ProcessProtocol,
        java: Sequence[str],
        kernel_limits: KernelLimits,
        class_path: Callable[..., list[str]],
    ) -> Confinement:
        """Start a JVM in mode `none`: in a private empty directory, with all limits but that on processes."""
        directory = tempfile.mkdtemp(prefix="run-", dir=self._directory)
        limits = kernel_limits.rlimits | kernel_limits.rlimits_without_cgroup
        del limits["nproc"]  # without a user namespace it would count all of the user's processes
        argv = [
            found("setsid", "util-linux"),
            found("nice", "coreutils"),
            f"-n{NICE}",
            found("env", "coreutils"),
            f"--chdir={directory}",
            found("prlimit", "util-linux"),
            *as_arguments(limits),
            str(self._jdk.java),
            *class_path(classes=directory),
            *java,
        ]
        try:
            self._reactor.spawnProcess(protocol, argv[0], argv, env=ENVIRONMENT, childFDs=dict(_PIPES))
        except BaseException:
            shutil.rmtree(directory, ignore_errors=True)
            raise
        return Confinement(lambda: shutil.rmtree(directory, ignore_errors=True))

    def report(self, version: str, no_cgroups: str = "") -> SandboxReport:
        """Describe the sandbox; the self-test proves that it works.

        `version` is the JDK's, and `no_cgroups` says why there are none.

        Raises:
            EnvironmentFault: the settings require more than there is.
        """
        if not self.confined:
            text = (
                f"SANDBOX OFF: programs run with this node's own rights (sandbox.mode: none), JDK {version}"
            )
            return SandboxReport("none", namespaces=False, seccomp=False, text=text)
        works = {"seccomp": self.filtered, "cgroup2": self._subtree is not None}
        if missing := [name for name in self._settings.require if name != "namespaces" and not works[name]]:
            why = f" ({no_cgroups})" if "cgroup2" in missing and no_cgroups else ""
            raise EnvironmentFault(
                f"sandbox.require lists {', '.join(missing)}, which does not work here{why}; "
                "provide it, or remove it from the list"
            )
        level = "+".join(["bubblewrap", *filter(works.get, works)])
        bounded = "control groups" if works["cgroup2"] else "rlimits"
        text = f"sandbox: {level}, {bounded} and watchdog, JDK {version}"
        return SandboxReport(level, namespaces=True, seccomp=self.filtered, text=text)


def build_nobody_prefix() -> list[str]:
    """Return the command prefix that changes the user of a process from root to nobody; none for others."""
    if os.geteuid() != 0:
        return []
    return [found("setpriv", "util-linux"), f"--reuid={NOBODY}", f"--regid={NOBODY}", "--clear-groups"]


@contextmanager
def _terminal_signals_blocked() -> Iterator[None]:
    """Start processes that don't get the signals that a terminal, or a shell, sends to a whole shell job.

    These signals are for the node, which lets its programs finish. A session of its own would protect a
    process as well, but only by one more helper program for every program that is run. The JVM unblocks these
    three signals.
    """
    before = signal.pthread_sigmask(signal.SIG_BLOCK, _TO_A_JOB)
    try:
        yield
    finally:
        signal.pthread_sigmask(signal.SIG_SETMASK, before)


def _memory_file(data: bytes) -> int:
    descriptor = memfd_create("sandbox")
    os.write(descriptor, data)
    os.lseek(descriptor, 0, os.SEEK_SET)
    return descriptor
