"""After a restore, no older grade replaces a platform's."""

import sqlite3
from contextlib import closing

import pytest

from cluster.gateway.store import backup as backups
from cluster.migrations.store.sqlite import migrate
from cluster.teaching.exercise_server.lti.gradebook import RENEWAL_S
from tests.support.network.lti_platform import RESULT_SCOPE
from tests.support.teaching.lti_world import LtiWorld

pytestmark = pytest.mark.exhaustive


class World(LtiWorld):
    """The store is in memory, so it passes through a file."""

    def __init__(self, directory):
        super().__init__()
        self._store, self._backup = directory / "jobs.sqlite", directory / "backup"
        self._memory = self.gateway.store.database.engine._db

    def back_up(self):
        with closing(sqlite3.connect(self._store)) as file:
            self._memory.backup(file)
        backups.back_up(self._store, self._backup)

    def restore(self):
        backups.restore(self._backup, self._store)
        with closing(sqlite3.connect(self._store)) as file:
            file.backup(self._memory)
        self.gateway.store.do(lambda store: migrate(store.engine.execute))  # as a gateway's start does
        self.wait(4)

    def deliver(self, credential, points):
        self.earn(credential, points)
        self.wait(4)

    def set_points(self, points):
        students = self.call("GET", f"{self.path}/students", "ann")[1]["students"]
        (student,) = (each for each in students if each["id"] == "u1")
        assert (
            self.call("PATCH", f"{self.path}/students/{student['number']}", "ann", {"points": points})[0]
            == 200
        )
        self.wait(4)

    def list_scores(self):
        return [each.get("scoreGiven") for each in self.platform.scores]


@pytest.fixture
def world(tmp_path):
    return World(tmp_path)


def test_a_grade_that_waited_in_the_backup_does_not_replace_a_later_one(world):
    credential = world.admit()
    world.earn(credential, 1)
    world.back_up()
    world.deliver(credential, 2)
    world.restore()
    world.wait(60)
    assert world.platform.grades(world.id) == {"u1": 2}
    assert "has 100 of 100 points" in world.list_undelivered()["u1"]


@pytest.mark.parametrize("has_joined", [True, False])
def test_a_new_attempt_replaces_a_lost_grade_only_if_it_is_better(world, has_joined):
    world.admit("u1" if has_joined else "u2")
    world.back_up()
    world.deliver(world.admit(), 1)
    world.restore()
    credential = world.admit()
    world.deliver(credential, 0)
    assert (world.list_scores(), "u1" in world.list_undelivered()) == ([1], True)
    world.deliver(credential, 2)
    assert (world.list_scores(), world.list_undelivered()) == ([1, 2], {})


def test_lost_manual_points_stay_until_a_teacher_decides(world):
    world.deliver(world.admit(), 2)
    world.back_up()
    world.set_points(0.5)
    world.restore()
    assert (world.list_scores(), "u1" in world.list_undelivered()) == ([2, 0.5], True)
    world.set_points(0)
    assert (world.list_scores(), world.list_undelivered()) == ([2, 0.5, 0], {})


def test_a_cell_that_has_lost_nothing_gets_no_score_and_follows_the_rules_again(world):
    credential = world.admit()
    for points in (2, 1):
        world.deliver(credential, points)
    world.back_up()
    world.restore()
    assert (world.list_scores(), world.list_undelivered()) == ([2], {})
    world.call("PATCH", world.path, "ann", {"counts": "last"})
    world.deliver(world.admit("u2"), 0)
    assert world.platform.grades(world.id) == {"u1": 1, "u2": 0}


def test_grades_wait_until_the_platform_lets_the_tool_read_results(world):
    credential = world.admit()
    world.back_up()
    world.platform.scopes.remove(RESULT_SCOPE)
    world.restore()
    world.deliver(credential, 1)
    assert (world.list_scores(), "must read" in world.list_undelivered()["u1"]) == ([], True)
    world.platform.scopes.add(RESULT_SCOPE)
    world.wait(int(3 * RENEWAL_S))
    assert (world.list_scores(), world.list_undelivered()) == ([1], {})
