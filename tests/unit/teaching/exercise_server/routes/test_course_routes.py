"""A course has one class list, one link for each student, one table, and rules of its own."""

import pytest

from cluster.gateway.store import schema
from cluster.teaching.exercise_server.store.purge import purge_exercises
from tests.support.network.lti_platform import CLAIM
from tests.support.store.postgres_store import gateway_fixture, server_fixture  # noqa: F401 (fixtures)
from tests.support.teaching.exercise_world import describe_publication
from tests.support.teaching.gradebook_world import DAY, build_numbered_version, world_fixture  # noqa: F401 (a fixture)

OWN = "/v1/student/course"


@pytest.fixture
def course(world):
    """The path of a course with the exercise, and two students."""
    path = f"/v1/courses/{world.publish(course='cs1')['courses'][0]['id']}"
    enrol(world, path, {"id": "a", "name": "Ann"}, {"id": "b", "name": "Bo"})
    return path


def enrol(world, course, *students):
    return world.ask("POST", f"{course}/students", {"students": students, "id_column": "Login"})["students"]


def publish_second(world, course, **rules):
    publication = describe_publication("second", build_numbered_version(9), **rules)
    return world.ask("POST", "/v1/exercises", publication | {"course": course})


def list_own_credentials(world, member):
    return [each["credential"] for each in world.ask("GET", OWN, token=member["credential"])["exercises"]]


def test_one_link_opens_each_exercise_and_the_table_has_a_column_for_each(world, course):
    publish_second(world, "CS1", attempts=2)
    ann, _bo, cy = enrol(world, course, {"id": "c", "name": "Cy"})
    for member, column in ((ann, 0), (cy, 1)):
        world.solve(list_own_credentials(world, member)[column], "v3=3 v9=2")
    table = world.ask("GET", course)
    assert [each["name"] for each in table["exercises"]] == ["twice", "second"]
    scores = [[score and score["points"] for score in each["scores"]] for each in table["students"]]
    assert scores == [[3, None], [None, None], [None, 2]]
    own = world.ask("GET", OWN, token=cy["credential"])
    assert (own["student"], own["exercises"][1]["attempts_left"]) == ("Cy", 1)
    assert [(each["name"], each["students"]) for each in world.ask("GET", "/v1/courses")["courses"]] == [
        ("cs1", 3)
    ]


def test_students_who_exchange_their_ids_keep_their_links_and_attempts(world, course):
    ann = enrol(world, course)[0]
    world.solve(list_own_credentials(world, ann)[0], "v3=3")
    conflict = {"students": [{"id": "a", "name": "Bo"}], "id_column": "Login"}
    assert world.call("POST", f"{course}/students", "ann", conflict)[0] == 409
    changed = enrol(
        world, course, {"id": "b", "name": "Ann", "number": 1}, {"id": "a", "name": "Bo", "number": 2}
    )
    assert (changed[0]["credential"], changed[0]["id"], world.list_points()["b"]) == (
        ann["credential"],
        "b",
        3,
    )


@pytest.mark.parametrize("student", [{"id": "A"}, {"id": "c", "number": 1}])
def test_dropped_student_is_enrolled_again_only_with_a_confirmation(world, course, student):
    ann = enrol(world, course)[0]
    world.ask("PATCH", f"{course}/students", {"action": "drop", "students": ["a"]})
    status, problem = world.call("POST", f"{course}/students", "ann", {"students": [{"id": "d"}, student]})
    assert (status, problem["unconfirmed"]["number"], problem["unconfirmed"]["is_return"]) == (409, 1, True)
    assert [each["id"] for each in enrol(world, course)] == ["b"]
    assert enrol(world, course, student | {"readmit": True})[0]["credential"] == ann["credential"]


def test_id_with_white_space_around_it_makes_no_second_student(world, course):
    enrol(world, course)
    status, problem = world.call("POST", f"{course}/students", "ann", {"students": [{"id": " a"}]})
    assert (status, problem["path"]) == (422, "$.students[0].id")


@pytest.mark.parametrize("through", ["course", "exercise"])
def test_a_revocation_ends_all_links_of_a_student(world, course, through):
    publish_second(world, "cs1")
    ann, bo = enrol(world, course)
    revoked = [
        (OWN, ann["credential"]),
        *(("/v1/student", each) for each in list_own_credentials(world, ann)),
    ]
    world.ask("DELETE", f"{course}/students/1" if through == "course" else "/students/3")
    renewed = enrol(world, course, {"id": "a", "name": "Ann"})[0]
    assert {world.call("GET", *each)[0] for each in revoked} == {401}
    for member in (renewed, bo):
        assert {world.view(each)["student"] for each in list_own_credentials(world, member)} == {
            member["name"]
        }


def test_the_rules_of_a_publication_change_no_other_course(world):
    publish_second(world, "cs1", attempts=2, counts="last")
    second = publish_second(world, "cs2", attempts=5)
    rules = [(each["rules"]["attempts"], each["own_rules"]) for each in second["courses"]]
    assert (rules, second["courses"][1]["rules"]["counts"]) == ([(2, []), (5, ["attempts"])], "last")
    assert [each["id"] for each in world.ask("GET", "/v1/exercises?name=second")["exercises"]] == [
        second["id"]
    ]


def test_a_copied_course_of_a_platform_has_its_own_rules_and_its_title(world):
    first = world.admit(changes={f"{CLAIM}context": {"id": "c1", "title": "Java 1"}})
    copy = world.admit(course="c2")
    for text in ("v2=4", "v2=1"):
        world.solve(first, text)
    courses = {each["name"]: f"/courses/{each['id']}" for each in world.ask("GET")["courses"]}
    world.ask("PATCH", courses["Java 1"], {"deadline": world.format_time(-1), "counts": "last"})
    assert [world.hand_in(each, "v2=1") for each in (first, copy)] == [403, 202]
    assert world.read_platform() == {"u1": 1}
    world.ask("PATCH", courses["Java 1"], {"inherit": ["deadline", "counts"]})
    assert (world.view(first)["refusal"], world.read_platform()) == ("", {"u1": 4})
    (row,) = world.ask("GET", f"/v1{courses['Java 1']}")["students"]
    assert (row["id"], row["scores"], "credential" in row) == ("u1", [{"points": 4, "points_max": 4}], False)
    assert world.call("POST", f"/v1{courses['c2']}/students", "ann", {"students": []})[0] == 409


def test_a_teachers_link_expires(world):
    link = world.ask("POST", "/v1/teacher/links", {"exercise": world.id, "valid_s": DAY})["credential"]
    world.gateway.clock.advance(DAY - 1)
    assert world.ask("GET", "/v1/teacher", token=link)["exercises"][0]["id"] == world.id
    world.gateway.clock.advance(2)
    assert "expired" in world.call("GET", "/v1/teacher", link)[1]["detail"]


def test_deleting_a_course_keeps_the_exercise_and_its_other_students(world, course):
    ann = enrol(world, course)[0]
    world.solve(list_own_credentials(world, ann)[0], "v3=3")
    world.ask("DELETE", course)
    assert (world.list_points(), world.call("GET", OWN, ann["credential"])[0]) == (
        {"s1": None, "s2": None},
        401,
    )


def test_a_purge_leaves_no_row_of_the_gradebook(world, course):
    world.solve(world.admit(), "v3=3")
    world.publish()
    world.ask("POST", "/regrade")
    database = world.gateway.store.database
    with database.transaction():
        while purge_exercises(database, "ann"):
            pass
    for table in list(schema.TABLES)[list(schema.TABLES).index("courses") :]:
        assert world.query(f"SELECT count(*) FROM {table}") == [(0,)], table
