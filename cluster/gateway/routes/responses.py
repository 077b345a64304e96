"""Replies as plain values, and the one place that maps causes of failure to HTTP statuses.

| cause | status |
| --- | --- |
| a failure of the program itself: compile error, exception, any limit, a signal | 400 |
| a bad request (`JobError`) | 400 |
| a JDK or a library that no worker has (`RefusalReason.UNSUPPORTED`) | 422; 400 at `/compileandrun` |
| a temporary failure (`Unavailable`, every other `RefusalReason`), a cancelled job | 503, `Retry-After` |
| past the deadline | 504 |
| `worker_lost`: the cluster behind this gateway failed to run the job, three times | 502 |
| `internal_error` with a `host_fault`: the workers' hosts failed the job and its retries | 502 |
| `internal_error`, and every unexpected error | 500 |
"""

from __future__ import annotations

import base64
from collections.abc import Iterable, Iterator, Mapping
from http import HTTPStatus
from itertools import chain
from typing import cast
from urllib.parse import quote

import attrs
import msgspec
from msgspec import UNSET, UnsetType

from cluster.api.schemas import CompilationResult, Problem, ProgramResult, RunResult
from cluster.api.times import round_time
from cluster.core.shared.sizes import result_bytes
from cluster.gateway.api_results import describe_file, run_result, unit_test_result
from cluster.gateway.core_bridge import JobResponse
from cluster.gateway.hints.finder import IN_HINT, IN_LIBRARY_HINT, View, find_hints, format_first
from cluster.gateway.problems import JSON, PROBLEM, TEXT, BodyChunks, Reply, encode_line, format_retry_after
from cluster.gateway.server.body_stream import LARGE, chunks_of, text_of, with_runs
from cluster.gateway.suite_results import list_reasons, points_of
from cluster.wire.file_uses import UsedFile, merge_file_uses
from cluster.wire.jobs import MAIN_CLASS_ADVICE, JobResult, Refusal, RefusalReason, Run, Verdict
from cluster.wire.traces import Trace

OUTPUT_HEADING = b"Standard output:\n"
"""The line above what a program had written before it failed."""

CANCELLED_RETRY_S = 1.0

_ENTRY_POINT_MAX = 500
"""Characters of `X-Entry-Point`: proxies refuse responses with a few KiB of headers."""

STATUS_OF_VERDICT: Mapping[Verdict, HTTPStatus] = {
    Verdict.OK: HTTPStatus.OK,
    Verdict.COMPILE_ERROR: HTTPStatus.BAD_REQUEST,
    Verdict.WRONG_ANSWER: HTTPStatus.BAD_REQUEST,
    Verdict.CHECKER_ERROR: HTTPStatus.BAD_REQUEST,
    Verdict.TESTS_FAILED: HTTPStatus.BAD_REQUEST,
    Verdict.RUNTIME_ERROR: HTTPStatus.BAD_REQUEST,
    Verdict.TIME_LIMIT: HTTPStatus.BAD_REQUEST,
    Verdict.MEMORY_LIMIT: HTTPStatus.BAD_REQUEST,
    Verdict.OUTPUT_LIMIT: HTTPStatus.BAD_REQUEST,
    Verdict.SIGNALLED: HTTPStatus.BAD_REQUEST,
    Verdict.INTERNAL_ERROR: HTTPStatus.INTERNAL_SERVER_ERROR,
    Verdict.WORKER_LOST: HTTPStatus.BAD_GATEWAY,
    Verdict.CANCELLED: HTTPStatus.SERVICE_UNAVAILABLE,
    Verdict.EXPIRED: HTTPStatus.GATEWAY_TIMEOUT,
}

STATUS_OF_REASON: Mapping[RefusalReason, HTTPStatus] = {
    **dict.fromkeys(RefusalReason, HTTPStatus.SERVICE_UNAVAILABLE),
    RefusalReason.UNSUPPORTED: HTTPStatus.UNPROCESSABLE_ENTITY,
}


def cache_headers(response: JobResponse) -> dict[str, str]:
    """Return the headers that say whether a result, with its times, is from the cache."""
    if not response.cached:
        return {"Cached-Response": "false"}
    return {"Cached-Response": "true", "Age": str(max(0, int(response.age_s)))}


def entry_headers(response: JobResponse) -> dict[str, str]:
    """Return the headers that name the method which started, and reveal an early exit."""
    result = response.result
    if isinstance(result, Refusal) or result.compilation is None or not result.compilation.entry:
        return {}
    method = f"{result.compilation.main_class}.{result.compilation.entry}"
    headers = {"X-Entry-Point": quote(method, safe="$", errors="replace")[:_ENTRY_POINT_MAX]}
    if any(run.exited_early for run in result.runs):
        headers["X-Exited-Early"] = "true"
    return headers


