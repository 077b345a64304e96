"""Writes the files of one node in its pod, and keeps its `members` up to date."""

from __future__ import annotations

import os
import signal
import time
from collections.abc import Callable
from pathlib import Path

import attrs
import msgspec
import yaml

from cluster.config import load
from cluster.errors import ClusterError
from cluster.ids import Role, voters_hash
from cluster.kubernetes.peer_count import PEERS_MAX, PeerCount, read_peer_count
from cluster.kubernetes.release import CLUSTER_KEY, Release
from cluster.kubernetes.secrets import CALLBACK_KEY, name_entry
from cluster.local.provision import make_record
from cluster.net.disk.atomic_write import SECRET_MODE, read_file, replace_file
from cluster.net.disk.state_file import RecordStore
from cluster.net.tls.ca import AUTHORITY, NODE, NODE_KEY

POLL_S = 2.0

_ADVICE = "run `helm upgrade`, which issues it"


@attrs.frozen
class Pod:
    """One node's pod.

    Attributes:
        directory: has `node.yml` and the node's own keys.
        members: the mounted Secret with the number of peers.
    """

    release: Release
    name: str
    address: str
    directory: Path
    members: Path

    @property
    def settings_file(self) -> Path:
        return self.directory / "node.yml"

    def prepare(self, secret: Path) -> str:
        """Write the node's own keys, its `node.yml` and its record; return a log line.

        Only the init container mounts `secret`, which has the keys of all nodes of this role.

        Raises:
            ConfigError: the pod has no identity, or the settings are invalid.
            EnvironmentFault: a file is missing in a Secret, or the record belongs to another node.
        """
        role, node = self._resize(read_peer_count(self.members)).identify(self.name)
        entries = {file: file for file in (AUTHORITY, CLUSTER_KEY)}
        entries |= {file: name_entry(node, file) for file in (NODE, NODE_KEY)}
        if role is Role.GATEWAY:
            entries[CALLBACK_KEY] = CALLBACK_KEY
        for file, entry in entries.items():
            content = read_file(secret / entry, "Secret's entry", _ADVICE)
            replace_file(self.directory / file, content, SECRET_MODE)
        self.configure()
        return f"{self.name} is {role} {node} at {self.address}"

    def configure(self) -> PeerCount:
        """Write `node.yml` and a record with which the node can start; return the count that they have.

        Raises:
            ConfigError, EnvironmentFault: as `prepare` does.
        """
        count = read_peer_count(self.members)
        self._write_settings(count)
        if recorded := self._find_outdated_count(count):
            count = recorded
            self._write_settings(count)
        make_record(load(self.settings_file))
        return count

    def update_members(self, written: PeerCount) -> PeerCount:
        """Rewrite `node.yml` if the count differs from `written`; return the count that it has now.

        Raises:
            ConfigError, EnvironmentFault: as `prepare` does; `node.yml` is unchanged then.
        """
        count = read_peer_count(self.members)
        if count == written:
            return written
        recorded = self._find_outdated_count(count)
        if recorded and recorded.listed > count.listed:
            return written  # the node would refuse members that lack one of its voters
        self._write_settings(count)
        return count

    def _find_outdated_count(self, count: PeerCount) -> PeerCount | None:
        """Return the former count of a peer that was down when a majority stored the voters; else None.

        The peer starts with those peers, so it keeps its vote, and gets the list from any other peer (R2).
        """
        config = load(self.settings_file)
        store = RecordStore(Path(config.state_directory))

        def fits_record(candidate: PeerCount) -> bool:
            voters = voters_hash(config.cluster, self._resize(candidate).list_ids(Role.PEER))
            return not store.has_other_voters(config.cluster, config.node, voters)

        if not count.is_stamped or fits_record(count):
            return None
        # The record has only a hash of its voters.
        candidates = map(PeerCount, range(1, PEERS_MAX + 1))
        return next(filter(fits_record, candidates), None)

    def _resize(self, count: PeerCount) -> Release:
        return msgspec.structs.replace(self.release, peers=count.listed)

    def _write_settings(self, count: PeerCount) -> None:
        release = self._resize(count)
        role, node = release.identify(self.name)
        text = yaml.safe_dump(release.configure(role, node, self.address), sort_keys=False)
        replace_file(self.settings_file, text.encode(), SECRET_MODE)


def watch_members(pod: Pod, written: PeerCount, report: Callable[[str], None]) -> None:
    """Send SIGHUP to the node in this process after each change of the peers. Never returns."""
    reported = ""
    while True:
        time.sleep(POLL_S)
        if not callable(signal.getsignal(signal.SIGHUP)):
            continue  # the node is still starting, and would miss the signal
        try:
            count = pod.update_members(written)
        except (ClusterError, OSError) as error:
            if str(error) != reported:
                reported = str(error)
                report(f"node.yml keeps its peers: {error}")
            continue
        reported = ""
        if count != written:
            written = count
            os.kill(os.getpid(), signal.SIGHUP)
