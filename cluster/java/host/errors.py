"""Transient host errors: a temporary lack of memory, processes, descriptors or disk space.

A node that meets such an error keeps its role in the protocol, offers no slots, reports what is missing, and
tries again. Any other error at the start of its Java side ends the node, because only a person can repair it.
"""

from __future__ import annotations

import errno

from cluster.errors import EnvironmentFault, HostExhausted

_TRANSIENT = frozenset(
    {
        errno.EAGAIN,
        errno.ENOMEM,
        errno.EMFILE,
        errno.ENFILE,
        errno.ENOSPC,
        errno.EDQUOT,
        errno.EIO,
        errno.EROFS,
        errno.ETXTBSY,
    }
)
_PHRASES = (
    "resource temporarily unavailable",
    "can't start new thread",
    "cannot allocate memory",
    "insufficient memory",
    "not enough space",
    "could not reserve",
    "could not allocate",
    "commit_memory",
    "unable to create native thread",
    "cannot create worker gc thread",
    "out of system resources",
    "too many open files",
    "no space left on device",
    "disk quota exceeded",
    "did not answer for",
)
"""Phrases by which the C library, bubblewrap, the JDK's tools and this node report a transient error."""

START_FAULTS = (OSError, RuntimeError, MemoryError, EnvironmentFault)
"""Errors with which a start fails if the host lacks something; "can't start new thread" is a RuntimeError."""


def fault_of(text: str, cause: OSError | None = None) -> EnvironmentFault:
    """Make a fault with this text: `HostExhausted` if the cause, or without one the text, is transient."""
    transient = is_transient(text) if cause is None else cause.errno in _TRANSIENT
    return HostExhausted(text) if transient else EnvironmentFault(text)


def start_fault(error: Exception) -> EnvironmentFault:
    """Convert an error from the start of the Java side into the fault to raise."""
    if isinstance(error, EnvironmentFault):
        return error
    if isinstance(error, MemoryError):
        return HostExhausted("this node can't start JVMs: its process has no memory left")
    return fault_of(f"this node can't start JVMs: {error}", error if isinstance(error, OSError) else None)


def is_transient(complaint: str) -> bool:
    """Return whether a program's error output reports a transient host error."""
    said = complaint.lower()
    return any(word in said for word in _PHRASES)
