"""A claim of regrades reads a bounded number of rows."""

import contextlib
import sqlite3

from cluster.teaching.exercise_server.store import regrades
from tests.support.releases import ROOT

STORE = ROOT / "tests/releases/stores/0.8.0-sqlite.sql"


def count_steps(waiting):
    """Return SQLite's instructions, in hundreds, for a claim while the only tenant has no room."""
    with contextlib.closing(sqlite3.connect(":memory:")) as database:
        database.executescript(STORE.read_text(encoding="utf-8"))
        student, version = database.execute("SELECT student, version FROM attempts").fetchone()
        ids = range(1000, 1000 + waiting)
        database.executemany(
            "INSERT INTO attempts (id, student, number, version, created) VALUES (?, ?, ?, ?, 0)",
            [(each, student, each, version) for each in ids],
        )
        database.executemany(
            "INSERT INTO regrades (attempt, version, due) VALUES (?, ?, 0)", [(each, version) for each in ids]
        )
        rooms = {tenant: 0 for (tenant,) in database.execute("SELECT tenant FROM exercises")}
        steps = []
        database.set_progress_handler(lambda: steps.append(None), 100)
        assert regrades.claim(database.execute, 4, 1.0, 2.0, (), rooms) == []
        return len(steps)


def test_a_claim_costs_no_more_with_ten_times_the_regrades():
    assert count_steps(10_000) < 1.5 * count_steps(1000)
