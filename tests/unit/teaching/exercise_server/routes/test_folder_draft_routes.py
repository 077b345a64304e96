"""Unpublished work is bounded, is replaced only by who has seen it, and follows its tenant."""

import pytest

from cluster.config import GatewaySettings
from cluster.teaching.api import authoring
from cluster.teaching.exercise_server.store import holdings
from cluster.teaching.exercise_server.store.exercises import OVERHEAD
from cluster.teaching.exercise_server.store.purge import purge_exercises
from cluster.teaching.exercise_server.store.quota import Space
from cluster.teaching.exercise_server.store.transfer import Transfer
from tests.support.teaching.exercise_world import ExerciseWorld, describe_publication

DRAFTS = authoring.FOLDER_DRAFTS


@pytest.fixture
def world():
    return ExerciseWorld()


def save(world, draft, revision, replaces="", content="text", token="ann"):
    body = {"title": "Bank", "content": content, "revision": revision, "replaces": replaces}
    return world.call("PUT", f"{DRAFTS}/{draft}", token, body)[0]


def list_ids(world, token="ann"):
    return sorted(each["id"] for each in world.call("GET", DRAFTS, token)[1]["drafts"])


def test_draft_is_replaced_or_deleted_only_by_who_has_seen_it_and_a_retry_succeeds(world):
    assert [save(world, "d", "1"), save(world, "d", "other tab")] == [200, 409]
    assert [save(world, "d", "2", "1", text) for text in ("response lost", "ä\0")] == [200, 200]
    assert world.call("DELETE", f"{DRAFTS}/d?revision=1", "ann")[0] == 409
    assert world.call("GET", f"{DRAFTS}/d", "ann") == (200, {"revision": "2", "content": "ä\0"})
    assert world.call("DELETE", f"{DRAFTS}/d?revision=2", "ann") == (200, {"drafts": []})
    assert [save(world, "d", "3", "2"), save(world, "a%00", "1")] == [200, 404]


def test_draft_outlasts_its_exercise_and_counts_against_the_quota(world, monkeypatch):
    engine = world.gateway.store.database.engine
    save(world, world.exercise["id"], "1")
    world.call("DELETE", world.path, "ann")
    assert (list_ids(world), Space(engine).held["ann"]) == ([world.exercise["id"]], OVERHEAD + len("text"))
    engine.settings = GatewaySettings(exercises_bytes=100_000)
    assert [save(world, "d", "1", content="x" * size) for size in (60_000, 40_000, 40_001)] == [413, 200, 200]
    monkeypatch.setattr(authoring, "FOLDER_DRAFTS_MAX", 2)
    assert [save(world, "third", "1"), save(world, "d", "2", "1")] == [413, 200]


def test_drafts_are_transferred_and_purged_with_their_tenant(world):
    store = world.gateway.store.database
    world.call("DELETE", world.path, "ann")
    for token in ("ann", "bob"):
        save(world, "d", "1", content=token, token=token)
    assert holdings.list_owners(store.engine.execute) == ["ann", "bob"]
    Transfer.plan(store.engine.execute, "ann", "bob", "").apply(store.engine.execute)
    contents = {world.call("GET", f"{DRAFTS}/{each}", "bob")[1]["content"] for each in list_ids(world, "bob")}
    assert (list_ids(world), contents) == ([], {"ann", "bob"})
    assert [purge_exercises(store, "bob")["drafts"] for _ in range(3)] == [1, 1, 0]


def test_exercise_gets_a_name_that_no_other_has(world):
    world.call("POST", "/v1/exercises", "ann", describe_publication("taken"))
    statuses = [
        world.call("PUT", f"{world.path}/name", "ann", {"name": each})[0] for each in ("taken", "a", "a")
    ]
    assert (statuses, world.call("GET", world.path, "ann")[1]["name"]) == ([409, 200, 200], "a")
