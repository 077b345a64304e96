"""Starts of a node: what it needs from its host, and what it reports when that is missing or damaged."""

from __future__ import annotations

import os
import shutil
import signal
import subprocess
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any

import msgspec
import pytest

from cluster.java.jdk.cache_directories import open_own
from cluster.java.jdk.find import find
from cluster.java.jdk.harness import COMPILER, LAUNCHER, build
from cluster.java.sandbox.memory_mounts import MEMORY_DIRECTORIES
from cluster.java.vm.protocol import NONCE_BYTES, encode_task
from cluster.wire.interleaving import merge_output
from cluster.wire.jobs import Input, Sharing, Verdict
from tests.support.engine.artifacts import lend
from tests.support.engine.bubblewrap import CONTAINED, OLD, stand_in
from tests.support.engine.java_driver import ANSWER_S, JavaDriver, main_class, program
from tests.support.engine.orphan import OrphanedSandbox
from tests.support.engine.runner_fixtures import HELLO
from tests.support.waiting import eventually


@pytest.mark.parametrize(
    ("setup", "words"),
    [
        ({"java": {"home": "/nowhere"}}, "openjdk-17-jdk-headless"),
        ({"sandbox": {"bwrap": "no-such-bwrap"}}, "apt-get install bubblewrap"),
        ({"sandbox": {"require": ["namespaces", "cgroup2"]}}, "cgroup2"),
        ({"sandbox": {"bwrap": "false"}}, "sandbox.mode: none"),
    ],
)
def test_a_missing_part_refuses_the_start_and_names_the_fix(
    tmp_path: Path, setup: dict[str, Any], words: str
) -> None:
    driver = JavaDriver(tmp_path, **setup)
    assert driver.start.started is False
    assert driver.start.error == "EnvironmentFault"
    assert words in driver.start.text
    assert driver.jvms() == []
    assert driver.stop() == 0


@pytest.mark.lengthy
def test_without_a_sandbox_it_runs_and_shouts(tmp_path: Path) -> None:
    driver = JavaDriver(tmp_path, sandbox={"mode": "none", "require": []})
    assert driver.start.level == "none"
    assert "SANDBOX OFF" in driver.start.text
    assert driver.run(HELLO).value == b"hello"
    body = 'System.err.print(System.in.available()); System.out.print("o"); System.err.print("e");'
    assert merge_output(driver.run(main_class(body), Input(stdin=bytes(100_000)))) == b"100000oe"
    spin = driver.run(main_class("while (true) {}"), cpu_s=0.4)
    assert (spin.verdict, spin.detail) == (Verdict.TIME_LIMIT, "cpu")
    assert driver.stop() == 0
    assert list(tmp_path.iterdir()) == []


@pytest.mark.lengthy
def test_an_old_bubblewrap_in_a_container_will_do() -> None:
    """Programs find their local host there, and the sizes of their file systems are bounded."""
    with tempfile.TemporaryDirectory(prefix="javacluster-") as name:
        Path(name).chmod(0o755)
        bwrap = stand_in(Path(name), OLD | CONTAINED, "0.4.1")
        driver = JavaDriver(Path(name) / "state", slots=1, sandbox={"bwrap": str(bwrap)})
        assert driver.start.started, driver.start.text
        # Without this entry, the lookup below would go on to a resolver.
        run = driver.run(main_class('System.out.print(Files.readString(Path.of("/etc/hosts")));'))
        assert run.stdout.decode().split() == ["127.0.0.1", "localhost", os.uname().nodename], run
        run = driver.run(main_class("System.out.print(InetAddress.getLocalHost());"))
        assert run.stdout.decode() == f"{os.uname().nodename}/127.0.0.1", run
        run = driver.run(main_class("System.out.print(System.getenv());"))
        assert run.stdout == b"{PWD=/tmp, LANG=C.UTF-8}", run
        for directory in MEMORY_DIRECTORIES:
            fill = f'for (int n = 0; ; n++) Files.write(Path.of("{directory}/" + n), new byte[1 << 19]);'
            run = driver.run(main_class(fill), tmp_bytes=4 << 20)
            assert b"No space left on device" in run.stderr, run
        assert driver.stop() == 0


