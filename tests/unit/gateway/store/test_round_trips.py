"""A batch of work costs a fixed number of round trips to PostgreSQL, whatever its size."""

import itertools
from collections import Counter
from contextlib import contextmanager
from datetime import UTC, datetime

import attrs
import pytest

from twisted.internet.defer import Deferred

from cluster.api.gradebook import OWN_COURSE
from cluster.config import GatewaySettings
from cluster.exercises.store.quota import RESERVE_SHARE
from cluster.gateway.store.lanes import READING_LANES, Lane
from cluster.gateway.store.postgres_session import PostgresSession
from cluster.gateway.store.records import Addition, Ending, Lookup
from cluster.gateway.store.store import JobStore
from cluster.gateway.store.work_queue import Batched, StoreRequest, WorkQueue
from tests.support.exercise_world import FILES, describe_publication
from tests.support.gradebook_world import GradebookWorld
from tests.support.job_store import add, claim, ended, ending, hash_of, job, perform
from tests.support.postgres import needed
from tests.support.postgres_store import lanes_fixture  # noqa: F401 (fixture)

pytestmark = [pytest.mark.exhaustive, needed]


class RoundTrips:
    """Counts those of named steps, but not those that a reader's new session needs."""

    def __init__(self):
        self.counts = Counter()
        self.name = None

    @contextmanager
    def of(self, name):
        self.name = name
        yield
        self.name = None


@pytest.fixture
def trips(monkeypatch):
    trips = RoundTrips()
    exchange = PostgresSession.exchange

    def count(session, queries):
        is_new_reader = getattr(session, "_pool", None) is not None and session.verified_at is None
        if trips.name and not is_new_reader:
            trips.counts[trips.name] += 1
        return exchange(session, queries)

    monkeypatch.setattr(PostgresSession, "exchange", count)
    return trips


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


class LaneWorld(GradebookWorld):
    """Each lane has its real engine, and work can be collected for one transaction."""

    def __init__(self, stores):
        super().__init__(stores[Lane.QUEUE])
        for store in stores.values():
            store.engine.now = lambda local: local
        self.gateway.store.do_in = self._do_in
        self.used_lanes = set()
        self._stores = stores
        self._held = None
        self.gateway.store.do_in(Lane.EXERCISES, lambda _store: None)

    def _do_in(self, lane, work):
        done = Deferred()
        request = StoreRequest(work, 0, 0, done.callback)
        self.used_lanes.add(lane)
        if self._held is None:
            self._perform(lane, [request])
        else:
            self._held.setdefault(lane, []).append(request)
        return done

    def _perform(self, lane, requests):
        completions = []
        WorkQueue(self._stores[lane], self.gateway.clock.seconds, completions.extend).run(requests)
        for request, result in completions:
            request.on_result(result)

    @contextmanager
    def batched(self):
        self._held = {}
        yield
        self.gateway.clock.advance(0)
        while self._held:
            self._perform(*self._held.popitem())
            self.gateway.clock.advance(0)
        self._held = None

    def send_together(self, method, path, requests, key=""):
        """Return the statuses of requests, which are pairs of a credential and a body."""
        with self.batched():
            sent = [self.send(method, path, credential, body, key) for credential, body in requests]
        return [self.read(response)[0] for response in sent]


@pytest.fixture
def world(lanes):
    world = LaneWorld(lanes(settings=GatewaySettings()).stores)
    world.gateway.jobs.requests.slots = lambda: 100
    world.gateway.requests.new_job_id = map("{:032x}".format, itertools.count(1)).__next__  # without a query
    yield world
    world.check_quota()


def make_draft(revision, *replaces, text="draft"):
    return {"draft": {"revision": revision, "files": {"Main.java": text}}, "replaces": replaces}


def hold_exam(world, trips, size):
    trips.counts = Counter()
    with trips.of("class list"):
        listed = world.enrol(*(f"{size}-{number}" for number in range(size)))
    credentials = [student["credential"] for student in listed[-size:]]
    for method, path, body, status in (
        ("POST", "/v1/student/draft", make_draft("a"), 200),
        ("GET", "/v1/student/draft", None, 200),
        ("POST", "/v1/student/attempts", {"files": {"Main.java": "class Main { } // v2=1 v3=2 v4=3"}}, 202),
        ("GET", "/v1/student", None, 200),
    ):
        with trips.of(f"{method} {path}"):
            requests = [(credential, body) for credential in credentials]
            assert world.send_together(method, path, requests, "key") == [status] * size
    with trips.of("results"), world.batched():
        world.work()
    world.publish()
    with trips.of("start of a regrade"):
        world.ask("POST", "/regrade")
    with trips.of("new results"), world.batched():
        world.work()
    with trips.of("end of a regrade"):
        world.ask("PATCH", "/regrade", {"version": world.version})
    world.used_lanes.clear()
    with trips.of("export"):
        rows = world.ask("GET", "/gradebook?export=1")["rows"]
    assert [row["student"]["points"] for row in rows[-size:]] == [world.version - 1] * size
    assert world.used_lanes <= READING_LANES
    return trips.counts


