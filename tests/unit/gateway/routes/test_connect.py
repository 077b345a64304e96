"""The WebSocket `/v1/connect`, from the client's bytes to the core's interface."""

import hashlib
import json

import pytest
from wsproto import events

from cluster.api.interactive import INPUT_BYTES_MAX
from cluster.core.dialogue_events import Compiled, EventsRefused, Output, Painted, Restarted, Waiting
from cluster.core.events import RequestAbandoned
from cluster.gateway.routes.socket_session import START_S
from cluster.gateway.server.connection import LINGER_S
from cluster.gateway.server.websocket import BACKLOG_BYTES, OVERHEAD_BYTES, PING_S
from cluster.wire.hints import OTHER_MAIN, SILENT_SOUND, Hint
from cluster.wire.jobs import Compilation, JobResult, Refusal, RefusalReason, Run, Stream, Verdict
from cluster.wire.windows import EVENTS_MAX, Patch, ScreenFrame
from tests.support.gateway.connect_world import BOB, CLIENTS, REQUEST, SOURCE, World, ended
from tests.support.gateway.fake_gateway import JOB
from tests.support.gateway.http_connection import STALLING, Connection

LIVE_WINDOWS = {"request": REQUEST | {"display": "auto"}, "live_windows": True}
CLOSE = {"kind": "close", "window": 3}


@pytest.fixture(autouse=True)
def _disconnect():
    """End each endpoint: the garbage collector would do that during a later test."""
    yield
    while CLIENTS:
        if (connection := CLIENTS.pop().connection).protocol._lost is False:
            connection.gone()


@pytest.fixture
def world():
    return World()


def problem_of(client):
    last = client.take()[-1]
    assert (last["type"], client.code) == ("error", 4000 + last["problem"]["status"])
    return last["problem"]


def test_waiting_for_input_is_not_latency(world):
    world.running()
    world.clock.advance(15)
    runs = (Run(Verdict.OK, wall_s=0.25),)
    world.answer(JobResult(Verdict.OK, "", Compilation(seconds=0.5), runs, queue_s=1.0))
    assert [seconds for _, _, seconds in world.observer.answers] == [1.75]


def test_only_the_note_on_sound_precedes_the_result(world):
    client = world.start()
    world.show(Compiled(Compilation(hints=(Hint(OTHER_MAIN, ""), Hint(SILENT_SOUND, "")))))
    assert [hint["code"] for hint in client.take()[-1]["hints"]] == [SILENT_SOUND]


def test_a_dialogue_passes_events_and_input_in_order(world):
    client = world.running()
    world.show(Output(Stream.STDOUT, 0, "Größe? ".encode()), Output(Stream.STDERR, 0, b"\x80"), Waiting(0))
    assert client.take() == [
        {"type": "output", "job": JOB, "run": 0, "stream": "stdout", "offset": 0, "text": "Größe? "},
        {"type": "output", "job": JOB, "run": 0, "stream": "stderr", "offset": 0, "base64": "gA=="},
        {"type": "waiting", "job": JOB, "input_bytes": 0},
    ]
    client.send(type="input", text="ä\n")
    client.send(type="input", base64="/w==")
    client.send(type="end_input")
    assert world.typed == [("ä\n".encode(), False), (b"\xff", False), (b"", True)]
    world.show(Restarted("lost"))
    world.answer(ended(b"done"))
    restarted, last = client.take()
    assert restarted == {"type": "restarted", "job": JOB, "reason": "lost"}
    assert (last["type"], last["result"]["runs"][0]["stdout"], client.code) == ("result", "done", 1000)
    client.send_event(events.CloseConnection(1000))
    assert client.transport.disconnecting


def test_input_may_follow_the_request_at_once_and_in_any_pieces(world):
    client = world.connect()
    start = f'{{"type": "start", "request": {{"source": "{SOURCE}"}}, "fresh": true}}'
    pieces = [
        events.TextMessage(start[:9], message_finished=False),
        events.Ping(),
        events.TextMessage(start[9:]),
    ]
    pieces += [events.BytesMessage(b'{"type": "input", "text": "%d"}' % number) for number in range(3)]
    for byte in b"".join(map(client.frames.send, pieces)):
        client.send_bytes(bytes([byte]))
    world.show(Compiled(Compilation()))
    assert (world.typed, world.options.read_cache) == ([(b"012", False)], False)