def _copied(source: str, target: str) -> None:
    """Link a file where possible, as a JDK is large, but always copy `modules`, which a test changes."""
    try:
        if target.endswith("/modules"):
            shutil.copy2(source, target)
        else:
            os.link(source, target)
    except OSError:
        shutil.copy2(source, target)


@contextmanager
def copy_of_the_jdk(*without: str) -> Iterator[Path]:
    """Copy the JDK to where any user can read it, as the user that runs programs must."""
    with tempfile.TemporaryDirectory(dir="/var/tmp") as directory:
        Path(directory).chmod(0o755)
        home = Path(directory) / "jdk"
        ignored = shutil.ignore_patterns("src.zip", "man", "legal", *without)
        shutil.copytree(find("").home, home, symlinks=True, ignore=ignored, copy_function=_copied)
        yield home


WITHIN = main_class(
    'System.out.print(Object.class.getModule().getPackages().contains("javacluster.internal"));'
)
LINKS_QUICKLY = main_class(
    'var factory = Object.class.getResourceAsStream("/java/lang/invoke/StringConcatFactory.class");'
    'System.out.print(new String(factory.readAllBytes(), "ISO-8859-1").contains("java/lang/invoke/Concat"));'
)
EMPTY = main_class("new ArrayList<String>().iterator().next();")
DIES = main_class("throw new IllegalStateException();")
TRACE = b'Exception in thread "main" java.lang.IllegalStateException\n\tat M.main(M.java:1)\n'


def test_the_launcher_is_one_of_the_jdks_own_classes(tmp_path: Path) -> None:
    """The launcher is in an image of the JDK's modules, so it shows in no class path and no stack trace.

    On JDK 17, the image also has our linkage of string concatenation (decision 13).
    """
    driver = JavaDriver(tmp_path)
    assert driver.start.started, driver.start.text
    assert driver.run(WITHIN).stdout == b"true"
    assert driver.run(LINKS_QUICKLY).stdout == (b"true" if find("").version.startswith("17") else b"false")
    assert driver.run(DIES).stderr == TRACE
    snapshot = driver.snapshot().snapshot
    assert snapshot is not None
    assert snapshot["archived"]
    (compiler,) = (
        pid for pid in driver.jvms() if COMPILER.encode() in Path(f"/proc/{pid}/cmdline").read_bytes()
    )
    assert "harness.jsa" in Path(f"/proc/{compiler}/maps").read_text(), (
        "its classes come from an archive, too"
    )
    assert driver.stop() == 0


@pytest.mark.lengthy
def test_a_jdk_of_which_no_image_can_be_made_will_do(tmp_path: Path) -> None:
    """The JDK has no `jlink` here. The launcher is then on the boot class path, equally invisible.

    The JDK's collections are not patched, so no JVM is shared.
    """
    with copy_of_the_jdk("jlink") as home:
        driver = JavaDriver(tmp_path, java={"home": str(home)})
        assert driver.start.started, driver.start.text
        assert driver.run(WITHIN).stdout == b"false"
        assert driver.run(DIES).stderr == TRACE
        assert driver.run(HELLO).value == b"hello"
        exits = program(main_class("System.out.print(1); System.exit(0);"), cpu_s=4.0)
        runs = driver.outcome(msgspec.structs.replace(exits, inputs=(Input(),) * 3, sharing=Sharing.ON)).runs
        assert [(run.stdout, run.shared_jvm) for run in runs] == [(b"1", False)] * 3
        snapshot = driver.snapshot().snapshot
        assert snapshot is not None
        assert snapshot["archived"]
        assert driver.stop() == 0


USES_LINKS = main_class(
    'var certificates = new File(System.getProperty("java.home") + "/lib/security/cacerts");'
    'var trusted = java.security.KeyStore.getInstance(certificates, "changeit".toCharArray());'
    'var zone = java.time.ZoneId.of("Europe/Paris").getRules();'
    'System.out.print(zone.getOffset(java.time.Instant.EPOCH) + " " + (trusted.size() > 0));'
)


