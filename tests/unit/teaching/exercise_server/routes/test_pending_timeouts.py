"""A pending attempt shows its first timeout."""

import pytest

from cluster.core.effects import StreamProgress
from cluster.wire.jobs import TimedOutTest
from cluster.wire.messages import DispatchKey, Progressed
from tests.support.gateway.fake_gateway import JOB
from tests.support.teaching.exercise_world import ExerciseWorld

ATTEMPT = "/v1/student/attempts/1"


def report_timeout(world, name):
    timeout = TimedOutTest(name, stack="\tat Main.main(Main.java:3)\n")
    progress = Progressed(1, 1, DispatchKey(JOB, 1, 1), timeout=timeout)
    world.gateway.requests.show(StreamProgress((world.list_waiting()[0].request,), progress))
    world.gateway.clock.advance(0)


@pytest.mark.parametrize(("name", "location"), [("shown", "Main.java:3"), ("secret", "")])
def test_a_timeout_ends_only_the_waits_that_ask_for_it(name, location):
    """A hidden test's timeout is shown only once the hidden tests are revealed."""
    world = ExerciseWorld(reveal="2000-01-01T00:00:00Z")
    assert "timeout" not in world.submit(world.first)[1]
    early = world.send("GET", f"{ATTEMPT}?wait=30&until_timeout=1", world.first)
    patient = world.send("GET", f"{ATTEMPT}?wait=30", world.first)
    report_timeout(world, name)
    attempt = world.read(early)[1]
    assert (attempt["status"], attempt["result"], attempt["timeout"]) == (
        "pending",
        None,
        {"location": location},
    )
    world.respond()
    attempt = world.read(patient)[1]
    assert (attempt["status"], "timeout" in attempt) == ("graded", False)


def test_a_later_timeout_of_a_visible_test_adds_the_location():
    world = ExerciseWorld()
    world.submit(world.first)
    for name in ("secret", "shown", "secret"):
        report_timeout(world, name)
    assert world.call("GET", ATTEMPT, world.first)[1]["timeout"] == {"location": "Main.java:3"}
