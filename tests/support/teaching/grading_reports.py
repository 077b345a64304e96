"""Grades and tables for tests of the reports."""

from __future__ import annotations

import csv
import io
from collections.abc import Sequence
from pathlib import Path

from cluster.teaching.scoring.model.submission import Student, Submission
from cluster.teaching.scoring.points.grades import Grade, Test


def grade(student: Student, points: float | None = 7.5, tests: Sequence[Test] = ()) -> Grade:
    return Grade(
        Submission(student, ()), points, 10, tuple(tests), trouble="" if points is not None else "lost"
    )


def rows(path: Path, separator: str = ",") -> list[list[str]]:
    data = path.read_bytes()
    assert data.startswith(b"\xef\xbb\xbf"), "Excel knows the encoding by its mark"
    return [*csv.reader(io.StringIO(data.decode("utf-8-sig"), newline=""), delimiter=separator)]


ANN = Student("Ann Lee", "101", platform="moodle")


GRADEBOOK = """Student,ID,SIS User ID,SIS Login ID,Section,Intro (5),Bank (77),Final Score
    Points Possible,,,,,5,10,(read only)
"Lee, Ann",4001,s1,ann01,Monday,4,,80
"Groß, Jürgen",4002,s2,jg,Monday,5,1,90
"""
