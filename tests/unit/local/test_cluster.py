"""The embedded cluster's files: complete, checked before anything is written, changed only when stopped."""

from __future__ import annotations

import fcntl
import shutil
import threading
from pathlib import Path

import pytest

from cluster.client import ClusterView, NodeView
from cluster.config import load
from cluster.errors import ConfigError, EnvironmentFault, Unavailable
from cluster.ids import Role
from cluster.local.cluster import Layout, LocalCluster, NodeProcess, authority_of
from cluster.local.processes import Process, spawn, wait_until
from cluster.local.provision import provision, require_record
from cluster.local.started import wait_until_started
from tests.support.folders import read_files


def test_ports_are_where_the_original_had_them() -> None:
    members = {member["id"]: member for member in Layout(peers=7).members()}
    assert members[0] == {"id": 0, "role": "gateway", "host": "127.0.0.1", "udp": 8000, "http": 8888}
    assert (members[7]["udp"], members[7]["tcp"], members[7]["http"]) == (8070, 8072, 8073)


def test_further_gateways_come_after_the_peers() -> None:
    layout = Layout(peers=3, gateways=2)
    assert layout.gateway_ids() == (0, 4)
    assert [member["id"] for member in layout.members()] == list(layout.ids())
    assert layout.members()[4] == {
        "id": 4,
        "role": "gateway",
        "host": "127.0.0.1",
        "udp": 8040,
        "http": 8043,
    }
    assert [port.number for port in layout.ports(4)] == [8040, 8043]


def test_every_node_gets_a_configuration_that_loads(tmp_path: Path) -> None:
    cluster = LocalCluster(tmp_path / "c")
    cluster.make(Layout(peers=3, settings={"work.queue_timeout_s": 3, "cluster": "mine"}))
    for node in range(4):
        config = load(cluster.config_file(node))
        assert (config.node, config.cluster, config.work.queue_timeout_s) == (node, "mine", 3)
        assert config.voters == (1, 2, 3)
        assert config.me.role is (Role.PEER if node else Role.GATEWAY)
        for file in (config.key_file, config.tls.authority, config.tls.certificate, config.tls.key):
            assert Path(file).is_file()
        assert (Path(config.state_directory) / "record.json").is_file()


def test_secrets_are_for_their_owner_only(tmp_path: Path) -> None:
    cluster = LocalCluster(tmp_path / "c")
    cluster.make(Layout(peers=1))
    for file in [cluster.directory / "cluster.key", *cluster.directory.rglob("*.key")]:
        assert file.stat().st_mode & 0o077 == 0, file


def test_a_wrong_setting_is_refused_before_anything_is_written(tmp_path: Path) -> None:
    cluster = LocalCluster(tmp_path / "c")
    with pytest.raises(ConfigError, match=r"\$\.gossip"):
        cluster.make(Layout(settings={"gossip.intervall": 1}))
    assert not cluster.directory.exists()


def test_making_it_again_changes_nothing(tmp_path: Path) -> None:
    cluster = LocalCluster(tmp_path / "c")
    cluster.make(Layout(peers=1))
    before = read_files(cluster.directory)
    cluster.make(Layout(peers=1))
    assert read_files(cluster.directory) == before


def test_what_was_never_started_is_stopped_without_harm(tmp_path: Path) -> None:
    cluster = LocalCluster(tmp_path / "c")
    assert cluster.down() == ()
    cluster.make(Layout(peers=1))
    assert [process.fate for process in cluster.processes()] == ["not started", "not started"]
    assert cluster.down() == ()


def test_without_a_cluster_the_error_says_how_to_get_one(tmp_path: Path) -> None:
    with pytest.raises(EnvironmentFault, match="javacluster up"):
        LocalCluster(tmp_path).processes()


def test_a_damaged_description_is_named(tmp_path: Path) -> None:
    (tmp_path / "cluster.json").write_text("{")
    with pytest.raises(EnvironmentFault, match="remove it"):
        LocalCluster(tmp_path).processes()


def test_the_last_words_of_a_node_are_its_last_line(tmp_path: Path) -> None:
    cluster = LocalCluster(tmp_path / "c")
    cluster.make(Layout(peers=1))
    assert str(cluster.output_file(1)) in cluster.last_words(1)
    cluster.output_file(1).write_text("starting\nError: no JDK: install one\n\n")
    assert cluster.last_words(1) == "no JDK: install one"


def test_the_nodes_of_a_local_cluster_share_its_authority(tmp_path: Path) -> None:
    cluster = LocalCluster(tmp_path / "c")
    cluster.make(Layout(peers=1))
    assert authority_of(cluster.config_file(1)) == cluster.directory / "authority"
    assert authority_of(tmp_path / "node.yml") == tmp_path / "authority"


