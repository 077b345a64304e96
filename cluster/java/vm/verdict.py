"""Derive the verdict on a run from evidence. Nothing here looks at text that the program printed."""

from __future__ import annotations

import enum
import signal
from functools import partial

import attrs
import msgspec

from cluster.formatting import format_size
from cluster.java.vm.loop_checks import judge_proof
from cluster.java.vm.protocol import LauncherRecord, RecordKind
from cluster.limits import MIB, Limits
from cluster.wire.jobs import Run, Verdict
from cluster.wire.windows import STILL_DETAIL

FORGED_RECORD = "the program wrote to a file descriptor that it did not open"


class KillCause(enum.StrEnum):
    """Why the node ended a run."""

    WALL = "wall"
    CPU = "cpu"
    LOOP = "loop"
    MEMORY = "native"
    STDOUT = "stdout"
    STDERR = "stderr"
    VALUE = "value"
    WINDOWS = "windows"
    CHANNEL = "channel"
    CANCELLED = "cancelled"
    EXPIRED = "expired"
    BROKEN = "broken"


class FailedExit(Run, frozen=True):
    """A run whose program chose a nonzero exit code. Other nodes receive a plain `Run`."""


@attrs.frozen
class RunEvidence:
    """Everything known about a finished run, either seen from outside the program or sent with the nonce.

    Attributes:
        cause: why this node ended the run; None when it ended by itself.
        exit_code: as the process reported it: bubblewrap adds 128 to a signal's number.
        signal: the signal that ended the process itself.
        outcome: the launcher's record of how the entry point ended, when there was one.
        exiting: the launcher saw an orderly exit begin.
        reports_halt: the launcher has announced that it reports a halt with the exit code of a kill.
        halted: the launcher has reported such a halt.
        near_data_limit: the last check saw private memory near its limit.
        near_cpu_limit: the last check saw the CPU time near its limit.
        over_cpu_limit: the last check saw the CPU time above its limit.
        out_of_memory: the kernel killed the process because its cgroup's memory was used up.
        gc_thrashing: the time was up, the heap was full, and the garbage collector had used most of the
            CPU time.
        is_screen_idle: the toolkit ended the JVM, because its windows only waited for a person.
        is_screen_still: at the wall time limit, the program had long done nothing but repaint or poll.
        windows_limit: the message for `KillCause.WINDOWS`.
        proof: the launcher's text for `KillCause.LOOP`.
    """

    cause: KillCause | None
    exit_code: int | None
    signal: int | None
    outcome: LauncherRecord | None = None
    exiting: bool = False
    near_data_limit: bool = False
    near_cpu_limit: bool = False
    over_cpu_limit: bool = False
    out_of_memory: bool = False
    gc_thrashing: bool = False
    reports_halt: bool = False
    halted: bool = False
    is_screen_idle: bool = False
    windows_limit: str = ""
    is_screen_still: bool = False
    proof: bytes = b""


_MEMORY_KINDS = {b"h": "heap", b"m": "metaspace", b"d": "direct", b"t": "threads", b"n": "native"}
_MEMORY_SYMPTOMS = frozenset({None, KillCause.WALL, KillCause.CPU, KillCause.MEMORY, KillCause.EXPIRED})
"""Causes that running out of memory may lead to: if the program did, the verdict is the memory limit."""
_UNCAUGHT_EXIT_CODE = 1
"""Exit code of `java` after an exception in `main`, once the last window is disposed of."""
_ABORT_EXIT_CODE = 127
"""Exit code of `abort()` in the first process of a namespace, which its own signals don't end."""

_SIGNAL_BASE = 128
_FAULT_SIGNALS = frozenset(
    {
        signal.SIGSEGV,
        signal.SIGBUS,
        signal.SIGILL,
        signal.SIGFPE,
        signal.SIGABRT,
        signal.SIGXCPU,
        signal.SIGSYS,
    }
)


