"""Results of submissions, in Judge0's attributes and fourteen statuses. Pure."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from datetime import UTC, datetime
from typing import Any

import attrs
import msgspec

from cluster.gateway.compat.judge0 import filesystem
from cluster.gateway.compat.judge0.attributes import KB, Submission, encoded, language_name
from cluster.gateway.core_bridge import JobResponse
from cluster.gateway.server.body_stream import CHUNK_BYTES
from cluster.gateway.suite_results import merged_output, printed_output
from cluster.wire.jobs import MAIN_CLASS_ADVICE, JobResult, Refusal, RefusalReason, Run, Verdict

IN_QUEUE, PROCESSING, ACCEPTED, WRONG_ANSWER, TIME_LIMIT, COMPILATION_ERROR = range(1, 7)
SIGSEGV, SIGXFSZ, SIGFPE, SIGABRT, NZEC, OTHER, INTERNAL_ERROR, EXEC_FORMAT_ERROR = range(7, 15)

STATUSES: Mapping[int, str] = {
    IN_QUEUE: "In Queue",
    PROCESSING: "Processing",
    ACCEPTED: "Accepted",
    WRONG_ANSWER: "Wrong Answer",
    TIME_LIMIT: "Time Limit Exceeded",
    COMPILATION_ERROR: "Compilation Error",
    SIGSEGV: "Runtime Error (SIGSEGV)",
    SIGXFSZ: "Runtime Error (SIGXFSZ)",
    SIGFPE: "Runtime Error (SIGFPE)",
    SIGABRT: "Runtime Error (SIGABRT)",
    NZEC: "Runtime Error (NZEC)",
    OTHER: "Runtime Error (Other)",
    INTERNAL_ERROR: "Internal Error",
    EXEC_FORMAT_ERROR: "Exec Format Error",
}


_BY_SIGNAL: Mapping[int, int] = {11: SIGSEGV, 25: SIGXFSZ, 8: SIGFPE, 6: SIGABRT}
_BY_VERDICT: Mapping[Verdict, int] = {
    Verdict.OK: ACCEPTED,
    Verdict.TIME_LIMIT: TIME_LIMIT,
    Verdict.OUTPUT_LIMIT: SIGXFSZ,
    Verdict.RUNTIME_ERROR: NZEC,
    Verdict.MEMORY_LIMIT: NZEC,
    Verdict.SIGNALLED: OTHER,
    # Only a job has these verdicts, or only a run that the worker judges. A submission's run has none.
    Verdict.COMPILE_ERROR: INTERNAL_ERROR,
    Verdict.WRONG_ANSWER: INTERNAL_ERROR,
    Verdict.CHECKER_ERROR: INTERNAL_ERROR,
    Verdict.TESTS_FAILED: INTERNAL_ERROR,
    # The cluster's own failures.
    Verdict.INTERNAL_ERROR: INTERNAL_ERROR,
    Verdict.WORKER_LOST: INTERNAL_ERROR,
    Verdict.CANCELLED: INTERNAL_ERROR,
    Verdict.EXPIRED: INTERNAL_ERROR,
}
_FILE_SIZE_SIGNAL = 25

DEFAULT_FIELDS = ("token", "time", "memory", "stdout", "stderr", "compile_output", "message", "status")

TEXTS = ("source_code", "stdin", "expected_output", "stdout", "stderr", "compile_output", "message")
"""The attributes that `base64_encoded=true` encodes."""

NOT_TEXT = "some attributes for {what} cannot be converted to UTF-8, use base64_encoded=true query parameter"


class NotText(Exception):
    """An attribute has bytes that JSON can't hold, and base64 was not asked for."""


@attrs.frozen
class Timestamps:
    """When a submission was created and finished, in Unix time; None while it has not finished."""

    created: float
    finished: float | None = None


class Ended(msgspec.Struct, frozen=True, kw_only=True):
    """How a submission ended. Memory in kilobytes, times in seconds; both are averages over its runs.

    Attributes:
        run: the run that decides the result.
    """

    status: int
    stdout: bytes | None = None
    stderr: bytes | None = None
    compile_output: bytes | None = None
    message: bytes | None = None
    exit_code: int | None = None
    exit_signal: int | None = None
    time: float | None = None
    wall_time: float | None = None
    memory: int | None = None
    run: Run | None = None


