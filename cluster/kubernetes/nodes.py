"""Asks the running nodes of a release for their state, and its leader for changes of the voters."""

from __future__ import annotations

from collections.abc import Sequence

from cryptography.hazmat.primitives.asymmetric.ec import EllipticCurvePrivateKey

from cluster.client.cli_requests import look
from cluster.client.encoding import ClusterView, NodeView
from cluster.client.voters import fetch_voters, request_step
from cluster.errors import ConfigError, Unavailable
from cluster.ids import Role, Status
from cluster.kubernetes.release import HTTP_PORT, Release


class Nodes:
    """Each method makes one attempt, and raises `Unavailable` if there is no leader or it refuses."""

    def __init__(self, release: Release, key: EllipticCurvePrivateKey, peers: int) -> None:
        """The leader is one of the first `peers`; `key` is the authority's."""
        self._peer_hosts = [release.name_host(Role.PEER, ordinal) for ordinal in range(peers)]
        self._key = key

    def step_voters(self, ids: Sequence[int] | None) -> str:
        """Make one step towards these voters, or with None towards a stamp; return it, or "" when done."""
        url, _ = self._find_leader()
        try:
            return request_step(url, self._key, ids).step
        except ConfigError as refusal:  # its reason may pass, as pods are being replaced
            raise Unavailable(str(refusal)) from refusal

    def list_voters(self) -> tuple[int, ...]:
        url, _ = self._find_leader()
        return fetch_voters(url).ids

    def list_live_peers(self) -> list[int]:
        """Return the peers that the leader hears."""
        return [node.id for node in self._list_live() if node.role == Role.PEER]

    def find_outdated(self, peers: Sequence[int]) -> int | None:
        """Return a live node that has not confirmed that exactly these peers are in its `members`."""
        for node in self._list_live():
            try:
                voters = look(_build_url(node.host)).voters
            except Unavailable:
                return node.id
            if voters is None or set(voters.peers) != set(peers):
                return node.id
        return None

    def _list_live(self) -> list[NodeView]:
        _, view = self._find_leader()
        return [node for node in view.nodes if node.status == Status.ALIVE]

    def _find_leader(self) -> tuple[str, ClusterView]:
        problem = "no peer responds"
        for url in map(_build_url, self._peer_hosts):
            try:
                view = look(url)
            except Unavailable:
                continue
            if view.leader == view.told_by:
                return url, view
            problem = "no peer leads"
        raise Unavailable(problem)


def _build_url(host: str) -> str:
    return f"http://[{host}]:{HTTP_PORT}" if ":" in host else f"http://{host}:{HTTP_PORT}"
