"""A fake gateway whose WebSockets are driven byte by byte."""

import attrs

from cluster.config import CompatSettings, GatewaySettings
from cluster.config.tokens import Token, digest_of
from cluster.core.dialogue_events import Compiled
from cluster.core.events import RequestAbandoned
from cluster.wire.jobs import Compilation, JobResult, Run, Verdict
from tests.support.gateway.fake_gateway import Gateway, a_view
from tests.support.gateway.web_socket import WebSocketClient, site_of

SOURCE = "class Main { public static void main(String[] a) {} }"
REQUEST = {"source": SOURCE}
INIT = {"type": "init", "language": "java", "version": "*", "files": [{"content": SOURCE}], "stdin": "x"}
ANN, BOB = (Token(name=name, sha256=digest_of(name), rate=1.0, burst=2) for name in ("ann", "bob"))
CLIENTS = []


class World(Gateway):
    """A gateway whose core is played by the test."""

    def __init__(self, **settings):
        compat = CompatSettings(interfaces=("piston",))
        super().__init__(GatewaySettings(compat=compat, request_bytes=1_000_000, **settings))
        self.view = a_view(nodes=tuple(attrs.evolve(node, java="17.0.15") for node in self.view.nodes))
        self.site = site_of(self)
        self.typed = []
        self.screen_input = []
        self.options = None
        submit = self.requests.submit

        def record(program, options):
            self.options = options
            return submit(program, options)

        self.requests.submit = record

    def connect(self, path="/v1/connect", **headers):
        CLIENTS.append(WebSocketClient(self, self.site, path, **headers))
        return CLIENTS[-1]

    def start(self, **fields):
        client = self.connect()
        client.send(type="start", **{"request": REQUEST} | fields)
        return client

    def running(self, **fields):
        client = self.start(**fields)
        self.show(Compiled(Compilation()))
        assert [message["type"] for message in client.take()] == ["queued", "compiled"]
        return client

    def piston(self):
        client = self.connect("/api/v2/connect")
        client.send(**INIT)
        self.show(Compiled(Compilation()))
        assert client.take() == [
            {"type": "runtime", "language": "java", "version": "17.0.15"},
            {"type": "stage", "stage": "run"},
        ]
        return client

    def show(self, *shown):
        self.options.dialogue.show(
            shown,
            lambda data, end: self.typed.append((data, end)),
            lambda events, drawn: self.screen_input.append((events, drawn)),
        )

    def require_tokens(self):
        self.access.needed = True
        self.access.replace([ANN, BOB])

    def is_cancelled(self):
        self.clock.advance(0)
        return isinstance(self.events[-1], RequestAbandoned)


def ended(stdout=b"", verdict=Verdict.OK, exit_code=0):
    return JobResult(verdict=verdict, runs=(Run(verdict, stdout=stdout, exit_code=exit_code),))
