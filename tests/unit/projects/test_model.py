"""The project reader, with the table of layouts that the playground's zip import shares."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from cluster.cli.project_tests import read_module_files
from cluster.projects.model import find_project_folder, read_project
from tests.support.folders import made

LAYOUTS = json.loads(
    (Path(__file__).parents[2] / "support/projects/project_layouts.json").read_text(encoding="utf-8")
)
each_layout = pytest.mark.parametrize("row", LAYOUTS, ids=[row["name"] for row in LAYOUTS])


@each_layout
def test_a_layout_gives_its_sources_tests_resources_jars_and_java_version(tmp_path, row):
    project = read_project(made(tmp_path, **row["files"]))
    assert (project.layout.name, project.layout.java_release) == (row["layout"], row["java"])
    assert list(project.jars) == row["jars"]
    modules = [{key: getattr(module, key) for key in row["modules"][0]} for module in project.modules]
    assert json.loads(json.dumps(modules)) == row["modules"]


@pytest.mark.teaching
@each_layout
def test_an_assignment_has_the_same_sources_and_resources(tmp_path, row):
    from cluster.teaching.assignments.folder import read_assignment
    from cluster.teaching.scoring.model.file_reasons import FileReason

    found = read_assignment(made(tmp_path, **row["files"], **{"1.in": "", "1.out": ""}))
    sources = {path for module in row["modules"] for path in module["sources"] + module["tests"]}
    resources = {name for module in row["modules"] for name in module["resources"] | module["test_resources"]}
    assert ({source.path for source in found.sources}, found.java_release) == (sources, row["java"])
    left_out = {Path(file.path).name for file in found.other_files if file.reason is FileReason.UNNAMED}
    assert resources <= {file.paths[0] for file in found.data} | left_out
    assert len(found.jars) == len(row["jars"])


@each_layout
def test_the_project_is_found_from_each_source_and_its_folder(tmp_path, row):
    folder = made(tmp_path, **row["files"])
    files = [folder / path for module in row["modules"] for path in module["sources"] + module["tests"]]
    found = {find_project_folder(path) for file in files for path in (file, file.parent)}
    assert found == {None if row["name"] == "plain folder" else folder}


def test_a_stray_build_file_further_up_is_ignored(tmp_path):
    folder = made(tmp_path, **{"pom.xml": "<project/>", "week1/Main.java": ""})
    assert find_project_folder(folder / "week1/Main.java") is None


def test_a_folder_of_projects_named_src_is_no_project(tmp_path):
    folder = made(tmp_path, **{"src/week1/Main.java": "", "test/notes.txt": ""})
    assert find_project_folder(folder / "src/week1/Main.java") is None


def test_a_module_gets_the_classes_that_it_uses_and_keeps_its_own_resources(tmp_path):
    files = {
        "one/src/main/java/Main.java": "class Main { }",
        "one/src/main/resources/start.txt": "1",
        "one/src/test/java/OneTest.java": 'class OneTest { Main main; Money money; String s = "pages/"; }',
        "one/pages/a.html": "",
        "one/README.md": "",
        "two/src/main/java/Main.java": "class Main { int two; }",
        "two/src/main/java/Money.java": "class Money { }",
        "two/src/main/java/other/Money.java": "package other; class Money { }",
        "two/src/main/java/Unused.java": "class Unused { }",
        "two/src/main/resources/start.txt": "2",
        "two/src/test/java/TwoTest.java": "class TwoTest { }",
    }
    project = read_project(made(tmp_path, **files))
    found = read_module_files(project, project.modules[0])
    assert list(found.sources) == ["src/main/java/Main.java", "two/src/main/java/Money.java"]
    assert list(found.tests) == ["src/test/java/OneTest.java"]
    assert found.data == {"start.txt": b"1", "src/main/resources/start.txt": b"1", "pages/a.html": b""}


@pytest.mark.teaching
@pytest.mark.parametrize(
    ("build", "folder"), [("pom.xml", "target/test-classes"), ("build.gradle", "build/resources/test")]
)
@pytest.mark.parametrize("is_named", [True, False])
def test_resources_are_in_the_builds_output_folder_if_a_source_names_it(tmp_path, build, folder, is_named):
    from cluster.teaching.assignments.folder import read_assignment

    test = f'class ATest {{ @Test void a() {{ read("{folder if is_named else "."}/a.txt"); }} }}'
    made(tmp_path, **{build: "", "src/test/java/ATest.java": test, "src/test/resources/a.txt": "a"})
    project = read_project(tmp_path)
    assert (f"{folder}/a.txt" in read_module_files(project, project.modules[0]).data) == is_named
    assert (f"{folder}/a.txt" in read_assignment(tmp_path).data[0].paths) == is_named


@pytest.mark.teaching
@pytest.mark.parametrize(
    ("header", "arguments", "root"),
    [
        ("", '"src/Kiln.java"', "src/"),
        ("", '"src", "Kiln.java"', "src/"),
        ("", '"./src/main/java/Kiln.java"', "src/main/java/"),
        ("import clay.Kiln;", '"code/clay/Kiln.java"', "code/"),
        ("package clay;", '"clay/Kiln.java"', ""),
        ("", '"src/notes.txt"', ""),
    ],
)
def test_without_starter_code_sources_are_where_a_test_reads_them(tmp_path, header, arguments, root):
    from cluster.teaching.assignments.folder import read_assignment

    test = f"{header} class KilnTest {{ @Test void reads() {{ Path.of({arguments}); }} }}"
    assert read_assignment(made(tmp_path, **{"test/KilnTest.java": test})).source_root == root
