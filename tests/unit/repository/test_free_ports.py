"""`make release` starts its clusters beside others."""

from __future__ import annotations

import socket
import subprocess
import sys
from pathlib import Path

import pytest

from cluster.local.cluster import HTTP_PORT

pytestmark = pytest.mark.exhaustive


def _choose_http_port():
    command = [sys.executable, "-m", "scripts.free_ports"]
    options = subprocess.check_output(command, cwd=Path(__file__).parents[3], text=True).split()
    assert options[::2] == ["--base-port", "--http-port"]
    return int(options[3])


def test_free_ports_avoids_the_default_port_and_one_in_use():
    first = _choose_http_port()
    with socket.create_server(("127.0.0.1", first)):
        assert len({HTTP_PORT, first, _choose_http_port()}) == 3
