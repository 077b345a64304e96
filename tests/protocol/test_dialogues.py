"""The rules of interactive jobs (D1-D7, D13), at the gateway, the leader and the worker."""

from __future__ import annotations

import itertools

import pytest
from msgspec.structs import replace

from cluster.config import CacheSettings, GatewaySettings, WorkSettings
from cluster.config.dialogues import DialogueSettings
from cluster.core.dialogue_events import Compiled, Output, Restarted, StopRefused, Waiting
from cluster.core.effects import FeedRun, ResumeRun, StartRun, StreamDialogue
from cluster.core.events import InputArrived, RunProgressed
from cluster.core.jobs.gateway.requests import ClientRequests
from cluster.core.jobs.leader.scheduler import Scheduler
from cluster.core.jobs.worker.executor import Executor
from cluster.gateway.dialogue import Dialogue, InputRefused
from cluster.ids import NodeId, Role
from cluster.limits import DIALOGUE_INPUT_MAX, FEED_MAX
from cluster.wire.dialogues import DialogueState, FeedAction, SlotUse
from cluster.wire.features import FEATURES, INTERACTIVE
from cluster.wire.jobs import Compilation, JobResult, Piece, RefusalReason, Run, Stream, Verdict
from cluster.wire.messages import Assign, DispatchKey, Feed, Fenced, Progress, Progressed, Result, Submit
from tests.support.core.work import (
    BOOT,
    EPOCH,
    GATEWAY,
    LEADER,
    build_result,
    durable_state,
    frames,
    hello,
    job,
    list_dispatches,
    list_responses,
    request,
    submit,
    welcome_gateway,
)

KEY = DispatchKey("a", EPOCH, 1)
COMPILED = Compilation()
CHANNEL = 7


def events(steps):
    return [event for step in steps if isinstance(step, StreamDialogue) for event in step.events]


class Gateway:
    """A gateway with the interactive job `a`."""

    def __init__(self, **limits):
        work = WorkSettings(dialogues=DialogueSettings(**limits))
        self.requests = ClientRequests(work, GatewaySettings(), CacheSettings(), GATEWAY)
        self.requests.on_welcome(CHANNEL, LEADER, EPOCH, 0.0, frozenset(FEATURES))
        self.first = self.ask(1, "a")

    def ask(self, number, name, interactive=True, **flags):
        return self.requests.on_request(
            request(number, name, "class A {}", interactive=interactive, **flags), 0.0
        )

    def type(self, data, end=False):
        return self.requests.on_input(InputArrived(1, data, end), 0.0)

    def stop(self):
        return self.requests.on_input(InputArrived(1, b"", stop=True), 0.0)

    def report(self, data=b"", offset=0, *, run=1, compilation=COMPILED, **state):
        pieces = (Piece(0, Stream.STDOUT, offset, data),)
        dialogue = DialogueState(run, stdout=offset + len(data), **state)
        steps = self.requests.on_frame(CHANNEL, Progressed(EPOCH, 2, KEY, compilation, pieces, dialogue), 0.0)
        self.requests.validate()
        return steps

    def end(self, stdout):
        done = JobResult(Verdict.OK, "", COMPILED, (Run(Verdict.OK, stdout=stdout),))
        return self.requests.on_frame(CHANNEL, Result(EPOCH, "a", done), 0.0)


def test_d2_input_is_sent_in_parts_and_repeated_until_it_is_acknowledged():
    gateway = Gateway()
    gateway.report(waiting=True)
    (first,) = frames(gateway.type(b"x" * FEED_MAX + b"y"), Feed)
    assert first == Feed(EPOCH, "a", 1, 0, b"x" * FEED_MAX)
    assert not gateway.type(b"", end=True)
    assert frames(gateway.requests.tick(1.0), Feed) == [first]
    rest = gateway.report(received=FEED_MAX, compilation=None)
    assert frames(rest, Feed) == [Feed(EPOCH, "a", 1, FEED_MAX, b"y", end=True)]


def test_d2_program_that_polls_its_input_gets_it_without_waiting():
    gateway = Gateway()
    gateway.type(b"x")
    assert not frames(gateway.report(), Feed)
    assert frames(gateway.requests.tick(1.0), Feed)[0].data == b"x"


def test_d3_lost_prompt_is_fetched_before_the_wait_is_announced():
    gateway = Gateway()
    gateway.report(b"a")
    steps = gateway.report(b"", 3, waiting=True, compilation=None)
    assert [feed.action for feed in frames(steps, Feed)] == [FeedAction.REPEAT]
    assert events(steps) == []
    assert events(gateway.report(b"a? ", waiting=True)) == [Output(Stream.STDOUT, 1, b"? "), Waiting(0)]


