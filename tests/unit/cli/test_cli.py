"""Commands: errors are one line that says what to do, and scripts can rely on the exit status."""

from __future__ import annotations

import http.server
import importlib
import json
import os
import subprocess
import sys
import threading
from collections.abc import Iterator
from pathlib import Path
from typing import Any, ClassVar

import click
import msgspec
import pytest
import yaml
from click.testing import CliRunner, Result

from cluster.api.schemas import LimitsInfo
from cluster.cli import LAZY_COMMANDS, main, sources
from cluster.client import ClusterView, NodeView
from cluster.java.host import libraries
from cluster.java.host import packages as host_packages
from cluster.java.jdk.find import find
from cluster.local.cluster import Layout, Life, LocalCluster
from cluster.local.processes import Process
from cluster.version import PROTOCOL_VERSION, __version__
from cluster.wire.runtimes import feature_release
from tests.support.listeners import listening


@pytest.fixture
def dead_port() -> Iterator[int]:
    """The port of a listener that closes each connection without a response."""
    with listening() as url:
        yield int(url.rpartition(":")[2])


class Gateway(http.server.BaseHTTPRequestHandler):
    """A stand-in gateway that answers every program as the test has set it."""

    status = 200
    body = b"answer"
    headers_sent: ClassVar[dict[str, str]] = {}
    asked: ClassVar[list[tuple[str, str]]] = []
    tokens: ClassVar[list[str | None]] = []
    before: ClassVar[list[tuple[str, dict[str, object]]]] = []

    def do_GET(self) -> None:
        """Send the answer that the test has set."""
        self.send_response(self.status)
        self.end_headers()
        self.wfile.write(self.body)

    def do_POST(self) -> None:
        """Record the request; send the answer that the test has set."""
        body = self.rfile.read(int(self.headers["Content-Length"]))
        self.asked.append((self.headers["Content-Type"], body.decode()))
        self.tokens.append(self.headers["Authorization"])
        self.send_response(self.status)
        if (
            self.status == 200
            and self.headers["Accept"] == "text/event-stream"
            and self.body[:7] == b'{"job":'
        ):
            self.send_header("Content-Type", "text/event-stream")
            self.end_headers()
            self.wfile.write(_stream(json.loads(self.body), self.before))
            return
        for name, value in self.headers_sent.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(self.body)

    def log_message(self, *_arguments: object) -> None:
        """Say nothing."""


def _stream(result: dict[str, Any], before: list[tuple[str, dict[str, object]]]) -> bytes:
    """Return a result as the events of a gateway; those in `before` come before the program's output."""
    told: list[tuple[str, dict[str, object]]] = [("queued", {"job": "j", "age_s": 0}), *before]
    for number, run in enumerate(result["runs"]):
        for stream in ("stdout", "stderr"):
            text = {"base64": run[f"{stream}_base64"]} if f"{stream}_base64" in run else {}
            text = text or {"text": run.get(stream, "")}
            told.append(("output", {"job": "j", "run": number, "stream": stream, "offset": 0, **text}))
    told.append(("verdict", {"job": "j", "status": "finished", "age_s": 1, "result": result}))
    lines = [f"id: 1\nevent: {name}\ndata: {json.dumps(data)}\n\n: alive\n\n" for name, data in told]
    return "".join(lines).encode()


@pytest.fixture
def gateway(monkeypatch: pytest.MonkeyPatch) -> Iterator[str]:
    """A stand-in gateway's address."""
    monkeypatch.setattr(Gateway, "asked", [])
    monkeypatch.setattr(Gateway, "tokens", [])
    monkeypatch.setattr(Gateway, "before", [])
    server = http.server.HTTPServer(("127.0.0.1", 0), Gateway)
    thread = threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.01})
    thread.start()
    yield f"http://127.0.0.1:{server.server_port}"
    server.shutdown()
    thread.join()
    server.server_close()


def _answer(monkeypatch: pytest.MonkeyPatch, status: int, body: str, **headers: str) -> None:
    monkeypatch.setattr(Gateway, "status", status)
    monkeypatch.setattr(Gateway, "body", body.encode())
    monkeypatch.setattr(
        Gateway, "headers_sent", {key.replace("_", "-"): text for key, text in headers.items()}
    )


