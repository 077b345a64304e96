"""Finds the zeros that Moodle 5.3 has ignored in an import file of 0.11.0 or earlier.

These releases wrote a zero as `0`. Moodle 5.3 imported the row's comment, and kept the grade that it had. The
import record has only digests, so that grade looks like one that a person has entered after the import.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import NamedTuple

ARRIVES = "zero arrives"
"""An entry of the import record for each zero that was written in today's form."""


class Exported(NamedTuple):
    """A row of a worksheet: its grade and any comment, and Moodle's text for the minute of their change."""

    cells: list[str]
    changed_at: str


def find_ignored(
    rows: Mapping[str, Exported], is_recorded: Callable[[str, object], bool]
) -> tuple[set[str], set[str]]:
    """Return the ids of the rows whose zero Moodle has ignored, and of those for which that is unclear.

    A row that has the comment of a zero, but not the zero, is untouched if it has no grade, or if it was last
    changed in the same minute as a row that still is as the import has left it.
    """
    zeros = {
        key: cells[0]
        for key, (cells, _changed_at) in rows.items()
        if is_recorded(key, ["0", *cells[1:]]) and not is_recorded(key, ARRIVES)
    }
    suspects = {key for key, grade in zeros.items() if grade != "0"}
    ignored = {key for key in suspects if not zeros[key]}
    if not ignored and len(suspects) < len(zeros):  # this Moodle has imported zeros
        return set(), set()
    # Only a new comment makes Moodle note the time of a row whose zero it ignores.
    import_times = {
        changed_at
        for key, (cells, changed_at) in rows.items()
        if any(cells[1:])
        and any(map(str.isdigit, changed_at))
        and (key in ignored or is_recorded(key, cells))
    }
    ignored |= {key for key in suspects if rows[key].changed_at in import_times}
    return ignored, suspects - ignored
