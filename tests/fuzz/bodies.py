"""Fuzz targets for the request bodies that clients send, one for each HTTP interface."""

from __future__ import annotations

import io
import json
import zipfile
from collections.abc import Callable, Iterator
from typing import Any

import msgspec

from cluster.api.assist import CompletionsRequest
from cluster.api.schemas import FILES_MAX, MEMORY_MIN
from cluster.gateway.compat.jobe import translate as jobe
from cluster.gateway.compat.judge0 import attributes as judge0
from cluster.gateway.compat.judge0.query_and_body import NO_JSON, UNEVEN, parameters_of
from cluster.gateway.compat.piston import translate as piston
from cluster.gateway.compat.sandboxfusion import translate as fusion
from cluster.gateway.compat.submitted_files import sort_contents, unpack
from cluster.gateway.parsing.data_files import InvalidFiles
from cluster.gateway.parsing.json_body import JsonLimitError
from cluster.gateway.parsing.run_request import decode_json, program_of, read_request
from cluster.gateway.problems import HttpProblem
from cluster.gateway.routes.assist import parse_query
from cluster.limits import MIB, Limits
from cluster.wire.codec import encode_frame
from cluster.wire.jobs import Job, Program
from cluster.wire.messages import Submit
from tests.fuzz.target import Target, require

USUAL = Limits(memory_bytes=64 * MIB)
HIGHEST = Limits()
SOURCE_MAX = 100_000
BYTES_MAX = 8192
"""Longest input; large enough for a number with more digits than Python converts (4,300)."""
FORM = "application/x-www-form-urlencoded"
MULTIPART = "multipart/form-data; boundary=x"
SOURCE = 'public class A { public String run() { return "x"; } }'
VERSIONS = ("17.0.15",)
RELEASES = {17: "17.0.15", 21: "21.0.5"}


def _sendable(program: Program) -> None:
    """Require that an accepted program is within every bound, and can be encoded to be sent on."""
    require(program.sources, "there is a source")
    require(sum(len(source.text.encode()) for source in program.sources) <= SOURCE_MAX, "not too much of it")
    for name in Limits.__struct_fields__:
        require(0 < getattr(program.limits, name) <= getattr(HIGHEST, name), f"{name} within its cap")
    require(all("\0" not in arg for given in program.inputs for arg in given.args), "arguments of a process")
    for file in program.files:
        require(".." not in file.name.split("/") and not file.name.startswith("/"), "a file stays below")
    encode_frame(Submit(Job("ab" * 16, 100, program), False, 0, 1.0, 1.0))


def v1(data: bytes) -> None:
    """`POST /v1/run` and `/v1/jobs`."""
    try:
        program = program_of(read_request(data, "application/json", None), USUAL, HIGHEST, SOURCE_MAX)
    except HttpProblem as problem:
        _said(problem.status, str(problem))
        return
    _sendable(program)


def completions(data: bytes) -> None:
    """`POST /v1/completions`, which has all fields of `/v1/diagnostics`."""
    try:
        program = parse_query(decode_json(data, CompletionsRequest), USUAL, HIGHEST, SOURCE_MAX)
    except HttpProblem as problem:
        _said(problem.status, str(problem))
        return
    _sendable(program)
    cursor = program.query.cursor
    require(2 * cursor.offset <= len(program.sources[cursor.source].text.encode("utf-16-le")), "in the text")


def jobe_run(data: bytes) -> None:
    """`POST /jobe/index.php/restapi/runs`."""
    try:
        program = jobe.program_of(
            data, RELEASES, USUAL, HIGHEST, SOURCE_MAX, lambda _file: b"content", lambda _word: None
        )
    except jobe.Overload:
        return
    except HttpProblem as error:
        _said(error.status, error.detail)
        return
    _sendable(program)


def piston_execute(data: bytes) -> None:
    """`POST /api/v2/execute`."""
    try:
        program, version = piston.program_of(data, VERSIONS, VERSIONS[0], USUAL, HIGHEST, SOURCE_MAX)
    except HttpProblem as error:
        _said(error.status, error.detail)
        return
    require(version in VERSIONS, "a version that is there")
    _sendable(program)


def run_code(data: bytes) -> None:
    """`POST /run_code`."""
    try:
        call = fusion.call_of(data, USUAL, HIGHEST, SOURCE_MAX)
    except fusion.Unprocessable as error:
        msgspec.json.encode(error.detail)
        return
    require(MEMORY_MIN <= call.memory_bytes <= HIGHEST.memory_bytes, "memory within its cap")
    _sendable(call.program)


def judge0_submit(data: bytes) -> None:
    """`POST /submissions`: the first byte says how the texts are encoded, and of which type the body is."""
    flags, body = data[:1], data[1:]
    encoded = flags in {b"1", b"3"}
    kind = FORM if flags in {b"2", b"3"} else MULTIPART if flags == b"4" else "application/json"
    try:
        given = parameters_of({}, kind, body)
        found = judge0.submission_of(
            given, encoded, RELEASES, USUAL, HIGHEST, SOURCE_MAX, lambda _url: "", lambda _word: None
        )
    except judge0.Rejected as rejected:
        msgspec.json.encode(rejected.errors)
        return
    except ValueError as error:
        is_beyond_limits = isinstance(error.__cause__, JsonLimitError)
        require(is_beyond_limits or str(error) in {NO_JSON, UNEVEN}, "one of the errors of that kind")
        return
    _sendable(found.program)


