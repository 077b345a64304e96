"""Tests of a project that `javacluster test` does not run."""

from pathlib import Path

from cluster.cli.testing.project_run import describe_stray_tests
from cluster.projects.model import read_project

TEST = "import org.junit.jupiter.api.*; class T { @Test void t() {} }"

FILES = {
    "pom.xml": "<project/>",
    "src/main/java/Checks.java": "import org.junit.jupiter.api.Assertions; class Checks {}",
    "src/main/java/MainTest.java": TEST,
    "src/main/kotlin/App.kt": "",
    "src/test/java/RunTest.java": TEST,
    "src/test/kotlin/AppTest.kt": "",
    "src/test/resources/Sample.java": TEST,
    "src/test/resources/sample.groovy": "",
    "target/CopiedTest.java": TEST,
    "unit/OtherTest.java": TEST,
}


def test_misplaced_tests_and_those_of_other_languages_are_named(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    for name, text in FILES.items():
        Path(name).parent.mkdir(parents=True, exist_ok=True)
        Path(name).write_text(text, encoding="utf-8")
    project = read_project(Path())
    assert describe_stray_tests(project, bool) == [
        "the tests in src/main/java/MainTest.java, unit/OtherTest.java do not run: "
        "move them to a folder of the project's tests",
        "the tests in src/test/kotlin/AppTest.kt do not run: Kotlin is not supported",
    ]
    assert describe_stray_tests(project, lambda path: path.startswith("src/test/java/")) == []


def test_linked_folders_and_broken_links_are_named(tmp_path, monkeypatch):
    tests = tmp_path / "project/src/test/java"
    tests.mkdir(parents=True)
    (tmp_path / "common").mkdir()
    monkeypatch.chdir(tmp_path / "project")
    Path("pom.xml").write_text("<project/>", encoding="utf-8")
    Path("target").symlink_to(tmp_path / "common")
    (tests / "more").symlink_to(tmp_path / "common")
    (tests / "GoneTest.java").symlink_to(tmp_path / "gone")
    assert describe_stray_tests(read_project(Path()), bool) == [
        "src/test/java/more is not read: links to folders are not followed; copy the files instead",
        "src/test/java/GoneTest.java is not read: the link leads to no file",
    ]
