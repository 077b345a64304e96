"""The user's cache: which nodes share an entry, when it is not trusted, and what is evicted."""

from __future__ import annotations

import os
import shutil
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from types import SimpleNamespace

import pytest

from twisted.logger import capturedLogs

from cluster.java.jdk import cache_directories, harness
from cluster.java.jdk.cache_directories import SHARED, CacheDirectories, find_user_cache, hold_entry
from cluster.java.jdk.find import Jdk

as_root = pytest.mark.skipif(os.geteuid() != 0, reason="only root can give a file away")
LIBRARIES = Path("libraries-0")


@pytest.fixture
def base(monkeypatch):
    """Provide a directory that all users may enter, with the user's cache in it."""
    with tempfile.TemporaryDirectory(prefix="javacluster-") as name:
        Path(name).chmod(0o755)
        monkeypatch.setenv("XDG_CACHE_HOME", f"{name}/cache")
        yield Path(name)


def make_kit(home, version="17.0.1"):
    (home / "lib").mkdir(parents=True, exist_ok=True)
    (home / "lib" / "modules").write_text(version)
    return Jdk(home, version, ())


def choose(own, kit, libraries=LIBRARIES, *, further=False, use_user_cache=True):
    directories = CacheDirectories(own, use_user_cache=use_user_cache)
    try:
        return directories.open_for_jdk(kit, libraries, further=further)
    finally:
        directories.release()


def test_concurrent_nodes_of_different_clusters_share_one_entry(base):
    kit = make_kit(base / "jdk")
    with ThreadPoolExecutor(8) as pool:
        chosen = set(pool.map(lambda n: choose(base / f"c{n}", kit, further=n % 2 == 1), range(8)))
    assert chosen == set(find_user_cache().glob("entry-*"))
    assert len(chosen) == 1
    assert not (base / "c0").exists()


def test_another_jdk_harness_or_library_gets_another_entry(base, monkeypatch):
    kit = make_kit(base / "jdk")
    chosen = [choose(base, kit), choose(base, make_kit(base / "other")), choose(base, kit, Path("other"))]
    (kit.home / "lib" / "modules").write_text("rebuilt with the same version")
    chosen.append(choose(base, kit))
    monkeypatch.setattr(harness, "sources", lambda: {"Launcher.java": b"changed"})
    chosen.append(choose(base, kit))
    monkeypatch.setattr(cache_directories, "driver_sources", lambda: {"Driver.java": "changed"})
    chosen.append(choose(base, kit))
    assert len(set(chosen)) == 6
    assert all(path.is_dir() for path in chosen)


def test_without_the_setting_a_node_uses_its_own_directory(base):
    kit = make_kit(base / "jdk")
    assert choose(base / "own", kit, use_user_cache=False) == base / "own"
    assert choose(base / "own", kit, use_user_cache=False, further=True) == base / "own" / "java-17"
    assert not find_user_cache().exists()


def make_unwritable(cache, _monkeypatch):
    shutil.rmtree(cache.parent)
    cache.parent.touch()  # unlike a mode, a file also stops root


def fill_disk(cache, monkeypatch):
    shutil.rmtree(cache)
    monkeypatch.setattr(shutil, "disk_usage", lambda _path: SimpleNamespace(free=1))


@pytest.mark.parametrize(
    "spoil",
    [
        make_unwritable,
        fill_disk,
        pytest.param(lambda cache, _: cache.chmod(0o777), id="writable by others"),
        pytest.param(lambda cache, _: cache.chmod(0o1777), id="sticky"),
        pytest.param(lambda cache, _: cache.parent.chmod(0o777), id="parent writable by others"),
        pytest.param(lambda cache, _: os.chown(cache, 12345, 12345), id="other owner", marks=as_root),
    ],
)
def test_an_unusable_user_cache_is_reported_and_the_own_directory_is_used(base, monkeypatch, spoil):
    kit = make_kit(base / "jdk")
    spoil(choose(base / "own", kit).parent, monkeypatch)
    with capturedLogs() as logged:
        assert choose(base / "own", kit) == base / "own"
    assert str(base / "cache") in str(logged[0]["error"])


def test_an_entry_that_others_could_write_to_is_emptied(base):
    kit = make_kit(base / "jdk")
    entry = choose(base, kit)
    (entry / "planted").touch()
    entry.chmod(0o777)
    assert choose(base, kit) == entry
    assert (list(entry.iterdir()), entry.stat().st_mode & 0o777) == ([], 0o755)


def test_eviction_takes_the_least_recently_used_entries_and_spares_held_ones(base, monkeypatch):
    monkeypatch.setattr(cache_directories, "USER_CACHE_BYTES", 400)
    monkeypatch.setattr(cache_directories, "ENTRY_BYTES", 100)
    entries = {}
    for age, name in enumerate(("held", "reused", "old", "new")):
        entry = entries[name] = hold_entry(base, f"entry-{name}")
        (entry.path / "image").write_bytes(bytes(100))
        (entry.path / "unlistable").mkdir()
        (entry.path / "unlistable" / "jar").touch()
        (entry.path / "unlistable").chmod(0o311)
        os.utime(entry.path, (age, age))
        if name != "held":
            entry.release()
    hold_entry(base, "entry-reused").release()
    hold_entry(base, "entry-next").release()
    entries["held"].release()
    kept = {path.name for path in base.iterdir() if path.is_dir()}
    assert kept == {"entry-held", "entry-reused", "entry-new", "entry-next"}


def test_the_user_cache_is_in_the_home_directory_except_for_root(monkeypatch, tmp_path):
    monkeypatch.setenv("HOME", "/home/ann")
    monkeypatch.setenv("XDG_CACHE_HOME", "relative")
    monkeypatch.setattr(os, "geteuid", lambda: 1000)
    assert find_user_cache() == Path("/home/ann/.cache/javacluster/prepared")
    monkeypatch.setattr(os, "geteuid", lambda: 0)
    assert find_user_cache() == SHARED / "prepared"
    tmp_path.chmod(0o700)
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    assert find_user_cache() == SHARED / "prepared"
