"""A student's Run, live errors and completions."""

from __future__ import annotations

import attrs
import pytest

from cluster.config import GatewaySettings
from cluster.core.dialogue_events import Compiled
from cluster.teaching.scoring.model.assignment import DataFile, FileRole, Role, SourceFile
from cluster.teaching.scoring.model.settings import JavaSettings, LimitSettings, Settings
from cluster.teaching.scoring.published.version import create_version
from cluster.wire.jobs import Compilation, JobResult, Verdict
from cluster.wire.queries import QueryResult
from tests.support.gateway.connect_world import ended
from tests.support.gateway.web_socket import WebSocketClient, site_of
from tests.support.teaching.exercise_world import (
    FILES,
    SECRET,
    ExerciseWorld,
    build_version,
    describe_publication,
)

RUN, DIAGNOSTICS, COMPLETIONS = (f"/v1/student/{name}" for name in ("run", "diagnostics", "completions"))
CURSOR = FILES | {"file": "Main.java", "line": 1, "column": 1}
REQUESTS = [(RUN, FILES), (DIAGNOSTICS, FILES), (COMPLETIONS, CURSOR)]


def create_world(jars=None):
    """The exercise has a locked, a secret and a shown test source, and three kinds of data."""
    rubric = build_version().rubric
    sources = (
        SourceFile(f"{name}.java", f"{name}.java", f"class {name} {{ {body} }}", frozenset({name}), role)
        for name, body, role in (
            ("Given", "", Role.PROVIDED),
            ("Oracle", f"int x = {SECRET};", Role.PROVIDED),
            ("ShownTest", "", Role.TEST),
        )
    )
    assignment = attrs.evolve(
        rubric.assignment,
        settings=Settings(limits=LimitSettings(cpu_s=3.0)),
        sources=(*rubric.assignment.sources, *sources),
        data=(
            DataFile(("secret.txt",), SECRET.encode()),
            DataFile(("shown.bin",), b"\xff"),
            DataFile(("own.txt",), b"starter", replaceable=True),
        ),
        other_files=(FileRole("shown.bin", Role.DATA),),
        jars=jars or {},
    )
    environment = attrs.evolve(rubric.environment, java=JavaSettings(release=11))
    rubric = attrs.evolve(rubric, assignment=assignment, environment=environment)
    version = create_version(rubric, 2, "", ("Given.java", "ShownTest.java", "shown.bin"))
    world = ExerciseWorld()
    assert world.call("POST", "/v1/exercises", "ann", describe_publication(version=version))[0] == 200
    return world


def connect(world, token, path="/v1/student/connect", request=FILES):
    client = WebSocketClient(world.gateway, site_of(world.gateway), path)
    client.send(type="start", request=request, token=token)
    return client


def test_a_run_has_the_public_files_and_settings_and_no_secret():
    world = create_world()
    files = FILES["files"] | {
        "Given.java": "class Given { int forged; }",
        "shown.bin": "x",
        "own.txt": "mine",
    }
    sent = world.send("POST", RUN, world.first, {"files": files, "stdin": "7", "args": ["a"]})
    world.gateway.clock.advance(0)
    (arrived,) = world.list_waiting()
    program = arrived.program
    assert {each.name: each.text for each in program.sources} == {
        "Main.java": "class Main { }",
        "Given.java": "class Given {  }",
    }
    assert {each.name: each.data for each in program.files} == {"own.txt": b"mine", "shown.bin": b"\xff"}
    assert (program.limits.cpu_s, program.options.release, program.unit_tests) == (3, 11, None)
    assert SECRET not in repr(program)
    assert arrived.tenant == "ann"
    world.respond(ended(b"14"))
    status, result = world.read(sent)
    assert (status, result["runs"][0]["stdout"]) == (200, "14")
    assert world.list_statuses(world.first) == []