@pytest.mark.parametrize("how", ["cancel", "close frame", "half-close", "reset"])
def test_a_client_that_leaves_cancels_its_program_and_releases_everything(world, how):
    timers = len(world.clock.getDelayedCalls())
    client = world.running()
    if how == "cancel":
        client.send(type="cancel")
        assert (problem_of(client)["verdict"], world.is_cancelled()) == ("cancelled", True)
        world.clock.advance(LINGER_S)
    elif how == "close frame":
        client.send_event(events.CloseConnection(1001))
    elif how == "half-close":
        client.connection.close_sending()
    else:
        client.send_event(events.TextMessage("x" * 50_000, message_finished=False))
        assert world.site.body_bytes == 50_000
    assert client.transport.disconnecting == (how != "reset")
    client.connection.gone()
    assert world.is_cancelled()
    assert (world.site.connections, world.site.body_bytes, client.transport.value()) == (0, 0, b"")
    assert len(world.clock.getDelayedCalls()) == timers


@pytest.mark.parametrize(
    ("message", "status", "words"),
    [
        ("{", 400, "not JSON"),
        ("[]", 422, "object"),
        ("{}", 422, '"start", "input"'),
        ('{"type": "input", "text": "x"}', 422, "first message"),
        ('{"type": "start", "request": {"sorce": "x"}}', 422, "source"),
        ('{"type": "start", "request": {"source": "x", "tests": [{}, {}]}}', 422, "POST /v1/run"),
        ('{"type": "start", "request": {"source": "x"}, "token": "a\\nb"}', 422, "no token"),
        ("x" * 1_000_001, 413, "larger than 1000000"),
        ('{"type": "start", "request": {"source": "x", "trace": true}}', 422, "has no trace"),
    ],
    ids=range(9),
)
def test_a_wrong_first_message_is_explained(world, message, status, words):
    client = world.connect()
    client.send_event(events.TextMessage(message))
    problem = problem_of(client)
    assert (problem["status"], words in problem["detail"], world.events) == (status, True, [])
    assert world.site.body_bytes == 0


@pytest.mark.parametrize(
    ("messages", "status"),
    [
        ([{"type": "input"}], 422),
        ([{"type": "input", "base64": "?"}], 422),
        ([{"type": "start", "request": REQUEST}], 422),
        ([{"type": "end_input"}, {"type": "input", "text": "x"}], 422),
        ([{"type": "input", "text": "x" * (INPUT_BYTES_MAX + 1)}], 413),
        ([{"type": "input", "text": "x" * INPUT_BYTES_MAX}] * 17, 422),
    ],
)
def test_refused_input_ends_the_program(world, messages, status):
    client = world.running()
    for message in messages:
        client.send(**message)
    assert (problem_of(client)["status"], world.is_cancelled()) == (status, True)


def test_a_refusal_of_the_cluster_says_when_to_retry(world):
    client = world.start()
    world.answer(Refusal(reason=RefusalReason.OVERLOADED, message="full", retry_after_s=3))
    last = client.take()[-1]
    assert (last["problem"]["verdict"], last["retry_after_s"], client.code) == ("overloaded", 3, 4503)


def test_unit_tests_run_without_a_dialogue(world):
    world.start(request=REQUEST | {"unit_tests": True})
    assert world.options.dialogue is None


def test_a_token_is_needed_in_the_handshake_or_in_the_first_message(world):
    world.require_tokens()
    assert world.connect(Authorization="Bearer eve").status == 401
    assert [problem_of(world.start(**token))["status"] for token in ({}, {"token": "eve"})] == [401, 401]
    assert not world.events
    world.connect(Authorization="Bearer bob").send(type="start", request=REQUEST)
    world.start(token="ann")
    assert [event.tenant for event in world.events] == ["bob", "ann"]


def test_each_start_counts_once_towards_the_rate(world):
    world.require_tokens()
    world.running(token="ann")
    world.connect(Authorization="Bearer ann").send(type="start", request=REQUEST)
    (refusal,) = world.start(token="ann").take()
    assert (refusal["problem"]["status"], refusal["retry_after_s"], len(world.events)) == (429, 1, 2)
    assert world.connect(Authorization="Bearer ann").status == 429


