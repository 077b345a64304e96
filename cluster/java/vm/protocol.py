"""Binary protocol between the node and its two Java programs, the compiler and the launcher.

Numbers are big-endian; a text is UTF-8 with four bytes of length before it. The other ends are
`harness/compiler/Compiler.java` and `harness/launcher/Launcher.java`. Data from there is limited and checked
here, because the launcher shares its JVM with the program that it runs. Decoders raise RemoteProtocolError.
"""

from __future__ import annotations

import enum
import struct
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from typing import TypeVar

import attrs
import msgspec

from cluster.errors import RemoteProtocolError
from cluster.java.compile.entry_errors import NoEntry
from cluster.java.compile.entry_point import Entry
from cluster.limits import MIB
from cluster.wire.interleaving import Interleaving
from cluster.wire.jobs import (
    DEFAULT_OPTIONS,
    LINTS,
    DataFile,
    Diagnostic,
    Input,
    Options,
    Run,
    Source,
    Stream,
    Support,
    Verdict,
)
from cluster.wire.uses import ApiRemark, ApiRemarkKind, ApiUse, UseReport, UseSearch

T = TypeVar("T")

RESPONSE_BYTES_MAX = 32 * MIB
"""Maximum bytes of one compilation's response; the compiler itself stops at 24 MiB of classes."""
NONCE_BYTES = 16
"""Length of each of a task's two nonces: the outcome's is well hidden from programs, the exit's less so."""
WARM_ORDER = b"w"
"""Order to a waiting launcher: perform the next warm-up step."""
RUN_ORDER = b"t"
"""Order to a waiting launcher: read the task, which follows."""
OPEN_ORDER = b"o"
"""Order to a launcher for unit tests: open the libraries, and define the driver that follows."""
WARM_TESTS_ORDER = b"u"
"""Order to a launcher for unit tests: run sample tests as a warm-up step."""
SHARE_ORDER = b"s"
"""Order to a waiting launcher: read a program, and then any number of its tests."""
REPORTS_HALT = b"\x01"
"""The payload of an exit record in a JVM that also sends halt records, thanks to `patches.py`."""
_LENGTH_BYTES = 4
_NO_TESTS = -1
"""In place of the number of the unit tests' own sources."""

_MARK = struct.Struct(">II")
"""The offsets in standard error and standard output at which a test in a shared JVM changed between them."""

SUCCEEDED = 0
FAILED = 1
CRASHED = 2


def _encode_bytes(data: bytes) -> bytes:
    return struct.pack(">I", len(data)) + data


def _encode_text(text: str) -> bytes:
    return _encode_bytes(text.encode("utf-8", "replace"))


def encode_jar_warmup(path: str) -> bytes:
    """Return the order to a waiting launcher to open the warm-up jar at this path."""
    return b"j" + _encode_text(path)


class Cursor:
    """Reads data from a JVM, and raises RemoteProtocolError instead of running past its end."""

    def __init__(self, data: bytes) -> None:
        self._data = memoryview(data)
        self._position = 0

    @property
    def is_at_end(self) -> bool:
        return self._position == len(self._data)

    def take(self, count: int) -> bytes:
        """Read so many bytes."""
        if count > len(self._data) - self._position:
            raise RemoteProtocolError("truncated")
        self._position += count
        return bytes(self._data[self._position - count : self._position])

    def read_number(self) -> int:
        """Read an unsigned number."""
        return int.from_bytes(self.take(4), "big")

    def read_list(self, read: Callable[[], T]) -> tuple[T, ...]:
        """Read a count, and so many items."""
        return tuple(read() for _ in range(self.read_number()))

    def read_bytes(self) -> bytes:
        """Read a length, and so many bytes."""
        return self.take(self.read_number())

    def read_text(self) -> str:
        """Read a text; invalid UTF-8 is replaced."""
        return self.read_bytes().decode("utf-8", "replace")


class JarFile(msgspec.Struct, frozen=True):
    """A jar that JVMs read from disk.

    Attributes:
        name: for messages.
        key: identifies its contents.
        path: valid while its job runs.
    """

    name: str
    key: str
    path: str


class SupportWithJars(Support, frozen=True):
    """Support files, and the jars that follow them on the class path."""

    jars: tuple[JarFile, ...] = ()


