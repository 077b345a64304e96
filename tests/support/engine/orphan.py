"""A real bubblewrap process, held between the start of its child and the report of the child's pid."""

from __future__ import annotations

import contextlib
import os
import signal
import subprocess
import time
from pathlib import Path

from cluster.java.sandbox.sandbox import STDOUT

PATIENCE_S = 10


class OrphanedSandbox:
    """Bubblewrap that can't go on: the pipe to which it must write its child's pid is full and never read.

    Args:
        directory: a path below it is among the arguments, as when a node starts bubblewrap.

    Attributes:
        outer: the bubblewrap process.
        pid: that of its child, which waits for it.
    """

    def __init__(self, directory: Path) -> None:
        info, full = os.pipe()
        os.set_blocking(full, False)
        with contextlib.suppress(BlockingIOError):
            while True:
                os.write(full, bytes(4096))
        os.set_blocking(full, True)
        argv = ["bwrap", "--unshare-all", "--die-with-parent", "--info-fd", str(full), "--dev-bind", "/", "/"]
        argv += ["--setenv", "from", f"{directory}/harness.jar"]
        self.outer = subprocess.Popen([*argv, "sleep", "60"], stdout=subprocess.PIPE, pass_fds=[full])
        os.close(full)
        self._info = info
        children = Path(f"/proc/{self.outer.pid}/task/{self.outer.pid}/children")
        deadline = time.monotonic() + PATIENCE_S
        while not children.read_bytes():
            assert time.monotonic() < deadline
            time.sleep(0.001)
        self.pid = int(children.read_bytes())
        self.pipes = {STDOUT: self.outer.stdout}

    def kill_bubblewrap(self) -> None:
        """Kill bubblewrap but not its child, as the end of its node does."""
        self.outer.kill()
        self.outer.wait(PATIENCE_S)

    def alive(self) -> bool:
        """Whether the child still waits."""
        try:
            stat = Path(f"/proc/{self.pid}/stat").read_bytes()
        except OSError:
            return False
        return stat.rpartition(b") ")[2][:1] != b"Z"

    def gone(self) -> bool:
        """Whether the child ends, which may take a moment."""
        deadline = time.monotonic() + PATIENCE_S
        while self.alive() and time.monotonic() < deadline:
            time.sleep(0.001)
        return not self.alive()

    def end(self) -> None:
        """Clean up: close the pipes and kill both processes."""
        os.close(self._info)
        self.kill_bubblewrap()
        with contextlib.suppress(ProcessLookupError):
            os.kill(self.pid, signal.SIGKILL)
        if self.outer.stdout is not None:
            self.outer.stdout.close()
