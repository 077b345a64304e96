"""The grade function."""

from datetime import UTC, datetime, timedelta

import pytest

from cluster.teaching.api.exercises import AttemptSummary, Rules, StudentGrade
from cluster.teaching.api.gradebook import Score
from cluster.teaching.scoring.gradebook.grades import compute_grade, find_submission_time

DEADLINE = datetime(2030, 1, 1, tzinfo=UTC)
LATE = Rules(deadline=DEADLINE, late_penalty=25)


def attempt(number, points, seconds=0, points_max=4.0, **marks):
    status = "ungraded" if points is None else "graded"
    time = DEADLINE + timedelta(seconds=seconds)
    return AttemptSummary(number, 1, time, status, points, points_max, **marks)


@pytest.mark.parametrize(
    ("attempts", "rules", "grade"),
    [
        ([], Rules(), None),
        ([attempt(1, None)], Rules(), None),
        ([attempt(1, 0.0)], Rules(), StudentGrade(0, 4, 1)),
        ([attempt(1, 3), attempt(2, 1), attempt(3, None)], Rules(), StudentGrade(3, 4, 1)),
        ([attempt(1, 3), attempt(2, 1), attempt(3, None)], Rules(counts="last"), StudentGrade(1, 4, 2)),
        ([attempt(1, 3), attempt(2, 5, points_max=10)], Rules(), StudentGrade(3, 4, 1)),
        ([attempt(1, 4)], LATE, StudentGrade(4, 4, 1)),
        ([attempt(1, 4, 0.001)], LATE, StudentGrade(3, 4, 1, penalty=1)),
        ([attempt(1, 3.5), attempt(2, 4, 1)], LATE, StudentGrade(3.5, 4, 1)),
        ([attempt(1, 3), attempt(2, 4, 1)], LATE, StudentGrade(3, 4, 1)),
        ([attempt(1, 1, 1)], Rules(deadline=DEADLINE, late_penalty=33.3), StudentGrade(0.67, 4, 1, 0.33)),
        ([attempt(1, 4, 1)], Rules(deadline=DEADLINE), StudentGrade(4, 4, 1)),
        ([attempt(1, 1, 1, kept=4)], LATE, StudentGrade(3, 4, 1, penalty=1, kept=True)),
    ],
)
def test_the_grade_is_the_best_or_last_attempt_after_the_penalty(attempts, rules, grade):
    assert compute_grade(attempts, rules) == grade


def test_manual_points_replace_the_grade_and_have_no_penalty():
    assert compute_grade([attempt(1, 4, 1)], LATE, Score(0, 4)) == StudentGrade(0, 4, 1, manual=True)
    assert compute_grade([], LATE, Score(2, 4)) == StudentGrade(2, 4, manual=True)


@pytest.mark.parametrize(("counts", "seconds"), [("best", -20), ("last", -10)])
def test_the_time_of_submission_is_that_of_the_earliest_best_attempt_or_of_the_last(counts, seconds):
    attempts = [attempt(1, 1, -30), attempt(2, 4, -20), attempt(3, 4, -10)]
    assert find_submission_time(attempts, Rules(counts=counts)) == DEADLINE + timedelta(seconds=seconds)
