"""Translation of the requests and results of Jobe, the back end of Moodle's CodeRunner. Pure.

Outcomes are those of the ideone interface. Behaviour that Jobe's clients depend on is kept: text on standard
error turns a success into a runtime error, a time limit is reported without standard error, and overload is
an outcome, not an HTTP status.
"""

from __future__ import annotations

import re
import shlex
from collections.abc import Callable, Mapping
from http import HTTPStatus
from typing import Any

import msgspec

from cluster.api.schemas import ARG_CHARACTERS_MAX, ARGS_MAX, FILES_MAX, MEMORY_MIN, STDIN_MAX
from cluster.gateway.compat.java_options import read_options
from cluster.gateway.compat.older_jdk import name_newer_feature
from cluster.gateway.compat.submitted_files import is_source_name, size_error, with_support
from cluster.gateway.core_bridge import JobResponse
from cluster.gateway.parsing.data_files import InvalidFiles, data_files
from cluster.gateway.parsing.ignored_input import Ignored, report_unknown
from cluster.gateway.parsing.json_body import JsonLimitError, parse_json
from cluster.gateway.problems import BadRequest, HttpProblem
from cluster.gateway.server.body_stream import CHUNK_BYTES
from cluster.gateway.suite_results import printed_output
from cluster.limits import Limits
from cluster.source.declarations import read_declarations
from cluster.text_files import json_of
from cluster.wire.jobs import (
    MAIN_CLASS_ADVICE,
    DataFile,
    HostFault,
    Input,
    Options,
    Program,
    Refusal,
    RefusalReason,
    Source,
    Verdict,
)

MB = 1_000_000
"""Jobe's megabytes, for memory, streams and disk."""

COMPILATION_ERROR = 11
RUNTIME_ERROR = 12
TIME_LIMIT = 13
SUCCESS = 15
MEMORY_LIMIT = 17
ILLEGAL_SYSCALL = 19
INTERNAL_ERROR = 20
SERVER_OVERLOAD = 21

OUTCOMES: Mapping[Verdict, int] = {
    Verdict.OK: SUCCESS,
    Verdict.COMPILE_ERROR: COMPILATION_ERROR,
    Verdict.WRONG_ANSWER: RUNTIME_ERROR,
    Verdict.CHECKER_ERROR: RUNTIME_ERROR,
    Verdict.TESTS_FAILED: RUNTIME_ERROR,
    Verdict.RUNTIME_ERROR: RUNTIME_ERROR,
    Verdict.TIME_LIMIT: TIME_LIMIT,
    Verdict.MEMORY_LIMIT: MEMORY_LIMIT,
    Verdict.OUTPUT_LIMIT: TIME_LIMIT,  # what Jobe's own test expects of endless output
    Verdict.SIGNALLED: RUNTIME_ERROR,
    Verdict.INTERNAL_ERROR: INTERNAL_ERROR,
    Verdict.WORKER_LOST: INTERNAL_ERROR,
    Verdict.CANCELLED: INTERNAL_ERROR,
    Verdict.EXPIRED: INTERNAL_ERROR,
}

MISSING = "One or more of the specified files is missing/unavailable"

_LANGUAGE = "java"
_OR_NAME_IT = ", or name it in the parameter `main_class`"
_NO_NAMES = ("", "prog.java", "NO_PUBLIC_CLASS_FOUND.java")
"""File names that CodeRunner sends for a program whose public class it did not find; they count as none."""
_OVERLOAD = "!** TESTING OVERLOAD EXCEPTION **!"
"""Source by which clients test what they do when a server has too much work."""
_ESCAPED = {byte: f"\\x{byte:02x}" for byte in {*range(256)} - {*range(0x20, 0x7F), *b"\n\r\t"}}
_SPEC_FIELDS = ("language_id", "sourcecode", "sourcefilename", "input", "file_list", "parameters")
_LIMITS = ("cputime", "memorylimit", "streamsize", "disklimit")
_ROUTING = ("jobeserver", "jobeapikey")
"""Parameters with which CodeRunner selects this server, and which it also sends to it."""
_PARAMETERS = (*_LIMITS, *_ROUTING, "compileargs", "interpreterargs", "runargs", "main_class")
_FILE_ID = re.compile(r"[A-Za-z0-9]{8,128}")
_FILE_NAME = re.compile(r"[A-Za-z0-9._-]+")
_BAD_NAME = re.compile(r"""[<>:"/\\|?*\x00-\x1f\x7f\xa0\xad#\[\]@!$&'()+,;=\s{}^~`]|^[.-]|^$""")

TEXT_MAX = 128 * 1024
"""Characters of all arguments: Linux allows no longer command for `sh -c`."""

