"""The Jobs that change the number of peers, with a model of Helm, the pods and the leader."""

from __future__ import annotations

import itertools
from contextlib import suppress

import pytest
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

from cluster.errors import ConfigError, Unavailable
from cluster.kubernetes import scaling
from cluster.kubernetes.api import Secret
from cluster.kubernetes.peer_count import PeerCount, decode_peer_count
from cluster.kubernetes.release import Release
from cluster.kubernetes.scaling import Scaling

KEY = ec.generate_private_key(ec.SECP256R1()).private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())
SIZES = (1, 3, 5, 7)


class Interrupted(Exception):
    pass


def describe_release(peers):
    return Release("jc", "nodes.", peers, 1, {})


def first(count):
    return set(range(1, count + 1))


class Model:
    """The API, nodes and clock of a release with unstamped voters. Each change checks the rule."""

    def __init__(self, peers, monkeypatch):
        self.secrets = {"jc-authority": {"authority.key": KEY, "peers": str(peers).encode()}}
        self.pods = first(peers)
        self.stopping = set()
        self.voters = first(peers)
        self.members = first(peers)
        self.is_stamped = False
        self.outage = ""
        self.can_schedule = True
        self.changes_left = None
        self.now = 0.0
        monkeypatch.setattr(scaling, "Nodes", lambda *_: self)
        monkeypatch.setattr(scaling, "monotonic", lambda: self.now)
        monkeypatch.setattr(scaling, "sleep", self.sleep)

    def create_job(self, peers):
        return Scaling(self, describe_release(peers), lambda _: None)

    def upgrade(self, peers):
        self.create_job(peers).begin()
        self.stopping |= self.pods - first(peers)
        self.pods = first(peers) if self.can_schedule else self.pods & first(peers)
        self._on_change()
        self.create_job(peers).finish()

    def assert_settled(self, peers):
        self.sleep(1)
        assert self.voters == self.pods == self.members == first(peers)
        assert decode_peer_count(self.secrets["jc-authority"]).target is None

    def _on_change(self):
        assert self.voters <= self.pods
        assert self.voters | self.stopping <= self.members
        if self.changes_left is not None:
            self.changes_left -= 1
            if self.changes_left == 0:
                self.changes_left = None
                raise Interrupted

    def sleep(self, seconds):
        """Meanwhile, the kubelet updates the mounted Secret, and deleted pods stop."""
        self.now += seconds
        if "jc-members" in self.secrets:
            members = first(decode_peer_count(self.secrets["jc-members"]).listed)
            assert self.is_stamped or members == self.members
            assert self.voters | self.stopping <= members
            self.members = members
        self.stopping = set()

    def read(self, name):
        return Secret({"name": name}, dict(self.secrets[name])) if name in self.secrets else None

    def write(self, secret):
        self.secrets[secret.metadata["name"]] = secret.data
        self._on_change()

    def step_voters(self, ids):
        self._require_leader()
        wanted = self.voters if ids is None else set(ids)
        if not self.is_stamped:
            self.is_stamped = True
        elif wanted == self.voters:
            return ""
        elif additions := wanted - self.voters:
            if not additions & self.pods:
                return "waiting for a new peer"
            self.voters.add(min(additions & self.pods))
        else:
            self.voters.remove(min(self.voters - wanted))
        self._on_change()
        return "a step"

    def list_voters(self):
        self._require_leader()
        return tuple(self.voters)

    def list_live_peers(self):
        self._require_leader()
        return list(self.pods | self.stopping)

    def find_outdated(self, peers):
        self._require_leader()
        return None if self.members == set(peers) else 1000

    def _require_leader(self):
        if self.outage:
            raise Unavailable(self.outage)


@pytest.fixture
def model(monkeypatch):
    return Model(3, monkeypatch)


@pytest.mark.parametrize(("before", "wanted"), list(itertools.permutations(SIZES, 2)))
def test_any_upgrade_completes_one_that_was_interrupted_at_any_point(before, wanted, monkeypatch):
    for changes in itertools.count(1):
        for then in SIZES:
            model = Model(before, monkeypatch)
            model.changes_left = changes
            with suppress(Interrupted):
                model.upgrade(wanted)
                model.assert_settled(wanted)
                assert changes > 6
                return
            model.upgrade(then)
            model.assert_settled(then)


def test_an_upgrade_that_keeps_the_number_neither_stamps_nor_needs_a_leader(model):
    authority = dict(model.secrets["jc-authority"])
    model.outage = "no peer responds"
    model.upgrade(3)
    assert not model.is_stamped
    assert model.secrets == {"jc-authority": authority, "jc-members": {"peers": b"3"}}


def test_a_change_without_a_leader_is_refused_with_the_reason_and_stores_nothing(model):
    model.outage = "the peers have no leader"
    with pytest.raises(ConfigError, match=r"(?s)has 3 peers.*have no leader.*peers.replicas=3 first"):
        model.upgrade(5)
    assert model.now == scaling.OUTAGE_S
    assert model.secrets["jc-authority"]["peers"] == b"3"
    assert model.pods == first(3)


def test_an_upgrade_can_repair_the_pods_of_an_unfinished_change(model):
    model.can_schedule = False
    with pytest.raises(Unavailable, match="waiting for a new peer: gave up"):
        model.upgrade(5)
    model.can_schedule = True
    model.upgrade(5)
    model.assert_settled(5)


@pytest.mark.parametrize("is_restarted", [False, True])
def test_the_job_of_an_interrupted_upgrade_makes_no_step_after_the_next_has_begun(model, is_restarted):
    model.create_job(5).begin()
    model.pods = first(5)
    running = model.create_job(5)
    model.create_job(3).begin()
    with pytest.raises(ConfigError, match="another upgrade"):
        (model.create_job(5) if is_restarted else running).finish()
    assert model.voters == first(3)


@pytest.mark.parametrize("count", [PeerCount(3), PeerCount(5, is_stamped=True, target=1)])
def test_a_count_is_decoded_as_it_was_encoded(count):
    assert decode_peer_count(count.encode()) == count


@pytest.mark.parametrize("entries", [{}, {"peers": b"0"}, {"peers": b"\xff"}, {"peers": b"3", "target": b""}])
def test_a_damaged_count_is_refused(entries):
    with pytest.raises(ConfigError, match="no number of peers"):
        decode_peer_count(entries)
