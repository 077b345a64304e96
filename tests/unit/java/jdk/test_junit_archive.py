"""Which JVMs may use the CDS archive with JUnit's classes."""

from __future__ import annotations

import zipfile
from pathlib import Path

import pytest

from cluster.java.jdk import cds_archive, linked_jars, modules_image
from cluster.java.jdk.artifact_cache import JUNIT_LOCK, Artifact, locked
from cluster.java.jdk.find import Jdk
from cluster.java.jdk.startup import Launch

CLASSES = {
    "junit5": ("org/junit/A.class", "module-info.class"),
    "junit4": ("org/junit/Old.class", "org/hamcrest/A.class"),
    "junit-vintage": ("org/junit/vintage/A.class",),
    "hamcrest": ("org/hamcrest/A.class",),
    "other": ("org/other/A.class", "module-info.class"),
    "fork": ("org/junit/A.class",),
}


def touch_all(_java, plans, _trainer, _kind=""):
    for plan in plans:
        plan.path.touch()
    return plans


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
    monkeypatch.setattr(cds_archive, "ensure", touch_all)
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


@pytest.mark.parametrize(("provider", "is_named"), [("", True), ("org.other.Engine", False)])
def test_the_engines_are_named_only_if_junit_has_no_other_service(launch, tmp_path, provider, is_named):
    engine = "org.junit.jupiter.engine.JupiterTestEngine"
    with zipfile.ZipFile(tmp_path / "libraries/junit5/10-a.jar", "a") as jar:
        jar.writestr("META-INF/services/org.junit.platform.engine.TestEngine", f"{engine}\n{provider}")
    assert launch.prepare("")
    flag = f"-Djavacluster.engines={engine}"
    assert (flag in launch.class_path(for_program=True, tested_with=["junit5"])) is is_named
    assert flag not in launch.class_path(for_program=True, tested_with=["junit5", "other"])


def test_archived_classes_do_not_hide_those_of_another_library(launch):
    assert not uses_junit(launch, "fork", "junit5")


@pytest.mark.parametrize(
    ("libraries", "archived"),
    [
        ("junit-vintage junit4 junit5 other", "junit-vintage junit4 junit5"),
        ("junit4 junit5", "junit5"),
        ("hamcrest junit-vintage junit4 junit5", "junit5"),
        ("fork junit-vintage junit4 junit5", ""),
    ],
)
def test_jvm_gets_the_largest_archive_that_adds_and_hides_no_class(launch, libraries, archived):
    class_path = launch.class_path(for_program=True, classes="/app", tested_with=libraries.split())[-1]
    assert [Path(jar).parent.name for jar in class_path.split(":")[:-1]] == archived.split()


def test_an_outdated_archive_is_removed_and_a_missing_one_is_not_used(launch, tmp_path):
    current, _other = tmp_path.glob("*-junit-*.jsa")
    current.unlink()
    launch.drop_outdated()
    assert not uses_junit(launch, "junit5")


@pytest.mark.parametrize("failure", ["", "linking", "archiving"])
def test_linked_jars_are_mounted_only_with_their_archive(launch, tmp_path, monkeypatch, failure):
    image, linked = tmp_path / "image-0.modules", tmp_path / "linked-0"
    image.touch()
    (linked / "junit5").mkdir(parents=True)

    def ensure(java, plans, trainer, _kind=""):
        fails = failure == "archiving" and str(linked / "junit5") in java
        return [] if fails else touch_all(java, plans, trainer)

    monkeypatch.setattr(cds_archive, "ensure", ensure)
    monkeypatch.setattr(modules_image, "prepare", lambda *_: Artifact(image))
    monkeypatch.setattr(linked_jars, "prepare", lambda *_: None if failure == "linking" else Artifact(linked))
    kit, harness = Jdk(Path("/jdk"), "17.0.1", ()), next(tmp_path.glob("harness-*.jar"))
    launch.release()
    confined = Launch(kit, harness, confined=True, libraries=tmp_path / "libraries")
    assert confined.prepare("bwrap")

    def find_mount(*libraries, for_program=True):
        mounts = confined.mounted_files(for_program=for_program, tested_with=libraries)
        return mounts.get(str(linked / "junit5"))

    assert "10-a.jar" in confined.class_path(for_program=True, tested_with=["junit5"])[-1]
    assert find_mount("junit5") == (None if failure else "/run/libraries/junit5")
    assert find_mount() is find_mount("fork", "junit5") is find_mount("junit5", for_program=False) is None
    confined.release()


@pytest.fixture
def early_launch(launch, tmp_path):
    """Provide a second node's launch, which is not prepared yet."""
    harness = next(tmp_path.glob("harness-*.jar"))
    early = Launch(Jdk(Path("/jdk"), "17.0.1", ()), harness, confined=False, libraries=tmp_path / "libraries")
    yield early
    early.release()


def remove_junit_archives(directory):
    for archive in directory.glob("*-junit-*.jsa"):
        archive.unlink()


def test_a_start_is_the_first_while_the_cache_has_no_archive_for_programs(early_launch, tmp_path):
    assert not early_launch.is_first_start()
    next(tmp_path.glob("*-bare.jsa")).unlink()
    assert early_launch.is_first_start()


def test_archives_that_exist_are_not_deferred(early_launch):
    assert early_launch.prepare("", defer_junit=True)
    assert early_launch.deferred_junit is None
    assert uses_junit(early_launch, "junit5")


def test_missing_archives_are_deferred_and_another_nodes_work_on_them_blocks_no_start(early_launch, tmp_path):
    remove_junit_archives(tmp_path)
    with locked(tmp_path, JUNIT_LOCK):
        assert early_launch.prepare("", defer_junit=True)
        with pytest.raises(BlockingIOError):
            early_launch.deferred_junit()
    assert not uses_junit(early_launch, "junit5")
    early_launch.use_junit(early_launch.deferred_junit())
    assert uses_junit(early_launch, "junit5")


def test_deferred_archives_are_not_used_after_an_update_of_the_jdk(early_launch, tmp_path):
    remove_junit_archives(tmp_path)
    early_launch.prepare("", defer_junit=True)
    archives = early_launch.deferred_junit()
    next(tmp_path.glob("*-bare.jsa")).unlink()
    early_launch.drop_outdated()
    early_launch.use_junit(archives)
    assert not uses_junit(early_launch, "junit5")
