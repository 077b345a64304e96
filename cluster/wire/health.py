"""The causes of a node's faults and the conditions of a cluster, which nodes and clients share (G8)."""

from __future__ import annotations

import enum


class Cause(enum.StrEnum):
    """Why a node lacks slots or its vote. The faults of a node are listed in this order."""

    HOST = "host"
    """The host can't start a compiler or JVM. It has no tag in `trouble`."""
    JDK = "jdk"
    DISK = "disk"
    SLOW_DISK = "slow_disk"
    STORE = "store"
    NO_CHANNEL = "no_channel"
    NO_HEARTBEATS = "no_heartbeats"
    SLOW_LINK = "slow_link"
    UNREACHED = "unreached"
    """A gateway does not reach this live peer (L9)."""
    NO_VOTE = "no_vote"
    DUPLICATE_ID = "duplicate_id"
    DUPLICATE_ADDRESS = "duplicate_address"
    """This gateway and another one both hold the virtual address."""
    QUOTA = "quota"
    """This gateway refuses new exercises of a tenant. It serves all else."""
    EJECTED = "ejected"
    DRAINED = "drained"
    PREPARING = "preparing"
    STOPPED = "stopped"
    FAILED = "failed"


class Condition(enum.StrEnum):
    """Whether the cluster serves, and with all that it should have."""

    HEALTHY = "healthy"
    DEGRADED = "degraded"
    UNAVAILABLE = "unavailable"
