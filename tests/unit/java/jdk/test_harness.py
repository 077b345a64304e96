"""The harness: a jar of all that was compiled, whatever the JDK's compiler could not compile."""

from __future__ import annotations

import zipfile
from pathlib import Path

import pytest

from cluster.errors import EnvironmentFault
from cluster.java.jdk.compilation import HARNESS, IMAGE, LINKAGE, LINKED, TRAINING
from cluster.java.jdk.find import Jdk
from cluster.java.jdk.harness import build, classes_of

COMPILER = """#!/bin/sh
for name; do case "$name" in
-XX:ArchiveClassesAtExit=*) echo classes > "${name#*=}" ;;
*.txt)
    echo "$name" >> LOG
    case "$name" in FAILS) echo "error in $name" >&2; continue ;; esac
    directory=$(sed -n '/^-d$/{n;p}' "$name")
    mkdir -p "$directory" && echo "$name" > "$directory/Made.class" && echo "$name" ;;
esac; done
exit STATUS
"""
"""Stands for the JVM with the compiler, and makes a class for each part."""


def jdk(home: Path, version: str = "17.0.1", fails: str = "none", status: int = 0) -> Jdk:
    (home / "bin").mkdir(parents=True, exist_ok=True)
    script = COMPILER.replace("LOG", str(home / "log")).replace("FAILS", fails)
    (home / "bin" / "java").write_text(script.replace("STATUS", str(status)))
    (home / "bin" / "java").chmod(0o755)
    return Jdk(home, version, ())


def compilations(kit: Jdk) -> list[str]:
    return (kit.home / "log").read_text().split()


def test_no_program_can_load_what_is_not_the_harness_itself(tmp_path: Path) -> None:
    """The jar may be on the boot class path, before the program's own classes."""
    kit = jdk(tmp_path / "jdk")
    artifact = build(kit, tmp_path)
    with zipfile.ZipFile(artifact.path) as jar:
        assert [name for name in jar.namelist() if not name.startswith("META-INF/")] == ["Made.class"]
    for part in (HARNESS, IMAGE, TRAINING):
        assert classes_of(kit, tmp_path, part) == {"Made.class": f"{part}.txt\n".encode()}
    artifact.release()


def test_a_part_that_does_not_compile_is_missing_and_not_tried_again(tmp_path: Path) -> None:
    """A newer JDK may lack the internal classes that make an image of its modules."""
    kit = jdk(tmp_path / "jdk", fails="image.txt")
    build(kit, tmp_path).release()
    tried = compilations(kit)
    build(kit, tmp_path).release()
    assert compilations(kit) == tried
    assert classes_of(kit, tmp_path, IMAGE) == {}
    assert classes_of(kit, tmp_path, TRAINING) != {}


def test_what_the_host_had_no_memory_for_is_compiled_at_the_next_start(tmp_path: Path) -> None:
    build(jdk(tmp_path / "jdk", fails="training.txt", status=3), tmp_path).release()
    kit = jdk(tmp_path / "jdk")
    assert classes_of(kit, tmp_path, TRAINING) == {}
    build(kit, tmp_path).release()
    assert classes_of(kit, tmp_path, TRAINING) != {}


def test_an_archive_is_kept_only_if_the_jvm_that_wrote_it_ended_by_itself(tmp_path: Path) -> None:
    """The host may kill it while it writes. No JVM can use the file, and no later start replaces it."""
    build(jdk(tmp_path / "jdk", status=137), tmp_path).release()
    assert list(tmp_path.glob("*.jsa")) == []
    build(jdk(tmp_path / "jdk"), tmp_path).release()
    assert len(list(tmp_path.glob("*.jsa"))) == 1


def test_without_the_harness_itself_there_is_no_jar_and_the_error_says_why(tmp_path: Path) -> None:
    with pytest.raises(EnvironmentFault, match=r"javac can't compile the harness: error in harness\.txt"):
        build(jdk(tmp_path / "jdk", fails="harness.txt"), tmp_path)
    assert list(tmp_path.glob("harness-*.jar")) == []


@pytest.mark.exhaustive
def test_the_linkage_of_other_jdks_is_left_as_it_is(tmp_path: Path) -> None:
    """Patched classes would call methods that this JDK lacks, when a program runs (decision 13)."""
    for version, patched in (("17.0.1", True), ("18", False), ("", False)):
        kit = jdk(tmp_path / f"jdk-{version}", version)
        build(kit, tmp_path).release()
        assert bool(classes_of(kit, tmp_path, LINKED)) is patched, version
        assert bool(classes_of(kit, tmp_path, LINKAGE)) is bool(version), version
