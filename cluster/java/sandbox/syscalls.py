"""System calls that some Python builds lack, with fallbacks through the C library's `syscall`.

Python has these functions only if the system that built it had them. conda-forge's builds and older ones of
uv lack them, although the kernel that runs them has the calls.
"""

from __future__ import annotations

import ctypes
import errno
import os
import platform
import signal

# Calls since Linux 5.1 have the same number on all common architectures.
_PIDFD_SEND_SIGNAL = 424
_PIDFD_OPEN = 434
_MEMFD_CREATE = {"x86_64": 319, "aarch64": 279}
_MFD_CLOEXEC = 1


def memfd_create(name: str) -> int:
    """Create an anonymous file in memory, and return its close-on-exec descriptor."""
    if hasattr(os, "memfd_create"):
        return os.memfd_create(name)
    machine = platform.machine()
    if machine not in _MEMFD_CREATE:
        raise OSError(errno.ENOSYS, f"this Python lacks os.memfd_create on {machine}; use the distribution's")
    return _call(_MEMFD_CREATE[machine], os.fsencode(name), _MFD_CLOEXEC)


def pidfd_open(pid: int) -> int:
    """Return a close-on-exec descriptor that refers to a process."""
    if hasattr(os, "pidfd_open"):
        return os.pidfd_open(pid)
    return _call(_PIDFD_OPEN, pid, 0)


def pidfd_send_signal(pidfd: int, number: int) -> None:
    """Send a signal to the process that a descriptor refers to."""
    if hasattr(signal, "pidfd_send_signal"):
        signal.pidfd_send_signal(pidfd, number)
    else:
        _call(_PIDFD_SEND_SIGNAL, pidfd, number, 0, 0)


def _call(*arguments: int | bytes) -> int:
    """Make a system call; raise the same subclass of `OSError` as Python's own function."""
    syscall = ctypes.CDLL(None, use_errno=True).syscall
    syscall.restype = ctypes.c_long
    # `syscall` reads longs. ctypes would pass ints, which leaves the upper half of a register undefined.
    result: int = syscall(*(ctypes.c_long(each) if isinstance(each, int) else each for each in arguments))
    if result < 0:
        code = ctypes.get_errno()
        raise OSError(code, os.strerror(code))
    return result
