"""`submit` does not let a gateway that fails to respond delay the files."""

import socket

from cluster.teaching.cli.exercises import submit
from cluster.teaching.client.exercises import Link


def test_the_check_before_a_submission_is_skipped_if_no_response_comes(monkeypatch):
    monkeypatch.setattr(submit, "_VIEW_S", 0.05)
    with socket.create_server(("127.0.0.1", 0)) as silent:
        link = Link(f"http://127.0.0.1:{silent.getsockname()[1]}", "a" * 32, "1.abc")
        assert submit._read_view(str(link), is_needed=False) is None
