"""Translation of Piston's requests and results (`/api/v2`). Pure."""

from __future__ import annotations

import binascii
import posixpath
import signal
from collections.abc import Mapping, Sequence
from typing import Any

import msgspec
from msgspec import UNSET, UnsetType

from cluster.api.schemas import ARG_CHARACTERS_MAX, ARGS_MAX, FILES_MAX, MEMORY_MIN, STDIN_MAX
from cluster.gateway.compat.submitted_files import as_text, from_base64, size_error, with_files
from cluster.gateway.compat.versions import is_any, newest_matching
from cluster.gateway.core_bridge import JobResponse
from cluster.gateway.parsing.data_files import PATH_MAX, InvalidFiles
from cluster.gateway.parsing.ignored_input import Ignored, report_unknown
from cluster.gateway.parsing.json_body import JsonLimitError, parse_json
from cluster.gateway.parsing.run_request import default_wall_s
from cluster.gateway.problems import BadRequest
from cluster.gateway.suite_results import merged_output, printed_output
from cluster.limits import Limits, written
from cluster.source.declarations import read_declarations
from cluster.text_files import json_of
from cluster.wire.jobs import (
    MAIN_CLASS_ADVICE,
    Compilation,
    Input,
    JobResult,
    Options,
    Program,
    Refusal,
    Run,
    Source,
    Verdict,
)
from cluster.wire.runtimes import feature_release

LANGUAGE = "java"
MILLISECONDS = 1000

_STATUS: Mapping[Verdict, str | None] = {
    Verdict.OK: None,
    Verdict.WRONG_ANSWER: "RE",
    Verdict.CHECKER_ERROR: "RE",
    Verdict.TESTS_FAILED: "RE",
    Verdict.RUNTIME_ERROR: "RE",
    Verdict.SIGNALLED: "SG",
    Verdict.TIME_LIMIT: "TO",
    Verdict.MEMORY_LIMIT: "RE",
    Verdict.OUTPUT_LIMIT: "OL",
    Verdict.COMPILE_ERROR: "XX",
    Verdict.INTERNAL_ERROR: "XX",
    Verdict.WORKER_LOST: "XX",
    Verdict.CANCELLED: "XX",
    Verdict.EXPIRED: "XX",
}
_KILLED = "SIGKILL"
_TIME_LIMITS = {
    "compile_timeout": "compile_s",
    "run_timeout": "wall_s",
    "compile_cpu_time": "compile_s",
    "run_cpu_time": "cpu_s",
}
_FIELDS = ("language", "version", "files", "stdin", "args", "run_memory_limit", *_TIME_LIMITS)
_FILE_FIELDS = ("name", "content", "encoding")


class Stage(msgspec.Struct, frozen=True, kw_only=True):
    """The result of compiling or of running. Times in milliseconds, memory in bytes.

    Attributes:
        output: both streams in the order in which they were written.
        status: `RE` an exit code, `SG` a signal, `TO` the time limit, `OL` too much standard output, `EL` too
            much standard error, `XX` an internal error.
    """

    stdout: str = ""
    stderr: str = ""
    output: str = ""
    code: int | None = None
    signal: str | None = None
    message: str | None = None
    status: str | None = None
    cpu_time: float | None = None
    wall_time: float | None = None
    memory: int | None = None


class Execution(msgspec.Struct, frozen=True, kw_only=True):
    """The response to `/execute`."""

    language: str
    version: str
    run: Stage
    compile: Stage | UnsetType = UNSET


def program_of(
    body: bytes,
    versions: Sequence[str],
    default_version: str,
    default: Limits,
    maximum: Limits,
    source_bytes: int,
    ignored: Ignored = lambda _field: None,
) -> tuple[Program, str]:
    """Return the program that a request asks for, and the version of the JDK that it should run on.

    Raises:
        BadRequest: the request is refused, with Piston's words.
    """
    asked = decode_object(body)
    language = asked.get("language")
    selector = asked.get("version")
    files = asked.get("files")
    if not language or not isinstance(language, str):
        raise BadRequest("language is required as a string")
    if not selector or not isinstance(selector, str):
        raise BadRequest("version is required as a string")
    if not isinstance(files, list):
        raise BadRequest("files is required as an array")
    if len(files) > FILES_MAX + 1:  # one is the program
        raise BadRequest(f"{len(files)} files: {FILES_MAX + 1} are the most")
    for index, file in enumerate(files):
        if not isinstance(file, dict) or not isinstance(file.get("content"), str):
            raise BadRequest(f"files[{index}].content is required as a string")
    version = None
    if language.lower() == LANGUAGE:
        version = (
            default_version if is_any(selector) else newest_matching(versions, selector, default_version)
        )
    if not version:
        raise BadRequest(f"{language[:40]}-{selector[:40]} runtime is unknown")
    limits = limits_of(asked, default, maximum)
    source, others = _files(files)
    stdin = asked.get("stdin") or ""
    if not isinstance(stdin, str):
        raise BadRequest("stdin must be a string")
    if not stdin.endswith("\n"):
        stdin += "\n"  # as Piston does, so that a program that reads a line finds one
    if len(stdin.encode()) > STDIN_MAX:
        raise BadRequest(f"stdin is larger than {STDIN_MAX} bytes")
    given = Input(_args(asked.get("args")), stdin.encode())
    options = Options(java=0 if is_any(selector) else feature_release(version))
    program = Program((source,), inputs=(given,), limits=limits, options=options)
    try:
        program = with_files(program, others)
    except InvalidFiles as error:
        raise BadRequest(str(error)) from error
    if words := size_error(program, source_bytes):
        raise BadRequest(words)
    report_unknown((name for name, value in asked.items() if value and value != -1), _FIELDS, ignored)
    report_unknown((name for file in files for name in file), _FILE_FIELDS, ignored)
    options = msgspec.structs.replace(options, expected_class=_expected_class(source))
    return msgspec.structs.replace(program, options=options), version