def archive(data: bytes) -> None:
    """The ZIP archive of additional files that a submission may contain."""
    try:
        found = unpack(data, SOURCE_MAX)
    except InvalidFiles as error:
        str(error).encode()
        return
    require(sum(len(content) for _, content in found) <= SOURCE_MAX, "no more than was allowed")
    require(len(found) <= FILES_MAX, "nor more files")
    try:
        contents = sort_contents(found, HIGHEST)
    except InvalidFiles:
        return
    for name in (*(file.name for file in contents.files), *(one.name for one in contents.sources)):
        require(not name.startswith("/") and ".." not in name.split("/"), "each stays below")


def _seeds_archive() -> Iterator[bytes]:
    for kind in (zipfile.ZIP_STORED, zipfile.ZIP_DEFLATED, zipfile.ZIP_BZIP2):
        buffer = io.BytesIO()
        with zipfile.ZipFile(buffer, "w", kind) as opened:
            opened.writestr("A.java", SOURCE)
            opened.writestr("data/in.txt", b"x" * 200)
            opened.writestr("folder/", b"")
        yield buffer.getvalue()


def _said(status: int, text: str) -> None:
    """Require that a refusal has a 4xx status and a reason that can be encoded."""
    require(400 <= status < 500, f"the client's fault, not {status}: {text}")
    require(text, "says why")
    msgspec.json.encode(text)


def _json(*values: Any) -> Callable[[], Iterator[bytes]]:
    return lambda: (json.dumps(value).encode() for value in values)


V1 = (
    {"source": SOURCE},
    {
        "files": {
            "A.java": SOURCE,
            "b/C.java": "package b; class C {}",
            "./d\\\u00e4 1.txt": "x",
            "e.bin": {"base64": "/w=="},
        },
        "main_class": "A",
        "limits": {"wall_s": 1.5, "memory_bytes": 2**26},
        "tests": [{"args": ["a"], "stdin": "x"}, {"stdin_base64": "AAEC"}],
        "tenant": "ann",
        "progress": True,
    },
    {"source": "\ud83d\ude00", "args": ["\u00e4", "1"], "stdin": "\n", "limits": {"output_bytes": 1e300}},
)
JOBE = {
    "run_spec": {
        "language_id": "java",
        "sourcecode": SOURCE,
        "sourcefilename": "A.java",
        "input": "text",
        "file_list": [["0123456789abcdef", "data.txt"], ["0123456789abcdef", "B.java", True]],
        "parameters": {"cputime": 2, "memorylimit": "100", "streamsize": 0.5, "runargs": ["a", 1]},
    }
}
PISTON = {
    "language": "java",
    "version": "17.x",
    "files": [{"name": "A.java", "content": SOURCE}, {"content": "AAEC", "encoding": "base64"}],
    "stdin": "x",
    "args": ["a"],
    "run_timeout": 1000,
    "compile_memory_limit": -1,
}
JUDGE0 = {
    "source_code": SOURCE,
    "language_id": 62,
    "stdin": "x",
    "expected_output": "y",
    "cpu_time_limit": "1.5",
    "memory_limit": 128000,
    "number_of_runs": 2,
    "command_line_arguments": "a 'b c'",
    "callback_url": "http://example/",
    "additional_files": "UEsFBgAAAAAAAAAAAAAAAAAAAAAAAA==",
}


CURSOR = {"files": {"A.java": f"// é\r\n{SOURCE}"}, "file": "A.java", "line": 2, "column": 7}

RUN_CODE = {
    "code": SOURCE,
    "language": "junit",
    "stdin": "x",
    "files": {"a.jar": "eA==", "B.java": "eA==", "c": None},
    "fetch_files": ["d"],
    "compile_timeout": 10,
    "run_timeout": "1.5",
    "memory_limit_MB": -1,
}


def _seeds_judge0() -> Iterator[bytes]:
    yield b"0" + json.dumps(JUDGE0).encode()
    texts = {"source_code": "Y2xhc3MgQSB7fQ==", "stdin": "eA==", "expected_output": "eQ=="}
    yield b"1" + json.dumps(JUDGE0 | texts).encode()
    yield b"2source_code=class+A+%7B%7D&language_id=62&stdin=%00"
    yield b"3source_code=Y2xhc3MgQSB7fQ%3D%3D&language_id=91"
    part = b'--x\r\nContent-Disposition: form-data; name="%b"\r\n\r\n%b\r\n'
    yield b"4" + part % (b"source_code", b"class A {}") + part % (b"language_id", b"62") + b"--x--\r\n"


_BODY = "a program within every bound, or a refusal that blames the client"
TARGETS = (
    Target("v1", _BODY, v1, _json(*V1), BYTES_MAX),
    Target("completions", _BODY, completions, _json(CURSOR), BYTES_MAX),
    Target("jobe", _BODY, jobe_run, _json(JOBE), BYTES_MAX),
    Target("piston", _BODY, piston_execute, _json(PISTON), BYTES_MAX),
    Target("sandboxfusion", _BODY, run_code, _json(RUN_CODE), BYTES_MAX),
    Target("judge0", _BODY, judge0_submit, _seeds_judge0, BYTES_MAX),
    Target("archive", "files within every bound, or a refusal", archive, _seeds_archive),
)
