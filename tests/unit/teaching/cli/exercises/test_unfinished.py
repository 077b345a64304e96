"""The commands that write grades, after a version with other tests."""

import csv
from pathlib import Path

import pytest

from tests.support.teaching.exercise_world import build_version


@pytest.fixture(autouse=True)
def _publish_other_tests(teacher):
    teacher.submit(teacher.world.first, passed=2)
    teacher.exercises.publish("twice", build_version(secret_output=b"corrected"))


def export(teacher, folder, status):
    teacher.command("exercises", "export", "twice", folder, "--decimal", "point", status=status)
    lines = Path(folder, "grades.csv").read_text("utf-8-sig").splitlines()
    return next(csv.DictReader(lines))["Points"]


def test_an_export_has_no_outdated_grade_until_the_old_points_are_kept(teacher):
    assert export(teacher, "before", status=78) == ""
    assert "2/2" in teacher.command("exercises", "students", "twice", status=78).stdout
    teacher.command("exercises", "regrade", "twice", "--keep-old", "--keep-higher", status=2)
    teacher.command("exercises", "regrade", "twice", "--keep-old")
    assert export(teacher, "after", status=0) == "2"
