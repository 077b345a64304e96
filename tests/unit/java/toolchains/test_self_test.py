"""Whether a failed self-test has a transient cause is decided by how its program ended, and how often."""

from __future__ import annotations

import signal
from types import SimpleNamespace

import pytest

from twisted.internet.defer import Deferred

from cluster.errors import HostExhausted
from cluster.java.toolchains.self_test import ALIKE, RetryRule, run_self_test
from cluster.java.vm.protocol import SUCCEEDED, CompilerResponse
from cluster.limits import Limits
from cluster.wire.jobs import Run, Verdict

KILLED = Run(Verdict.SIGNALLED, message="the JVM was ended by SIGKILL", signal=signal.SIGKILL)
FILTERED = Run(Verdict.SIGNALLED, message="the JVM was ended by SIGSYS", signal=signal.SIGSYS)
TOO_SMALL = Run(Verdict.MEMORY_LIMIT, "native", message="used more memory than 32 MiB")
SILENT = Run(
    Verdict.INTERNAL_ERROR, message="the JVM did not start: it printed nothing and ended with exit code 1"
)


def transient(*runs: Run, complaint: str = "") -> list[bool]:
    """Return, for each result of one node's successive self-tests, whether its cause counts as transient."""
    retry_rule = RetryRule()
    return [isinstance(retry_rule.fault(run, complaint, namespaces=True), HostExhausted) for run in runs]


@pytest.mark.parametrize(
    "run",
    [
        KILLED,
        Run(Verdict.TIME_LIMIT, "wall", signal=signal.SIGKILL),
        Run(Verdict.EXPIRED, signal=signal.SIGKILL),
        Run(Verdict.INTERNAL_ERROR, message="it was killed", signal=signal.SIGKILL),
        Run(Verdict.SIGNALLED, signal=signal.SIGABRT, stderr=b"# There is insufficient memory for the JRE"),
    ],
)
def test_a_host_without_time_or_memory_is_tried_for_ever(run: Run) -> None:
    assert transient(*[run] * 20) == [True] * 20


@pytest.mark.parametrize("run", [FILTERED, TOO_SMALL, SILENT])
def test_what_ends_alike_every_time_is_for_ever(run: Run) -> None:
    """The cause is permanent: the system call filter kills the JVM, or no JVM fits in the memory cap."""
    assert transient(*[run] * ALIKE) == [True] * (ALIKE - 1) + [False]
    said = str(RetryRule().fault(run, "bwrap: No permissions to create a new namespace", namespaces=True))
    assert run.message in said
    assert "forbids the sandbox" in said


def test_ends_that_differ_are_a_host_in_need() -> None:
    assert all(transient(*[FILTERED, KILLED, TOO_SMALL] * ALIKE))


def test_a_complaint_says_itself_whether_it_may_pass() -> None:
    assert transient(SILENT, complaint="Could not reserve enough space for object heap") == [True]
    assert transient(SILENT, complaint="Unrecognized VM option") == [False]


@pytest.mark.parametrize("concurrently", [False, True])
def test_files_are_prepared_during_the_warm_up_only_on_request(concurrently):
    compilation = Deferred()
    compiler = SimpleNamespace(start=lambda: None, compile=lambda *_: compilation)
    preparations = []

    def prepare():
        preparations.append(Deferred())
        return preparations[-1]

    options = {"namespaces": True, "concurrently": concurrently}
    Deferred.fromCoroutine(run_self_test(None, compiler, None, Limits(), prepare, RetryRule(), **options))
    assert len(preparations) == int(concurrently)
    compilation.callback(CompilerResponse(1, SUCCEEDED, "", (), "", {"Probe": b""}))
    assert len(preparations) == 1
