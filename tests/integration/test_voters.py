"""`javacluster voters` on a real cluster, while clients that do not retry send programs."""

import itertools
import json
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

import pytest

from tests.integration.live import HELLO, eventually, javacluster, live_cluster


@contextmanager
def clients_without_failures(live):
    """Let three clients send programs during the block, and require that each request succeeds."""
    stopped = threading.Event()

    def send(client):
        statuses = []
        for number in itertools.count():
            statuses.append(live.run(HELLO.format(f"{client} {number}")).status)
            if stopped.wait(0.5):
                return statuses

    with ThreadPoolExecutor(3) as pool:
        clients = [pool.submit(send, client) for client in range(3)]
        try:
            yield
        finally:
            stopped.set()
        assert {status for client in clients for status in client.result()} == {200}


def set_voters(live, ids):
    ran = javacluster("voters", "set", ",".join(map(str, ids)), "--directory", str(live.directory))
    assert ran.code == 0, ran.err
    assert json.loads(live.command("voters", "--json").out)["ids"] == sorted(ids)


def test_a_dead_peer_is_replaced_without_a_failed_request(tmp_path):
    with live_cluster(tmp_path / "c", profile="lan") as live:
        leader, _epoch = live.led()
        dead, follower = sorted({1, 2, 3} - {leader})
        with clients_without_failures(live):
            assert live.command("kill", str(dead)).code == 0
            refused = javacluster("voters", "set", f"{dead},{leader}", "--directory", str(live.directory))
            assert refused.code == 78
            assert f"does not hear peer {dead}" in refused.err
            set_voters(live, (leader, follower, 4))
            missed = json.loads((live.directory / f"node-{dead}/state/record.json").read_text())["record"]
            assert missed["may_vote"], "a stopped peer gets the stamp without losing its vote"
            assert missed["voter_list"][-1] == [1, 2, 3]
            eventually(lambda: live.info()["tolerated_failures"] == 1, "the new peer counts")
            assert live.command("kill", str(leader)).code == 0
            eventually(lambda: live.leader() in {follower, 4}, "the new peer's vote elects a leader")
        assert live.command("up").code == 0
        assert set(live.status()) == {0, leader, follower, 4}


@pytest.mark.lengthy
def test_a_cluster_grows_and_shrinks_without_a_failed_request(tmp_path):
    with live_cluster(tmp_path / "c", peers=1, profile="lan") as live:
        with clients_without_failures(live):
            for ids in ((1, 2, 3), (1, 2, 3, 4, 5), (3, 4, 5)):
                set_voters(live, ids)
        assert live.command("down").code == 0
        assert live.command("up").code == 0
        assert live.leader() in {3, 4, 5}


@pytest.mark.lengthy
def test_a_peer_that_missed_the_first_stamp_and_two_changes_votes_again(tmp_path):
    with live_cluster(tmp_path / "c", profile="lan") as live, clients_without_failures(live):
        assert live.command("kill", "1").code == 0
        set_voters(live, (1, 3, 4))
        assert live.command("start", "1").code == 0
        eventually(lambda: live.info()["tolerated_failures"] == 1, "peer 1 has its vote")
        assert live.info(1)["voters"]["ids"] == [1, 3, 4]
