"""The SDK's own client, as assistants have it, against `javacluster mcp` and against `/mcp` of a gateway."""

from __future__ import annotations

import asyncio
import hashlib
import io
import subprocess
import sys
import zipfile
from collections.abc import Awaitable, Callable
from contextlib import suppress
from pathlib import Path
from typing import Any

import pytest
from mcp import Client
from mcp.client.stdio import StdioServerParameters, stdio_client

from cluster import client
from tests.integration.live import Live, eventually

BROKEN = """public class Main {
    static int half(int n) {
        return n / (n - n);
    }
    public static void main(String[] args) {
        System.out.println("got " + new java.util.Scanner(System.in).nextLine());
        half(Integer.parseInt(args[0]));
    }
}
"""
SUM = "class Sum { static int of(int a, int b) { return a * b; } }"
SUM_TEST = """import org.junit.jupiter.api.*;
class SumTest {
    @Test void doubles() { Assertions.assertEquals(4, Sum.of(2, 2)); }
    @Test void adds() { Assertions.assertEquals(5, Sum.of(2, 3)); }
}
"""
SLEEPING = (
    "public class Main { public static void main(String[] a) throws Exception { Thread.sleep(50_000); } }"
)


def server(live: Live, way: str, *arguments: str) -> Any:
    """Return what the client connects to."""
    if way == "http":
        return f"http://127.0.0.1:{live.http_port}/mcp"
    command = ["-m", "cluster.cli", "mcp", "--gateway", f"127.0.0.1:{live.http_port}", *arguments]
    return stdio_client(StdioServerParameters(command=sys.executable, args=command, cwd=Path.cwd()))


def with_client(target: Any, use: Callable[[Client], Awaitable[None]], mode: Any = "auto") -> None:
    async def run() -> None:
        async with Client(target, mode=mode) as connected:
            await use(connected)

    asyncio.run(run())


@pytest.mark.parametrize("way", ["http", "stdio"])
@pytest.mark.parametrize("mode", ["auto", "legacy"])
def test_an_assistant_runs_mends_and_tests_a_program(shared: Live, way: str, mode: str) -> None:
    """The client checks structured answers against the tools' schemas."""

    async def use(assistant: Client) -> None:
        tools = {tool.name: tool for tool in (await assistant.list_tools()).tools}
        assert set(tools) == {"run_java", "run_junit", "java_environment"}
        assert all(tool.annotations and tool.annotations.read_only_hint for tool in tools.values())

        failed = await assistant.call_tool("run_java", {"source": BROKEN, "stdin": "a line", "args": ["7"]})
        assert not failed.is_error
        assert "at Main.java:3, in Main.half: `return n / (n - n);`" in failed.content[0].text
        assert failed.structured_content["stdout"] == "got a line\n"
        mended = await assistant.call_tool(
            "run_java", {"source": BROKEN.replace("(n - n)", "2"), "stdin": "x", "args": ["7"]}
        )
        assert (mended.structured_content["verdict"], mended.structured_content["exit_code"]) == ("ok", 0)

        files = {"files": {"Sum.java": SUM}, "test_files": {"SumTest.java": SUM_TEST}}
        tested = await assistant.call_tool("run_junit", files)
        assert tested.structured_content["summary"] == "1 of 2 tests passed."
        assert "expected: <5> but was: <6>" in tested.content[0].text

        there = await assistant.call_tool("java_environment", {})
        assert there.structured_content["java"]
        refused = await assistant.call_tool("run_java", {"source": SUM, "time_s": 5000})
        assert refused.is_error
        assert "time_s: 5000 is more than this gateway allows (120)" in refused.content[0].text

    with_client(server(shared, way), use, mode)


def test_an_assistant_gets_the_last_steps_and_the_values_at_a_line(shared: Live) -> None:
    async def use(assistant: Client) -> None:
        arguments = {"source": BROKEN, "stdin": "x", "args": ["7"], "trace_last": 3}
        failed = await assistant.call_tool("run_java", arguments)
        assert "Variables at the exception:\nMain.half at Main.java:3: n = 7" in failed.content[0].text
        files = {"files": {"Sum.java": SUM}, "test_files": {"SumTest.java": SUM_TEST}}
        tested = await assistant.call_tool(
            "run_junit", {**files, "only": ["adds"], "trace_lines": ["Sum.java:1"]}
        )
        assert "Sum.of returns 6  // a = 2; b = 3" in tested.structured_content["trace"]

    with_client(server(shared, "stdio"), use)


