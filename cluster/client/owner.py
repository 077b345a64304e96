"""Finds the owner's token of a gateway that this user runs on this host.

A gateway keeps the file of that token open, and the token is read through `/proc` from the very process that
listens at the URL. So it goes only to a server that has it already, from whichever directory the client runs.
"""

from __future__ import annotations

import contextlib
import ipaddress
import os
import re
import sys
from functools import lru_cache
from pathlib import Path
from typing import NamedTuple, TypeVar
from urllib.parse import urlsplit

import msgspec

from cluster.client.address import LOCAL
from cluster.client.calls import Call
from cluster.client.encoding import build_authorization

T = TypeVar("T")

_OWNER_FILE = "owner.token"
"""As in `cluster.config.tokens`, which is slow to import."""

_NODE_COMMAND = re.compile(rb"\0node\0|\.nodes\0")
"""Matches the command lines of nodes and their starters. Skipping other processes saves most of the time."""

_PROC = Path("/proc")
_LISTENING = "0A"
_ANY_ADDRESS = "00000000"


class _Listener(NamedTuple):
    """A node's listening socket. While the node keeps it open, nobody else can listen at its address."""

    descriptor: Path
    name: str
    token: str

    def is_open(self) -> bool:
        try:
            return self.descriptor.readlink().name == self.name
        except OSError:
            return False


_known: dict[tuple[ipaddress.IPv4Address, int], _Listener] = {}
"""Saves each request the table of sockets, which takes the kernel milliseconds to print."""


def authorize(url: str, call: Call[T]) -> tuple[str, Call[T]]:
    """Return the URL and the request to send: with the owner's token, if it has no credential of its own."""
    # The name also leads to `::1`, where another user may listen on the same port.
    direct = url.replace("http://localhost:", f"http://{LOCAL}:", 1)
    if "Authorization" in call.headers or not (token := find_owner_token(direct)):
        return url, call
    return direct, msgspec.structs.replace(call, headers={**call.headers, **build_authorization(token)})


def find_owner_token(url: str) -> str:
    """Return the owner's token of the gateway that listens at a loopback address now; empty if none does."""
    parts = urlsplit(url)
    try:
        address = ipaddress.IPv4Address(parts.hostname)
        if sys.platform != "linux" or not address.is_loopback or parts.port is None:
            return ""
        listener = _known.get((address, parts.port))
        if not (listener and listener.is_open()):
            inode = _find_own_listener(address, parts.port)
            if not (listener := _find_node(inode) if inode else None):
                return ""
            _known[address, parts.port] = listener
        return listener.token
    except (OSError, ValueError):
        return ""


def _find_own_listener(address: ipaddress.IPv4Address, port: int) -> str:
    """Return the inode of this user's socket that accepts connections there; see proc_net_tcp(5)."""
    hosts = (f"{int.from_bytes(address.packed, sys.byteorder):08X}", _ANY_ADDRESS)
    wanted = {f"{host}:{port:04X}" for host in hosts}
    with (_PROC / "net/tcp").open(encoding="ascii") as table:
        next(table, "")
        for line in table:
            _slot, local, _remote, state, _queue, _timer, _retries, user, _timeout, inode, *_ = line.split()
            if state == _LISTENING and local in wanted:
                return inode if int(user) == os.geteuid() else ""
    return ""


@lru_cache(maxsize=64)
def _find_node(inode: str) -> _Listener | None:
    """Return a node's socket with its token. The node opens that file before it listens."""
    name = f"socket:[{inode}]"
    for process in filter(str.isdigit, os.listdir(_PROC)):
        folder = f"{_PROC}/{process}"
        with contextlib.suppress(OSError), open(f"{folder}/cmdline", "rb", 0) as command:  # it may end
            if not _NODE_COMMAND.search(command.read()) or os.stat(folder).st_uid != os.geteuid():
                continue
            opened = _list_open_files(f"{folder}/fd")
            if name in opened and _OWNER_FILE in opened:
                token = Path(opened[_OWNER_FILE]).read_text(encoding="ascii").strip()
                return _Listener(Path(opened[name]), name, token)
    return None


def _list_open_files(folder: str) -> dict[str, str]:
    """Return a process's descriptors by their files' names. With `Path`, this takes four times as long."""
    opened = {}
    for descriptor in (f"{folder}/{number}" for number in os.listdir(folder)):
        with contextlib.suppress(OSError):  # it was closed
            opened[os.path.basename(os.readlink(descriptor)).removesuffix(" (deleted)")] = descriptor
    return opened
