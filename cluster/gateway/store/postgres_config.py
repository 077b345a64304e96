"""Creates the PostgreSQL engine from a node's settings; the driver is optional."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import TYPE_CHECKING, Any

from twisted.logger import Logger

from cluster.config import NodeConfig
from cluster.core.shared.private_text import PRIVATE
from cluster.errors import ConfigError, EnvironmentFault
from cluster.gateway.store.engine import SharedEngine

if TYPE_CHECKING:
    from cluster.gateway.store.postgres_connection import PostgresConnection
    from cluster.gateway.store.postgres_database import PostgresDatabase

SETTING = "$.gateway.jobs_store_file"
DRIVER = "pip install 'psycopg[binary]>=3.2'"

_log = Logger()


def create_shared_database(
    config: NodeConfig, reactor: Any, read_secret: Callable[[Path, str, str], bytes]
) -> PostgresDatabase | None:
    """Return a gateway's database, which logs its errors; see `connect_shared_engine`."""
    if not config.gateway.jobs_store_file:
        return None

    def report(text: str) -> None:
        message, _, details = text.partition("\n")  # PostgreSQL's details can quote a row
        reactor.callFromThread(_log.error, "{text}", text=message + PRIVATE + details if details else message)

    connection = create_connection(config, reactor.seconds, report, read_secret)
    from cluster.gateway.store.postgres_database import PostgresDatabase  # needs the driver

    return PostgresDatabase(connection, config.gateway, config.cluster, config.node)


def connect_shared_engine(
    config: NodeConfig,
    node: int,
    clock: Callable[[], float],
    report: Callable[[str], None],
    read_secret: Callable[[Path, str, str], bytes],
) -> SharedEngine | None:
    """Return a command's engine, which locks the whole store; None if the settings name no database.

    Raises:
        ConfigError: the driver or the connection string's file is missing, or others can read the file.
    """
    if not config.gateway.jobs_store_file:
        return None
    connection = create_connection(config, clock, report, read_secret)
    from cluster.gateway.store.postgres import PostgresEngine  # needs the driver
    from cluster.gateway.store.postgres_connection import Lock

    return PostgresEngine(connection, config.gateway, config.cluster, node, Lock.EVERYTHING)


def create_connection(
    config: NodeConfig,
    clock: Callable[[], float],
    report: Callable[[str], None],
    read_secret: Callable[[Path, str, str], bytes],
) -> PostgresConnection:
    """Return the unopened connection that the settings name; raises as `connect_shared_engine` does."""
    try:
        from cluster.gateway.store.postgres_connection import PostgresConnection
    except ImportError as error:  # the driver is needed for this setting alone
        raise ConfigError(f"{SETTING}: PostgreSQL's driver is missing ({error}): run `{DRIVER}`") from error
    path = Path(config.gateway.jobs_store_file)
    try:
        address = read_secret(path, "address of the database", "write `host=... dbname=...` into it")
    except EnvironmentFault as error:
        raise ConfigError(f"{SETTING}: {error}") from error
    try:
        return PostgresConnection(address.decode(errors="replace").strip(), clock, report)
    except ConfigError as error:
        raise ConfigError(f"{SETTING}: {path}: {error}") from None
