"""Checks a request for personal links against the students that an exercise or a course has."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from http import HTTPStatus

from cluster.api.exercises import Enrolment, Enrolments
from cluster.api.schema_errors import quoted
from cluster.gateway.problems import HttpProblem, invalid
from cluster.teaching.exercise_server.store.courses import MemberRecord
from cluster.teaching.exercise_server.store.exercises import StudentRecord
from cluster.teaching.scoring.gradebook.student_identity import (
    Change,
    Entry,
    IdInUse,
    fold_id,
    match_unchanged,
    reconcile,
)


def list_people(asked: Enrolments) -> list[tuple[str, str]]:
    """Return the ids and names.

    Raises:
        HttpProblem: 422, an id is repeated.
    """
    people = [(each.id, each.name) for each in asked.students]
    if len(dict(people)) < len(people):
        raise invalid("$.students", "two students have the same id")
    return people


def refuse_known(asked: Enrolments, known: Sequence[MemberRecord], outside: Iterable[str]) -> None:
    """Refuse what only a token may do: a known student's credential would outlast a teacher's link.

    Args:
        outside: the ids of the exercises' students in no course. A link that enrolled one of them could then
            adopt or erase the work of somebody else's student.

    Raises:
        HttpProblem: 409.
    """
    ids = {fold_id(each.external) for each in known}
    outside_ids = {fold_id(each) for each in outside}
    for each in asked.students:
        if each.number or fold_id(each.id) in ids:
            text = f"the course has a student with the ID {quoted(each.id)} already, perhaps a dropped one"
            raise HttpProblem(HTTPStatus.CONFLICT, text)
        if fold_id(each.id) in outside_ids:
            text = (
                f"the ID {quoted(each.id)} has a separate link for an exercise of the course: "
                "enrol this student with `javacluster courses links`, which needs a token"
            )
            raise HttpProblem(HTTPStatus.CONFLICT, text)


def find_changed_ids(asked: Enrolments, known: Sequence[StudentRecord | MemberRecord]) -> dict[str, str]:
    """Return the new ID of each known student who gets one, also if only its letter case differs.

    Args:
        known: the students with personal links.

    Raises:
        HttpProblem: 422, a `number` is unknown or repeated; 409, a change is unconfirmed, or an ID in use.
    """
    unconfirmed = {each.id: each for each in known}
    changed = {}
    for at, each in enumerate(asked.students):
        if each.number:
            if (record := unconfirmed.pop(each.number, None)) is None:
                raise invalid(f"$.students[{at}].number", "no student has this number, or it is repeated")
            changed[record.external] = each.id
    others = {each.external: each.name for each in unconfirmed.values()}
    if taken := next((each for each in changed.values() if each in others), ""):
        raise HttpProblem(HTTPStatus.CONFLICT, f"another student has the id {quoted(taken)}")
    match = _match_strictly if asked.id_column else _match_spellings
    changed |= match([each for each in asked.students if not each.number], others)
    return {old: new for old, new in changed.items() if old != new}


def _match_strictly(students: Sequence[Enrolment], known: Mapping[str, str]) -> dict[str, str]:
    def refuse(change: Change) -> bool:
        raise HttpProblem(
            HTTPStatus.CONFLICT,
            f"{change}: set `number` if this is the same person, or else `new`",
        )

    # The name of a confirmed namesake is left out, so that only the ID is compared.
    entries = [Entry(each.id, "" if each.new else each.name) for each in students]
    try:
        matches = reconcile(entries, known, refuse)
    except IdInUse as error:
        raise HttpProblem(HTTPStatus.CONFLICT, str(error)) from error
    for at, known_id in matches.items():
        if students[at].new and not Entry(students[at].id, students[at].name).has_name(known[known_id]):
            raise HttpProblem(HTTPStatus.CONFLICT, f"another student has the id {quoted(known_id)}")
    return {known_id: students[at].id for at, known_id in matches.items()}


def _match_spellings(students: Sequence[Enrolment], known: Mapping[str, str]) -> dict[str, str]:
    """Match addresses, and IDs with equal names. Other IDs that differ in case may be those of two people."""
    ids = {each.id for each in students}
    absent = {each: name for each, name in known.items() if each not in ids}
    entries = [Entry(each.id, each.name) for each in students if each.id not in known]
    return {
        known_id: entries[at].id
        for at, known_id in match_unchanged(entries, absent).items()
        if "@" in known_id or (entries[at].name and absent[known_id])
    }
