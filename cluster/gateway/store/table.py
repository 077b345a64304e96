"""The type with which `schema` and the plugins define their tables."""

from __future__ import annotations

from collections.abc import Mapping

import attrs


def _split_columns(definitions: str) -> dict[str, str]:
    columns = (each.strip().partition(" ") for each in definitions.split(","))
    return {name: definition for name, _space, definition in columns}


@attrs.frozen
class Table:
    """A table's definition.

    Attributes:
        columns: the definitions by name. They are given as SQL, in which commas only separate columns.
        keys: the constraints on several columns.
        indexes: the definitions by name.
        is_generated: a gateway fills it although nobody has stored anything, so its rows are no data.
        is_transient: its rows expire, or change with each start, so they are no reason for a new backup.
        is_single_row: it has one row, and no key.
    """

    columns: dict[str, str] = attrs.field(converter=_split_columns)
    keys: str = ""
    indexes: Mapping[str, str] = attrs.field(factory=dict)
    is_generated: bool = False
    is_transient: bool = False
    is_single_row: bool = False
