"""Backups of teaching's tables in PostgreSQL, and their move from SQLite."""

import pytest

from cluster.errors import StorageError
from cluster.gateway.store import backup as backups
from cluster.teaching.exercise_server.store.schema import RESTORED
from tests.support.releases import ROOT
from tests.support.store import postgres
from tests.support.store.backup_host import host_fixture, read_rows, write_file  # noqa: F401 (fixture)

pytestmark = [pytest.mark.exhaustive, postgres.needed, pytest.mark.usefixtures("gateway")]

TERM = ROOT / "tests/releases/stores/0.5.0-sqlite.sql"


@pytest.mark.parametrize("dump", sorted(TERM.parent.glob("*-sqlite.sql")), ids=lambda path: path.stem)
def test_a_recorded_store_has_the_same_rows_after_a_move_there_and_back(host, tmp_path, dump):
    original = write_file(tmp_path / "original", dump)
    contents = backups.back_up(original, tmp_path / "backup")
    assert host.restore(tmp_path / "backup") == (contents, None)
    assert host.back_up(tmp_path / "second") == (contents, [])
    backups.restore(tmp_path / "second", host.store)
    restored = read_rows(host.store)
    restored["lti_nonces"].discard((RESTORED, 1e12))
    assert restored == read_rows(original)


def test_each_generated_id_continues_after_the_restored_ones(host, tmp_path):
    contents, _kept = host.restore(write_file(tmp_path / "term", TERM))
    assert contents.describe().endswith(
        f" exercises, {host.query('SELECT count(*) FROM attempts')[0][0]} attempts"
    )
    identities = "SELECT table_name, column_name FROM information_schema.columns WHERE is_identity = 'YES'"
    for table, column in host.query(identities):
        next_id = f"nextval(pg_get_serial_sequence('{table}', '{column}'))"
        assert host.query(f"SELECT {next_id} > coalesce(max({column}), 0) FROM {table}") == [(True,)], table


@pytest.mark.parametrize("is_move", [False, True])
def test_a_restore_has_the_platforms_grades_compared_and_a_move_does_not(host, tmp_path, is_move):
    host.restore(write_file(host.store if is_move else tmp_path / "term", TERM))
    assert bool(host.query(f"SELECT 1 FROM lti_nonces WHERE nonce = '{RESTORED}'")) != is_move


def test_deletions_cascade_after_a_restore(host, tmp_path):
    host.restore(write_file(tmp_path / "term", TERM))
    assert host.query("SELECT 1 FROM drafts")
    host.query("DELETE FROM exercises")
    assert not host.query("SELECT 1 FROM drafts")


def test_a_database_with_only_generated_keys_counts_as_empty(host, gateway, tmp_path):
    jobs = gateway()
    with jobs.transaction():
        jobs.engine.execute("INSERT INTO exercise_key VALUES (?)", (b"generated",))
    jobs.engine.close()
    term = write_file(tmp_path / "term", TERM)
    host.restore(term)
    assert set(host.query("SELECT data FROM exercise_key")) == read_rows(term)["exercise_key"]


@pytest.mark.parametrize(
    ("changes", "message"),
    [
        ("UPDATE drafts SET revision = 'a' || char(0);", r"(?s)0x00.*drafts"),
        ("UPDATE drafts SET saved = 'noon';", "`drafts` has the wrong type"),
        ("UPDATE drafts SET revision = x'00';", "`drafts` has the wrong type"),
        ("UPDATE attempts SET tries = 0.5;", "`attempts`"),
        ("DELETE FROM attempts;", "foreign key"),
        ("ALTER TABLE drafts ADD COLUMN wish TEXT;", r"newer release \(it has drafts.wish\)"),
        ("CREATE TABLE wishes (wish TEXT);", r"newer release \(it has wishes\)"),
    ],
)
def test_a_backup_that_cannot_be_loaded_whole_leaves_the_database_without_tables(host, changes, message):
    write_file(host.store, TERM, changes)
    with pytest.raises(StorageError, match=message):
        host.restore(host.store)
    assert host.list_tables() == []
    assert host.store.exists()
    assert not list(host.store.parent.glob("[.b]*"))


def test_a_database_that_release_0_4_0_used_last_is_backed_up(host, server, tmp_path):
    server.run("psql", "--quiet", "-1", "-v", "ON_ERROR_STOP=1", "-f", TERM.with_name("0.4.0-postgres.sql"))
    host.query("UPDATE javacluster SET cluster = 'demo'")
    contents, unknown = host.back_up(tmp_path / "backup")
    assert [(dict(contents.further)["attempts"],)] == host.query("SELECT count(*) FROM attempts")
    assert unknown == []
