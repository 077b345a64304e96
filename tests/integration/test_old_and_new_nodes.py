"""One node of an earlier release among two of this one, as in the middle of an update (V1-V4)."""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
from collections.abc import Iterator
from contextlib import closing

import pytest
import yaml

from cluster.client import Client, Retry
from cluster.errors import ClusterError
from cluster.java.host.libraries import install_advice
from cluster.version import __version__
from cluster.wire.runtimes import parse_version
from tests.integration.live import HELLO, Answer, Live, eventually
from tests.support.jars import make_jar
from tests.support.live_windows import BallsClient
from tests.support.prepared import java_settings
from tests.support.releases import MIXED, RELEASES, locate_jdk_cache, mark_releases, runs_release, source_of

OLD = 3
ROUNDS = 8
"""Maximum number of leaders that are stopped until a node of each release has led."""

WITHOUT_STOP = "0.7.0"
"""The only release that has windows, but can't stop a program with a result."""

CHECKED = """public class Checked {{ public static void main(String[] a) {{
    assert a.length > 0 : "checked {}"; System.out.print("not checked");
}} }}"""
RESOURCE = """public class Resource { public static void main(String[] a) throws Exception {
    Resource.class.getResourceAsStream("/label.txt").transferTo(System.out); System.out.flush();
} }"""
REFLECTING = "class Sum {{ static int of() {{ return Sum.class.getMethods().length; }} }} // {}"
COUNTING = (
    "class C {{ static int n; public static void main(String[] a) {{ System.out.print(++n); }} }} // {}"
)
SUM_TEST = "import org.junit.jupiter.api.*; class SumTest { @Test void adds() { Sum.of(); } }"


def go_back(cluster: Live, release: str) -> None:
    """Write the old node's configuration as a rollback does, with a prepared JDK of its own release."""
    file = cluster.directory / f"node-{OLD}" / "node.yml"
    document = yaml.safe_load(file.read_text())
    document["java"] = {"cache_directory": str(locate_jdk_cache(release))}
    document.pop("limits_max", None)  # `up` writes it on large hosts, and the first release does not know it
    file.write_text(yaml.safe_dump(document))


def start_old(cluster: Live, release: str) -> None:
    """Start the old node by the command of its own release, on the files that this release has left."""
    command = [sys.executable, "-m", "cluster.cli", "start", "--directory", str(cluster.directory), str(OLD)]
    source = source_of(RELEASES[release])
    environment = {**os.environ, "PYTHONPATH": str(source)}
    done = subprocess.run(
        command, cwd=source, env=environment, capture_output=True, text=True, timeout=120, check=False
    )
    assert done.returncode == 0, done.stdout + done.stderr


@pytest.fixture(
    scope="module",
    params=[
        *mark_releases(MIXED),
        pytest.param(WITHOUT_STOP, marks=pytest.mark.lengthy),
    ],
)
def release(request):
    return request.param


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory, release: str) -> Iterator[Live]:
    source_of(RELEASES[release])
    settings = {f"java.{name}": value for name, value in java_settings().items()}
    live = Live(tmp_path_factory.mktemp("mixed") / "c", 3, {**settings, "work.queue_timeout_s": 2})
    try:
        live.up()
        boot = eventually(lambda: live.rows()[OLD]["boot"], "its first start is known")
        assert live.command("kill", str(OLD), "--signal", "TERM").code == 0
        eventually(lambda: "DOWN" in live.status()[OLD]["state"], "it has ended")
        go_back(live, release)
        start_old(live, release)
        # The gateway lists the stopped process as alive until the failure detector's timeout.
        eventually(lambda: live.rows()[OLD]["boot"] > boot, "the old node's start is known")
        eventually(lambda: live.rows()[OLD]["software"] == release, "the old release is known")
        eventually(lambda: live.alive() == {1, 2, OLD}, "the old node is alive again")
        yield live
    finally:
        live.down()


def checked(cluster: Live, label: str) -> Answer:
    """Ask for something that the first release does not know."""
    body = {"source": CHECKED.format(label), "java": {"assertions": True}}
    headers = {"Content-Type": "application/json"}
    return cluster.request("POST", "/v1/run", json.dumps(body).encode(), headers)


def talk(cluster: Live) -> str:
    """Return an interactive program's output, or why it was refused."""
    main = "public static void main(String[] a) throws Exception { System.out.print(System.in.read()); }"
    source = f"class Echo {{ {main} }}"
    try:
        with Client(f"http://127.0.0.1:{cluster.http_port}", retry=Retry(tries=1)).connect(
            source
        ) as dialogue:
            dialogue.read()
            dialogue.send("A")
            return dialogue.read()
    except ClusterError as error:
        return str(error)


def read_from_jar(cluster, label):
    """Return a resource of a new jar, or the refusal; 0.2.1 would take the jar for a data file."""
    client = Client(f"http://127.0.0.1:{cluster.http_port}", retry=Retry(tries=1))
    try:
        return client.run(RESOURCE, jars={"label.jar": make_jar({"label.txt": label})}).runs[0].stdout
    except ClusterError as error:
        return str(error)


