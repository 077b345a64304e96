"""Restricts this process with Landlock, which needs neither privileges nor namespaces (`man 7 landlock`)."""

from __future__ import annotations

import ctypes
import os
import struct
from collections.abc import Iterable
from pathlib import Path

_CREATE_RULESET, _ADD_RULE, _RESTRICT_SELF = 444, 445, 446
_ASK_VERSION = _PATH_BENEATH = 1
_PR_SET_NO_NEW_PRIVS = 38

_READ_FILE, _READ_FOLDER = 1 << 2, 1 << 3
_CHANGE = sum(1 << bit for bit in (1, 4, 5, 7, 8, 13, 14))
"""The rights to write, remove, create, move and truncate files and folders. None makes links or executes."""
_RIGHT_COUNTS = (13, 14, 15, 15, 16)
"""How many rights to files each version knows. Version 4 added TCP, and 6 signals and abstract sockets."""

_libc = ctypes.CDLL(None, use_errno=True)


def restrict(folder: Path, readable: Iterable[Path]) -> bool:
    """Deny all but changing a folder and reading some paths, for good; return whether the kernel can."""
    if not (version := _find_version()):
        return False
    known = (1 << _RIGHT_COUNTS[min(version, len(_RIGHT_COUNTS)) - 1]) - 1
    handled = struct.pack("=QQQ", known, 0b11 * (version >= 4), 0b11 * (version >= 6))
    ruleset = _call(_CREATE_RULESET, handled, len(handled), 0)
    for path in filter(os.path.exists, (folder, *readable)):
        rights = _READ_FILE | _READ_FOLDER * path.is_dir() | _CHANGE * (path == folder)
        descriptor = os.open(path, os.O_PATH)
        _call(_ADD_RULE, ruleset, _PATH_BENEATH, struct.pack("=Qi", rights & known, descriptor), 0)
        os.close(descriptor)
    _libc.prctl(*map(ctypes.c_long, (_PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0)))
    _call(_RESTRICT_SELF, ruleset, 0)
    os.close(ruleset)
    return True


def _find_version() -> int:
    """Return 0 without Landlock. A child asks, as systemd's filter kills for a call that it doesn't know."""
    if not (child := os.fork()):
        try:
            os._exit(_call(_CREATE_RULESET, 0, 0, _ASK_VERSION))
        finally:
            os._exit(0)
    return max(0, os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]))


def _call(*arguments: int | bytes) -> int:
    result: int = _libc.syscall(
        *(ctypes.c_long(each) if isinstance(each, int) else each for each in arguments)
    )
    if result < 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
    return result
