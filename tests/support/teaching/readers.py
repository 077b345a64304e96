"""Lets a gateway on fakes start readers: real processes that respond at once, or silent stand-ins."""

import subprocess

from twisted.internet.error import ProcessDone, ProcessExitedAlready, ProcessTerminated
from twisted.python.failure import Failure

from cluster.child_pipes import LENGTH_BYTES


class SilentProcess:
    """A transport that records what it gets."""

    def __init__(self, protocol, _program, command, env):
        self.protocol, self.directory, self.environment = protocol, command[-1], env
        self.command = command
        self.has_ended = False
        protocol.makeConnection(self)

    def write(self, _data):
        pass

    def signalProcess(self, _name):
        if self.has_ended:
            raise ProcessExitedAlready
        self.end(ProcessTerminated(signal=9))

    def end(self, reason):
        self.has_ended = True
        self.protocol.processEnded(Failure(reason))


class BlockingProcess(SilentProcess):
    """A transport whose `write` waits for the process's next message."""

    def __init__(self, protocol, program, command, env):
        super().__init__(protocol, program, command, env)
        self._process = None

    def write(self, data):
        if self._process is None:  # only now, so that a test need not end a reader that waits for a task
            pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
            self._process = subprocess.Popen(self.command, env=self.environment, **pipes)
            self.pid = self._process.pid
        self._process.stdin.write(data)
        self._process.stdin.flush()
        if length := self._process.stdout.read(LENGTH_BYTES):
            self.protocol.outReceived(length + self._process.stdout.read(int.from_bytes(length, "big")))
        else:
            self.end(ProcessDone(0))

    def end(self, reason):
        if self._process:
            with self._process:
                self._process.kill()
        super().end(reason)


def attach_readers(gateway, kind=BlockingProcess):
    """Return the list that gets each started process."""
    started = []
    gateway.clock.spawnProcess = lambda *arguments, env: started.append(kind(*arguments, env))
    return started
