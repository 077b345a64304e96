"""Invokes commands in this process, and a stand-in gateway for them."""

from __future__ import annotations

import http.server
import json
from typing import Any, ClassVar

import pytest
from click.testing import CliRunner, Result

from cluster.cli import main


class Gateway(http.server.BaseHTTPRequestHandler):
    """A stand-in gateway that answers every program as the test has set it."""

    status = 200
    body = b"answer"
    headers_sent: ClassVar[dict[str, str]] = {}
    asked: ClassVar[list[tuple[str, str]]] = []
    tokens: ClassVar[list[str | None]] = []
    before: ClassVar[list[tuple[str, dict[str, object]]]] = []

    def do_GET(self) -> None:
        """Send the answer that the test has set."""
        self.send_response(self.status)
        self.end_headers()
        self.wfile.write(self.body)

    def do_POST(self) -> None:
        """Record the request; send the answer that the test has set."""
        body = self.rfile.read(int(self.headers["Content-Length"]))
        self.asked.append((self.headers["Content-Type"], body.decode()))
        self.tokens.append(self.headers["Authorization"])
        self.send_response(self.status)
        if (
            self.status == 200
            and self.headers["Accept"] == "text/event-stream"
            and self.body[:7] == b'{"job":'
        ):
            self.send_header("Content-Type", "text/event-stream")
            self.end_headers()
            self.wfile.write(_stream(json.loads(self.body), self.before))
            return
        for name, value in self.headers_sent.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(self.body)

    def log_message(self, *_arguments: object) -> None:
        """Say nothing."""


def _stream(result: dict[str, Any], before: list[tuple[str, dict[str, object]]]) -> bytes:
    """Return a result as the events of a gateway; those in `before` come before the program's output."""
    told: list[tuple[str, dict[str, object]]] = [("queued", {"job": "j", "age_s": 0}), *before]
    for number, run in enumerate(result["runs"]):
        for stream in ("stdout", "stderr"):
            text = {"base64": run[f"{stream}_base64"]} if f"{stream}_base64" in run else {}
            text = text or {"text": run.get(stream, "")}
            told.append(("output", {"job": "j", "run": number, "stream": stream, "offset": 0, **text}))
    told.append(("verdict", {"job": "j", "status": "finished", "age_s": 1, "result": result}))
    lines = [f"id: 1\nevent: {name}\ndata: {json.dumps(data)}\n\n: alive\n\n" for name, data in told]
    return "".join(lines).encode()


def set_response(monkeypatch: pytest.MonkeyPatch, status: int, body: str, **headers: str) -> None:
    monkeypatch.setattr(Gateway, "status", status)
    monkeypatch.setattr(Gateway, "body", body.encode())
    monkeypatch.setattr(
        Gateway, "headers_sent", {key.replace("_", "-"): text for key, text in headers.items()}
    )


def invoke(*arguments: str, stdin: bytes = b"") -> Result:
    return CliRunner().invoke(main, arguments, input=stdin)