@pytest.mark.lengthy
def test_a_jdk_laid_out_like_fedoras_serves(tmp_path: Path) -> None:
    """Fedora's `java-21-openjdk` has whole directories elsewhere, and no `jmods` without another package."""
    with copy_of_the_jdk("jmods") as home:
        host = home.parent
        for part in ("conf", "lib/security"):
            elsewhere = host / "etc/java/java-17-openjdk/java-17-openjdk-17.0.9" / part
            shutil.copytree(home / part, elsewhere)  # with what Debian's links lead to
            shutil.rmtree(home / part)
            (home / part).symlink_to(elsewhere)
        certificates = host / "etc/pki/ca-trust/extracted/java/cacerts"
        zones = host / "usr/share/javazi-1.8/tzdb.dat"
        for path, link in ((certificates, host / "etc/pki/java/cacerts"), (zones, home / "lib/tzdb.dat")):
            path.parent.mkdir(parents=True)
            link.parent.mkdir(parents=True, exist_ok=True)
            shutil.move(elsewhere / "cacerts" if path is certificates else link, path)
            link.symlink_to(path)
        (elsewhere / "cacerts").symlink_to(host / "etc/pki/java/cacerts")
        driver = JavaDriver(tmp_path, slots=1, java={"home": str(home)})
        assert driver.start.started, driver.start.text
        assert driver.run(USES_LINKS).stdout == b"+01:00 true"
        assert b"\n\tat java.base/java.util.ArrayList$Itr.next(" in driver.run(EMPTY).stderr, "with a version"
        assert driver.run(WITHIN).stdout == b"true"
        assert driver.run(DIES).stderr == TRACE
        assert driver.stop() == 0


@pytest.mark.lengthy
def test_a_jdk_that_is_updated_under_a_running_node_runs_programs(tmp_path: Path) -> None:
    """The old JDK's archived classes would not work with the new one's native code."""
    with copy_of_the_jdk() as home:
        driver = JavaDriver(tmp_path, slots=1, java={"home": str(home)})
        assert driver.start.started, driver.start.text
        assert driver.run(WITHIN).stdout == b"true"
        os.utime(home / "lib" / "modules")
        deadline = time.monotonic() + ANSWER_S
        # Some JVMs waited already, and a node checks its JDK only once a second.
        while driver.run(WITHIN).stdout != b"false":
            assert time.monotonic() < deadline
        assert driver.run(HELLO).value == b"hello"
        assert driver.stop() == 0


@pytest.fixture
def cache() -> Iterator[Path]:
    """Provide an artifact cache, from which JVMs are started, for this test alone; all users may enter it."""
    with tempfile.TemporaryDirectory(prefix="javacluster-") as name:
        Path(name).chmod(0o755)
        yield Path(name) / "java"


def _roots(driver: JavaDriver) -> set[str]:
    """Return the root directories of this node's JVMs, by their names on the host.

    The first compiler starts before the cache's root exists, as it compiles what the archive is made with.
    """
    found = set()
    for pid in driver.jvms():
        with suppress(OSError):  # the JVM has ended meanwhile
            for line in Path(f"/proc/{pid}/mountinfo").read_text().splitlines():
                fields = line.split()
                found |= {Path(fields[3]).name} if fields[4] == "/" else set()
    return found


@pytest.mark.parametrize("damage", ["cut", "lost"])
@pytest.mark.lengthy
def test_a_damaged_root_is_made_again(tmp_path: Path, cache: Path, damage: str) -> None:
    """A power cut while the root is written, or a clean-up, may damage it; no start may fail for that."""
    lend(cache)
    for _ in range(2):
        driver = JavaDriver(tmp_path, slots=1, java={"cache_directory": str(cache)})
        assert driver.start.started, driver.start.text
        assert driver.run(HELLO).value == b"hello"
        (root,) = filter(Path.is_dir, cache.glob("root-*"))
        eventually(lambda name=root.name, node=driver: name in _roots(node), "a JVM has the root")
        assert driver.stop() == 0
        (library,) = root.rglob("libc.so.6")
        whole = library.stat().st_size
        assert whole > 0
        if damage == "cut":
            os.truncate(library, 0)
        else:
            library.unlink()


