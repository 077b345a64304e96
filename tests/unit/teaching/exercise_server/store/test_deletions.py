"""Large deletions take bounded steps, and resume when their request is repeated."""

import pytest

from cluster.errors import StorageError
from cluster.teaching.exercise_server.store import deletions
from cluster.teaching.exercise_server.store.deletions import Deletion
from tests.support.teaching.class_changes import DoubledClass, save_draft
from tests.support.teaching.gradebook_world import world_fixture  # noqa: F401 (fixture)

pytestmark = pytest.mark.exhaustive


@pytest.mark.parametrize(
    ("kind", "kept"), [("course", 2), ("exercise", 0), ("offering", 2), ("members", 0), ("students", 2)]
)
def test_deletion_that_fails_after_each_step_is_completed_by_repeating_it(world, monkeypatch, kind, kept):
    course = DoubledClass(world)
    for credential in (world.first, world.second, course.first, course.second):
        world.solve(credential, "v2=3")
        save_draft(world, credential, "draft")
    method, path, body = {
        "course": ("DELETE", course.path, None),
        "exercise": ("DELETE", world.path, None),
        "offering": ("PATCH", f"{course.path}/exercises", {"remove": world.id}),
        "members": ("PATCH", f"{course.path}/students", {"action": "erase", "students": ["s1", "s2"]}),
        "students": ("PATCH", f"{world.path}/students", {"erase": ["s1", "s2"]}),
    }[kind]
    take_step = Deletion.take_step
    steps = []

    def fail_every_other_step(deletion, engine):
        steps.append(deletion)
        if len(steps) % 2 == 0:
            raise StorageError("interrupted")
        return take_step(deletion, engine)

    monkeypatch.setattr(Deletion, "take_step", fail_every_other_step)
    monkeypatch.setattr(deletions, "STEP_BYTES", 1)
    monkeypatch.setattr(deletions, "STEP_STUDENTS", 2)
    remaining = set()
    while (status := world.call(method, path, "ann", body)[0]) == 503:
        remaining.add(len(world.query("SELECT id FROM attempts")))
        assert len(course.read_table()["students"]) == 2
    assert status == 200
    assert remaining == set(range(kept, 4))
    assert len(world.query("SELECT id FROM students")) == kept


def test_course_stays_usable_after_each_step_of_its_deletion(world, monkeypatch):
    course = DoubledClass(world)
    for credential in (course.first, course.second):
        world.solve(credential, "v2=3")
    take_step = Deletion.take_step
    allowed = []

    def take_allowed_step(deletion, engine):
        if not allowed:
            raise StorageError("interrupted")
        return allowed.pop()(deletion, engine)

    def delete_part():
        allowed.append(take_step)
        return world.call("DELETE", course.path, "ann")

    monkeypatch.setattr(Deletion, "take_step", take_allowed_step)
    monkeypatch.setattr(deletions, "STEP_BYTES", 1)
    monkeypatch.setattr(deletions, "STEP_STUDENTS", 1)
    for _step in range(3):
        assert "repeat the request" in delete_part()[1]["detail"]
        course.read_table()
        course.change("erase", "s1", "s2", dry_run=True)
        course.change("adopt", dry_run=True)
        world.ask("GET", "/gradebook")
        for link in course.links:
            world.ask("GET", "/v1/student/course", token=link)
    assert delete_part()[0] == 200
