"""Unit tests wait for JUnit's archives, for a bounded time, and the preparation ends with the node."""

import pytest

from twisted.internet.defer import CancelledError

from cluster.gateway.sharding.submitter import PREPARATION_S
from cluster.java.host.startup_steps import next_part
from cluster.java.toolchains.background_archives import DELAY_S, RETRY_S, TIMEOUT_S, BackgroundArchives
from tests.support.engine.runner_host import Host

ARCHIVES = ["an archive"]


class SlowHost(Host):
    """Runs a thread's work only in `run_thread`."""

    def __init__(self):
        super().__init__()
        self.pending = []

    def callInThreadWithCallback(self, *call):
        self.pending.append(call)

    def run_thread(self):
        super().callInThreadWithCallback(*self.pending.pop())


class Preparation:
    def __init__(self, host):
        self.error = None
        self.commands = 0
        self.used = []
        self.resumed = []
        self.archives = BackgroundArchives(host, self._make, self.used.extend)

    def _make(self):
        if self.error:
            raise self.error
        next_part()
        self.commands += 1
        return ARCHIVES

    def wait(self):
        return self.archives.wait().addCallback(lambda _: self.resumed.append(list(self.used)))


@pytest.fixture
def host():
    return Host()


def test_archives_are_made_after_a_delay(host):
    preparation = Preparation(host)
    host.advance(DELAY_S / 2)
    assert preparation.archives.is_pending
    host.advance(DELAY_S / 2)
    assert preparation.used == ARCHIVES
    assert not preparation.archives.is_pending
    assert host.getDelayedCalls() == []


def test_a_job_ends_the_delay_and_resumes_when_the_archives_are_in_use(host):
    preparation = Preparation(host)
    preparation.wait()
    host.advance(0)
    assert preparation.resumed == [ARCHIVES]


def test_a_cancelled_job_does_not_end_the_wait_of_another(host):
    preparation = Preparation(host)
    preparation.wait().addErrback(lambda failure: failure.trap(CancelledError)).cancel()
    preparation.wait()
    host.advance(0)
    assert preparation.resumed == [ARCHIVES]


def test_jobs_wait_while_another_node_holds_the_lock(host):
    preparation = Preparation(host)
    preparation.error = BlockingIOError()
    preparation.wait()
    host.pump([RETRY_S] * 10)
    assert preparation.resumed == []
    preparation.error = None
    host.advance(RETRY_S)
    assert preparation.resumed == [ARCHIVES]


def test_jobs_run_without_archives_before_the_gateway_gives_up_if_the_lock_is_never_free(host):
    preparation = Preparation(host)
    preparation.error = BlockingIOError()
    preparation.wait()
    host.pump([0, TIMEOUT_S])
    assert preparation.resumed == [[]]
    assert host.seconds() < PREPARATION_S
    assert host.getDelayedCalls() == []


def test_jobs_run_without_archives_if_these_cannot_be_made(host):
    preparation = Preparation(host)
    preparation.error = PermissionError()
    preparation.wait()
    host.advance(0)
    assert preparation.resumed == [[]]
    assert host.getDelayedCalls() == []


def test_archives_that_are_ready_after_the_timeout_are_used():
    host = SlowHost()
    preparation = Preparation(host)
    host.pump([DELAY_S, TIMEOUT_S])
    host.run_thread()
    assert preparation.used == ARCHIVES


def test_stop_waits_for_the_thread_which_starts_no_further_command():
    host = SlowHost()
    preparation = Preparation(host)
    host.advance(DELAY_S)
    stopped = []
    preparation.archives.stop().addCallback(stopped.append)
    assert stopped == []
    host.run_thread()
    assert stopped == [None]
    assert preparation.commands == 0
    assert host.getDelayedCalls() == []
