"""The cluster of compose.yml in podman: `tests/containers/run` builds the image and runs this."""

from __future__ import annotations

import contextlib
import json
import os
import shutil
import signal
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from cluster import client
from cluster.errors import RemoteProtocolError, Unavailable
from cluster.local.processes import wait_until
from tests.support.programs import default_libraries
from tests.support.teaching.exercise_world import build_version

IMAGE = "localhost/javacluster"
PROFILE = Path("containers/seccomp.json").absolute()
GATEWAY = "http://127.0.0.1:8888"
PEERS = (1, 2, 3)
READY_S = 300.0

CONFINED = ("--network", "none", "--cap-drop", "ALL", "--security-opt", "no-new-privileges")
"""How compose.yml confines a node, without its system call filter."""

SANDBOX = ("bwrap", "--unshare-all", "--ro-bind", "/", "/", "--tmpfs", "/tmp", "java", "-version")


def podman(*arguments: str) -> str:
    command = ["podman", "--log-level", "fatal", *arguments]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    return done.stdout


def compose(*arguments: str) -> None:
    command = [sys.executable, "-m", "podman_compose", *arguments]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr


def container(peer: int) -> str:
    return f"javacluster_peer-{peer}_1"


def view() -> client.ClusterView:
    try:
        return client.look(GATEWAY)
    except (Unavailable, RemoteProtocolError):
        return client.ClusterView()


def serves_with_all_peers() -> bool:
    nodes = [view().node(peer) for peer in PEERS]
    return all(node and node.status == "ALIVE" and node.slots for node in nodes)


def answer_to(number: int) -> str:
    """Return the answer of a new program, so that no cache knows it."""
    source = f"public class Six {{ public String run() {{ return String.valueOf(6 * {number}); }} }}"
    return client.run(GATEWAY, source.encode()).text


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    """The files as they are, but for a setting that lets peers start sooner."""
    # The project's name is fixed, so `down --volumes` would delete the grades of a cluster on this host.
    assert "CONTAINERS_STORAGE_CONF" in os.environ, "use tests/containers/run, which has its own volumes"
    project = tmp_path_factory.mktemp("project")
    shutil.copy("compose.yml", project)
    settings = shutil.copytree("containers", project / "containers") / "node.yml"
    settings.write_text(settings.read_text().replace("java:\n", "java:\n  compiler_warmup_rounds: 1\n"))
    assert "rounds" in settings.read_text()
    with contextlib.chdir(project):
        compose("up", "--detach")
        try:
            assert wait_until(serves_with_all_peers, READY_S), view()
            yield
        finally:
            for name in ("setup", "gateway", "peer-1", "peer-2", "peer-3"):
                print(f"--- {name}\n" + podman("logs", "--tail", "40", f"javacluster_{name}_1"))
            compose("down", "--volumes")


@pytest.mark.usefixtures("cluster")
def test_programs_run_in_a_whole_sandbox() -> None:
    assert answer_to(7) == "42"
    for peer in PEERS:
        assert wait_until(
            lambda peer=peer: "sandbox: bubblewrap+seccomp" in podman("logs", container(peer)), 5
        )


@pytest.mark.usefixtures("cluster")
def test_the_default_libraries_work():
    assert client.run(GATEWAY, default_libraries.SOURCE.encode()).text == default_libraries.VALUE


def test_the_image_has_the_libraries_of_the_web_page() -> None:
    listing = "ls /opt/javacluster/lib/*/site-packages/cluster/gateway/pages/bundle"
    files = podman("run", "--rm", *CONFINED, IMAGE, "sh", "-c", listing)
    libraries = {"dagre.js", "katex.css", "katex.js", "licences.txt"}
    assert set(files.split()) == {*libraries, "exercise_server", "gateway"}


@pytest.mark.usefixtures("cluster")
def test_a_node_has_no_rights_beyond_its_own_state() -> None:
    assert podman("exec", container(1), "id", "--user", "--name").strip() == "javacluster"
    search = "find / -path /proc -prune -o -xdev -writable -not -type l -print 2>/dev/null; true"
    own = {"/tmp", "/var/tmp", "/var/lib/javacluster", "/var/cache/javacluster"}
    assert set(podman("exec", container(1), "sh", "-c", search).split()) <= own
    change = ("sh", "-c", "touch /etc/javacluster/node.yml 2>&1; true")
    assert "Read-only file system" in podman("exec", "--user", "root", container(1), *change)


