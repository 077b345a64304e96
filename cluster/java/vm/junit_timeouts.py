"""Reviews the timeouts of JUnit's own timers, which the node can't extend (`TimeoutReport.java`).

JUnit abandons the thread of a test that ignores its interrupt. If that thread still runs after the time that
it lost to the host, the timeout stands. An endless loop therefore fails its test on a busy host too.
"""

from __future__ import annotations

import re

import attrs
import msgspec

from twisted.internet.interfaces import IReactorTime

from cluster.errors import RemoteProtocolError
from cluster.java.vm.process import Jvm
from cluster.java.vm.starvation import Expiry, ThreadTimes, Timing, decide_expiry
from cluster.java.vm.steal import scale_run_time
from cluster.java.vm.wait_meter import WaitMeter

REPORT_PREFIX = b'{"event":"timeout"'
SUBJECT = "a unit test"

_LIMIT = re.compile(r"(?:timed out after|exceeded timeout of) (\d{1,18}) ([a-z]+?)s?(?: by \d+ ms)?$")
_UNITS = {"nanosecond": 1e-9, "microsecond": 1e-6, "millisecond": 1e-3, "m": 1e-3, "second": 1, "minute": 60}
"""Seconds of JUnit's units, without their final `s`."""


class _Report(msgspec.Struct, frozen=True):
    """`message` is the end of JUnit's; `accompanied` says whether threads of the tests are still there."""

    message: str
    accompanied: bool


def parse_limit(message: str) -> float | None:
    """Return the seconds of the timeout that JUnit's message names. Its exceptions have no field for them."""
    found = _LIMIT.search(message)
    return int(found[1]) * _UNITS[found[2]] if found and found[2] in _UNITS else None


@attrs.frozen
class _AbandonedThread:
    """The thread of a test that timed out while it was starved, and the counters at that time."""

    id: int
    since: float
    times: ThreadTimes
    limit_s: float
    timing: Timing
    jvm_cpu_s: float
    jvm_stolen_s: float


class JunitTimeouts:
    """The timeouts in one JVM.

    Attributes:
        starvation: the message of the job's result, once a timeout was the host's fault.
    """

    def __init__(self, clock: IReactorTime, jvm: Jvm, meter: WaitMeter) -> None:
        self._clock = clock
        self._jvm = jvm
        self._meter = meter
        self._abandoned: dict[int, _AbandonedThread] = {}
        self.starvation = ""

    @property
    def undecided(self) -> str:
        """The message of the job's result if the JVM ended now; empty if all timeouts are decided."""
        return next((thread.timing.describe(SUBJECT) for thread in self._abandoned.values()), "")

    def review(self, event: bytes) -> None:
        """Take the driver's report of a timeout.

        Raises:
            RemoteProtocolError: the report is malformed.
        """
        try:
            report = msgspec.json.decode(event, type=_Report)
        except (msgspec.DecodeError, UnicodeDecodeError) as error:
            raise RemoteProtocolError("malformed") from error
        declared_s = parse_limit(report.message)
        self._meter.widen(declared_s or 0.0)
        timing = Timing(self._meter.window_s, self._meter.read())
        limit_s = min(declared_s or timing.elapsed_s, timing.elapsed_s)
        if decide_expiry(limit_s, timing) is not Expiry.STARVED:
            return
        thread = self._meter.find_starved_thread() if report.accompanied else None
        times = self._jvm.read_thread(thread) if thread is not None else None
        if thread is None or times is None:
            self.starvation = timing.describe(SUBJECT)
        else:
            self._abandoned[thread] = _AbandonedThread(
                id=thread,
                since=self._clock.seconds(),
                times=times,
                limit_s=limit_s,
                timing=timing,
                jvm_cpu_s=self._jvm.cpu_s(),
                jvm_stolen_s=self._jvm.stolen_s,
            )

    def check(self, spare_s: float) -> None:
        """Decide the timeouts whose threads have ended or had their time; see `decide_expiry`."""
        for thread in tuple(self._abandoned.values()):
            times = self._jvm.read_thread(thread.id)
            timing = thread.timing if times is None else self._measure(thread, times)
            expiry = decide_expiry(thread.limit_s, timing, 0.0 if times is None else spare_s)
            if expiry is not Expiry.EXTENDED:
                del self._abandoned[thread.id]
            if expiry is Expiry.STARVED:
                self.starvation = timing.describe(SUBJECT)

    def _measure(self, thread: _AbandonedThread, times: ThreadTimes) -> Timing:
        elapsed_s = self._clock.seconds() - thread.since
        if self._jvm.is_runnable(thread.id):  # the kernel adds a delay only at its end
            cpu_s = self._jvm.cpu_s() - thread.jvm_cpu_s
            stolen_s = self._jvm.stolen_s - thread.jvm_stolen_s
            waited_s = elapsed_s - scale_run_time(times.run_s - thread.times.run_s, cpu_s, stolen_s)
        else:
            waited_s = min(times.delay_s - thread.times.delay_s, elapsed_s)
        return Timing(thread.timing.elapsed_s + elapsed_s, thread.timing.waited_s + waited_s)
