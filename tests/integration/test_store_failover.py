"""Requests to real gateways outwait the loss of PostgreSQL's primary."""

import asyncio
import time

import psycopg

from tests.support.core.simulated_cluster import simulated_cluster
from tests.support.network.ports import free_base_port
from tests.support.releases import LAST, RELEASES, ROOT, source_of
from tests.support.store.postgres import needed, running
from tests.support.teaching.store_load import survive
from tests.support.waiting import eventually

pytestmark = needed

OUTAGE_S = 2
STUDENTS = 20


def query(server, statement):
    with psycopg.connect(server.address, autocommit=True) as admin:
        return [value for (value,) in admin.execute(statement)]


def test_failover_under_load_fails_no_request_and_loses_nothing_beside_the_last_release():
    with running() as primary, running(primary) as standby:
        primary.run(
            "psql", "-c", "ALTER SYSTEM SET synchronous_standby_names = '*'", "-c", "SELECT pg_reload_conf()"
        )
        eventually(
            lambda: query(primary, "SELECT sync_state FROM pg_stat_replication") == ["sync"], "it replicates"
        )

        def fail_over(wait_for_progress):
            primary.stop()
            time.sleep(OUTAGE_S)
            assert query(standby, "SELECT pg_promote()") == [True]
            wait_for_progress()

        database = f"host={primary.folder},{standby.folder} dbname=postgres user=jobs"
        trees = [ROOT, ROOT, source_of(RELEASES[LAST])]
        with simulated_cluster(free_base_port(), trees, database, store_wait_s=50) as gateways:
            addresses = [gateway.address for gateway in gateways]
            jobs = asyncio.run(
                survive(addresses, fail_over, students=STUDENTS, job_clients=6, period_s=1, label="load")
            )
        assert sorted(query(standby, "SELECT id FROM jobs JOIN endings ON job = seq")) == sorted(jobs)
        assert query(standby, "SELECT count(*) FROM jobs") == [len(jobs)]
