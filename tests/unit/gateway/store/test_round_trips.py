"""A batch of work costs a fixed number of round trips to PostgreSQL, whatever its size."""

import attrs
import pytest

from cluster.config import GatewaySettings
from cluster.gateway.store.lanes import Lane
from cluster.gateway.store.records import Addition, Ending, Lookup
from cluster.gateway.store.store import JobStore
from cluster.gateway.store.work_queue import Batched
from tests.support.store.job_store import add, claim, ended, ending, hash_of, job, perform
from tests.support.store.postgres import needed
from tests.support.store.postgres_store import lanes_fixture  # noqa: F401 (fixture)
from tests.support.store.round_trips import trips_fixture  # noqa: F401 (fixture)

pytestmark = [pytest.mark.exhaustive, needed]


@pytest.mark.parametrize("size", [1, 60])
def test_each_step_of_a_batch_of_jobs_takes_at_most_two_round_trips(lanes, trips, size):
    stores = lanes(settings=GatewaySettings()).stores
    queue = stores[Lane.QUEUE]
    claim(queue)
    names = [f"job {number}" for number in range(size)]
    jobs = [
        attrs.evolve(job(name, tenant=name, key=name), note=b"note", callback="http://localhost/")
        for name in names
    ]
    for step in ("add", "retry"):
        with trips.of(step):
            added = perform(queue, [Batched(JobStore.add_all, Addition(new, 0, 1000)) for new in jobs])
        assert [record.id for record in added] == names
    with trips.of("claim"):
        assert claim(queue) == names
    with trips.of("end"):
        assert (
            perform(queue, [Batched(JobStore.end_all, Ending(name, ending(), 0)) for name in names])
            == [True] * size
        )
    with trips.of("find"):
        found = perform(stores[Lane.LOOKUPS], [Batched(JobStore.find_all, Lookup(name, 0)) for name in names])
    assert [record.result for record in found] == [ending()] * size
    with trips.of("delete"), queue.transaction():
        queue.delete_all(names, 0)
    assert trips.counts == {"add": 2, "retry": 2, "claim": 2, "end": 2, "find": 1, "delete": 2}
    queue.validate()


@pytest.mark.parametrize("size", [1, 10])
def test_additions_to_a_full_store_take_one_more_round_trip(gateway, trips, size):
    queue = gateway(settings=GatewaySettings(jobs_max=20))
    for number in range(20):
        ended(queue, f"old {number}")
    with trips.of("add"):
        add(queue, *(job(f"new {number}") for number in range(size)))
    assert trips.counts == {"add": 3}
    assert queue.totals().ended == 20 - size


def test_recently_used_uploads_are_measured_and_read_in_one_round_trip_each(lanes, trips):
    gateway = lanes()
    files = {hash_of(data): data for data in (b"one", b"two", b"six")}
    gateway.do(Lane.QUEUE, lambda store: [store.put_file("", *file, 0) for file in files.items()])
    with trips.of("uploads"), (store := gateway.stores[Lane.LOOKUPS]).transaction():
        assert store.read_files(list(files)) == list(files.values())
        assert store.file_sizes("", files, 0) == dict.fromkeys(files, 3)
    assert trips.counts == {"uploads": 2}
