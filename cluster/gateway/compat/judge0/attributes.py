"""Translation of Judge0's submissions: a request's attributes become a program, or a 422's errors. Pure."""

from __future__ import annotations

import base64
import math
import shlex
from collections.abc import Callable, Collection, Mapping
from typing import Any

import msgspec

from cluster.api.schemas import MEMORY_MIN, STDIN_MAX
from cluster.gateway.compat.java_options import read_options
from cluster.gateway.compat.judge0 import scripts
from cluster.gateway.compat.judge0.scripts import Start, Unreadable, read_scripts
from cluster.gateway.compat.submitted_files import (
    MAIN,
    as_text,
    from_base64,
    name_source,
    size_error,
    sort_contents,
    unpack,
    with_files,
    with_support,
)
from cluster.gateway.parsing.data_files import InvalidFiles
from cluster.gateway.parsing.ignored_input import Ignored, report_unknown
from cluster.gateway.parsing.run_request import default_wall_s
from cluster.gateway.parsing.tests_request import OUTPUTS_MAX, STREAMS
from cluster.limits import MIB, Limits, written
from cluster.wire.jobs import Input, Options, Program, Source

KB = 1024
JAVA_IDS: Mapping[int, str] = {62: "OpenJDK", 91: "JDK"}
"""Judge0's numbers for its two Java languages; both run on the JDK for programs that ask for none."""
RELEASE_ID = 1000
"""A JDK's feature release plus this is its number, such as 1021; Judge0's own numbers are lower."""
BATCH_MAX = 20
RUNS_MAX = 20
CPU_EXTRA_MAX = 5.0
STACK_MAX = 128_000
STACK_DEFAULT = 8 * MIB
"""Stack of the main thread where none is asked for; less would only break programs."""
FILE_MAX = 4096
OPTIONS_MAX = 512
EXTRACT_BYTES = 10 * MIB
THREADS_MIN = 32
"""Least number of threads that a program gets, as a JVM starts about a dozen of its own."""
MEMORY_LEAST = 2048

_NO_SOURCES = (Source("Empty.java", ""),)
"""Of a program that comes compiled: the compiler wants a file."""


_NO_EFFECT = ("enable_per_process_and_thread_time_limit", "enable_per_process_and_thread_memory_limit")
_REQUEST_PARAMETERS = ("wait", "base64_encoded", "fields")

Errors = dict[str, list[str]]
Given = Mapping[str, Any]


class Rejected(Exception):
    """A submission with mistakes.

    Attributes:
        errors: what is wrong, by attribute; the body of the 422.
    """

    def __init__(self, errors: Errors) -> None:
        super().__init__(str(errors))
        self.errors = errors


class Submission(msgspec.Struct, frozen=True, kw_only=True):
    """The attributes of a submission that responses repeat. Texts are bytes, as they may be invalid UTF-8.

    Attributes:
        cpu_time_limit, wall_time_limit: seconds; memory_limit: kilobytes.
        cpu_extra_time: seconds for which a program goes on behind `cpu_time_limit`, which it has passed then.
        callback_url: empty for none.
    """

    source_code: bytes
    language_id: int
    program: Program
    stdin: bytes | None = None
    expected_output: bytes | None = None
    command_line_arguments: str | None = None
    cpu_time_limit: float = 0.0
    cpu_extra_time: float = 0.0
    wall_time_limit: float = 0.0
    memory_limit: int = 0
    stack_limit: int = 64_000
    max_processes_and_or_threads: int = 60
    max_file_size: int = 1024
    number_of_runs: int = 1
    redirect_stderr_to_stdout: bool = False
    additional_files: bytes | None = None
    callback_url: str = ""
    compiler_options: str | None = None
    enable_per_process_and_thread_time_limit: bool = False
    enable_per_process_and_thread_memory_limit: bool = False


def release_of(number: float, releases: Collection[int]) -> int | None:
    """Return the feature release of a language's number; 0 for the default JDK, None for no language."""
    if number in JAVA_IDS or number == scripts.LANGUAGE:
        return 0
    return int(number) - RELEASE_ID if number - RELEASE_ID in releases else None


def language_name(number: int, version: str) -> str:
    """Return a language's name, such as `Java (OpenJDK 17.0.15)`."""
    if number == scripts.LANGUAGE:
        return scripts.NAME
    name = f"{JAVA_IDS.get(number, 'JDK')} {version}".strip()
    return f"Java ({name})"


def version_of(number: int, default_version: str, releases: Mapping[int, str]) -> str:
    """Return the version of the JDK that a language's number stands for; empty if there is none now."""
    return releases.get(number - RELEASE_ID, "" if number > RELEASE_ID else default_version)


