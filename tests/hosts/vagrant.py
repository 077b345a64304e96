"""Runs Vagrant as a user does, on the LXC machines of `tests/hosts/run`."""

from __future__ import annotations

import os
import signal
import subprocess
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from tests.hosts.faults import read_status
from tests.hosts.fleet import HEALTHY_S, HELLO, PLAYBOOK_S, ROOT, Fleet, eventually

REMEMBERED = ("PEERS", "WORKERS", "HA")
"""Users give these variables once, so the scenario's own values are not repeated."""


class Command:
    """A running command of Vagrant."""

    def __init__(self, process: subprocess.Popen[bytes], log: Path) -> None:
        self._process = process
        self._log = log

    @property
    def output(self) -> str:
        return self._log.read_text(errors="replace")

    def wait_until(self, condition, description: str) -> None:
        eventually(lambda: self._process.poll() is not None or condition(), description, PLAYBOOK_S)
        assert self._process.poll() is None, f"Vagrant ended before this: {description}"

    def wait_for_output(self, text: str) -> None:
        self.wait_until(lambda: text in self.output, text)

    def interrupt(self) -> None:
        """Press Ctrl-C."""
        os.killpg(self._process.pid, signal.SIGINT)


@contextmanager
def running(*arguments: str, fails: bool = False, **variables: str) -> Iterator[Command]:
    """Run Vagrant around a `with` block. It must succeed, or with `fails` must fail."""
    environment = {name: value for name, value in os.environ.items() if name not in REMEMBERED}
    since = time.monotonic()
    with tempfile.NamedTemporaryFile(prefix="vagrant-", suffix=".log", delete=False) as log:
        process = subprocess.Popen(
            ["vagrant", *arguments],
            cwd=ROOT,
            env=environment | variables,
            stdin=subprocess.DEVNULL,
            stdout=log,
            stderr=log,
            start_new_session=True,
            # A shell's background job ignores SIGINT, and so would its children.
            preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL),
        )
    command = Command(process, Path(log.name))
    try:
        yield command
        assert (process.wait(PLAYBOOK_S) != 0) == fails
    finally:
        if process.poll() is None:
            os.killpg(process.pid, signal.SIGKILL)
            process.wait()
        print(f"$ vagrant {' '.join(arguments)} ({time.monotonic() - since:.0f} s)\n{command.output}")


def vagrant(*arguments: str, fails: bool = False, **variables: str) -> str:
    """Return the output of a command."""
    with running(*arguments, fails=fails, **variables) as command:
        pass
    return command.output


def name_container(machine: str) -> str:
    return f"{os.environ['HOSTS_MACHINE_PREFIX']}-{machine}"


def attach(machine: str, script: str, *, check: bool = True) -> bool:
    """Run a script as root, without the machine's network; return whether it succeeded."""
    command = ["lxc-attach", "--clear-env", "--name", name_container(machine), "--", "sh", "-ec", script]
    done = subprocess.run(command, input="", capture_output=True, text=True)
    assert done.returncode == 0 or not check, done.stdout + done.stderr
    return done.returncode == 0


def expect_healthy(peers: int = 3) -> Fleet:
    """Return the current machines, with new connections, once `status` calls them healthy."""
    fleet = Fleet()
    assert len(fleet.peers) == peers
    eventually(lambda: "\nhealthy: " in read_status(fleet), "status is healthy", HEALTHY_S)
    fleet.healthy()
    label = time.monotonic_ns()
    assert fleet.submit(HELLO.format(label)).text == f"Hello world! {label}"
    return fleet
