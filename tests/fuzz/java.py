"""Fuzz targets for the output of the JVMs: class files, the compiler's answers, a runner's records."""

from __future__ import annotations

import struct
from collections.abc import Iterable, Iterator
from contextlib import suppress

import msgspec

from cluster.api.comparisons import STANDARDS, parse_icpc_flags
from cluster.api.traces import expand_steps
from cluster.errors import RemoteProtocolError
from cluster.java.compile.bytecode import CannotInsert, Hook, Member, insert_hooks
from cluster.java.compile.calls import read_calls
from cluster.java.compile.classfile import ClassFile, MalformedClass, parse
from cluster.java.compile.entry_errors import NoEntry
from cluster.java.compile.entry_point import Entry, Search, choose
from cluster.java.compile.line_numbers import read_lines
from cluster.java.compile.nondeterminism import detect_nondeterminism
from cluster.java.compile.sharing_guards import add_guards
from cluster.java.compile.tests_finder import TestClasses, finding
from cluster.java.judging.standards import MalformedAnswer, find_difference
from cluster.java.trace.plan import prepare_program
from cluster.java.trace.recording import Recording
from cluster.java.unit_tests.integrity import analyze
from cluster.java.vm.output import Demultiplexer
from cluster.java.vm.protocol import (
    CompilerResponse,
    LauncherRecord,
    RecordReader,
    ResponseBuffer,
    decode_response,
    decode_shared_result,
)
from cluster.java.vm.thread_dump import STACK_MAX, ThreadDump
from cluster.java.vm.verdict import RunEvidence, judge
from cluster.java.windows.console_dialogs import redirect_dialogs
from cluster.java.windows.usage import find_usage
from cluster.limits import Limits
from cluster.wire.jobs import Stream, Verdict
from cluster.wire.traces import Trace
from cluster.wire.windows import Display
from tests.fuzz.target import Target, require

NONCES = bytes(range(32))
OUTCOME, EXIT = NONCES[:16], NONCES[16:]
PAYLOAD_MAX = 200


def class_file(data: bytes) -> None:
    """Parse a class file and choose the entry point of a program that consists of it."""
    require(
        sum(1 for _step in detect_nondeterminism([data])) <= 1 + len(data), "the scan for nondeterminism ends"
    )
    finish(add_guards({"A": data}))
    _check_hooks(data)
    _check_display(data)
    require(prepare_program({"A": data}, ["A.java"], ()).classes.keys() == {"A"}, "it is traced or untraced")
    _analyze(data)
    try:
        found = parse(data)
    except MalformedClass:
        require(isinstance(choose([data], Search()), NoEntry), "there is nothing to start")
        return
    _plain(found)
    for wanted in ("", found.name, "a.B"):
        chosen = choose([data], Search(wanted))
        require(isinstance(chosen, Entry | NoEntry), "a decision")
        if isinstance(chosen, Entry):
            require(chosen == Entry(found.name, chosen.kind), "of the class that is there")
        else:
            require(chosen.message, "or why there is none")
            require(len(chosen.message) < 4 * len(data) + 1000, "in some words")


def _analyze(data: bytes) -> None:
    """Analyze the class file as a submission, and find its tests and lines."""
    with suppress(MalformedClass):
        finish(read_lines(data))
    try:
        found = finish(finding([data]))
    except MalformedClass:
        found = TestClasses()
    compiled = CompilerResponse(1, 0, "", (), "", {"A": data}, origins={"A": 1})
    analysis = finish(analyze(compiled, found, ["ATest.java", "A.java"], 1))
    require(found.supertypes or analysis.reasons, "a class that can't be read is a reason")


def _check_display(data: bytes) -> None:
    """Read the calls of a class file, choose its display, and redirect its dialogs."""
    with suppress(MalformedClass):
        read_calls(data)
    find_usage(Display.AUTO, "A", {"A": data}, lambda _name: None)
    redirected = finish(redirect_dialogs({"A": data})).classes["A"]
    with suppress(MalformedClass):
        require(parse(data) == parse(redirected), "console dialogs change no declaration")


def _check_hooks(data: bytes) -> None:
    """Insert a hook at every field access, call and handler of a class file."""
    hook = Hook(Member(b"H", b"hook:()V"))
    try:
        unchanged = finish(insert_hooks(data, lambda _member: None))
        require(unchanged == data, "a class without hooks stays as it is")
        hooked = finish(insert_hooks(data, lambda _member: hook, lambda _exception: hook))
    except CannotInsert:
        return
    with suppress(MalformedClass):
        expected = parse(data)
        require(parse(hooked) == expected, "hooks change no declaration")


def finish(steps):
    """Return the result of a generator of steps."""
    while True:
        try:
            next(steps)
        except StopIteration as end:
            return end.value


def _plain(found: ClassFile) -> None:
    """Require one string for equal texts, so that a parsed class takes no more memory than its file."""
    texts = [text for method in found.methods for text in (method.name, method.descriptor)]
    by_value: dict[str, str] = {}
    for text in texts:
        require(by_value.setdefault(text, text) is text, "one text, one string")


