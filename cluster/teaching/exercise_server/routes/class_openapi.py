"""The part of the OpenAPI description about changes to a class, and about accepted drafts."""

from __future__ import annotations

from typing import Any

from cluster.api.class_changes import ClassChange, Erasure, ExerciseRemoval, StudentsChange
from cluster.api.drafts import DraftAcceptance, ReviewedDraft
from cluster.api.exercises import EXERCISES, AttemptSummary
from cluster.api.gradebook import COURSES
from cluster.teaching.exercise_server.routes.exercises_openapi import describe_guarded
from cluster.teaching.exercise_server.routes.gradebook_openapi import AS_TEACHER

TYPES = (StudentsChange, Erasure, ExerciseRemoval, ClassChange, DraftAcceptance, ReviewedDraft)

_COURSE = f"{COURSES}/{{course}}"
_STUDENTS = f"{EXERCISES}/{{exercise}}/students"


def extend_paths(paths: dict[str, Any]) -> dict[str, Any]:
    """Add the operations to the paths of the gradebook."""
    change = describe_guarded(
        "changeStudents",
        "Adopt, drop, readmit or erase students.",
        ClassChange,
        StudentsChange,
        (403, 404, 409),
    )
    remove = describe_guarded(
        "removeExercise", "Remove an exercise from the course.", ClassChange, ExerciseRemoval, (403, 404, 409)
    )
    show = describe_guarded("getDraft", "Show a student's draft.", ReviewedDraft)
    accept = describe_guarded(
        "acceptDraft", "Grade a student's draft as an attempt.", AttemptSummary, DraftAcceptance, (404, 409)
    )
    subject = "the last draft from before the student's deadline"
    punctual = {
        "get": describe_guarded("getPunctualDraft", f"Show {subject}.", ReviewedDraft),
        "post": describe_guarded(
            "acceptPunctualDraft", f"Grade {subject}.", AttemptSummary, DraftAcceptance, (404, 409)
        ),
    }
    enrol = paths[f"{_COURSE}/students"]["post"]
    for operation in (change, remove, show, accept, enrol, *punctual.values()):
        operation["security"] = [*operation["security"], *AS_TEACHER]
    paths[f"{_COURSE}/students"]["patch"] = change
    paths[_STUDENTS]["patch"] = describe_guarded(
        "eraseStudents", "Erase students who are in no course.", ClassChange, Erasure
    )
    student = f"{_STUDENTS}/{{student}}"
    return paths | {
        f"{_COURSE}/exercises": {"parameters": paths[_COURSE]["parameters"], "patch": remove},
        f"{student}/draft": {"parameters": paths[student]["parameters"], "get": show, "post": accept},
        f"{student}/draft/punctual": {"parameters": paths[student]["parameters"], **punctual},
    }
