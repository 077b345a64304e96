"""The note about a wait for a JDK."""

from threading import Event
from types import SimpleNamespace

import pytest

from cluster.api.schemas import RunRequest
from cluster.cli import jdk_wait, terminal_dialogue
from cluster.errors import Unavailable


@pytest.fixture
def wait(monkeypatch, capsys):
    """Let the gateway give these responses one by one; return the notes."""

    def wait(*responses):
        left = list(responses)
        are_used = Event()

        def fetch_runtimes(_gateway):
            if not left:
                are_used.set()
            response = left.pop(0) if left else ()
            if isinstance(response, Exception):
                raise response
            return SimpleNamespace(preparations=response)

        monkeypatch.setattr(jdk_wait, "fetch_runtimes", fetch_runtimes)
        with jdk_wait.explain_jdk_wait("gateway"):
            assert are_used.wait(30)
        return [line.partition(".")[0] for line in capsys.readouterr().err.splitlines()]

    monkeypatch.setattr(jdk_wait, "POLL_S", 0.001)
    return wait


def test_each_preparation_gets_one_note(wait):
    assert wait((), ("Java 25",), ("JUnit", "Java 25")) == ["note: Java 25", "note: JUnit"]


def test_wait_without_a_preparation_gets_no_note(wait):
    assert wait((), Unavailable("no gateway")) == []


def test_run_in_a_terminal_prints_the_note_before_the_program_is_compiled(monkeypatch):
    is_printed = Event()

    def open_dialogue(*_arguments):
        assert is_printed.wait(5)
        raise Unavailable("no gateway")

    monkeypatch.setattr(jdk_wait, "POLL_S", 0.001)
    monkeypatch.setattr(jdk_wait, "_fetch_preparations", lambda _gateway: ("Java 25",))
    monkeypatch.setattr(jdk_wait, "_print_note", lambda _preparation: is_printed.set())
    monkeypatch.setattr(terminal_dialogue, "send_to", open_dialogue)
    with pytest.raises(Unavailable):
        terminal_dialogue.run_in_terminal(
            "http://gateway", RunRequest(source="class A { }"), (), {}, bytearray(), fresh=False
        )