def submission_of(
    given: Given,
    encoded: bool,
    releases: Collection[int],
    default: Limits,
    maximum: Limits,
    source_bytes: int,
    callback: Callable[[str], str],
    ignored: Ignored,
) -> Submission:
    """The submission that the attributes describe.

    Unknown attributes are no error, as in Judge0. `encoded` texts are in base64. `callback` returns why a
    callback URL is refused, or an empty string.

    Raises:
        Rejected: with Judge0's words for what Judge0 refuses too.
    """
    reader = _Parser(given, encoded)
    source = reader.text("source_code")
    language = reader.number("language_id", None, None, None)
    archive = reader.binary("additional_files")
    files = _unpacked(reader, archive)
    start = Start()
    if language == scripts.LANGUAGE:
        start, files = _project(reader, source, files, source_bytes)
    elif not (source or b"").strip():
        reader.wrong("source_code", "can't be blank")
    if "language_id" not in reader.errors:
        if not language:
            reader.wrong("language_id", "can't be blank")
        elif release_of(language, releases) is None:
            reader.wrong("language_id", f"language with id {language:g} doesn't exist")
    cpu_s = reader.number("cpu_time_limit", default.cpu_s, 0, maximum.cpu_s) or default.cpu_s
    extra_s = reader.number("cpu_extra_time", 0, 0, CPU_EXTRA_MAX) or 0.0
    limits = _limits(reader, cpu_s + extra_s, default, maximum)
    if reader.wanted("enable_network"):
        reader.wrong("enable_network", "enabling network is not allowed")
    flags = reader.string("compiler_options")
    if len(flags) > OPTIONS_MAX:
        reader.wrong("compiler_options", f"is too long (maximum is {OPTIONS_MAX} characters)")
    stack = int(reader.number("stack_limit", 0, 0, STACK_MAX) or 0)
    options = Options(
        java=release_of(language or 0, releases) or 0,
        stack_bytes=stack * KB if stack * KB > STACK_DEFAULT else 0,
        expected_class=MAIN,
    )
    words = f"{start.options} {flags[:OPTIONS_MAX]}"
    options, limits = read_options(words, options, limits, maximum, ignored)
    arguments = reader.string("command_line_arguments")
    args = _arguments(reader, arguments) if start.is_open else start.args
    stdin = reader.text("stdin")
    if len(stdin or b"") > STDIN_MAX:
        reader.wrong("stdin", f"is too long (maximum is {STDIN_MAX} bytes)")
    url = reader.string("callback_url")
    if url and (words := callback(url)):
        reader.wrong("callback_url", words)
    own = name_source(_source_text(reader, source), source_bytes)
    if not start.main_class and any(name == own.name for name, _ in files):
        ignored(f"{own.name} in additional_files")
        files = [(name, data) for name, data in files if name != own.name]
    # Judge0 starts only `Main`, so a class from the other files must not take its place.
    main_class = MAIN if files and own.name else ""
    runs = int(reader.number("number_of_runs", 1, 1, RUNS_MAX) or 1)
    share = min(limits.output_bytes, OUTPUTS_MAX // (STREAMS * runs))
    program = Program(
        (own,),
        main_class,
        (Input(args, stdin or b""),) * runs,
        msgspec.structs.replace(limits, output_bytes=share),
        options=options,
    )
    try:
        program = _of_several(program, start, files) if start.main_class else with_files(program, files)
    except InvalidFiles as error:
        reader.wrong("additional_files", str(error))
    if words := size_error(program, source_bytes):
        reader.wrong("source_code", words)
    submission = Submission(
        source_code=source or b"",
        language_id=int(language or 0),
        program=program,
        stdin=stdin,
        expected_output=reader.text("expected_output"),
        command_line_arguments=arguments or None,
        cpu_time_limit=cpu_s,
        cpu_extra_time=extra_s,
        wall_time_limit=limits.wall_s,
        memory_limit=limits.memory_bytes // KB,
        stack_limit=stack or STACK_DEFAULT // KB,
        max_processes_and_or_threads=limits.processes,
        max_file_size=limits.output_bytes // KB,
        number_of_runs=runs,
        redirect_stderr_to_stdout=reader.wanted("redirect_stderr_to_stdout"),
        additional_files=archive,
        callback_url=url,
        compiler_options=flags or None,
        enable_per_process_and_thread_time_limit=reader.wanted("enable_per_process_and_thread_time_limit"),
        enable_per_process_and_thread_memory_limit=reader.wanted(
            "enable_per_process_and_thread_memory_limit"
        ),
    )
    if reader.errors:
        raise Rejected(reader.errors)
    reader.report_unused(ignored)
    for item in start.ignored:
        ignored(item)
    if arguments and not start.is_open:
        ignored("command_line_arguments")
    return submission


def _limits(reader: _Parser, cpu_s: float, default: Limits, maximum: Limits) -> Limits:
    wall = reader.number("wall_time_limit", None, min(1, maximum.wall_s), maximum.wall_s)
    memory = reader.number(
        "memory_limit", default.memory_bytes / KB, MEMORY_LEAST, maximum.memory_bytes // KB
    )
    threads = reader.number("max_processes_and_or_threads", default.processes, 1, maximum.processes)
    size = int(reader.number("max_file_size", 0, 0, FILE_MAX) or 0) * KB
    return msgspec.structs.replace(
        default,
        cpu_s=min(cpu_s, maximum.cpu_s),
        wall_s=wall or default_wall_s(cpu_s, default, maximum),
        memory_bytes=max(int((memory or 0) * KB), MEMORY_MIN),
        output_bytes=min(size or default.output_bytes, maximum.output_bytes),
        processes=max(int(threads or 1), min(THREADS_MIN, maximum.processes)),
    )


def _arguments(reader: _Parser, text: str) -> tuple[str, ...]:
    """Split arguments into words as Judge0's shell would, after removing the shell's special characters."""
    if len(text) > OPTIONS_MAX:
        reader.wrong("command_line_arguments", f"is too long (maximum is {OPTIONS_MAX} characters)")
        return ()
    try:
        return tuple(shlex.split("".join(c for c in text if c not in "$&;<>|`\0")))
    except ValueError as error:
        reader.wrong("command_line_arguments", f"can't be split into words: {error}")
        return ()


def _unpacked(reader: _Parser, archive: bytes | None) -> list[tuple[str, bytes]]:
    if not archive:
        return []
    try:
        return unpack(archive, EXTRACT_BYTES)
    except InvalidFiles as error:
        reader.wrong("additional_files", str(error))
        return []


def _of_several(program: Program, start: Start, files: list[tuple[str, bytes]]) -> Program:
    """Return a program whose sources are all those among its files."""
    contents = sort_contents(files, program.limits)
    sources = contents.sources or _NO_SOURCES
    program = msgspec.structs.replace(program, sources=sources, main_class=start.main_class)
    return with_support(program, contents.files, contents.files)


def _project(
    reader: _Parser, source: bytes | None, files: list[tuple[str, bytes]], source_bytes: int
) -> tuple[Start, list[tuple[str, bytes]]]:
    """Return what the scripts of a program of several files say, and its other files."""
    if source:
        reader.wrong("source_code", "must be blank")
    if not files and "additional_files" not in reader.errors:
        reader.wrong("additional_files", "can't be blank")
    if "additional_files" not in reader.errors:
        try:
            return read_scripts(files, source_bytes)
        except Unreadable as error:
            reader.wrong("additional_files", str(error))
    return Start(), []


def _source_text(reader: _Parser, source: bytes | None) -> str:
    try:
        return as_text("", source or b"")
    except InvalidFiles:
        reader.wrong("source_code", "is not UTF-8")
        return ""


class _Parser:
    """Reads attributes as Rails would: it converts between numbers, booleans and texts, and ignores null."""

    def __init__(self, given: Given, encoded: bool) -> None:
        self._given = given
        self._encoded = encoded
        self._read = {*_REQUEST_PARAMETERS}
        self.errors: Errors = {}

    def report_unused(self, ignored: Ignored) -> None:
        """Report the attributes that have a value and were not read, or that have no effect."""
        report_unknown(
            (name for name, value in self._given.items() if value is not None), self._read, ignored
        )
        for name in filter(self.wanted, _NO_EFFECT):
            ignored(name)

    def _get(self, name: str) -> Any:
        self._read.add(name)
        return self._given.get(name)

    def wrong(self, name: str, words: str) -> None:
        self.errors.setdefault(name, []).append(words)

    def string(self, name: str) -> str:
        """A short text; empty for none."""
        return (self._get_text(name) or "").strip()

    def text(self, name: str) -> bytes | None:
        """A text that may be in base64; None for none."""
        return self._bytes(name, self._encoded)

    def binary(self, name: str) -> bytes | None:
        """Data that is always in base64; None for none."""
        return self._bytes(name, encoded=True)

    def wanted(self, name: str) -> bool:
        """A boolean; False for none."""
        return str(self._get(name) or "").lower() not in {"", "0", "f", "false", "off"}

    def number(
        self, name: str, default: float | None, least: float | None, most: float | None
    ) -> float | None:
        """A number within its bounds, or the default where there is none."""
        value = self._get(name)
        if value is None or value == "":
            return default
        try:
            number = float(value) if isinstance(value, int | float | str) else float("nan")
        except (ValueError, OverflowError):
            number = float("nan")
        if not math.isfinite(number) or isinstance(value, bool):
            self.wrong(name, "is not a number")
        elif least is not None and number < least:
            self.wrong(name, f"must be greater than or equal to {written(least)}")
        elif most is not None and number > most:
            self.wrong(name, f"must be less than or equal to {written(most)}")
        else:
            return number
        return default

    def _get_text(self, name: str) -> str | None:
        value = self._get(name)
        if isinstance(value, list | dict):
            # Judge0 drops such a value. Without its `expected_output`, a wrong answer would be accepted.
            if value:
                self.wrong(name, "is not a text")
            return None
        if isinstance(value, bool):
            return "t" if value else "f"
        return None if value is None else str(value)

    def _bytes(self, name: str, encoded: bool) -> bytes | None:
        value = self._get_text(name)
        if value is None:
            return None
        if not encoded:
            return value.encode("utf-8", "replace")
        try:
            return from_base64(value)
        except ValueError:
            self.wrong(name, "is not base64")
            return None


def encoded(data: bytes | None) -> str | None:
    """Encode in base64 with a line end after every sixty characters and at the end, as Ruby does."""
    if data is None:
        return None
    text = base64.b64encode(data).decode()
    return "".join(f"{text[at : at + 60]}\n" for at in range(0, len(text), 60))
