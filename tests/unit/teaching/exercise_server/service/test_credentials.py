"""After a restore, no link opens another student."""

from cluster.config import GatewaySettings
from cluster.gateway.store.backup import back_up, restore
from cluster.gateway.store.sqlite import SqliteEngine
from cluster.gateway.store.store import JobStore
from cluster.teaching.exercise_server.service.credentials import Credential
from tests.support.teaching.gradebook_world import GradebookWorld


def enrol(world, course, name):
    """Give a student a link for the exercise alone, and one for the course. Return their requests."""
    member = world.ask("POST", f"{course}/students", {"students": [{"id": name}]})["students"][-1]
    own = world.ask("GET", "/v1/student/course", token=member["credential"])["exercises"][0]
    personal = world.enrol(name)[-1]
    return [
        ("GET", "/v1/student/course", member["credential"]),
        *(("GET", "/v1/student", each["credential"]) for each in (own, personal)),
    ]


def test_a_link_from_after_a_backup_opens_nobody_after_the_restore(tmp_path):
    def open_store():
        return JobStore(SqliteEngine(tmp_path / "store", GatewaySettings()))

    world = GradebookWorld(open_store())
    course = f"/v1/courses/{world.publish(course='cs1')['courses'][0]['id']}"
    kept = enrol(world, course, "ann")
    world.adjust(world.first, points=3, comment="On paper")
    back_up(tmp_path / "store", tmp_path / "backup")
    lost = enrol(world, course, "cara")
    world.gateway.store.database.engine.close()
    restore(tmp_path / "backup", tmp_path / "store")
    world.gateway.store.database = open_store()

    new = enrol(world, course, "dora")
    assert [each[2].split(".")[1] for each in lost] == [each[2].split(".")[1] for each in new], (
        "equal numbers"
    )
    of_earlier_release = world.service.students.sign(Credential(world.id, int(new[2][2].split(".")[1])))
    assert {world.call(*each)[0] for each in (*lost, ("GET", "/v1/student", of_earlier_release))} == {401}
    assert {world.call(*each)[0] for each in kept + new} == {200}
    view = world.view(world.first)
    assert (view["grade"]["points"], view["comment"], len(view["history"])) == (3, "On paper", 1)
