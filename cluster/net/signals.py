"""The signals by which `javacluster` commands control a node's process."""

from __future__ import annotations

import signal

SKIP_DRAIN = signal.SIGURG
"""Makes the next SIGTERM stop a node without waiting for its jobs."""