def jar_files(support: Support | None) -> tuple[JarFile, ...]:
    return support.jars if isinstance(support, SupportWithJars) else ()


class ForbiddenUse(msgspec.Struct, frozen=True):
    """A part of a program that the compiler replaces by a stub; see `ForbiddenUse.java`."""

    extent: str
    source: int
    line: int
    method: str
    name: str
    message: str


class CompilerOptions(Options, frozen=True):
    """All options that affect the result of a compilation.

    Attributes:
        own: how many of the sources, from the first one on, belong to the tests. Code that does not compile
            is then left out, and the rest is tested. Negative for a program without unit tests.
        support: files beside the sources.
        submitted, protected: see `UnitTests`.
        helpers: qualified names of the tests' classes that count as test classes although they have no tests.
        trusted_key: the cache key of the tests' name resolution without the program.
        forbidden: the code that becomes a stub although it compiles, for each pass of the compiler.
        exports: internal packages of the JDK, such as `java.desktop/sun.awt`, for the worker's own sources.
    """

    own: int = _NO_TESTS
    support: Support | None = None
    submitted: tuple[str, ...] | None = None
    protected: bool = False
    helpers: tuple[str, ...] = ()
    trusted_key: str = ""
    forbidden: tuple[tuple[ForbiddenUse, ...], ...] = ()
    exports: tuple[str, ...] = ()


@attrs.frozen
class Omission:
    """A part of the sources that was left out because it does not compile.

    Attributes:
        class_name: binary name of its class, such as `demo.Bank` or `Bank$Account`.
        method: its name, `<init>` for a constructor; empty if no object of the class can be made.
        message: the compiler's, with file and line.
    """

    class_name: str
    method: str
    message: str


@attrs.frozen
class DeclaredTest:
    """A test method in the sources, whether it compiles or not; its class has its binary name."""

    test_class: str
    method: str
    tags: tuple[str, ...]


@attrs.frozen
class Tie:
    """A tie of the program to its tests that class files do not show; see `Entanglements.java`."""

    kind: str
    file: str
    line: int
    name: str


@attrs.define
class CompilerResponse:
    """Result of one compilation.

    Attributes:
        status: `SUCCEEDED`, `FAILED`, or `CRASHED` (the compiler gave up; `crash` says why).
        classes: class file by internal name (`demo/Main`), of the program.
        beside: those of its support files, without the ones in jars.
        omitted: code that was left out to compile the rest, only with unit tests; its errors are among the
            diagnostics.
        replaced: names of sources whose classes the tests' own sources declare too, and so replace.
        origins, declared, ties: only with unit tests. `origins` has the number of each class's source.
        uses: the result of `Options.uses`.
        missing_package: as in `Compilation`.
        chosen: the program's entry point, by the main class that the client named; stored, so that it is
            searched for only once, however often the response is used.
        varies: whether chance or time may decide what the program does; None until that was looked up.
    """

    number: int
    status: int
    crash: str
    diagnostics: tuple[Diagnostic, ...]
    text: str
    classes: Mapping[str, bytes]
    omitted: tuple[Omission, ...] = ()
    replaced: tuple[str, ...] = ()
    beside: Mapping[str, bytes] = attrs.field(factory=dict)
    origins: Mapping[str, int] = attrs.field(factory=dict)
    declared: tuple[DeclaredTest, ...] = ()
    ties: tuple[Tie, ...] = ()
    uses: UseReport = attrs.Factory(UseReport)
    missing_package: str = ""
    chosen: dict[str, Entry | NoEntry] = attrs.field(factory=dict, eq=False, repr=False)
    varies: bool | None = attrs.field(default=None, eq=False, repr=False)


def describe_first_error(response: CompilerResponse) -> str:
    """Return the first error in the sources, on one line."""
    for found in response.diagnostics:
        if found.severity == "error":
            summary = found.message.splitlines()[0] if found.message else found.code
            return f"{found.file}:{found.line}: {summary}" if found.file else summary
    return response.omitted[0].message if response.omitted else "the source does not compile"


def _encode_texts(names: Sequence[str]) -> bytes:
    return struct.pack(">I", len(names)) + b"".join(map(_encode_text, names))