@pytest.mark.lengthy
def test_where_nothing_kept_can_be_executed_a_node_starts_too(tmp_path: Path, cache: Path) -> None:
    """Careful hosts mount `/var` with `noexec`. The sandbox then binds the files one by one."""
    cache.mkdir()
    mounted = subprocess.run(["mount", "-t", "tmpfs", "-o", "noexec,mode=755", "none", cache], check=False)
    if mounted.returncode:
        pytest.skip("nothing can be mounted here")
    try:
        driver = JavaDriver(tmp_path, slots=1, java={"cache_directory": str(cache)})
        assert driver.start.started, driver.start.text
        assert driver.run(HELLO).value == b"hello"
        assert list(cache.glob("root-*")) == []
        assert driver.stop() == 0
    finally:
        subprocess.run(["umount", cache], check=True)


INHERITED = {
    "static": ("protected static void main(String[] args)", "args.length"),
    "of an object": ("protected void main(String[] args)", "args.length"),
    "without arguments": ("protected void main()", "1"),
}


@pytest.mark.lengthy
@pytest.mark.parametrize("kind", INHERITED)
def test_a_main_inherited_across_packages_is_entered(tmp_path: Path, kind: str) -> None:
    """JDK 25 enters such a `main`; the launcher does so on every JDK, so the test calls it directly."""
    head, count = INHERITED[kind]
    (tmp_path / "Base.java").write_text(
        f"package a; public class Base {{ {head} {{ System.out.print({count}); }} }}"
    )
    (tmp_path / "M.java").write_text("package b; public class M extends a.Base { }")
    kit = find("")
    made = tmp_path / "made"
    subprocess.run([kit.javac, "-d", made, "Base.java", "M.java"], cwd=tmp_path, check=True)
    classes = {
        str(path.relative_to(made)).removesuffix(".class"): path.read_bytes()
        for path in made.rglob("*.class")
    }
    task = encode_task(bytes(2 * NONCE_BYTES), "main", 1000, "b.M", ("one",), classes)
    empty = tmp_path / "empty"
    empty.mkdir()
    harness = build(kit, lend(tmp_path / "java")).path
    java = (kit.java, f"-Xbootclasspath/a:{harness}", "-cp", empty, LAUNCHER, "here")
    done = subprocess.run(java, input=task, capture_output=True, check=True, timeout=ANSWER_S)
    ready, shown, void, end = done.stdout[:5], done.stdout[5:6], done.stdout[6:7], done.stdout[-22:-21]
    assert (ready, shown, void, end) == (b"R" + bytes(4), b"1", b"D", b"E")


def test_a_killed_compiler_loses_no_job_and_a_killed_node_leaves_no_process(tmp_path: Path) -> None:
    driver = JavaDriver(tmp_path, slots=1)
    assert driver.start.started, driver.start.text
    for pid in driver.jvms():
        os.kill(pid, signal.SIGKILL)
    assert driver.outcome(program(HELLO)).verdict is Verdict.OK
    assert driver.snapshot().capacities == (1, 0, 1)
    jvms = driver.jvms()
    assert jvms
    os.kill(driver.pid, signal.SIGKILL)
    eventually(lambda: not any(Path(f"/proc/{pid}").exists() for pid in jvms), "the JVMs end")
    driver.stop()


@pytest.mark.lengthy
def test_a_node_ends_at_its_start_what_a_killed_one_left_orphaned(tmp_path: Path) -> None:
    """An orphaned sandbox process would sleep for ever, and hold the pipes of the killed node."""
    kept = open_own(tmp_path)
    left, others, waiting = (
        OrphanedSandbox(kept),
        OrphanedSandbox(tmp_path / "another"),
        OrphanedSandbox(kept),
    )
    try:
        left.kill_bubblewrap()
        others.kill_bubblewrap()
        driver = JavaDriver(tmp_path, java={"cache_directory": str(kept)})
        assert driver.start.started, driver.start.text
        assert left.gone()
        assert others.alive(), "of another directory"
        assert waiting.alive(), "its bubblewrap lives"
        assert driver.stop() == 0
    finally:
        for made in (left, others, waiting):
            made.end()