@pytest.mark.parametrize("way", ["http", "stdio"])
def test_a_call_that_is_cancelled_ends_its_program(shared: Live, way: str) -> None:
    url = f"http://127.0.0.1:{shared.http_port}"

    def running() -> int:
        return sum(node.running for node in client.look(url).nodes)

    async def use(assistant: Client) -> None:
        call = asyncio.create_task(assistant.call_tool("run_java", {"source": SLEEPING, "time_s": 60}))
        await asyncio.to_thread(eventually, lambda: running() == 1, "it runs")
        call.cancel()
        with suppress(asyncio.CancelledError):
            await call
        await asyncio.to_thread(eventually, lambda: running() == 0, "its slot is free")

    with_client(server(shared, way), use)


READS_JAR = """class A { public static void main(String[] a) throws Exception {
    System.out.print(new String(A.class.getResourceAsStream("/word.txt").readAllBytes())); } }"""


def make_jar() -> bytes:
    with zipfile.ZipFile(buffer := io.BytesIO(), "w") as jar:
        jar.writestr("word.txt", "from the jar")
    return buffer.getvalue()


def test_an_assistant_compiles_uses_an_uploaded_jar_and_runs_one_test(shared: Live) -> None:
    jar = make_jar()
    sha256 = hashlib.sha256(jar).hexdigest()
    assert shared.request("PUT", f"/v1/files/{sha256}", jar).status in {200, 201}

    async def use(assistant: Client) -> None:
        async def call(tool: str, **arguments: Any) -> Any:
            return (await assistant.call_tool(tool, arguments)).structured_content

        assert (await call("run_java", source=READS_JAR, jars=[sha256]))["stdout"] == "from the jar"
        files = {"Sum.java": SUM, "SumTest.java": SUM_TEST}
        assert (await call("run_java", files=files, compile_only=True))["verdict"] == "ok"
        assert (
            "';' expected"
            in (await call("run_java", source=SUM.replace(";", ""), compile_only=True))["compiler"]
        )
        assert (await call("run_junit", files=files, only=["doubles"]))["summary"] == "1 of 1 tests passed."

    with_client(server(shared, "http"), use)


def test_an_assistant_tests_a_project_in_its_folder_and_nothing_outside(shared: Live, tmp_path: Path) -> None:
    folder = tmp_path / "project"
    files = {"src/main/java/Sum.java": SUM, "src/test/java/SumTest.java": SUM_TEST}
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True)
        (folder / name).write_text(text)
    (folder / "words.jar").write_bytes(make_jar())
    (tmp_path / "outside.jar").write_bytes(make_jar())

    async def use(assistant: Client) -> None:
        async def call(tool: str = "test_project", **arguments: Any) -> str:
            return (await assistant.call_tool(tool, arguments)).content[0].text

        assert "at src/test/java/SumTest.java:4" in await call()
        assert (await call(only=["doubles"])).startswith("ok: 1 of 1 test passed")
        assert (await call(compile_only=True)).startswith("ok: the sources compile")
        assert "from the jar" in await call("run_java", source=READS_JAR, jars=["words.jar"])
        assert "is outside" in await call("run_java", source=READS_JAR, jars=["../outside.jar"])
        assert "is outside" in await call(path="..")
        (folder / "data.txt").symlink_to(tmp_path / "outside.jar")
        assert "is outside" in await call()

    with_client(server(shared, "stdio", str(folder)), use)


ON_A_MAC = """
import asyncio, sys
import httpx2, mcp.server.lowlevel, mcp.server.stdio, trio
from tests.support.clients.other_systems import imitate
imitate("darwin")
from cluster.cli import main
main(["mcp", "--gateway", sys.argv[1]])
"""
ASKED = """{"jsonrpc": "2.0", "id": 1, "method": "initialize", "params": {"protocolVersion": "2025-06-18", \
"capabilities": {}, "clientInfo": {"name": "test", "version": "1"}}}
{"jsonrpc": "2.0", "method": "notifications/initialized"}
"""


def test_the_command_works_on_a_mac_and_ends_with_its_input(shared: Live) -> None:
    address = f"127.0.0.1:{shared.http_port}"
    done = subprocess.run(
        [sys.executable, "-c", ON_A_MAC, address], input=ASKED, capture_output=True, text=True, timeout=90
    )
    assert done.returncode == 0, done.stderr
    assert '"name":"javacluster"' in done.stdout
    assert done.stdout.count("\n") == 1
