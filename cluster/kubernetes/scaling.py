"""Changes the number of peers, in one Job before Helm changes the pods and in another afterwards.

Both Jobs keep one rule, so that an upgrade to any number can follow an interrupted one: every voter has a
pod, and is in the `members` of all nodes. The authority's Secret stores the progress. The pods mount a copy
of the number, and reload `members` when it changes (`pod.py`).
"""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from time import monotonic, sleep  # noqa: TID251 (a Job waits on real time)

import attrs
from cryptography.hazmat.primitives.asymmetric.ec import EllipticCurvePrivateKey
from cryptography.hazmat.primitives.serialization import load_pem_private_key

from cluster.errors import ConfigError, Unavailable
from cluster.kubernetes.api import KubernetesApi, Secret
from cluster.kubernetes.nodes import Nodes
from cluster.kubernetes.peer_count import PEERS, TARGET, PeerCount, decode_peer_count
from cluster.kubernetes.release import Release, list_peer_ids
from cluster.kubernetes.secrets import describe_secret
from cluster.net.tls.ca import AUTHORITY_KEY

POLL_S = 1.0

WAIT_S = 900.0
"""Timeout of each wait, such as for new pods. Helm's own timeout usually ends first."""

OUTAGE_S = 30.0
"""Before the pods change, a missing leader or a refusal fails the upgrade after this time."""


class Scaling:
    """The change to the number of peers in `release`. The Secrets of the release must exist."""

    def __init__(self, api: KubernetesApi, release: Release, report: Callable[[str], None]) -> None:
        """`report` gets a line for each step."""
        self._api = api
        self._release = release
        self._report = report
        self._target = release.peers
        authority = self._read_authority()
        self._count = decode_peer_count(authority.data)
        key = load_pem_private_key(authority.data[AUTHORITY_KEY], None)
        if not isinstance(key, EllipticCurvePrivateKey):
            raise ConfigError(f"the Secret {release.name}-authority has a key of another type: restore it")
        self._nodes = Nodes(release, key, max(self._count.listed, self._target))

    def begin(self) -> None:
        """List the new peers on all nodes, or take the votes of those whose pods will be deleted.

        If the number stays, no node is asked: an upgrade must be able to repair a cluster that is down.

        Raises:
            ConfigError: the cluster can't make the change now, or another upgrade has replaced this one.
            Unavailable: a wait timed out.
        """
        listed = self._count.listed
        if listed == self._target:
            is_unfinished = self._count.target is not None
            self._store(attrs.evolve(self._count, target=self._target if is_unfinished else None))
            return
        # Without a stamp, a peer would take its voters from the changed `members`.
        self._wait(partial(self._nodes.step_voters, None), OUTAGE_S)
        self._store(PeerCount(max(listed, self._target), is_stamped=True, target=self._target))
        if self._target > listed:
            self._wait(self._describe_pending_reload, OUTAGE_S)
        else:
            self._wait(self._remove_surplus_voter, OUTAGE_S)

    def finish(self) -> None:
        """Give the new peers their votes, and remove the deleted ones from `members`.

        Raises:
            ConfigError: another upgrade has replaced this one.
            Unavailable: a wait timed out.
        """
        if self._count.target is None:
            self._report(f"the number of peers stays {self._count.listed}")
            return
        if self._count.target != self._target:
            raise _superseded_error()
        ids = list_peer_ids(self._target)
        self._wait(self._describe_pending_reload)  # an interrupted `begin` may not have waited for it
        self._wait(partial(self._nodes.step_voters, ids))
        self._report(f"voters: {', '.join(map(str, ids))}")
        self._wait(self._describe_surplus_peers)
        is_shrinking = self._count.listed > self._target
        self._store(PeerCount(self._target, is_stamped=True))
        if is_shrinking:
            self._wait(self._describe_pending_reload)

    def _remove_surplus_voter(self) -> str:
        """Make one step. Without a surplus voter, wanted peers may have no pod yet, so none is added."""
        ids = list_peer_ids(self._target)
        has_surplus = not set(self._nodes.list_voters()) <= set(ids)
        return self._nodes.step_voters(ids if has_surplus else None)

    def _describe_pending_reload(self) -> str:
        node = self._nodes.find_outdated(list_peer_ids(self._count.listed))
        return "" if node is None else f"waiting until node {node} has reloaded `members`"

    def _describe_surplus_peers(self) -> str:
        surplus = set(self._nodes.list_live_peers()) - set(list_peer_ids(self._target))
        return f"waiting until peer {min(surplus)} has stopped" if surplus else ""

    def _wait(self, attempt: Callable[[], str], outage_s: float | None = None) -> None:
        """Repeat `attempt` until it returns no text. With `outage_s`, it may fail only for that long."""
        started = last_response = monotonic()
        reported = ""
        while True:
            self._read_unchanged_authority()
            try:
                pending = attempt()
                last_response = monotonic()
            except Unavailable as error:
                pending = str(error)
                if outage_s is not None and monotonic() - last_response >= outage_s:
                    raise self._explain_outage(pending) from error
            if not pending:
                return
            if monotonic() - started >= WAIT_S:
                raise Unavailable(f"{pending}: gave up after {WAIT_S:.0f} s; the next upgrade continues")
            if pending != reported:
                self._report(pending)
                reported = pending
            sleep(POLL_S)

    def _explain_outage(self, reason: str) -> ConfigError:
        listed = self._count.listed
        return ConfigError(
            f"peers.replicas: the cluster has {listed} peers, and can't change to {self._target} now",
            reason,
            f"install or upgrade with peers.replicas={listed} first, and wait until all pods are ready",
        )

    def _store(self, count: PeerCount) -> None:
        """Write the count, and then the pods' copy, which each `begin` repairs."""
        authority = self._read_unchanged_authority()
        entries = count.encode()
        if count != self._count:
            kept = {key: value for key, value in authority.data.items() if key != TARGET}
            self._api.write(Secret(authority.metadata, kept | entries))
            self._count = count
        members = self._api.read(f"{self._release.name}-members") or describe_secret(self._release, "members")
        copy = {PEERS: entries[PEERS]}
        if members.data != copy:
            self._api.write(Secret(members.metadata, copy))
            self._report(f"peers in `members`: {count.listed}")

    def _read_unchanged_authority(self) -> Secret:
        """Helm leaves the Job of an interrupted upgrade running. It must not undo the steps of the next."""
        authority = self._read_authority()
        if decode_peer_count(authority.data) != self._count:
            raise _superseded_error()
        return authority

    def _read_authority(self) -> Secret:
        name = f"{self._release.name}-authority"
        if authority := self._api.read(name):
            return authority
        raise ConfigError(f"the Secret {name} is missing: restore it")


def _superseded_error() -> ConfigError:
    return ConfigError("another upgrade has set another number of peers, and completes the change")