def job_headers(response: JobResponse) -> dict[str, str]:
    """Return the headers of every response that concerns a job."""
    result = response.result
    headers = cache_headers(response) | entry_headers(response)
    if response.job:
        headers["X-Job-Id"] = response.job
    if isinstance(result, Refusal):
        headers["X-Job-Verdict"] = result.reason.value
        headers["Server-Timing"] = _timing(0.0, 0.0, 0.0)
    else:
        compile_s = result.compilation.seconds if result.compilation else 0.0
        headers["X-Job-Verdict"] = result.verdict.value
        headers["Server-Timing"] = _timing(result.queue_s, compile_s, sum(r.wall_s for r in result.runs))
        if response.cached:
            headers["Server-Timing"] += ", cache;desc=hit"
    if status_of(result) == HTTPStatus.SERVICE_UNAVAILABLE:
        headers["Retry-After"] = format_retry_after(
            result.retry_after_s if isinstance(result, Refusal) else CANCELLED_RETRY_S
        )
    return headers


def status_of(result: JobResult | Refusal) -> HTTPStatus:
    if isinstance(result, Refusal):
        return STATUS_OF_REASON[result.reason]
    return HTTPStatus.BAD_GATEWAY if result.host_fault else STATUS_OF_VERDICT[result.verdict]


def job_reply(response: JobResponse, hint: str = "") -> Reply:
    """The response of `POST /compileandrun`; `hint` is its last line."""
    headers = job_headers(response)
    result = response.result
    status = status_of(result)
    if isinstance(result, Refusal):
        if result.reason is RefusalReason.UNSUPPORTED:
            status = HTTPStatus.BAD_REQUEST  # as for all that is wrong with a program here
        return Reply(status, f"{result.reason.value}: {result.message}\n".encode(), TEXT, headers)
    run = _decisive_run(result)
    if truncated := ", ".join(name for name in ("stdout", "stderr") if getattr(run, f"{name}_truncated")):
        headers["X-Output-Truncated"] = truncated
    text = _result(result, run) if result.verdict is Verdict.OK else _failure_text(result, run, hint)
    if result_bytes(result) > LARGE:
        return Reply(status, b"", TEXT, headers, BodyChunks(text, result, result_bytes(result)))
    return Reply(status, b"".join(text), TEXT, headers)


def _decisive_run(outcome: JobResult) -> Run:
    """The run that gave the outcome its verdict; an empty one where nothing ran."""
    first = outcome.runs[0] if outcome.runs else Run(outcome.verdict)
    return next((run for run in outcome.runs if run.verdict is outcome.verdict), first)


def _result(outcome: JobResult, run: Run) -> Iterator[bytes]:
    """Exactly what `run()` returned, or what `main` printed; bytes that are not UTF-8 are replaced."""
    entry = outcome.compilation.entry if outcome.compilation else ""
    if entry == "main":
        return text_of(run.stdout)
    return iter((b"null",)) if run.value is None else chunks_of(run.value).iterator


def _failure_text(outcome: JobResult, run: Run, hint: str) -> Iterator[bytes]:
    """First line: the message, for limits with the verdict. Then javac's text or the stack trace.

    What the program had written to standard output follows under a heading of its own.
    """
    message = (outcome.message or run.message).replace(MAIN_CLASS_ADVICE, "")
    if outcome.verdict is Verdict.COMPILE_ERROR:
        first = message or "Code did not compile"
        text = outcome.compilation.text.replace(MAIN_CLASS_ADVICE, "") if outcome.compilation else ""
        rest = iter((text.encode(errors="replace"),))
    elif outcome.verdict is Verdict.RUNTIME_ERROR:
        first = message or f"exit code {run.exit_code}"
        rest = text_of(run.stderr)
    else:
        first = f"{outcome.verdict.value}: {message}" if message else outcome.verdict.value
        rest = text_of(run.stderr)
    last = (
        chain((OUTPUT_HEADING,), text_of(run.stdout))
        if run.stdout
        else iter((hint.encode(),) if hint else ())
    )
    return _on_lines_of_their_own((f"{' '.join(first.splitlines())}\n".encode(errors="replace"),), rest, last)


def _on_lines_of_their_own(*parts: Iterable[bytes]) -> Iterator[bytes]:
    """Yield the chunks of each part; each part but an empty one begins a line."""
    end = b"\n"
    for part in parts:
        begun = False
        for chunk in part:
            if chunk and not begun and end != b"\n":
                yield b"\n"
            begun = begun or bool(chunk)
            end = chunk[-1:] or end
            yield chunk


def _timing(queue_s: float, compile_s: float, run_s: float) -> str:
    """`Server-Timing`, in milliseconds."""
    phases = (("queue", queue_s), ("compile", compile_s), ("run", run_s))
    return ", ".join(f"{name};dur={seconds * 1000:.3f}" for name, seconds in phases)


OURS = frozenset(
    verdict
    for verdict, status in STATUS_OF_VERDICT.items()
    if status not in {HTTPStatus.OK, HTTPStatus.BAD_REQUEST}
)
"""Verdicts that the program did not cause: they are answered as problems, all others as results."""