def _expected_class(source: Source) -> str:
    """Return the class that Piston starts: it runs `java FILE`, which starts the first one in the file."""
    declarations = read_declarations(source.text)
    return declarations.qualify(next(iter(declarations.types), "Main"))


def package_of(body: bytes, versions: Sequence[str]) -> str | None:
    """Return the version of the JDK that a request for a package means; None if there is none.

    Raises:
        BadRequest: the body is no JSON object.
    """
    asked = decode_object(body)
    language = asked.get("language")
    selector = asked.get("version")
    if language != LANGUAGE or not isinstance(selector, str):
        return None
    return newest_matching(versions, selector)


def limits_of(asked: Mapping[str, Any], default_limits: Limits, maximum: Limits) -> Limits:
    """Return the limits of a request; none, zero, or a memory limit of -1 means this gateway's default.

    Raises:
        BadRequest: a limit is no number, negative, or above the highest one.
    """
    most = {
        "compile_memory_limit": float("inf"),
        "run_memory_limit": maximum.memory_bytes,
        **{name: getattr(maximum, ours) * MILLISECONDS for name, ours in _TIME_LIMITS.items()},
    }
    chosen: dict[str, float] = {}
    for name, limit in most.items():
        value = asked.get(name)
        if not value:
            continue
        if isinstance(value, bool) or not isinstance(value, int | float):
            raise BadRequest(f"If specified, {name} must be a number")
        if value > limit:
            raise BadRequest(f"{name} cannot exceed the configured limit of {written(limit)}")
        if value < 0:
            if name.endswith("memory_limit"):
                continue
            raise BadRequest(f"{name} must be non-negative")
        chosen[name] = value
    changed: dict[str, Any] = {}
    for name, ours in _TIME_LIMITS.items():
        if name in chosen:
            changed[ours] = min(chosen[name] / MILLISECONDS, changed.get(ours, float("inf")))
    cpu_s = changed.get("cpu_s", default_limits.cpu_s)
    changed.setdefault("wall_s", default_wall_s(cpu_s, default_limits, maximum))
    if "run_memory_limit" in chosen:
        changed["memory_bytes"] = max(MEMORY_MIN, int(chosen["run_memory_limit"]))
    return msgspec.structs.replace(default_limits, **changed)


def is_unfinished(result: JobResult | Refusal) -> bool:
    """Return whether the cluster did not run the program to its end, for which Piston has no result."""
    if isinstance(result, Refusal):
        return True
    return bool(result.host_fault) or result.verdict in {Verdict.CANCELLED, Verdict.EXPIRED}


def execution_of(response: JobResponse, version: str) -> Execution:
    """Translate a response into Piston's; if a program does not compile, both stages say so, as in Piston.

    `version` is that of the JDK where the response does not report it.
    """
    result = response.result
    assert isinstance(result, JobResult)  # noqa: S101 (for the type checker: refusals are statuses)
    compilation = result.compilation or Compilation()
    version = compilation.java or version
    if result.verdict is Verdict.COMPILE_ERROR or any(run.detail == "compile" for run in result.runs):
        failed = _compile_failed(result, compilation)
        return Execution(language=LANGUAGE, version=version, run=failed, compile=failed)
    compiled = Stage(
        stderr=compilation.text,
        output=compilation.text,
        code=0,
        wall_time=round(compilation.seconds * MILLISECONDS, 3),
    )
    if not result.runs:
        run = Stage(message=result.message or result.verdict.value, status="XX")
    else:
        run = _ran(result.runs[0])
    return Execution(language=LANGUAGE, version=version, run=run, compile=compiled)


