"""The paths of an assignment's data files, and the files that are left out before any run."""

import pytest

from cluster.teaching.assignments.folder import read_assignment
from tests.support.folders import made


def read(folder, code, paths, **files):
    test = f"import org.junit.Test; class Checks {{ @Test void a() {{ {code} }} }}"
    return read_assignment(
        made(folder, **{"Checks.java": test, **dict.fromkeys(paths.split(), "x"), **files})
    )


@pytest.mark.parametrize(
    ("code", "paths", "expected"),
    [
        ('f("note.txt");', "tests/files/note.txt", "note.txt tests/files/note.txt"),
        ('f("in/May.txt");', "may.txt", "in/May.txt may.txt"),
        ('f("day" + n + ".txt");', "old/day1.txt", "day1.txt old/day1.txt"),
        ('f("maps/" + name);', "game/maps/a.txt", "game/maps/a.txt maps/a.txt"),
        ('f("note.txt");', "a/note.txt b/note.txt", "a/note.txt b/note.txt"),
        ('f("may.txt"); f("nowhere/may.txt");', "may.txt", "may.txt"),
        ('f("out.txt"); g("want", "out.txt");', "want/out.txt", "want/out.txt"),
        ('new FileWriter("save.txt");', "examples/save.txt", "examples/save.txt"),
        ('f("../may.txt");', "may.txt", "may.txt"),
    ],
)
def test_only_file_of_a_name_is_also_at_the_named_path(tmp_path, code, paths, expected):
    assert sorted(read(tmp_path, code, paths).data_paths) == expected.split()


@pytest.mark.parametrize(
    ("code", "kept"),
    [
        ('f("a.txt");', "a.txt"),
        ('f("1, a.txt, b.txt");', "a.txt b.txt"),
        ('f("case" + n);', "case1.txt"),
        ('f("list.dat");', "b.txt list.dat"),
        ('new File(".").listFiles();', "a.txt b.txt case1.txt list.dat notes.txt"),
    ],
)
def test_file_that_nothing_names_is_left_out(tmp_path, code, kept):
    assignment = read(tmp_path, code, "a.txt b.txt case1.txt notes.txt", **{"list.dat": "b.txt"})
    assert sorted(assignment.data_paths) == kept.split()
    assert ("notes.txt" in [file.path for file in assignment.spare_data]) is ("notes.txt" not in kept)


def test_file_outside_the_setting_files_is_only_for_the_tests_that_name_it(tmp_path):
    assignment = read(tmp_path, 'f("b.txt");', "a.txt b.txt c.txt", **{"assignment.yml": "files: [a.txt]"})
    assert {file.path: file.is_secret for file in assignment.data} == {"a.txt": False, "b.txt": True}


def test_document_that_an_input_names_is_a_data_file(tmp_path):
    files = {"1.in": "page.html", "1.out": "1", "page.html": "<p>", "notes.md": ""}
    assert read_assignment(made(tmp_path, **files)).data_paths == {"page.html"}


def test_solution_inside_the_sources_is_a_doubt(tmp_path):
    source = {"src/main/java/bank/solution/Account.java": "package bank; class Account { }"}
    (doubt,) = read(tmp_path, "", "", **source).warnings
    assert doubt.answers[0].settings == {"solution": "src/main/java/bank/solution"}
    settings = {"assignment.yml": "solution: src/main/java/bank/solution"}
    answered = read(tmp_path, "", "", **settings)
    assert (len(answered.solution), answered.warnings) == (1, ())


@pytest.mark.parametrize(
    ("code", "paths", "folders"),
    [
        ("", "saved/.gitkeep", "saved"),
        ('f("out/plan.txt");', "out/old.bin other/old.bin", "out"),
        ("", "src/A.java src/resources/.gitkeep solution/A.java solution/saved/.gitkeep", ""),
        ('f("src/saved/a.txt");', "src/A.java src/saved/.gitkeep", "src/saved"),
    ],
)
def test_folder_exists_if_it_is_empty_or_named(tmp_path, code, paths, folders):
    assert read(tmp_path, code, paths).output_folders == tuple(folders.split())


@pytest.mark.parametrize(
    ("files", "locked"),
    [
        ({}, "a.txt"),
        ({"solution/Tax.java": "class Tax { }", "solution/a.txt": "changed"}, "b.txt"),
        ({"assignment.yml": "student_files: [a.txt]"}, ""),
    ],
)
def test_resource_is_locked_unless_students_are_to_change_it(tmp_path, files, locked):
    project = {"pom.xml": "<project/>", "src/main/resources/a.txt": "x", "src/main/resources/b.txt": "x"}
    project["src/test/java/T.java"] = 'import org.junit.Test; class T { @Test void a() { f("/a.txt"); } }'
    assignment = read_assignment(made(tmp_path, **project, **files))
    assert [file.path for file in assignment.data if not assignment.can_replace(file)] == locked.split()
