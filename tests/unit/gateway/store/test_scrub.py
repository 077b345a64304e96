"""SQLite's files lose deleted data as soon as no report reads it."""

from contextlib import closing

from cluster.gateway.store.sqlite import SqliteEngine, SqliteReader
from cluster.gateway.store.store import JobStore
from tests.support.store.job_store import SETTINGS, hash_of

DATA = b"a student's work"
HOUR_MS = 3_600_000


def test_deletion_does_not_wait_for_a_report_and_reaches_the_disk_after_it(tmp_path):
    path = tmp_path / "jobs"
    with closing(SqliteEngine(path, SETTINGS)) as writer, closing(SqliteReader(path, SETTINGS)) as reader:
        store = JobStore(writer)
        writer.execute(f"PRAGMA busy_timeout = {HOUR_MS}")
        with store.transaction():
            store.put_file("", hash_of(DATA), DATA, 0)
        with reader.transaction():
            assert JobStore(reader).list_files("")
            with store.transaction():
                store.delete_files("", [hash_of(DATA)], frozenset())
        with store.transaction():
            assert not store.list_files("")
        assert not any(DATA in file.read_bytes() for file in tmp_path.iterdir())
