"""A pause of the host, an update of its JDK or libraries, and a cleaned cache fail no program."""

import json
import os
import re
import shutil
import signal
import tempfile
import time
import zipfile
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from pathlib import Path
from threading import Event

import pytest

from cluster.java.jdk.discover import read_version
from tests.integration.live import eventually, live_cluster
from tests.support.engine.jdk_files import find_installed_home

pytestmark = pytest.mark.lengthy

PREPARATION_S = 600
PATIENT = {"compile_s": 60, "wall_s": 60}


def build_program(statement, **fields):
    source = f"class Main {{ public static void main(String[] args) throws Exception {{ {statement} }} }}"
    return {"source": source, "limits": PATIENT, **fields}


def build_unit_test(statement, timeout_ms=0):
    method = f"@org.junit.Test(timeout = {timeout_ms}) public void t() throws Exception {{ {statement} }}"
    tests = {"files": {"ATest.java": f"public class ATest {{ {method} }}"}, "protected": True}
    return {"files": {"A.java": "class A { static int one = 1; }"}, "unit_tests": tests, "limits": PATIENT}


PLAIN = build_program("System.out.print(42);")
SEEDED = build_program("System.out.print(Math.random());", seed=7)
THROWING = build_program("Thread.sleep(500); throw new Error();")
PROTECTED = build_unit_test("org.junit.Assert.assertEquals(1, A.one);")
READS_LIBRARY = build_program(
    'Main.class.getResourceAsStream("/note.txt").transferTo(System.out);', libraries=["notes"]
)
SLEEPS = "for (int i = 0; i < 50; i++) Thread.sleep(100);"


def install_library(host, text):
    with zipfile.ZipFile(host / "notes.new", "w") as jar:
        jar.writestr("note.txt", text)
    (host / "notes.new").replace(host / "notes.jar")


def update_jdk(home, version):
    """Replace files one by one over six seconds, as a slow package manager does."""
    for name in (
        "bin/java",
        "lib/libjava.so",
        "lib/modules",
        "lib/server/libjvm.so",
        "lib/tzdb.dat",
        "release",
    ):
        new = home / f"{name}.new"
        shutil.copy(home / name, new)
        if name == "release":
            new.write_text(re.sub(r'JAVA_VERSION=".*"', f'JAVA_VERSION="{version}"', new.read_text()))
        new.replace(home / name)
        time.sleep(1)


@pytest.fixture(scope="module")
def host():
    """A copy of the JDK, a library and the cache. `/tmp` is also the programs' working directory."""
    with tempfile.TemporaryDirectory(dir="/tmp") as name:
        directory = Path(name)
        directory.chmod(0o755)
        omitted = shutil.ignore_patterns("src.zip", "man", "legal", "docs", "jmods", "libatk*")
        shutil.copytree(find_installed_home(), directory / "jdk", ignore=omitted)
        install_library(directory, "old")
        yield directory


@pytest.fixture(scope="module")
def cluster(tmp_path_factory, host):
    """One peer, so that no other worker hides what this one does."""
    with live_cluster(
        tmp_path_factory.mktemp("changes") / "c",
        peers=1,
        work__slots=2,
        java__home=host / "jdk",
        java__user_cache="false",
        java__cache_directory=host / "cache",
        java__libraries__notes=f"[{host / 'notes.jar'}]",
    ) as live:
        yield live


def run(cluster, request, *, uses_cache=False):
    headers = {"Content-Type": "application/json"} | ({} if uses_cache else {"Cache-Control": "no-store"})
    body = json.dumps(request).encode()
    # A seeded request waits for the JDK's preparation, and the gateway limits that wait.
    answer = cluster.request("POST", "/v1/run", body, headers, seconds=PREPARATION_S)
    return json.loads(answer.text)


def get_verdict(cluster, request):
    result = run(cluster, request)
    return result.get("verdict") or str(result)


@contextmanager
def send_steadily(cluster):
    """Send several kinds of requests during the block, and expect the right verdict for each."""
    done = Event()

    def send(request):
        verdicts = set()
        while not done.wait(0.3):
            verdicts.add(get_verdict(cluster, request))
        return verdicts

    with ThreadPoolExecutor() as threads:
        verdicts = threads.map(send, (PLAIN, SEEDED, PROTECTED, THROWING))
        try:
            yield
        finally:
            done.set()
        assert list(verdicts) == [{"ok"}, {"ok"}, {"ok"}, {"runtime_error"}]


def pause(cluster, seconds):
    pids = [row["pid"] for row in cluster.status().values()]
    pids += [pid for pid, _start in cluster._offspring()]

    def send(number):
        for pid in pids:
            with suppress(ProcessLookupError):
                os.kill(pid, number)

    try:
        send(signal.SIGSTOP)
        time.sleep(seconds)
    finally:
        send(signal.SIGCONT)


def read_log(cluster):
    return (cluster.directory / "node-1" / "log" / "summary.log").read_text()


def test_protected_tests_run_with_a_jdk_below_tmp(cluster):
    assert get_verdict(cluster, PROTECTED) == "ok"


@pytest.mark.parametrize(
    ("body", "verdict"),
    [
        (build_program(SLEEPS, limits={"wall_s": 8}), "ok"),
        (build_unit_test(SLEEPS, timeout_ms=8000), "ok"),
        (build_program("while (true) Thread.sleep(1);", limits={"wall_s": 8}), "time_limit"),
    ],
    ids=["program", "junit", "endless"],
)
def test_a_pause_of_the_host_changes_no_verdict(cluster, body, verdict):
    with ThreadPoolExecutor() as threads:
        result = threads.submit(get_verdict, cluster, body)
        time.sleep(2)
        pause(cluster, 9)
        assert result.result() == verdict


def test_an_update_of_the_jdk_fails_no_request_and_shows_everywhere(cluster, host):
    version = read_version(host / "jdk").partition(".")[0] + ".0.999"
    run(cluster, PLAIN, uses_cache=True)
    with send_steadily(cluster):
        update_jdk(host / "jdk", version)
        eventually(
            lambda: version in cluster.request("GET", "/v1/runtimes").text, "it is offered", PREPARATION_S
        )
    eventually(lambda: version in cluster.command("status").out, "status has the new version")
    for request in (PLAIN, SEEDED, PROTECTED):
        result = run(cluster, request, uses_cache=True)
        assert result["verdict"] == "ok"
        assert version in json.dumps(result)
    assert read_log(cluster).count("preparing the JDK again") == 1


def test_an_update_of_a_library_fails_no_request_and_reaches_programs(cluster, host):
    def read_note():
        return run(cluster, READS_LIBRARY, uses_cache=True)["runs"][0]["stdout"]

    assert read_note() == "old"
    with send_steadily(cluster):
        install_library(host, "new")
        eventually(lambda: read_note() == "new", "programs get the new jar", PREPARATION_S)


def test_deleted_files_of_the_cache_are_made_again(cluster, host):
    for file in list((host / "cache").rglob("*")):
        if file.is_file():
            file.unlink()
    eventually(lambda: cluster.rows()[1]["slots"] == 0, "the worker withdraws its slots")
    eventually(lambda: cluster.info()["health"] == "healthy", "the cluster is healthy", PREPARATION_S)
    assert [get_verdict(cluster, request) for request in (PLAIN, SEEDED, PROTECTED)] == ["ok"] * 3
