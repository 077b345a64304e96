"""Piston's WebSocket `/api/v2/connect`, from the client's bytes to the core's interface."""

import pytest

from cluster.core.dialogue_events import Output, Restarted, Waiting
from cluster.gateway.routes.socket_session import START_S
from cluster.wire.jobs import Compilation, JobResult, Stream, Verdict
from tests.support.gateway.connect_world import CLIENTS, INIT, World, ended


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


def test_piston_has_a_dialogue_in_its_own_messages(world):
    client = world.piston()
    assert world.arrived().program.inputs[0].stdin == b""
    world.show(Output(Stream.STDOUT, 0, "ä? ".encode()), Waiting(0))
    client.send(type="data", stream="stdin", data="1\n")
    client.send(type="signal", signal="SIGWINCH")
    client.send(type="unknown")
    world.answer(ended("ä? ".encode(), Verdict.RUNTIME_ERROR, 3))
    assert client.take() == [
        {"type": "data", "stream": "stdout", "data": "ä? "},
        {"type": "exit", "stage": "run", "code": 3, "signal": None},
    ]
    assert (world.typed, client.code) == ([(b"1\n", False)], 4999)


def test_piston_gets_compile_errors_on_stderr(world):
    client = world.piston()
    world.answer(JobResult(verdict=Verdict.COMPILE_ERROR, compilation=Compilation(text="error: no")))
    data, last = client.take()
    assert (data["stream"], data["data"], last["code"]) == ("stderr", "error: no", 1)


@pytest.mark.parametrize(
    ("message", "code"),
    [
        (INIT, 4000),
        ({"type": "data", "stream": "stdin", "data": 1}, 4002),
        ({"type": "data", "stream": "stdout", "data": ""}, 4004),
        ({"type": "signal", "signal": ["SIGNONE"]}, 4005),
        ({"type": "signal", "signal": "SIGINT"}, 4999),
    ],
)
def test_piston_has_its_close_codes(world, message, code):
    client = world.piston()
    client.send(**message)
    assert (client.code, world.is_cancelled()) == (code, True)


def test_piston_needs_a_valid_init_and_reports_a_restart(world):
    early, wrong, silent = (world.connect("/api/v2/connect") for _ in range(3))
    early.send(type="data", stream="stdin", data="")
    wrong.send(**INIT | {"language": "cobol"})
    assert wrong.take() == [{"type": "error", "message": "cobol-* runtime is unknown"}]
    world.clock.advance(START_S)
    assert (silent.take(), silent.code, wrong.code, early.code) == ([], 4001, 4002, 4003)
    client = world.piston()
    world.show(Restarted("lost"))
    assert (client.take(), world.is_cancelled()) == ([{"type": "error", "message": "lost"}], True)
