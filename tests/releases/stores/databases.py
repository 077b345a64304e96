"""A job store in either database, which a test fills from a dump, and opens with the code of a release."""

import contextlib
import json
import sqlite3
import subprocess
import sys

import psycopg
import pytest

from cluster.gateway.store import backup, postgres_backup
from cluster.gateway.store.postgres import PostgresEngine
from cluster.gateway.store.postgres_connection import Lock, PostgresConnection
from cluster.gateway.store.sqlite import SqliteEngine
from cluster.net.clock import monotonic_seconds
from tests.support.releases import LAST, RELEASES, ROOT, source_of
from tests.support.store import postgres
from tests.support.store.job_store import NO_EXPIRY

HERE = ROOT / "tests/releases/stores"

_PROCESS = """import json, os, signal, sys, time
from pathlib import Path
from cluster.config import GatewaySettings
from cluster.gateway.store import backup, postgres_backup, records
from cluster.gateway.store.postgres import PostgresEngine
from cluster.gateway.store.postgres_connection import PostgresConnection
from cluster.gateway.store.sqlite import SqliteEngine

def connect(kind=PostgresEngine):
    if not ADDRESS.startswith("host="):
        return SqliteEngine(Path(ADDRESS), GatewaySettings())
    return kind(PostgresConnection(ADDRESS, time.monotonic, str), GatewaySettings(), "demo", 9)

def perform(engine, work=lambda: None):
    with engine.transaction():
        return work()

ADDRESS = sys.argv[1]
for line in sys.stdin:
    try:
        result = None
        exec(json.loads(line))
    except Exception as error:
        result = f"{type(error).__name__}: {error}"
    print(json.dumps(result), flush=True)
"""


@contextlib.contextmanager
def start_process(database, tree=None):
    """Yield a function that runs code with the last release or a tree, and returns `result` or the error."""
    command = [sys.executable, "-c", _PROCESS, database.address]
    folder = tree or source_of(RELEASES[LAST])
    with subprocess.Popen(command, cwd=folder, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:

        def run(code):
            process.stdin.write(json.dumps(code).encode() + b"\n")
            process.stdin.flush()
            line = process.stdout.readline()
            return json.loads(line) if line else f"ended with {process.wait()}"

        yield run


class Sqlite:
    kind = "sqlite"

    def __init__(self, folder):
        self.file = folder / "jobs.sqlite"
        self.address = str(self.file)

    def load(self, dump):
        with contextlib.closing(sqlite3.connect(self.file)) as database:
            database.executescript(dump.read_text(encoding="utf-8"))

    def query(self, statement):
        with contextlib.closing(sqlite3.connect(self.file)) as database, database:
            return database.execute(statement).fetchall()

    def list_columns(self):
        return self.query(
            "SELECT tables.name, columns.name FROM sqlite_master AS tables"
            " JOIN pragma_table_info(tables.name) AS columns WHERE tables.type = 'table'"
        )

    def describe_schema(self):
        return self.query("SELECT sql FROM sqlite_master") + self.query("PRAGMA user_version")

    def connect(self):
        return SqliteEngine(self.file, NO_EXPIRY)

    @contextlib.contextmanager
    def transaction(self):
        """Yield today's engine in a transaction that may change anything."""
        with contextlib.closing(self.connect()) as engine, engine.transaction():
            yield engine

    def back_up(self, file):
        backup.back_up(self.file, file)

    def restore(self, file):
        backup.restore(file, self.file)


class Postgres(Sqlite):
    kind = "postgres"

    def __init__(self, folder, server):
        super().__init__(folder)
        self.server = server
        self.address = server.address

    def load(self, dump):
        changes = "UPDATE public.javacluster SET cluster = 'demo'; DELETE FROM public.gateways"
        self.server.run("psql", "-q", "-o/dev/null", "-1", "-vON_ERROR_STOP=1", "-f", dump, "-c", changes)

    def query(self, statement):
        with psycopg.connect(self.address, autocommit=True) as admin:
            cursor = admin.execute(statement)
            return cursor.fetchall() if cursor.description else []

    def list_columns(self):
        return self.query(
            "SELECT table_name, column_name FROM information_schema.columns WHERE table_schema = 'public'"
        )

    def describe_schema(self):
        """Return all that two stores of one format share; the order of columns may differ."""
        parts = (
            "SELECT concat_ws(' ', table_name, column_name, data_type, is_nullable, column_default)"
            " FROM information_schema.columns WHERE table_schema = 'public'",
            "SELECT indexdef FROM pg_indexes WHERE schemaname = 'public'",
            "SELECT conrelid::regclass || replace(pg_get_constraintdef(oid), ' NOT VALID', '')"
            " FROM pg_constraint WHERE connamespace = 'public'::regnamespace",
            "SELECT tgname FROM pg_trigger WHERE NOT tgisinternal",
        )
        return sorted(line for part in parts for (line,) in self.query(part))

    def connect(self):
        connection = PostgresConnection(self.address, monotonic_seconds, print)
        return PostgresEngine(connection, NO_EXPIRY, "demo", 0, Lock.EVERYTHING)

    def back_up(self, file):
        with postgres_backup.connect(self.address, "demo") as database:
            assert postgres_backup.back_up(database, file)[1] == []

    def restore(self, file):
        with postgres_backup.connect(self.address, "demo") as database:
            postgres_backup.restore(file, database, self.file, replace=True)


@pytest.fixture(name="database", params=["sqlite", pytest.param("postgres", marks=postgres.needed)])
def database_fixture(request, tmp_path):
    """An empty store; needs the fixtures of `postgres_store`."""
    if request.param == "sqlite":
        return Sqlite(tmp_path)
    request.getfixturevalue("gateway")  # it empties the database
    return Postgres(tmp_path, request.getfixturevalue("server"))