def test_round_trips_of_an_exam_do_not_grow_with_its_students(world, trips):
    small = hold_exam(world, trips, 2)
    assert hold_exam(world, trips, 12) == small


def test_round_trips_of_a_terms_export_grow_with_neither_students_nor_exercises(world, trips):
    course = world.ask("POST", "/v1/courses", {"name": "term"})["id"]
    path = f"/v1/courses/{course}"
    counts = []
    for size in (2, 12):
        trips.counts = Counter()
        world.ask("POST", "/v1/exercises", describe_publication(f"task{size}") | {"course": "term"})
        with trips.of("class list"):
            world.ask(
                "POST", f"{path}/students", {"students": [{"id": f"m{number}"} for number in range(size)]}
            )
        with trips.of("export"):
            table = world.ask("GET", f"{path}?export=1")
        with trips.of("own page"):
            view = world.ask("GET", OWN_COURSE, token=table["students"][0]["credential"])
        counts.append(trips.counts)
        assert len(view["exercises"]) == len(counts)
    assert counts[0] == counts[1]


def test_requests_of_one_student_in_one_batch_see_each_other(world):
    student, other = (listed["credential"] for listed in world.enrol("a", "b")[-2:])
    drafts = [
        (student, make_draft("a")),
        (student, make_draft("b")),
        (other, make_draft("b")),
        (student, make_draft("c", "a")),
    ]
    assert world.send_together("POST", "/v1/student/draft", drafts) == [200, 409, 200, 200]
    files = {"files": {"Main.java": "class Main { }"}}
    assert world.send_together("POST", "/v1/student/attempts", [(student, files)] * 2, "key") == [202, 202]
    assert world.send_together("POST", "/v1/student/attempts", [(student, files)] * 3) == [202, 202, 429]


def test_drafts_of_one_batch_share_the_quota(world):
    credentials = [listed["credential"] for listed in world.enrol("a", "b")[-2:]]
    ((used,),) = world.query("SELECT sum(size) FROM exercises")
    capacity = int(2 * (int(used) + 15_000) / RESERVE_SHARE)
    world._stores[Lane.EXERCISES].engine.settings = GatewaySettings(exercises_bytes=capacity)
    drafts = [(credential, make_draft("a", text="x" * 10_000)) for credential in credentials]
    assert world.send_together("POST", "/v1/student/draft", drafts) == [200, 413]


def test_course_pages_share_their_round_trips_and_show_only_their_own_students(world, trips):
    course = world.ask("POST", "/v1/courses", {"name": "term"})["id"]
    world.ask("POST", "/v1/exercises", describe_publication("task") | {"course": "term"})
    people = {"students": [{"id": f"m{number}"} for number in range(12)]}
    members = world.ask("POST", f"/v1/courses/{course}/students", people)["students"]
    world.ask("DELETE", f"/v1/courses/{course}/students/{members[0]['number']}")
    alone = [world.call("GET", OWN_COURSE, member["credential"]) for member in members]
    assert [status for status, _view in alone] == [401] + [200] * 11
    for size in (2, 12):
        with trips.of(size), world.batched():
            sent = [world.send("GET", OWN_COURSE, member["credential"]) for member in members[:size]]
        refused, *shown = map(world.read, sent)
        assert refused[0] == 401
        assert shown == alone[1:size]
    assert trips.counts[2] == trips.counts[12]


@pytest.mark.parametrize(("deadline_s", "status"), [(10, 202), (-10, 403)], ids=["punctual", "late"])
def test_submission_that_waits_for_the_database_counts_from_its_arrival(world, deadline_s, status):
    jobs = world.gateway.jobs
    world._stores[Lane.EXERCISES].engine.now = lambda _local: jobs.now()
    credential = world.enrol("a")[-1]["credential"]
    world.ask("PATCH", "", {"deadline": datetime.fromtimestamp(jobs.now() + deadline_s, UTC).isoformat()})
    with world.batched():
        sent = world.send("POST", "/v1/student/attempts", credential, FILES)
        world.gateway.clock.advance(0)
        world.gateway.clock.advance(30)
    assert world.read(sent)[0] == status
