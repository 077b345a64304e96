"""The reactor's loop, turned by hand: the reactor is neither installed nor run."""

import os

import pytest

from twisted.internet.abstract import FileDescriptor
from twisted.internet.main import CONNECTION_LOST
from twisted.logger import Logger

from cluster.net.reactor import BULK_TURN_S, BootTimeReactor


@pytest.fixture
def reactor():
    made = BootTimeReactor()
    yield made
    made.waker.connectionLost(None)
    made._poller.close()


class BrokenReader(FileDescriptor):
    """Has input, loses its connection on reading it, and then raises."""

    def __init__(self, reactor):
        super().__init__(reactor)
        self.pipe = os.pipe()
        os.write(self.pipe[1], b".")
        self.startReading()

    def fileno(self):
        return self.pipe[0]

    def doRead(self):
        return CONNECTION_LOST

    def connectionLost(self, _reason):
        for descriptor in self.pipe:
            os.close(descriptor)
        raise RuntimeError


def test_cancelled_timers_do_not_shorten_the_sleep(reactor):
    early = [reactor.callLater(seconds, print) for seconds in (100, 200)]
    late = reactor.callLater(1000, print)
    assert reactor.timeout() <= 100
    for timer in early:
        timer.cancel()
    assert 200 < reactor.timeout() <= 1000
    late.cancel()
    assert reactor.timeout() is None
    assert reactor._cancellations == 0


def test_an_exception_in_a_handler_is_logged_and_the_other_events_are_handled(reactor):
    readers = {BrokenReader(reactor), BrokenReader(reactor)}
    events = []
    reactor._logger = Logger(observer=events.append)
    reactor.doIteration(0)
    assert [event["log_failure"].type for event in events] == [RuntimeError, RuntimeError]
    assert readers.isdisjoint(reactor.getReaders())


class BusyReader(BrokenReader):
    """Always has input, and records each read."""

    def __init__(self, reactor, reads, *, is_bulk):
        super().__init__(reactor)
        self.reads = reads
        self.is_bulk = is_bulk

    def doRead(self):
        self.reads.append(self)


@pytest.mark.parametrize(("read_s", "in_each_turn"), [(0, 5), (0.6 * BULK_TURN_S, 2), (1, 1)])
def test_w12_clients_take_turns_and_other_nodes_are_read_in_each_iteration(reactor, read_s, in_each_turn):
    reads = []
    reactor.seconds = lambda: read_s * len(reads)
    clients = [BusyReader(reactor, reads, is_bulk=True) for _ in range(5)]
    leader = BusyReader(reactor, reads, is_bulk=False)
    for _ in range(5):
        reactor.doIteration(0)
    assert reads[:: in_each_turn + 1] == [leader] * 5
    assert len(reads) == 5 * (in_each_turn + 1)
    assert reactor.postponed_count == 5 - in_each_turn
    assert set(clients) < set(reads)
    for reader in (*clients, leader):
        for descriptor in reader.pipe:
            os.close(descriptor)