def ended_of(response: JobResponse, submission: Submission) -> Ended:
    """Translate a response into the result that Judge0 would give."""
    result = response.result
    if isinstance(result, Refusal) and result.reason is RefusalReason.UNSUPPORTED:
        return Ended(status=COMPILATION_ERROR, compile_output=result.message.encode())
    if isinstance(result, Refusal):
        return Ended(status=INTERNAL_ERROR, message=result.message.encode())
    text = result.compilation.text if result.compilation else ""
    compiled = text.replace(MAIN_CLASS_ADVICE, "").encode() or None
    run = _decisive_run(result)
    if result.verdict is Verdict.COMPILE_ERROR:
        return Ended(status=COMPILATION_ERROR, compile_output=compiled or result.message.encode())
    if run is not None and run.detail == "compile":
        return Ended(status=COMPILATION_ERROR, compile_output=b"Compilation time limit exceeded.")
    if run is None:
        return Ended(status=INTERNAL_ERROR, message=(result.message or result.verdict.value).encode())
    merged = submission.redirect_stderr_to_stdout
    stdout = _written(run, merged=merged)
    stderr = b"" if merged else run.stderr
    status = _status(run)
    cpu_s = max(one.cpu_s for one in result.runs)
    if submission.cpu_extra_time and cpu_s > submission.cpu_time_limit and status in {ACCEPTED, NZEC}:
        status = TIME_LIMIT
    if status == ACCEPTED and not _as_expected(result, submission):
        status = WRONG_ANSWER
    memory = sum(one.peak_memory_bytes for one in result.runs) // len(result.runs) // KB
    return Ended(
        status=status,
        stdout=stdout or None,
        stderr=stderr or None,
        compile_output=compiled,
        message=_message(run, status),
        exit_code=run.exit_code or 0,
        exit_signal=_FILE_SIZE_SIGNAL if status == SIGXFSZ else run.signal,
        time=sum(one.cpu_s for one in result.runs) / len(result.runs),
        wall_time=sum(one.wall_s for one in result.runs) / len(result.runs),
        memory=memory or None,
        run=run,
    )


def document(
    token: str,
    submission: Submission,
    ended: Ended | None,
    moments: Timestamps,
    fields: Sequence[str],
    *,
    base64: bool,
    version: str = "",
) -> dict[str, Any]:
    """Return the attributes that `fields` names, in that order.

    Raises:
        NotText: one of them is not UTF-8, and `base64` is False.
    """
    status = PROCESSING if ended is None else ended.status
    reported = ended or Ended(status=status)
    every: dict[str, Any] = {
        **msgspec.structs.asdict(submission),
        "token": token,
        "language": {"id": submission.language_id, "name": language_name(submission.language_id, version)},
        "cpu_time_limit": str(submission.cpu_time_limit),
        "cpu_extra_time": str(submission.cpu_extra_time),
        "wall_time_limit": str(submission.wall_time_limit),
        "enable_network": False,
        "callback_url": submission.callback_url or None,
        "additional_files": encoded(submission.additional_files) if "additional_files" in fields else None,
        "status_id": status,
        "status": {"id": status, "description": STATUSES[status]},
        "exit_code": reported.exit_code,
        "exit_signal": reported.exit_signal,
        "time": _decimal(reported.time),
        "wall_time": _decimal(reported.wall_time),
        "memory": reported.memory,
        "created_at": format_time(moments.created),
        "finished_at": format_time(moments.finished),
        filesystem.FIELD: (
            filesystem.encode_archive(reported.run) if reported.run and filesystem.FIELD in fields else None
        ),
    }
    for name in TEXTS:
        data = getattr(submission if name in _SENT else reported, name)
        every[name] = encoded(data) if base64 and name in fields else data
    chosen = {name: every[name] for name in fields}
    for name, value in chosen.items():
        if isinstance(value, bytes):
            try:
                chosen[name] = value.decode()
            except UnicodeDecodeError as error:
                raise NotText from error
    return chosen


