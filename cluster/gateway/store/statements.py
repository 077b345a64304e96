"""The SQL that both databases run, and its two means to work on sets.

| statement | parameters |
| --- | --- |
| `DELETE FROM jobs WHERE seq IN ?` | a `list` for that placeholder |
| `UPDATE jobs SET size = given.size FROM given WHERE seq = given.job` | `Rows`, which are the table `given` |

With PostgreSQL, a statement costs a round trip only when its rows are read. So no loop over rows may read.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import lru_cache
from typing import Any, NamedTuple

import attrs

from cluster.limits import MIB

ARRAY_BYTES = MIB
"""Bytes of blobs after which `Rows` continue in a further statement, as the driver copies each array."""

POSTGRES_TYPES = {"INTEGER": "int8", "REAL": "float8", "TEXT": "text", "BLOB": "bytea"}

_IN_LIST = " IN ?"

Row = tuple[Any, ...]


@attrs.frozen
class Rows:
    """The only parameters of a statement that writes. No two of them may change the same row.

    Attributes:
        columns: names with SQLite's types, as in `job INTEGER, data BLOB`.
    """

    columns: str
    values: Sequence[Row]


Parameters = Sequence[object] | Rows


class Query(NamedTuple):
    """A statement with its parameters."""

    statement: str
    parameters: Sequence[object] = ()


def is_write(statement: str) -> bool:
    """Whether a statement may change something."""
    return not statement.lstrip().startswith("SELECT")


@lru_cache(maxsize=256)
def _parse_columns(columns: str) -> dict[str, str]:
    return dict(column.split() for column in columns.split(","))


# --- SQLite -----------------------------------------------------------------------------------------------


@lru_cache(maxsize=256)
def define_given_row(statement: str, columns: str) -> str:
    """Return the statement for one of its `Rows`."""
    names = ", ".join(f"? AS {name}" for name in _parse_columns(columns))
    return f"WITH given AS (SELECT {names}) {statement}"


def expand_lists(statement: str, parameters: Sequence[object]) -> Query:
    """Give each element of a list its own placeholder."""
    if _IN_LIST not in statement:
        return Query(statement, parameters)
    values: list[object] = []
    for parameter in parameters:
        if isinstance(parameter, list):
            placeholders = ",".join("?" * len(parameter))
            statement = statement.replace(_IN_LIST, f" IN ({placeholders})", 1)
            values += parameter
        else:
            values.append(parameter)
    return Query(statement, values)


# --- PostgreSQL -------------------------------------------------------------------------------------------


@lru_cache(maxsize=512)
def number_placeholders(statement: str) -> str:
    """Return a statement with PostgreSQL's placeholders."""
    first, *parts = statement.replace(_IN_LIST, " = ANY(?)").split("?")
    return first + "".join(f"${number}{part}" for number, part in enumerate(parts, 1))


def convert_rows(statement: str, rows: Rows) -> Iterator[Query]:
    """Yield statements that take each column as an array; none if there are no rows."""
    kinds = _parse_columns(rows.columns).values()
    for chunk in _split_by_size(rows.values):
        columns = zip(*chunk, strict=True)
        arrays = [_make_array(kind, column) for kind, column in zip(kinds, columns, strict=True)]
        yield Query(_define_given_arrays(statement, rows.columns), arrays)


@lru_cache(maxsize=256)
def _define_given_arrays(statement: str, columns: str) -> str:
    kinds = _parse_columns(columns)
    arrays = ", ".join(f"?::{POSTGRES_TYPES[kind]}[]" for kind in kinds.values())
    given = f"given ({', '.join(kinds)}) AS (SELECT * FROM unnest({arrays}))"  # noqa: S608 (constants)
    return f"WITH {given} {statement}"


def _make_array(kind: str, column: Sequence[Any]) -> list[Any]:
    if kind == "REAL":  # psycopg refuses a list of both `int` and `float`
        return [None if value is None else float(value) for value in column]
    return list(column)


def _split_by_size(rows: Sequence[Row]) -> Iterator[list[Row]]:
    chunk: list[Row] = []
    size = 0
    for row in rows:
        chunk.append(row)
        size += sum(len(value) for value in row if isinstance(value, bytes))
        if size >= ARRAY_BYTES:
            yield chunk
            chunk = []
            size = 0
    if chunk:
        yield chunk
