"""Backs up and restores a store in PostgreSQL, as the commands on a gateway's host do."""

import sqlite3
from contextlib import closing

import psycopg
import pytest

from cluster.gateway.store import postgres_backup
from cluster.gateway.store.sqlite import SqliteEngine
from cluster.gateway.store.tables import list_current_tables
from tests.support.store.job_store import SETTINGS


class Host:
    """The commands of a gateway that is configured for the database."""

    def __init__(self, server, folder):
        self.address = server.address
        self.store = folder / "state/jobs.sqlite"
        self.store.parent.mkdir()

    def back_up(self, file):
        with postgres_backup.connect(self.address, "demo") as database:
            return postgres_backup.back_up(database, file)

    def restore(self, file, cluster="demo", **options):
        with postgres_backup.connect(self.address, cluster) as database:
            return postgres_backup.restore(file, database, self.store, **options)

    def query(self, statement):
        with psycopg.connect(self.address, autocommit=True) as admin:
            cursor = admin.execute(statement)
            return cursor.fetchall() if cursor.description else None

    def list_tables(self):
        return self.query("SELECT tablename FROM pg_tables WHERE schemaname = 'public'")


@pytest.fixture(name="host")
def host_fixture(server, tmp_path):
    return Host(server, tmp_path)


def write_file(path, dump, changes=""):
    with closing(sqlite3.connect(path)) as database:
        database.executescript(dump.read_text(encoding="utf-8") + changes)
    return path


def read_rows(path):
    """Return the rows of all tables, after a migration to this release."""
    with closing(SqliteEngine(path, SETTINGS)) as engine:
        engine.execute("UPDATE progress SET life = 0")
        return {
            table: set(engine.execute(f"SELECT {', '.join(columns)} FROM {table}"))
            for table, columns in list_current_tables().items()
        }