_QUOTED = re.compile(r"""\\.|'[^']*'?|"(?:\\.|[^"\\])*"?""", re.DOTALL)
_ESCAPED_EXPANSION = re.compile(r"\\(.)", re.DOTALL)
_SHELL_SYNTAX = re.compile(r"[$`<>|&;()*?\n]|(?:^|\s)[#~]")


class Overload(Exception):
    """A request that is answered as if there was too much work, because it asks for that."""


class RunResponse(msgspec.Struct, frozen=True):
    """The response to a run."""

    run_id: str | None
    outcome: int
    cmpinfo: str = ""
    stdout: str = ""
    stderr: str = ""


def program_of(
    body: bytes,
    releases: Mapping[int, str],
    default: Limits,
    maximum: Limits,
    source_bytes: int,
    file: Callable[[str], bytes | None],
    ignored: Ignored,
) -> Program:
    """Return the program that a `run_spec` asks for.

    `releases` has the JDK versions by feature release; `file` returns an uploaded file by its id.

    Raises:
        HttpProblem: 400 with Jobe's words; 404 where a file is missing, which makes CodeRunner upload it.
        Overload: the source asks for that.
    """
    spec = _run_spec(body)
    text = _text(spec, "sourcecode")
    language = _text(spec, "language_id")
    named = [(name, _found(file, file_id)) for file_id, name in _file_list(spec)]
    if text == _OVERLOAD:
        raise Overload
    options = Options(java=_release(language, releases))
    parameters = spec.get("parameters") or {}
    if not isinstance(parameters, dict):
        raise BadRequest("The parameters of the run_spec must be an object")
    limits = limits_of(parameters, default, maximum)
    given = " ".join(_option_text(parameters.get(name)) for name in ("compileargs", "interpreterargs"))
    options, limits = read_options(given, options, limits, maximum, ignored)
    name = _source_name(spec)
    others = [(other, data) for other, data in named if other != name]
    size = len(text.encode()) + sum(len(data) for other, data in others if is_source_name(other))
    if size > source_bytes:  # before the files are decoded
        words = f"{size} bytes of source: at most {source_bytes} are allowed"
        raise HttpProblem(HTTPStatus.REQUEST_ENTITY_TOO_LARGE, words)
    files = _files(name, text, others, limits)
    stdin = _write_as_php(spec.get("input")).encode()
    if len(stdin) > STDIN_MAX:
        raise BadRequest(f"The input has {len(stdin)} bytes: at most {STDIN_MAX} are allowed")
    try:
        args = split_runargs(parameters.get("runargs"), ignored)
    except ValueError as error:
        raise BadRequest(f"The runargs {error}") from error
    program = Program((Source(name, text),), _main_class(parameters), (Input(args, stdin),), limits)
    program = with_support(program, files, (DataFile(other, data) for other, data in others))
    if words := size_error(program, source_bytes):
        raise HttpProblem(HTTPStatus.REQUEST_ENTITY_TOO_LARGE, words)
    _report_unused(spec, parameters, ignored)
    if any(other == name and data != text.encode() for other, data in named):
        ignored(f"file_list: {name}")
    options = msgspec.structs.replace(options, expected_class=_expected_class(spec, name, text))
    return msgspec.structs.replace(program, options=options)


def languages(default_version: str, releases: Mapping[int, str]) -> list[tuple[str, str]]:
    """Return the languages with their versions: `java`, and if there are several JDKs one for each."""
    if not default_version:
        return []
    named = [(f"{_LANGUAGE}{release}", version) for release, version in releases.items()]
    return [(_LANGUAGE, default_version), *(named if len(named) > 1 else ())]


def limits_of(parameters: Mapping[str, Any], default: Limits, limits_max: Limits) -> Limits:
    """Translate Jobe's limits; zero, or a value that is no number, means the default, as in Jobe.

    The wall-clock limit is twice the CPU time.

    Raises:
        HttpProblem: more processor time than this gateway allows.
    """
    cpu_s = _number(parameters.get("cputime"))
    if cpu_s is not None and cpu_s > limits_max.cpu_s:
        raise BadRequest(f"cputime exceeds maximum allowed on this Jobe server ({limits_max.cpu_s:g} secs)")
    chosen = {"cpu_s": cpu_s, "wall_s": None if cpu_s is None else 2 * cpu_s}
    for name, ours, least in (
        ("memorylimit", "memory_bytes", MEMORY_MIN),
        ("streamsize", "output_bytes", 1),
        ("disklimit", "tmp_bytes", MB),
    ):
        value = _number(parameters.get(name))
        chosen[ours] = None if value is None else max(least, int(min(value * MB, getattr(limits_max, ours))))
    return msgspec.structs.replace(
        default,
        **{
            name: min(value, getattr(limits_max, name)) for name, value in chosen.items() if value is not None
        },
    )