def check_protection(cluster, label, release, *, is_old_leader):
    """A node before 0.4.0 would run the test, and report that it passed."""
    tests = {"files": {"SumTest.java": SUM_TEST}, "protected": True}
    body = json.dumps({"source": REFLECTING.format(label), "unit_tests": tests}).encode()
    answer = cluster.request("POST", "/v1/run", body, {"Content-Type": "application/json"})
    result = json.loads(answer.text)
    lacks_protection = release == "0.1.0"
    if is_old_leader and lacks_protection:
        assert answer.status == 503, answer.text
        assert re.search("the leader's release does not support .*protected-tests", result["detail"])
    else:
        assert result["unit_tests"][0]["verdict"] == "not_run"
        assert result["worker"] != OLD or not lacks_protection
        assert [reason["api"] for reason in result["unverified"]] == ["java.lang.Class.getMethods"]


def check_tests(cluster, label, release):
    """Each test starts with new static fields, whichever release runs it."""
    tests = [{"stdin": str(number)} for number in range(6)]
    limits = {"output_bytes": 1024}  # larger outputs would be truncated, which 0.1.0 does not support
    body = json.dumps({"source": COUNTING.format(label), "tests": tests, "limits": limits}).encode()
    answer = cluster.request("POST", "/v1/run", body, {"Content-Type": "application/json"})
    runs = json.loads(answer.text)["runs"]
    assert [run["stdout"] for run in runs] == ["1"] * len(tests), answer.text
    if release != __version__:  # until the next release, both report one version
        assert not any(run.get("shared_jvm") for run in runs), "no JVM is shared while the releases differ"


def another_leads(cluster: Live, release: str) -> None:
    """Stop the leader, and start it again once another node leads."""
    leader, epoch = cluster.led()
    assert cluster.command("kill", str(leader), "--signal", "TERM").code == 0
    eventually(lambda: cluster.leader() not in {None, leader}, "another leads")
    eventually(lambda: "DOWN" in cluster.status()[leader]["state"], "it has ended")
    if leader == OLD:
        start_old(cluster, release)
    else:
        assert cluster.command("start", str(leader)).code == 0
    eventually(lambda: cluster.alive() == {1, 2, OLD}, "it is back")
    assert cluster.info()["epoch"] > epoch


def check_display(cluster: Live, *, is_supported: bool) -> None:
    """Check that `/v1/runtimes` predicts whether a request with `display` runs (D12)."""
    eventually(
        lambda: json.loads(cluster.request("GET", "/v1/runtimes").text).get("display", False) == is_supported,
        "the gateway knows whether display is supported",
    )
    body = json.dumps({"source": HELLO.format("display"), "display": "windows"}).encode()
    answer = cluster.request("POST", "/v1/run", body, {"Content-Type": "application/json"})
    assert ("Hello world! display" if is_supported else "release does not support display") in answer.text


def check_stop(cluster: Live, *, is_old_leader: bool) -> None:
    """Check that 0.7.0 tolerates a key's location, and that a stop becomes a cancellation there (D13)."""
    with closing(BallsClient(cluster.http_port, 0)) as client:
        client.wait_for_clicks(0)
        client.send(type="window_events", events=[{"kind": "key_up", "window": 1, "location": 3}])
        client.click()
        client.wait_for_clicks(1)
        last = client.stop()
    if last["type"] == "error":
        assert last["problem"]["verdict"] == "cancelled"
    else:
        assert not is_old_leader
        assert last["result"]["worker"] != OLD
        assert last["result"]["runs"][0]["detail"] == "stop"


def test_nodes_of_two_releases_lead_in_turn_and_answer(cluster: Live, release: str) -> None:
    led = set()
    for number in range(ROUNDS):
        leader, _ = cluster.led()
        eventually(lambda: all(row["slots"] for node, row in cluster.rows().items() if node), "all are warm")
        check_display(cluster, is_supported=leader != OLD or parse_version(release) > (0, 6, 0))
        if release == WITHOUT_STOP and (leader == OLD) not in led:
            for _follower in range(2):
                check_stop(cluster, is_old_leader=leader == OLD)
        for program in range(4):  # each follower has its turn
            label = f"{number} {program}"
            assert cluster.run(HELLO.format(label)).text == f"Hello world! {label}"
            check_tests(cluster, label, release)
            answer = checked(cluster, label)
            if (leader, release) == (OLD, "0.1.0"):
                assert answer.status == 503
                assert "the leader's release does not support assertions" in answer.text
            else:
                assert f"AssertionError: checked {label}" in answer.text, "it went to the node that checks"
            if not install_advice("junit5"):
                check_protection(cluster, label, release, is_old_leader=leader == OLD)
            if (leader, release) == (OLD, "0.1.0"):
                assert "the leader's release does not support interactive" in talk(cluster)
                assert re.search(
                    "the leader's release does not support .*jars", read_from_jar(cluster, label)
                )
                break
            assert talk(cluster) == "65"
            assert read_from_jar(cluster, label) == label
        led.add(leader == OLD)
        if led == {True, False}:
            return
        another_leads(cluster, release)
    pytest.fail(f"only {'the old node' if True in led else 'new nodes'} led, {ROUNDS} times")


def test_each_runs_its_own_release(cluster: Live, release: str) -> None:
    """Otherwise the test above would have tested this release alone."""
    assert {node for node, row in cluster.status().items() if runs_release(row["pid"], release)} == {OLD}
