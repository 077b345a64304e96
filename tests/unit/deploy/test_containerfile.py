"""The health check of the Containerfile asks the node itself, whatever proxy the environment names."""

import http.server
import json
import re
import subprocess
import sys
import threading
from pathlib import Path

import pytest

CONTAINERFILE = Path(__file__).resolve().parents[3] / "Containerfile"


@pytest.mark.parametrize(("status", "exit_code"), [(200, 0), (503, 1)])
def test_the_health_check_ignores_the_proxy(status, exit_code):
    paths = []

    class Node(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            paths.append(self.path)  # a request to a proxy has the whole URL here
            self.send_response(status)
            self.end_headers()

    _, *arguments = json.loads(re.search(r"^HEALTHCHECK .*\n +CMD (.*)", CONTAINERFILE.read_text(), re.M)[1])
    with http.server.HTTPServer(("127.0.0.1", 0), Node) as server:
        threading.Thread(target=server.handle_request, daemon=True).start()
        port = str(server.server_port)
        command = [sys.executable, *(each.replace("8888", port) for each in arguments)]
        done = subprocess.run(command, env={"http_proxy": f"http://127.0.0.1:{port}"})
    assert (paths, done.returncode) == (["/readyz"], exit_code)
