"""The grades of `grade FOLDER LINK`: new points for the stored attempts, by the gateway's rules."""

from pathlib import Path

import pytest

from cluster.teaching.api.exercises import Student
from cluster.teaching.api.gradebook import Score
from cluster.teaching.class_grading.reports.csv_output import Dialect
from cluster.teaching.class_grading.reports.results_folder import write_results
from cluster.teaching.class_grading.students.enrolments import identify
from cluster.teaching.cli.exercises.stored_submissions import fetch_work, print_differences, select_counted
from cluster.teaching.cli.exercises.targets import find_target
from cluster.teaching.scoring.model.submission import Submission
from cluster.teaching.scoring.points.grades import Grade

UNREADABLE, UNFINISHED = "unreadable", "unfinished"


def regrade(teacher, results, *options):
    """Store an attempt for each result, change the rules, and return the students' points out of 10."""
    for _result in results:
        teacher.submit(teacher.world.first, passed=0)
    teacher.command("exercises", "change", "twice", *options)
    work = fetch_work(find_target(teacher.link, None, Path()), teacher.list_students(), {})
    grades = []
    for attempt, submission in zip(work[0].attempts, work[0].submissions, strict=True):
        result = results[attempt.number - 1]
        points = None if result in {UNREADABLE, UNFINISHED} else result
        grades.append(Grade(submission, points, 10.0, is_unreadable=result == UNREADABLE))
    return {student.id: grade.points for student, grade in select_counted(reversed(grades), work)}


@pytest.mark.exhaustive
@pytest.mark.parametrize(
    ("results", "counts", "points"),
    [
        ([7, 3, UNREADABLE], "best", 7),
        ([7, UNFINISHED], "best", None),
        ([10, UNFINISHED], "best", 10),
        ([7, 3], "last", 3),
        ([7, UNFINISHED], "last", None),
    ],
)
def test_grade_is_empty_while_an_attempt_without_a_result_could_count(teacher, results, counts, points):
    assert regrade(teacher, results, "--counts", counts) == {"s1": points}


def test_late_penalty_applies_to_the_new_points(teacher):
    assert regrade(teacher, [5], "--deadline", "1960-01-01 10:00 Z", "--late-penalty", "20%") == {"s1": 4}


@pytest.mark.exhaustive
@pytest.mark.parametrize(("student", "points"), [("s1", {"s1": 5}), ("s2", {"s1": 7, "s2": 5})])
def test_manual_points_are_scaled_to_the_new_maximum_even_without_an_attempt(teacher, student, points):
    assert regrade(teacher, [7], "--student", student, "--points", "1") == points


def test_students_with_other_points_on_the_gateway_are_listed(teacher, capsys):
    for credential in (teacher.world.first, teacher.world.second):
        teacher.submit(credential, passed=2)
    scores = zip(teacher.list_students(), (Score(2, 2), Score(1, 2)), strict=True)
    print_differences(find_target(teacher.link, None, Path()), scores)
    assert [line.split() for line in capsys.readouterr().out.splitlines()[1:]] == [["s2", "2/2", "1/2"]]


def test_platforms_namesakes_have_their_id_and_course_and_no_import_file(tmp_path):
    students = [
        identify(Student(1, user, "Ann Lee", "https://lms.test", False, 1, 0, 1, 1, 2), {}, course)
        for user, course in (("4", "winter"), ("5", "winter"), ("4", "summer"))
    ]
    write_results(
        tmp_path, "Twice", [Grade(Submission(each, ()), 1, 2) for each in students], None, Dialect()
    )
    assert sorted(each.name for each in tmp_path.iterdir()) == [
        *("Ann Lee (4, summer)", "Ann Lee (4, winter)", "Ann Lee (5, winter)"),
        *("report.html", "results.csv"),
    ]
    assert (tmp_path / "results.csv").read_text().splitlines()[
        -1
    ] == '"Ann Lee (4, summer)",,4,1,2,0,0,,summer'
