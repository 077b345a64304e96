"""A JVM that runs several tests of one program in turn (`harness/launcher/SharedJvm.java`).

The JVM decides only tests that end normally or in a loop that is proved to be endless, and that stay far
below their limits. Any other test ends it.
"""

from __future__ import annotations

import secrets

import attrs
import msgspec

from twisted.internet.defer import Deferred, succeed
from twisted.internet.interfaces import IReactorTime

from cluster.errors import RemoteProtocolError
from cluster.java.sandbox.sandbox import CHANNEL, CONTROL
from cluster.java.vm.flags import get_main_stack_bytes
from cluster.java.vm.loop_checks import LOOPS_ORDER, has_loop_checks, judge_proof
from cluster.java.vm.one_shot import WATCH_S, JvmTask
from cluster.java.vm.process import Ending, Jvm, ProcessUsage
from cluster.java.vm.protocol import (
    NONCE_BYTES,
    Cursor,
    RecordKind,
    RecordReader,
    decode_shared_result,
    encode_shared_program,
    encode_shared_test,
)
from cluster.limits import MIB, Limits
from cluster.timer import Timer
from cluster.wire.jobs import Input, Options, Run

STREAM_BYTES_MAX = 4 * MIB
"""Bytes of a test's input, and of each of its outputs."""
COLD_S = 0.25
"""Seconds of each time limit that are set aside for the classes that a new JVM would have to load."""
LIMIT_S_MIN = 1.0
"""Below this time limit, even a small test may exceed it in a new JVM on a busy host."""
CPU_S_MAX = 0.5
"""CPU time of a test above which sharing gains little. It bounds the time lost on an undecided test."""
DIVISOR = 4
"""A test gets a quarter of its time and its stack: the JDK's code is faster and has smaller frames once an
earlier test has had it compiled."""
_REFUSED_EXIT_CODE = 2
"""The JVM's exit code for `SharedJvm.has_refused`."""
_ALLOCATED_BYTES = 8
"""A result begins with the number of bytes that the test has allocated, and with its proof, if any."""
_PROOF_MAX = 8192
_LOADER = b"javacluster.internal.SharedJvm"
"""The message of a `ClassCastException` names the class loader."""


@attrs.frozen
class Allowance:
    """The part of its limits that a test may use in a shared JVM.

    Attributes:
        memory_bytes: growth of the JVM's resident memory since it got the program.
    """

    cpu_s: float
    wall_s: float
    memory_bytes: int
    output_bytes: int
    stack_bytes: int

    @classmethod
    def of(cls, limits: Limits, options: Options) -> Allowance | None:
        """Return the allowance; None if the time limits are so short that a JVM's warmth decides."""
        if min(limits.cpu_s, limits.wall_s) < LIMIT_S_MIN:
            return None
        return cls(
            cpu_s=min((limits.cpu_s - COLD_S) / DIVISOR, CPU_S_MAX),
            wall_s=(limits.wall_s - COLD_S) / DIVISOR,
            memory_bytes=limits.memory_bytes // 2,
            output_bytes=min(limits.output_bytes, STREAM_BYTES_MAX),
            stack_bytes=get_main_stack_bytes(options) // DIVISOR,
        )


class PeakEstimator:
    """Estimates the peak memory that each test of a shared JVM would have had in a JVM of its own.

    The JVM never returns memory, so its own peak includes the earlier tests.

    Args:
        resident: bytes that the JVM had before it got the program.
    """

    def __init__(self, resident: int) -> None:
        self._base = resident
        self._peak = resident
        self._is_first = True

    def estimate(self, peak: int, allocated: int) -> int:
        """Return the peak memory of the test that has just ended.

        Args:
            peak: of the JVM.
            allocated: the test's bytes on the heap; negative if a garbage collection hides them.
        """
        growth = peak - self._peak
        self._peak = peak
        is_first = self._is_first
        self._is_first = False
        if allocated < 0:
            return peak
        if is_first:  # each JVM needs what this test needed outside the heap, such as the JDK's classes
            self._base = max(self._base, peak - allocated)
        return min(peak, self._base + max(allocated, growth))


