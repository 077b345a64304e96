"""Work that got 503 keeps the time of its first arrival, and lends it to no other work."""

from contextlib import contextmanager

import pytest

from twisted.internet.defer import fail

from cluster.errors import StorageError
from cluster.gateway.store.clock_offset import Moment
from cluster.teaching.exercise_server.service import first_arrivals
from cluster.teaching.exercise_server.service.first_arrivals import CONTENTS_MAX, KEPT_S, FirstArrivals
from cluster.teaching.exercise_server.service.submissions import PENDING_MAX
from tests.support.class_changes import save_draft
from tests.support.gradebook_world import GradebookWorld

WORK = {"files": {"Main.java": "punctual"}}
OTHER = {"files": {"Main.java": "improved"}}
DRAFT = "/v1/student/draft"


@pytest.fixture
def world():
    world = GradebookWorld()
    world.service.queue.stop()
    world.ask("PATCH", "", {"deadline": world.format_time(5)})
    return world


@contextmanager
def outage(world):
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(world.gateway.store, "do_in", lambda _lane, _work: fail(StorageError("down")))
        yield


def submit(world, work=WORK, credential=None):
    return world.submit(credential or world.first, files=work)[0]


def test_retry_after_the_deadline_is_punctual_once(world):
    with outage(world):
        assert submit(world) == 503
        world.wait(20)
        assert submit(world) == 503
    assert [submit(world), submit(world)] == [202, 403]


def test_other_work_another_student_and_a_draft_get_no_earlier_time(world):
    with outage(world):
        assert submit(world) == 503
        assert world.call("POST", DRAFT, world.first, {"draft": {"revision": "a", **OTHER}})[0] == 503
    world.wait(20)
    assert submit(world, OTHER) == 403
    assert submit(world, credential=world.second) == 403
    assert submit(world) == 202


def test_work_that_first_arrived_late_stays_late(world):
    world.wait(20)
    with outage(world):
        assert submit(world) == 503
    assert submit(world) == 403


def test_refusal_without_an_outage_reserves_no_time(world):
    assert [submit(world, OTHER) for _ in range(PENDING_MAX)] == [202] * PENDING_MAX
    assert submit(world) == 429
    world.wait(20)
    assert submit(world) == 403


def test_arrival_before_the_opening_does_not_block_a_later_submission(world):
    world.ask("PATCH", "", {"opens": world.format_time(2)})
    with outage(world):
        assert submit(world) == 503
    world.wait(3)
    assert submit(world) == 202


def test_draft_stays_punctual_through_an_outage_and_a_conflict(world):
    def save(replaces, **fields):
        return world.call("POST", DRAFT, world.first, {"draft": {**WORK, **fields}, "replaces": replaces})

    began = save_draft(world, world.first, "earlier", "r1")["saved"]
    with outage(world):
        assert save([], revision="r2")[0] == 503
    world.wait(20)
    assert save([], revision="r2")[0] == 409
    assert save(["r1"], revision="r3", stdin="other input")[1]["saved"] == began


def test_return_to_a_draft_that_a_later_one_replaced_is_a_new_edit(world):
    failed = {"draft": {"revision": "r1", **WORK}, "replaces": ["r2"]}
    with outage(world):
        assert world.call("POST", DRAFT, world.first, failed)[0] == 503
    world.wait(2)
    punctual = save_draft(world, world.first, "later", "r2")["saved"]
    world.wait(20)
    assert world.call("POST", DRAFT, world.first, failed)[1]["saved"] > punctual


def test_memory_is_bounded_for_each_owner_for_all_and_in_time(monkeypatch):
    monkeypatch.setattr(first_arrivals, "OWNERS_MAX", 2)
    arrivals = FirstArrivals()
    moment = Moment(0, 0)
    arrivals.remember("quiet", b"0", moment)
    digests = [b"%d" % number for number in range(CONTENTS_MAX + 1)]
    for digest in digests:
        arrivals.remember("busy", digest, moment)
    assert [arrivals.find("busy", digest, moment) for digest in digests] == [None] + [moment] * CONTENTS_MAX
    assert arrivals.find("quiet", b"0", moment) == moment
    assert arrivals.find("quiet", b"0", Moment(0, KEPT_S + 1)) is None
    arrivals.remember("third", b"0", moment)
    assert arrivals.find("quiet", b"0", moment) is None
