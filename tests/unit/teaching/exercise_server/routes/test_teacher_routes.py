"""A tenant publishes and manages its own exercises."""

import base64
import hashlib

import pytest

from cluster.config import GatewaySettings
from tests.support.teaching.exercise_world import ExerciseWorld, build_version, describe_publication


def test_publishing_again_keeps_the_link_the_rules_and_the_attempts():
    world = ExerciseWorld(attempts=3)
    world.submit(world.first)
    status, again = world.call(
        "POST", "/v1/exercises", "ann", describe_publication(version=build_version(title="New"))
    )
    assert (status, again["id"], again["version"], again["title"]) == (200, world.exercise["id"], 2, "New")
    assert (again["rules"]["attempts"], again["attempts"]) == (3, 1)
    world.respond()
    assert world.call("GET", "/v1/student/attempts/1", world.first)[1]["version"] == 1


def test_content_continues_in_the_tenants_own_uploads_up_to_a_limit():
    world = ExerciseWorld(GatewaySettings(request_bytes=100_000, source_bytes=100_000))

    def publish(size, tenant="ann"):
        publication = describe_publication(version=build_version("a" * 100_000, title="b" * size))
        content = base64.b64decode(publication["content"])
        parts = [content[at : at + 90_000] for at in range(10, len(content), 90_000)]
        hashes = [hashlib.sha256(part).hexdigest() for part in parts]
        for digest, part in zip(hashes, parts, strict=True):
            headers = {"Authorization": "Bearer ann"}
            assert (
                world.read(world.gateway.send("PUT", f"/v1/files/{digest}", data=part, headers=headers))[0]
                < 300
            )
        first = base64.b64encode(content[:10]).decode()
        return world.call(
            "POST", "/v1/exercises", tenant, {**publication, "content": first, "uploads": hashes}
        )

    assert publish(150_000)[1]["title"] == "b" * 200
    assert publish(150_000, "bob")[1]["path"] == "$.uploads"
    assert publish(250_000)[0] == 413


@pytest.mark.parametrize(("counts", "counted"), [("best", (1, 2)), ("last", (2, 1))])
def test_the_best_or_the_last_attempt_gives_the_grade(counts, counted):
    world = ExerciseWorld(counts=counts)
    for passed in (2, 1):
        world.submit(world.first)
        world.respond(passed=passed)
    student = world.call("GET", f"{world.path}/students", "ann")[1]["students"][0]
    assert (student["counted"], student["points"]) == counted


def test_a_closed_exercise_takes_no_submission_and_a_deleted_one_leaves_no_row():
    world = ExerciseWorld()
    world.submit(world.first)
    world.call("PATCH", world.path, "ann", {"closed": True})
    assert world.submit(world.second)[1]["detail"] == "this exercise is closed"
    world.call("DELETE", world.path, "ann")
    world.respond()
    execute = world.gateway.store.database.engine.execute
    tables = ("exercises", "versions", "students", "attempts", "submissions")
    assert {execute(f"SELECT count(*) FROM {table}").fetchone()[0] for table in tables} == {0}


@pytest.mark.parametrize(
    "change",
    [
        {"content": base64.b64encode(b"exercise 1\n\x92\xa9os.system\x80").decode()},
        {"content": base64.b64encode(b"exercise 2\n").decode()},
        {"rules": {"deadline": "2027-01-15T12:00:00"}},
        {"rules": {"opens": "2027-01-15T12:00:00Z", "deadline": "2027-01-15T12:00:00+01:00"}},
    ],
)
def test_an_invalid_publication_changes_nothing(change):
    world = ExerciseWorld()
    assert world.call("POST", "/v1/exercises", "ann", describe_publication() | change)[0] == 422
    assert world.call("GET", world.path, "ann")[1]["version"] == 1


def test_the_quota_counts_only_the_versions_that_are_kept():
    world = ExerciseWorld(GatewaySettings(exercises_bytes=100_000))
    version = build_version("x" * 30_000)
    statuses = [
        world.call("POST", "/v1/exercises", "ann", describe_publication(name, version))[0]
        for name in ("twice", "twice", "twice", "other")
    ]
    assert statuses == [200, 200, 200, 413]


def enrol(world, *students, **fields):
    status, body = world.call("POST", f"{world.path}/students", "ann", {"students": students, **fields})
    return (
        [(each["number"], each["id"], each["name"]) for each in body["students"][2:]]
        if status == 200
        else status
    )


@pytest.mark.exhaustive
@pytest.mark.parametrize(
    ("student", "expected"),
    [
        ({"id": "ANN", "name": "Lee, Ann"}, [(3, "ANN", "Lee, Ann")]),
        ({"id": "ann", "name": "Bo Kim"}, 409),
        ({"id": "ann", "name": "Bo Kim", "new": True}, 409),
        ({"id": "ANN"}, [(3, "ANN", "Ann Lee")]),
        ({"id": "lee", "name": " ", "number": 3}, [(3, "lee", "Ann Lee")]),
        ({"id": "ANN", "name": "Ann Kim"}, 409),
        ({"id": "S1", "number": 3}, 409),
        ({"id": "ann", "name": "Ann Kim", "number": 3, "rename": True}, [(3, "ann", "Ann Kim")]),
        ({"id": "lee", "name": "Ann Lee"}, 409),
        ({"id": "lee", "name": "Ann Lee", "number": 3}, [(3, "lee", "Ann Lee")]),
        ({"id": "lee", "name": "Ann Lee", "new": True}, [(3, "ann", "Ann Lee"), (4, "lee", "Ann Lee")]),
        ({"id": "s1", "number": 3}, 409),
        ({"id": "lee", "number": 9}, 422),
    ],
)
@pytest.mark.parametrize("column", ["", "Login"])
def test_enrolment_needs_confirmation_of_changes(student, expected, column):
    world = ExerciseWorld()
    enrol(world, {"id": "ann", "name": "Ann Lee"})
    assert [enrol(world, student, id_column=column) for _retry in range(2)] == [expected, expected]
    republished = world.call("POST", "/v1/exercises", "ann", describe_publication())[1]
    assert republished["id_column"] == ("" if isinstance(expected, int) else column)


def test_number_from_a_class_list_does_not_confirm_another_name():
    world = ExerciseWorld()
    enrol(world, {"id": "ann", "name": "Ann Lee"})
    renamed = {"id": "ann", "name": "Bo Lee", "number": 3}
    assert enrol(world, renamed, id_column="Login") == 409
    assert enrol(world, renamed) == [(3, "ann", "Bo Lee")]


def test_one_request_enrols_namesakes_but_not_two_spellings_of_an_id():
    world = ExerciseWorld()
    assert enrol(world, {"id": "ann"}, {"id": "ANN"}) == 409
    namesakes = [{"id": each, "name": "Ann Lee"} for each in "ab"]
    assert enrol(world, *namesakes) == [(3, "a", "Ann Lee"), (4, "b", "Ann Lee")]
