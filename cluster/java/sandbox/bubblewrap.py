"""The abilities of the installed bubblewrap on this host, found out once, at a node's start."""

from __future__ import annotations

import os
import re
import subprocess
from collections.abc import Sequence

import attrs

from cluster.errors import EnvironmentFault, HostExhausted
from cluster.java.host.errors import is_transient

_ANSWER_S = 20.0
_OLDEST = (0, 4)
_NOTHING = "/"
"""Command of the trial sandbox: it can't be executed, and is tried only after everything else worked."""


@attrs.frozen
class Bubblewrap:
    """The installed bubblewrap.

    Attributes:
        may_name_host: whether it may give a sandbox a host name of its own. The engines of containers refuse
            that call to all that lack CAP_SYS_ADMIN on the host, also in namespaces of their own.
    """

    path: str
    version: tuple[int, ...] = (1,)
    may_name_host: bool = True

    @property
    def clears_environment(self) -> bool:
        """Whether it knows `--clearenv`."""
        return self.version >= (0, 5)

    @property
    def sets_sizes(self) -> bool:
        """Whether it knows `--size`, the limit of a file system in memory."""
        return self.version >= (0, 7)


def examine(path: str, as_user: Sequence[str] = ()) -> Bubblewrap:
    """Ask bubblewrap for its version, and try it in a sandbox without any files.

    Blocks for some milliseconds. Other errors than those that `Bubblewrap` describes are not reported here,
    because the self-test meets them too, and adds what to do.

    Args:
        as_user: command prefix that changes to the user that runs programs.

    Raises:
        EnvironmentFault: it is too old; a HostExhausted if the host lacks something at the moment.
    """
    version = _version(path)
    if version < _OLDEST:
        told = ".".join(map(str, version))
        raise EnvironmentFault(f"{path} has version {told}: install bubblewrap 0.4 or newer")
    trial = (*as_user, path, "--unshare-all", "--hostname", "localhost", "--", _NOTHING)
    said = _said(trial)
    if is_transient(said):
        raise HostExhausted(f"bubblewrap can't be started: {said}")
    return Bubblewrap(path, version, may_name_host="set hostname" not in said)


def try_sandbox(path: str, as_user: Sequence[str] = ()) -> str:
    """Run a command in new namespaces; return bubblewrap's error, or nothing if it works."""
    said = _said((*as_user, path, "--unshare-all", "--ro-bind", "/", "/", "--", "/bin/sh", "-c", "echo ok"))
    return "" if said.endswith("ok") else " ".join(said.split()) or f"{path} fails without a message"


def hosts_file() -> bytes:
    """Return an `/etc/hosts` for sandboxes that keep the host name of this node.

    Without it, `InetAddress.getLocalHost` fails for programs, because no other source knows the name.
    """
    return b"127.0.0.1 localhost " + os.fsencode(os.uname().nodename) + b"\n"


def _version(path: str) -> tuple[int, ...]:
    """Return the version of bubblewrap, or, if it does not report any, that of `Bubblewrap` by default."""
    told = re.match(r"bubblewrap (\d+(?:\.\d+)*)", _said((path, "--version")))
    return tuple(map(int, told[1].split("."))) if told else Bubblewrap(path).version


def _said(argv: Sequence[str]) -> str:
    """Return what a command writes, whether it fails or not."""
    try:
        done = subprocess.run(
            argv, env={}, stdin=subprocess.DEVNULL, capture_output=True, timeout=_ANSWER_S, check=False
        )
    except (OSError, subprocess.TimeoutExpired) as error:
        return str(error)
    return (done.stdout + done.stderr).decode("utf-8", "replace").strip()
