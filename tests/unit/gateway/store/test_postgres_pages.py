"""The pages that PostgreSQL reads for a job, with old statistics and beside a backup; logical replication."""

import psycopg
import pytest

from cluster.config import GatewaySettings
from tests.support.store.job_store import add, claim, end_one, ending, job
from tests.support.store.postgres import needed

pytestmark = [pytest.mark.exhaustive, needed]

ADD_JOBS = (
    "INSERT INTO jobs (id, tenant, share, digest, needs, turn, size, created, ended, accepted)"
    " SELECT %s::text || n, '', 1, '', %s, n, 0, n, %s, 1 FROM generate_series(1, 3000) n"
)


@pytest.fixture(scope="module")
def admin(server):
    server.stop()
    server.start("shared_preload_libraries=pg_stat_statements", "autovacuum=off")
    with psycopg.connect(server.address, autocommit=True) as admin:
        admin.execute("CREATE SCHEMA pages; CREATE EXTENSION pg_stat_statements SCHEMA pages")
        yield admin


def run_job(store, name):
    add(store, job(name, key=name))
    (claimed,) = claim(store, 1)
    with store.transaction():
        assert end_one(store, claimed, ending(), 0)


def count_pages(admin, store, name):
    run_job(store, f"before {name}")
    admin.execute("SELECT pages.pg_stat_statements_reset()")
    run_job(store, name)
    query = "SELECT sum(shared_blks_hit + shared_blks_read) FROM pages.pg_stat_statements"
    return admin.execute(query).fetchone()[0]


def test_job_reads_no_backlog_that_has_come_after_the_statistics(admin, gateway):
    store = gateway(settings=GatewaySettings())
    claim(store)
    admin.execute(ADD_JOBS, ("ended", job("").needs, 1e10))
    admin.execute("VACUUM ANALYZE jobs, sent, orders")
    idle = count_pages(admin, store, "idle")
    admin.execute(ADD_JOBS, ("pending", job("").needs, None))
    assert count_pages(admin, store, "busy") < 2 * idle


def test_job_does_not_visit_each_row_version_that_a_snapshot_keeps(admin, gateway, server):
    store = gateway(settings=GatewaySettings())
    alone = count_pages(admin, store, "alone")
    with psycopg.connect(server.address, autocommit=True) as backup:
        backup.execute("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1")
        for number in range(100):
            run_job(store, str(number))
        assert count_pages(admin, store, "beside") < 3 * alone


def test_job_does_not_read_the_empty_pages_that_a_snapshot_has_left(admin, gateway):
    store = gateway(settings=GatewaySettings())
    alone = count_pages(admin, store, "alone")
    for table, column in (("tallies", "size"), ("javacluster", "version"), ("progress", "clock")):
        # One transaction keeps its row versions as a snapshot does.
        update = f"UPDATE {table} SET {column} = {column}"
        admin.execute(f"DO $$ BEGIN FOR n IN 1..1500 LOOP {update}; END LOOP; END $$")
        admin.execute(f"VACUUM ANALYZE {table}")
    assert count_pages(admin, store, "after") < alone * 5 / 4


def test_every_table_can_be_changed_under_logical_replication(admin, gateway):
    store = gateway()
    claim(store)
    admin.execute("CREATE PUBLICATION everything FOR ALL TABLES")
    try:
        run_job(store, "a")
        for (table,) in admin.execute("SELECT tablename FROM pg_publication_tables").fetchall():
            admin.execute(f"DELETE FROM {table} WHERE random() < 0")
    finally:
        admin.execute("DROP PUBLICATION everything")
