"""The exports of Moodle, Canvas, Blackboard, ILIAS, VPL, Gradescope and GitHub Classroom."""

from __future__ import annotations

import os
import shutil
from pathlib import Path

import pytest

from cluster.teaching.class_grading.students.class_list import read_class_list
from cluster.teaching.class_grading.students.matching import match_rows
from cluster.teaching.class_grading.students.submissions import find_submissions, submissions_in
from cluster.teaching.scoring.files.contents import contents_of
from cluster.teaching.scoring.model.submission import Submission
from tests.support.projects.zips import zip_bytes
from tests.support.teaching.grading_submissions import BANK, MAIN, folder


def sources_by_student(found: list[Submission]) -> dict[str, list[str]]:
    return {each.student.name: sorted(contents_of(each.files).sources) for each in found}


METADATA = """---
submission_301:
  :submitters:
  - :name: Ann Lee
    :sid: '0417'
    :email: ann.lee@example.org
  - :name: Bo Kim
    :sid:
    :email: bo@example.org
  :results:
    output: |
      submission_302:
        :submitters:
        - :name: Ann Lee
...
submission_302:
  :created_at: 2027-01-03 09:00:00.000000000 Z
  :submitters:
  - :name: "C\\u00FD Roe"
    :sid: 9
    :email: cy@example.org
"""

LAYOUTS = {
    "gradescope": (
        {
            "assignment_7_export/submission_metadata.yml": METADATA,
            "assignment_7_export/submission_301/src/Bank.java": BANK,
            "assignment_7_export/submission_302/Main.java": MAIN,
            "assignment_7_export/submission_302/Ann Lee_1_assignsubmission_file/a.txt": "",
        },
        {"Ann Lee": ["Bank.java"], "Bo Kim": ["Bank.java"], "Cý Roe": ["Main.java"]},
        {
            ("0417", "ann.lee@example.org", "gradescope"),
            ("", "bo@example.org", "gradescope"),
            ("9", "cy@example.org", "gradescope"),
        },
    ),
    "vpl": (
        {
            "Lee Ann 21 ann_lee/2027-01-03-09-00-00/Main.java": MAIN,
            "Lee Ann 21 ann_lee/2027-01-04-08-00-00/Bank.java": BANK,
            "Lee Ann 21 ann_lee/2027-01-04-08-00-00.ceg/grade.txt": "7",
            "Team 1 Group 7/2027-01-03-09-00-00/Bank.java": BANK,
            "Report.txt": "Number of users: 2",
        },
        {"Lee Ann": ["Bank.java"], "Team 1": ["Bank.java"]},
        {("21", "ann_lee", "vpl"), ("7", "", "vpl")},
    ),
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


@pytest.mark.parametrize("label", ["", "SID", "Email"])
@pytest.mark.parametrize("layout", ["gradescope", "vpl"])
def test_each_member_of_a_group_gets_a_row(tmp_path, layout, label):
    text = (
        'SID,Email,Groups\n0417,ann.lee@example.org,\n8,bo@example.org,Team 1\n9,cy@example.org,"A, Team 1"'
    )
    found, warnings = find_submissions([folder(tmp_path, LAYOUTS[layout][0])])
    rows, _notes = match_rows(read_class_list(text.encode(), "list", label), [each.student for each in found])
    expected = {0: 0, 1: 1, 2: 2 if layout == "gradescope" else 1}
    assert (rows, warnings) == (expected, [])


@pytest.mark.parametrize(
    ("places", "counts", "is_doubtful"),
    [
        (("old", "new"), "new", False),
        (("new", "old"), "old", True),
        (("new", "late"), "late", False),
        (("late", "new"), "late", False),
        (("new.zip", "old.zip"), "new", False),
    ],
)
def test_resubmission_or_last_argument_counts(tmp_path, places, counts, is_doubtful):
    name = "Ann_1_assignsubmission_file/Bank.java"
    for place, time in (("new", 2e9), ("old", 1e9), ("late", 1e9)):
        folder(tmp_path / place, {name: f"class Bank {{ }} // {place}"})
        os.utime(tmp_path / place / name, (time, time))
        shutil.make_archive(str(tmp_path / place), "zip", tmp_path / place)
    (ann,) = submissions_in([tmp_path / place for place in places])
    assert contents_of(ann.files).sources["Bank.java"].endswith(counts)
    assert (ann.notes[0][:14], bool(ann.doubts)) == ("2 submissions:", is_doubtful)


def test_unreadable_resubmission_replaces_the_first_submission(tmp_path):
    folder(tmp_path, {"export/ann/Bank.java": BANK, "export/bo/Bank.java": BANK, "late/ann.7z": "x"})
    assert sources_by_student(submissions_in([tmp_path / "export", tmp_path / "late"])) == {
        "ann": [],
        "bo": ["Bank.java"],
    }


@pytest.mark.parametrize("name", ["/texteenligne.html", "/نص في وضع متصل", "_texteenligne.html"])
def test_online_text_is_found_under_a_translated_name(tmp_path, name):
    page = "<!DOCTYPE html><html><body><pre>public class Bank { }</pre></body></html>"
    (ann,) = submissions_in([folder(tmp_path, {f"Ann_1_assignsubmission_onlinetext{name}": page})])
    assert contents_of(ann.files).sources == {"Bank.java": "public class Bank { }"}


def test_late_work_in_canvas_has_a_status(tmp_path):
    found = submissions_in([folder(tmp_path, LAYOUTS["canvas"][0])])
    assert {each.student.name: each.status for each in found if each.status} == {"grossjürgen": "late"}
