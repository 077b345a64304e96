"""Kept files live and end with their version; a trial leaves no trace; class lists are matched."""

import base64

import pytest

from cluster.teaching.api.authoring import Folder
from cluster.teaching.exercise_server.routes.owner_routes import TRIAL_S
from cluster.teaching.exercise_server.store.quota import Space
from cluster.teaching.scoring.published.kept_files import keep_folder
from tests.support.teaching.exercise_world import FILES, ExerciseWorld, build_version, describe_publication
from tests.support.teaching.readers import attach_readers

SOLUTION = "the solution " * 1000


@pytest.fixture
def world():
    return ExerciseWorld()


def publish(world, text=SOLUTION, **fields):
    version = keep_folder(build_version(), Folder("twice", {"solution/Main.java": text}))
    return world.call("POST", "/v1/exercises", "ann", describe_publication(version=version) | fields)[1]


def read_solution(world, query=""):
    kept = world.call("GET", f"{world.path}/files{query}", "ann")[1]
    return kept["folder"]["files"]["solution/Main.java"], kept["version"], kept["revision"]


def measure_quota(world):
    return Space(world.gateway.store.database.engine).held["ann"]


def test_version_without_files_names_the_option_and_releases_the_earlier_files(world):
    before = measure_quota(world)
    publish(world)
    assert measure_quota(world) > before + len(SOLUTION)
    world.call("POST", "/v1/exercises", "ann", describe_publication())
    status, problem = world.call("GET", f"{world.path}/files", "ann")
    assert (status, problem["path"], "--keep-files" in problem["detail"]) == (404, "$.folder", True)
    assert measure_quota(world) == before


def test_files_go_with_their_exercise_and_never_reach_what_serves_students(world):
    publish(world)
    assert read_solution(world) == (SOLUTION, 2, f"{world.exercise['id']}.2")
    assert [each.version.kept_folder for each in world.service.catalog._loaded.values()] == [b"", b""]
    world.call("DELETE", world.path, "ann")
    assert measure_quota(world) == 0
    assert world.gateway.store.database.engine.execute("SELECT 1 FROM versions").fetchall() == []


def test_copy_of_a_course_has_the_files_of_its_version(world):
    (course,) = publish(world, "old", course="spring")["courses"]
    publish(world, "new", course="autumn")
    body = {"name": "next spring", "days": 365, "zone": "UTC"}
    copy = world.call("POST", f"/v1/courses/{course['id']}/copies", "ann", body)[1]["course"]
    revision = f"{world.exercise['id']}.3"
    assert read_solution(world, f"?course={copy['id']}") == ("old", 2, revision)
    assert read_solution(world) == ("new", 3, revision)


def test_trial_gets_the_newest_version_despite_the_rules_and_records_nothing():
    world = ExerciseWorld(closed=True, opens="2099-01-01T00:00:00Z", attempts=1)
    publish(world, course="spring")
    before = world.call("GET", f"{world.path}/gradebook", "ann"), measure_quota(world)
    trial = world.call("POST", f"{world.path}/trials", "ann")[1]["credential"]
    view = world.call("GET", "/v1/student", trial)[1]
    assert (view["version"], view["refusal"], view["student"], len(view["files"])) == (2, "", None, 1)
    for _ in range(2):
        sent = world.send("POST", "/v1/student/attempts", trial, FILES)
        world.respond(passed=1)
        attempt = world.read(sent)[1]
        assert (attempt["number"], attempt["points"], "4711" in str(attempt)) == (0, 1, False)
    assert (world.call("GET", f"{world.path}/gradebook", "ann"), measure_quota(world)) == before
    world.gateway.clock.advance(TRIAL_S + 1)
    assert world.call("GET", "/v1/student", trial)[0] == 401


@pytest.mark.exhaustive
def test_class_list_is_planned_with_questions_and_then_enrolled(world):
    attach_readers(world.gateway)
    path = f"/v1/courses/{world.call('POST', '/v1/courses', 'ann', {'name': 'cs1'})[1]['id']}"

    def plan(text, **fields):
        body = {"data": base64.b64encode(text.encode("utf-16")).decode(), **fields}
        return world.call("POST", f"{path}/class-lists", "ann", body)[1]

    def enrol(planned):
        body = {key: planned[key] for key in ("students", "id_column")}
        table = world.call("POST", f"{path}/students", "ann", body)[1]
        return {each["id"]: each["credential"] for each in table["students"]}

    pasted = "Name\tKürzel X\r\nZoë Lee\tzoe\r\nBo Kim\tbo\r\n"
    unknown = plan(pasted)
    assert (unknown["columns"], unknown["students"], len(unknown["errors"])) == (["Name", "Kürzel X"], [], 1)
    links = enrol(plan(pasted, id_column="Kürzel X"))
    changed = pasted.replace("zoe", "zlee")
    (question,) = plan(changed)["questions"]
    assert "Zoë Lee had the ID zoe" in question["text"]
    assert enrol(plan(changed, answers={question["key"]: True})) == {"zlee": links["zoe"], "bo": links["bo"]}


@pytest.mark.exhaustive
@pytest.mark.parametrize("rows", ["Zoe,\nBo,", "Zoe,a\nBo,a", "Zoe,1\nBo,2\nIda,3"])
def test_advice_on_a_class_list_names_no_option_of_a_command(world, rows):
    attach_readers(world.gateway)
    course = world.call("POST", "/v1/courses", "ann", {"name": "cs1"})[1]["id"]
    body = {"data": base64.b64encode(f"Name,Number\n{rows}".encode()).decode(), "id_column": "Number"}
    plan = world.call("POST", f"/v1/courses/{course}/class-lists", "ann", body)[1]
    advice = " ".join((*plan["errors"], *plan["warnings"]))
    assert ("choose" in advice, "--" in advice) == (True, False)
