"""Clusters of one user share the prepared JDK, and survive damage to it."""

from __future__ import annotations

import os
import shutil
import tempfile
from pathlib import Path

import pytest

from cluster.client import Client, Retry
from cluster.java.jdk.artifact_cache import is_intact
from tests.integration.live import eventually, live_cluster

pytestmark = pytest.mark.lengthy


@pytest.fixture
def cache(monkeypatch):
    """Provide an empty user cache that programs may enter."""
    with tempfile.TemporaryDirectory(prefix="javacluster-") as name:
        Path(name).chmod(0o755)
        monkeypatch.setenv("XDG_CACHE_HOME", name)
        yield Path(name, "javacluster", "prepared")


def run(cluster, text):
    source = f'class A {{ public static void main(String[] a) {{ System.out.print("{text}"); }} }}'
    return Client(f"http://127.0.0.1:{cluster.http_port}", retry=Retry(tries=100)).run(source).runs[0].stdout


def list_archives(cache):
    return {path.name: path.stat().st_mtime_ns for path in cache.glob("entry-*/image-*.jsa")}


def test_a_second_cluster_reuses_the_cache_repairs_it_and_survives_its_removal(cache, tmp_path):
    with live_cluster(tmp_path / "first", peers=1) as cluster:
        assert run(cluster, "first") == "first"
    archives = list_archives(cache)
    (jar,) = cache.glob("entry-*/harness-*.jar")
    (image,) = cache.glob("entry-*/image-*.modules")
    compiled = jar.stat().st_ino
    os.truncate(image, image.stat().st_size // 2)

    with live_cluster(tmp_path / "second", peers=1) as cluster:
        assert run(cluster, "second") == "second"
        assert is_intact(image)
        assert jar.stat().st_ino == compiled
        assert list_archives(cache).keys() == archives.keys() != set()
        assert not (tmp_path / "second" / "java").exists()

        shutil.rmtree(cache, ignore_errors=True)
        eventually(lambda: list(cache.glob("entry-*/harness-lock")), "the JDK is prepared again")
        assert [run(cluster, number) for number in range(6)] == list("012345")
