"""The check that follows hostile programs reports their changes to the cache, and not other nodes' work."""

import os
import shutil

import pytest

from cluster.java.jdk.artifact_cache import Artifact, discard, locked
from tests.hostile import rest

OWN_ENTRY = "entry-0000000000000001"
OTHER_ENTRY = "entry-0000000000000002"
HELD = f"{OWN_ENTRY}/root-000000000000000a"


def write(path, text):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)


@pytest.fixture
def cache(tmp_path, monkeypatch):
    """A cache in which this process holds one entry and one artifact, as a node does."""
    monkeypatch.setattr(rest, "SHARED", tmp_path)
    monkeypatch.setattr(rest, "find_user_cache", lambda: tmp_path)
    write(tmp_path / HELD / "lib/libc.so.6", "old")
    write(tmp_path / f"{HELD}.sha256", "old")
    entry = Artifact(tmp_path / OWN_ENTRY)
    artifact = Artifact(tmp_path / HELD)
    yield tmp_path
    artifact.release()
    entry.release()


def read(cache):
    return rest.read_host(os.getpid(), cache)


def describe_changes(before, cache):
    return "\n".join(rest.find_changes(before, read(cache)).get("cache", ()))


@pytest.mark.parametrize(
    "name", [OTHER_ENTRY, f"{OWN_ENTRY}/jdk-000000000000000b", "java-25/root-000000000000000c"]
)
def test_host_check_ignores_an_artifact_that_another_node_evicts_and_rebuilds(cache, name):
    write(cache / name / "file", "old")
    before = read(cache)
    assert discard(cache / name)
    write(cache / name / "file", "rebuilt")
    assert describe_changes(before, cache) == ""


def test_host_check_ignores_another_node_that_starts_from_the_same_entry(cache):
    before = read(cache)
    with locked(cache / OWN_ENTRY):
        write(cache / OWN_ENTRY / "build-image-x/names", "new")
        write(cache / OWN_ENTRY / "jars-000000000000000d/cached/jar", "new")
    assert describe_changes(before, cache) == ""


@pytest.mark.parametrize(
    "name",
    [
        f"{HELD}/lib/libc.so.6",
        f"{HELD}/etc/java-17-openjdk/mark",
        f"{HELD}.sha256",
        f"{OWN_ENTRY}/mark",
        "mark",
    ],
)
def test_host_check_reports_a_write_to_a_held_artifact_or_beside_it(cache, name):
    before = read(cache)
    write(cache / name, "changed")
    assert str(cache / name) in describe_changes(before, cache)


def test_host_check_reports_the_removal_of_a_held_artifact(cache):
    before = read(cache)
    shutil.rmtree(cache / HELD)
    assert "libc.so.6" in describe_changes(before, cache)


def test_host_check_reports_an_unheld_artifact_in_the_state_directory(tmp_path):
    before = rest.read_host(os.getpid(), tmp_path)
    write(tmp_path / OTHER_ENTRY, "new")
    assert "state" in rest.find_changes(before, rest.read_host(os.getpid(), tmp_path))
