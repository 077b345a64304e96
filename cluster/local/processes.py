"""Processes of this machine, identified so that a reused pid is never mistaken for one that we started.

The kernel reuses pids, but a pid together with the start time of its process is unique within one boot.
That time comes from `/proc`: psutil adds the time of the boot to it, which moves when the clock is set.
psutil is imported late, as most commands need only these identities.
"""

from __future__ import annotations

import contextlib
import fcntl
import os
import resource
import signal
import socket
import subprocess
import time
from collections.abc import Callable, Iterable, Iterator, Mapping
from pathlib import Path
from typing import Any

import msgspec

from cluster.errors import EnvironmentFault, StorageError

PROC = Path("/proc")

POLL_S = 0.05
"""The pause between two checks of a condition that is waited for."""

KILLED_S = 5.0
"""How long a killed process may take to end."""

_START_TIME = 19
"""Index of the start time in `/proc/PID/stat`, counted after the name in parentheses (field 22, proc(5))."""

_SESSION = 3
_THREADS = 17
_GONE = frozenset("ZXx")
"""States of a process whose main thread has ended."""


class Process(msgspec.Struct, frozen=True):
    """One process, never confused with a later one that has the same pid.

    Attributes:
        pid: the process id while the process lives.
        start: clock ticks from the machine's boot to the start of the process.
        boot: the kernel's id of that boot.
    """

    pid: int
    start: int
    boot: str

    @classmethod
    def of(cls, pid: int) -> Process | None:
        """The process that has this pid now, or None."""
        fields = fields_of(pid)
        return cls(pid, int(fields[_START_TIME]), _boot_id()) if fields else None

    def alive(self) -> bool:
        """Whether exactly this process still runs; a zombie does not."""
        return Process.of(self.pid) == self

    def send(self, number: signal.Signals) -> bool:
        """Send a signal to the process if it still runs; return whether it did."""
        if not self.alive():
            return False
        with contextlib.suppress(ProcessLookupError):
            os.kill(self.pid, number)
            return True
        return False

    def session(self) -> tuple[Process, ...]:
        """The living processes of the session that this one leads, or led before it ended, without itself.

        The kernel gives its pid to no other process while the session has members.
        """
        owner = Process.of(self.pid)
        if self.boot != _boot_id() or (owner is not None and owner != self):
            return ()
        members = (
            Process.of(pid)
            for pid in map(int, filter(str.isdigit, os.listdir(PROC)))
            if pid != self.pid and (fields := fields_of(pid)) and int(fields[_SESSION]) == self.pid
        )
        return tuple(member for member in members if member)


def spawn(
    arguments: list[str], directory: Path, output: Path, variables: Mapping[str, str] | None = None
) -> Process:
    """Start a program in a session of its own, so that it outlives this process.

    Its standard output and error go to the file `output`. `variables` are added to its environment.

    Raises:
        EnvironmentFault: the program could not be started.
    """
    try:
        with output.open("ab") as stream:
            child = subprocess.Popen(
                arguments,
                cwd=directory,
                stdin=subprocess.DEVNULL,
                stdout=stream,
                stderr=stream,
                env={**os.environ, **(variables or {})},
                start_new_session=True,
            )
    except OSError as error:
        raise EnvironmentFault(f"can't start {arguments[0]}: {error.strerror}") from error
    process = Process.of(child.pid)
    if process is None:
        raise EnvironmentFault(f"{arguments[0]} ended at once: see {output}")
    return process


def stop(processes: Iterable[Process], patience_s: float) -> tuple[Process, ...]:
    """Send SIGTERM to all; after `patience_s` SIGKILL, also to what they leave behind in their sessions.

    Returns:
        those of `processes` that had to be killed.
    """
    running = tuple(process for process in processes if process.alive())
    followers = {member for process in running for member in process.session()}
    for process in running:
        process.send(signal.SIGTERM)
        process.send(signal.SIGCONT)  # a stopped process would never see the SIGTERM
    wait_until(lambda: not any(process.alive() for process in running), patience_s)
    stubborn = tuple(process for process in running if process.alive())
    for process in stubborn:
        followers.update(process.session())
        process.send(signal.SIGKILL)
    for follower in followers:
        follower.send(signal.SIGKILL)
    wait_until(lambda: not any(process.alive() for process in (*running, *followers)), KILLED_S)
    return stubborn


def bury(process: Process, program: str) -> tuple[Process, ...]:
    """Kill the processes that an ended process left in its session and that run `program`; return them.

    A bubblewrap whose node is killed while it makes a sandbox sleeps for ever. Call this only for a process
    whose end the caller has just seen: once its session is gone, a new process may lead one with the same id.
    """
    if process.alive():
        return ()
    left = tuple(
        member for member in process.session() if Path(_inspect(member.pid, "exe") or "").name == program
    )
    for member in left:
        member.send(signal.SIGKILL)
    return left