def result_of(response: JobResponse) -> RunResponse:
    """Translate a response into the result that Jobe would give."""
    result = response.result
    if isinstance(result, Refusal) and result.reason is RefusalReason.UNSUPPORTED:
        return RunResponse(response.job or None, COMPILATION_ERROR, cmpinfo=result.message)
    if isinstance(result, Refusal) or result.host_fault == HostFault.STARVED:
        return RunResponse(response.job or None, SERVER_OVERLOAD, stderr=result.message)
    outcome = OUTCOMES[result.verdict]
    if outcome == COMPILATION_ERROR or not result.runs:
        text = (result.compilation.text if result.compilation else "") or result.message
        if outcome in {COMPILATION_ERROR, TIME_LIMIT}:
            text = text.replace(MAIN_CLASS_ADVICE, _OR_NAME_IT) or "The source does not compile"
            text += name_newer_feature(result.compilation) if result.compilation else ""
            return RunResponse(response.job, COMPILATION_ERROR, cmpinfo=text)
        return RunResponse(response.job, outcome, stderr=text)
    run = result.runs[0]
    if run.detail == "compile":
        return RunResponse(response.job, COMPILATION_ERROR, cmpinfo=run.message)
    stdout = printed_output(run)
    stderr = _clean(run.stderr).replace("\n\t", "\n        ")
    if outcome in {SUCCESS, RUNTIME_ERROR} and run.signal is None:
        outcome = RUNTIME_ERROR if stderr else SUCCESS  # as in Jobe, whatever the exit status
    elif outcome in {TIME_LIMIT, MEMORY_LIMIT}:
        stderr = ""  # with any text here CodeRunner would report a runtime error
    else:
        stderr = stderr or run.message or f"Killed by signal {run.signal}"
    return RunResponse(response.job, outcome, stdout=_clean(stdout), stderr=stderr)


def valid_file_id(file_id: str) -> bool:
    """Whether a file id consists of 8 to 128 letters and digits; usually it is an MD5."""
    return _FILE_ID.fullmatch(file_id) is not None


def _run_spec(body: bytes) -> dict[str, Any]:
    try:
        data = parse_json(json_of(body))
    except JsonLimitError as error:
        raise BadRequest(f"Non-JSON post data received: {error}") from error
    except (msgspec.DecodeError, UnicodeDecodeError):
        data = None
    if not isinstance(data, dict):
        raise BadRequest("Non-JSON post data received")
    spec = data.get("run_spec")
    if not isinstance(spec, dict):
        raise BadRequest("No run_spec attribute found in post data")
    return spec


def _release(language: str, releases: Mapping[int, str]) -> int:
    """Return the feature release that a language such as `java21` names; 0 for `java`."""
    known = {_LANGUAGE: 0} | {f"{_LANGUAGE}{release}": release for release in releases}
    if language.lower() not in known:
        raise BadRequest(f"Language '{language[:40]}' is not known")
    return known[language.lower()]


def _option_text(given: Any) -> str:
    """Return options as one text; Jobe takes a list, of which each entry may have several words."""
    if isinstance(given, list):
        return " ".join(word for word in given if isinstance(word, str))
    return given if isinstance(given, str) else ""


def _write_as_php(value: object) -> str:
    """Return the text that PHP makes of a JSON value: `0` for 0, `2` for 2.0, `1` for true."""
    if isinstance(value, bool):
        return "1" if value else ""
    if isinstance(value, int | float):
        return str(value).removesuffix(".0")
    return str(value or "")


def _text(spec: Mapping[str, Any], name: str) -> str:
    value = spec.get(name)
    if value is None:
        raise BadRequest(f"run_spec is missing the required attribute '{name}'")
    if not isinstance(value, str):
        raise BadRequest(f"The attribute '{name}' of the run_spec must be a string")
    return value


def _source_name(spec: Mapping[str, Any]) -> str:
    """Return the source's file name; empty where the compiler is to name the file after its class."""
    name = spec.get("sourcefilename")
    if name is None or name in _NO_NAMES:  # a tuple, not a set: the value may be unhashable
        return ""
    if not isinstance(name, str) or _BAD_NAME.search(name):
        raise BadRequest("The sourcefilename for the run_spec is illegal")
    return name if is_source_name(name) else ""


