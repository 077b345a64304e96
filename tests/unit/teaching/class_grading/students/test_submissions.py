"""Finding each student in folders and zip files."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path

import pytest

from cluster.errors import JobError
from cluster.teaching.class_grading.students.submissions import find_submissions, submissions_in
from cluster.teaching.scoring.files.contents import contents_of
from cluster.teaching.scoring.model.submission import Submission
from tests.support.folders import made
from tests.support.projects.zips import zip_bytes
from tests.support.teaching.grading_submissions import BANK, MAIN, folder


@pytest.mark.parametrize(
    ("names", "students", "reported"),
    [
        ("a/team_1_4711_901_Bank.java a/notes.txt", "team_1:4711", "notes.txt"),
        ("a/lee_LATE_4711_901_2_Bank.java", "lee:4711", ""),
        ("a/anon_Xa3_901_Bank.java a/anon_Xa3_902_B.java", "anon_Xa3:anon_Xa3", ""),
        ("a/ann/Bank.java a/bo/Bank.java a/cy.java a/x.pdf", "ann: bo: cy:", "x.pdf"),
        ("a/ann/Bank.java a/bo/Bank.java late/cy/Bank.java", "ann: bo: cy:", ""),
        ("a/hw-ann/Bank.java a/hw-bo/Bank.java b/hw-ann/src/Bank.java", "ann: bo:", ""),
    ],
)
def test_each_file_is_assigned_or_reported(tmp_path, names, students, reported):
    made(tmp_path, **dict.fromkeys(names.split(), BANK))
    found, warnings = find_submissions(sorted(tmp_path.iterdir()))
    assert [f"{each.student.name}:{each.student.number}" for each in found] == students.split()
    assert [warning.rpartition(": ")[2] for warning in warnings] == reported.split()


def sources_by_student(found: list[Submission]) -> dict[str, list[str]]:
    return {each.student.name: sorted(contents_of(each.files).sources) for each in found}


ONE = {
    "a project": {
        "Abgabe/Bank/src/main/java/de/uni/Bank.java": "package de.uni;" + BANK,
        "Abgabe/Bank/pom.xml": "",
    },
    "packages alone": {"de/uni/Bank.java": "package de.uni;" + BANK},
    "two packages": {"a/A.java": "package a; class A { }", "b/B.java": "package b; class B { }"},
    "a package, jars and data": {
        "game/A.java": "package game; class A { }",
        "javalib/u.jar": "",
        "maps/1.txt": "",
    },
    "a package and its tests": {
        "game/A.java": "package game; class A { }",
        "test/game/T.java": "package game; class T { }",
    },
    "a main class and a folder": {"Main.java": MAIN, "util/Util.java": "package util; class Util { }"},
    "a zip file in one": {"x.zip": zip_bytes({"y/z.zip": zip_bytes({"Bank.java": BANK})})},
}


@pytest.mark.parametrize("files", ONE.values(), ids=ONE)
def test_one_submission_is_one(tmp_path: Path, files: Mapping[str, str | bytes]) -> None:
    (tmp_path / "Ann.zip").write_bytes(zip_bytes(files))
    (found,) = submissions_in([tmp_path / "Ann.zip"])
    assert found.student.name == "Ann"
    assert contents_of(found.files).sources


@pytest.mark.parametrize("top", ["", "Bank/"])
def test_project_with_nothing_beside_src_keeps_its_tests_apart(tmp_path: Path, top: str) -> None:
    files = {f"{top}src/main/java/Bank.java": BANK, f"{top}src/test/java/Helper.java": "class Helper { }"}
    (tmp_path / "Ann.zip").write_bytes(zip_bytes(files))
    assert sources_by_student(submissions_in([tmp_path / "Ann.zip"])) == {"Ann": ["Bank.java"]}


@pytest.mark.parametrize(
    "others",
    [
        {"bo/A.java": "class A { }"},
        {"bo.zip": zip_bytes({"A.java": ""})},
        {"bo/A.java": "package bo; class A { }"},
    ],
)
def test_a_package_beside_other_programs_is_a_student_with_a_doubt(tmp_path, others):
    files = {"ann/A.java": "package ann; class A { }", "cy/x.pdf": "", **others}
    found = submissions_in([folder(tmp_path, files)])
    assert [each.student.name for each in found] == ["ann", "bo", "cy"]
    assert "may be a Java package" in found[0].doubts[0].cause


def test_each_path_may_be_a_submission(tmp_path: Path) -> None:
    folder(tmp_path, {"ann/Bank.java": BANK, "bo.java": BANK, "cy.zip": zip_bytes({"Bank.java": BANK})})
    paths = [tmp_path / "ann", tmp_path / "bo.java", tmp_path / "cy.zip"]
    assert sources_by_student(submissions_in(paths)) == {name: ["Bank.java"] for name in ("ann", "bo", "cy")}
    with pytest.raises(JobError, match="no submissions"):
        submissions_in([folder(tmp_path / "none", {".DS_Store": ""})])


def test_students_of_the_same_name_are_told_apart(tmp_path: Path) -> None:
    files = {"Ann_1_assignsubmission_file/A.java": BANK, "Ann_2_assignsubmission_file/A.java": BANK}
    assert [each.student.name for each in submissions_in([folder(tmp_path, files)])] == ["Ann", "Ann (2)"]


@pytest.mark.parametrize(
    "files",
    [
        {"Ann Lee_1_assignsubmission_file/Bank.java": BANK, "Bo_2_assignsubmission_file/Bank.class": "x"},
        {"Ann Lee_1_assignsubmission_file/Bank.java": BANK, "Bo_2_assignsubmission_file/": ""},
        {"leeann_1_11_Bank.java": BANK, "bo_2_12_Bank.class": "x"},
        {"ann/Bank.java": BANK, "cy/Bank.java": BANK, "bo/Bank.class": "x", "bin/Bank.class": "x"},
        {"ann/Bank.java": BANK, "cy/Bank.java": BANK, "bo/": "", ".git/x": "x"},
        {"class/ann.java": BANK, "class/cy.java": BANK, "class/BO.JAVA": BANK},
        {"class/ann.java": BANK, "class/cy.java": BANK, "class/bo.java.txt": BANK},
    ],
)
@pytest.mark.parametrize("zipped", [False, True])
def test_nobody_who_handed_something_in_is_missing(
    tmp_path: Path, files: Mapping[str, str], zipped: bool
) -> None:
    if zipped:
        (tmp_path / "all.zip").write_bytes(zip_bytes(files))
    else:
        for name, text in files.items():
            if name.endswith("/"):
                (tmp_path / "all" / name).mkdir(parents=True)
            else:
                folder(tmp_path / "all", {name: text})
    found = submissions_in([tmp_path / ("all.zip" if zipped else "all")])
    names = [each.student.name.casefold() for each in found]
    assert names in (["ann", "bo", "cy"], ["ann lee", "bo"], ["bo", "leeann"])


@pytest.mark.parametrize("name", ["handed-in", "Hand-ins", "turned_in 2", "submitted", "export"])
def test_the_only_student_of_a_class_keeps_their_name(tmp_path, name):
    (found,), warnings = find_submissions([made(tmp_path / name, **{"ann/Bank.java": BANK})])
    assert (found.student.name, warnings) == ("ann", [])


@pytest.mark.parametrize(("inner", "name"), [("ann", "ann"), ("src", "week3"), ("bank", "week3")])
def test_folder_that_may_be_a_class_of_one_is_a_doubt(tmp_path, inner, name):
    (found,) = submissions_in([made(tmp_path / "week3", **{f"{inner}/Bank.java": BANK})])
    assert (found.student.name, bool(found.doubts)) == (name, name == "ann")


@pytest.mark.parametrize(
    ("folders", "students"), [("week2 week3", "ann"), ("week2 bo", "bo week2"), ("bo cy", "bo cy")]
)
def test_folders_of_the_assignments_project_are_not_students(tmp_path, folders, students):
    project = made(tmp_path / "task", **{"week2/src/Bank.java": BANK, "week3/src/Bank.java": BANK})
    copy = made(tmp_path / "ann", **{f"{name}/src/Bank.java": BANK for name in folders.split()})
    assert [each.student.name for each in submissions_in([copy], project=project)] == students.split()
