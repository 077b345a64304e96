"""The settings that decide which stored data a client sees, and the warning of data that nobody sees."""

import pytest

from twisted.logger import capturedLogs, formatEvent

from tests.support.store.postgres_store import server_fixture  # noqa: F401 (fixture)
from tests.support.teaching.changing_gateway import world_fixture  # noqa: F401 (fixture)
from tests.support.teaching.lti_world import LtiWorld

pytestmark = pytest.mark.exhaustive

BOTH = ["ann", "bob"]


def list_statuses(world, links):
    return {status for status, _response in world.open(links)}


@pytest.mark.parametrize("allow_anonymous", [False, True])
def test_turning_tokens_on_is_reported_with_counts_and_without_names(world, allow_anonymous):
    world.configure(None)
    links = world.teach(None)
    world.configure(BOTH, allow_anonymous=allow_anonymous)
    with capturedLogs() as events:
        (warning,) = world.read_warnings()
        assert world.read_warnings() == [warning]
    assert warning.startswith("no token reaches 1 exercise, 1 course and 1 grade, ")
    assert "`javacluster keys transfer`" in warning
    assert not any(name in warning for name in ("week1", "cs1", "ida"))
    assert [*map(formatEvent, events)] == [warning]
    assert list_statuses(world, links) == {401}
    assert world.call("GET", "/v1/exercises", None)[0] == 401


def test_revoking_the_last_token_is_reported_until_the_tenant_has_a_token_again(world):
    links = world.teach("ann")
    assert world.read_warnings() == []
    world.configure(["bob"])
    (warning,) = world.read_warnings()
    assert "2 exercises, 1 course and 1 grade" in warning
    assert "ann" not in warning
    assert list_statuses(world, links) == {401}
    world.configure(BOTH)
    assert (world.read_warnings(), list_statuses(world, links)) == ([], {200})


def test_turning_tokens_off_is_reported_with_the_setting(world):
    links = world.teach("bob")
    world.configure(None)
    (warning,) = world.read_warnings()
    assert "2 exercises, 1 course and 1 grade" in warning
    assert "`gateway.tokens_file`" in warning
    assert (world.list_names(None), list_statuses(world, links)) == ([], {401})


def test_tenant_without_a_token_and_without_data_causes_no_warning(world):
    world.configure(["ann"])
    assert world.read_warnings() == []


def test_grade_of_a_stale_student_is_counted(world):
    world.teach("ann")
    with world.store.transaction():
        world.store.engine.execute("UPDATE students SET grade_points = NULL, is_stale = 1")
    world.configure(["bob"])
    assert "and 1 grade," in world.read_warnings()[0]


@pytest.mark.parametrize(
    ("owner", "tenants", "settings", "readers"),
    [
        (None, BOTH, {}, set()),
        (None, BOTH, {"allow_anonymous": True}, set()),
        ("ann", BOTH, {"allow_anonymous": True}, {"ann"}),
        ("ann", ["bob"], {"allow_anonymous": True}, set()),
        ("ann", None, {}, {None}),
    ],
)
def test_tokens_decide_who_reads_a_stored_job(world, owner, tenants, settings, readers):
    world.configure(BOTH if owner else None)
    job = world.ask("POST", "/v1/jobs", owner, {"source": "class Main { }"})["job"]
    world.configure(tenants, **settings)
    assert {each for each in (None, *BOTH) if world.call("GET", f"/v1/jobs/{job}", each)[0] < 300} == readers


def test_platform_of_another_tenant_gets_no_grade_and_the_teacher_is_told():
    world = LtiWorld()
    credential = world.admit()
    world.gateway.store.do(lambda store: store.engine.execute("UPDATE exercises SET tenant = 'bob'"))
    world.earn(credential, 2)
    world.wait(10)
    students = world.call("GET", f"{world.path}/students", "bob")[1]["students"]
    assert ["no longer registered" in each["undelivered"] for each in students if each["platform"]] == [True]
    status, _location, text = world.launch()
    assert (status, "`tenant`" in text) == (403, True)
