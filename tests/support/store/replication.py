"""A synchronous standby that never responds."""

import time
from collections.abc import Iterator
from concurrent.futures import Future, ThreadPoolExecutor

import psycopg
import pytest

from cluster.net.clock import monotonic_seconds
from tests.support.store.postgres import Server
from tests.support.store.postgres_store import Open

DEADLINE_S = 60


class Replication:
    """Makes the server's commits wait for a standby that does not exist."""

    def __init__(self, admin: psycopg.Connection) -> None:
        self._admin = admin
        self.threads = ThreadPoolExecutor(1)

    def _require_standby(self, name: str) -> None:
        self._admin.execute(f"ALTER SYSTEM SET synchronous_standby_names = '{name}'")
        self._admin.execute("SELECT pg_reload_conf()")

    def stall(self) -> None:
        """Return once commits wait: the checkpointer applies the setting, before its next checkpoint."""
        self._require_standby("absent")
        while self._admin.execute("SHOW synchronous_standby_names").fetchone() != ("absent",):
            time.sleep(0.01)
        # The server accepts a connection only after it has passed the reload on to all its processes.
        with psycopg.connect(self._admin.info.dsn, autocommit=True) as later:
            later.execute("CHECKPOINT")

    def resume(self) -> None:
        self._require_standby("")

    def find_waiting_commit(self, request: Future, *, other_than: int = 0) -> int:
        """Return the process whose commit waits for the standby; the request must not end meanwhile."""
        query = "SELECT pid FROM pg_stat_activity WHERE wait_event = 'SyncRep' AND pid <> %s"
        deadline = monotonic_seconds() + DEADLINE_S
        while not (row := self._admin.execute(query, (other_than,)).fetchone()):
            assert not request.done(), "the gateway has confirmed a commit that no standby has"
            assert monotonic_seconds() < deadline
            time.sleep(0.01)
        return row[0]

    def count_waiting(self) -> int:
        return len(
            self._admin.execute("SELECT 1 FROM pg_stat_activity WHERE wait_event = 'SyncRep'").fetchall()
        )

    def end_wait(self, function: str, process: int) -> None:
        self._admin.execute(f"SELECT {function}(%s)", (process,))


@pytest.fixture(name="replication")
def replication_fixture(server: Server, gateway: Open) -> Iterator[Replication]:
    del gateway  # its stores close after the commits have resumed
    with psycopg.connect(server.address, autocommit=True) as admin:
        replication = Replication(admin)
        yield replication
        replication.resume()
        replication.threads.shutdown()