@pytest.mark.parametrize(("path", "body"), REQUESTS[1:])
def test_a_query_sees_locked_sources_and_no_secret(path, body):
    world = create_world()
    sent = world.send("POST", path, world.first, body)
    world.gateway.clock.advance(0)
    (arrived,) = world.list_waiting()
    assert sorted(each.name for each in arrived.program.sources) == ["Given.java", "Main.java"]
    assert (arrived.tenant, arrived.program.options.release) == ("ann", 11)
    world.respond(JobResult(Verdict.OK, query=QueryResult()))
    assert world.read(sent)[0] == 200


def test_a_run_gets_the_jars_and_queries_are_refused():
    world = create_world({"lib.jar": b"PK\x05\x06" + bytes(18)})
    world.send("POST", RUN, world.first, FILES)
    world.gateway.clock.advance(0)
    assert "lib.jar" in repr(world.list_waiting()[0].program)
    status, problem = world.call("POST", DIAGNOSTICS, world.first, FILES)
    assert (status, "jars" in problem["detail"]) == (403, True)
    assert world.call("GET", "/v1/student", world.first)[1]["has_jars"]


@pytest.mark.exhaustive
@pytest.mark.parametrize(
    "fields",
    [
        {"limits": {"cpu_s": 20}},
        {"java": {"version": 21}},
        {"unit_tests": True},
        {"libraries": ["gson"]},
        {"tenant": "bob"},
        {"stdin": {"sha256": "0" * 64}},
        {"jars": {"a.jar": {"sha256": "0" * 64}}},
        {"files": {"Main.java": "class Main { }", "a.txt": {"sha256": "0" * 64}}},
    ],
    ids=lambda fields: next(iter(fields)),
)
def test_a_student_cannot_name_uploads_or_change_settings(fields):
    world = ExerciseWorld()
    assert [world.call("POST", path, world.first, body | fields)[0] for path, body in REQUESTS] == [422] * 3
    assert connect(world, world.first, request=FILES | fields).code == 4422
    assert world.list_waiting() == []


@pytest.mark.parametrize("rules", [{"closed": True}, {"opens": "2100-01-01T00:00:00Z"}], ids=str)
def test_trials_are_refused_while_the_exercise_is_not_open(rules):
    world = ExerciseWorld(**rules)
    assert [world.call("POST", path, world.first, body)[0] for path, body in REQUESTS] == [403] * 3
    assert connect(world, world.first).code == 4403


def test_a_websocket_runs_a_program_after_the_deadline():
    world = ExerciseWorld(deadline="2000-01-01T00:00:00Z")
    options, submit = [], world.gateway.requests.submit
    world.gateway.requests.submit = lambda program, each: options.append(each) or submit(program, each)
    client, typed = connect(world, world.first), []
    options[0].dialogue.show([Compiled(Compilation())], lambda data, _end: typed.append(data))
    client.send(type="input", text="21\n")
    world.respond(ended(b"42"))
    assert [each["type"] for each in client.take()] == ["queued", "compiled", "result"]
    assert (b"".join(typed), options[0].read_cache, options[0].write_cache) == (b"21\n", False, False)


def test_each_websocket_takes_only_its_own_kind_of_credential():
    world = ExerciseWorld()
    world.call("DELETE", f"{world.path}/students/{world.second.split('.')[1]}", "ann")
    assert [connect(world, token).code for token in ("", "ann", world.second)] == [4401] * 3
    assert connect(world, world.first, "/v1/connect").code == 4401
    assert world.list_waiting() == []


def test_each_student_has_a_rate_of_runs_and_one_of_queries():
    world = ExerciseWorld(closed=True)
    assert [connect(world, world.first).code for _each in range(11)] == [4403] * 10 + [4429]
    assert world.call("POST", RUN, world.first, FILES)[0] == 429
    assert [world.call("POST", DIAGNOSTICS, world.first, FILES)[0] for _each in range(21)] == [403] * 20 + [
        429
    ]
    assert world.call("POST", RUN, world.second, FILES)[0] == 403


def test_a_gateway_without_assistance_has_none_for_students():
    world = ExerciseWorld(GatewaySettings(assist_rate=0))
    assert world.call("POST", DIAGNOSTICS, world.first, FILES)[0] == 404