@pytest.mark.usefixtures("cluster")
def test_the_setup_prints_a_link_with_the_owners_token() -> None:
    token = podman("exec", "javacluster_gateway_1", "cat", "owner.token").strip()
    assert podman("logs", "--tail", "1", "javacluster_setup_1").endswith(f" {GATEWAY}/teach#{token}\n")
    assert token not in podman("logs", "javacluster_gateway_1")
    assert not client.Client(GATEWAY, token=token).exercises.list()
    with pytest.raises(client.Rejected, match="401"):
        client.Client(GATEWAY).exercises.list()


@pytest.mark.usefixtures("cluster")
def test_a_token_made_by_the_setup_is_read_by_the_gateway() -> None:
    compose("run", "--rm", "setup", "javacluster", "keys", "token", "alice", "--file", "/nodes/0/tokens.yml")
    listed = podman("exec", "javacluster_gateway_1", "javacluster", "keys", "list")
    assert listed.startswith("alice ")


@pytest.mark.usefixtures("cluster")
def test_transfer_opens_the_store_of_the_running_gateway():
    command = ("javacluster", "keys", "transfer", "--config", "node.yml")
    assert "can be reached" in podman("exec", "javacluster_gateway_1", *command)


@pytest.mark.usefixtures("cluster")
def test_an_automatic_backup_can_be_fetched_and_restored():
    gateway, directory = "javacluster_gateway_1", "/var/lib/javacluster/backups/gateway-0"
    teacher = client.Client(GATEWAY, token=podman("exec", gateway, "cat", "owner.token").strip()).exercises
    exercise = teacher.publish("twice", build_version()).id
    find = ("exec", gateway, "sh", "-c", f"ls {directory}/*.sqlite 2>/dev/null; true")
    assert wait_until(lambda: podman(*find), READY_S, 2)
    file = podman(*find).strip()
    assert exercise.encode() in subprocess.check_output(["podman", "exec", gateway, "cat", file])
    assert exercise.encode() in Path("backups/gateway-0", Path(file).name).read_bytes(), "a file of the host"
    teacher.delete(exercise)
    podman("stop", gateway)
    compose("run", "--rm", "--no-deps", "gateway", "javacluster", "restore", "--config", "node.yml", file)
    podman("start", gateway)
    assert wait_until(serves_with_all_peers, READY_S), view()
    assert [each.id for each in teacher.list()] == [exercise]


@pytest.mark.usefixtures("cluster")
def test_a_killed_leader_is_replaced_and_comes_back() -> None:
    before = view()
    leader = before.leader
    assert leader in PEERS
    os.kill(int(podman("inspect", "--format", "{{.State.Pid}}", container(leader))), signal.SIGKILL)
    assert answer_to(8) == "48"
    assert view().epoch > before.epoch
    compose("up", "--detach")
    assert wait_until(lambda: "nothing to make" in podman("logs", container(leader)), READY_S)
    assert wait_until(lambda: podman("logs", container(leader)).count("sandbox: bubble") == 2, READY_S)
    assert wait_until(serves_with_all_peers, READY_S), view()


@pytest.mark.usefixtures("cluster")
def test_down_drains_and_up_finds_the_state_again() -> None:
    epoch = view().epoch
    podman("stop", container(1))
    assert podman("inspect", "--format", "{{.State.ExitCode}}", container(1)).strip() == "0"
    compose("down")
    compose("up", "--detach")
    assert wait_until(serves_with_all_peers, READY_S), view()
    assert answer_to(9) == "54"
    assert view().epoch > epoch
    for peer in PEERS:
        assert "nothing to make" in podman("logs", container(peer))


def sandboxed_java(profile: Path) -> subprocess.CompletedProcess[str]:
    command = ["podman", "--log-level", "fatal", "run", "--rm", *CONFINED]
    command += ["--security-opt", f"seccomp={profile}", IMAGE, *SANDBOX]
    return subprocess.run(command, capture_output=True, text=True, check=False)


def test_the_profile_lets_a_sandbox_start() -> None:
    done = sandboxed_java(PROFILE)
    assert (done.returncode, "OpenJDK" in done.stderr) == (0, True), done.stderr


@pytest.mark.parametrize(("rule", "name"), [(0, "clone"), (1, "mount"), (1, "pivot_root"), (1, "umount2")])
def test_each_right_for_bubblewrap_is_needed(rule: int, name: str, tmp_path: Path) -> None:
    profile = json.loads(PROFILE.read_text())
    assert profile["syscalls"][rule]["comment"].startswith("bubblewrap")
    profile["syscalls"][rule]["names"].remove(name)
    weaker = tmp_path / "seccomp.json"
    weaker.write_text(json.dumps(profile))
    done = sandboxed_java(weaker)
    assert done.returncode != 0
    assert "bwrap: " in done.stderr
