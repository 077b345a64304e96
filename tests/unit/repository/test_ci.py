"""`.ci/run` and `.ci/release` continue after a failure, say what ran, and remove what a killed run left.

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

from scripts.release_inputs import RESULTS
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
            "scripts/list-files",
            "scripts/release_inputs.py",
            "scripts/summarize_tests.py",
            "tests/hosts/run",
        ):
            shutil.copy(ROOT / name, root / name)
        (root / RESULTS).unlink(missing_ok=True)
        (root / ".gitignore").write_text(f"*\n!/source\n!/*.input\n!/.ci\n!/{RESULTS}\n")
        for name in ("source", "first.input", "second.input"):
            (root / name).touch()
        (root / ".ci/release-inputs.toml").write_text('"first hosts-*" = ["first.*"]\nsecond = ["second.*"]')
        (root / "report.xml").write_text(REPORT)
        (root / ".ci/release-parts.txt").write_text("first make up\nsecond  make sim\n")
        (root / "tests/hosts/scenarios.txt").write_text("install\nstore\n")
        stubs = (".ci/check-gateway", ".ci/install", "scripts/prepare", "tests/hosts/remove-leftovers")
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
    return dict(re.findall(r"(?m)^quick +(\S.*?) +\d+ +\d+  (\S.*)$", checkout.read("output")))


def read_parts(checkout):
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


@pytest.mark.parametrize("script", [".ci/run", ".ci/release", "tests/hosts/run"])
def test_unknown_name_is_refused_with_the_known_ones(checkout, script):
    assert checkout.start(f"{script} typo").wait() == 64
    assert " typo: name one of " in checkout.read("output")


def test_release_continues_after_a_failure_and_resumes_with_the_failed_part(checkout):
    assert checkout.start(".ci/release", fail="sim").wait() == 1
    assert checkout.take_targets() == ["up", "sim", "test-machines"]
    failed = "FAILED: make test-release PART=second"
    assert read_parts(checkout) == {"first": "passed", "second": failed, "hosts-store": "passed"}
    assert checkout.list_survivors() == []

    (checkout.root / "second.input").write_text("corrected")
    assert checkout.start(".ci/release", RESUME="1").wait() == 0
    assert checkout.take_targets() == ["sim"]
    assert set(read_parts(checkout).values()) == {"passed"}
    *parts, total = re.findall(r"(?m)^\S+ +(\d+)", checkout.read("output").partition("minutes  result")[2])
    assert int(total) == sum(map(int, parts))

    (checkout.root / "source").write_text("no part declares this file")
    assert checkout.start(".ci/release", RESUME="1").wait() == 0
    assert checkout.take_targets() == ["up", "sim", "test-machines"]


def test_another_clone_resumes_a_release_from_the_file_of_results(checkout):
    assert checkout.start(".ci/release first hosts-store").wait() == 0
    checkout.take_targets()
    shutil.rmtree(checkout.root / "build")
    assert checkout.start(".ci/release", RESUME="1").wait() == 0
    assert checkout.take_targets() == ["sim"]
    assert set(read_parts(checkout).values()) == {"passed"}


def test_simultaneous_releases_keep_each_others_results(checkout):
    runs = [checkout.start(f".ci/release {part}") for part in ("first", "second", "hosts-store")]
    assert [run.wait() for run in runs] == [0, 0, 0]
    rows = [line.split() for line in checkout.read(RESULTS).splitlines()]
    assert {row[0]: row[2] for row in rows} == dict.fromkeys(("first", "second", "hosts-store"), "passed")


def test_release_fails_if_an_input_changes_after_its_part_began(checkout):
    (checkout.root / ".ci/release-parts.txt").write_text("first true\nsecond echo changed >first.input\n")
    assert checkout.start(".ci/release").wait() == 1
    outdated = "outdated: make test-release PART=first"
    assert read_parts(checkout) == {"first": outdated, "second": "passed", "hosts-store": "passed"}


def test_interrupted_release_counts_no_result_of_the_run_before(checkout):
    assert checkout.start(".ci/release").wait() == 0
    run = checkout.start(".ci/release", hang="sim")
    run.terminate()
    assert run.wait() == 128 + signal.SIGTERM
    results = [result.partition(":")[0] for result in read_parts(checkout).values()]
    assert results == ["passed", "interrupted", "not run"]
    assert checkout.list_survivors() == []


def test_each_module_of_the_host_tests_is_in_a_scenario():
    rows = re.findall(
        r"(?m)^[a-z].* (?:none|bare|installed|copied|sharing|updated) +(.*)",
        (ROOT / "tests/hosts/scenarios.txt").read_text(),
    )
    listed = [f"test_{name}.py" for row in rows for name in row.split()]
    assert sorted(set(listed)) == sorted(path.name for path in ROOT.glob("tests/hosts/test_*.py"))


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