@pytest.mark.parametrize(
    ("line", "lost", "remedy"),
    [
        ("", "", r"`javacluster init --config \S+node.yml --record-only`$"),
        ("", "node.pem", r"`javacluster init --config \S+node.yml`, .* --authority"),
        ("# Ansible managed\n", "", "site.yml --limit NAME"),
    ],
)
def test_a_node_without_its_record_names_the_command_for_it(
    tmp_path: Path, line: str, lost: str, remedy: str
) -> None:
    cluster = LocalCluster(tmp_path / "c")
    cluster.make(Layout(peers=1))
    file = cluster.config_file(1)
    file.write_text(line + file.read_text())
    require_record(load(file), file)
    (Path(load(file).state_directory) / "record.json").unlink()
    if lost:
        (file.parent / lost).unlink()
    with pytest.raises(EnvironmentFault, match=remedy):
        require_record(load(file), file)


def test_a_node_whose_directory_is_lost_is_made_again_at_its_start(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    cluster = LocalCluster(tmp_path / "c")
    cluster.make(Layout(peers=1))
    before = read_files(cluster.directory)
    shutil.rmtree(cluster.node_directory(1))
    monkeypatch.setattr("cluster.local.processes.Port.taken", lambda _port: False)
    monkeypatch.setattr("cluster.local.cluster.spawn", lambda *_arguments: Process(1, 1, ""))
    assert cluster.start(1) == (1,)
    file = cluster.config_file(1)
    assert file.read_bytes() == before[file]
    assert provision(load(file), cluster.directory / "authority") == []
    key = cluster.directory / "cluster.key"
    assert key.read_bytes() == before[key]


def test_a_node_that_can_not_be_recorded_is_ended(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    cluster = LocalCluster(tmp_path / "c")
    cluster.make(Layout(peers=1))
    (cluster.node_directory(1) / "process.new").symlink_to("/dev/full")
    node = spawn(["sleep", "60"], tmp_path, tmp_path / "output")
    monkeypatch.setattr("cluster.local.processes.Port.taken", lambda _port: False)
    monkeypatch.setattr("cluster.local.cluster.spawn", lambda *_arguments: node)
    with pytest.raises(EnvironmentFault, match=r"can't write .*: No space left"):
        cluster.start(1)
    assert wait_until(lambda: not node.alive(), 30)


def test_suggested_ports_are_below_those_of_outgoing_connections(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("cluster.local.cluster.first_outgoing_port", lambda: 20_000)
    monkeypatch.setattr("cluster.local.processes.Port.taken", lambda _port: False)
    for base, suggested in ((8000, 9000), (18_000, 19_000), (19_500, 9000), (41_000, 9000)):
        moved = Layout(base_port=base, http_port=base + 888).moved()
        assert moved is not None
        assert moved.base_port == suggested
    monkeypatch.setattr("cluster.local.cluster.first_outgoing_port", lambda: 1024)
    assert Layout().moved() is None


def test_init_makes_files_only_under_the_names_that_it_knows(tmp_path: Path) -> None:
    cluster = LocalCluster(tmp_path / "c")
    cluster.make(Layout(peers=1))
    file = cluster.config_file(1)
    file.write_text(file.read_text().replace("node.pem", "other.pem"))
    with pytest.raises(ConfigError, match=r"\$\.tls"):
        provision(load(file), cluster.directory / "authority")


def test_one_command_at_a_time_changes_a_cluster(tmp_path: Path) -> None:
    """Two `up` at once would start every node twice."""
    cluster = LocalCluster(tmp_path / "c")
    cluster.make(Layout(peers=1))
    with (tmp_path / "c" / "lock").open("w") as other:
        fcntl.flock(other, fcntl.LOCK_EX)
        waiting = threading.Thread(target=cluster.down, daemon=True)
        waiting.start()
        waiting.join(0.2)
        assert waiting.is_alive()
        fcntl.flock(other, fcntl.LOCK_UN)
        waiting.join(30)
    assert not waiting.is_alive()


def test_a_directory_that_may_not_be_looked_into_is_named(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def refuse(_path: Path) -> bool:
        raise PermissionError(13, "Permission denied")

    monkeypatch.setattr(Path, "exists", refuse)
    with pytest.raises(EnvironmentFault, match=r"can't read .*: Permission denied"):
        _ = LocalCluster(tmp_path).exists


class Starting:
    """A cluster of a gateway and a peer whose processes are stand-ins, and what the two answer next."""

    def __init__(self, cluster: LocalCluster, monkeypatch: pytest.MonkeyPatch) -> None:
        self.cluster = cluster
        cluster.make(Layout(peers=1))
        self.pids = [1, 1]
        self.leader: int | None = 1
        self.peer: list[tuple[str, str]] = []
        """Trouble of the peer and why it is not ready, look by look; afterwards it serves."""
        monkeypatch.setattr(
            LocalCluster, "_process", lambda _self, node: NodeProcess(node, self.pids[node], "")
        )
        monkeypatch.setattr("cluster.local.cluster.client.look", self.look)
        monkeypatch.setattr("cluster.local.cluster.LOOK_S", 0.0)
        monkeypatch.setattr("cluster.local.processes.POLL_S", 0.0)

    def look(self, url: str) -> ClusterView:
        """Answer as the gateway, or as the peer."""
        trouble, reason = ("", "" if self.leader else "no leader")
        if url != self.cluster.gateway_url and self.peer:
            trouble, reason = self.peer.pop(0)
            if reason == "silent":
                raise Unavailable("no answer")
        rows = (NodeView(0, status="ALIVE"), NodeView(1, status="ALIVE", trouble=trouble))
        return ClusterView(self.leader, 1, ready=not reason, not_ready_reason=reason, nodes=rows)


@pytest.fixture
def starting(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Starting:
    return Starting(LocalCluster(tmp_path / "c"), monkeypatch)


def test_a_start_that_moves_is_waited_for_beyond_its_patience_and_shown(starting: Starting) -> None:
    """Each look but the first asks the peer twice: whether it is ready, and what it prepares."""
    steps = [f"preparing: warming the compiler ({number // 2} of 9)" for number in range(2, 20)]
    starting.peer = [("", "silent")] * 2 + [(step, step) for step in steps]
    shown: list[str] = []
    view = starting.cluster.wait_until_serving(0.0, lambda watch: shown.append(watch.summary()))
    assert view.leader == 1
    assert shown == ["peer 1: starting", *(f"peer 1: warming the compiler ({n} of 9)" for n in range(1, 10))]


def test_a_start_that_does_not_move_is_given_up_with_the_place_where_it_stands(starting: Starting) -> None:
    starting.peer = [("", "not connected to the leader yet")] * 1000
    starting.cluster.output_file(1).write_text("one\ntwo\n")
    with pytest.raises(Unavailable, match=r"peer 1: not connected to the leader yet, for .*: two$"):
        starting.cluster.wait_until_serving(0.0)


def test_a_node_that_ended_is_told_at_once(starting: Starting) -> None:
    starting.peer = [("preparing: x", "preparing: x")] * 1000
    starting.cluster.output_file(1).write_text("Error: no JDK: install one\n")

    def end(_watch: object) -> None:
        starting.pids[1] = 0

    with pytest.raises(EnvironmentFault, match="node 1 stopped: no JDK: install one"):
        starting.cluster.wait_until_serving(show=end)


def test_a_node_that_ended_before_the_first_look_is_told(starting: Starting) -> None:
    starting.pids[1] = 0
    starting.cluster.output_file(1).write_text("Error: no state file\n")
    assert starting.cluster.wait_until_serving().leader == 1
    with pytest.raises(EnvironmentFault, match="node 1 stopped: no state file"):
        starting.cluster.wait_until_serving(started=(0, 1))


@pytest.mark.exhaustive
def test_a_started_node_is_waited_for_until_it_serves(starting: Starting) -> None:
    starting.peer = [
        ("", "silent"),
        ("preparing: x", "preparing: x"),
        ("", "not connected to the leader yet"),
    ]
    assert wait_until_started(starting.cluster, (1,)) == {}
    assert starting.peer == []


def test_a_started_node_that_ends_is_told_with_its_last_line(starting: Starting) -> None:
    starting.pids[1] = 0
    starting.cluster.output_file(1).write_text("Error: no record\n")
    with pytest.raises(EnvironmentFault, match="peer 1 stopped: no record"):
        wait_until_started(starting.cluster, (1,))


def test_a_started_node_that_the_leader_refuses_is_told(starting: Starting) -> None:
    starting.peer = [("", "not connected to the leader yet: refused")] * 1000
    with pytest.raises(Unavailable, match="peer 1: not connected to the leader yet: refused"):
        wait_until_started(starting.cluster, (1,), 0.0)


def test_a_started_node_whose_host_lacks_something_has_started(starting: Starting) -> None:
    """A node votes without these resources, and offers its slots once the host has them."""
    starting.peer = [("no memory", "this host can't run programs: no memory")] * 1000
    assert wait_until_started(starting.cluster, (1,)) == {1: "no memory"}


def test_a_node_without_a_quorum_has_started(starting: Starting) -> None:
    """Scripts start the nodes of a stopped cluster one by one."""
    starting.pids[1] = 0
    starting.leader = None
    assert wait_until_started(starting.cluster, (0,)) == {0: "no leader"}


def test_a_node_that_does_not_exist_is_refused_with_the_highest_id(tmp_path: Path) -> None:
    """Further gateways have the ids above the peers'."""
    cluster = LocalCluster(tmp_path / "c")
    cluster.make(Layout(peers=2, gateways=2))
    with pytest.raises(ConfigError, match=r"no node 4: the nodes are 0 \(the gateway\) to 3"):
        cluster.start(4)


def test_down_works_with_an_invalid_node_yml(tmp_path):
    cluster = LocalCluster(tmp_path)
    cluster.make(Layout(peers=1))
    cluster.config_file(0).write_text("limits: {wal_s: 3}\n")
    assert cluster.down() == ()