def _ran(*arguments: str, stdin: bytes = b"") -> Result:
    return CliRunner().invoke(main, arguments, input=stdin)


@pytest.fixture
def program(tmp_path: Path) -> str:
    """A source file."""
    file = tmp_path / "P.java"
    file.write_text("public class P {}", encoding="utf-8")
    return str(file)


def _result(
    verdict: str = "ok", entry: str = "main", text: str = "", java: str | None = None, **run: object
) -> str:
    """A gateway's answer."""
    compilation = {"diagnostics": [], "text": text, "seconds": 0.1, "main_class": "P", "entry": entry}
    runs = [] if verdict == "compile_error" else [{"verdict": verdict, **run}]
    return json.dumps(
        {
            "job": "j",
            "verdict": verdict,
            "message": "m",
            "worker": 2,
            "java": java,
            "compilation": compilation,
            "runs": runs,
        }
    )


def test_run_sends_everything_and_prints_what_the_program_wrote(
    gateway: str, program: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "q").mkdir()
    (tmp_path / "q" / "Q.java").write_text("class Q {}", encoding="utf-8")
    _answer(monkeypatch, 200, _result(stdout="out", stderr="err", exit_code=0))
    options = ("--main-class", "P", "--limit", "wall_s=2", "--gateway", gateway)
    ran = _ran(
        "run", *options, program, str(tmp_path / "q" / "Q.java"), "--", "-x", "two words", stdin=b"\xff"
    )
    assert (ran.exit_code, ran.stdout, ran.stderr) == (0, "out", "err")
    kind, body = Gateway.asked[0]
    assert kind == "application/json"
    assert json.loads(body) == {
        "files": {"P.java": "public class P {}", "q/Q.java": "class Q {}"},
        "main_class": "P",
        "args": ["-x", "two words"],
        "stdin_base64": "/w==",
        "limits": {"wall_s": 2.0},
    }


