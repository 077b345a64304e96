"""A gateway's store works again after an error in any transaction, without a restart."""

from __future__ import annotations

import sqlite3

import attrs
import pytest

from cluster.config import GatewaySettings
from cluster.errors import StorageError
from cluster.gateway.store.listing import START, JobFilter
from cluster.gateway.store.probe import check_writable, read_backlog
from cluster.gateway.store.records import CallbackState
from cluster.gateway.store.sqlite import SqliteEngine
from cluster.gateway.store.store import JobStore
from tests.support.store.faults import check_recovery, store_fixture  # noqa: F401 (fixture)
from tests.support.store.job_store import add, add_one, claim, end_one, ending, hash_of, job
from tests.support.store.postgres_store import gateway_fixture, server_fixture  # noqa: F401 (fixtures)


def add_job(store, name):
    new = attrs.evolve(job(name, key=name), note=b"note", callback="http://localhost/done")
    add_one(store, new, 0, 1000, at_once=False)


def upload(store, name):
    store.put_file("", hash_of(name.encode()), name.encode(), 0)


def delete_upload(store, name):
    store.delete_files("", [hash_of(name.encode())], frozenset())


def refuse_job(store, name):
    add_one(store, job(f"refused-{name}"), 0, 1000, at_once=True)
    assert store.refuse(f"refused-{name}")


def expire_upload(store, name):
    data = f"expired-{name}".encode()
    store.put_file("", hash_of(data), data, 0)
    assert store.file_sizes("", [hash_of(data)], 0)
    store.engine.execute("UPDATE files SET used = -1e10 WHERE sha256 = ?", (hash_of(data),))  # by any clock
    assert store.purge_files(0) == 1


def purge_tenant(store, name):
    store.put_file(name, hash_of(name.encode()), name.encode(), 0)
    assert store.purge_tenant(name)


def deliver_callback(store, name):
    store.claim_callbacks(1, 0, 60)
    store.record_callback(name, CallbackState.DELIVERED, 0)


def probe(store, _name):
    check_writable(store)
    read_backlog(store)


def renew_lease(store, _name):
    if not isinstance(store.engine, SqliteEngine):
        store.engine.renew()
    store.purge_expired(0)


LIFE_OF_A_JOB = (
    upload,
    add_job,
    lambda store, _name: store.claim(1, 10**9, {}).jobs,
    lambda store, name: store.requeue(name, 1),
    lambda store, _name: store.claim(1, 10**9, {}).jobs,
    renew_lease,
    lambda store, name: end_one(store, name, ending(5), 0),
    deliver_callback,
    lambda store, name: store.find(name, 0),
    lambda store, _name: store.list_page(JobFilter(), START, 9, 0),
    lambda store, name: store.delete_all([name], 0),
    delete_upload,
    refuse_job,
    purge_tenant,
    expire_upload,
    probe,
)


@pytest.mark.exhaustive
def test_store_recovers_from_an_error_in_each_of_the_first_executions_of_each_transaction(store):
    check_recovery(store, LIFE_OF_A_JOB)


def test_sqlite_recovers_from_a_failed_rollback(tmp_path):
    store = JobStore(SqliteEngine(tmp_path / "jobs", GatewaySettings()))

    def refuse_commit_and_rollback(action, argument, *_others):
        is_end = action == sqlite3.SQLITE_TRANSACTION and argument != "BEGIN"
        return sqlite3.SQLITE_DENY if is_end else sqlite3.SQLITE_OK

    store.engine._db.set_authorizer(refuse_commit_and_rollback)
    with pytest.raises(StorageError):
        add(store, job("refused"))
    store.engine._db.set_authorizer(None)
    add(store, job("stored"))
    assert claim(store) == ["stored"]
    store.validate()
    store.engine.close()
