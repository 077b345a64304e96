"""The note about a long wait for a further JDK."""

from types import SimpleNamespace

import pytest

from cluster.api.schemas import JavaAsked, RunRequest, Runtime
from cluster.cli import jdk_wait
from cluster.errors import Unavailable


@pytest.fixture
def wait(monkeypatch, capsys):
    """Let the time pass for a program that asks for a JDK, where 17 is the default; return the note."""
    timers = []

    def create_thread(target, daemon):
        return SimpleNamespace(start=lambda: timers.append(target))

    def wait(java, versions=("17.0.9", "25.0.1"), has_response=False):
        def fetch_runtimes(_gateway, _token):
            if not versions:
                raise Unavailable("no gateway")
            runtimes = [Runtime("java", version, (1,), 1) for version in versions]
            return SimpleNamespace(runtimes=runtimes, default_java=17)

        monkeypatch.setattr(jdk_wait, "fetch_runtimes", fetch_runtimes)
        with jdk_wait.explain_jdk_wait(RunRequest(java=java), "gateway", None) as end_wait:
            if has_response:
                end_wait()
            for timer in timers:
                timer()
        return capsys.readouterr().err

    monkeypatch.setattr(jdk_wait, "NOTE_AFTER_S", 0)
    monkeypatch.setattr(jdk_wait, "Thread", create_thread)
    return wait


@pytest.mark.parametrize("version", [25, "25.0.1"])
def test_wait_for_a_further_jdk_gets_a_note(wait, version):
    assert wait(JavaAsked(version=version)).startswith("note: waiting for Java 25. ")


@pytest.mark.parametrize("java", [JavaAsked(), JavaAsked(version=17), JavaAsked(version=99)])
def test_wait_for_the_default_or_a_missing_jdk_gets_no_note(wait, java):
    assert wait(java) == ""


def test_program_that_runs_silently_gets_no_note(wait):
    assert wait(JavaAsked(version=25), has_response=True) == ""


def test_unavailable_gateway_gets_no_note(wait):
    assert wait(JavaAsked(version=25), versions=()) == ""
