"""Where work runs, in which order, and what cancelling does."""

import threading
from queue import SimpleQueue
from types import SimpleNamespace

import msgspec
import pytest
from hypothesis import given
from hypothesis import strategies as st

from twisted.internet.defer import CancelledError, Deferred, execute
from twisted.internet.task import Clock

from cluster.core.events import ProgramScan, RequestAbandoned
from cluster.gateway.core_bridge import CoreBridge, SubmitOptions
from cluster.gateway.server import large_json
from cluster.gateway.server.offloader import SMALL_BYTES, Offloader, run_in_thread
from cluster.wire.jobs import Program
from tests.support.deferreds import assert_no_result, failure_result_of, success_result_of

LARGE = SMALL_BYTES + 1


class Scene:
    def __init__(self):
        self.started = []
        self.offloader = Offloader(Clock(), self.start)

    def start(self, work):
        self.started.append((work, done := Deferred()))
        return done

    def finish(self):
        ((work, done),) = self.started
        self.started.clear()
        execute(work).chainDeferred(done)


def test_small_work_does_not_wait_for_large_work():
    scene = Scene()
    large = scene.offloader.run(LARGE, "ann", lambda: 1)
    assert success_result_of(scene.offloader.run(SMALL_BYTES, "ann", lambda: 2)) == 2
    idle = scene.offloader.wait_until_idle()
    assert_no_result(idle)
    scene.finish()
    assert success_result_of(large) == 1
    scene.finish()
    assert success_result_of(idle) is None


def test_tenants_take_turns_with_the_thread():
    scene, order = Scene(), []
    for tenant in ("ann", "ann", "ann", "ann", "bob"):
        scene.offloader.run(LARGE, tenant, lambda tenant=tenant: order.append(tenant))
    while scene.started:
        scene.finish()
    assert order == ["ann", "ann", "bob", "ann", "ann"]


def test_cancelled_or_failed_work_frees_the_thread():
    scene = Scene()
    works = lambda: 1, pytest.fail, lambda: 1 / 0, lambda: 4
    running, waiting, failing, last = (scene.offloader.run(LARGE, "", work) for work in works)
    for cancelled in (waiting, running):
        cancelled.cancel()
        failure_result_of(cancelled, CancelledError)
    while scene.started:
        scene.finish()
    failure_result_of(failing, ZeroDivisionError)
    assert success_result_of(last) == 4


def test_a_thread_hands_its_result_or_error_to_the_reactor():
    calls = SimpleQueue()
    reactor = SimpleNamespace(callFromThread=lambda *call: calls.put(call))
    good, bad = run_in_thread(reactor, threading.get_ident), run_in_thread(reactor, lambda: 1 / 0)
    for _ in range(2):
        function, argument = calls.get(timeout=60)
        function(argument)
    assert success_result_of(good) != threading.get_ident()
    failure_result_of(bad, ZeroDivisionError)


def test_work_runs_on_the_reactor_if_no_thread_can_be_started(monkeypatch):
    def refuse(_thread):
        raise RuntimeError("can't start new thread")

    monkeypatch.setattr(threading.Thread, "start", refuse)
    reactor = SimpleNamespace(callFromThread=lambda function, argument: function(argument))
    assert success_result_of(run_in_thread(reactor, threading.get_ident)) == threading.get_ident()


def test_the_core_never_hears_of_a_request_that_is_cancelled_during_its_scan():
    scene, events, program = Scene(), [], Program(())
    bridge, scan = CoreBridge(events.append, lambda: "1"), ProgramScan(program, False, 0)
    bridge.scan = lambda _program, tenant: scene.offloader.run(LARGE, tenant, lambda: scan)
    early, late = (bridge.submit(program, SubmitOptions()) for _ in range(2))
    early.cancel()
    while scene.started:
        scene.finish()
    late.cancel()
    for cancelled in (early, late):
        failure_result_of(cancelled, CancelledError)
    assert (events[0].request, events[0].scan, events[1:]) == (2, scan, [RequestAbandoned(2)])
    assert bridge.pending == 0


TEXTS = st.text('\\"\0a😀', max_size=9)


@pytest.mark.exhaustive
@given(
    st.recursive(
        TEXTS | st.none() | st.floats() | st.booleans(),
        lambda inner: st.lists(inner) | st.dictionaries(TEXTS, inner),
        max_leaves=8,
    )
)
def test_json_in_slices_is_the_same_json(value):
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(large_json, "SLICE_CHARACTERS", 2)
        assert large_json.encode_large_json(value) == msgspec.json.encode(value)
