"""The exports of Moodle, Canvas, Blackboard, ILIAS and GitHub Classroom."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from cluster.teaching.class_grading.students.submissions import submissions_in
from cluster.teaching.scoring.files.contents import contents_of
from cluster.teaching.scoring.model.submission import Submission
from tests.support.grading_submissions import BANK, MAIN, folder
from tests.support.zips import zip_bytes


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


def test_a_submission_that_was_exported_again_replaces_the_earlier_one(tmp_path: Path) -> None:
    name = "Ann_1_assignsubmission_file/Bank.java"
    for place, text, time in (("new", "class New { }", 2e9), ("old", "class Old { }", 1e9)):
        folder(tmp_path / place, {name: text, f"{place}_2_assignsubmission_file/Bank.java": BANK})
        os.utime(tmp_path / place / name, (time, time))
    for places in (("new", "old"), ("old", "new")):
        ann, *others = submissions_in([tmp_path / place for place in places])
        assert list(contents_of(ann.files).sources.values()) == ["class New { }"]
        assert (ann.student.name, ann.notes[0][:23], len(others)) == ("Ann", "2 submissions: that of ", 1)


@pytest.mark.parametrize("name", ["/texteenligne.html", "/نص في وضع متصل", "_texteenligne.html"])
def test_online_text_is_found_under_a_translated_name(tmp_path, name):
    page = "<!DOCTYPE html><html><body><pre>public class Bank { }</pre></body></html>"
    (ann,) = submissions_in([folder(tmp_path, {f"Ann_1_assignsubmission_onlinetext{name}": page})])
    assert contents_of(ann.files).sources == {"Bank.java": "public class Bank { }"}


def test_late_work_in_canvas_has_a_status(tmp_path):
    found = submissions_in([folder(tmp_path, LAYOUTS["canvas"][0])])
    assert {each.student.name: each.status for each in found if each.status} == {"grossjürgen": "late"}
