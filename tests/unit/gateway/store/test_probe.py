"""The probe of the standbys of a real PostgreSQL server."""

import psycopg
import pytest

from cluster.api.job_store import ReplicationStatus
from cluster.gateway.store.probe import read_replication
from tests.integration.live import eventually
from tests.support.store import postgres

pytestmark = [pytest.mark.exhaustive, postgres.needed]


def read(jobs):
    with jobs.transaction():
        return read_replication(jobs)


def test_standbys_are_counted_as_far_as_the_users_privileges_show_them(gateway, server):
    owner = gateway()
    assert read(owner) == ReplicationStatus(0, 0, None)
    with psycopg.connect(server.address, autocommit=True) as admin:
        admin.execute("CREATE USER plain IN ROLE pg_read_all_data, pg_write_all_data")
        plain = gateway(1, address=f"{server.address} user=plain")
        with postgres.running(server):
            eventually(lambda: read(owner) == ReplicationStatus(1, 0, 0), "the standby has caught up")
            assert read(plain) == ReplicationStatus(1, None, None)
            admin.execute("ALTER SYSTEM SET synchronous_standby_names = '*'")
            admin.execute("SELECT pg_reload_conf()")
            eventually(lambda: read(owner).synchronous == 1, "the standby is synchronous")
            admin.execute("ALTER SYSTEM RESET synchronous_standby_names")
            admin.execute("SELECT pg_reload_conf()")
        eventually(lambda: read(owner).standbys == 0, "the standby is gone")
        admin.execute("REVOKE EXECUTE ON FUNCTION pg_stat_get_wal_senders FROM PUBLIC")
        assert read(plain) is None
