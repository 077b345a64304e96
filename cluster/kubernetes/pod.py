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
from cluster.ids import Role
from cluster.kubernetes.peer_count import PeerCount, read_peer_count
from cluster.kubernetes.release import CLUSTER_KEY, Release
from cluster.kubernetes.secrets import CALLBACK_KEY, name_entry
from cluster.local.provision import make_record, rejoin_if_outdated
from cluster.net.disk.atomic_write import SECRET_MODE, read_file, replace_file
from cluster.net.tls.ca import AUTHORITY, NODE, NODE_KEY

POLL_S = 2.0

_ADVICE = "run `helm upgrade`, which issues it"


@attrs.frozen
class Pod:
    """One node's pod.

    Attributes:
        directory: has `node.yml` and the node's own keys.
        members: the mounted Secret with the number of peers. The chart 0.6.0 has that number in `release`.
    """

    release: Release
    name: str
    address: str
    directory: Path
    members: Path | None = None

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
        role, node = self._resize(self._read_count()).identify(self.name)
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
        count = self._read_count()
        self._write_settings(count)
        config = load(self.settings_file)
        if count.is_stamped:
            rejoin_if_outdated(config)  # the peer may have been down when a majority stored the voters
        make_record(config)
        return count

    def update_members(self, written: PeerCount) -> PeerCount:
        """Rewrite `node.yml` if the count differs from `written`; return the present count.

        Raises:
            ConfigError, EnvironmentFault: as `prepare` does; `node.yml` is unchanged then.
        """
        count = self._read_count()
        if count != written:
            self._write_settings(count)
        return count

    def _read_count(self) -> PeerCount:
        return PeerCount(self.release.peers) if self.members is None else read_peer_count(self.members)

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