def _encode_named(entries: Collection[tuple[str, bytes]]) -> list[bytes]:
    """Return the parts of a list of classes or files."""
    return [
        struct.pack(">I", len(entries)),
        *(_encode_text(name) + _encode_bytes(data) for name, data in entries),
    ]


def encode_request(number: int, sources: Sequence[Source], options: Options = DEFAULT_OPTIONS) -> bytes:
    """Encode a request to the compiler, with its length.

    A byte order mark, which some editors put before a text, is removed: javac would refuse it.
    """
    further = options if isinstance(options, CompilerOptions) else CompilerOptions()
    support = further.support or Support()
    search = options.uses or UseSearch(())
    parts = [
        struct.pack(">II???", number, options.release, options.preview, options.parameters, options.werror),
        struct.pack("?", options.trace is not None),
        _encode_texts(options.libraries),
        _encode_texts([name for name in options.lint if name in LINTS]),
        _encode_texts(further.exports),
        struct.pack(">i", further.own),
        struct.pack(">i", -1) if further.submitted is None else _encode_texts(further.submitted),
        struct.pack("??", further.protected, options.checks_loops and options.trace is None),
        _encode_texts(further.helpers),
        _encode_text(further.trusted_key),
        struct.pack(">I", len(further.forbidden)),
        *(struct.pack(">I", len(uses)) + b"".join(map(_encode_use, uses)) for uses in further.forbidden),
        _encode_texts(search.apis),
        _encode_texts(search.provided),
        struct.pack("?", search.check_names),
        *_encode_sources(sources),
        *_encode_sources(support.sources),
        *_encode_named([(file.name, file.data) for file in support.binaries]),
        struct.pack(">I", len(jar_files(support))),
        *(_encode_text(text) for jar in jar_files(support) for text in (jar.name, jar.key, jar.path)),
    ]
    return _encode_bytes(b"".join(parts))


def _encode_use(use: ForbiddenUse) -> bytes:
    texts = map(_encode_text, (use.method, use.name, use.message))
    return _encode_text(use.extent) + struct.pack(">II", use.source, use.line) + b"".join(texts)


def _encode_sources(sources: Sequence[Source]) -> list[bytes]:
    texts = (text for source in sources for text in (source.name, source.text.removeprefix("\ufeff")))
    return [struct.pack(">I", len(sources)), *map(_encode_text, texts)]


def decode_response(data: bytes) -> CompilerResponse:
    """Decode a response's payload."""
    cursor = Cursor(data)
    text = cursor.read_text
    number = cursor.read_number()
    status = cursor.take(1)[0]
    crash = text()
    if status > CRASHED:
        raise RemoteProtocolError("bad_status")
    response = CompilerResponse(
        number=number,
        status=status,
        crash=crash,
        diagnostics=cursor.read_list(lambda: _read_diagnostic(cursor)),
        text=text(),
        missing_package=text(),
        omitted=cursor.read_list(lambda: Omission(text(), text(), text())),
        replaced=cursor.read_list(text),
        classes=_read_classes(cursor),
        beside=_read_classes(cursor),
    )
    if not cursor.is_at_end:
        response.origins = dict(cursor.read_list(lambda: (text(), cursor.read_number())))
        response.declared = cursor.read_list(lambda: DeclaredTest(text(), text(), tuple(text().split())))
        response.ties = cursor.read_list(lambda: Tie(text(), text(), cursor.read_number(), text()))
    if not cursor.is_at_end:
        response.uses = _read_use_report(cursor)
    return response


def _read_classes(cursor: Cursor) -> dict[str, bytes]:
    return {cursor.read_text(): cursor.read_bytes() for _ in range(cursor.read_number())}


def _read_use_report(cursor: Cursor) -> UseReport:
    text = cursor.read_text
    is_complete = bool(cursor.take(1)[0])
    found = cursor.read_list(lambda: ApiUse(text(), text(), text(), text(), cursor.read_number()))
    try:
        remarks = cursor.read_list(lambda: ApiRemark(text(), ApiRemarkKind(text()), text()))
    except ValueError as error:
        raise RemoteProtocolError("bad_remark") from error
    return UseReport(found, is_complete, remarks)


