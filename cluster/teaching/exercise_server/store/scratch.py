"""Copies the rows that a teacher's change needs into a database in memory, where a dry run locks nothing.

No preview shows code, tests or the details of results, so the copy has placeholders for them.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import closing, contextmanager

import attrs
import msgspec

from cluster.gateway.store.engine import Engine
from cluster.gateway.store.sqlite import MemoryEngine
from cluster.gateway.store.statements import Query, Rows
from cluster.teaching.api.exercises import AttemptResult
from cluster.teaching.exercise_server.store.attempts import StoredResults
from cluster.teaching.exercise_server.store.exercises import Selection

_NO_RESULTS = msgspec.msgpack.encode(StoredResults(AttemptResult(None, 0.0, "")))

_PLACEHOLDERS = {
    ("versions", "data"): "zeroblob(data)",  # a new version frees the quota of earlier ones
    ("drafts", "data"): "x''",
    ("drafts", "punctual_data"): "x''",
    ("folder_drafts", "data"): "x''",
    ("regrades", "results"): f"x'{_NO_RESULTS.hex()}'",
}
"""The columns of which only the length is read, and SQLite's expressions for their values."""

_OF_STUDENT = "JOIN students ON students.id = student"
_STUDENT_TABLES = {
    "students": "",
    "attempts": _OF_STUDENT,
    "grades": _OF_STUDENT,
    "grade_changes": _OF_STUDENT,
    "drafts": _OF_STUDENT,
    "regrades": f"JOIN attempts ON attempts.id = attempt {_OF_STUDENT}",
}
"""The joins that lead to `students`. A table follows those that it refers to."""

_OTHER_TENANTS = (
    "SELECT (SELECT coalesce(sum(size), 0) FROM exercises WHERE tenant <> ?)"
    " + (SELECT coalesce(sum(size), 0) FROM courses WHERE tenant <> ?)"
    " + (SELECT coalesce(sum(size), 0) FROM folder_drafts WHERE tenant <> ?)"
)


@attrs.frozen
class Extent:
    """The rows that a change reads or writes, besides its tenant's exercises and courses.

    Attributes:
        students: no two of them overlap.
        members_of: the id of a course.
        versions_of: the id of an exercise.
    """

    tenant: str
    students: Sequence[Selection] = ()
    members_of: str = ""
    versions_of: str = ""


@contextmanager
def open_copy(source: Engine, extent: Extent) -> Iterator[Engine]:
    """Yield a copy, which takes one round trip, and is discarded afterwards."""
    with closing(MemoryEngine(source.settings)) as copy, copy.transaction():
        _fill(copy, source, extent)
        yield copy


def _fill(copy: Engine, source: Engine, extent: Extent) -> None:
    reads = []
    for table, (clauses, values) in _list_parts(extent):
        names = [row[1] for row in copy.execute(f"PRAGMA table_info({table})")]
        columns = ", ".join(
            f"length({table}.{name})" if (table, name) in _PLACEHOLDERS else f"{table}.{name}"
            for name in names
        )
        cursor = source.execute(f"SELECT {columns} FROM {table} {clauses}", values)  # noqa: S608 (constants)
        reads.append((table, names, cursor))
    (others_size,) = source.execute(_OTHER_TENANTS, (extent.tenant,) * 3).fetchone()
    for table, names, cursor in reads:
        columns = ", ".join(_PLACEHOLDERS.get((table, name), name) for name in names)
        rows = Rows(", ".join(f"{name} ANY" for name in names), cursor.fetchall())
        copy.execute(f"INSERT INTO {table} SELECT {columns} FROM given", rows)  # noqa: S608 (constants)
    copy.execute("INSERT INTO submissions SELECT id, x'', ? FROM attempts", (_NO_RESULTS,))
    # One row holds the other tenants' part of the quota. No tenant's name has an `@`.
    copy.execute(
        "INSERT INTO courses (id, tenant, platform, context, name, size) VALUES ('', '@', '', '', '', ?)",
        (int(others_size),),
    )


def _list_parts(extent: Extent) -> Iterator[tuple[str, Query]]:
    """Yield tables with the clauses that select their rows."""
    yield "exercises", Query("WHERE tenant = ?", (extent.tenant,))
    yield "courses", Query("WHERE tenant = ?", (extent.tenant,))
    yield "folder_drafts", Query("WHERE tenant = ?", (extent.tenant,))
    yield "offerings", Query("JOIN courses ON courses.id = course WHERE tenant = ?", (extent.tenant,))
    yield "members", Query("WHERE course = ?", (extent.members_of,))
    yield "versions", Query("WHERE exercise = ?", (extent.versions_of,))
    for selection in extent.students:
        for table, joins in _STUDENT_TABLES.items():
            yield table, Query(f"{joins} WHERE {selection.condition}", selection.values)
