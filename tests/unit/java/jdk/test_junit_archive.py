"""Which JVMs may use the CDS archive with JUnit's classes."""

from __future__ import annotations

import zipfile
from pathlib import Path

import pytest

from cluster.java.jdk import cds_archive
from cluster.java.jdk.find import Jdk
from cluster.java.jdk.startup import Launch

CLASSES = {
    "junit5": ("org/junit/A.class", "module-info.class"),
    "other": ("org/other/A.class", "module-info.class"),
    "fork": ("org/junit/A.class",),
}


@pytest.fixture
def launch(tmp_path, monkeypatch):
    for library, names in CLASSES.items():
        (tmp_path / "libraries" / library).mkdir(parents=True)
        with zipfile.ZipFile(tmp_path / "libraries" / library / "10-a.jar", "w") as jar:
            for name in names:
                jar.writestr(name, b"")
    harness = tmp_path / "harness-0123456789abcdef.jar"
    harness.touch()
    (tmp_path / f"{harness.stem}-bare-junit-{'0' * 16}.jsa").touch()
    monkeypatch.setattr(cds_archive, "ensure", lambda _java, path, *_rest: path.touch() is None)
    launch = Launch(
        Jdk(Path("/jdk"), "17.0.1", ()), harness, confined=False, libraries=tmp_path / "libraries"
    )
    assert launch.prepare("")
    yield launch
    launch.release()


def uses_junit(launch, *libraries):
    archive, *_, class_path = launch.class_path(for_program=True, classes="/app", tested_with=libraries)
    assert ("-junit-" in archive) == class_path.endswith("/junit5/10-a.jar:/app") == (class_path != "/app")
    return class_path != "/app"


def test_only_jvms_for_tests_with_junit_get_its_classes(launch):
    assert uses_junit(launch, "junit5")
    assert uses_junit(launch, "other", "junit5")
    assert not uses_junit(launch)
    assert not uses_junit(launch, "other")


def test_archived_classes_do_not_hide_those_of_another_library(launch):
    assert not uses_junit(launch, "fork", "junit5")


def test_an_outdated_archive_is_removed_and_a_missing_one_is_not_used(launch, tmp_path):
    (current,) = tmp_path.glob("*-junit-*.jsa")
    current.unlink()
    launch.drop_outdated()
    assert not uses_junit(launch, "junit5")