def test_run_asks_for_a_jdk_libraries_and_options(
    gateway: str, program: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Nothing is sent that was not asked for: release 0.1.0 refuses fields that it does not know."""
    _answer(monkeypatch, 200, _result(java="21.0.5"))
    _ran("run", "--gateway", gateway, program)
    assert not {"java", "libraries"} & json.loads(Gateway.asked[0][1]).keys()
    options = (
        "--java",
        "21",
        "--library",
        "junit5",
        "--release",
        "17",
        "--lint",
        "all,-serial",
        "--lint",
        "cast",
    )
    flags = ("--preview", "--parameters", "--assertions", "--werror", "--limit", "stack_bytes=1e6", "--time")
    ran = _ran("run", "--gateway", gateway, *options, *flags, "-D", "a=b=c", "-DONLINE_JUDGE", program)
    asked = json.loads(Gateway.asked[1][1])
    assert asked["java"] == {
        "version": "21",
        "release": "17",
        "preview": True,
        "lint": ["all", "-serial", "cast"],
        "parameters": True,
        "assertions": True,
        "werror": True,
        "properties": {"a": "b=c", "ONLINE_JUDGE": ""},
    }
    assert (asked["libraries"], asked["limits"]) == (["junit5"], {"stack_bytes": 1e6})
    assert "Java 21.0.5" in ran.stderr


def test_runtimes_lists_what_may_be_asked_for(gateway: str, monkeypatch: pytest.MonkeyPatch) -> None:
    limits = dict.fromkeys(LimitsInfo.__struct_fields__, 1)
    told = {
        "runtimes": [{"language": "java", "version": "21.0.5", "nodes": [1, 3], "slots": 4}],
        "limits": limits,
        "request": {"request_bytes": 1, "source_bytes": 1},
        "default_java": 21,
        "libraries": [
            {
                "name": "junit4",
                "packages": ["org.junit", "junit.framework"],
                "java": ["21.0.5"],
                "digests": ["d1"],
                "versions": ["4.13.2"],
            }
        ],
    }
    _answer(monkeypatch, 200, json.dumps(told))
    lines = _ran("runtimes", "--gateway", gateway).stdout.splitlines()
    assert lines == [
        "JDK     NODES  SLOTS",
        "21.0.5  1 3    4",
        "Programs that ask for no version run on Java 21.",
        "",
        "LIBRARY  VERSION  PACKAGES",
        "junit4   4.13.2   org.junit junit.framework",
    ]
    assert (
        json.loads(_ran("runtimes", "--gateway", gateway, "--json").stdout)["libraries"] == told["libraries"]
    )


def test_run_sends_data_files_and_folders(
    gateway: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A file lies where it lay here, from the folder that holds them all."""
    monkeypatch.chdir(tmp_path)
    files = {
        "A.java": b"class A {}",
        "names.txt": b"ann\r\n",
        "data/sub/dot.bin": b"\xff",
        "data/B.class": b"",
    }
    for name, data in (files | {"data/.git/HEAD": b"", "data/.hidden": b""}).items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_bytes(data)
    if hasattr(os, "mkfifo"):
        os.mkfifo(tmp_path / "data" / "pipe")  # reading it would never end
    _answer(monkeypatch, 200, _result("compile_error", text="Main.java:1: error\n"))
    sent = {"names.txt": "ann\r\n", "data/sub/dot.bin": {"base64": "/w=="}}
    for arguments in (("A.java", "names.txt", "data"), (".",), (str(tmp_path), "names.txt")):
        ran = _ran("run", "--gateway", gateway, *arguments)
        assert "A.java:1: error" in ran.stderr
        request = json.loads(Gateway.asked[-1][1])
        assert (request["source"], request["files"]) == ("class A {}", sent)
    (tmp_path / "data" / "B.java").write_text("class B {}", encoding="utf-8")
    _ran("run", "--gateway", gateway, "A.java", "data")
    sources = {"A.java": "class A {}", "data/B.java": "class B {}"}
    assert json.loads(Gateway.asked[-1][1])["files"] == sources | {"data/sub/dot.bin": {"base64": "/w=="}}


def test_run_says_which_files_it_can_not_send(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    for name in ("a.txt", "b.txt"):
        (tmp_path / name).write_bytes(bytes(10))
    (tmp_path / "folder").mkdir()
    (tmp_path / "folder" / "c.txt").touch()
    for given in (("a.txt", "b.txt"), ("folder",)):
        assert "none of these files is a Java source" in _ran("run", *given).stderr
    (tmp_path / "A.java").write_text("class A {}", encoding="utf-8")
    monkeypatch.setattr(sources, "DATA_MAX", 19)
    assert "b.txt: the data files have more than" in _ran("run", ".").stderr
    monkeypatch.setattr(sources, "FILES_MAX", 2)
    assert "a program has at most 2 files" in _ran("run", ".").stderr


def test_run_sends_a_single_file_without_its_name(
    gateway: str, program: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The file may have any name, as with `java FILE`."""
    _answer(monkeypatch, 200, _result())
    _ran("run", "--gateway", gateway, program)
    assert json.loads(Gateway.asked[0][1])["source"] == "public class P {}"


def test_run_prints_the_exact_bytes(gateway: str, program: str, monkeypatch: pytest.MonkeyPatch) -> None:
    _answer(monkeypatch, 200, _result(stdout="\ufffd", stdout_base64="/w=="))
    assert _ran("run", "--gateway", gateway, program).stdout_bytes == b"\xff"


def test_run_prints_what_run_returned(gateway: str, program: str, monkeypatch: pytest.MonkeyPatch) -> None:
    _answer(monkeypatch, 200, _result(entry="run", value="hello"))
    assert _ran("run", "--gateway", gateway, program).stdout == "hello\n"
    _answer(monkeypatch, 200, _result(entry="run", value=None))
    assert _ran("run", "--gateway", gateway, program).stdout == "null\n"


@pytest.mark.parametrize(
    ("answer", "status", "stderr"),
    [
        (_result("runtime_error", exit_code=3), 3, ""),
        (_result("runtime_error", exit_code=1, stderr="trace\n"), 1, "trace\n"),
        (_result("signalled", signal=11), 139, "signalled: m\n"),
        (_result("time_limit", exit_code=None), 1, "time_limit: m\n"),
    ],
)
def test_run_exits_with_the_programs_status(
    gateway: str, program: str, monkeypatch: pytest.MonkeyPatch, answer: str, status: int, stderr: str
) -> None:
    _answer(monkeypatch, 200, answer)
    ran = _ran("run", "--gateway", gateway, program)
    assert (ran.exit_code, ran.stderr) == (status, stderr)


def test_run_names_a_single_file_as_it_is_called_here(
    gateway: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A single file is sent without its name, and a class that is not public is compiled as Main.java."""
    monkeypatch.chdir(tmp_path)
    (tmp_path / "b.java").write_text("class B {", encoding="utf-8")
    (tmp_path / "c.java").write_text("class C {}", encoding="utf-8")
    told = "Main.java:1: error: reached end\nclass B {\n  Main.java:7\n1 error\n"
    _answer(monkeypatch, 200, _result("compile_error", text=told))
    ran = _ran("run", "--gateway", gateway, "b.java")
    assert (ran.exit_code, ran.stderr) == (1, told.replace("Main.java:1", "b.java:1"))
    _answer(monkeypatch, 200, _result("compile_error", text=told))
    assert _ran("run", "--gateway", gateway, "b.java", "c.java").stderr == told
    told = "Note: Main.java uses unchecked or unsafe operations.\nNote: Recompile with details.\n"
    _answer(monkeypatch, 200, _result("ok", text=told))
    assert _ran("run", "--gateway", gateway, "b.java").stderr == told.replace("Main.java", "b.java")


def test_run_prints_timing_and_json(gateway: str, program: str, monkeypatch: pytest.MonkeyPatch) -> None:
    _answer(monkeypatch, 200, _result(stdout="out"))
    ran = _ran("run", "--json", "--time", "--gateway", gateway, program)
    assert json.loads(ran.stdout)["runs"][0]["stdout"] == "out"
    assert ran.stderr.startswith("ok, node 2: queue ")


def _output(text: str, stream: str = "stdout") -> tuple[str, dict[str, object]]:
    return "output", {"job": "j", "run": 0, "stream": stream, "offset": 0, "text": text}


RESTARTED: tuple[str, dict[str, object]] = ("restarted", {"job": "j"})


def test_run_does_not_write_twice_what_a_second_attempt_writes_again(
    gateway: str, program: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    """W13: the job's worker was lost in the middle of a line."""
    _answer(monkeypatch, 200, _result(stdout=" two three"))
    monkeypatch.setattr(Gateway, "before", [_output("one t"), RESTARTED, _output("one")])
    ran = _ran("run", "--gateway", gateway, program)
    assert (ran.stdout, ran.stderr) == ("one two three", "")


def test_run_reports_a_second_attempt_with_different_output(
    gateway: str, program: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    _answer(monkeypatch, 200, _result(stdout="now"))
    monkeypatch.setattr(Gateway, "before", [_output("then"), RESTARTED])
    ran = _ran("run", "--gateway", gateway, program)
    assert ran.stdout == "thennow"
    assert "its output differs" in ran.stderr


def test_run_reports_a_second_attempt_that_prints_less(gateway, program, monkeypatch):
    _answer(monkeypatch, 200, _result(stdout="1"))
    monkeypatch.setattr(Gateway, "before", [_output("123"), RESTARTED])
    ran = _ran("run", "--gateway", gateway, program)
    assert (ran.stdout, "its output differs" in ran.stderr) == ("1231", True)


def test_run_keeps_the_order_of_stdout_and_stderr_in_a_pipe_and_marks_cached_times(
    gateway, program, monkeypatch
):
    _answer(monkeypatch, 200, json.dumps(json.loads(_result()) | {"cached": True, "age_s": 7}))
    events = [_output("1"), _output("2", "stderr"), _output("3"), _output("4", "stderr"), _output("5")]
    monkeypatch.setattr(Gateway, "before", events)
    command = [sys.executable, "-m", "cluster.cli", "run", "--time", "--gateway", gateway, program]
    output = subprocess.check_output(command, input="", stderr=subprocess.STDOUT, text=True)
    assert output.startswith("12345ok, from the cache")
    assert "(cached times, measured 7 s ago)" in output


def test_run_warns_about_ignored_files_and_truncated_output(gateway, program, monkeypatch):
    result = json.loads(_result(stdout_truncated=True)) | {"left_out": ["Test.java"]}
    _answer(monkeypatch, 200, json.dumps(result))
    ignored, truncated = _ran("run", "--gateway", gateway, program).stderr.splitlines()
    assert ignored.endswith("Test.java")
    assert truncated.startswith("warning: stdout was truncated")


def test_run_does_not_take_an_empty_version_for_the_default(gateway, program, monkeypatch):
    """As in `--java "$UNSET"`; the gateway rejects it."""
    _answer(monkeypatch, 200, _result())
    _ran("run", "--gateway", gateway, "--java", "", program)
    assert json.loads(Gateway.asked[0][1])["java"] == {"version": ""}


def test_run_sends_the_token_of_its_environment(
    gateway: str, program: str, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    """The token is never an argument, which every user of the machine could read."""
    _answer(monkeypatch, 200, _result())
    _ran("run", "--gateway", gateway, program)
    monkeypatch.setenv("JAVACLUSTER_TOKEN_FILE", str(tmp_path / "token"))
    (tmp_path / "token").write_text("jc_file\n")
    _ran("run", "--gateway", gateway, program)
    monkeypatch.setenv("JAVACLUSTER_TOKEN", "jc_variable")
    _ran("run", "--gateway", gateway, program)
    assert Gateway.tokens == [None, "Bearer jc_file", "Bearer jc_variable"]


def test_run_without_the_token_that_is_needed_says_what_to_do(
    gateway: str, program: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    _answer(monkeypatch, 401, json.dumps({"detail": "send a token"}))
    ran = _ran("run", "--gateway", gateway, program)
    assert ran.exit_code == 65
    assert "JAVACLUSTER_TOKEN" in ran.stderr


@pytest.mark.parametrize("status", [429, 502, 503, 504])
def test_run_exits_with_75_on_temporary_errors(
    gateway: str, program: str, monkeypatch: pytest.MonkeyPatch, status: int
) -> None:
    _answer(monkeypatch, status, json.dumps({"detail": "nobody leads"}), Retry_After="2")
    ran = _ran("run", "--gateway", gateway, program)
    assert (ran.exit_code, ran.stderr) == (75, "Error: nobody leads\n")


def test_run_exits_with_65_on_a_rejected_request(
    gateway: str, program: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    _answer(monkeypatch, 422, json.dumps({"detail": "$.limits.wall_s: too much"}))
    ran = _ran("run", "--gateway", gateway, program)
    assert (ran.exit_code, ran.stderr) == (65, "Error: refused (422): $.limits.wall_s: too much\n")


@pytest.mark.parametrize(("status", "body"), [(500, "{}"), (200, "nonsense"), (200, "{}")])
def test_run_exits_with_70_on_a_broken_gateway(
    gateway: str, program: str, monkeypatch: pytest.MonkeyPatch, status: int, body: str
) -> None:
    _answer(monkeypatch, status, body)
    ran = _ran("run", "--gateway", gateway, program)
    assert ran.exit_code == 70
    assert ran.stderr.count("\n") == 1


@pytest.mark.parametrize("limit", ["wall=1", "wall_s", "wall_s=x"])
def test_an_invalid_limit_is_a_usage_error(program: str, limit: str) -> None:
    assert _ran("run", "--limit", limit, program).exit_code == 2


def test_run_reports_a_missing_gateway_in_one_line(program: str, dead_port: int) -> None:
    ran = _ran("run", "--gateway", f":{dead_port}", program)
    assert ran.exit_code == 75
    assert f"http://127.0.0.1:{dead_port}" in ran.stderr
    assert ran.stderr.count("\n") == 1


def test_run_of_a_file_that_is_not_there_names_it(gateway: str) -> None:
    ran = _ran("run", "--gateway", gateway, "none.java")
    assert ran.exit_code == 65
    assert "none.java" in ran.stderr


@pytest.mark.parametrize("text", ["novalue", "=1", "a..b=1", "a.b=["])
def test_an_invalid_setting_is_a_usage_error(text: str, tmp_path: Path) -> None:
    assert _ran("up", "--directory", str(tmp_path / "c"), "--set", text).exit_code == 2
    assert not (tmp_path / "c").exists()


def test_a_new_cluster_keeps_the_java_that_it_was_made_with(dead_port: int, tmp_path: Path) -> None:
    cluster = LocalCluster(tmp_path / "c")
    port = dead_port  # taken, so that no node starts

    def up(*settings: str) -> Result:
        ran = _ran("up", "--directory", str(cluster.directory), "--http-port", str(port), *settings)
        assert f"port {port}" in ran.stderr
        return ran

    here = feature_release(find("").version)
    assert f"settings: java.default={here}\n" in up("--peers", "1").stdout
    assert "warning" not in up("--set", "java.default=").stderr
    assert cluster.layout.settings == {}
    up()
    assert cluster.layout.settings == {}, "an existing cluster stays as it is"
    missing = up("--set", "java.default=99")
    assert cluster.layout.settings == {"java.default": 99}
    assert "warning: java.default is 99, but this host has only Java " in missing.stderr


def test_missing_libraries_are_reported_with_the_install_command(
    dead_port: int, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(libraries, "_JARS", tmp_path)
    monkeypatch.setattr(host_packages, "this_release", lambda: {"ID": "debian"})
    port = dead_port  # taken, so that no node starts
    up = ("up", "--directory", str(tmp_path / "c"), "--http-port", str(port), "--peers", "1")
    ran = _ran(*up, "--set", "java.libraries.junit4=[]")
    assert "Install them with `apt-get install junit5 libassertj-core-java libhamcrest-java " in ran.stdout


def test_check_config_prints_a_line_for_each_problem(tmp_path: Path) -> None:
    file = tmp_path / "node.yml"
    file.write_text("cluster: x")
    ran = _ran("check-config", str(file))
    assert ran.exit_code == 78
    assert ran.stderr.startswith(f"{file}: $.node: is required")
    assert _ran("check-config", str(tmp_path / "none.yml")).exit_code == 78


def test_check_config_reports_missing_files(tmp_path: Path) -> None:
    cluster = LocalCluster(tmp_path / "c")
    cluster.make(Layout(peers=3))
    peer, gateway = cluster.config_file(1), cluster.config_file(0)
    assert _ran("check-config", str(peer)).output == f"{peer}: ok\n"
    (cluster.directory / "cluster.key").unlink()
    (gateway.parent / "node.key").unlink()
    compat = {"callback_allow": ["example.org"], "callback_key_file": "callback.key"}
    stores = {"tokens_file": "none.yml", "jobs_store_file": "database"}
    for file, section, missing in (
        (
            peer,
            {"java": {"home": "/none", "libraries": {"shop": ["shop.jar"]}}},
            "java.home java.libraries.shop",
        ),
        (
            gateway,
            {"gateway": {**stores, "compat": compat}},
            "tls gateway.tokens_file gateway.compat.callback_key_file gateway.jobs_store_file",
        ),
    ):
        file.write_text(yaml.safe_dump(yaml.safe_load(file.read_text()) | section))
        ran = _ran("check-config", str(file))
        told = [line.split(": ")[2] for line in ran.stderr.splitlines()]
        assert told == ["$.key_file", *(f"$.{name}" for name in missing.split())]
        assert (ran.exit_code, "ok" in ran.stdout) == (0, False)


def test_every_summary_fits_in_80_columns() -> None:
    for command in ([], ["keys"]):
        ran = CliRunner().invoke(main, [*command, "--help"], terminal_width=80)
        assert "..." not in ran.stdout.partition("Options:")[2]


def test_status_exits_with_3_if_no_node_runs(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    cluster = LocalCluster(tmp_path / "c")
    cluster.make(Layout(peers=1))
    monkeypatch.setattr("cluster.cli.status.client.look", lambda *_: ClusterView())
    assert _ran("status", "--directory", str(cluster.directory)).exit_code == 3
    me = Process.of(os.getpid())
    assert me is not None
    (cluster.node_directory(1) / "process.json").write_bytes(msgspec.json.encode(Life(me)))
    assert _ran("status", "--directory", str(cluster.directory)).exit_code == 0


def test_status_shows_what_the_process_table_knows_when_no_gateway_answers(
    dead_port: int, tmp_path: Path
) -> None:
    LocalCluster(tmp_path / "c").make(Layout(peers=1, http_port=dead_port))
    ran = _ran("status", "--json", "--directory", str(tmp_path / "c"))
    shown = json.loads(ran.stdout)
    assert ran.exit_code == 3
    assert [row["state"] for row in shown["nodes"]] == ["not started", "not started"]
    assert "javacluster up" in shown["remark"]


def test_status_says_why_a_node_ended(dead_port: int, tmp_path: Path) -> None:
    cluster = LocalCluster(tmp_path / "c")
    cluster.make(Layout(peers=2, http_port=dead_port))
    for node, last in ((1, "Error: no JDK found"), (2, "t1 2: stopped by SIGTERM")):
        cluster.output_file(node).parent.mkdir(parents=True, exist_ok=True)
        cluster.output_file(node).write_text(f"t0 {node}: started\n{last}\n", encoding="utf-8")
    ran = _ran("status", "--directory", str(tmp_path / "c"))
    assert ran.stdout.endswith("starts the nodes that are down; peer 1 stopped: no JDK found\n")


def test_status_names_the_step_of_a_node_that_is_starting_and_nothing_of_a_dead_one(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    LocalCluster(tmp_path / "c").make(Layout(peers=2))
    rows = (
        NodeView(1, "peer", "FOLLOWING", "ALIVE", trouble="preparing: warming the compiler (3 of 72)"),
        NodeView(2, "peer", None, "FAILED", trouble="preparing: finding the JDK"),
    )
    view = ClusterView(leader=1, epoch=1, ready=True, nodes=rows)
    monkeypatch.setattr("cluster.cli.status.client.look", lambda *_: view)
    ran = _ran("status", "--directory", str(tmp_path / "c"))
    assert ran.stdout.splitlines()[-1] == "peer 1: preparing: warming the compiler (3 of 72)"


@pytest.mark.parametrize("form", ["--json", "--interval=1"])
def test_status_can_be_watched_until_interrupted(
    dead_port: int, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, form: str
) -> None:
    LocalCluster(tmp_path / "c").make(Layout(peers=1, http_port=dead_port))
    naps: list[float] = []

    def nap(seconds: float) -> None:
        naps.append(seconds)
        if len(naps) == 2:
            raise KeyboardInterrupt

    monkeypatch.setattr("cluster.cli.status.time.sleep", nap)
    ran = _ran("status", "--watch", form, "--directory", str(tmp_path / "c"))
    assert (ran.exit_code, naps) == (0, [1.0, 1.0])
    if form == "--json":
        assert [len(json.loads(line)["nodes"]) for line in ran.stdout.splitlines()] == [2, 2]
    else:
        assert ran.stdout.count("id  role") == 2


@pytest.mark.parametrize("shell", ["bash", "zsh", "fish"])
def test_completion_prints_a_script_for_the_shell(shell: str) -> None:
    ran = _ran("completion", shell)
    assert ran.exit_code == 0
    assert "_JAVACLUSTER_COMPLETE" in ran.stdout


def test_completion_offers_commands_and_nodes(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    directory = str(tmp_path / "c")
    LocalCluster(tmp_path / "c").make(Layout(peers=2))
    monkeypatch.setenv("_JAVACLUSTER_COMPLETE", "bash_complete")
    for typed, offered in (
        ("javacluster sta", {"status", "start"}),
        (f"javacluster kill --directory {directory} ", {"0", "1", "2", "leader"}),
        (f"javacluster logs --directory {directory} ", {"0", "1", "2"}),
    ):
        monkeypatch.setenv("COMP_WORDS", typed)
        monkeypatch.setenv("COMP_CWORD", str(len(typed.split(" ")) - 1))
        told = CliRunner().invoke(main, prog_name="javacluster").stdout
        assert {line.partition(",")[2] for line in told.splitlines()} == offered


def test_logs_reports_nodes_that_are_starting(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Its own log does not say why it can run nothing yet."""
    cluster = LocalCluster(tmp_path / "c")
    cluster.make(Layout(peers=1))
    (cluster.node_directory(0) / "log").mkdir(parents=True)
    (cluster.node_directory(0) / "log" / "summary.log").write_text("t1 one\n", encoding="utf-8")
    peer = NodeView(1, "peer", "LEADING", "ALIVE", trouble="preparing: finding the JDK")
    view = ClusterView(leader=1, epoch=1, ready=True, nodes=(peer,))
    monkeypatch.setattr("cluster.cli.status.client.look", lambda *_: view)
    ran = _ran("logs", "--directory", str(tmp_path / "c"))
    assert (ran.exit_code, ran.stdout) == (0, "t1 one\n")
    assert ran.stderr.startswith("peer 1: preparing: finding the JDK")
    assert _ran("logs", "0", "--directory", str(tmp_path / "c")).stderr == ""


def test_the_log_of_a_node_that_is_down_is_read_from_its_file(tmp_path: Path) -> None:
    cluster = LocalCluster(tmp_path / "c")
    cluster.make(Layout(peers=1))
    log = cluster.node_directory(1) / "log"
    log.mkdir(parents=True)
    (log / "summary.log").write_text("t1 one\nt2 two\nt3 three\n", encoding="utf-8")
    where = ("--directory", str(tmp_path / "c"))
    assert _ran("logs", "1", "-n", "2", *where).stdout == "t2 two\nt3 three\n"
    assert _ran("logs", "1", "-n", "0", *where).stdout == ""
    told = _ran("logs", "1", "-n", "1", "--json", *where).stdout
    assert json.loads(told) == {"node": 1, "time": "t3", "text": "three"}


def test_version_names_the_protocol_too() -> None:
    assert _ran("version").stdout == f"javacluster {__version__} (protocol {PROTOCOL_VERSION})\n"


def test_every_command_has_one_line_of_help() -> None:
    context = click.Context(main)
    for name in main.list_commands(context):
        command = main.get_command(context, name)
        assert command is not None and command.get_short_help_str(200), name
        assert _ran(name, "--help").exit_code == 0


@pytest.mark.parametrize("width", [50, 80])
def test_help_shows_every_summary_in_full(width: int) -> None:
    context = click.Context(main, terminal_width=width)
    shown = "".join(main.get_help(context).split())
    assert "..." not in shown.partition("Options:")[2]
    for name in main.list_commands(context):
        assert name + "".join(main.get_command(context, name).get_short_help_str(200).split()) in shown


def test_every_command_of_a_module_is_offered() -> None:
    for module, names in LAZY_COMMANDS.items():
        assert {command.name for command in importlib.import_module(module).COMMANDS} == set(names)


NODE = """
import sys, types
import cluster
from cluster.cli import main
from cluster.local.cluster import Layout, LocalCluster
from cluster.errors import ConfigError, EnvironmentFault

async def start(config, reactor, kept):
    from twisted.internet import reactor as installed
    assert reactor is installed
    assert kept == {{"http": 3}}, "taken before Twisted takes it out of the environment"
    {ending}

import os
import twisted.internet.interfaces
assert "twisted.internet.endpoints" not in sys.modules
os.environ.update(LISTEN_PID=str(os.getpid()), LISTEN_FDS="1", LISTEN_FDNAMES="http")
cluster.node_process = sys.modules["cluster.node_process"] = types.ModuleType("cluster.node_process")
cluster.node_process.start = start
main(["node", "--config", sys.argv[1]])
"""
"""The `node` command with a stand-in for the node itself; in a process of its own, as it runs the reactor."""


@pytest.mark.parametrize(
    ("ending", "status", "said"),
    [
        ("print(type(reactor).__name__, config.node)", 0, ""),
        ("raise ConfigError('$.a: one', '$.b: two')", 78, "Error: $.a: one; $.b: two\n"),
        ("raise EnvironmentFault('no JDK: install one')", 69, "Error: no JDK: install one\n"),
    ],
)
def test_a_node_ends_with_the_status_of_its_end(tmp_path: Path, ending: str, status: int, said: str) -> None:
    cluster = LocalCluster(tmp_path / "c")
    cluster.make(Layout(peers=1))
    ran = subprocess.run(
        [sys.executable, "-c", NODE.format(ending=ending), str(cluster.config_file(1))],
        capture_output=True,
        text=True,
        timeout=60,
        check=False,
    )
    assert (ran.returncode, ran.stderr) == (status, said)
    assert ran.stdout == ("" if status else "BootTimeReactor 1\n")
