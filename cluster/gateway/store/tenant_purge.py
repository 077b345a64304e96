"""Deletes all stored data of a tenant, from a process beside the gateways, which may be running."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Sequence
from pathlib import Path

from cluster.config import NodeConfig
from cluster.config.tokens import OWNER
from cluster.errors import ConfigError
from cluster.gateway.store.engine import Engine
from cluster.gateway.store.postgres_config import connect_shared_engine
from cluster.gateway.store.sqlite import FILE, SqliteEngine
from cluster.gateway.store.store import JobStore

NO_NODE = -1
"""The node of the command's lease in a shared database: a gateway's id would requeue that gateway's jobs."""

PAUSE_S = 0.1
"""Pause between two transactions, in which a gateway gets SQLite's lock: its waiters poll."""

Purge = Callable[[JobStore, str], Counter[str]]
"""Deletes a batch of a tenant's data, and returns its numbers by kind; none once all is deleted."""


def open_store(
    config: NodeConfig,
    clock: Callable[[], float],
    report: Callable[[str], None],
    read_secret: Callable[[Path, str, str], bytes],
) -> JobStore:
    """Open the job store of a gateway; `report` receives the errors of PostgreSQL.

    Raises:
        ConfigError: the node has none.
        StorageError: it can't be used.
    """
    engine: Engine | None = connect_shared_engine(config, NO_NODE, clock, report, read_secret)
    if engine is None:
        path = Path(config.state_directory) / FILE
        try:
            path.stat()
        except OSError as error:
            remedy = "name a gateway's node.yml, and run this on its host as its user"
            raise ConfigError(f"{path}: {error.strerror}: {remedy}") from error
        engine = SqliteEngine(path, config.gateway)
    return JobStore(engine)


def purge_tenant(
    store: JobStore, tenant: str, sleep: Callable[[float], None], extensions: Sequence[Purge]
) -> Counter[str]:
    """Delete in short transactions; return the number of `jobs`, pending `callbacks`, `uploads` and more.

    Args:
        extensions: they delete what extensions store, whether or not a gateway serves these.
    """
    total: Counter[str] = Counter()
    names = (tenant,) if tenant else (tenant, OWNER)
    while True:
        with store.transaction():
            batches = (purge(store, name) for name in names for purge in (JobStore.purge_tenant, *extensions))
            if (deleted := next(filter(None, batches), None)) is None:
                store.engine.scrub()
                return total
        total += deleted
        sleep(PAUSE_S)