def judge(evidence: RunEvidence, limits: Limits) -> Run:
    """Return the verdict with detail, message, value and exit; the caller fills in streams and figures."""
    exit_code, signal_number = _decode_exit(evidence)
    if memory_run := _judge_memory(evidence, limits):
        return msgspec.structs.replace(memory_run, exit_code=exit_code, signal=signal_number)
    if evidence.is_screen_still:
        idle_run = _judge_exit(0, attrs.evolve(evidence, is_screen_idle=True), limits)
        return msgspec.structs.replace(idle_run, detail=idle_run.detail or STILL_DETAIL)
    if evidence.cause is not None:
        return _judge_kill(evidence.cause, limits, evidence.windows_limit, evidence.proof)
    if evidence.over_cpu_limit:  # the program ended by itself before the watchdog checked
        cpu_run = _judge_kill(KillCause.CPU, limits)
        return msgspec.structs.replace(cpu_run, exit_code=exit_code, signal=signal_number)
    if signal_number is not None:
        return _judge_signal(signal_number, evidence, limits)
    return _judge_exit(exit_code, evidence, limits)


def _judge_memory(evidence: RunEvidence, limits: Limits) -> Run | None:
    """Return the verdict on a program that ran out of memory; None for any other."""
    if evidence.cause not in _MEMORY_SYMPTOMS:
        return None
    message = _describe_memory_limit(limits)
    if memory_kind := get_memory_kind(evidence.outcome):
        return Run(Verdict.MEMORY_LIMIT, memory_kind, _get_exception_message(evidence.outcome) or message)
    if evidence.out_of_memory:
        return Run(Verdict.MEMORY_LIMIT, "native", message)
    if evidence.gc_thrashing:
        return Run(Verdict.MEMORY_LIMIT, "heap", message)
    return None


def _judge_exit(exit_code: int | None, evidence: RunEvidence, limits: Limits) -> Run:
    outcome = evidence.outcome
    kind = None if outcome is None else outcome.kind
    if kind == RecordKind.EXCEPTION and evidence.is_screen_idle:
        exit_code = _UNCAUGHT_EXIT_CODE
    if kind == RecordKind.EXCEPTION and exit_code:
        return Run(Verdict.RUNTIME_ERROR, message=_get_exception_message(outcome), exit_code=exit_code)
    if kind == RecordKind.VALUE_TOO_LONG:
        message = _describe_output_limit("the value", limits)
        return Run(Verdict.OUTPUT_LIMIT, "value", message, exit_code=exit_code)
    if exit_code:
        is_abrupt = outcome is None and not evidence.exiting
        if is_abrupt and evidence.near_data_limit:
            return Run(Verdict.MEMORY_LIMIT, "native", _describe_memory_limit(limits), exit_code=exit_code)
        return FailedExit(Verdict.RUNTIME_ERROR, message=f"exit code {exit_code}", exit_code=exit_code)
    value = outcome.payload if outcome is not None and kind == RecordKind.VALUE else None
    has_returned = kind in {RecordKind.VALUE, RecordKind.DONE}
    exited_early = not has_returned and not evidence.is_screen_idle
    return Run(Verdict.OK, value=value, exit_code=exit_code, exited_early=exited_early)


def _get_exception_message(record: LauncherRecord | None) -> str:
    if record is None or record.kind != RecordKind.EXCEPTION:
        return ""
    return record.payload[1:].decode("utf-8", "replace")


def find_own_exit_code(run: Run) -> int | None:
    """Return the exit code that a program chose; None if an exception, a signal or a limit ended it."""
    has_failed = run.verdict is Verdict.RUNTIME_ERROR and isinstance(run, FailedExit)
    return run.exit_code if has_failed or run.verdict is Verdict.OK else None


def was_killed_externally(evidence: RunEvidence) -> bool:
    """Return whether a SIGKILL ended the run that came neither from this node nor from a kernel limit."""
    is_at_limit = evidence.out_of_memory or evidence.near_data_limit or evidence.near_cpu_limit
    is_decided = evidence.cause is not None or bool(get_memory_kind(evidence.outcome))
    return _decode_exit(evidence)[1] == signal.SIGKILL and not is_at_limit and not is_decided


