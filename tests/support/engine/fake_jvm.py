"""A fake JVM without a process: records the calls that it gets, and ends when the test says so."""

from __future__ import annotations

from collections.abc import Callable

from twisted.internet.defer import Deferred

from cluster.java.vm.process import Collector, Ending, Jvm, ProcessUsage
from cluster.java.vm.starvation import Accounting, ThreadTimes


class FakeJvm(Jvm):
    """Has the interface of `Jvm`; the test simulates the process with `say` and `end`."""

    def __init__(self) -> None:
        super().__init__(confined=True)
        self.pid = 42
        self.written: dict[int, bytes] = {}
        self.closed: list[int] = []
        self.kills = 0
        self.signals: list[int] = []
        self.used: ProcessUsage | None = ProcessUsage()
        self.looks = 0
        self.bound: float | None = None
        self.cgroup_cpu_used = 0.0
        self.files = 0
        self.collects = Collector()
        self.threads: dict[int, ThreadTimes] = {}
        self.ended_threads_s = 0.0
        self.readings = 0
        self.killed = False
        self.on_data: Callable[[int, bytes], None] = lambda _fd, _data: None
        self.ended: Deferred[Ending] = Deferred()

    def write(self, child_fd: int, data: bytes) -> None:
        self.written[child_fd] = self.written.get(child_fd, b"") + data

    def close(self, child_fd: int) -> None:
        self.closed.append(child_fd)

    def has_exited(self) -> bool:
        return self.killed or not self.alive

    def limit_cpu_time(self, seconds: float) -> None:
        self.bound = seconds

    def cgroup_cpu_s(self) -> float:
        return self.cgroup_cpu_used

    def usage(self) -> ProcessUsage | None:
        self.looks += 1
        return self.used if self.alive else None

    def cpu_s(self) -> float:
        return (self.used or ProcessUsage()).cpu_s

    def read_collector(self) -> Collector:
        return self.collects

    def read_accounting(self) -> Accounting | None:
        self.readings += 1
        cpu_s = self.ended_threads_s + sum(times.run_s for times in self.threads.values())
        return Accounting(cpu_s, dict(self.threads)) if self.threads else None

    def read_thread(self, thread: int) -> ThreadTimes | None:
        return self.threads.get(thread)

    def is_runnable(self, thread: int) -> bool:
        return thread in self.threads

    def has_runnable_thread(self) -> bool:
        return bool(self.threads)

    def schedule(self, thread: int, run_s: float, delay_s: float) -> None:
        """Simulate a timeslice of a thread, and its wait before."""
        times = self.threads.get(thread, ThreadTimes())
        self.threads[thread] = ThreadTimes(times.run_s + run_s, times.delay_s + delay_s, times.slices + 1)

    def end_thread(self, thread: int) -> None:
        self.ended_threads_s += self.threads.pop(thread).run_s

    def is_working(self) -> bool:
        return False

    def file_bytes(self) -> int:
        return self.files

    def send_signal(self, number: int) -> None:
        self.signals.append(number)

    def kill(self) -> None:
        self.kills += 1

    def say(self, child_fd: int, data: bytes) -> None:
        """Simulate output of the process."""
        self.on_data(child_fd, data)

    def end(self, exit_code: int | None = 137, signal: int | None = None) -> None:
        """Simulate that the process has ended and is reaped."""
        self.alive = False
        self.ended.callback(Ending(exit_code, signal))
