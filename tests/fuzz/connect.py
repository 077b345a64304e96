"""Fuzz targets for the WebSockets: the message parser, and everything after a handshake."""

from __future__ import annotations

import json
from collections.abc import Iterator

from wsproto import events

from cluster.api.interactive import INPUT_BYTES_MAX
from cluster.core.events import RequestAbandoned
from cluster.gateway.parsing.connect_messages import parse_command, parse_start
from cluster.gateway.problems import HttpProblem
from tests.fuzz.bodies import BYTES_MAX, PISTON, V1
from tests.fuzz.http import _gateways
from tests.fuzz.target import Target, require
from tests.support.gateway.web_socket import WebSocketClient, site_of

_START = {"type": "start", "request": V1[0], "fresh": True}
_COMMANDS = (
    {"type": "input", "text": "ä\n"},
    {"type": "input", "base64": "/w=="},
    {"type": "end_input"},
    {"type": "stop"},
    {"type": "cancel"},
)
_WINDOWS = (
    {"type": "start", "request": {"source": "class A {}", "display": "auto"}, "live_windows": True},
    {"type": "frame_ack", "number": 1},
    {"type": "window_events", "events": [{"kind": "key_down", "window": 1, "key": 65, "text": "a"}]},
)
_PISTON = (
    {"type": "init", **PISTON},
    {"type": "data", "stream": "stdin", "data": "1\n"},
    {"type": "signal", "signal": "SIGINT"},
)


def message(data: bytes) -> None:
    """Parse the data as a first message, and as a later one."""
    for parse in (parse_start, parse_command):
        try:
            parsed = parse(data)
        except HttpProblem as problem:
            require(problem.status in {400, 413, 422}, "a refusal blames the client")
            require(0 < len(problem.detail.encode()) < 2000, "its reason is short text")
        else:
            require(not isinstance(parsed, bytes) or len(parsed) <= INPUT_BYTES_MAX, "input is bounded")


def session(data: bytes) -> None:
    """Send each line as a message, or as raw frames if it begins with a zero; byte 0 selects the path."""
    gateway, _asking, logged = _gateways()
    gateway.events.clear()
    gateway.observer.responses.clear()
    site = site_of(gateway)
    client = WebSocketClient(gateway, site, "/api/v2/connect" if data[:1] == b"p" else "/v1/connect")
    for line in data[1:].split(b"\n"):
        if client.code is None and line.startswith(b"\0"):
            client.send_bytes(line[1:])
        elif client.code is None:
            client.send_event(events.BytesMessage(line))
    require(client.code not in {1011, 4500}, "a bad message is its sender's fault")
    client.connection.gone()
    gateway.clock.advance(3600)
    require(site.connections == site.body_bytes == 0, "no connection and no message stays")
    require(
        not gateway.events or isinstance(gateway.events[-1], RequestAbandoned), "the program is cancelled"
    )
    require(not logged.take(), "nothing fails unseen")


def _seeds_message() -> Iterator[bytes]:
    return (json.dumps(each).encode() for each in (_START | {"token": "jc_x"}, *_COMMANDS, *_WINDOWS))


def _seeds_session() -> Iterator[bytes]:
    for path, messages in ((b"v", (_START, *_COMMANDS)), (b"v", _WINDOWS), (b"p", _PISTON)):
        yield path + b"\n".join(json.dumps(each).encode() for each in messages)
    mask = bytes(4)
    yield b"v\0\x01\x81%b{\x89\x80%b\x80\x81%b}\x89\x80%b\n\0\x88\x82%b\x03\xe8" % ((mask,) * 5)
    yield b"v\0\x81\x81%b\xff\n\0\x81\x00" % mask


TARGETS = (
    Target("connect_message", "a message is decoded or refused", message, _seeds_message, BYTES_MAX),
    Target("connect", "no fault of ours, nothing stays", session, _seeds_session, BYTES_MAX),
)
