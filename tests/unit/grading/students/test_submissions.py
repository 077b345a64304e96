"""Finding each student in folders, zip files and the exports of learning platforms."""

from __future__ import annotations

import os
from collections.abc import Mapping
from pathlib import Path

import pytest

from cluster.errors import JobError
from cluster.grading.files.contents import contents_of
from cluster.grading.model.submission import Submission
from cluster.grading.students.submissions import find_submissions, submissions_in
from tests.support.grading_files import made
from tests.support.grading_submissions import BANK, MAIN, folder
from tests.support.zips import zip_bytes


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


LAYOUTS = {
    "moodle": (
        {
            "Ann Lee_101_assignsubmission_file/Bank.java": BANK,
            "Jürgen Groß_102_assignsubmission_file_/src/Bank.java": BANK,
            "Jürgen Groß_102_assignsubmission_onlinetext/onlinetext.html": "<p>please be kind</p>",
        },
        {"Ann Lee": ["Bank.java"], "Jürgen Groß": ["Bank.java"]},
        {("101", "", "moodle"), ("102", "", "moodle")},
    ),
    "moodle, all in one folder": (
        {"Ann Lee_101_assignsubmission_file_Bank.java": BANK, "Bo_7_assignsubmission_file_a b.java": BANK},
        {"Ann Lee": ["Bank.java"], "Bo": ["Bank.java"]},
        {("101", "", "moodle"), ("7", "", "moodle")},
    ),
    "canvas": (
        {
            "leeann_4001_90001_Bank.java": BANK,
            "leeann_4001_90002_Account-1.java": "public class Account { }",
            "grossjürgen_LATE_4002_90003_Bank-2.java": BANK,
            "bo_4003_text.html": "no file",
        },
        {"leeann": ["Account.java", "Bank.java"], "grossjürgen": ["Bank.java"], "bo": []},
        {("4001", "", "canvas"), ("4002", "", "canvas"), ("4003", "", "canvas")},
    ),
    "blackboard": (
        {
            "Sheet 3_ann01_attempt_2026-01-31-08-00-00.txt": "Name: Ann Lee (ann01)\nAssignment: Sheet 3\n",
            "Sheet 3_ann01_attempt_2026-01-31-08-00-00_Bank.java": "public class Bank { int last; }",
            "Sheet 3_ann01_attempt_2026-01-30-08-00-00_Bank.java": BANK,
            "Sheet 3_bo_attempt_2026-01-30-08-00-00_Bank.java": BANK,
        },
        {"Ann Lee": ["Bank.java"], "bo": ["Bank.java"]},
        {("", "ann01", "blackboard"), ("", "bo", "blackboard")},
    ),
    "ilias": (
        {"Abgaben/Lee_Ann_ann01_55/Bank.java": BANK, "Abgaben/Groß_Jürgen_jg_56/Bank.java": BANK},
        {"Ann Lee": ["Bank.java"], "Jürgen Groß": ["Bank.java"]},
        {("55", "ann01", "ilias"), ("56", "jg", "ilias")},
    ),
    "github classroom": (
        {
            "bank-submissions/bank-ann/src/Bank.java": BANK,
            "bank-submissions/bank-bo/src/main/java/Bank.java": BANK,
        },
        {"ann": ["Bank.java"], "bo": ["Bank.java"]},
        {("", "", "")},
    ),
    "a zip file each": (
        {
            "ann.zip": zip_bytes({"Bank.java": BANK}),
            "bo.zip": zip_bytes({"bo/Bank.java": BANK}),
            "list.csv": "a",
        },
        {"ann": ["Bank.java"], "bo": ["Bank.java"]},
        {("", "", "")},
    ),
    "a source each": (
        {"ann.java": MAIN, "bo.java": MAIN},
        {"ann": ["Main.java"], "bo": ["Main.java"]},
        {("", "", "")},
    ),
}


@pytest.mark.parametrize("zipped", [False, True])
@pytest.mark.parametrize("layout", LAYOUTS)
def test_exports_of_learning_platforms_are_understood(tmp_path: Path, layout: str, zipped: bool) -> None:
    files, students, identities = LAYOUTS[layout]
    if zipped:
        (tmp_path / "export.zip").write_bytes(zip_bytes(files))
        found = submissions_in([tmp_path / "export.zip"])
    else:
        found = submissions_in([folder(tmp_path / "export", files)])
    assert sources_by_student(found) == students
    assert {(each.student.number, each.student.login, each.student.platform) for each in found} == identities


def test_the_last_attempt_counts(tmp_path: Path) -> None:
    found = submissions_in([folder(tmp_path, LAYOUTS["blackboard"][0])])
    (ann,) = [each for each in found if each.student.login == "ann01"]
    assert "last" in contents_of(ann.files).sources["Bank.java"]
    assert "2 attempts" in ann.notes[0]


ONE = {
    "a project": {
        "Abgabe/Bank/src/main/java/de/uni/Bank.java": "package de.uni;" + BANK,
        "Abgabe/Bank/pom.xml": "",
    },
    "packages alone": {"de/uni/Bank.java": "package de.uni;" + BANK},
    "two packages": {"a/A.java": "package a; class A { }", "b/B.java": "package b; class B { }"},
    "a main class and a folder": {"Main.java": MAIN, "util/Util.java": "package util; class Util { }"},
    "a zip file in one": {"x.zip": zip_bytes({"y/z.zip": zip_bytes({"Bank.java": BANK})})},
}


@pytest.mark.parametrize("files", ONE.values(), ids=ONE)
def test_one_submission_is_one(tmp_path: Path, files: Mapping[str, str | bytes]) -> None:
    (tmp_path / "Ann.zip").write_bytes(zip_bytes(files))
    (found,) = submissions_in([tmp_path / "Ann.zip"])
    assert found.student.name == "Ann"
    assert contents_of(found.files).sources


def test_each_path_may_be_a_submission(tmp_path: Path) -> None:
    folder(tmp_path, {"ann/Bank.java": BANK, "bo.java": BANK, "cy.zip": zip_bytes({"Bank.java": BANK})})
    paths = [tmp_path / "ann", tmp_path / "bo.java", tmp_path / "cy.zip"]
    assert sources_by_student(submissions_in(paths)) == {name: ["Bank.java"] for name in ("ann", "bo", "cy")}
    with pytest.raises(JobError, match="no submissions"):
        submissions_in([folder(tmp_path / "none", {".DS_Store": ""})])


def test_a_submission_that_was_exported_again_replaces_the_earlier_one(tmp_path: Path) -> None:
    name = "Ann_1_assignsubmission_file/Bank.java"
    for place, text, time in (("new", "class New { }", 2e9), ("old", "class Old { }", 1e9)):
        folder(tmp_path / place, {name: text, f"{place}_2_assignsubmission_file/Bank.java": BANK})
        os.utime(tmp_path / place / name, (time, time))
    for places in (("new", "old"), ("old", "new")):
        ann, *others = submissions_in([tmp_path / place for place in places])
        assert list(contents_of(ann.files).sources.values()) == ["class New { }"]
        assert (ann.student.name, ann.notes[0][:23], len(others)) == ("Ann", "2 submissions: that of ", 1)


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
