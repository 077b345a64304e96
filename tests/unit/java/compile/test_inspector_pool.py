"""Inspectors take work from a large worker's thread, and their failures change no result."""

import io
from functools import partial

import pytest

from twisted.internet.defer import execute
from twisted.internet.error import ProcessTerminated
from twisted.internet.task import Clock
from twisted.python.failure import Failure

from cluster.child_pipes import frame
from cluster.java.compile.classfile import MalformedClass, parsing, run_steps
from cluster.java.compile.inspector_main import serve
from cluster.java.compile.inspector_pool import INSPECTOR_BYTES, RESPONSE_S, START_AFTER_BYTES, InspectorPool
from cluster.java.compile.nondeterminism import find_unlisted
from cluster.java.compile.pool_width import SHRINK_AFTER_S, GrowthBudget
from tests.support.deferreds import success_result_of

WORK = partial(find_unlisted, (b"?",))
RESULT = b"malformed class file"


class FakeReader:
    def __init__(self, protocol):
        self.protocol = protocol
        self.request = b""
        protocol.makeConnection(self)
        protocol.outReceived(frame(b""))

    def write(self, data):
        self.request = data

    def respond(self):
        responses = io.BytesIO()
        serve(io.BytesIO(self.request), responses)
        self.protocol.outReceived(responses.getvalue().removeprefix(frame(b"")))

    def signalProcess(self, _name):
        self.protocol.processEnded(Failure(ProcessTerminated(signal=9)))


class Worker(Clock):
    def __init__(self, slots=4, room=1):
        super().__init__()
        self.budget = GrowthBudget(slots, room * INSPECTOR_BYTES)
        self.pool = InspectorPool(self, self.budget)
        self.inspectors = []
        self.own_work = 0

    def spawnProcess(self, protocol, *_command, **_options):
        self.inspectors.append(FakeReader(protocol))

    def read(self, work=WORK):
        return self.pool.run(work, START_AFTER_BYTES, self._read_itself)

    def _read_itself(self, work):
        self.own_work += 1
        return execute(run_steps, work())


@pytest.fixture
def worker():
    """A worker with one idle inspector."""
    made = Worker()
    made.read()
    made.own_work = 0
    return made


@pytest.mark.parametrize(("slots", "room", "inspectors"), [(2, 9, 0), (16, 0, 0), (16, 2, 2), (16, 9, 4)])
def test_inspectors_are_bounded_and_the_node_does_the_remaining_work(slots, room, inspectors):
    worker = Worker(slots, room)
    results = [worker.read() for _ in range(10)]
    assert len(worker.inspectors) == inspectors
    for inspector in worker.inspectors:
        inspector.respond()
    assert list(map(success_result_of, results)) == [RESULT] * 10
    assert worker.own_work == 10 - inspectors


@pytest.mark.parametrize(
    "fail",
    [
        lambda worker: worker.inspectors[0].signalProcess("KILL"),
        lambda worker: worker.inspectors[0].protocol.outReceived(b"text"),
        lambda worker: worker.advance(RESPONSE_S),
        lambda worker: success_result_of(worker.pool.stop()),
    ],
    ids=["killed", "garbage", "hung", "stopped"],
)
def test_node_repeats_the_work_of_a_lost_inspector(worker, fail):
    result = worker.read()
    fail(worker)
    assert success_result_of(result) == RESULT
    assert worker.budget.free_bytes == INSPECTOR_BYTES
    assert worker.getDelayedCalls() == []


def test_exception_reaches_the_caller_and_the_inspector_stays(worker):
    result = worker.read(partial(parsing, b"?"))
    worker.inspectors[0].respond()
    assert success_result_of(result.addErrback(lambda failure: failure.type)) is MalformedClass
    assert worker.inspectors[0].protocol.is_idle


def test_idle_inspector_ends(worker):
    worker.advance(SHRINK_AFTER_S)
    assert worker.inspectors[0].protocol.ended.called
