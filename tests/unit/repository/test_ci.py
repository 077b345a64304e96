"""`.ci/run` and `.ci/slow` continue after a failure, say what ran, and remove what a killed run left.

The scripts run in a copy of their files, where `make` and the installers only record their arguments.
"""

import os
import re
import shutil
import signal
import subprocess
import tomllib

import psutil
import pytest

from tests.integration.live import eventually
from tests.support.repository import ROOT

pytestmark = pytest.mark.exhaustive

REPORT = """<testsuite>
<testcase classname="tests.unit.test_a" name="test_1" time="2.0"/>
<testcase classname="tests.unit.test_a" name="test_2" time="1.0"><skipped message="needs root"/></testcase>
<testcase classname="tests.engine.test_b" name="test_3" time="7.4"><error message="no JDK"/></testcase>
</testsuite>"""
RECORD = '#!/bin/sh\necho "${0##*/} $*" >>calls\n'
MAKE = f"""{RECORD}
case $1 in
  up) setsid sleep 600 >/dev/null 2>&1 & echo $! >>daemons ;;
  test) cp report.xml "$REPORTS" ;;
esac
if [ "$1" = "$HANG" ]; then echo $$ >hanging.part; mv hanging.part hanging; exec sleep 600; fi
[ "$1" != "$FAIL" ] || exit 3
"""


class Checkout:
    def __init__(self, root):
        self.root = root
        self.runs = []
        shutil.copytree(ROOT / ".ci", root / ".ci")
        for folder in ("scripts", "bin", "tmp", "tests/hosts"):
            (root / folder).mkdir(parents=True)
        for name in (
            "scripts/runs.sh",
            "scripts/summarize_tests.py",
            "tests/hosts/run",
            "tests/hosts/scenarios.txt",
        ):
            shutil.copy(ROOT / name, root / name)
        (root / "report.xml").write_text(REPORT)
        stubs = (
            ".ci/check-gateway",
            ".ci/install",
            ".ci/test-lengthy",
            "scripts/prepare",
            "scripts/release",
            "tests/hosts/remove-leftovers",
        )
        for name, text in {**dict.fromkeys(stubs, RECORD), "bin/make": MAKE}.items():
            (root / name).write_text(text)
            (root / name).chmod(0o755)

    def start(self, command=".ci/run", hang="", fail="", **variables):
        path = f"{self.root}/bin:{os.environ['PATH']}"
        environment = {**os.environ, "PATH": path, "TMPDIR": f"{self.root}/tmp", "HANG": hang, "FAIL": fail}
        with (self.root / "output").open("w") as output:
            run = subprocess.Popen(
                command.split(), cwd=self.root, env=environment | variables, stdout=output, stderr=output
            )
        self.runs.append(run)
        if hang:
            eventually((self.root / "hanging").exists, "the stage has begun")
        return run

    def read(self, name):
        return (self.root / name).read_text()

    def take_targets(self):
        """Return the target of each `make` since the last call."""
        targets = re.findall(r"(?m)^make (?:--\S+ )*(\S+)", self.read("calls"))
        (self.root / "calls").unlink()
        return targets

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
    return dict(re.findall(r"(?m)^quick +(\S.*?) +\d+\.\d +\d+\.\d  (\S.*)$", checkout.read("output")))


def read_checks(checkout):
    table = checkout.read("output").partition("minutes  result")[2]
    return dict(re.findall(r"(?m)^(\S+) +\d+  (.*)$", table))


def test_run_has_the_readmes_order_and_each_folder_once_and_leaves_nothing(checkout):
    assert checkout.start().wait() == 0, checkout.read("output")
    pattern = r"PART=(.*) MARKERS=not quick and not lengthy PYTEST_OPTIONS=--strict-skips "
    folders = " ".join(re.findall(pattern, checkout.read("calls"))).split()
    paths = tomllib.loads((ROOT / "pyproject.toml").read_text())["tool"]["pytest"]["testpaths"]
    assert sorted(f"tests/{folder}" for folder in folders) == sorted(paths)
    assert checkout.take_targets()[:4] == ["up", "test", "down", "lint"]
    assert "quick: passed\nengine: passed\ncluster: passed\ndeploy: passed\n" in checkout.read("output")
    assert re.search(r"(?m)^deploy +vagrant up +0\.\d ", checkout.read("build/reports/stages.txt"))
    assert checkout.list_survivors() == []
    assert list((checkout.root / "tmp").iterdir()) == []


def test_failed_job_fails_the_run_and_stops_no_other_job(checkout):
    assert checkout.start(fail="test").wait() == 1
    assert read_results(checkout)["make test"] == "exit status 3"
    output = checkout.read("output")
    assert "quick: FAILED\nengine: passed\ncluster: passed\ndeploy: passed\n" in output
    assert re.search(r"7  tests.engine.test_b\n +3  tests.unit.test_a\n", output)
    assert "skipped 1 in tests.unit.test_a: needs root\nFAILED tests.engine.test_b::test_3: no JDK" in output
    assert "total: 1 passed, 1 failed, 1 skipped" in output
    assert checkout.list_survivors() == []


def test_named_job_installs_its_tools_and_reports_no_earlier_results(checkout):
    (checkout.root / "build/reports/engine").mkdir(parents=True)
    (checkout.root / "build/reports/engine/old.xml").write_text(REPORT)
    assert checkout.start(".ci/run engine").wait() == 0
    assert "install tests" in checkout.read("calls")
    assert checkout.take_targets() == ["test-all"]
    assert "quick: not run\nengine: passed\ncluster: not run\n" in checkout.read("output")
    assert "test_a" not in checkout.read("output")


@pytest.mark.parametrize("script", [".ci/run", ".ci/slow", "tests/hosts/run"])
def test_unknown_name_is_refused_with_the_known_ones(checkout, script):
    assert checkout.start(f"{script} typo").wait() == 64
    assert " typo: name one of " in checkout.read("output")


def test_release_runs_its_parts_in_order_and_continues_after_a_failure(checkout):
    assert checkout.start(".ci/slow", fail="sim-general").wait() == 1
    assert checkout.take_targets() == ["test-machines", "test-machines", "sim-general", "fuzz", "release"]
    results = read_checks(checkout)
    assert results.pop("simulation") == "FAILED"
    assert list(results.values()) == ["passed"] * 6


def test_interrupted_check_does_not_pass_and_leaves_nothing(checkout):
    run = checkout.start(".ci/slow containers fuzz cgroup2", hang="fuzz")
    run.terminate()
    assert run.wait() == 128 + signal.SIGTERM
    assert read_checks(checkout) == {"containers": "passed", "fuzz": "FAILED", "cgroup2": "not run"}
    assert checkout.list_survivors() == []


def test_each_module_of_the_host_tests_is_in_a_scenario():
    rows = re.findall(
        r"(?m)^[a-z].* (?:none|bare|installed|copied|sharing|updated) +(.*)",
        (ROOT / "tests/hosts/scenarios.txt").read_text(),
    )
    listed = [f"test_{name}.py" for row in rows for name in row.split()]
    assert sorted(set(listed)) == sorted(path.name for path in ROOT.glob("tests/hosts/test_*.py"))


def test_sigterm_stops_the_stage_and_the_cluster_and_prints_the_table(checkout):
    run = checkout.start(hang="up")
    run.terminate()
    assert run.wait() == 128 + signal.SIGTERM
    assert read_results(checkout)["make up"] == "interrupted"
    assert checkout.take_targets() == ["up", "down"]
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