def large_outcome(response: JobResponse | None) -> JobResult | None:
    """Return the outcome if it is so large that it is sent in chunks, else None."""
    result = None if response is None else response.result
    if not isinstance(result, JobResult) or result_bytes(result) <= LARGE:
        return None
    return None if result.verdict in OURS and not (result.runs or result.unit_tests) else result


def result_of(response: JobResponse, view: View = None, *, runs: bool = True) -> ProgramResult | Problem:
    """Return the program's result; or, if it was the cluster that failed, the problem.

    Without `runs` the result has an empty list of them: large ones are sent in chunks.
    """
    result = response.result
    if isinstance(result, Refusal):
        return _problem(response.job, result)
    if result.verdict in OURS:
        has_results = result.runs or result.unit_tests
        partial = _program_result(response, result, view, runs=runs) if has_results else None
        return msgspec.structs.replace(_problem(response.job, result), result=partial)
    return _program_result(response, result, view, runs=runs)


def _program_result(response: JobResponse, result: JobResult, view: View, *, runs: bool) -> ProgramResult:
    compilation = result.compilation
    points, points_max = points_of(result)
    hints = find_hints(result, view)
    library_hint = format_first(hints, IN_LIBRARY_HINT)
    return ProgramResult(
        job=response.job,
        verdict=result.verdict,
        message=f"{result.message} ({library_hint})" if library_hint else result.message,
        cached=response.cached,
        age_s=round_time(response.age_s),
        worker=result.worker if result.worker >= 0 else None,
        queue_s=round_time(result.queue_s),
        java=(compilation.java or None) if compilation else None,
        compilation=None
        if compilation is None
        else CompilationResult(
            diagnostics=compilation.diagnostics,
            text=compilation.text,
            seconds=round_time(compilation.seconds),
            main_class=compilation.main_class,
            entry=compilation.entry,
        ),
        hints=hints or UNSET,
        hint=format_first(hints, IN_HINT) or UNSET,
        library_hint=library_hint or UNSET,
        points=points,
        points_max=points_max,
        left_out=result.left_out or UNSET,
        opened_files=result.opened_files or UNSET,
        file_uses=_list_file_uses(result),
        unverified=list_reasons(result),
        uses=compilation.uses if compilation else UNSET,
        runs=tuple(_run(run) for run in result.runs) if runs else (),
        unit_tests=(tuple(map(unit_test_result, result.unit_tests)) if runs else ())
        if result.unit_tests
        else UNSET,
        variants=result.variants or UNSET,
        trace=_read_trace(result.trace, is_large=not runs) if result.trace else UNSET,
    )


def _list_file_uses(result: JobResult) -> tuple[UsedFile, ...] | msgspec.UnsetType:
    lists = [run.file_uses for run in result.runs if run.file_uses is not UNSET]
    return merge_file_uses(chain.from_iterable(lists)) if lists else result.file_uses


def _read_trace(encoded: bytes, *, is_large: bool) -> Trace:
    """A large result is only encoded, so its trace stays JSON: decoding 4 MiB would stall the gateway."""
    return cast("Trace", msgspec.Raw(encoded)) if is_large else msgspec.json.decode(encoded, type=Trace)


def json_reply(response: JobResponse, view: View = None) -> Reply:
    """The response of `POST /v1/run`: 200 whatever the verdict of the program."""
    large = large_outcome(response)
    result = result_of(response, view, runs=large is None)
    body = encode_line(result)
    reply = Reply(HTTPStatus.OK, body, JSON, job_headers(response))
    if isinstance(result, Problem):
        reply = Reply(status_of(response.result), body, PROBLEM, reply.headers, cause=result.detail)
    if large is None:
        return reply
    return attrs.evolve(
        reply, body=b"", chunks=BodyChunks(with_runs(body, large), large, result_bytes(large))
    )


def _problem(job: str, result: JobResult | Refusal) -> Problem:
    status = status_of(result)
    word = result.reason.value if isinstance(result, Refusal) else result.verdict.value
    detail = result.message or word
    path = f"$.{result.option}" if isinstance(result, Refusal) and result.option else ""
    fault = "" if isinstance(result, Refusal) else result.host_fault
    return Problem(
        title=status.phrase, status=status, detail=detail, path=path, job=job, verdict=word, host_fault=fault
    )


def _run(run: Run) -> RunResult:
    stdout, stdout_base64 = _text(run.stdout)
    stderr, stderr_base64 = _text(run.stderr)
    return msgspec.structs.replace(
        run_result(run),
        value=None if run.value is None else run.value.decode(errors="replace"),
        stdout=stdout,
        stderr=stderr,
        stdout_base64=stdout_base64,
        stderr_base64=stderr_base64,
        files=tuple(map(describe_file, run.files)) or UNSET,
        windows=run.windows,
    )


def _text(data: bytes) -> tuple[str, str | UnsetType]:
    """Return the data as text, and also in base64 if it is not valid UTF-8."""
    try:
        return data.decode(), UNSET
    except UnicodeDecodeError:
        return data.decode(errors="replace"), base64.b64encode(data).decode()
