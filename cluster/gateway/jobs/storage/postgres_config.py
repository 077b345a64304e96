"""Opens the database of jobs that several gateways share, as the settings name it."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import Any

from twisted.logger import Logger

from cluster.config import NodeConfig
from cluster.errors import ConfigError, EnvironmentFault
from cluster.gateway.jobs.storage.store import Shared

SETTING = "$.gateway.jobs_store_file"
DRIVER = "pip install 'psycopg[binary]>=3.2'"

_log = Logger()


def open_shared_store(
    config: NodeConfig, reactor: Any, read_secret: Callable[[Path, str, str], bytes]
) -> Shared | None:
    """Return the database, to which its thread will connect; None if the settings name none.

    Args:
        config: the node's settings.
        reactor: the reactor; its clock is the node's.
        read_secret: see `net.disk.atomic_write`.

    Raises:
        ConfigError: the driver is missing, or the file with the address, or others can read it.
    """
    if not config.gateway.jobs_store_file:
        return None
    try:
        from cluster.gateway.jobs.storage.postgres import PostgresJobs
        from cluster.gateway.jobs.storage.postgres_connection import PostgresConnection
    except ImportError as error:  # the driver is needed for this setting alone
        raise ConfigError(f"{SETTING}: PostgreSQL's driver is missing ({error}): run `{DRIVER}`") from error
    path = Path(config.gateway.jobs_store_file)
    try:
        address = read_secret(path, "address of the database", "write `host=... dbname=...` into it")
    except EnvironmentFault as error:
        raise ConfigError(f"{SETTING}: {error}") from error

    def report(text: str) -> None:
        reactor.callFromThread(_log.error, "{text}", text=text)

    try:
        link = PostgresConnection(address.decode(errors="replace").strip(), reactor.seconds, report)
    except ConfigError as error:
        raise ConfigError(f"{SETTING}: {path}: {error}") from None
    return PostgresJobs(link, config.gateway, config.cluster, config.node)
