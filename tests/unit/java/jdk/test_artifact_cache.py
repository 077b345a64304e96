"""Cached artifacts: which owners are trusted, who holds them, and when they are removed."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest

from twisted.internet.task import Clock

from cluster.config import SandboxSettings
from cluster.errors import EnvironmentFault
from cluster.java.jdk import artifact_cache, cache_directories
from cluster.java.jdk import cds_archive as archive
from cluster.java.jdk.artifact_cache import (
    Artifact,
    clear_unfinished,
    discard,
    forget_others,
    is_intact,
    publish,
    states,
    why_untrusted,
)
from cluster.java.jdk.find import Jdk
from cluster.java.jdk.startup import Launch
from cluster.java.sandbox.sandbox import LOOK_S, Sandbox

MINE, OTHER = "root-0123456789abcdef", "root-fedcba9876543210"
KIT = Jdk(Path("/opt/jdk"), "17.0.1", ())


def plant(path, content):
    made = path.with_name("made")
    made.write_bytes(content)
    publish(made, path)


def plant_tree(path):
    made = path.with_name("made")
    (made / "lib").mkdir(parents=True)
    (made / "lib" / "libc.so").write_bytes(b"library")
    (made / "link").symlink_to("lib")
    publish(made, path)


DAMAGES = {
    "truncated": lambda tree: os.truncate(tree / "lib" / "libc.so", 3),
    "changed": lambda tree: (tree / "lib" / "libc.so").write_bytes(b"librarY"),
    "removed": lambda tree: (tree / "lib" / "libc.so").unlink(),
    "renamed": lambda tree: (tree / "lib" / "libc.so").rename(tree / "lib" / "libm.so"),
    "added": lambda tree: (tree / "lib" / "more.so").touch(),
    "link changed": lambda tree: ((tree / "link").unlink(), (tree / "link").symlink_to("/")),
    "writable by others": lambda tree: (tree / "lib" / "libc.so").chmod(0o666),
    "no checksum": lambda tree: tree.with_suffix(".sha256").unlink(),
    "checksum writable by others": lambda tree: tree.with_suffix(".sha256").chmod(0o666),
}


@pytest.mark.parametrize("damage", DAMAGES)
def test_a_damaged_artifact_is_not_intact_until_it_is_published_again(tmp_path, damage):
    plant_tree(tmp_path / MINE)
    assert is_intact(tmp_path / MINE)
    DAMAGES[damage](tmp_path / MINE)
    assert not is_intact(tmp_path / MINE)
    plant_tree(tmp_path / MINE)
    assert is_intact(tmp_path / MINE)


def test_a_replaced_directory_keeps_its_files_while_it_is_held(tmp_path):
    plant_tree(tmp_path / MINE)
    holder = Artifact(tmp_path / MINE)
    plant_tree(tmp_path / MINE)
    forget_others(tmp_path / MINE)
    assert len(list(tmp_path.glob("root-*/lib/libc.so"))) == 2
    holder.release()
    forget_others(tmp_path / MINE)
    assert sorted(path.name for path in tmp_path.iterdir()) == [MINE, f"{MINE}.sha256"]


class Killed(Exception):
    """Simulates that the node is killed at that moment."""


@pytest.mark.parametrize(
    "name", ["root-ca.pem", "root-data", "root-fedcba9876543210.old", "image-fedcba9876543210"]
)
def test_what_is_not_made_by_a_node_is_left_alone(tmp_path: Path, name: str) -> None:
    """The configured cache directory may also contain the operator's own files."""
    (tmp_path / MINE).mkdir()
    (tmp_path / name).mkdir()
    (tmp_path / name / "precious").touch()
    forget_others(tmp_path / MINE)
    assert (tmp_path / name / "precious").exists()


def test_one_that_cannot_be_opened_does_not_keep_the_others(tmp_path: Path) -> None:
    (tmp_path / MINE).mkdir()
    (tmp_path / "root-0000000000000000").symlink_to("nowhere")
    (tmp_path / OTHER).mkdir()
    forget_others(tmp_path / MINE)
    assert (tmp_path / MINE).exists()
    assert not (tmp_path / OTHER).exists()