class SharedJvm:
    """Runs the tests of one program, one at a time.

    Args:
        jvm: a launcher that waits for its program (`OneShot.detach`).
        task: the program; its input and its files are not used.

    Attributes:
        test_cpu_s: CPU time of the latest test, also if it was not decided.
        has_refused: whether that test left the allowlist or used an identity hash code.
    """

    def __init__(self, clock: IReactorTime, jvm: Jvm, task: JvmTask, allowance: Allowance) -> None:
        self._clock = clock
        self._jvm = jvm
        self._allowance = allowance
        self._initial_usage = jvm.usage() or ProcessUsage()
        self._usage = self._initial_usage
        self._peaks = PeakEstimator(self._initial_usage.resident)
        self._cpu_before_s = 0.0
        self._began_at = 0.0
        self._deadline = 0.0
        self._pending: Deferred[Run | None] | None = None
        self._timer = Timer(clock)
        self._killed = False
        self.test_cpu_s = 0.0
        self.has_refused = False
        nonces = secrets.token_bytes(2 * NONCE_BYTES)
        self._reader = RecordReader(0)
        # Three outputs, and eight bytes for each change between two of them.
        self._reader.allow(nonces, 11 * allowance.output_bytes + _PROOF_MAX + 64, unit_tests=True)
        self._unsent = LOOPS_ORDER if has_loop_checks(task.classes) else b""
        self._unsent += encode_shared_program(
            nonce=nonces[:NONCE_BYTES],
            entry=task.entry,
            classes=task.classes,
            options=task.options,
            output_max=allowance.output_bytes,
            stack_bytes=allowance.stack_bytes,
        )
        jvm.on_data = self._on_data
        jvm.ended.addCallback(self._on_end)

    @property
    def cpu_s(self) -> float:
        """CPU time of all tests so far."""
        return self._usage.cpu_s - self._initial_usage.cpu_s

    def run(self, given: Input, remaining_s: float) -> Deferred[Run | None]:
        """Run a test. The result is None if a JVM of its own must decide it; this JVM is then dead."""
        self.test_cpu_s = 0.0
        if not self._jvm.alive:
            return succeed(None)
        self._pending = Deferred()
        self._cpu_before_s = self._jvm.cpu_s()
        self._began_at = self._clock.seconds()
        self._deadline = self._began_at + min(self._allowance.wall_s, remaining_s)
        self._jvm.write(CONTROL, self._unsent + encode_shared_test(given))
        self._unsent = b""
        self._schedule_check()
        return self._pending

    def kill(self) -> None:
        """Kill the JVM; a test that runs is not decided."""
        self._killed = True
        self._jvm.kill()

    def close(self) -> Deferred[Run | None]:
        """Kill the JVM between two tests; fires when it is reaped."""
        if not self._jvm.alive:
            return succeed(None)
        self._pending = Deferred()
        self.kill()
        return self._pending

    def _schedule_check(self) -> None:
        left_s = min(self._allowance.cpu_s - self.test_cpu_s, self._deadline - self._clock.seconds())
        self._timer.set(min(max(left_s, WATCH_S / 10), WATCH_S), self._check)

    def _check(self) -> None:
        if self._check_allowance():
            self._schedule_check()
        else:
            self.kill()

    def _check_allowance(self) -> bool:
        """Read the JVM's usage, and return whether the test is within its allowance."""
        usage = self._jvm.usage()
        if usage is None:
            return False
        self._usage = usage
        self.test_cpu_s = usage.cpu_s - self._cpu_before_s
        return (
            self.test_cpu_s <= self._allowance.cpu_s
            and self._clock.seconds() <= self._deadline
            and usage.peak - self._initial_usage.resident <= self._allowance.memory_bytes
        )

    def _on_data(self, descriptor: int, data: bytes) -> None:
        if self._killed:
            return
        if descriptor != CHANNEL or self._pending is None:  # only the JVM itself can write to the pipes
            self.kill()
            return
        records = list(self._reader.feed(data))
        if not records and not self._reader.broken:
            return
        is_single_result = len(records) == 1 and records[0].kind is RecordKind.TEST_EVENT
        run = self._decode(records[0].payload) if is_single_result else None
        if run is None:
            self.kill()
        else:
            self._finish(run)

    def _decode(self, payload: bytes) -> Run | None:
        if not self._check_allowance() or _LOADER in payload:
            return None
        cursor = Cursor(payload)
        try:
            allocated = int.from_bytes(cursor.take(_ALLOCATED_BYTES), signed=True)
            proof = cursor.read_bytes()
            run = decode_shared_result(cursor.read_bytes(), self._allowance.output_bytes)
        except RemoteProtocolError:
            return None
        if proof:
            streams = {"stdout": run.stdout, "stderr": run.stderr, "interleaving": run.interleaving}
            run = msgspec.structs.replace(judge_proof(proof), shared_jvm=True, **streams)
        return msgspec.structs.replace(
            run,
            wall_s=round(self._clock.seconds() - self._began_at, 6),
            cpu_s=round(self.test_cpu_s, 6),
            peak_memory_bytes=self._peaks.estimate(self._usage.peak, allocated),
        )

    def _on_end(self, ending: Ending) -> Ending:
        self.has_refused = ending.exit_code == _REFUSED_EXIT_CODE
        self._finish(None)
        return ending

    def _finish(self, run: Run | None) -> None:
        self._timer.cancel()
        pending = self._pending
        self._pending = None
        if pending is not None:
            pending.callback(run)