def _read_diagnostic(cursor: Cursor) -> Diagnostic:
    return Diagnostic(
        file=cursor.read_text(),
        line=cursor.read_number(),
        column=cursor.read_number(),
        severity=cursor.read_text(),
        code=cursor.read_text(),
        message=cursor.read_text(),
    )


class ResponseBuffer:
    """Splits the compiler's stream into payloads."""

    def __init__(self) -> None:
        self._data = bytearray()

    def feed(self, data: bytes) -> Iterator[bytes]:
        """Add received bytes; yield each complete payload.

        Raises:
            RemoteProtocolError: the announced length of a payload is above `RESPONSE_BYTES_MAX`.
        """
        self._data += data
        while len(self._data) >= _LENGTH_BYTES:
            length = int.from_bytes(self._data[:_LENGTH_BYTES], "big")
            if length > RESPONSE_BYTES_MAX:
                raise RemoteProtocolError("oversize")
            if len(self._data) < _LENGTH_BYTES + length:
                return
            payload = bytes(self._data[_LENGTH_BYTES : _LENGTH_BYTES + length])
            del self._data[: _LENGTH_BYTES + length]
            yield payload


def encode_opening(libraries: Sequence[str], driver: Mapping[str, bytes]) -> bytes:
    """Encode the order that comes before all others if a JVM is to run unit tests.

    Args:
        libraries: names of the libraries on the class path, or absolute paths of jars.
        driver: the classes that run tests with JUnit, by internal name.
    """
    parts = [_encode_texts(libraries), *_encode_named(driver.items())]
    return OPEN_ORDER + _encode_bytes(b"".join(parts))


def encode_task(
    nonces: bytes,
    kind: str,
    value_max: int,
    main_class: str,
    args: Sequence[str],
    classes: Mapping[str, bytes],
    files: Sequence[DataFile] = (),
    options: Options = DEFAULT_OPTIONS,
    jars: Sequence[str] = (),
    *,
    marker: bytes = b"",
    stdin: bytes | None = None,
    reports_reads: bool = False,
    has_screen: bool = False,
    watched: Sequence[str] | None = None,
) -> bytes:
    """Encode a task for a waiting launcher.

    `nonces` holds both nonces, `kind` is `run` or `main`, and `files` go to the program's working directory.
    Of the options, those count that do not depend on how the JVM was started: assertions, libraries,
    properties and seed. `jars` are those of the files that are on the class path, behind everything else.

    `marker` frames `System.err` in the pipe of stdout (`cluster.java.vm.output`); empty: it keeps its own
    pipe. `stdin` becomes a file, which replaces the pipe of standard input; None: the pipe stays.
    `reports_reads`: the launcher sends a record when `System.in` is about to block, or is polled.
    Among `classes`, a name in `META-INF/` is the path of a resource.
    `has_screen`: the result of `encode_screen` follows.
    `watched`: unless None, the launcher reports the uses of files, with their lines in these classes.
    """
    parts = [
        RUN_ORDER,
        nonces,
        b"r" if kind == "run" else b"m",
        struct.pack("?", options.assertions),
        _encode_texts(options.libraries),
        _encode_texts(jars),
        _encode_texts([text for pair in options.properties for text in pair]),
        struct.pack(">q", -1 if options.seed is None else options.seed),
        struct.pack(">I", min(value_max, 2**31 - 1)),
        _encode_text(main_class),
        _encode_texts(args),
        *_encode_named(classes.items()),
        *_encode_named([(file.name, file.data) for file in files]),
        b"\0" if watched is None else b"\1" + _encode_texts([name.replace("/", ".") for name in watched]),
        _encode_bytes(marker),
        struct.pack("??", reports_reads, stdin is not None),
    ]
    if stdin is not None:
        parts += [struct.pack(">I", len(stdin)), stdin]
    parts.append(struct.pack("?", has_screen))
    return b"".join(parts)


def encode_screen(toolkit: Mapping[str, bytes], *, is_live: bool) -> bytes:
    """Encode the end of a task with a screen. The toolkit's commands follow on the same descriptor."""
    return b"".join([struct.pack("?", is_live), *_encode_named(toolkit.items())])


