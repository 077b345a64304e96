"""Fixtures of the commands' tests."""

from __future__ import annotations

import http.server
import threading
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.support.clients.cli import Gateway
from tests.support.network.listeners import listening


@pytest.fixture
def dead_port() -> Iterator[int]:
    """The port of a listener that closes each connection without a response."""
    with listening() as url:
        yield int(url.rpartition(":")[2])


@pytest.fixture
def gateway(monkeypatch: pytest.MonkeyPatch) -> Iterator[str]:
    """A stand-in gateway's address."""
    monkeypatch.setattr(Gateway, "asked", [])
    monkeypatch.setattr(Gateway, "tokens", [])
    monkeypatch.setattr(Gateway, "before", [])
    server = http.server.HTTPServer(("127.0.0.1", 0), Gateway)
    thread = threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.01})
    thread.start()
    yield f"http://127.0.0.1:{server.server_port}"
    server.shutdown()
    thread.join()
    server.server_close()


@pytest.fixture
def program(tmp_path: Path) -> str:
    """A source file."""
    file = tmp_path / "P.java"
    file.write_text("public class P {}", encoding="utf-8")
    return str(file)
