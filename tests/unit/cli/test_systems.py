"""Commands on macOS and Windows, and on files that were made there."""

from __future__ import annotations

import io
import json
import ssl
import subprocess
import sys
import threading
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path, PureWindowsPath

import click
import pytest
from click.testing import CliRunner

from cluster.cli import LAZY_COMMANDS, PLATFORMS, main
from cluster.cli.interrupt import awaited, interruptible
from cluster.cli.sources import common_names, read_sources, sources_of
from cluster.cli.systems import make_printable
from cluster.client import token_of_environment
from cluster.client.address import normalize_url
from cluster.errors import EnvironmentFault, JobError, RemoteProtocolError, Unavailable
from tests.support.certificates import write_certificate


@pytest.mark.parametrize("system", ["darwin", "win32"])
def test_a_command_that_needs_linux_says_so(
    monkeypatch: pytest.MonkeyPatch, system: str, tmp_path: Path
) -> None:
    monkeypatch.setattr(sys, "platform", system)
    for name in ("up", "node", "bench"):
        ran = CliRunner().invoke(main, [name, "--peers", "3"])
        assert (ran.exit_code, ran.stderr.count("\n")) == (69, 1)
        assert f"`javacluster {name}` needs Linux" in ran.stderr
    (tmp_path / "A.java").write_text("class A {}")
    for command in (["run", str(tmp_path / "A.java")], ["status"], ["logs"]):
        ran = CliRunner().invoke(main, command)
        assert (ran.exit_code, ran.stderr.count("\n")) == (69, 1)
        assert "--gateway URL" in ran.stderr


def test_help_lists_all_commands_on_every_system(monkeypatch: pytest.MonkeyPatch) -> None:
    context = click.Context(main)
    listed = main.list_commands(context)
    assert set(PLATFORMS) < set(listed)
    assert {name for names in LAZY_COMMANDS.values() for name in names} < set(listed)
    monkeypatch.setattr(sys, "platform", "win32")
    shown = CliRunner().invoke(main, ["--help"]).stdout
    assert [name for name in listed if f"\n  {name} " not in shown] == []


def test_client_commands_import_no_node_modules() -> None:
    """The parts of a node import modules that only Linux has."""
    statement = "import sys, cluster.cli.run, cluster.cli.status, cluster.client; print(*sys.modules)"
    done = subprocess.run([sys.executable, "-c", statement], capture_output=True, text=True, check=True)
    loaded = {name.split(".")[1] for name in done.stdout.split() if name.startswith("cluster.")}
    assert "client" in loaded
    assert loaded.isdisjoint({"config", "core", "java", "local", "net", "node_process", "telemetry", "tools"})


@pytest.mark.parametrize(
    "typed", ["", "ftp://host", "host:port", "host:99999", "http:\\\\host", "a b", "a..b", "::1"]
)
def test_an_invalid_address_is_a_usage_error(typed: str) -> None:
    with pytest.raises(RemoteProtocolError, match="write http://HOST:PORT"):
        normalize_url(typed)
    ran = CliRunner().invoke(main, ["status", "--gateway", typed])
    assert ran.exit_code == 2
    assert "http://HOST:PORT" in ran.stderr


def test_sources_keep_their_folders_on_windows() -> None:
    files = [PureWindowsPath(r"C:\work\Main.java"), PureWindowsPath(r"c:\Work\shapes\Circle.java")]
    assert common_names(files) == ["Main.java", "shapes/Circle.java"]
    with pytest.raises(JobError, match="different drives"):
        common_names([*files, PureWindowsPath(r"D:\Other.java")])


def test_a_path_may_lead_up_and_down_again(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "a").mkdir()
    (tmp_path / "b").mkdir()
    (tmp_path / "a" / "A.java").write_text("class A {}")
    (tmp_path / "b" / "B.java").write_text("class B {}")
    monkeypatch.chdir(tmp_path / "a")
    assert read_sources([Path("A.java"), Path("../b/B.java")]) == {
        "a/A.java": "class A {}",
        "b/B.java": "class B {}",
    }


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
def test_text_is_read_as_windows_writes_it(encoding: str, tmp_path: Path) -> None:
    (tmp_path / "A.java").write_bytes("// Grüße\r\nclass A {}\r\n".encode(encoding))
    assert read_sources([tmp_path / "A.java"]) == {"A.java": "// Grüße\nclass A {}\n"}