def encode_shared_program(
    nonce: bytes,
    entry: Entry,
    classes: Mapping[str, bytes],
    options: Options,
    output_max: int,
    stack_bytes: int,
) -> bytes:
    """Encode the program of a shared JVM, with the bytes of each output and of the stack for one test."""
    parts = [
        SHARE_ORDER,
        nonce,
        b"r" if entry.kind == "run" else b"m",
        struct.pack(">?II", options.assertions, output_max, stack_bytes),
        _encode_text(entry.main_class),
        _encode_texts([text for pair in options.properties for text in pair]),
        *_encode_named(classes.items()),
    ]
    return b"".join(parts)


def encode_shared_test(given: Input) -> bytes:
    return _encode_texts(given.args) + _encode_bytes(given.stdin)


def decode_shared_result(payload: bytes, output_max: int) -> Run:
    """Decode the result of a test that ended normally in a shared JVM."""
    cursor = Cursor(payload)
    has_returned, has_value = cursor.take(2)
    value = cursor.read_bytes()
    stdout = cursor.read_bytes()
    stderr = cursor.read_bytes()
    marks = cursor.read_bytes()
    is_too_long = max(len(value), len(stdout), len(stderr)) > output_max
    if not cursor.is_at_end or len(marks) % _MARK.size or is_too_long:
        raise RemoteProtocolError("bad_result")
    if not _is_valid(LauncherRecord(RecordKind.VALUE, value)):
        raise RemoteProtocolError("bad_value")
    interleaving = Interleaving()
    errors_before = 0
    output_before = 0
    offsets = list(_MARK.iter_unpack(marks))
    offsets.append((len(stderr), len(stdout)))
    for errors, output in offsets:
        if errors < errors_before or output < output_before:
            raise RemoteProtocolError("bad_order")
        interleaving.add(Stream.STDERR, errors - errors_before)
        interleaving.add(Stream.STDOUT, output - output_before)
        errors_before = errors
        output_before = output
    return Run(
        Verdict.OK,
        value=value if has_value else None,
        stdout=stdout,
        stderr=stderr,
        exit_code=0,
        interleaving=interleaving.freeze(),
        exited_early=not has_returned,
        shared_jvm=True,
    )


class RecordKind(enum.StrEnum):
    """The first byte of a message from the launcher."""

    READY = "R"
    WARMED_UP = "W"
    """A warm-up step is done."""
    VALUE = "V"
    """The entry method returned a value; the payload is that value in UTF-8."""
    VALUE_TOO_LONG = "L"
    DONE = "D"
    """The entry method returned without a value."""
    EXCEPTION = "X"
    """The entry method threw; the payload is one byte for the kind of memory that ran out, and a message."""
    EXIT = "E"
    """An orderly exit has begun; the payload is `REPORTS_HALT` or a zero."""
    HALT = "H"
    """Java code ends the JVM with the exit code of a kill."""
    TEST_EVENT = "T"
    """See `cluster.java.unit_tests.events`, or `decode_shared_result` in a shared JVM."""
    TEST_STDOUT = "O"
    TEST_STDERR = "P"
    READ = "I"
    """An interactive program reads on empty input; the payload is the number of bytes read before."""
    TRACE_STEPS = "S"
    ENDLESS_LOOP = "N"
    """See `cluster.java.vm.loop_checks`."""
    FILE_USE = "F"
    """See `cluster.java.vm.file_log`."""
    SCREEN = "G"
    """A piece of a message of `cluster.java.windows.messages`."""


@attrs.frozen
class LauncherRecord:
    kind: RecordKind
    payload: bytes


_IDLE_KINDS = frozenset({RecordKind.READY, RecordKind.WARMED_UP})
_OUTCOME_KINDS = frozenset(
    {RecordKind.VALUE, RecordKind.VALUE_TOO_LONG, RecordKind.DONE, RecordKind.EXCEPTION}
)
_SHUTDOWN_KINDS = frozenset({RecordKind.EXIT, RecordKind.HALT})
_UNIT_TEST_KINDS = frozenset({RecordKind.TEST_EVENT, RecordKind.TEST_STDOUT, RecordKind.TEST_STDERR})
_HEADER_BYTES = 5


