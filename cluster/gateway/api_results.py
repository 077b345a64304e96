"""Converts the runs, files and unit tests of a worker's result to the classes of the HTTP API."""

from __future__ import annotations

import base64
from typing import Any

from msgspec import UNSET

from cluster.api.returned_files import detect_media_type
from cluster.api.schemas import ReturnedFile, RunResult, UnitTestResult
from cluster.api.times import round_time
from cluster.wire.jobs import DataFile, Run, Stream, UnitTest


def run_result(run: Run) -> RunResult:
    """Return everything that is reported about a run, except its output, returned files and pictures."""
    return RunResult(
        verdict=run.verdict,
        detail=run.detail,
        message=run.message,
        value_truncated=run.value_truncated or UNSET,
        stdout_truncated=run.stdout_truncated,
        stderr_truncated=run.stderr_truncated,
        exit_code=run.exit_code,
        signal=run.signal,
        exited_early=run.exited_early or UNSET,
        stack=run.stack,
        wall_s=round_time(run.wall_s),
        cpu_s=round_time(run.cpu_s),
        peak_memory_bytes=run.peak_memory_bytes,
        shared_jvm=run.shared_jvm or UNSET,
        name=run.name or UNSET,
        points=UNSET if run.points_max is None else run.points,
        points_max=UNSET if run.points_max is None else run.points_max,
        score=UNSET if run.score is None else run.score,
        files_omitted=run.files_omitted or UNSET,
        files_removed=run.files_removed,
    )


def describe_output(stream: Stream, data: bytes) -> dict[str, Any]:
    """Return the fields of an `OutputEvent` for a stream's bytes: text, unless they are not UTF-8."""
    name = "stdout" if stream is Stream.STDOUT else "stderr"
    try:
        return {"stream": name, "text": data.decode()}
    except UnicodeDecodeError:
        return {"stream": name, "base64": base64.b64encode(data).decode()}


def describe_file(file: DataFile, *, content: bool = True) -> ReturnedFile:
    """Return a file as it is reported; without `content`, its `base64` is empty."""
    encoded = base64.b64encode(file.data).decode() if content else ""
    return ReturnedFile(file.name, len(file.data), detect_media_type(file.data), encoded)


def unit_test_result(test: UnitTest) -> UnitTestResult:
    """Return everything that is reported about a unit test."""
    return UnitTestResult(
        test_class=test.test_class,
        name=test.name,
        display_name=test.display_name,
        tags=test.tags,
        verdict=test.verdict,
        message=test.message,
        expected=test.expected,
        actual=test.actual,
        trace=test.trace,
        stdout=test.stdout.decode(errors="replace"),
        wall_s=round_time(test.wall_s),
        points=test.points,
        points_max=test.points_max,
        stderr=test.stderr.decode(errors="replace") or UNSET,
        stack=test.stack or UNSET,
        invocations=UNSET if test.invocations is None else test.invocations,
        invocations_passed=UNSET if test.invocations is None else test.invocations_passed,
    )
