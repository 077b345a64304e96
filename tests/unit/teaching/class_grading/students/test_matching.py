"""Each grade reaches the right row of a class list."""

from __future__ import annotations

import attrs
import pytest

from cluster.teaching.class_grading.reports.csv_output import Dialect
from cluster.teaching.class_grading.reports.results_folder import write_results
from cluster.teaching.class_grading.students.class_list import read_class_list
from cluster.teaching.class_grading.students.matching import add_statuses, match_rows
from cluster.teaching.class_grading.students.submissions import submissions_in
from cluster.teaching.scoring.model.submission import Student, Submission
from tests.support.teaching.class_lists import (
    HEADER,
    UNKNOWN_LANGUAGE,
    full_worksheet,
    moodle,
    participant,
    worksheet,
)
from tests.support.teaching.grading_reports import GRADEBOOK, grade, rows
from tests.support.teaching.grading_submissions import BANK, folder


@pytest.mark.parametrize(
    ("students", "matches"),
    [
        ([moodle("Red", 12), moodle("Blue", 11)], {0: 0, 1: 1, 2: 0}),
        ([moodle("Ann Mary Lee", 11), moodle("Mary Lee", 52)], {0: 0}),
        ([moodle("Participant", 12)], {1: 0}),
        ([moodle("Green", 12)], {}),
        ([moodle("Kim", 12), moodle("Red (evening)", 11), moodle("red", 13)], {}),
        ([moodle("Blue-Bo Kim", 12)], {1: 0}),
        ([Student("Mary Lee"), Student("kim bo")], {1: 1}),
        ([Student("Bo Kim"), Student("Bo Kim (2)", suffix=" (2)")], {}),
    ],
)
def test_rows_are_matched_by_id_group_or_unique_name(students, matches):
    found, warnings = match_rows(worksheet(), students)
    assert found == matches
    assert bool(warnings) == (len(set(matches.values())) < len(students))


def test_rows_without_a_new_grade_are_omitted(tmp_path):
    write_results(tmp_path, "Bank", [grade(moodle("Bo Kim", 12))], worksheet(feedback="- late"), Dialect())
    assert [row[1] for row in rows(tmp_path / "moodle.csv")[1:]] == ["Bo Kim"]


def test_a_worksheet_with_a_scale_gets_no_import_file(tmp_path):
    listed = worksheet(HEADER.replace("Maximum grade", "Scale"))
    grades = [grade(moodle("Red", 12)), grade(moodle("Blue", 11))]
    assert write_results(tmp_path, "Bank", grades, listed, Dialect())[0].startswith("no moodle.csv")
    assert not (tmp_path / "moodle.csv").exists()


def test_canvas_keeps_its_maximum_and_manual_grades(tmp_path):
    listed = read_class_list(GRADEBOOK.replace(",10,(", ",50,(").encode(), "canvas.csv")
    grades = [
        grade(Student("leeann", "4001", platform="canvas")),
        grade(Student("b", "4002", platform="canvas"), None),
    ]
    write_results(tmp_path, "Bank", grades, listed, Dialect())
    assert [(row[1], row[-1]) for row in rows(tmp_path / "canvas.csv")[1:]] == [("", "50"), ("4001", "7.5")]


@pytest.mark.parametrize("headings", [{}, {"headings": UNKNOWN_LANGUAGE}])
def test_groups_are_matched_by_their_whole_exported_name(tmp_path, headings):
    """The folders are those that Moodle 4.5 exports. Each group's id is also that of another's member."""
    exported = {
        "Team 1": None,
        "Team 1 (evening)": "Team 1 (evening)_1",
        "team 1 (EVENING)": "team 1 (EVENING)_2",
        "R&D_2": "Ramp;D 2_3",
        "Why? a*b": "Why_ a_b_4",
        'O\'Neil: "x" ': "ONeil x _5",
        "Team (6)": "Team (6)_6",
        "Team": "Team_7",
        "Default group": "Default group",
    }
    people = [participant(at + 1, group=name, marker="") for at, name in enumerate(exported)]
    files = {f"{name}_assignsubmission_file/Bank.java": BANK for name in exported.values() if name}
    students = [each.student for each in submissions_in([folder(tmp_path, files)])]
    found, warnings = match_rows(full_worksheet(*people, **headings), students)
    assert {row: students[at].number for row, at in found.items()} == {n: str(n) for n in range(1, 8)} | {
        8: ""
    }
    assert warnings == []


@pytest.mark.parametrize("other", [{"group": "A_B"}, {"group": "A B", "submitted": "-"}])
def test_groups_with_the_same_exported_name_get_no_grade(other):
    listed = full_worksheet(participant(1, group="A B"), participant(2, **other))
    assert match_rows(listed, [moodle("A B", 1)]) == (
        {},
        ["not in the class list, or there several times: A B"],
    )


def test_a_marker_is_not_taken_for_a_group():
    people = participant(1, marker="Bo Kim"), participant(2, "Cy Roe", marker="Ann Lee")
    assert match_rows(full_worksheet(*people, headings=UNKNOWN_LANGUAGE), [moodle("Ann Lee", 1)]) == (
        {0: 0},
        [],
    )


@pytest.mark.parametrize(
    ("listed_name", "name", "matches", "warning"),
    [
        ("???? ??????", "Иван Петров", {0: 0}, ""),
        ("Ann Kim", "Ann Lee", {0: 0}, ""),
        (None, "Participant", {0: 0}, ""),
        ("Ann Lee", "Red Pandas", {}, "not in the class list"),
    ],
)
def test_an_id_matches_unless_the_name_contradicts_it(listed_name, name, matches, warning):
    found, warnings = match_rows(full_worksheet(participant(1, listed_name)), [moodle(name, 1)])
    assert (found, [each[: len(warning)] for each in warnings]) == (matches, [warning] * bool(warning))


@pytest.mark.parametrize(("name", "count"), [("Ann Lee", 1), ("Participant", 0)])
def test_worksheet_without_names_is_a_doubt_unless_the_export_is_anonymous(name, count):
    (submission,) = add_statuses(full_worksheet(participant(1, None)), [Submission(moodle(name, 1), ())])
    assert len(submission.doubts) == count


def test_plain_list_matches_only_the_whole_name():
    listed = read_class_list(b"Team,Room\nRed,1\nRed (evening),2\nBlue,3\n", "list", "Team")
    assert match_rows(listed, [Student("Red (evening)"), Student("Blue (v2)")])[0] == {1: 0}


@pytest.mark.parametrize(
    ("cells", "status"),
    [
        ({"status": "Submitted for grading - Graded -  - "}, ""),
        (
            {"status": "Draft (not submitted) - 2 days late - Graded -  - "},
            "Draft (not submitted), 2 days late",
        ),
        ({"status": "Entwurf (nicht abgegeben) -  - "}, "Entwurf (nicht abgegeben)"),
        ({"status": "Reopened -  - "}, "Reopened"),
        ({"status": "Keine Abgabe -  - ", "submitted": "-"}, "Keine Abgabe"),
    ],
)
def test_drafts_and_late_work_get_a_remark(cells, status):
    listed = full_worksheet(participant(1, **cells), headings=UNKNOWN_LANGUAGE)
    (submission,) = add_statuses(listed, [Submission(moodle("Ann Lee", 1), ())])
    assert attrs.evolve(grade(submission.student), submission=submission).remarks == status
