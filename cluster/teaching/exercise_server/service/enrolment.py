"""Checks a request for personal links against the students that an exercise or a course has."""

from __future__ import annotations

from collections import Counter
from collections.abc import Container, Iterable, Mapping, Sequence
from typing import NamedTuple, NoReturn

from cluster.api.schema_errors import quoted
from cluster.api.schemas import Unconfirmed
from cluster.gateway.problems import HttpProblem, invalid
from cluster.teaching.api.exercises import Enrolments
from cluster.teaching.exercise_server.service.problems import Conflict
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

_Record = StudentRecord | MemberRecord

_SAME_OR_NEW = "set `number` to {number} if this is the same person, or else `new`"
_SAME_OR_OTHER_ID = (
    "if this is the same person, set `number` to {number} and `rename`, as an up-to-date `links --changed "
    "same` does; or else give the new student another ID"
)
_READMIT = "leave this student out, or readmit them with `javacluster courses readmit` or the field `readmit`"


class Identified(NamedTuple):
    """The students to enrol, and the changes of their IDs.

    Attributes:
        people: the id and the name of each student of the request.
        changed_ids: the new ID of each known student who gets one, also if only its letter case differs.
    """

    people: list[tuple[str, str]]
    changed_ids: dict[str, str]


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
        if each.number:
            raise Conflict("a teacher's link can't change a known student: that needs a token")
        if fold_id(each.id) in ids:
            text = f"the course has a student with the ID {quoted(each.id)} already, perhaps a dropped one"
            raise Conflict(text)
        if fold_id(each.id) in outside_ids:
            text = (
                f"the ID {quoted(each.id)} has a separate link for an exercise of the course: "
                "enrol this student with `javacluster courses links`, which needs a token"
            )
            raise Conflict(text)


def identify_students(
    asked: Enrolments, known: Sequence[_Record], dropped: Container[str] = ()
) -> Identified:
    """Decide who each student of a request is. Call this in the transaction that enrols them.

    Args:
        known: the students with personal links.
        dropped: the IDs of those who were dropped.

    Raises:
        HttpProblem: 422, an ID is repeated, or a `number` unknown; 409, a change is unconfirmed, or an ID is
            in use.
    """
    stored = {each.external for each in known}
    for at, each in enumerate(asked.students):
        if each.id != each.id.strip() and each.id not in stored:  # it would pass for a new student's
            raise invalid(f"$.students[{at}].id", "remove the white space around this id")
    if len({each.id for each in asked.students}) < len(asked.students):
        raise invalid("$.students", "two students have the same id")
    matches = _match_numbers(asked, known, dropped)
    numbers = {each.id for each in matches.values()}
    matches |= _match_others(
        asked, {each.external: each for each in known if each.id not in numbers}, dropped
    )
    _check_ids(asked, known, matches)
    people = [
        (each.id, each.name if each.name.strip() or at not in matches else matches[at].name)
        for at, each in enumerate(asked.students)
    ]
    ids = {record.external: asked.students[at].id for at, record in matches.items()}
    return Identified(people, {old: new for old, new in ids.items() if old != new})


def _refuse(change: Change, record: _Record) -> NoReturn:
    remedy = _SAME_OR_OTHER_ID if change.entry.has_id(record.external) else _SAME_OR_NEW
    detail = f"{change}: {_READMIT if change.is_return else remedy.format(number=record.id)}"
    unconfirmed = Unconfirmed(change.question, record.id, change.is_return)
    raise Conflict(detail, unconfirmed=unconfirmed)


def _match_numbers(
    asked: Enrolments, known: Sequence[_Record], dropped: Container[str]
) -> dict[int, _Record]:
    """Return the known student of each enrolment that has a `number`."""
    free = {each.id: each for each in known}
    matches = {}
    for at, each in enumerate(asked.students):
        if not each.number:
            continue
        if (record := free.pop(each.number, None)) is None:
            raise invalid(f"$.students[{at}].number", "no student has this number, or it is repeated")
        entry = Entry(each.id, each.name.strip())
        # With `id_column`, a `number` may come from the ID alone, so it does not confirm a new name.
        if (
            asked.id_column
            and not each.rename
            and entry.has_id(record.external)
            and not entry.has_name(record.name)
        ):
            _refuse(Change(entry, record.external, record.name), record)
        if record.external in dropped and not each.readmit:
            _refuse(Change(entry, record.external, record.name, is_return=True), record)
        matches[at] = record
    return matches


def _match_others(
    asked: Enrolments, free: Mapping[str, _Record], dropped: Container[str]
) -> dict[int, _Record]:
    """Return the known student of each enrolment without a `number` that has one."""
    others = [(at, each) for at, each in enumerate(asked.students) if not each.number]
    readmitted = {each.id for _at, each in others if each.readmit}

    def require_confirmed(change: Change) -> bool:
        if not (change.is_return and change.entry.id in readmitted):
            _refuse(change, free[change.known_id])
        return True

    # The name of a confirmed namesake is left out, so that only the ID is compared.
    entries = [Entry(each.id, "" if each.new else each.name.strip()) for _at, each in others]
    names = {external: each.name for external, each in free.items()}
    for at, known_id in match_unchanged(entries, names).items():
        if not (entry := Entry(entries[at].id, others[at][1].name.strip())).has_name(names[known_id]):
            raise _describe_taken(entry.id)
    try:
        matches = reconcile(entries, names, require_confirmed, dropped)
    except IdInUse as error:
        raise Conflict(str(error)) from error
    return {others[at][0]: free[known_id] for at, known_id in matches.items()}


def _check_ids(asked: Enrolments, known: Sequence[_Record], matches: Mapping[int, _Record]) -> None:
    """Refuse to give a student another's ID. Stored IDs that differ only in case may stay so."""
    listed = {each.id for each in matches.values()}
    absent = {each.external for each in known if each.id not in listed}
    counts = Counter(map(fold_id, (*absent, *(each.id for each in asked.students))))
    for at, each in enumerate(asked.students):
        keeps_id = at in matches and fold_id(matches[at].external) == fold_id(each.id)
        if each.id in absent or (counts[fold_id(each.id)] > 1 and not keeps_id):
            raise _describe_taken(each.id)


def _describe_taken(identifier: str) -> HttpProblem:
    return Conflict(f"another student has the ID {quoted(identifier)}, in any letter case: use another ID")
