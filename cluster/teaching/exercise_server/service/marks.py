"""Stores the points and line comments that people give an attempt."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator

import attrs
import msgspec
from msgspec import UNSET

from cluster.api.exercises import LineComment, Marks, SubmittedFiles
from cluster.api.gradebook import LINE_COMMENTS_MAX, CommentList, MarksAsked
from cluster.api.schema_errors import quoted
from cluster.api.times import convert_unix_time, format_time
from cluster.gateway.problems import invalid
from cluster.teaching.exercise_server.service.problems import (
    Conflict,
    NotFound,
    QuotaFull,
    TooLarge,
    refuse_archived,
)
from cluster.teaching.exercise_server.service.recorder import Reason
from cluster.teaching.exercise_server.service.standings import Standing
from cluster.teaching.exercise_server.service.teachers import Scope
from cluster.teaching.exercise_server.store import attempts, exercises, lti

MARKS_BYTES_MAX = 256 * 1024
"""Bytes of one student's marks, which each request of that student reads."""


def save_marks(scope: Scope, standing: Standing, number: int, asked: MarksAsked) -> Marks:
    """Store the changes, and record the grade. A request that changes nothing, such as a retry, succeeds.

    Raises:
        HttpProblem: 404, there is no such attempt; 409, the course is archived, the attempt is pending, or
            someone else has saved marks; 413, a limit is exceeded; 422, a value is invalid.
    """
    student = standing.student
    refuse_archived(standing.course)
    if (stored := attempts.read(scope.execute, student.id, number)) is None:
        raise NotFound("there is no such student or attempt")
    if stored.summary.status == "pending":
        raise Conflict("this attempt is still being graded: mark it afterwards")
    author = scope.call.name_author(asked.author or "")
    time = convert_unix_time(scope.now)
    earlier = standing.find_marks(number) or Marks({}, {}, (), 0, author, time)
    parts = standing.version.manual
    points = _change_points(earlier, asked, parts)
    comments = tuple(_change_comments(earlier, asked, attempts.decode_files(stored.files), author))
    if (points, comments) == (earlier.points, earlier.comments):
        return earlier
    if asked.revision != earlier.revision:
        text = f"{earlier.author} has saved marks at {format_time(earlier.time)}: read them before you save"
        raise Conflict(
            text if earlier.revision else "this attempt has no marks yet: send revision 0",
        )
    marks = Marks(
        points, {name: parts[name] for name in points}, comments, earlier.revision + 1, author, time
    )
    changed = attrs.evolve(student, marks={**student.marks, number: marks})
    if len(msgspec.json.encode(changed.marks)) > MARKS_BYTES_MAX:
        raise TooLarge(f"the comments for one student may have {MARKS_BYTES_MAX} bytes: remove some")
    if not exercises.set_adjustments(scope.engine, scope.exercise.tenant, changed):
        raise QuotaFull
    marked = ", ".join(name for name in parts if points.get(name) != earlier.points.get(name))
    description = f"{author} marked attempt {number}" + (marked and f": {marked}")
    scope.record_grades(Reason("manual", description, is_always_kept=bool(marked)), student.id)
    if marked:
        lti.confirm(scope.execute, student.id)
    return marks


def list_comments(scope: Scope) -> CommentList:
    """Return the comments on the attempts of the scope's students."""
    students = exercises.select_students(scope.execute, scope.listed)
    texts = Counter(
        each.text for student in students for marks in student.marks.values() for each in marks.comments
    )
    return CommentList(tuple(text for text, _count in texts.most_common(LINE_COMMENTS_MAX)))


def _change_points(earlier: Marks, asked: MarksAsked, parts: dict[str, float]) -> dict[str, float]:
    changes = asked.points or {}
    for name, points in changes.items():
        place = f"$.points[{quoted(name)}]"
        if name not in parts:
            raise invalid(
                place, f"the parts under `manual` in assignment.yml are: {', '.join(parts) or 'none'}"
            )
        if (points or 0) > parts[name]:
            raise invalid(place, f"this part gives at most {parts[name]:g} points")
    merged = {**earlier.points, **changes}
    return {name: round(given, 2) for name in parts if (given := merged.get(name)) is not None}


def _change_comments(
    earlier: Marks, asked: MarksAsked, submitted: SubmittedFiles, author: str
) -> Iterator[LineComment]:
    """Yield the comments. An unchanged one keeps its author."""
    if asked.comments is UNSET:
        yield from earlier.comments
        return
    authors = {(each.file, each.line, each.text): each.author for each in earlier.comments}
    files = {name: text.encode() for name, text in submitted.files.items()} | submitted.files_base64
    lengths = {name: len(content.splitlines()) + 1 for name, content in files.items()}
    for at, each in enumerate(asked.comments):
        if each.line > lengths.get(each.file, -1):
            raise invalid(f"$.comments[{at}]", f"the attempt has no line {each.line} in {quoted(each.file)}")
        key = each.file, each.line, each.text
        yield LineComment(*key, authors.get(key, author))
