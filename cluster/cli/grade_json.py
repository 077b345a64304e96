"""The result of `javacluster grade --json`. Scripts rely on its fields, so they are named here one by one."""

from __future__ import annotations

from collections.abc import Iterable
from pathlib import Path

import msgspec

from cluster.cli.json_output import print_json, wants_json
from cluster.teaching.scoring.model.assignment import Assignment
from cluster.teaching.scoring.points.grades import Grade, Test


def print_grades_as_json(assignment: Assignment, folder: Path, grades: Iterable[Grade]) -> None:
    """Print the grades of students or, for `--check`, of solutions, if the command has got `--json`."""
    if not wants_json():  # the grades of a class would be read from their file in vain
        return
    from cluster.teaching.assignments.statement_files import label_statement_files  # imports Markdown

    files = [
        {"path": each.path, "role": str(each.role), "reason": each.reason}
        for each in label_statement_files(assignment).files
    ]
    print_json(
        {
            "title": assignment.title,
            "results": str(folder),
            "files": files,
            "grades": [_describe_grade(each) for each in grades],
        }
    )


def _describe_grade(grade: Grade) -> dict[str, object]:
    student = grade.submission.student
    parts = [
        {"name": each.name, "points": each.points, "points_max": each.points_max, "summary": each.summary}
        for each in grade.further_parts
    ]
    return {
        "name": student.name,
        "number": student.number,
        "login": student.login,
        "course": student.course,
        "points": grade.points,
        "points_max": grade.points_max,
        "verdict": grade.judgement.code.value if grade.judgement else None,
        "remarks": grade.remarks,
        "doubts": msgspec.to_builtins(grade.doubts),
        "compiler": grade.compiler,
        "tests": [_describe_test(each) for each in grade.tests],
        "parts": parts,
    }


def _describe_test(test: Test) -> dict[str, object]:
    return {
        "name": test.key,
        "verdict": str(test.verdict),
        "points": test.points,
        "points_max": test.points_max,
        "hidden": test.hidden,
        "message": test.message,
    }
