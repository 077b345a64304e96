"""Callbacks and uploads after the clock was set back, on SQLite and on PostgreSQL."""

import attrs
import msgspec
import pytest

from cluster.config import CompatSettings
from cluster.gateway.callbacks.backoff import choose_delay
from cluster.gateway.callbacks.delivery import describe_wait
from cluster.gateway.store import uploads
from cluster.gateway.store.waits import GRACE_S, shorten_waits
from tests.support.store.job_store import add, hash_of, job

LAST_BACKOFF_S = choose_delay(9, None, 0)


@pytest.mark.parametrize(
    ("tries", "wait_s", "expected_s"),
    [
        (0, 15, 15),
        (0, 1200, GRACE_S),
        (1, 3600, 3600),
        (1, 7200, GRACE_S),
        (9, LAST_BACKOFF_S, LAST_BACKOFF_S),
    ],
)
def test_a_callback_waits_no_longer_than_its_tries_explain(jobs, tries, wait_s, expected_s):
    add(jobs, attrs.evolve(job("a"), callback="http://receiver.test/"))
    with jobs.transaction():
        now = jobs.engine.now(1e9)
        jobs.engine.execute("UPDATE calls SET tries = ?, due = ?", (tries, now + wait_s))
        shorten_waits(jobs.engine, [describe_wait(CompatSettings())], now)
        assert round(jobs.claim_callbacks(1, now, 15).next_s) == expected_s


def test_an_upload_from_the_future_is_evicted_for_a_new_one(jobs, monkeypatch):
    monkeypatch.setattr(
        jobs.engine, "settings", msgspec.structs.replace(jobs.engine.settings, uploads_bytes=10_000)
    )

    def put(data, now):
        with monkeypatch.context() as patch:
            patch.setattr(jobs.engine, "now", lambda local: local)  # PostgreSQL has its own clock
            return jobs.put_file("ann", hash_of(data), data, now)

    with jobs.transaction():
        now = jobs.engine.now(1e9)
        assert put(b"old", now + 10**7)
        assert put(b"new", now + 2 * uploads.SAFE_S) is None
        shorten_waits(jobs.engine, [uploads.EVICTION_WAIT], now)
        assert put(b"new", now + 2 * uploads.SAFE_S)
