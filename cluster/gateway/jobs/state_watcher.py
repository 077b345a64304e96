"""Warns of an overdue backup, and of data that stayed in SQLite when the gateway changed to PostgreSQL."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import Any

from msgspec.structs import replace

from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IReactorTime
from twisted.logger import Logger

from cluster.api.job_store import BackupStatus, JobStoreStatus
from cluster.gateway.store.sqlite import FILE
from cluster.gateway.store.state_files import BackupRecord, has_file_with_data, read_backup_record
from cluster.timer import Timer

POLL_S = 5.0

UNUSED_FILE = (
    f"this gateway uses PostgreSQL, and does not serve the data in its own {FILE}: "
    "move it with `javacluster restore`, or delete the file (docs/operate/backup.md)"
)
BACKUP_OVERDUE = "the scheduled backup is overdue: see docs/operate/incidents.md#a-backup-is-overdue"


class StateWatcher:
    """Polls the state directory outside the store's thread, where a slow disk would block all gateways."""

    _log = Logger()

    def __init__(
        self,
        state: Path,
        clock: IReactorTime,
        utc: Callable[[], float],
        run_in_thread: Callable[[Callable[[], Any]], Deferred[Any]],
        *,
        shared: bool,
    ) -> None:
        """`utc` returns Unix time; `shared`: the gateway uses PostgreSQL."""
        self._state = state
        self._utc = utc
        self._shared = shared
        self._has_unused_file = False
        self._record: BackupRecord | None = None
        self._run_in_thread = run_in_thread
        self._timer = Timer(clock)

    def start(self) -> None:
        self._timer.repeat(POLL_S, lambda: self._run_in_thread(self._read).addCallback(self._update))

    def stop(self) -> None:
        self._timer.close()

    def annotate(self, status: JobStoreStatus) -> JobStoreStatus:
        """Return the store's status with what the last poll has found."""
        warnings = [UNUSED_FILE] if self._has_unused_file else []
        backup = None
        if (record := self._record) is not None:
            now = self._utc()
            age_s = None if record.completed is None else max(0, round(now - record.completed))
            backup = BackupStatus(age_s, overdue=now > record.due)
            if backup.overdue:
                warnings.append(BACKUP_OVERDUE)
        return replace(status, backup=backup, unused_file=self._has_unused_file, warnings=tuple(warnings))

    def _read(self) -> tuple[bool, BackupRecord | None]:
        return self._shared and has_file_with_data(self._state), read_backup_record(self._state)

    def _update(self, found: tuple[bool, BackupRecord | None]) -> None:
        has_unused_file, self._record = found
        if has_unused_file and not self._has_unused_file:
            self._log.warn(UNUSED_FILE)
        self._has_unused_file = has_unused_file
