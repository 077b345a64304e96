"""The clients of interactive programs against servers that refuse the WebSocket."""

import contextlib
import json
import sys

import pytest
from wsproto import ConnectionType, WSConnection
from wsproto.events import AcceptConnection, TextMessage

from cluster.client import Client, NotInteractive, Rejected
from cluster.client.calls import Calls
from cluster.client.dialogue_protocol import DialogueProtocol
from cluster.errors import Unavailable
from tests.support.clients.raw_http import AT_ONCE, BAD_GATEWAY, FINISHED, events, read_request, response
from tests.support.clients.terminal import Terminal
from tests.support.network.listeners import listening


@pytest.fixture
def serve():
    def start(*responses):
        left, requests = list(responses), []

        def handle(connection):
            requests.append(read_request(connection))
            connection.sendall(left.pop(0))

        return stack.enter_context(listening(handle)), requests

    with contextlib.ExitStack() as stack:
        yield start


@pytest.mark.exhaustive
@pytest.mark.parametrize("status", [404, 426])
def test_run_in_a_terminal_falls_back_where_there_is_no_web_socket(serve, tmp_path, status):
    url, requests = serve(response(status, "{}"), events(("verdict", FINISHED)))
    (tmp_path / "A.java").write_text("class A { Object in = System.in; }")
    command = (sys.executable, "-m", "cluster.cli", "run", "--gateway", f"{url}/java", tmp_path / "A.java")
    with Terminal(*command) as terminal:
        assert terminal.finish() == 0
    assert ("forward WebSockets" in terminal.screen, "--stdin" in terminal.screen) == (True, True)
    assert [line for line, _ in requests] == ["GET /java/v1/connect", "POST /java/v1/run"]


def test_connect_retries_a_busy_gateway_and_reports_a_wrong_token(serve):
    url, requests = serve(response(503, "busy"), BAD_GATEWAY, response(401, "unknown token"))
    with pytest.raises(Rejected, match="unknown token"):
        Client(url, token="t", retry=AT_ONCE).connect("a")
    assert [headers["Authorization"] for _, headers in requests] == ["Bearer t"] * 3


@pytest.mark.parametrize("started", [False, True])
def test_a_lack_of_workers_causes_no_fallback_to_an_ordinary_run(started):
    client = DialogueProtocol("http://gateway", Calls("").connect_encoded(b"{}", fresh=False))
    server = WSConnection(ConnectionType.SERVER)
    server.receive_data(client.open())
    client.receive(server.send(AcceptConnection()))
    detail = "no worker is alive"
    problem = {"type": "about:blank", "title": "", "status": 503, "detail": detail, "verdict": "no_worker"}
    waiting = [{"type": "waiting", "job": "a", "input_bytes": 0}] if started else []
    for message in (*waiting, {"type": "error", "problem": problem}):
        client.receive(server.send(TextMessage(json.dumps(message))))
    assert isinstance(client.error, Unavailable)
    assert detail in str(client.error)
    assert not isinstance(client.error, NotInteractive)
