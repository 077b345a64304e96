"""A JDK that the programs' user may not read: it is copied once, and refused where it can't be."""

from __future__ import annotations

import os
import tempfile
from collections.abc import Iterator
from pathlib import Path

import pytest

from cluster.errors import EnvironmentFault
from cluster.java.host.startup_steps import reporting
from cluster.java.jdk import readable as module
from cluster.java.jdk.find import Jdk
from cluster.java.jdk.readable import readable

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="only a node of root runs programs as another user")


@pytest.fixture
def kit(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Jdk:
    """Make a JDK with a library of its own beside it, as conda's has, in a private home."""
    monkeypatch.setattr(module, "view_of", lambda _home: ())
    home = tmp_path / "private" / "lib" / "jvm"
    for name in ("bin/java", "lib/modules", "lib/server/libjvm.so", "lib/src.zip", "../libz.so.1"):
        (home / name).parent.mkdir(parents=True, exist_ok=True)
        (home / name).write_text(name)
    (home / "bin/java").chmod(0o700)
    (home / "lib/gone").symlink_to("/nowhere")
    (tmp_path / "private").chmod(0o700)
    return Jdk(home, "21.0.2", (home.parent / "libz.so.1", Path("/etc/hostname")))


@pytest.fixture
def cache() -> Iterator[Path]:
    with tempfile.TemporaryDirectory() as name:
        Path(name).chmod(0o755)
        yield Path(name)


def test_a_private_jdk_is_copied_once_with_its_libraries(kit: Jdk, cache: Path) -> None:
    steps: list[str] = []
    copy, artifact = reporting(lambda name, _far: steps.append(name), "", readable, kit, cache)
    assert steps == ["", "copying the JDK", ""]
    assert artifact is not None
    assert copy.home.is_relative_to(cache)
    modes = {
        str(path.relative_to(artifact.path)): path.stat().st_mode & 0o777
        for path in artifact.path.rglob("*")
        if path.is_file()
    }
    assert modes == {
        "jvm/bin/java": 0o755,
        "jvm/lib/modules": 0o644,
        "jvm/lib/server/libjvm.so": 0o644,
        "libz.so.1": 0o644,
    }
    again, held = readable(kit, cache)
    assert again == copy
    assert held is not None
    (kit.home / "lib/modules").write_text("updated")
    assert not artifact.fits()
    newer, third = readable(kit, cache)
    assert newer.home != copy.home
    for each in (artifact, held, third):
        assert each is not None
        each.release()


def test_a_jdk_that_all_may_read_is_used_where_it_is(kit: Jdk, cache: Path) -> None:
    home = kit.home.rename(cache / "jdk")
    for path in (home, *home.rglob("*")):
        if not path.is_symlink():
            path.chmod(0o755)
    public = Jdk(home, kit.version, ())
    assert readable(public, cache) == (public, None)


def test_one_that_can_not_be_copied_is_refused_with_the_remedy(kit: Jdk, cache: Path) -> None:
    (kit.home / "lib/server/libjvm.so").unlink()
    with pytest.raises(EnvironmentFault, match=r"set java.home to a JDK that every user can read"):
        readable(kit, cache)
