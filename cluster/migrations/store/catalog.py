"""The arguments of a migration's step: a function that runs statements, and the store's schema."""

from __future__ import annotations

from collections.abc import Callable, Collection
from typing import Any, NamedTuple

Execute = Callable[..., Any]
"""See `Engine.execute`."""


class Catalog(NamedTuple):
    """A store's schema: its columns as pairs of a table and a name, and the names of its indexes."""

    columns: Collection[tuple[str, str]]
    indexes: Collection[str]