def answer(data: bytes) -> None:
    """Read the compiler's stream in pieces whose size the first byte gives, and decode the answers in it."""
    if not data:
        return
    step, stream = 1 + data[0], data[1:]
    buffer = ResponseBuffer()
    cut: list[bytes] = []
    try:
        for at in range(0, len(stream), step):
            cut.extend(buffer.feed(stream[at : at + step]))
    except RemoteProtocolError as error:
        require(error.reason == "oversize", "the one thing that a stream can do wrong")
    require(b"".join(_packed(one) for one in cut) == stream[: sum(4 + len(one) for one in cut)], "in order")
    for one in cut:
        try:
            found = decode_response(one)
        except RemoteProtocolError:
            continue
        chosen = choose(found.classes.values(), Search())
        require(isinstance(chosen, Entry | NoEntry), "a decision")


def _packed(data: bytes) -> bytes:
    return struct.pack(">I", len(data)) + data


def an_answer(classes: dict[str, bytes], diagnostics: int = 0) -> bytes:
    """Encode an answer as `harness/compiler/Compiler.java` does."""
    one = (
        _packed(b"A.java") + struct.pack(">II", 3, 7) + _packed(b"error") + _packed(b"code") + _packed(b"no")
    )
    parts = [struct.pack(">IB", 1, 0), _packed(b""), struct.pack(">I", diagnostics), one * diagnostics]
    parts += [_packed(b"text"), _packed(b""), struct.pack(">III", 0, 0, len(classes))]
    parts += [_packed(name.encode()) + _packed(data) for name, data in classes.items()]
    parts.append(struct.pack(">I", 0))
    return _packed(b"".join(parts))


def _seeds_answer() -> Iterator[bytes]:
    yield b"\xff" + an_answer({})
    yield b"\x02" + an_answer({}, diagnostics=2) + an_answer({})
    yield b"\x60" + an_answer({f"A{i}": data for i, data in enumerate(CLASS.corpus()[:3])})
    yield b"\x00" + struct.pack(">I", 2**31)


def runner(data: bytes) -> None:
    """Read a runner's stream, written by the launcher or by the program, which runs in the same JVM.

    The first byte gives the size of the pieces, the second the number of bytes that come before the program
    is handed over to the launcher.
    """
    head = 2
    if len(data) < head:
        return
    step, before, stream = 1 + data[0], data[1], data[head:]
    pieces = _read(stream, before, step)
    require(pieces == _read(stream, before, len(stream) or 1), "the same records however it is cut")
    records, broken = pieces
    vouched = [record for record in records if record.kind not in "RW"]
    require(sum(record.kind in "VLDX" for record in vouched) <= 1, "at most one outcome")
    require(sum(record.kind == "E" for record in vouched) <= 1, "and one exit")
    outcome = next((record for record in vouched if record.kind in "VLDX"), None)
    exiting = any(record.kind == "E" for record in vouched)
    require(outcome is None or OUTCOME in stream, "no outcome without its nonce")
    require(not exiting or EXIT in stream, "no exit without its own")
    for code in (0, 1, 137):
        run = judge(RunEvidence(None, code, None, outcome, exiting), Limits())
        require(run.verdict in Verdict, "a verdict")
        require(_is_text(run.value or b""), "a value is UTF-8")
        require(run.verdict is not Verdict.OK or code == 0, "no success without an orderly end")
    require(broken in {True, False}, "and whether more is read")


def _is_text(data: bytes) -> bool:
    try:
        data.decode()
    except UnicodeDecodeError:
        return False
    return True


def _read(stream: bytes, before: int, step: int) -> tuple[list[LauncherRecord], bool]:
    reader = RecordReader(PAYLOAD_MAX)
    records: list[LauncherRecord] = []
    for at in range(0, before, step):
        records.extend(reader.feed(stream[:before][at : at + step]))
    reader.allow(NONCES, PAYLOAD_MAX)
    for at in range(before, len(stream), step):
        records.extend(reader.feed(stream[at : at + step]))
    for record in records:
        require(len(record.payload) <= PAYLOAD_MAX, "none is longer than allowed")
    return records, reader.broken


def a_record(kind: str, payload: bytes = b"", nonce: bytes = b"") -> bytes:
    """Encode a record as `harness/launcher/Launcher.java` does."""
    return kind.encode() + _packed(nonce + payload)


def _seeds_runner() -> Iterator[bytes]:
    for outcome in (
        a_record("V", "na\N{LATIN SMALL LETTER I WITH DIAERESIS}ve".encode(), OUTCOME),
        a_record("L", b"", OUTCOME),
        a_record("D", b"", OUTCOME),
        a_record("X", b"hout of memory", OUTCOME),
        a_record("V", b"\xff", OUTCOME),
        a_record("V", b"forged", EXIT),
    ):
        first = a_record("R") + a_record("W")
        yield bytes([0, len(first)]) + first + outcome + a_record("E", b"", EXIT)
        yield bytes([30, len(first)]) + first + a_record("E", b"", EXIT) + outcome + outcome
    yield bytes([9, 5]) + a_record("R") + struct.pack(">cI", b"V", 2**31)


