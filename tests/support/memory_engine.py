"""An empty SQLite store for each test, without the 30 ms that its migrations take."""

from __future__ import annotations

import sqlite3
from pathlib import Path
from typing import ClassVar

from cluster.config import GatewaySettings
from cluster.gateway.store.sqlite import SqliteEngine


class MemoryEngine(SqliteEngine):
    """The first engine of a process runs the migrations, and the others copy their result."""

    _template: ClassVar[sqlite3.Connection | None] = None

    def __init__(self, settings: GatewaySettings) -> None:
        super().__init__(Path(":memory:"), settings)

    def _migrate(self) -> None:
        if MemoryEngine._template is not None:
            MemoryEngine._template.backup(self._db)
            return
        super()._migrate()
        MemoryEngine._template = sqlite3.connect(":memory:", check_same_thread=False)
        self._db.backup(MemoryEngine._template)
