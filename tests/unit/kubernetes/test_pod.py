"""A pod follows the number of peers in its mounted Secret."""

from __future__ import annotations

import signal
from types import SimpleNamespace

import attrs
import msgspec
import pytest

from cluster.config import load
from cluster.errors import EnvironmentFault
from cluster.ids import Role, voters_hash
from cluster.kubernetes import pod as pods
from cluster.kubernetes.peer_count import PeerCount
from cluster.kubernetes.pod import Pod, watch_members
from cluster.kubernetes.release import Release
from cluster.net.disk.state_file import RecordStore
from cluster.wire.voters import VoterList

RELEASE = Release("jc", "nodes.", 3, 1, {Role.PEER: {}})


@pytest.fixture
def pod(tmp_path):
    (tmp_path / "members").mkdir()
    created = Pod(RELEASE, "jc-peer-2", "10.0.0.5", tmp_path, tmp_path / "members")
    publish(created, PeerCount(3))
    created.configure()
    return created


def publish(pod, count):
    (pod.members / "peers").write_bytes(count.encode()["peers"])


def read_record(pod):
    return msgspec.json.decode((pod.directory / "state/record.json").read_bytes())["record"]


def grant_vote(pod, **fields):
    store = RecordStore(pod.directory / "state")
    record = store.create("jc", 3, read_record(pod)["voters"])
    store.begin_boot(msgspec.structs.replace(record, may_vote=True, accepted=4, **fields), 1)
    store.close()


def watch(pod, monkeypatch, events):
    """Run the watcher with one event before each poll; return the peers at each SIGHUP, and its lines."""
    signalled, lines = [], []
    remaining = iter(events)

    def kill(_pid, number):
        assert number == signal.SIGHUP
        signalled.append(load(pod.settings_file).voters)

    monkeypatch.setattr(pods, "time", SimpleNamespace(sleep=lambda _: next(remaining)()))
    monkeypatch.setattr(pods, "os", SimpleNamespace(kill=kill, getpid=int))
    with pytest.raises(StopIteration):
        watch_members(pod, PeerCount(3), lines.append)
    return signalled, lines


@pytest.fixture
def install_handler():
    before = signal.signal(signal.SIGHUP, signal.SIG_DFL)
    yield lambda: signal.signal(signal.SIGHUP, lambda *_: None)
    signal.signal(signal.SIGHUP, before)


def test_a_change_sends_one_signal_and_only_after_the_node_has_started(pod, monkeypatch, install_handler):
    publish(pod, PeerCount(5, is_stamped=True))
    assert watch(pod, monkeypatch, [int, int]) == ([], [])
    assert watch(pod, monkeypatch, [int, install_handler, int]) == ([(1, 2, 3, 4, 5)], [])


def test_a_removed_peer_keeps_its_members_and_reports_that_once(pod, monkeypatch, install_handler):
    publish(pod, PeerCount(1, is_stamped=True))
    signalled, (line,) = watch(pod, monkeypatch, [install_handler, int])
    assert signalled == []
    assert "jc-peer-2 has no identity" in line
    assert load(pod.settings_file).voters == (1, 2, 3)


def test_a_restarted_peer_keeps_its_vote_while_the_peers_stay(pod):
    grant_vote(pod)
    publish(pod, PeerCount(3, is_stamped=True))
    pod.configure()
    assert read_record(pod)["may_vote"]


def test_a_peer_that_missed_the_stamp_starts_with_its_vote_and_then_learns_of_the_new_peers(pod):
    grant_vote(pod)
    publish(pod, PeerCount(5, is_stamped=True))
    written = pod.configure()
    assert load(pod.settings_file).voters == (1, 2, 3)
    assert read_record(pod)["may_vote"]
    pod.update_members(written)
    assert load(pod.settings_file).voters == (1, 2, 3, 4, 5)


def test_a_peer_that_missed_the_stamp_keeps_the_removed_peers_until_it_has_the_list(pod):
    grant_vote(pod, voters=voters_hash("jc", (1, 2, 3, 4, 5)))
    publish(pod, PeerCount(3, is_stamped=True))
    written = pod.update_members(pod.configure())
    assert load(pod.settings_file).voters == (1, 2, 3, 4, 5)
    grant_vote(pod, voter_list=VoterList(4, 2, (1, 2, 3)))
    pod.update_members(written)
    assert load(pod.settings_file).voters == (1, 2, 3)


def test_other_peers_without_a_stamp_are_refused(pod):
    grant_vote(pod)
    publish(pod, PeerCount(5))
    with pytest.raises(EnvironmentFault, match="another list of peers"):
        pod.configure()
    assert read_record(pod)["may_vote"]


def test_the_record_of_another_node_is_refused_also_after_a_change(pod):
    publish(pod, PeerCount(5, is_stamped=True))
    with pytest.raises(EnvironmentFault, match="belongs to node 3"):
        attrs.evolve(pod, name="jc-peer-1").configure()