def get_memory_kind(record: LauncherRecord | None) -> str:
    """Return which part of memory ran out, according to the launcher's record; empty if none did."""
    if record is None or record.kind != RecordKind.EXCEPTION:
        return ""
    return _MEMORY_KINDS.get(record.payload[:1], "")


def _decode_exit(evidence: RunEvidence) -> tuple[int | None, int | None]:
    """Return the exit code or the signal; the other one is None.

    A code above 128 without an orderly exit is a signal reported by bubblewrap, if it is one of those that
    can end the first process of a namespace: SIGKILL, and those that the kernel sends for a fault. `halt`
    with one of these few codes looks the same; every other code is the program's. Only for SIGKILL, which
    can come from outside at any time, does a patched JDK tell the two apart.
    """
    code = evidence.exit_code
    if evidence.signal is not None:
        return None, evidence.signal
    if code == _SIGNAL_BASE + signal.SIGKILL:
        is_own_code = evidence.halted or (evidence.exiting and not evidence.reports_halt)
        return (code, None) if is_own_code else (None, signal.SIGKILL)
    if code == _ABORT_EXIT_CODE and not evidence.exiting and evidence.outcome is None:
        return None, signal.SIGABRT
    if code is not None and not evidence.exiting and code - _SIGNAL_BASE in _FAULT_SIGNALS:
        return None, code - _SIGNAL_BASE
    return code, None


def _judge_kill(cause: KillCause, limits: Limits, windows_limit: str = "", proof: bytes = b"") -> Run:
    killed = partial(Run, signal=signal.SIGKILL)
    match cause:
        case KillCause.WALL:
            return killed(Verdict.TIME_LIMIT, "wall", f"ran longer than {limits.wall_s:g} s")
        case KillCause.CPU:
            return killed(Verdict.TIME_LIMIT, "cpu", f"used more than {limits.cpu_s:g} s of processor time")
        case KillCause.LOOP:
            return judge_proof(proof)
        case KillCause.MEMORY:
            return killed(Verdict.MEMORY_LIMIT, "native", _describe_memory_limit(limits))
        case KillCause.STDOUT | KillCause.STDERR | KillCause.VALUE:
            streams = {KillCause.STDOUT: "standard output", KillCause.STDERR: "standard error"}
            message = _describe_output_limit(streams.get(cause, "the value"), limits)
            return killed(Verdict.OUTPUT_LIMIT, cause.value, message)
        case KillCause.WINDOWS:
            return killed(Verdict.OUTPUT_LIMIT, cause.value, windows_limit)
        case KillCause.CHANNEL:
            return killed(Verdict.RUNTIME_ERROR, message=FORGED_RECORD)
        case KillCause.CANCELLED:
            return killed(Verdict.CANCELLED, message="cancelled")
        case KillCause.EXPIRED:
            return killed(Verdict.EXPIRED, message="the job's deadline passed")
        case KillCause.BROKEN:
            return Run(Verdict.INTERNAL_ERROR, message="the JVM could not be started")


def _judge_signal(signal_number: int, evidence: RunEvidence, limits: Limits) -> Run:
    if signal_number == signal.SIGXCPU or (signal_number == signal.SIGKILL and evidence.near_cpu_limit):
        return msgspec.structs.replace(_judge_kill(KillCause.CPU, limits), signal=signal_number)
    if evidence.near_data_limit:
        return Run(Verdict.MEMORY_LIMIT, "native", _describe_memory_limit(limits), signal=signal_number)
    try:
        name = signal.Signals(signal_number).name
    except ValueError:
        name = f"signal {signal_number}"
    return Run(Verdict.SIGNALLED, message=f"the JVM was ended by {name}", signal=signal_number)


def _describe_memory_limit(limits: Limits) -> str:
    return f"used more memory than {limits.memory_bytes / MIB:g} MiB"


def _describe_output_limit(subject: str, limits: Limits) -> str:
    return f"{subject} is longer than {format_size(limits.output_bytes)}"
