"""Creates the PostgreSQL engine from a node's settings; the driver is optional."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import Any

from twisted.logger import Logger

from cluster.config import NodeConfig
from cluster.errors import ConfigError, EnvironmentFault
from cluster.gateway.jobs.storage.engine import SharedEngine

SETTING = "$.gateway.jobs_store_file"
DRIVER = "pip install 'psycopg[binary]>=3.2'"

_log = Logger()


def create_shared_engine(
    config: NodeConfig, reactor: Any, read_secret: Callable[[Path, str, str], bytes]
) -> SharedEngine | None:
    """Return the engine, not yet connected; None if the settings name no database.

    Raises:
        ConfigError: the driver or the connection string's file is missing, or others can read the file.
    """
    if not config.gateway.jobs_store_file:
        return None
    try:
        from cluster.gateway.jobs.storage.postgres import PostgresEngine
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
        connection = PostgresConnection(address.decode(errors="replace").strip(), reactor.seconds, report)
    except ConfigError as error:
        raise ConfigError(f"{SETTING}: {path}: {error}") from None
    return PostgresEngine(connection, config.gateway, config.cluster, config.node)
