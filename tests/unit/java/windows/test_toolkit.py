"""A JDK's first screens: which results of the self-test count, and for how long."""

from __future__ import annotations

from unittest.mock import AsyncMock, Mock

import pytest

from twisted.internet.defer import Deferred

from cluster.java.execution.compiled_program import CompiledProgram
from cluster.java.windows import toolkit
from cluster.wire.hints import DISPLAY_UNAVAILABLE
from cluster.wire.jobs import Compilation, JobResult, Run, Verdict
from cluster.wire.windows import Picture
from tests.support.windows.screen_messages import create_png

CLASSES = {"Screen": b"class"}
PASSED = Run(Verdict.OK, windows=(Picture("", 1, 1, create_png(1, 1, bytes.fromhex("3060c0"))),))


class Worker:
    """A JDK whose compiler and probes have scripted results."""

    def __init__(self):
        self.toolchain = Mock(release=21, tested_toolkit=None)
        self.compile = AsyncMock(return_value=CLASSES)
        self.probe = AsyncMock(return_value=PASSED)
        self.work = None

    def provide(self):
        self.work = Mock(toolchain=self.toolchain, toolkit=None)
        self.work.create_helper.return_value.run = self.probe
        return Deferred.fromCoroutine(
            toolkit.provide_screen(self.work, CompiledProgram(Compilation(), {}))
        ).result


@pytest.fixture
def worker(monkeypatch):
    worker = Worker()
    monkeypatch.setattr(toolkit, "compile_harness_part", worker.compile)
    monkeypatch.setattr(toolkit, "compile_program", AsyncMock(return_value=Mock()))
    return worker


def test_a_passed_self_test_is_not_repeated(worker):
    worker.provide()
    assert worker.provide().compilation.hints == ()
    assert worker.work.toolkit == CLASSES
    assert worker.compile.call_count == 1
    assert worker.probe.call_count == 1


@pytest.mark.parametrize(
    ("run", "cause"),
    [
        (Run(Verdict.RUNTIME_ERROR, exit_code=3), "fonts"),
        (Run(Verdict.RUNTIME_ERROR, exit_code=1), "jdk"),
        (Run(Verdict.SIGNALLED), "jdk"),
        (Run(Verdict.OK, windows=()), "jdk"),
        (Run(Verdict.OK, windows=(Picture("", 1, 1, create_png(1, 1)),)), "jdk"),
    ],
)
def test_a_failed_self_test_leaves_only_its_own_job_headless_and_uncached(worker, run, cause):
    worker.probe.side_effect = [run, PASSED]
    compilation = worker.provide().compilation
    assert [hint.code for hint in compilation.hints] == [DISPLAY_UNAVAILABLE]
    assert compilation.hints[0].parameters == {"used": 21, "cause": cause}
    assert compilation.varies
    assert worker.work.toolkit is None
    worker.provide()
    assert worker.work.toolkit == CLASSES


def test_a_self_test_at_its_time_limit_neither_fails_nor_passes(worker):
    worker.probe.return_value = Run(Verdict.TIME_LIMIT)
    assert worker.provide().compilation.hints == ()
    assert worker.work.toolkit == CLASSES
    assert worker.toolchain.tested_toolkit is None


def test_a_toolkit_that_does_not_compile_gives_a_hint_with_the_error(worker):
    worker.compile.return_value = JobResult(Verdict.INTERNAL_ERROR, "no such peer")
    assert "no such peer" in worker.provide().compilation.hints[0].message
    assert worker.work.toolkit is None


def test_a_job_that_is_cancelled_while_the_toolkit_compiles_ends(worker):
    worker.compile.return_value = JobResult(Verdict.CANCELLED, "cancelled")
    assert worker.provide().verdict is Verdict.CANCELLED


def test_the_result_of_each_self_test_is_recorded_with_the_jdk(worker):
    worker.probe.side_effect = [Run(Verdict.RUNTIME_ERROR, exit_code=3), Run(Verdict.TIME_LIMIT), PASSED]
    for _ in range(3):
        worker.provide()
    recorded = [call.args for call in worker.toolchain.record_self_test.call_args_list]
    assert recorded == [("windows", "it finds no fonts"), ("windows", "")]