def test_another_encoding_is_refused_with_its_line(tmp_path: Path) -> None:
    file = tmp_path / "A.java"
    file.write_bytes("class A {\r\n  // grün\r\n}".encode("cp1252"))
    with pytest.raises(JobError, match=r'A\.java: .*line 2 .*"ü".*save the file as UTF-8'):
        read_sources([file])


def test_a_token_is_taken_as_windows_keeps_it(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setenv("JAVACLUSTER_TOKEN", '"jc_quoted" ')
    assert token_of_environment() == "jc_quoted"
    monkeypatch.delenv("JAVACLUSTER_TOKEN")
    monkeypatch.setenv("JAVACLUSTER_TOKEN_FILE", str(tmp_path / "token"))
    (tmp_path / "token").write_bytes("jc_file\r\n".encode("utf-16"))
    assert token_of_environment() == "jc_file"
    (tmp_path / "token").write_text("jc_one jc_two")
    with pytest.raises(EnvironmentFault, match="no token"):
        token_of_environment()


def test_unprintable_characters_are_escaped(monkeypatch: pytest.MonkeyPatch) -> None:
    console = io.TextIOWrapper(io.BytesIO(), encoding="cp1252")
    monkeypatch.setattr(sys, "stdout", console)
    make_printable()
    print("Grüße 中", end="", flush=True)
    assert console.buffer.getvalue() == b"Gr\xfc\xdfe \\u4e2d"


@pytest.mark.parametrize("system", ["linux", "win32"])
def test_waiting_passes_on_items_and_errors(monkeypatch: pytest.MonkeyPatch, system: str) -> None:
    monkeypatch.setattr(sys, "platform", system)

    def items():
        yield from "ab"
        raise Unavailable("gone")

    waited = interruptible(items())
    assert [next(waited), next(waited)] == ["a", "b"]
    with pytest.raises(Unavailable, match="gone"):
        next(waited)
    assert list(interruptible([1, 2])) == [1, 2]
    assert awaited(threading.current_thread) is not None
    assert (awaited(threading.current_thread) is threading.current_thread()) == (system == "linux")


class Proxy(BaseHTTPRequestHandler):
    """Answers `/cluster-info`, and sends every other request to another address."""

    def do_GET(self) -> None:
        """Answer."""
        self.send_response(200 if self.path == "/cluster-info" else 308)
        self.send_header("Location", "https://java.example.org/logs")
        self.end_headers()
        self.wfile.write(b'{"ready": true, "node": 7, "nodes": [{"id": 7, "role": "gateway"}]}')

    def log_message(self, *_arguments: object) -> None:
        """Say nothing."""


@pytest.fixture
def proxy(tmp_path: Path) -> Iterator[str]:
    """The address of a server with TLS, whose certificate is `proxy.pem`."""
    write_certificate(tmp_path / "proxy.pem", "localhost")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(tmp_path / "proxy.pem")
    server = HTTPServer(("127.0.0.1", 0), Proxy)
    server.socket = context.wrap_socket(server.socket, server_side=True)
    thread = threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.01})
    thread.start()
    yield f"https://localhost:{server.server_port}"
    server.shutdown()
    thread.join()
    server.server_close()


def test_a_gateway_behind_tls_is_asked_once_its_certificate_is_trusted(
    proxy: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    refused = CliRunner().invoke(main, ["status", "--gateway", proxy])
    assert refused.exit_code == 75
    assert "does not trust its certificate" in refused.stderr
    monkeypatch.setenv("SSL_CERT_FILE", str(tmp_path / "proxy.pem"))
    shown = CliRunner().invoke(main, ["status", "--json", "--gateway", proxy])
    assert [row["id"] for row in json.loads(shown.stdout)["nodes"]] == [7]
    moved = CliRunner().invoke(main, ["logs", "--gateway", proxy])
    assert moved.exit_code == 70
    assert "redirects to https://java.example.org" in moved.stderr


def test_a_jar_alone_is_refused_with_a_remedy(tmp_path):
    jar = tmp_path / "app.jar"
    with pytest.raises(JobError, match="a jar can't run alone: name it together with a Java source"):
        sources_of([jar], [jar])
