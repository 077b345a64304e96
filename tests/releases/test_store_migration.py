"""The migration of each recorded store keeps all values, is atomic, and changes nothing a second time."""

import json
import signal
from collections import Counter

import pytest

from cluster.gateway.store import postgres_schema
from cluster.migrations.store import steps
from cluster.teaching.exercise_server.store import drafts, exercises
from tests.releases.stores.databases import HERE, database_fixture, start_process  # noqa: F401 (a fixture)
from tests.support.releases import LAST, ROOT
from tests.support.store import postgres
from tests.support.store.postgres_store import gateway_fixture, server_fixture  # noqa: F401 (fixtures)

pytestmark = pytest.mark.exhaustive

FIRST_STORES = ROOT / "tests/unit/gateway/store"
STORES = [
    pytest.param(
        dump.with_name(name := dump.name.removesuffix("-sqlite.sql")),
        id=name,
        marks=[] if name in {LAST, "0.4.0"} else [pytest.mark.lengthy],
    )
    for folder in (FIRST_STORES, HERE)
    for dump in sorted(folder.glob("*-sqlite.sql"))
]

CONVERTED = {("progress", "life"), ("exercises", "rules"), ("drafts", "compared"), *steps.UNUSED_COLUMNS}

KILLS_ITSELF = """from cluster.migrations.store import steps
def kill(execute, _found):
    if not ADDRESS.startswith("host="):
        execute("PRAGMA cache_size = 0")  # so that the changes are on the disk
    execute("SELECT * FROM jobs, progress").fetchall()
    os.kill(os.getpid(), signal.SIGKILL)
steps.STEPS = (*steps.STEPS[:2], kill)
steps.MARK = "migrated_never"  # so that even a current store is migrated
perform(connect())"""


def read_rows(database, columns):
    tables = {}
    for table, column in columns:
        if table not in {*postgres_schema.RUNTIME_TABLES, "javacluster"}:
            tables.setdefault(table, []).append(column)
    return {
        table: Counter(database.query(f"SELECT {', '.join(names)} FROM {table}"))
        for table, names in tables.items()
    }


def open_store(database):
    with database.transaction():
        pass


@pytest.mark.parametrize("store", STORES)
def test_a_store_opens_whole_after_a_killed_migration_and_a_second_run_changes_nothing(database, store):
    database.load(store.with_name(f"{store.name}-{database.kind}.sql"))
    columns = database.list_columns()
    kept = [column for column in columns if column not in CONVERTED]
    original = database.describe_schema(), read_rows(database, columns)
    values = read_rows(database, kept)

    with start_process(database, ROOT) as run:
        assert run(KILLS_ITSELF) == f"ended with {-signal.SIGKILL}"
    assert (database.describe_schema(), read_rows(database, columns)) == original

    open_store(database)
    assert read_rows(database, kept) == values

    columns = [column for column in database.list_columns() if column != ("progress", "life")]
    migrated = read_rows(database, columns)
    schema = set(database.describe_schema())
    database.query(f"DROP INDEX {steps.MARK}")
    open_store(database)
    assert (set(database.describe_schema()), read_rows(database, columns)) == (schema, migrated)


@pytest.mark.parametrize("store", STORES)
@pytest.mark.parametrize("database", ["postgres"], indirect=True)
@postgres.needed
def test_a_migrated_database_has_the_schema_of_a_new_one(database, store):
    open_store(database)
    new = database.describe_schema()
    database.query("DROP SCHEMA public CASCADE; CREATE SCHEMA public")
    database.load(store.with_name(f"{store.name}-postgres.sql"))
    open_store(database)
    assert database.describe_schema() == new


@pytest.mark.parametrize("is_restored", [False, True])
def test_a_late_period_that_0_4_0_dropped_from_the_rules_is_kept(database, is_restored, tmp_path):
    database.load(HERE / f"0.5.0-{database.kind}.sql")
    late = json.dumps({"late_until": None, "late_penalty": 20})
    database.query(f"UPDATE exercises SET rules = '{{\"attempts\": 2}}', late_rules = '{late}'")
    if is_restored:
        database.back_up(tmp_path / "backup")
        database.restore(tmp_path / "backup")
    with database.transaction() as engine:
        rules = {
            (each.rules.attempts, each.rules.late_penalty) for each in exercises.list_all(engine.execute, "")
        }
    assert rules == {(2, 20)}


@pytest.mark.parametrize(("delay_s", "is_new_work"), [(2, False), (120, True)])
def test_a_draft_of_0_5_0_is_new_work_only_if_it_was_saved_well_after_the_attempt(
    database, delay_s, is_new_work
):
    database.load(HERE / f"0.5.0-{database.kind}.sql")
    last_attempt = "(SELECT max(created) FROM attempts WHERE student = drafts.student)"
    database.query(f"UPDATE drafts SET saved = {last_attempt} + {delay_s}")
    ((student,),) = database.query("SELECT student FROM drafts")
    with database.transaction() as engine:
        assert (student in drafts.list_own_unsubmitted(engine.execute, [student])) == is_new_work


def test_only_a_pending_attempt_keeps_its_timeout(database):
    database.load(HERE / f"0.10.0-{database.kind}.sql")
    database.query("UPDATE attempts SET timeout_location = 'A.java:1'")
    open_store(database)
    found = database.query("SELECT due IS NULL, timeout_location FROM attempts")
    assert set(found) == {(True, None), (False, "A.java:1")}


@postgres.needed
@pytest.mark.parametrize("database", ["postgres"], indirect=True)
def test_tables_that_a_restored_dump_of_0_4_0_did_not_replace_are_emptied(database):
    database.load(HERE / "0.4.0-postgres.sql")
    database.query("CREATE TABLE outcomes AS SELECT id AS student, ''::bytea AS data FROM students")
    open_store(database)
    assert database.query("SELECT student FROM outcomes") == []