def test_d4_replay_pauses_where_the_program_waited_and_shows_only_new_output():
    gateway = Gateway()
    gateway.report(b"?", waiting=True)
    gateway.type(b"1\n")
    gateway.report(b"?", 1, received=2, waiting=True)
    gateway.type(b"2\n")
    for received, line in ((0, b"1\n"), (2, b"2\n")):
        steps = gateway.report(b"?", received // 2, run=2, received=received, waiting=True)
        assert frames(steps, Feed) == [Feed(EPOCH, "a", 2, received, line)]
        assert events(steps) == []
    assert events(gateway.end(b"??3")) == [Output(Stream.STDOUT, 2, b"3")]


@pytest.mark.parametrize("replayed", [b"?other", b"?"], ids=["different", "shorter"])
def test_d4_replay_that_differs_restarts_without_the_input(replayed):
    gateway = Gateway()
    gateway.report(b"?", waiting=True)
    gateway.type(b"1\n")
    gateway.report(b"one", 1, received=2, waiting=True)
    gateway.report(b"?", run=2, waiting=True)
    steps = gateway.report(replayed, run=2, received=2, waiting=True)
    assert [type(event) for event in events(steps)] == [Restarted]
    assert frames(steps, Feed) == [Feed(EPOCH, "a", 2, action=FeedAction.RESTART)]
    steps = gateway.report(b"?", run=3, waiting=True)
    assert frames(steps, Feed) == []
    assert events(steps) == [Output(Stream.STDOUT, 0, b"?"), Waiting(0)]


def test_d4_result_of_another_run_follows_a_notice():
    gateway = Gateway()
    gateway.report(b"one")
    restarted, output = events(gateway.end(b"two"))
    assert type(restarted) is Restarted
    assert output == Output(Stream.STDOUT, 0, b"two")


def test_d5_program_that_never_reads_is_cached_whatever_its_client_sends():
    gateway = Gateway()
    gateway.type(b"ahead\n", end=True)
    gateway.report()
    gateway.end(b"hello")
    steps = gateway.ask(2, "b")
    assert events(steps) == [Compiled(COMPILED), Output(Stream.STDOUT, 0, b"hello")]
    assert list_responses(steps)[0].cached


def test_d5_dialogues_are_neither_shared_nor_cached_nor_served_a_batch_result():
    gateway = Gateway()
    assert frames(gateway.ask(2, "batch", interactive=False), Submit)
    gateway.requests.on_frame(CHANNEL, Result(EPOCH, "batch", build_result()), 0.0)
    assert frames(gateway.ask(3, "b"), Submit)
    gateway.report(waiting=True)
    gateway.type(b"", end=True)
    gateway.end(b"")
    assert frames(gateway.ask(4, "c"), Submit)


def test_d7_dialogues_are_bounded_by_tenant_and_gateway():
    gateway = Gateway(tenant_max=1, gateway_max=2)
    assert "this tenant has 1" in list_responses(gateway.ask(2, "b"))[0].result.message
    assert not list_responses(gateway.ask(3, "c", tenant="other"))
    assert list_responses(gateway.ask(4, "d", tenant="third"))[0].result.reason is RefusalReason.OVERLOADED
    gateway.requests.on_request_abandoned(1, 0.0)
    assert not list_responses(gateway.ask(5, "e"))
    gateway.requests.validate()


@pytest.mark.parametrize("setting", ["tenant_max", "gateway_max"])
def test_d7_a_refusal_names_its_setting(setting):
    (response,) = list_responses(Gateway(**{setting: 1}).ask(2, "b"))
    assert response.result.message.endswith(f"(work.dialogues.{setting})")


@pytest.mark.parametrize(
    ("limits", "places", "admitted"),
    [
        ({}, 100, [250, 250, 250, 250, 0]),
        ({}, 2000, [2000, 250, 250, 250, 0]),
        ({"tenant_max": 600}, 100, [600, 400]),
        ({"tenant_max": 5, "gateway_max": 8}, 2000, [5, 3]),
    ],
)
def test_d7_only_default_limits_follow_the_workers_places(limits, places, admitted):
    gateway = Gateway(**limits)
    numbers = itertools.count(2)

    def fill(tenant):
        for count, number in enumerate(numbers):
            if list_responses(gateway.ask(number, f"job{number}", tenant=tenant, dialogue_places=places)):
                return count
        raise AssertionError

    first = 1 + fill("")
    assert [first, *(fill(f"t{other}") for other in range(1, len(admitted)))] == admitted


def interactive(name):
    return replace(job(name), progress=True, interactive=True, needs=(INTERACTIVE,))


def test_d2_d6_leader_forwards_input_of_its_epoch_and_reuses_a_parked_slot():
    scheduler = Scheduler(WorkSettings(), LEADER, EPOCH, 0.0, awaited=frozenset())
    worker = 20
    scheduler.on_hello(worker, NodeId(2), Role.WORKER, hello(2, slots=1), 0.0)
    gateway = welcome_gateway(scheduler)[0].channel
    scheduler.on_frame(gateway, replace(submit("a"), job=interactive("a")), 0.0)
    assert not list_dispatches(scheduler.on_frame(gateway, submit("b"), 0.0))
    parked = Progress(KEY, dialogue=DialogueState(1, slot=SlotUse.RELEASED))
    assert list_dispatches(scheduler.on_frame(worker, parked, 0.0)) == [(worker, "b")]
    feed = Feed(EPOCH, "a", 1, 0, b"x")
    assert frames(scheduler.on_frame(gateway, feed, 0.0), Feed, worker) == [feed]
    for channel, stray in (
        (gateway, replace(feed, epoch=0)),
        (gateway, replace(feed, job="b")),
        (worker, feed),
    ):
        assert not frames(scheduler.on_frame(channel, stray, 0.0), Feed)
    scheduler.validate()


def test_d2_d6_worker_fences_input_and_resumes_a_stopped_run_before_new_jobs():
    executor = Executor(WorkSettings(), NodeId(1), durable_state(1, LEADER))
    executor.on_capacity_changed(1, 0.0)
    executor.on_welcome(CHANNEL, EPOCH, 0.0)

    def order(frame):
        return executor.on_frame(CHANNEL, LEADER, BOOT, frame, 0.0)

    def starts(asked):
        return any(isinstance(step, StartRun) for step in order(Assign(EPOCH, 1, asked, 60.0)))

    def report(slot):
        return executor.on_run_progressed(RunProgressed("a", dialogue=DialogueState(1, slot=slot)), 0.0)

    assert starts(interactive("a"))
    assert order(Feed(EPOCH, "a", 1)) == (FeedRun(Feed(EPOCH, "a", 1)),)
    assert [type(step.frame) for step in order(Feed(0, "a", 1))] == [Fenced]
    report(SlotUse.RELEASED)
    assert starts(job("b"))
    assert ResumeRun("a") not in report(SlotUse.WANTED)
    assert ResumeRun("a") in executor.on_run_finished("b", build_result(), 0.0)
    report(SlotUse.WANTED)  # sent before it was resumed
    assert not starts(job("c"))
    executor.validate()


def test_d1_routes_dialogue_buffers_and_bounds_early_input_and_keeps_characters_whole():
    shown = []
    forwarded = []
    dialogue = Dialogue(shown.append)
    dialogue.send(b"early")
    with pytest.raises(InputRefused, match="at most"):
        dialogue.send(bytes(DIALOGUE_INPUT_MAX))
    dialogue.end_input()
    with pytest.raises(InputRefused, match="ended"):
        dialogue.send(b"late")
    halves = [Output(Stream.STDOUT, 0, b"a\xc3"), Output(Stream.STDOUT, 2, b"\xa9\xc3"), Waiting(5)]
    dialogue.show([*halves, Restarted("")], lambda *sent: forwarded.append(sent))
    dialogue.send(b"anew")
    assert [(one.offset, one.data) for one in shown[:3]] == [(0, b"a"), (1, b"\xc3\xa9"), (3, b"\xc3")]
    assert forwarded == [(b"early", True), (b"anew", False)]


def test_d13_stop_is_repeated_once_a_second_until_the_result_arrives():
    gateway = Gateway()
    gateway.report(waiting=True, can_stop=True)
    stop = Feed(EPOCH, "a", 1, stop=True)
    assert frames(gateway.stop(), Feed) == [stop]
    assert not gateway.stop()
    gateway.report(waiting=True, can_stop=True)
    assert frames(gateway.requests.tick(1.0), Feed) == [stop]
    assert list_responses(gateway.end(b""))


def test_d13_stop_is_refused_before_the_run_has_reported():
    gateway = Gateway()
    assert events(gateway.stop()) == [StopRefused()]
