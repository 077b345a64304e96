"""An installation without `cluster/teaching` keeps jobs, and refuses the stores that it can't cover whole."""

import pytest

from cluster.gateway.store.store import JobStore
from cluster.teaching.exercise_server.store.schema import TABLES
from tests.releases.stores.databases import HERE, database_fixture, start_process  # noqa: F401 (a fixture)
from tests.support.repository import ROOT
from tests.support.store.job_store import claim

pytestmark = pytest.mark.exhaustive

TERM = "0.11.0-{}.sql"
REFUSAL = "has the tables of cluster/teaching"

ADDS_JOB = """from cluster.gateway.store.store import JobStore
from cluster.wire.jobs import Program, Source
job = records.NewJob("a", "ann", 1, "", "", 0.0, records.JobSpec(Program((Source("", "x"),))))
store = JobStore(connect())
with store.transaction():
    store.add_all([records.Addition(job, 0, 9)])
store.engine.close()"""


@pytest.fixture
def without(database, tmp_path):
    """Runs code in a tree that lacks teaching."""
    package = tmp_path / "tree/cluster"
    package.mkdir(parents=True)
    for entry in (ROOT / "cluster").iterdir():
        if entry.name not in {"teaching", "__pycache__"}:
            (package / entry.name).symlink_to(entry)
    with start_process(database, package.parent) as run:
        yield run


def copy(database, function, file):
    """Return the code that calls `back_up` or `restore`."""
    file, store = f"Path({str(file)!r})", f"Path({str(database.file)!r})"
    if database.kind == "sqlite":
        return (
            f"backup.back_up({store}, {file})"
            if function == "back_up"
            else f"backup.restore({file}, {store})"
        )
    arguments = f"database, {file}" if function == "back_up" else f"{file}, database, {store}, replace=True"
    return (
        f"with postgres_backup.connect(ADDRESS, 'demo') as database: postgres_backup.{function}({arguments})"
    )


@pytest.mark.parametrize("is_restored", [False, True])
def test_its_store_and_its_backups_keep_their_jobs_when_teaching_is_added(
    database, without, tmp_path, is_restored
):
    assert without(ADDS_JOB) is None
    for function in ("back_up", "restore"):
        assert without(copy(database, function, tmp_path / "backup")) is None
    assert not TABLES.keys() & {table for table, _column in database.list_columns()}
    if is_restored:
        database.restore(tmp_path / "backup")
    store = JobStore(database.connect())
    assert claim(store) == ["a"]
    store.engine.close()
    assert TABLES.keys() <= {table for table, _column in database.list_columns()}


def test_it_refuses_to_open_or_copy_teachings_tables_and_changes_nothing(database, without, tmp_path):
    database.load(HERE / TERM.format(database.kind))
    database.back_up(tmp_path / "whole")
    before = database.describe_schema(), database.query("SELECT * FROM progress")
    assert REFUSAL in without("perform(connect())")
    assert REFUSAL in without(copy(database, "back_up", tmp_path / "partial"))
    assert REFUSAL in without(copy(database, "restore", tmp_path / "whole"))
    assert (database.describe_schema(), database.query("SELECT * FROM progress")) == before
    assert not (tmp_path / "partial").exists()