def wait_until(condition: Callable[[], bool], patience_s: float, pause_s: float = POLL_S) -> bool:
    """Check `condition` until it holds or `patience_s` is over; return whether it held."""
    deadline = time.monotonic() + patience_s
    while not condition():
        if time.monotonic() >= deadline:
            return False
        time.sleep(pause_s)
    return True


class Port(msgspec.Struct, frozen=True):
    """A port to listen on; `kind` is `udp` or `tcp`."""

    host: str
    kind: str
    number: int

    def taken(self) -> bool:
        """Whether something listens there now."""
        return self.try_bind() is not None

    def try_bind(self) -> OSError | None:
        """Bind the port for a moment; return the error if that fails."""
        flavour = socket.SOCK_DGRAM if self.kind == "udp" else socket.SOCK_STREAM
        with socket.socket(socket.AF_INET6 if ":" in self.host else socket.AF_INET, flavour) as probe:
            if self.kind == "tcp":
                probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            try:
                probe.bind((self.host, self.number))
            except OSError as error:
                return error
        return None

    def owner(self) -> str:
        """Return the port's process as `pid 123 (name)`; empty if it can't be found (another user's)."""
        pid = self.owner_pid()
        return f"pid {pid} ({_inspect(pid, 'name')})" if pid else ""

    def owner_pid(self) -> int:
        """Return the pid of the port's process, or 0."""
        import psutil

        with contextlib.suppress(psutil.Error, OSError):
            for each in psutil.net_connections("udp" if self.kind == "udp" else "tcp"):
                is_listening = self.kind == "udp" or each.status == psutil.CONN_LISTEN
                if each.pid and is_listening and each.laddr and each.laddr.port == self.number:
                    return each.pid
        return 0


OUTGOING_PORT = 32_768
"""The first port of Linux's default ephemeral port range."""


def first_outgoing_port() -> int:
    """Return the lowest port that the kernel may give to an outgoing connection (ip(7))."""
    try:
        return int((PROC / "sys/net/ipv4/ip_local_port_range").read_text().split()[0])
    except (OSError, ValueError, IndexError):
        return OUTGOING_PORT


def require_free(ports: Iterable[Port]) -> None:
    """Check that every port can be listened on.

    Raises:
        EnvironmentFault: a port is taken; the text names the first such port and the process that has it.
    """
    for port in ports:
        if port.taken():
            owner = port.owner()
            raise EnvironmentFault(
                f"{port.kind} port {port.number} of {port.host} is taken{' by ' + owner if owner else ''}: "
                "stop that process, or choose others with --base-port and --http-port"
            )


def fields_of(pid: int) -> list[str]:
    """Return the fields of `/proc/PID/stat` after the name; none if there is no such living process."""
    try:
        text = (PROC / str(pid) / "stat").read_text()
    except (OSError, UnicodeDecodeError):
        return []
    fields = text.rpartition(")")[2].split()
    # The last thread to end closes the sockets, and it need not be the main thread.
    has_ended = fields[0] in _GONE and int(fields[_THREADS]) <= 1
    return [] if has_ended else fields


def arguments_of(pid: int) -> list[str]:
    """Return the command line of a process; empty if there is none, or this user may not see it."""
    return _inspect(pid, "cmdline") or []


def _inspect(pid: int, attribute: str) -> Any:
    """Return what psutil knows of a process; None if there is none, or this user may not see it."""
    import psutil

    with contextlib.suppress(psutil.Error):
        return getattr(psutil.Process(pid), attribute)()
    return None


def _boot_id() -> str:
    return (PROC / "sys/kernel/random/boot_id").read_text().strip()


@contextlib.contextmanager
def one_at_a_time(lock: Path) -> Iterator[None]:
    """Hold an exclusive lock on a file, after waiting for other processes that hold it.

    Nothing is locked if the file's directory does not exist.

    Raises:
        StorageError: the file can't be written.
    """
    try:
        file = lock.open("w")
    except FileNotFoundError:
        yield
        return
    except OSError as error:
        raise StorageError(f"can't write {lock}: {error.strerror}") from error
    with file:
        fcntl.flock(file, fcntl.LOCK_EX)
        yield


OPEN_FILES_MAX = 65_536


def raise_open_files() -> None:
    """Raise this process's limit of open files as far as allowed, `OPEN_FILES_MAX` at most.

    Each connection needs an open file.
    """
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    wanted = OPEN_FILES_MAX if hard == resource.RLIM_INFINITY else min(hard, OPEN_FILES_MAX)
    if soft < wanted:
        resource.setrlimit(resource.RLIMIT_NOFILE, (wanted, hard))