def decode_object(body: bytes) -> dict[str, Any]:
    """Decode a JSON object; raise BadRequest for anything else."""
    try:
        asked = parse_json(json_of(body))
    except (msgspec.DecodeError, UnicodeDecodeError, JsonLimitError) as error:
        raise BadRequest(f"the body is not JSON: {error}") from error
    if not isinstance(asked, dict):
        raise BadRequest("language is required as a string")
    return asked


def _files(files: list[dict[str, Any]]) -> tuple[Source, list[tuple[str, bytes]]]:
    """Return the program, which is the first text, and the other files.

    Its name is not passed on: Piston starts a file whatever it is called, and javac would want that of the
    public class.
    """
    first: Source | None = None
    others: list[tuple[str, bytes]] = []
    for index, file in enumerate(files):
        name = file.get("name") or f"file{index}.code"
        if not isinstance(name, str):
            raise BadRequest(f"files[{index}].name must be a string")
        encoding = file.get("encoding")
        text = encoding not in ("base64", "hex")  # a tuple, not a set: the value may be unhashable
        data = _bytes(index, file["content"], encoding)
        if text and first is None:
            first = Source("", as_text(name, data))
        else:
            others.append((_below(name), data))
    if first is None:
        raise BadRequest("files must include at least one utf8 encoded file")
    return first, others


def _below(name: str) -> str:
    """Return a file's name without what Piston drops: `/a.txt` and `./a.txt` are `a.txt`.

    A name that is too long or leads out of the directory stays as it is, and is refused later.
    """
    if len(name) > PATH_MAX:
        return name
    plain = posixpath.normpath(name.lstrip("/"))
    return name if plain.startswith("..") else plain


def _bytes(index: int, content: str, encoding: Any) -> bytes:
    try:
        if encoding == "base64":
            return from_base64(content)
        if encoding == "hex":
            return binascii.unhexlify(content)
        return content.encode()
    except (binascii.Error, ValueError) as error:
        raise BadRequest(f"files[{index}].content is not {encoding or 'utf8'}: {error}") from error


def _args(given: Any) -> tuple[str, ...]:
    args = given or []
    if not isinstance(args, list) or len(args) > ARGS_MAX:
        raise BadRequest(f"args must be an array of at most {ARGS_MAX} strings")
    words = tuple(arg if isinstance(arg, str) else msgspec.json.encode(arg).decode() for arg in args)
    if any(len(word) > ARG_CHARACTERS_MAX or "\0" in word for word in words):
        raise BadRequest(f"an argument may have {ARG_CHARACTERS_MAX} characters, and no NUL among them")
    return words


def _compile_failed(result: JobResult, compilation: Compilation) -> Stage:
    text = (compilation.text or result.message).replace(MAIN_CLASS_ADVICE, "")
    late = result.verdict is Verdict.TIME_LIMIT
    return Stage(
        stderr=text,
        output=text,
        code=None if late else 1,
        signal=_KILLED if late else None,
        message=result.message if late else "Exited with error status 1",
        status="TO" if late else "RE",
        wall_time=round(compilation.seconds * MILLISECONDS, 3),
    )


def _ran(run: Run) -> Stage:
    stdout = printed_output(run).decode(errors="replace")
    stderr = run.stderr.decode(errors="replace")
    status = _status(run)
    killed = status in {"TO", "OL", "EL"}
    return Stage(
        stdout=stdout,
        stderr=stderr,
        output=merged_output(run).decode(errors="replace"),
        code=None if killed else run.exit_code,
        signal=_KILLED if killed else None if run.signal is None else signal_name(run.signal),
        message=_message(run, status),
        status=status,
        cpu_time=round(run.cpu_s * MILLISECONDS, 3),
        wall_time=round(run.wall_s * MILLISECONDS, 3),
        memory=run.peak_memory_bytes or None,
    )


def _status(run: Run) -> str | None:
    if run.verdict is Verdict.OUTPUT_LIMIT and run.detail == "stderr":
        return "EL"
    if run.verdict is Verdict.MEMORY_LIMIT and run.exit_code is None:
        return "SG"
    return _STATUS[run.verdict]


def _message(run: Run, status: str | None) -> str | None:
    if status is None:
        return None
    if status in {"OL", "EL"}:
        return f"{'stdout' if status == 'OL' else 'stderr'} length exceeded"
    if status == "RE" and run.verdict is Verdict.RUNTIME_ERROR:
        return f"Exited with error status {run.exit_code}"
    if status == "TO":
        return "Time limit exceeded" + (" (wall clock)" if run.detail == "wall" else "")
    return run.message or run.verdict.value


def signal_name(number: int) -> str:
    """Return a signal's name, such as `SIGSEGV`."""
    try:
        return signal.Signals(number).name
    except ValueError:
        return f"SIG{number}"
