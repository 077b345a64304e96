"""The server of the Model Context Protocol, for a cluster that refuses and fails.

Loading the SDK takes a second.
"""

from __future__ import annotations

import asyncio
from collections.abc import Mapping
from typing import Any

import pytest

from cluster.api.schemas import ProgramResult, ReturnedFile, RunResult
from cluster.errors import JobError, Unavailable
from cluster.wire.jobs import Verdict

pytestmark = pytest.mark.exhaustive

PROGRAM = {"source": "class A {}"}


class Cluster:
    """A cluster that raises these errors one after another, then runs each program."""

    def __init__(self, *errors: Exception) -> None:
        self.errors = list(errors)
        self.requests: list[Mapping[str, Any]] = []

    async def run(self, request: Mapping[str, Any], _context: Any) -> ProgramResult:
        self.requests.append(request)
        if self.errors:
            raise self.errors.pop(0)
        return ProgramResult(job="j", verdict=Verdict.OK, runs=(RunResult(verdict=Verdict.OK, stdout="42"),))


def answer(cluster: Cluster, tool: str, arguments: dict[str, Any]) -> tuple[bool, str]:
    from mcp import Client

    from cluster.gateway.mcp.server import server_of

    async def call() -> tuple[bool, str]:
        async with Client(server_of(cluster)) as client:
            result = await client.call_tool(tool, arguments)
            return bool(result.is_error), result.content[0].text

    return asyncio.run(call())


def test_a_program_that_can_not_be_taken_is_sent_again(monkeypatch: pytest.MonkeyPatch) -> None:
    from cluster.gateway.mcp import server

    monkeypatch.setattr(server, "PAUSES_S", (0.0, 0.0))
    cluster = Cluster(server.NotTaken("no leader", 0.0), server.NotTaken("no leader", 0.0))
    failed, text = answer(cluster, "run_java", PROGRAM)
    assert (failed, "42" in text, len(cluster.requests)) == (False, True, 3)
    cluster = Cluster(*(server.NotTaken("no leader", 0.0) for _try in range(4)))
    assert answer(cluster, "run_java", PROGRAM) == (
        True,
        "The program was not run, and this is not its fault: no leader",
    )


@pytest.mark.parametrize(
    ("error", "told"),
    [
        (Unavailable("no gateway answers"), "not its fault: no gateway answers"),
        (JobError("$.limits.wall_s: 500 is more"), "The program was not run: time_s: 500 is more"),
    ],
)
def test_an_error_of_the_cluster_is_the_tools_response(error: Exception, told: str) -> None:
    cluster = Cluster(error)
    failed, text = answer(cluster, "run_java", PROGRAM)
    assert failed
    assert told in text
    assert len(cluster.requests) == 1, "it may have run"


def test_an_unknown_tool_and_an_unknown_argument_are_named() -> None:
    from mcp.shared.exceptions import MCPError

    with pytest.RaisesGroup(MCPError, flatten_subgroups=True, allow_unwrapped=True) as caught:
        answer(Cluster(), "run_python", {})
    error: Any = caught.value
    while isinstance(error, ExceptionGroup):
        error = error.exceptions[0]
    assert (error.code, error.message) == (
        -32602,
        "There is no tool `run_python`, only run_java, run_junit, java_environment.",
    )
    assert answer(Cluster(), "java_environment", {"x": 1})[1].startswith(
        "The program was not run: there is no argument `x`"
    )


@pytest.mark.parametrize(
    ("cluster", "arguments", "sent"),
    [
        (Cluster(), {}, ["auto"]),
        (Cluster(), {"trace_last": 5}, ["console"]),
        (Cluster(), {"display": "windows"}, ["windows"]),
        (Cluster(), {"display": "none"}, [None]),
        (Cluster(), {"compile_only": True}, [None]),
    ],
)
def test_a_swing_program_gets_the_display_that_the_call_allows(cluster, arguments, sent):
    failed, text = answer(cluster, "run_java", {"source": "import javax.swing.*; class A {}", **arguments})
    assert not failed, text
    assert [request.display or None for request in cluster.requests] == sent


def test_returned_images_are_images_and_text_is_text():
    from mcp import Client

    from cluster.gateway.mcp.server import server_of

    class Draws(Cluster):
        async def run(self, request, _context):
            assert request.return_files is True
            files = (
                ReturnedFile("a.png", 3, "image/png", "AAAA"),
                ReturnedFile("b.txt", 2, "text/plain", "MTI="),
            )
            return ProgramResult(
                job="j", verdict=Verdict.OK, runs=(RunResult(verdict=Verdict.OK, files=files),)
            )

    async def call():
        async with Client(server_of(Draws())) as client:
            return await client.call_tool("run_java", PROGRAM | {"return_files": True})

    text, image = asyncio.run(call()).content
    assert (image.type, image.mime_type, image.data) == ("image", "image/png", "AAAA")
    assert "File a.png (image/png, 3 bytes; attached image 1)" in text.text
    assert text.text.endswith("File b.txt (text/plain, 2 bytes):\n12")


def test_jars_are_uploads_unless_the_server_has_a_folder() -> None:
    cluster = Cluster()
    assert not answer(cluster, "run_java", {**PROGRAM, "jars": ["a" * 64]})[0]
    assert [jar.sha256 for jar in cluster.requests[0].jars.values()] == ["a" * 64]
    failed, text = answer(cluster, "run_java", {**PROGRAM, "jars": ["lib/a.jar"]})
    assert (failed, "javacluster mcp FOLDER" in text, len(cluster.requests)) == (True, True, 1)


def test_only_the_named_tests_are_sent_as_tests() -> None:
    cluster = Cluster()
    tests = "import org.junit.jupiter.api.*; class ATest { @Test void adds() {} @Test void pays() {} }"
    arguments = {"files": {"A.java": "class A {}"}, "test_files": {"ATest.java": tests}}
    answer(cluster, "run_junit", {**arguments, "only": ["ATest#pays"]})
    sent = cluster.requests[0].unit_tests.files["ATest.java"]
    assert (sent.count("@Test"), "@Test void pays" in sent) == (1, True)
    assert answer(cluster, "run_junit", {**arguments, "only": ["payz"]}) == (
        True,
        "The program was not run: no test matches payz: did you mean pays?",
    )


def test_bare_statements_are_allowed_in_the_first_request():
    cluster = Cluster()
    answer(cluster, "run_java", {"source": "System.out.print(42);"})
    assert [request.java.statements for request in cluster.requests] == [True]
