"""Detects two editors of one exercise."""

from __future__ import annotations

from http import HTTPStatus

from cluster.gateway.problems import HttpProblem
from cluster.teaching.exercise_server.store.exercises import ExerciseRecord


def name_revision(exercise: str, version: int) -> str:
    """Return the `revision` of a version. It has the id, as a deleted exercise's name can be used again."""
    return f"{exercise}.{version}"


def check_revision(name: str, stored: ExerciseRecord | None, revision: str) -> None:
    """Refuse a publication whose editor has not seen the newest version.

    Raises:
        HttpProblem: 409.
    """
    if revision == (name_revision(stored.id, stored.version) if stored else ""):
        return
    if stored is None:
        text = f"you have no exercise {name} any more: publish it as a new one"
    elif revision:
        text = (
            f"somebody has published version {stored.version} of {name} since you began: compare them first"
        )
    else:
        text = f"you have an exercise {name} already: choose another name, or edit that one"
    raise HttpProblem(HTTPStatus.CONFLICT, text, path="$.revision")
