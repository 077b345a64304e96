"""Commands and the client on macOS and Windows, which this machine imitates, with a real gateway."""

from __future__ import annotations

import json
import signal
import subprocess
import sys
from pathlib import Path

import pytest

from cluster.client import Client
from tests.integration.live import Live, eventually
from tests.support.folders import made

ROOT = Path(__file__).parents[2]

COMMANDS = """
import json, sys
from pathlib import Path
from click.testing import CliRunner
from cluster.cli import main
from cluster.client import Client

gateway, source = sys.argv[1:]
ran = {}
for name, *arguments in (
    ("run", source),
    ("test", str(Path(source).parent)),
    ("status",),
    ("status", "--json"),
    ("logs", "-n", "1"),
    ("logs", "--json", "-n", "1", "2"),
):
    result = CliRunner().invoke(main, [name, "--gateway", gateway, *arguments])
    ran[" ".join((name, *arguments[:1]))] = result.exit_code, result.stdout, result.stderr
ran["client"] = Client(gateway).run(open(source, encoding="utf-8").read()).runs[0].stdout
print(json.dumps(ran))
"""

EXERCISE = """
import re, sys
from click.testing import CliRunner
from cluster.cli import main

def call(*arguments):
    result = CliRunner().invoke(main, arguments, catch_exceptions=False)
    assert result.exit_code == 0, result.output
    return result.stdout

gateway, task = sys.argv[1:]
deadline = "2099-01-15 23:59:59 Europe/Berlin"
published = call("publish", "--gateway", gateway, "--practice", "--deadline", deadline, task)
link = re.findall("http[^ \\n]+", published)[-1]
print(published, call("submit", link, task + "/solution"))
call("exercises", "list", "--gateway", gateway)
call("courses", "list", "--gateway", gateway)
"""


def _start(system: str, script: Path, *arguments: str) -> subprocess.Popen[str]:
    return subprocess.Popen(
        [sys.executable, "-m", "tests.support.clients.other_systems", system, str(script), *arguments],
        cwd=ROOT,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
    )


@pytest.mark.parametrize("system", ["darwin", "win32"])
def test_commands_and_client_work_without_what_only_linux_has(
    three_peers: Live, tmp_path: Path, system: str
) -> None:
    script, source = tmp_path / "commands.py", tmp_path / "Six.java"
    script.write_text(COMMANDS)
    source.write_text("class Six { public static void main(String[] a) { System.out.print(6 * 7); } }")
    (tmp_path / "1.in").write_text("")
    (tmp_path / "1.out").write_text("42")
    process = _start(system, script, f"127.0.0.1:{three_peers.http_port}", str(source))
    out, err = process.communicate(timeout=90)
    assert process.returncode == 0, err
    ran = json.loads(out)
    assert ran["run " + str(source)] == [0, "42", ""]
    assert "ok: 1 of 1 test passed" in ran[f"test {tmp_path}"][1]
    assert ran["client"] == "42"
    columns = ran["status"][1].splitlines()[0].split()
    assert columns[:6] == ["id", "role", "state", "status", "epoch", "slots"]
    assert [row["id"] for row in json.loads(ran["status --json"][1])["nodes"]] == [0, 1, 2, 3]
    assert ran["logs -n"][1].count("\n") == 1
    assert json.loads(ran["logs --json"][1])["node"] == 2


@pytest.mark.parametrize("system", ["darwin", "win32"])
def test_exercise_with_a_named_zone_is_published_and_solved(
    three_peers: Live, tmp_path: Path, system: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("JAVACLUSTER_TOKEN", three_peers.token)  # such a client is on another host
    script = tmp_path / "exercise.py"
    script.write_text(EXERCISE)
    source = "class Six { public static void main(String[] a) { System.out.print(6 * 7); } }"
    task = made(tmp_path / f"six-{system}", **{"1.in": "", "1.out": "42", "solution/Six.java": source})
    process = _start(system, script, f"127.0.0.1:{three_peers.http_port}", str(task))
    out, err = process.communicate(timeout=90)
    assert process.returncode == 0, err
    assert "1 of 1" in out


def test_ctrl_c_on_windows_cancels_a_silent_program(three_peers: Live, tmp_path: Path) -> None:
    script, source = tmp_path / "run.py", tmp_path / "Silent.java"
    script.write_text("import sys\nfrom cluster.cli import main\nmain(sys.argv[1:])")
    source.write_text(
        "class Silent { public static void main(String[] a) throws Exception {"
        ' System.out.println("begun"); Thread.sleep(1_000_000); } }'
    )
    url = f"http://127.0.0.1:{three_peers.http_port}"
    process = _start("win32", script, "run", "--gateway", url, "--limit", "wall_s=60", str(source))
    assert process.stdout is not None
    assert process.stdout.readline() == "begun\n"
    process.send_signal(signal.SIGINT)
    _out, err = process.communicate(timeout=90)
    assert (process.returncode, err) == (75, "Error: interrupted: the program was cancelled\n")
    client = Client(url)
    eventually(lambda: not any(node.running for node in client.cluster().nodes), "its slot is free")
