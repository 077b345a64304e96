"""Cancels the running jobs that `javacluster keys purge` deleted from a gateway's SQLite file.

With a shared database, `leases` does this.
"""

from __future__ import annotations

from twisted.internet.interfaces import IReactorTime

from cluster.errors import StorageError
from cluster.gateway.jobs.jobs import Jobs
from cluster.gateway.store.sqlite import SqliteEngine
from cluster.timer import Timer

POLL_S = 1.0


class PurgeWatcher:
    """Looks up the pending jobs that are in use, after another process has written to the file."""

    def __init__(self, jobs: Jobs, engine: SqliteEngine, clock: IReactorTime) -> None:
        self._jobs = jobs
        self._engine = engine
        self._version = engine.data_version
        self._timer = Timer(clock)

    def start(self) -> None:
        self._timer.repeat(POLL_S, self._poll)

    def stop(self) -> None:
        self._timer.close()

    async def _poll(self) -> None:
        jobs = self._jobs
        if not jobs.pending():
            return
        try:
            await jobs.store.do(lambda _database: None)  # each transaction updates the version
            if (version := self._engine.data_version) == self._version:
                return
            pending = jobs.pending()
            now = jobs.now()
            gone = await jobs.store.do(
                lambda database: [job for job in pending if database.find(job, now) is None]
            )
        except StorageError:  # the work that needs the store reports it
            return
        self._version = version
        jobs.deleted(gone)
