"""A worker whose JDK is damaged blames no program, is named by `status`, and recovers by itself (G8)."""

import json
import shutil
import tempfile
from pathlib import Path

import pytest

from tests.integration.live import eventually, live_cluster
from tests.support.engine.jdk_files import find_installed_home

pytestmark = pytest.mark.lengthy

USES_ZONES = 'System.out.print(java.time.Instant.EPOCH.atZone(java.time.ZoneId.of("CET")).getOffset());'


@pytest.fixture(scope="module")
def link():
    """A link to a copy of the JDK that the programs' user can read. Without jlink, it is prepared sooner."""
    with tempfile.TemporaryDirectory(dir="/var/tmp") as name:
        directory = Path(name)
        directory.chmod(0o755)
        omitted = shutil.ignore_patterns("src.zip", "man", "legal", "docs", "jmods", "jlink", "libatk*")
        shutil.copytree(find_installed_home(), directory / "old", ignore=omitted)
        (directory / "jdk").symlink_to("old")
        yield directory / "jdk"


@pytest.fixture(scope="module")
def cluster(tmp_path_factory, link):
    """One peer, so that no other worker hides what this one does."""
    directory = tmp_path_factory.mktemp("jdk") / "c"
    with live_cluster(directory, peers=1, work__slots=1, java__home=link, java__user_cache="false") as live:
        yield live


def wait_until_healthy(cluster):
    eventually(lambda: cluster.info()["health"] == "healthy", "the cluster is healthy", 600)


def run(cluster, statement):
    source = f"class Main {{ public static void main(String[] args) {{ {statement} }} }}"
    body = json.dumps({"source": source, "limits": {"compile_s": 60, "wall_s": 60}}).encode()
    headers = {"Content-Type": "application/json", "Cache-Control": "no-cache"}
    return json.loads(cluster.request("POST", "/v1/run", body, headers).text)


def test_a_missing_file_is_named_instead_of_blaming_the_program(cluster, link):
    wait_until_healthy(cluster)
    zones = link / "lib/tzdb.dat"
    content = zones.read_bytes()
    zones.unlink()
    problem = run(cluster, USES_ZONES)
    assert problem["host_fault"] == "damaged"
    assert "lib/tzdb.dat is missing" in problem["detail"]
    assert run(cluster, "System.out.print(1);")["verdict"] == "ok", "the last worker keeps its slots"
    eventually(lambda: cluster.info()["health"] != "healthy", "gossip brings the fault to the gateway")
    status = cluster.command("status", "--check", "--json")
    assert status.code == 1
    assert "lib/tzdb.dat is missing" in json.loads(status.out)["remark"]
    zones.write_bytes(content)
    wait_until_healthy(cluster)
    assert run(cluster, USES_ZONES)["runs"][0]["stdout"] == "+01:00"


def test_a_jdk_that_an_update_moves_is_prepared_again(cluster, link):
    link.resolve().rename(link.with_name("new"))
    link.unlink()
    link.symlink_to("new")
    log = cluster.directory / "node-1" / "log" / "summary.log"
    eventually(lambda: "preparing the JDK again" in log.read_text(), "the worker finds the new JDK")
    eventually(lambda: cluster.rows()[1]["slots"] == 0, "the worker withdraws its slots")
    wait_until_healthy(cluster)
    assert run(cluster, USES_ZONES)["runs"][0]["stdout"] == "+01:00"
