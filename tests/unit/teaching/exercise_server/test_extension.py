"""Students' requests wait for the key of the credentials, and for the results of other gateways."""

import pytest

from twisted.internet.defer import Deferred, fail

from cluster.errors import StorageError
from cluster.gateway.auth.early_check import EarlyCheck
from cluster.teaching.api.drafts import DRAFT
from tests.support.deferreds import assert_no_result
from tests.support.teaching.exercise_world import ExerciseWorld

BODY = {"draft": {"revision": "a", "files": {"Main.java": ""}}}


@pytest.fixture
def world():
    world = ExerciseWorld()
    world.service.students.key = b""
    return world


@pytest.mark.parametrize(("suffix", "status"), [("", 200), ("x", 401)], ids=["valid", "forged"])
def test_draft_waits_for_the_key_and_is_checked_then(world, monkeypatch, suffix, status):
    store = world.gateway.store
    opened = Deferred()
    with monkeypatch.context() as patch:
        patch.setattr(store, "do", lambda work: opened.addCallback(lambda _opened: store.do(work)))
        sent = world.send("POST", DRAFT, world.first + suffix, BODY)
        assert_no_result(sent)
    opened.callback(None)
    assert world.read(sent)[0] == status


def test_draft_gets_503_if_the_store_stays_unreachable(world):
    world.gateway.store.do = lambda _work: fail(StorageError("unreachable"))
    assert world.call("POST", DRAFT, world.first, BODY)[0] == 503


def test_body_is_read_before_the_key_only_with_a_credential_and_within_the_limit(world):
    check = EarlyCheck(world.gateway.access, world.service.guarded_routes())
    headers = {"Content-Length": "10", "Authorization": f"Bearer {world.first}"}
    assert check.sender(DRAFT.encode(), headers.get) is None
    assert check.sender(DRAFT.encode(), (headers | {"Authorization": None}).get).status == 401
    assert check.sender(DRAFT.encode(), (headers | {"Content-Length": "9999999"}).get).status == 413


def test_notification_of_a_result_ends_a_students_wait_without_a_poll(world):
    store = world.gateway.store
    notifications = []
    store.database.engine.notify = lambda *notification: notifications.append(notification)
    world.service.queue._wake_waiters = lambda _names: None  # as if another gateway graded the attempt
    world.submit(world.first)
    sent = world.send("GET", "/v1/student/attempts/1?wait=30", world.first)
    world.respond()
    assert_no_result(sent)
    ((topic, names),) = notifications
    store.subscribers[topic](names)
    assert world.read(sent)[1]["status"] == "graded"
