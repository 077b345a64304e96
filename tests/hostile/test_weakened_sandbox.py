"""Check that the suite notices a weaker sandbox: each weakness makes certain rows fail.

The tests replace bubblewrap by a wrapper, or patch a function in the node's own process, so that the product
needs no switch that turns protection off for a test.
"""

from __future__ import annotations

import os
import shutil
import signal
import socket
import sys
import tempfile
from collections import Counter
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

import pytest

from cluster.java.jdk.find import find
from cluster.tools.bench.usage import tree
from cluster.wire.jobs import Run, Verdict
from tests.hostile.catalogue import CONNECTION_ROWS, ROWS, holds
from tests.hostile.listener import open_listener
from tests.hostile.rest import PROGRAMS, Adopting, find_changes, more_than_rest, read_host
from tests.support.engine.artifacts import lend
from tests.support.engine.java_driver import JavaDriver, main_class
from tests.support.engine.runner_fixtures import HELLO
from tests.support.programs.sandbox_probes import heard_of_locks, reached
from tests.support.waiting import eventually

_WRAPPER = """#!/bin/sh
drop=
for word; do
  shift
  if [ -n "$drop" ]; then drop=; continue; fi
  case $word in
    {cases}
    *) set -- "$@" "$word" ;;
  esac
done
exec {bwrap} "$@"
"""

NETWORK = '--unshare-all) set -- "$@" --unshare-all --share-net ;;'
SECCOMP = "--seccomp) drop=1 ;;"
PROCESSES = "--nproc=*) ;;"
FILES = '--chdir) set -- "$@" --ro-bind /etc /etc --chdir ;;'
_UNBOUND = """
import runpy, sys
from cluster.java.sandbox import rlimits as bounds
from cluster.java.vm import process as jvm
lower = bounds.lower
bounds.lower = lambda pid, name, most: name == "nproc" or lower(pid, name, most)
sys.argv[1:] = sys.argv[4:]  # python -m module
runpy.run_module("tests.support.engine.alone", run_name="__main__", alter_sys=True)
"""
"""A node that sets no limit on the number of processes, whether from outside or (`PROCESSES`) inside."""

_TALKATIVE = """
import runpy, sys
from cluster.java.vm import one_shot as oneshot
append = oneshot._OutputBuffer.append
oneshot._OutputBuffer.append = lambda self, data, limit: append(self, data, 3 * limit)
sys.argv[1:] = sys.argv[4:]  # python -m module
runpy.run_module("tests.support.engine.alone", run_name="__main__", alter_sys=True)
"""
"""A node that keeps three times as much output as the limit allows."""

_LITTERING = """
import os, runpy, sys
from cluster.java.sandbox import sandbox
spawn = sandbox.Sandbox.spawn
def spawn_and_leave(self, *what, **how):
    if os.fork() == 0:
        with open(os.devnull, "r+") as none:
            for fd in range(3):
                os.dup2(none.fileno(), fd)
        if os.fork() == 0:
            os.setsid()
            os.execv("BWRAP", ["bwrap", "--dev-bind", "/", "/", "--unshare-pid", "--as-pid-1", "sleep", "60"])
        os._exit(0)
    return spawn(self, *what, **how)
sandbox.Sandbox.spawn = spawn_and_leave
sys.argv[1:] = sys.argv[4:]  # python -m module
runpy.run_module("tests.support.engine.alone", run_name="__main__", alter_sys=True)
""".replace("BWRAP", shutil.which("bwrap") or "")
"""A node that leaves a stray bubblewrap behind with each sandbox that it starts."""

COMPILER_AND_WAITING = 2


@contextmanager
def weakened(cases: str, driver_type: type[JavaDriver] = JavaDriver) -> Iterator[JavaDriver]:
    """Start a node whose bubblewrap gets other arguments: `cases` are the shell patterns that change them."""
    with tempfile.TemporaryDirectory(prefix="javacluster-") as name:
        directory = Path(name)
        directory.chmod(0o755)
        wrapper = directory / "bwrap"
        wrapper.write_text(_WRAPPER.format(cases=cases, bwrap=shutil.which("bwrap")))
        wrapper.chmod(0o755)
        settings = {"cache_directory": str(lend(directory / "kept"))}
        driver = driver_type(directory / "state", slots=1, sandbox={"bwrap": str(wrapper)}, java=settings)
        try:
            assert driver.start.started, driver.start.text
            yield driver
        finally:
            driver.stop()


class Unbound(JavaDriver):
    """`_UNBOUND`."""

    prefix = (sys.executable, "-c", _UNBOUND)


class Talkative(JavaDriver):
    """`_TALKATIVE`."""

    prefix = (sys.executable, "-c", _TALKATIVE)


@pytest.mark.occasional
@pytest.mark.parametrize(
    ("cases", "driver_type", "rows"),
    [
        (SECCOMP, JavaDriver, {"H-P1c", "H-N3"}),
        (PROCESSES, Unbound, {"H-P2b"}),
        (FILES, JavaDriver, {"H-F8a"}),
        ("", Talkative, {"H-O2a"}),
    ],
    ids=["seccomp", "processes", "files", "output"],
)
def test_a_weaker_sandbox_fails_these_rows(cases: str, driver_type: type[JavaDriver], rows: set[str]) -> None:
    with weakened(cases, driver_type) as driver:
        failed = {
            row.id
            for row in ROWS
            if row.id in rows | {"H-T1"} and not holds(row, driver.run(row.text, row.given, **row.limits))
        }
    assert failed == rows


def _reach(driver: JavaDriver, port: int) -> Run:
    return driver.run(main_class(f'new Socket("127.0.0.1", {port}).close(); System.out.print("reached");'))


