"""`exercises export`: the grades, and a folder for each student."""

import csv
from pathlib import Path

from cluster.teaching.cli.exercises.export import write_files


def list_files(root):
    return {each.relative_to(root).as_posix(): each.read_text() for each in root.rglob("*") if each.is_file()}


def test_export_has_the_attempt_that_counts_and_the_gateways_grade(teacher):
    for text, passed in (("class Main { int best; }", 2), ("class Main { int last; }", 1)):
        teacher.world.submit(teacher.world.first, files={"files": {"Main.java": text}})
        teacher.world.respond(passed=passed)
    teacher.command("exercises", "change", "twice", "--student", "s2", "--points", "1", "--comment", "=A1")
    teacher.command("exercises", "export", "twice", "out", "--decimal", "point")
    assert list_files(Path("out/students")) == {"s1/Main.java": "class Main { int best; }"}
    rows = csv.DictReader(Path("out/grades.csv").read_text("utf-8-sig").splitlines())
    assert [(row["ID"], row["Points"], row["Comment"], row["Folder"]) for row in rows] == [
        ("s1", "2", "", "s1"),
        ("s2", "1", "'=A1", ""),
    ]
    assert "is not empty" in teacher.command("exercises", "export", "twice", "out", status=2).stderr


def test_personal_link_exports_only_its_owner(teacher):
    for credential in (teacher.world.first, teacher.world.second):
        teacher.submit(credential, passed=2)
    teacher.command("exercises", "export", f"{teacher.link}#{teacher.world.second}", "out")
    assert [*list_files(Path("out/students"))] == ["s2/Main.java"]


def test_each_file_stays_in_its_folder_and_overwrites_no_other(tmp_path):
    names = ["src/A.java", "src/a.java", "src", "../up", "/root", "C:\\x", ".git/config", "nul.txt"]
    write_files(tmp_path / "own", {name: name.encode() for name in names})
    written = list_files(tmp_path / "own")
    assert sorted(written.values()) == sorted(names)
    assert len({name.casefold() for name in written}) == len(names)
    assert (written["src/A.java"], written["src/a.java 2"]) == ("src/A.java", "src/a.java")