class RecordReader:
    """Splits the launcher's stream into records, and accepts only those with the right nonce.

    A program shares its JVM with the launcher, which hides the outcome's nonce as well as that allows; so
    a valid record proves little. The reader stops for good at anything that no launcher writes: once the task
    is sent, there is one outcome and one exit, in either order, a value is UTF-8, and an exception's record
    has its byte for the kind of memory. Only unit tests have events and output here, as many as they like;
    the output has no nonce, as a program may write what it likes anyway. Nor has a read: see `DialogueRun`.
    The one halt has none either, because a program that forges it only gives up a retry.

    Args:
        payload_max: maximum bytes of a record's payload; a longer one is rejected.
    """

    def __init__(self, payload_max: int) -> None:
        self._data = bytearray()
        self._payload_max = payload_max
        self._allowed_kinds = _IDLE_KINDS
        self._outcome_nonce = b""
        self._exit_nonce = b""
        self.broken = False
        """Whether something arrived that no launcher writes: then nothing more is read."""

    @property
    def has_partial_record(self) -> bool:
        """Whether a record has begun and not ended."""
        return bool(self._data)

    def allow(
        self, nonces: bytes, payload_max: int, *, unit_tests: bool = False, reads: bool = False
    ) -> None:
        """Expect the records that follow a task: a nonce, then at most `payload_max` bytes."""
        self._outcome_nonce = nonces[:NONCE_BYTES]
        self._exit_nonce = nonces[NONCE_BYTES:]
        self._allowed_kinds = _OUTCOME_KINDS | _SHUTDOWN_KINDS
        if unit_tests:
            self._allowed_kinds |= _UNIT_TEST_KINDS
        if reads:
            self._allowed_kinds |= {RecordKind.READ}
        self._payload_max = payload_max

    def allow_proof(self) -> None:
        """After `allow`, also expect the proof of an endless loop, which has no nonce."""
        self._allowed_kinds |= {RecordKind.ENDLESS_LOOP}

    def allow_steps(self) -> None:
        """After `allow`, also expect the records of the tracer, which have no nonce."""
        self._allowed_kinds |= {RecordKind.TRACE_STEPS}

    def allow_file_uses(self) -> None:
        """After `allow`, also expect the uses of files, which have no nonce."""
        self._allowed_kinds |= {RecordKind.FILE_USE}

    def allow_screen(self) -> None:
        """After `allow`, also expect the records of a screen, which have no nonce."""
        self._allowed_kinds |= {RecordKind.SCREEN}

    def feed(self, data: bytes) -> Iterator[LauncherRecord]:
        """Add received bytes; yield each complete record."""
        if self.broken:
            return
        self._data += data
        while len(self._data) >= _HEADER_BYTES:
            if chr(self._data[0]) not in self._allowed_kinds:
                self._reject_stream()
                return
            kind = RecordKind(chr(self._data[0]))
            length = int.from_bytes(self._data[1:_HEADER_BYTES], "big")
            nonce = self._get_nonce(kind)
            received_nonce = self._data[_HEADER_BYTES : _HEADER_BYTES + len(nonce)]
            has_valid_length = 0 <= length - len(nonce) <= self._payload_max
            if not has_valid_length or not nonce.startswith(received_nonce):
                self._reject_stream()
                return
            end = _HEADER_BYTES + length
            if len(self._data) < end:
                return
            payload = bytes(self._data[_HEADER_BYTES:end])
            del self._data[:end]
            record = LauncherRecord(kind, payload[len(nonce) :])
            if not _is_valid(record):
                self._reject_stream()
                return
            if kind in _OUTCOME_KINDS:
                self._allowed_kinds -= _OUTCOME_KINDS
            elif kind in _SHUTDOWN_KINDS:
                self._allowed_kinds -= {kind}
            yield record

    def _get_nonce(self, kind: RecordKind) -> bytes:
        if kind is RecordKind.EXIT:
            return self._exit_nonce
        if kind is RecordKind.TEST_EVENT or kind in _OUTCOME_KINDS:
            return self._outcome_nonce
        return b""

    def _reject_stream(self) -> None:
        self.broken = True
        self._data.clear()


def _is_valid(record: LauncherRecord) -> bool:
    if record.kind is RecordKind.VALUE:
        try:
            record.payload.decode("utf-8")
        except UnicodeDecodeError:
            return False
    return record.kind is not RecordKind.EXCEPTION or bool(record.payload)
