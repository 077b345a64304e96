"""Ends the claims and backoffs that a clock has left in the future when it was set back.

Their ends are stored as Unix time. One that is further ahead than the longest wait of its kind must have been
written before the correction. A smaller correction goes unnoticed, and delays a row by less than that wait.
"""

from __future__ import annotations

from collections.abc import Sequence

import attrs

from cluster.gateway.store.engine import Engine
from cluster.gateway.store.statements import Query

GRACE_S = 10.0
"""The rest of a shortened wait, in which a live gateway renews its claim. Also the tolerance of the check."""


@attrs.frozen
class Wait:
    """A column with the time until which a row waits.

    Attributes:
        longest_s: the longest wait, by the row's column `tries`. The last applies to all further tries.
        condition: selects the rows by an index, if the column has none.
    """

    table: str
    column: str
    longest_s: Sequence[float]
    condition: str = "TRUE"


def shorten_waits(engine: Engine, waits: Sequence[Wait], local: float) -> None:
    """Shorten the waits that end too late. Usually there is none, and nothing is written."""
    now = engine.now(local)
    end = now + GRACE_S
    queries = [
        Query(f"SELECT 1 FROM {wait.table} WHERE {_select_stranded(wait)} LIMIT 1", (end, end))  # noqa: S608 (constants)
        for wait in waits
    ]
    for wait, stranded in zip(waits, engine.fetch(*queries), strict=True):
        if stranded:
            update = f"UPDATE {wait.table} SET {wait.column} = ? WHERE {_select_stranded(wait)}"  # noqa: S608 (constants)
            engine.execute(update, (end, end, end))


def _select_stranded(wait: Wait) -> str:
    """Return a condition that takes the same time twice: only the first comparison can use an index."""
    *first_s, last_s = wait.longest_s
    cases = " ".join(f"WHEN {tries} THEN {seconds}" for tries, seconds in enumerate(first_s))
    longest = f"CASE tries {cases} ELSE {last_s} END" if cases else str(last_s)
    return f"{wait.condition} AND {wait.column} > ? AND {wait.column} - {longest} > ?"
