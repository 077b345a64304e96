"""The image, a copy of the JDK's modules file with the launcher: when there is one, and for how long.

`tests/hostile/test_node_start.py` shows, with a real JDK, that an image can be made and what it gains.
"""

from __future__ import annotations

import subprocess
from pathlib import Path
from types import SimpleNamespace

import pytest

from twisted.logger import LogLevel, capturedLogs, formatEvent

from cluster.java.jdk.artifact_cache import Artifact
from cluster.java.jdk.compilation import IMAGE, LINKAGE
from cluster.java.jdk.find import Jdk, find
from cluster.java.jdk.harness import build, classes_of
from cluster.java.jdk.modules_image import modules_of, prepare


@pytest.fixture
def kit(tmp_path: Path) -> Jdk:
    """A JDK for which no image can be made: it has no `jlink`."""
    home = tmp_path / "jdk"
    (home / "lib").mkdir(parents=True)
    (home / "lib" / "modules").write_bytes(b"modules")
    return Jdk(home, "17.0.1", ())


def made(kit: Jdk, directory: Path, monkeypatch: pytest.MonkeyPatch) -> Artifact:
    """Return an image as if this JDK's own tools had made it."""

    def make(_jdk: Jdk, work: Path) -> Path:
        (work / "modules").write_bytes(b"image")
        return work / "modules"

    with monkeypatch.context() as patch:
        patch.setattr("cluster.java.jdk.modules_image._make", make)
        found = prepare(kit, directory)
    assert found is not None
    return found


def test_there_is_none_where_none_can_be_made(kit: Jdk, tmp_path: Path) -> None:
    assert prepare(kit, tmp_path) is None
    modules_of(kit).unlink()
    assert prepare(kit, tmp_path) is None


def test_image_that_lacks_space_is_a_warning(kit, tmp_path, monkeypatch):
    def fail(_jdk, _path):
        raise subprocess.CalledProcessError(1, "java")

    monkeypatch.setattr("cluster.java.jdk.modules_image._make", fail)
    monkeypatch.setattr("shutil.disk_usage", lambda _path: SimpleNamespace(free=0))
    with capturedLogs() as events:
        assert prepare(kit, tmp_path) is None
    (event,) = events
    assert event["log_level"] is LogLevel.warn
    assert f"in {tmp_path}, and 0 MiB are free" in formatEvent(event)


def test_what_a_killed_node_left_unfinished_is_cleared_away(kit: Jdk, tmp_path: Path) -> None:
    left = tmp_path / "build-image-x"
    (left / "base").mkdir(parents=True)
    prepare(kit, tmp_path)
    assert not left.exists()


def test_another_jdks_image_goes_once_nobody_uses_it(
    kit: Jdk, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A node that was started before the update starts JVMs from the old image until the node ends."""
    first = made(kit, tmp_path, monkeypatch)
    first.path.with_suffix(".jsa").touch()
    modules_of(kit).write_bytes(b"updated modules")
    second = made(kit, tmp_path, monkeypatch)
    assert second.path != first.path
    assert first.path.exists()
    first.release()
    second.release()
    third = made(kit, tmp_path, monkeypatch)
    assert third.path == second.path
    assert not first.path.exists()
    assert not first.path.with_suffix(".jsa").exists()


@pytest.mark.parametrize("what", ["updated", "taken away", "image gone"])
def test_it_does_not_fit_another_jdk(
    kit: Jdk, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, what: str
) -> None:
    """After an update in place, a JVM would have classes of one version and native code of another."""
    image = made(kit, tmp_path, monkeypatch)
    assert image.fits()
    if what == "updated":
        modules_of(kit).write_bytes(b"updated modules")
    else:
        (modules_of(kit) if what == "taken away" else image.path).unlink()
    assert not image.fits()


def entries(kit: Jdk, image: Path) -> list[list[str]]:
    """Return size and path of each class and resource, without the offsets."""
    command = [kit.home / "bin" / "jimage", "list", "--verbose", image]
    listed = subprocess.run(command, capture_output=True, text=True, check=True).stdout.splitlines()[1:]
    return [line.split()[1:] for line in listed]


@pytest.mark.exhaustive
@pytest.mark.lengthy
def test_it_has_all_that_jlink_puts_into_one(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """`jlink` makes the image if its internal classes are not those that our program knows."""
    kit = find("")
    if not (kit.home / "jmods").exists():
        pytest.skip("jlink needs the JDK's jmods")
    build(kit, tmp_path).release()
    listed = []
    for missing in ({LINKAGE}, {LINKAGE, IMAGE}):

        def remaining(kit: Jdk, directory: Path, part: str, missing: set[str] = missing) -> dict[str, bytes]:
            return {} if part in missing else classes_of(kit, directory, part)

        monkeypatch.setattr("cluster.java.jdk.modules_image.classes_of", remaining)
        image = prepare(kit, tmp_path)
        assert image is not None
        listed.append(entries(kit, image.path))
        image.release()
        image.path.unlink()
    assert any("javacluster/internal/Launcher.class" in entry for entry in listed[0])
    assert listed[0] == listed[1]