def shared_result(data: bytes) -> None:
    """Decode the result of a test in a shared JVM."""
    with suppress(RemoteProtocolError):
        run = decode_shared_result(data, PAYLOAD_MAX)
        require(max(len(run.stdout), len(run.stderr)) <= PAYLOAD_MAX, "no output is longer than allowed")
        require(sum(run.interleaving) <= len(run.stdout) + len(run.stderr), "the order covers only output")


def _seeds_shared_result() -> Iterator[bytes]:
    for marks in (b"", struct.pack(">IIII", 0, 1, 2, 3), struct.pack(">II", 9, 9)):
        yield b"\x01\x01" + b"".join(map(_packed, (b"value", b"out", b"err", marks)))


MARKER = b"\xffmarker12345"


def output(data: bytes) -> None:
    """Split the pipe of stdout, read in chunks of the size that the first byte gives."""
    step, pipe = 1 + sum(data[:1]), data[1:]
    reader = Demultiplexer(MARKER)
    segments = [found for at in range(0, len(pipe), step) for found in reader.feed(pipe[at : at + step])]
    segments += reader.flush()
    got = [(stream, byte) for stream, segment in segments for byte in segment]
    parts = enumerate(pipe.split(MARKER))
    wanted = [(tuple(Stream)[number % 2], byte) for number, part in parts for byte in part]
    require(got == wanted, "each byte in its stream, in order")


def _seeds_output() -> Iterator[bytes]:
    for step in (0, 6, 255):
        yield bytes([step]) + MARKER.join([b"one\xff", b"two", b"", b"three", MARKER[:5]])


def trace(data: bytes) -> None:
    """Read what a tracer sends, which a program can forge."""
    recording = Recording()
    recording.feed(data)
    found = recording.decode(3, 10, 10).trace
    require(msgspec.json.decode(msgspec.json.encode(found), type=Trace) == found, "a gateway can decode it")
    require(len(list(expand_steps(found))) <= 3, "the steps that were asked for")
    require(all(0 <= step.stdout <= 10 for step in found.steps), "positions within the output")


def _seeds_trace() -> Iterator[bytes]:
    frame = b'{"level":0,"class":"A","method":"main","file":"A.java","line":1,"variables":{"a":1,"i":"2"}}'
    changes = (
        b'"frames":[%b],"objects":{"1":{"kind":"map","type":"M","entries":[[1,null]]}},"gone":[2]' % frame
    )
    step = b'{"event":"line","file":"A.java","line":1,"depth":1,"stdout":7,%b}\n' % changes
    yield 2 * step + b'!{"thread":"T"}\n!{"total":9}\n!{"cut":"steps"}\n'


def thread_dump(data: bytes) -> None:
    """Read what a JVM prints after SIGQUIT, in chunks of the size that the first byte gives."""
    step, dump = 1 + sum(data[:1]), ThreadDump()
    for at in range(1, len(data), step):
        dump.feed(data[at : at + step])
    require(len(dump.format_stack({"A"}).encode()) <= STACK_MAX, "a bounded text")


def _seeds_thread_dump() -> Iterator[bytes]:
    frames = b"\tat java.lang.Thread.sleep(java.base@17/Native Method)\n\tat A.main(A.java:3)\n"
    thread = b'"main" #1\n   java.lang.Thread.State: TIMED_WAITING (sleeping)\n' + frames
    yield b"\x10Full thread dump OpenJDK:\n\n" + thread + b"\nJNI global refs: 6\n"


def comparison(data: bytes) -> None:
    """Compare an expected output with an output, which follows a NUL; flags follow another one."""
    expected, output, words = (*data.split(b"\0", 2), b"", b"")[:3]
    flags = words.decode("latin-1").split()
    try:
        parse_icpc_flags(flags)
    except ValueError:
        flags = []
    for standard in STANDARDS:
        with suppress(MalformedAnswer):
            find_difference(standard, flags, expected, output).encode()


def _seeds_comparison() -> Iterable[bytes]:
    return b"1 2.5\r\nYES\n\x001 0x1.4p1\nyes\x00float_tolerance 1e-6 space_change_sensitive", b"-7\n\x007e0"


def _no_seeds() -> Iterable[bytes]:
    return ()  # classes are compiled: they are in the corpus


CLASS = Target(
    "class",
    "an entry point, or why there is none; keeps no more than it was given",
    class_file,
    _no_seeds,
    16384,
)
TARGETS = (
    CLASS,
    Target("comparison", "a message, or a malformed answer", comparison, _seeds_comparison, 1024),
    Target(
        "answer",
        "answers in order, a decision each, or a refusal",
        answer,
        _seeds_answer,
        16384,
    ),
    Target("runner", "at most one vouched outcome and exit, however it is cut", runner, _seeds_runner, 1024),
    Target(
        "shared_result", "a run within its limits, or a refusal", shared_result, _seeds_shared_result, 1024
    ),
    Target("output", "the same two streams, however the pipe is cut", output, _seeds_output, 1024),
    Target("trace", "steps within their limits", trace, _seeds_trace, 2048),
    Target("thread_dump", "a stack within its limit", thread_dump, _seeds_thread_dump),
)