ALL_FIELDS = (
    "source_code",
    "language_id",
    "stdin",
    "expected_output",
    "stdout",
    "status_id",
    "created_at",
    "finished_at",
    "time",
    "memory",
    "stderr",
    "token",
    "number_of_runs",
    "cpu_time_limit",
    "cpu_extra_time",
    "wall_time_limit",
    "memory_limit",
    "stack_limit",
    "max_processes_and_or_threads",
    "enable_per_process_and_thread_time_limit",
    "enable_per_process_and_thread_memory_limit",
    "max_file_size",
    "compile_output",
    "exit_code",
    "exit_signal",
    "message",
    "wall_time",
    "compiler_options",
    "command_line_arguments",
    "redirect_stderr_to_stdout",
    "callback_url",
    "additional_files",
    "enable_network",
    filesystem.FIELD,
    "status",
    "language",
)
"""All attributes that can be asked for; only Judge0's, as its own client breaks on any other."""

_SENT = ("source_code", "stdin", "expected_output")


def fields_of(asked: str) -> tuple[tuple[str, ...], tuple[str, ...]]:
    """The attributes that a `fields` parameter names, `*` for all; and those of them that do not exist."""
    names = tuple(name for name in asked.split(",") if name)
    if "*" in names:
        return ALL_FIELDS, ()
    return names or DEFAULT_FIELDS, tuple(name for name in names if name not in ALL_FIELDS)


def _decisive_run(outcome: JobResult) -> Run | None:
    """Return the run that decides the result: the first one that did not end well, else the last."""
    last = outcome.runs[-1] if outcome.runs else None
    return next((run for run in outcome.runs if run.verdict is not Verdict.OK), last)


def _status(run: Run) -> int:
    is_killed = run.verdict is Verdict.MEMORY_LIMIT and run.exit_code is None
    if is_killed or run.verdict is Verdict.SIGNALLED:
        return _BY_SIGNAL.get(run.signal or 0, OTHER)
    return _BY_VERDICT[run.verdict]


def _message(run: Run, status: int) -> bytes | None:
    """Return the message that Judge0's sandbox, isolate, would give, as clients show it.

    Where isolate has no message for the cause, the text is this cluster's own.
    """
    if status in {ACCEPTED, WRONG_ANSWER}:
        return None
    if status == TIME_LIMIT:
        return b"Time limit exceeded" + (b" (wall clock)" if run.detail == "wall" else b"")
    if run.verdict is Verdict.MEMORY_LIMIT:
        return f"Memory limit exceeded: {run.message or run.detail}".encode()
    if status == NZEC:
        return f"Exited with error status {run.exit_code}".encode()
    if run.verdict is Verdict.SIGNALLED:
        return f"Caught fatal signal {run.signal}".encode()
    return (run.message or run.verdict.value).encode()


def _written(run: Run, *, merged: bool) -> bytes:
    return merged_output(run) if merged else printed_output(run)


def _as_expected(outcome: JobResult, submission: Submission) -> bool:
    """Whether every run wrote what was expected, white space at the ends of lines and of the text aside."""
    expected = submission.expected_output
    merged = submission.redirect_stderr_to_stdout
    if expected is None:
        return True
    wanted = _stripped(expected)
    return all(_stripped(_written(run, merged=merged)) == wanted for run in outcome.runs)


def _stripped(text: bytes) -> bytes:
    blocks = []
    start = 0
    while start < len(text):  # in blocks, as there may be millions of lines
        end = text.find(b"\n", start + CHUNK_BYTES)
        end = len(text) if end < 0 else end
        blocks.append(b"\n".join(map(bytes.rstrip, text[start:end].split(b"\n"))))
        start = end + 1
    return b"\n".join(blocks).rstrip()


def _decimal(seconds: float | None) -> str | None:
    return None if seconds is None else f"{seconds:.3f}"


def format_time(seconds: float | None) -> str | None:
    if seconds is None:
        return None
    text = datetime.fromtimestamp(seconds, UTC).isoformat(timespec="milliseconds")
    return text.replace("+00:00", "Z")