def test_a_node_killed_while_it_takes_one_away_leaves_no_half_of_it(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Half an artifact under its own name would seem complete to the next node that needs it."""
    for name in ("a", "b"):
        (tmp_path / OTHER / name).mkdir(parents=True)

    def killed(*_: object, **__: object) -> None:
        raise Killed

    with monkeypatch.context() as patch:
        patch.setattr(shutil, "rmtree", killed)
        with pytest.raises(Killed):
            discard(tmp_path / OTHER)
    assert not (tmp_path / OTHER).exists()
    clear_unfinished(tmp_path, "root")
    assert list(tmp_path.iterdir()) == []


def test_what_somebody_holds_is_not_taken_away(tmp_path: Path) -> None:
    (tmp_path / OTHER).mkdir()
    holder = Artifact(tmp_path / OTHER)
    assert not discard(tmp_path / OTHER)
    assert (tmp_path / OTHER).exists()
    holder.release()
    assert discard(tmp_path / OTHER)
    assert not (tmp_path / OTHER).exists()


def test_with_a_file_go_its_archives(tmp_path: Path) -> None:
    jar = tmp_path / "harness-0123456789abcdef.jar"
    for path in (jar, jar.with_suffix(".jsa"), jar.with_name(f"{jar.stem}-bare.jsa")):
        plant(path, b"")
    assert discard(jar)
    assert list(tmp_path.iterdir()) == []


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can give a file away")
def test_what_another_user_owns_is_not_used(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Cached files are run with this node's rights."""
    monkeypatch.setattr(cache_directories, "may_enter", lambda _path: True)
    (tmp_path / MINE).mkdir()
    os.chown(tmp_path / MINE, 12345, 12345)
    assert why_untrusted(tmp_path / MINE) == "user 12345 owns it"
    with pytest.raises(PermissionError, match="user 12345 owns it"):
        Artifact(tmp_path / MINE)
    with pytest.raises(EnvironmentFault, match=r"user 12345 owns it.*java\.cache_directory"):
        cache_directories.open_own(tmp_path / MINE)


@pytest.mark.parametrize(
    ("mode", "group", "fine"), [(0o777, 0, False), (0o775, 0, True), (0o775, 12345, False)]
)
def test_what_others_may_write_is_not_used(tmp_path: Path, mode: int, group: int, fine: bool) -> None:
    """Write access for root's group and this process's own is fine.

    On most systems, the only member of a user's own group is that user.
    """
    if os.geteuid() != 0:
        pytest.skip("only root can change a group at will")
    shared = tmp_path / "shared"
    shared.mkdir()
    shared.chmod(mode)
    os.chown(shared, -1, group)
    assert (why_untrusted(shared) == "") is fine


def test_a_directory_that_is_made_can_be_entered_by_programs(tmp_path: Path) -> None:
    """Programs run as another user if the node is root."""
    mask = os.umask(0o077)
    try:
        cache_directories.open_own(tmp_path / "java")
    finally:
        os.umask(mask)
    assert (tmp_path / "java").stat().st_mode & 0o777 == 0o755


def test_an_archive_that_does_not_work_here_and_now_stays(tmp_path: Path) -> None:
    """Another node may start JVMs with the archive, and the failure here may be due to a lack of memory."""
    shared = tmp_path / "harness-0123456789abcdef.jsa"
    shared.write_bytes(b"archive")
    assert not archive.prepare(("false",), shared, KIT)
    assert shared.read_bytes() == b"archive"
    assert [path.name for path in tmp_path.iterdir()] == [shared.name]


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can give a file away")
def test_nothing_is_started_from_another_users_archive(tmp_path: Path) -> None:
    """A JVM started from the archive would run with this node's rights."""
    planted, ran = tmp_path / "harness-0123456789abcdef.jsa", tmp_path / "ran"
    plant(planted, b"archive")
    java = ("sh", "-c", f'case "$*" in *{planted.name}*) touch {ran} ;; esac', "sh")
    assert archive.ensure(java, [archive.Plan(planted)], lambda _work: None)
    ran.unlink()
    os.chown(planted, 12345, 12345)
    assert not archive.ensure(java, [archive.Plan(planted)], lambda _work: None)
    assert not ran.exists()


@pytest.mark.skipif(os.geteuid() != 0, reason="about a node of root")
def test_a_closed_directory_of_another_user_is_not_used_and_no_failure(tmp_path: Path) -> None:
    """Example: the state directory of the node's service, when the node is started by sudo."""
    closed = tmp_path / "state"
    closed.mkdir(mode=0o700)
    os.chown(closed, 12345, 12345)
    assert cache_directories.open_own(closed) == cache_directories.SHARED


def test_an_archive_that_is_gone_is_not_asked_for(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Asking for a missing archive would keep every further JVM from starting."""
    jar = tmp_path / "harness-0123456789abcdef.jar"
    jar.touch()

    def make(_java: object, path: Path, _jdk: object) -> bool:
        path.touch()
        return True

    monkeypatch.setattr(archive, "prepare", make)
    launch = Launch(KIT, jar, confined=False)
    assert launch.prepare("")
    assert any("SharedArchiveFile" in word for word in launch.class_path(for_program=True))
    jar.with_name(f"{jar.stem}-bare.jsa").unlink()
    assert launch.is_outdated()
    launch.drop_outdated()
    assert launch.is_outdated()
    assert not any("SharedArchiveFile" in word for word in launch.class_path(for_program=True))


def test_a_directory_that_another_node_has_made_again_is_not_the_held_one(tmp_path: Path) -> None:
    path = tmp_path / MINE
    path.mkdir()
    artifact = Artifact(path)
    assert artifact.is_whole()
    path.rmdir()
    path.mkdir()
    assert not artifact.is_whole()
    artifact.release()


def test_a_root_that_does_not_fit_any_more_stays_while_jvms_may_have_it(tmp_path: Path) -> None:
    """JVMs that were started before the update still use the old root directory."""
    library, jar, used = (tmp_path / name for name in ("libc.so.6", "harness.jar", MINE))
    library.write_bytes(b"library")
    jar.touch()
    used.mkdir()
    clock: Any = Clock()  # spawns nothing
    sandbox = Sandbox(clock, SandboxSettings(), KIT, Artifact(jar), tmp_path)
    root = Artifact(used, states((library,)))
    sandbox._root = root
    sandbox._held.append(root)
    sandbox._drop_outdated()
    assert sandbox._root is root
    library.write_bytes(b"library, updated")
    clock.advance(LOOK_S)
    sandbox._drop_outdated()
    assert vars(sandbox)["_root"] is None
    assert sandbox.is_outdated()
    assert not discard(used)
    sandbox.release()
    assert discard(used)


def test_nodes_of_one_directory_make_one_thing_at_a_time(tmp_path: Path) -> None:
    with artifact_cache.locked(tmp_path):
        script = (
            "import fcntl, pathlib, sys\n"
            "file = next(pathlib.Path(sys.argv[1]).glob('*-lock')).open('w')\n"
            "fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)\n"
        )
        done = subprocess.run([sys.executable, "-c", script, str(tmp_path)], capture_output=True, check=False)
    assert b"BlockingIOError" in done.stderr
