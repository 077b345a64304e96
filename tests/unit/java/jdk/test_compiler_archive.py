"""The CDS archive of the compiler's JVM: when it is used, and what it belongs to."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from cluster.java.jdk.artifact_cache import discard
from cluster.java.jdk.find import Jdk
from cluster.java.jdk.harness import keep_compiler_archive
from cluster.java.jdk.startup import Launch


@pytest.fixture
def kit(tmp_path: Path) -> Jdk:
    (tmp_path / "jdk" / "lib" / "server").mkdir(parents=True)
    for name in ("modules", "server/libjvm.so"):
        (tmp_path / "jdk" / "lib" / name).touch()
    return Jdk(tmp_path / "jdk", "17.0.1", ())


@pytest.fixture
def jar(tmp_path: Path) -> Path:
    """Provide a harness that has an archive."""
    jar, made = tmp_path / "harness-0123456789abcdef.jar", tmp_path / "made"
    jar.touch()
    made.write_bytes(b"classes")
    keep_compiler_archive(made, jar)
    return jar


def archive_of(jar: Path) -> Path:
    (found,) = jar.parent.glob("*.jsa")
    return found


def is_used(launch: Launch) -> bool:
    flags = launch.class_path(for_program=False)
    mounted = [path for path in launch.mounted_files(for_program=False) if path.endswith(".jsa")]
    asked = [flag for flag in flags if flag.startswith("-XX:SharedArchiveFile=")]
    assert len(mounted) == len(asked)
    return bool(asked)


def test_the_compiler_has_an_archive_before_that_of_programs_is_made(jar: Path, kit: Jdk) -> None:
    """The first compiler compiles the self-test before the JDK's image is made."""
    launch = Launch(kit, jar, confined=True)
    assert is_used(launch)
    assert not launch.prepare("false"), "no archive for programs can be made"
    assert is_used(launch)
    assert not any("SharedArchiveFile" in flag for flag in launch.class_path(for_program=True))


def test_a_jvm_that_could_not_write_an_archive_is_no_failure(tmp_path: Path, kit: Jdk) -> None:
    """A JDK without an archive of its own writes none."""
    jar = tmp_path / "harness-0123456789abcdef.jar"
    jar.touch()
    keep_compiler_archive(tmp_path / "missing", jar)
    assert not is_used(Launch(kit, jar, confined=True))


def test_of_one_harness_a_single_archive_is_kept(jar: Path) -> None:
    """Other nodes may start compilers with it, and each further one would take 10 MB."""
    again = jar.with_name("again")
    again.write_bytes(b"the same classes in another order")
    keep_compiler_archive(again, jar)
    assert archive_of(jar).read_bytes() == b"classes"


@pytest.mark.parametrize("damaged", [b"class", b"clusses", b""])
def test_a_damaged_archive_is_not_used(jar: Path, kit: Jdk, damaged: bytes) -> None:
    """JDK 17 crashes with an archive that is cut off."""
    archive_of(jar).write_bytes(damaged)
    assert not is_used(Launch(kit, jar, confined=True))


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can give a file away")
def test_another_users_archive_is_not_used(jar: Path, kit: Jdk) -> None:
    os.chown(archive_of(jar), 12345, 12345)
    assert not is_used(Launch(kit, jar, confined=True))


def test_an_archive_is_dropped_when_the_jdk_is_updated(jar: Path, kit: Jdk) -> None:
    launch = Launch(kit, jar, confined=True)
    launch.drop_outdated()
    assert is_used(launch)
    (kit.home / "lib" / "modules").write_bytes(b"updated")
    launch.drop_outdated()
    assert not is_used(launch)


def test_the_archive_is_removed_with_its_harness(jar: Path, kit: Jdk) -> None:
    launch = Launch(kit, jar, confined=True)
    launch.release()
    assert discard(jar)
    assert list(jar.parent.glob("harness-*")) == []
