"""Records the cells of import files, to tell them from those that a person has entered on a platform."""

from __future__ import annotations

import hashlib
from pathlib import Path

import msgspec

from cluster.errors import ConfigError

FILE = "imports.json"


class ImportRecord:
    """The digests of all cells that import files have had, by the platform's id of each row.

    No cell is forgotten, because only the teacher knows which of the files were imported.
    """

    def __init__(self, folder: Path) -> None:
        path = folder / FILE
        try:
            text = path.read_bytes() if path.exists() else b"{}"
            self._digests = msgspec.json.decode(text, type=dict[str, set[str]])
        except (OSError, msgspec.DecodeError) as error:
            raise ConfigError(f"{path} can't be read ({error}): delete it") from error

    def add(self, row: str, cell: str) -> None:
        """Record a cell."""
        self._digests.setdefault(row, set()).add(_digest(cell))

    def may_replace(self, row: str, cell: str) -> bool:
        """Whether a cell on the platform is empty, or comes from an import file."""
        return not cell or _digest(cell) in self._digests.get(row, ())

    def encode(self) -> bytes:
        """Return the content of `FILE`."""
        return msgspec.json.encode(self._digests, order="sorted")


def _digest(cell: str) -> str:
    return hashlib.sha256(cell.encode(errors="replace")).hexdigest()[:16]