def test_uploads_are_those_of_the_token_in_the_message(world):
    world.require_tokens()
    sha256 = hashlib.sha256(b"x").hexdigest()
    world.fetch("PUT", f"/v1/files/{sha256}", data=b"x", headers={"Authorization": "Bearer ann"})
    request = REQUEST | {"files": {"a.txt": {"sha256": sha256}}}
    assert "not uploaded" in problem_of(world.start(request=request, token="bob"))["detail"]
    assert [message["type"] for message in world.start(request=request, token="ann").take()] == ["queued"]


def test_revoking_a_token_ends_only_its_programs(world):
    world.require_tokens()
    bob, ann = world.running(token="bob"), world.running(token="ann")
    world.access.replace([BOB])
    assert (problem_of(ann)["status"], world.is_cancelled(), ann.transport.aborting) == (401, True, False)
    assert (bob.take(), bob.code, world.events[2:]) == ([], None, [RequestAbandoned(2)])


def test_strangers_take_no_memory_from_requests_and_no_connection_from_programs():
    world = World(connections_max=4)
    world.require_tokens()
    ann = world.running(token="ann")
    strangers = [world.connect() for _ in range(4)]
    strangers[-1].send_event(events.TextMessage("x" * 900_000, message_finished=False))
    assert (world.site.body_bytes, strangers[0].transport.aborting, ann.transport.aborting) == (
        0,
        True,
        False,
    )
    refusal = problem_of(world.start(token="ann"))
    assert refusal["status"] == 503
    assert refusal["detail"].endswith("(gateway.connections_max)")
    world.clock.advance(START_S)
    assert problem_of(strangers[-1])["status"] == 408


def test_a_program_that_waits_for_a_busy_gateway_is_not_late(world, monkeypatch):
    punctual, silent = world.connect(), world.connect()
    queued = []
    monkeypatch.setattr(world.site.time_budget, "do", queued.append)
    punctual.send_event(events.TextMessage(json.dumps({"type": "start", "request": REQUEST})))
    world.clock.advance(START_S)
    for work in queued:
        work()
    assert [message["type"] for message in punctual.take()] == ["queued"]
    assert problem_of(silent)["status"] == 408


@pytest.mark.parametrize("path", ["/v1/connect", "/api/v2/connect"])
def test_only_permitted_pages_connect(path):
    world = World(cors_origins=("https://blog.example",))
    origins = ("http://localhost", "https://blog.example", "https://evil.example", "null")
    assert [world.connect(path, Origin=origin).status for origin in origins] == [101, 101, 403, 403]


@pytest.mark.parametrize(
    ("headers", "status"), [(b"", b"426"), (b"Upgrade: websocket\r\nConnection: upgrade\r\n", b"400")]
)
def test_a_request_that_is_no_handshake_is_refused(world, headers, status):
    response = Connection(world.site).send(b"GET /v1/connect HTTP/1.1\r\nHost: localhost\r\n%b\r\n" % headers)
    assert response.split()[1] == status


def test_nothing_is_written_while_the_client_does_not_read(world):
    client = world.running()
    client.connection.protocol.pauseProducing()
    world.show(Output(Stream.STDOUT, 0, b"a"))
    world.answer(ended("ä".encode() * 200_000))
    world.clock.advance(PING_S)
    assert client.transport.value() == b""
    client.connection.protocol.resumeProducing()
    output, last = client.take()
    assert (output["text"], last["result"]["runs"][0]["stdout"]) == ("a", "ä" * 200_000)


def test_a_client_that_does_not_read_can_cancel_and_is_disconnected(world):
    client = world.running()
    client.connection.protocol.pauseProducing()
    world.show(Output(Stream.STDOUT, 0, b"a"))
    client.send(type="cancel")
    assert world.is_cancelled()
    world.clock.pump(STALLING)
    assert client.transport.aborting


