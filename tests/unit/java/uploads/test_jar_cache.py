"""A worker's cache of jars."""

from __future__ import annotations

import io
import os
import random
import zipfile
from contextlib import suppress
from pathlib import Path

import pytest

from cluster.api.jars import InvalidJar
from cluster.java.uploads.class_path import ClassPath
from cluster.java.uploads.jar_cache import JarCache
from cluster.java.uploads.jar_contents import prepare_jar
from cluster.wire.jobs import Program, Upload
from tests.support.projects.jars import make_jar, read_jar

JAR = make_jar({"A.class": "a"})


def not_read() -> bytes:
    pytest.fail("a cached jar was read again")


def test_a_jar_is_read_once_and_has_a_path_only_while_it_is_used(tmp_path: Path) -> None:
    cache = JarCache(tmp_path, None, "")
    jar = cache.acquire("a", lambda: JAR, for_tests=False)
    path = Path(cache.path_of(jar))
    cache.release(cache.acquire("a", not_read, for_tests=False))
    assert path.read_bytes() == JAR
    cache.release(jar)
    assert Path(cache.path_of(cache.acquire("a", not_read, for_tests=False))).exists()
    assert not path.exists()
    cache.close()
    assert list(tmp_path.iterdir()) == []


def test_a_deleted_jar_is_read_again(tmp_path: Path) -> None:
    cache = JarCache(tmp_path, None, "")
    cache.release(cache.acquire("a", lambda: JAR, for_tests=False))
    next(tmp_path.glob("*/cached/a")).unlink()
    jar = cache.acquire("a", lambda: JAR, for_tests=False)
    assert Path(cache.path_of(jar)).read_bytes() == JAR
    cache.close()


def test_only_unused_jars_are_evicted(tmp_path: Path) -> None:
    cache = JarCache(tmp_path, None, "", capacity=1)
    cache.acquire("used", lambda: JAR, for_tests=False)
    for name in ("old", "new"):
        cache.release(cache.acquire(name, lambda: JAR, for_tests=False))
    assert sorted(path.name for path in tmp_path.glob("*/cached/*")) == ["new", "used"]
    cache.close()


def test_the_directory_of_a_killed_node_is_removed(tmp_path: Path) -> None:
    running, killed = (JarCache(tmp_path, None, "/run/libraries") for _ in range(2))
    os.close(killed._descriptor)
    new = JarCache(tmp_path, None, "/run/libraries")
    assert [Path(*cache.mounts).exists() for cache in (running, killed, new)] == [True, False, True]
    running.close()
    new.close()


@pytest.mark.exhaustive
@pytest.mark.parametrize("for_tests", [False, True])
def test_a_damaged_jar_raises_nothing_but_invalid_jar(for_tests) -> None:
    packed, chance = io.BytesIO(), random.Random(1)
    with zipfile.ZipFile(packed, "w") as archive:
        for name in ("org/junit/jupiter/A.class", "META-INF/services/ü", "b/"):
            archive.writestr(zipfile.ZipInfo(name), "org.junit.jupiter.A\n" * 3, zipfile.ZIP_DEFLATED)
    for _ in range(1000):
        data = bytearray(packed.getvalue())
        for _ in range(chance.randint(1, 4)):
            data[chance.randrange(len(data))] = chance.choice((0, 255, chance.randrange(256)))
        with suppress(InvalidJar):
            prepare_jar(bytes(data), for_tests=for_tests)


def test_mockito_is_recognized() -> None:
    assert prepare_jar(make_jar({"org/mockito/Mockito.class": ""}), for_tests=True)[1]


def test_junit_5_is_removed_for_unit_tests_only() -> None:
    engines = "META-INF/services/org.junit.platform.engine.TestEngine"
    jar = make_jar(
        {
            "org/junit/jupiter/api/Test.class": "",
            "org/junitpioneer/Extension.class": "",
            engines: "org.junit.vintage.engine.VintageTestEngine\nnet.jqwik.Engine\n",
        }
    )
    assert prepare_jar(jar, for_tests=False) == (jar, False)
    assert read_jar(prepare_jar(jar, for_tests=True)[0]) == {
        "org/junitpioneer/Extension.class": b"",
        engines: b"\nnet.jqwik.Engine\n",
    }


def test_a_retained_jar_stays_linked_after_its_job_until_it_is_released(tmp_path: Path) -> None:
    cache = JarCache(tmp_path, None, "")
    jar = cache.acquire("a", lambda: JAR, for_tests=False)
    path = Path(cache.path_of(jar))
    retained = cache.retain(jar.key)
    cache.release(jar)
    assert path.exists()
    cache.release(retained)
    assert not path.exists()
    cache.close()


def test_c5_a_jar_is_prepared_once_for_each_tenant(tmp_path: Path) -> None:
    """The compiler caches a jar's index by its key."""
    cache = JarCache(tmp_path, None, "")
    program = Program((), uploads=(Upload("files", "a" * 64, name="a.jar", jar=True),))
    reads, keys = [], []
    for tenant in ("ann", "bob", "ann"):
        linked = ClassPath(cache, tenant).link(program, lambda _hash, name=tenant: reads.append(name) or JAR)
        keys.append(linked.support.jars[0].key)
    cache.close()
    assert reads == ["ann", "bob"]
    assert keys[0] == keys[2] != keys[1]
