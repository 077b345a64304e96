"""A command in a pseudo-terminal, as a user at the keyboard sees it."""

import os
import pty
import select
import subprocess
import time

PATIENCE_S = 120


class Terminal:
    """Runs a command with a controlling terminal; `screen` has its output and the echo so far."""

    def __init__(self, *command, **options):
        self._master, slave = pty.openpty()
        streams = dict.fromkeys(("stdin", "stdout", "stderr"), slave)
        self.process = subprocess.Popen(("setsid", "--ctty", *command), **streams, **options)
        os.close(slave)
        self._output = b""
        self._position = 0

    def __enter__(self):
        return self

    def __exit__(self, *_error):
        self.process.kill()
        self.process.wait()
        os.close(self._master)

    @property
    def screen(self):
        return self._output.decode(errors="replace").replace("\r\n", "\n")

    def type(self, text, after=""):
        """Type once this text has appeared since the last call."""
        deadline = time.monotonic() + PATIENCE_S
        while (found := self.screen.find(after, self._position)) < 0:
            assert self._read(deadline), self.screen
        self._position = found + len(after)
        os.write(self._master, text.encode())

    def finish(self):
        """Read the rest, and return the exit status."""
        deadline = time.monotonic() + PATIENCE_S
        while self._read(deadline):
            pass
        return self.process.wait(PATIENCE_S)

    def _read(self, deadline):
        assert select.select([self._master], [], [], max(0, deadline - time.monotonic()))[0], self.screen
        try:
            data = os.read(self._master, 65536)
        except OSError:  # no process has the terminal open
            return False
        self._output += data
        return bool(data)