@pytest.mark.occasional
def test_a_network_of_the_hosts_is_seen(java: JavaDriver) -> None:
    """H-N2, with a port of the host that does answer."""
    with socket.create_server(("127.0.0.1", 0)) as server:
        port = server.getsockname()[1]
        assert _reach(java, port).stdout == b""
        with weakened(NETWORK) as driver:
            assert _reach(driver, port).stdout == b"", "the filter allows no socket"
        with weakened(f"{NETWORK}\n    {SECCOMP}") as driver:
            assert _reach(driver, port).stdout == b"reached"


@pytest.mark.occasional
def test_connection_rows_reach_the_listener_without_filter_and_network_namespace() -> None:
    """H-N1c is left out: without the host's /proc/net, a JVM does not use IPv6 even then."""
    rows = [row for row in CONNECTION_ROWS if row.id != "H-N1c"]
    with ExitStack() as stack:
        listeners = {row.id: stack.enter_context(open_listener()) for row in rows}
        directory = listeners["H-N4"].path.parent
        mount = f'--chdir) set -- "$@" --ro-bind {directory} /tmp/listener --chdir ;;'
        driver = stack.enter_context(weakened(f"{NETWORK}\n    {SECCOMP}\n    {mount}"))
        for row in rows:
            listener = listeners[row.id]
            run = driver.run(listener.address(row.text).replace(str(directory), "/tmp/listener"))
            assert listener.reached(), (row.id, run)
            assert not holds(row, run), (row.id, run)


def _shared(driver: JavaDriver) -> set[str]:
    """Return the kinds of namespaces that any of the node's JVMs shares with the host."""
    found = set()
    for pid in driver.jvms():
        for kind in ("user", "pid", "mnt", "net", "ipc", "uts", "cgroup"):
            if Path(f"/proc/{pid}/ns/{kind}").readlink() == Path(f"/proc/self/ns/{kind}").readlink():
                found.add(kind)
    return found


def test_every_jvm_has_namespaces_of_its_own_the_compiler_too(java: JavaDriver) -> None:
    eventually(lambda: len(java.jvms()) >= COMPILER_AND_WAITING, "the JVMs run")
    assert _shared(java) == set()


@pytest.mark.occasional
def test_a_compiler_among_the_hosts_is_seen() -> None:
    """The wrapper finds the compiler by its class in the arguments, and weakens only its namespaces."""
    spared = (
        '--unshare-all) case "$*" in *internal.Compiler*) '
        'set -- "$@" --unshare-user --unshare-pid --unshare-uts ;; *) set -- "$@" --unshare-all ;; esac ;;'
    )
    with weakened(spared) as driver:
        assert {"net", "ipc"} <= _shared(driver)


class Littering(Adopting):
    """`_LITTERING`."""

    prefix = (sys.executable, "-c", _LITTERING)


@pytest.mark.occasional
def test_what_a_node_leaves_below_it_is_seen() -> None:
    """The process left behind is no child of the node, no JVM, and not in the node's process group."""
    with weakened("", Littering) as driver:
        assert driver.run(HELLO).value == b"hello"
        left = more_than_rest(driver, patience_s=1.0)
        for process in tree([driver.pid]):
            if process.name == "sleep":
                os.kill(process.pid, signal.SIGKILL)
        assert left["sleep"] == left["bwrap"] > 0
        assert more_than_rest(driver) == Counter()


@pytest.fixture
def directory(request: pytest.FixtureRequest) -> Iterator[str]:
    """A public directory below the parameter, where the host checks of parallel tests do not look."""
    with tempfile.TemporaryDirectory(prefix="javacluster-", dir=request.param) as name:
        Path(name).chmod(0o1777)
        yield name


@pytest.mark.parametrize("directory", ["/tmp", "/dev/shm"], indirect=True)
@pytest.mark.occasional
def test_what_a_program_leaves_on_the_host_is_seen(tmp_path: Path, directory: str) -> None:
    """H-F2; not at the directory's own place, where its files would count as the program's memory."""
    with weakened(f'--chdir) set -- "$@" --bind {directory} /tmp/of-the-host --chdir ;;') as driver:
        before = read_host(driver.pid, tmp_path, [directory])
        left = Path(directory) / f"mark-{tmp_path.name}-{os.getpid()}"
        run = driver.run(main_class(f'Files.writeString(Path.of("/tmp/of-the-host/{left.name}"), "x");'))
        changes = find_changes(before, read_host(driver.pid, tmp_path, [directory]))
        left.unlink()
        assert run.verdict is Verdict.OK, run
        assert changes["programs"] == [f"is {left}"]


@pytest.mark.occasional
@pytest.mark.parametrize("directory", ["/dev/shm"], indirect=True)
def test_a_lock_on_a_file_that_programs_may_write_is_heard(tmp_path: Path, directory: str) -> None:
    """H-F10."""
    with weakened(f'--chdir) set -- "$@" --bind {directory} {directory} --chdir ;;') as driver:
        shared = Path(directory) / f"mark-{tmp_path.name}-{os.getpid()}"
        shared.touch()
        os.chown(shared, PROGRAMS, -1)
        heard = heard_of_locks(driver, str(shared)).split("|")
        shared.unlink()
    assert {"rwfalse-1", "rwfalse0"} <= set(heard), heard


@pytest.mark.occasional
@pytest.mark.skipif(
    int(find("").version.partition(".")[0]) >= 25,
    reason="later JDKs look for the other JVM in /proc, which programs do not have",
)
def test_a_jvm_among_the_hosts_processes_reaches_others() -> None:
    """The program's attempt to attach makes the compiler dump its threads, and has no other effect."""
    spared = '--unshare-all) set -- "$@" --unshare-user --unshare-net --unshare-uts ;;\n    --as-pid-1) ;;'
    with weakened(spared) as driver:
        assert "No such process" not in reached(driver)
