"""Limits on the use of file descriptors: client connections get what everything else leaves free.

A process without a free descriptor can't write its record, start a JVM or accept a connection. So the number
of client connections is bounded such that they never take the descriptors that the process needs itself.
"""

from __future__ import annotations

import os
import resource

import msgspec

from twisted.logger import Logger

from cluster.config import GatewaySettings, NodeConfig
from cluster.config.dialogues import DialogueSettings
from cluster.errors import EnvironmentFault
from cluster.ids import Role
from cluster.limits import JOINED_MAX
from cluster.net.tls.connections import CHANNELS_PER_PEER, HALF_OPEN_MAX

OWN = 96
"""Descriptors for logs, the record and its directory, reactor, sockets, callbacks, a starting process."""
PER_RUN = 16
"""Descriptors for each slot: pipes and pidfd of a waiting JVM, of a running one and of its replacement."""
PER_WAITING = 7
"""Descriptors for each program that waits for input without a slot."""
LEAST = 32
"""Client connections below which a node is of no use."""
JOINED_PART = 8
"""One in this many descriptors is reserved for channels of workers that are in no member list."""
UNLIMITED = 65_536
"""Number of descriptors assumed if the process has no limit."""

_log = Logger(namespace="cluster.net.fd_limits")


def within_descriptors(config: NodeConfig) -> GatewaySettings:
    """Return the gateway settings, with no more connections than this process has descriptors for.

    Raises:
        EnvironmentFault: too few descriptors are left.
    """
    files_max = _files_max()
    wanted = config.gateway.connections_max
    slots = 0 if config.me.role is Role.GATEWAY else _slots(config, files_max)
    members = len(config.members)
    joined = joined_of(config)
    waiting = PER_WAITING * _waiting(config, files_max) if slots else 0
    allowed = connections_within(files_max - waiting, wanted, members=members, joined=joined, slots=slots)
    if allowed < wanted:
        _log.warn(
            "at most {allowed} clients can connect, as this process may have {files} files open: "
            "raise `ulimit -n`, or LimitNOFILE of the service",
            allowed=allowed,
            files=files_max,
        )
    return msgspec.structs.replace(config.gateway, connections_max=allowed)


def slots_of(config: NodeConfig) -> int:
    """Return how many programs run at once: as configured, or one per CPU core if descriptors suffice."""
    files_max = _files_max()
    slots = _slots(config, files_max)
    if not config.work.slots and slots < _processors():
        _log.warn(
            "{slots} slots for {processors} processors, as this process may have {files} files open: "
            "raise `ulimit -n`, or LimitNOFILE of the service",
            slots=slots,
            processors=_processors(),
            files=files_max,
        )
    return slots


def dialogues_of(config: NodeConfig) -> DialogueSettings:
    """Return the settings of interactive programs, with no more waiting ones than descriptors allow."""
    return msgspec.structs.replace(config.work.dialogues, waiting_max=max(1, _waiting(config, _files_max())))


def joined_of(config: NodeConfig) -> int:
    """Return how many channels workers that are not members may have open with this node."""
    return joined_within(_files_max()) if config.me.role is Role.PEER and config.me.tcp else 0


def joined_within(files_max: int) -> int:
    """Return `joined_of` for a node that listens and whose process may have `files_max` descriptors."""
    return min(JOINED_MAX * CHANNELS_PER_PEER, files_max // JOINED_PART)


def slots_within(files_max: int, processors: int, *, members: int, joined: int) -> int:
    """Return one slot per CPU core, but no more than leave descriptors for `LEAST` clients; at least one."""
    left = files_max - LEAST - _needed(members, joined, 0)
    return max(1, min(processors, left // PER_RUN))


def connections_within(files_max: int, wanted: int, *, members: int, joined: int, slots: int) -> int:
    """Return how many client connections there may be at once.

    Args:
        files_max: descriptors that the process may have (RLIMIT_NOFILE).
        wanted: `gateway.connections_max`.
        members: nodes that may open work channels to this one.
        joined: channels of workers that are not members.
        slots: programs that run here at once.

    Raises:
        EnvironmentFault: too few descriptors are left.
    """
    needed = _needed(members, joined, slots)
    if files_max - needed < LEAST:
        raise EnvironmentFault(
            f"this process may have {files_max} files open and needs {needed + LEAST}, of these "
            f"{PER_RUN * (slots + 1)} for `work.slots: {slots}`, {CHANNELS_PER_PEER * members} for members "
            f"and {joined} for workers that join: raise `ulimit -n`, or LimitNOFILE of the service"
            + (", or lower `work.slots`" if slots else "")
        )
    return min(wanted, files_max - needed)


def _needed(members: int, joined: int, slots: int) -> int:
    return OWN + HALF_OPEN_MAX + CHANNELS_PER_PEER * members + joined + PER_RUN * (slots + 1)


def _slots(config: NodeConfig, files_max: int) -> int:
    if config.work.slots:
        return config.work.slots
    return slots_within(files_max, _processors(), members=len(config.members), joined=joined_of(config))


def _waiting(config: NodeConfig, files_max: int) -> int:
    """Return how many programs may wait for input: they take at most half of the spare descriptors."""
    spare = files_max - LEAST - _needed(len(config.members), joined_of(config), _slots(config, files_max))
    return max(0, min(config.work.dialogues.waiting_max, spare // 2 // PER_WAITING))


def _processors() -> int:
    return os.cpu_count() or 1


def _files_max() -> int:
    soft = resource.getrlimit(resource.RLIMIT_NOFILE)[0]
    return UNLIMITED if soft == resource.RLIM_INFINITY else soft