def test_unread_output_is_bounded(monkeypatch):
    monkeypatch.setattr("cluster.gateway.routes.socket_session.RESPONSE_BYTES_MAX", 1_000_000)
    world = World()
    client = world.running()
    client.connection.protocol.pauseProducing()
    world.show(Output(Stream.STDOUT, 0, b"a" * 600_000))
    assert world.is_cancelled()
    client.connection.protocol.resumeProducing()
    assert "unread output" in problem_of(client)["detail"]


def test_reading_pauses_while_frames_wait_and_a_flood_of_them_closes(world):
    client = world.running()
    ping = client.frames.send(events.Ping(b"x" * 100))
    client.connection.send(ping * (2 * max(OVERHEAD_BYTES, BACKLOG_BYTES) // len(ping)))
    assert client.transport.producerState == "paused"
    client.take()
    assert (client.code, client.transport.disconnecting) == (1008, True)


def test_a_silent_connection_gets_pings_and_outlives_the_idle_timeout(world):
    client = world.running()
    world.clock.pump([PING_S] * 20)
    assert (client.take(), client.pings, client.transport.disconnecting) == ([], 20, False)


def test_at_shutdown_a_program_may_end_and_the_others_are_closed(world):
    unstarted, client = world.connect(), world.running()
    world.site.table.leave()
    client.send(type="input", text="x")
    world.answer(ended())
    world.site.table.flush()
    assert (world.typed, client.take()[-1]["type"], client.code) == ([(b"x", False)], "result", 1000)
    assert (unstarted.take(), unstarted.code) == ([], 1001)
    assert client.transport.disconnecting and unstarted.transport.disconnecting


def test_live_windows_pass_frames_acknowledgements_and_events(world):
    client = world.running(**LIVE_WINDOWS)
    assert world.events[-1].program.options.live_windows
    world.show(Painted(ScreenFrame(2, (), (Patch(3, 0, 1, b"\xff"),), full=True)))
    patches = [{"window": 3, "x": 0, "y": 1, "png": "/w=="}]
    frame = {"number": 2, "windows": [], "patches": patches, "full": True}
    assert client.take() == [{"type": "frame", "job": JOB, **frame}]
    client.send(type="frame_ack", number=2)
    assert world.screen_input == [((), 2)]
    client.send(type="window_events", events=[CLOSE])
    assert [event.kind for event in world.screen_input[1][0]] == ["close"]


def test_a_frame_does_not_split_a_character_of_the_output(world):
    client = world.running(**LIVE_WINDOWS)
    painted = Painted(ScreenFrame(1, (), (), full=True))
    world.show(Output(Stream.STDOUT, 0, b"\xc3"), painted, Output(Stream.STDOUT, 1, b"\xa4"))
    assert client.take()[-1]["text"] == "ä"


@pytest.mark.parametrize("fields", [{}, {"display": "console"}])
def test_live_windows_need_a_display_with_windows(world, fields):
    client = world.start(request=REQUEST | fields, live_windows=True)
    assert '"windows" or "auto"' in problem_of(client)["detail"]


def test_live_windows_are_accepted_for_a_request_that_the_parser_makes_headless(world):
    java = {"properties": {"java.awt.headless": "true"}}
    world.running(request=REQUEST | {"display": "auto", "java": java}, live_windows=True)
    assert not world.events[-1].program.options.live_windows


@pytest.mark.parametrize(
    ("start", "sent"),
    [
        ({}, [CLOSE]),
        (LIVE_WINDOWS, [CLOSE | {"buton": 1}]),
        (LIVE_WINDOWS, [CLOSE | {"x": 10**6}]),
        (LIVE_WINDOWS, [CLOSE] * (EVENTS_MAX + 1)),
    ],
)
def test_invalid_window_events_end_the_program(world, start, sent):
    client = world.running(**start)
    client.send(type="window_events", events=sent)
    assert problem_of(client)["status"] == 422
    assert world.is_cancelled()


def test_too_many_window_events_end_the_program(world):
    client = world.running(**LIVE_WINDOWS)
    world.show(EventsRefused())
    assert problem_of(client)["status"] == 429
    assert world.is_cancelled()


def test_stop_before_the_program_starts_cancels_it(world):
    client = world.start()
    client.send(type="stop")
    assert problem_of(client)["verdict"] == "cancelled"
    assert world.is_cancelled()
