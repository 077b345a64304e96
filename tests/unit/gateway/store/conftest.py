"""A job store on each database."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from cluster.gateway.store.sqlite import MemoryEngine
from cluster.gateway.store.store import JobStore
from tests.support.store.job_store import SETTINGS
from tests.support.store.postgres import needed
from tests.support.store.postgres_store import gateway_fixture, server_fixture  # noqa: F401 (fixtures)


@pytest.fixture(params=["sqlite", pytest.param("postgres", marks=[pytest.mark.exhaustive, needed])])
def jobs(request: pytest.FixtureRequest) -> Iterator[JobStore]:
    """An empty store, whose numbers agree with the tables at the end of every test."""
    if request.param == "sqlite":
        jobs = JobStore(MemoryEngine(SETTINGS))
    else:
        jobs = request.getfixturevalue("gateway")()
    yield jobs
    jobs.validate()
