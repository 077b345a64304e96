"""A gateway works on the schema of release 0.8.0, also while it can't change that."""

from contextlib import closing

import psycopg
import pytest

from cluster.gateway.store import postgres
from cluster.gateway.store.postgres_connection import PostgresConnection
from cluster.gateway.store.postgres_tuning import list_pending
from cluster.gateway.store.store import JobStore
from cluster.net.clock import monotonic_seconds
from tests.support.store.job_store import SETTINGS, add, claim, job
from tests.support.store.postgres import needed

pytestmark = [pytest.mark.exhaustive, needed]

EARLIER_SCHEMA = """CREATE INDEX tallies_by_version ON tallies (version); DROP INDEX javacluster_row;
    ALTER TABLE javacluster REPLICA IDENTITY DEFAULT"""


@pytest.fixture
def admin(server, gateway, monkeypatch):
    monkeypatch.setattr(postgres, "TUNING_RENEWALS", 1)
    add(gateway(1), job("a"))
    with psycopg.connect(server.address, autocommit=True) as admin:
        admin.execute(EARLIER_SCHEMA)
        yield admin


def count_pending_after_renewal(store):
    with store.transaction():
        store.engine.renew()
    with store.transaction():
        return len(list_pending(store.engine.execute))


def test_gateway_that_starts_during_a_backup_works_and_changes_the_schema_afterwards(admin, gateway):
    store = gateway(2)
    with admin.transaction():
        admin.execute("LOCK javacluster, tallies IN ACCESS SHARE MODE")
        assert len(claim(store)) == 1
    assert count_pending_after_renewal(store) == 0


def test_role_that_owns_no_table_works_and_logs_the_owners_statements_once(admin, server):
    admin.execute("CREATE USER guest; GRANT USAGE ON SCHEMA public TO guest")
    admin.execute("GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA public TO guest")
    log = []
    connection = PostgresConnection(f"{server.address} user=guest", monotonic_seconds, log.append)
    with closing(postgres.PostgresEngine(connection, SETTINGS, "demo", 2)) as engine:
        store = JobStore(engine)
        assert len(claim(store)) == 1
        assert count_pending_after_renewal(store) == 3
        (message,) = log
        admin.execute(message.rpartition(": ")[2])
        assert count_pending_after_renewal(store) == 0