def _file_list(spec: Mapping[str, Any]) -> list[tuple[str, str]]:
    listed = spec.get("file_list") or []
    if not isinstance(listed, list):
        raise BadRequest("Invalid file specifier: file_list must be an array")
    if len(listed) > FILES_MAX + 1:  # one may be the source itself
        raise BadRequest(f"Invalid file specifier: {len(listed)} files: {FILES_MAX} are the most")
    for pair in listed:
        good = (
            isinstance(pair, list) and len(pair) in {2, 3} and all(isinstance(part, str) for part in pair[:2])
        )
        if not good or not valid_file_id(pair[0]) or not _FILE_NAME.fullmatch(pair[1]):
            raise BadRequest(f"Invalid file specifier: {str(pair)[:80]}")
    return [(pair[0], pair[1]) for pair in listed]


def _found(file: Callable[[str], bytes | None], file_id: str) -> bytes:
    contents = file(file_id)
    if contents is None:
        raise HttpProblem(HTTPStatus.NOT_FOUND, MISSING)
    return contents


def _files(name: str, text: str, others: list[tuple[str, bytes]], limits: Limits) -> tuple[DataFile, ...]:
    """Return what lies in a program's working directory: its own source, and its support files."""
    if len(others) > FILES_MAX:
        raise BadRequest(f"Invalid file specifier: {len(others)} files: at most {FILES_MAX} are allowed")
    own = [(name, text.encode())] if name else []
    try:
        return data_files([*own, *others], limits.tmp_bytes)
    except InvalidFiles as error:
        raise BadRequest(f"Invalid file specifier: {error}") from error


def _main_class(parameters: Mapping[str, Any]) -> str:
    wanted = parameters.get("main_class")
    return wanted if isinstance(wanted, str) else ""


def _expected_class(spec: Mapping[str, Any], name: str, text: str) -> str:
    """Return the class that Jobe starts: that of the file's name, which by default is the public class."""
    if name:
        return name.partition(".")[0]
    declarations = read_declarations(text)
    stem = (spec.get("sourcefilename") or "").partition(".")[0]
    return stem if stem in declarations.types else declarations.public or "prog"


def _report_unused(spec: Mapping[str, Any], parameters: Mapping[str, Any], ignored: Ignored) -> None:
    report_unknown((name for name, value in spec.items() if value), _SPEC_FIELDS, ignored)
    report_unknown((name for name, value in parameters.items() if value), _PARAMETERS, ignored)
    for name in _LIMITS:
        if (value := parameters.get(name)) and value != "0" and _number(value) is None:
            ignored(name)
    if parameters.get("main_class") and not _main_class(parameters):
        ignored("main_class")


def _number(value: Any) -> float | None:
    """A positive number, also as text; None for everything else."""
    if isinstance(value, bool) or not isinstance(value, int | float | str):
        return None
    try:
        number = float(value)
    except (ValueError, OverflowError):
        return None
    return number if 0 < number < float("inf") else None


def _clean(data: bytes) -> str:
    r"""Decode UTF-8; in other data write each byte that is not printable ASCII as `\xNN`, as Jobe does."""
    try:
        return data.decode()
    except UnicodeDecodeError:
        slices = (data[at : at + CHUNK_BYTES] for at in range(0, len(data), CHUNK_BYTES))
        return "".join(part.decode("latin-1").translate(_ESCAPED) for part in slices)


def split_runargs(given: object, ignored: Ignored) -> tuple[str, ...]:
    """Split as `sh` does in Jobe, at white space and quotes. Other shell syntax stays text, and is reported.

    Raises:
        ValueError: the arguments cannot be passed; the message completes "The runargs ...".
    """
    words = given if isinstance(given, list) else [] if given is None else [given]
    text = " ".join(map(_write_as_php, words[: ARGS_MAX + 1]))
    too_large = ValueError("are too many, too long, or hold a NUL")
    if len(words) > ARGS_MAX or len(text) > TEXT_MAX or "\0" in text:
        raise too_large
    try:
        args = tuple(shlex.split(_QUOTED.sub(_unescape_expansions, text)))
    except ValueError:
        ignored("unbalanced quotes in runargs")
        args = tuple(map(_write_as_php, words))
    if len(args) > ARGS_MAX or any(len(arg) > ARG_CHARACTERS_MAX for arg in args):
        raise too_large
    if _SHELL_SYNTAX.search(_QUOTED.sub("_", text)):
        ignored("shell syntax in runargs")
    return args


def _unescape_expansions(quoted: re.Match[str]) -> str:
    """Remove the backslash before a dollar or a backtick in double quotes, which `shlex` would keep."""
    if not quoted[0].startswith('"'):
        return quoted[0]
    return _ESCAPED_EXPANSION.sub(lambda pair: pair[1] if pair[1] in "$`" else pair[0], quoted[0])
