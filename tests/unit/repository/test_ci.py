"""`.ci/run` reports the times of its stages, and removes what a killed run left, and nothing else.

The script runs in a copy of its files, where `make` and the installers only record their arguments.
"""

import os
import re
import shutil
import signal
import subprocess

import psutil
import pytest

from tests.integration.live import eventually
from tests.support.repository import ROOT

RECORD = '#!/bin/sh\necho "${0##*/} $*" >>calls\n'
MAKE = f"""{RECORD}
case $1 in
  up) setsid sleep 600 >/dev/null 2>&1 & echo $! >>daemons ;;
  test) printf '2.0 tests/a.py\\n7.4 tests/b.py\\n1.0 tests/a.py\\n' >>"$JAVACLUSTER_MODULE_TIMES" ;;
esac
if [ "$1" = "$HANG" ]; then echo $$ >hanging.part; mv hanging.part hanging; exec sleep 600; fi
[ "$1" != "$FAIL" ] || exit 3
"""


class Checkout:
    def __init__(self, root):
        self.root = root
        self.runs = []
        shutil.copytree(ROOT / ".ci", root / ".ci")
        for folder in ("scripts", "bin", "tmp", "tests/hosts", "tests/containers"):
            (root / folder).mkdir(parents=True)
        shutil.copy(ROOT / "scripts/runs.sh", root / "scripts")
        stubs = (".ci/check-gateway", "scripts/prepare", "scripts/step", "scripts/try-python", "bin/helm")
        stubs += ("tests/hosts/remove-leftovers", "tests/containers/run")
        for name, text in {**dict.fromkeys(stubs, RECORD), "bin/make": MAKE}.items():
            (root / name).write_text(text)
            (root / name).chmod(0o755)

    def start(self, hang="", fail=""):
        path = f"{self.root}/bin:{os.environ['PATH']}"
        environment = {**os.environ, "PATH": path, "TMPDIR": f"{self.root}/tmp", "HANG": hang, "FAIL": fail}
        with (self.root / "output").open("w") as output:
            run = subprocess.Popen([self.root / ".ci/run"], env=environment, stdout=output, stderr=output)
        self.runs.append(run)
        if hang:
            eventually((self.root / "hanging").exists, "the stage has begun")
        return run

    def read(self, name):
        return (self.root / name).read_text()

    def list_survivors(self):
        """Return the daemons of `make up` and the hanging stage, if they still run."""
        files = [self.root / "daemons", self.root / "hanging"]
        pids = {int(pid) for file in files if file.exists() for pid in file.read_text().split()}
        return [
            process
            for process in psutil.process_iter(["cmdline"])
            if process.pid in pids and process.info["cmdline"] == ["sleep", "600"]
        ]


@pytest.fixture
def checkout(tmp_path):
    checkout = Checkout(tmp_path)
    yield checkout
    for process in (*checkout.runs, *checkout.list_survivors()):
        process.kill()
        process.wait()


def read_results(checkout):
    return dict(re.findall(r"^(\S.*?) +\d+ +\d+  (\S.*)$", checkout.read("output"), re.MULTILINE))


def test_run_calls_the_readmes_commands_repeats_no_test_and_leaves_nothing(checkout):
    assert checkout.start().wait() == 0, checkout.read("output")
    calls = checkout.read("calls").splitlines()
    slower = "make test-all MARKERS=not quick and not deferrable and not by_hand and not lengthy"
    assert calls.index("make up") < calls.index("make down") < calls.index("make test") < calls.index(slower)
    assert calls.index(slower) < calls.index(
        "make test-all MARKERS=deferrable and not by_hand and not lengthy"
    )
    assert set(read_results(checkout).values()) == {"ok"}
    assert re.search(r"7  tests/b.py\n +3  tests/a.py\n", checkout.read("output"))
    assert checkout.list_survivors() == []
    assert list((checkout.root / "tmp").iterdir()) == []


def test_failed_stage_ends_the_run_and_the_table(checkout):
    assert checkout.start(fail="test").wait() == 3
    assert list(read_results(checkout).items())[-2:] == [("make lint", "ok"), ("make test", "exit status 3")]
    assert checkout.list_survivors() == []


@pytest.mark.parametrize(("first", "second", "status"), [(0, 0, 0), (3, 0, 3), (0, 4, 4)])
def test_side_by_side_fails_if_either_command_does_and_prints_both_outputs(first, second, status):
    commands = [f"echo one; exit {first}", f"echo two; (exit {second}); true"]
    done = subprocess.run([ROOT / ".ci/side-by-side", *commands], capture_output=True, text=True, check=False)
    assert done.returncode == status
    assert done.stdout == f"one\n\n=== meanwhile: {commands[1]}\ntwo\n"


def test_sigterm_stops_the_stage_and_the_cluster_and_prints_the_table(checkout):
    run = checkout.start(hang="up")
    run.terminate()
    assert run.wait() == 128 + signal.SIGTERM
    assert read_results(checkout)["make up"] == "interrupted"
    assert checkout.read("calls").endswith("make down\n")
    assert checkout.list_survivors() == []


def test_next_run_removes_the_processes_and_files_of_a_killed_run(checkout):
    killed = checkout.start(hang="up")
    (checkout.root / ".venv/half-installed").touch()
    killed.kill()
    killed.wait()
    assert checkout.start().wait() == 0, checkout.read("output")
    assert checkout.list_survivors() == []
    assert "prepare repair" in checkout.read("calls")
    assert list((checkout.root / "tmp").iterdir()) == list((checkout.root / ".venv").iterdir()) == []


def test_run_spares_a_running_run_and_what_no_run_made(checkout):
    (checkout.root / ".venv").mkdir()
    (checkout.root / ".venv/own").touch()
    (checkout.root / "tmp/javacluster-ci.notes").mkdir()
    running = checkout.start(hang="up")
    eventually(lambda: len(checkout.list_survivors()) == 2, "the daemon and the stage run")
    processes, folders = checkout.list_survivors(), set((checkout.root / "tmp").iterdir())
    assert checkout.start().wait() == 0, checkout.read("output")
    assert (running.poll(), checkout.list_survivors()) == (None, processes)
    assert set((checkout.root / "tmp").iterdir()) == folders
    assert (checkout.root / ".venv/own").exists()
    assert "prepare repair" not in checkout.read("calls")
    running.terminate()
    running.wait()
