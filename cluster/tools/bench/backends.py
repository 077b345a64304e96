"""Backends that compile and run a program: plain JDK commands, the engine alone, and a cluster."""

from __future__ import annotations

import contextlib
import resource
import threading
from queue import Empty, SimpleQueue
from typing import Protocol

import urllib3

from cluster.errors import Unavailable
from cluster.local.cluster import LocalCluster
from cluster.tools import http_client
from cluster.tools.bench import plain
from cluster.tools.bench.driver import RunnerProcess
from cluster.tools.bench.programs import Workload
from cluster.tools.bench.usage import children_cpu_seconds, cpu_seconds, memory_mib
from cluster.wire.jobs import Input, JobResult, Program, Source

TIMEOUT_S = 120.0
"""How long one response may take."""


class Backend(Protocol):
    """One backend that compiles and runs programs."""

    name: str

    def perform(self, workload: Workload, tag: str) -> str:
        """Compile and run one program; returns all of its output. Called from several threads."""

    def cpu_s(self) -> float:
        """Return the CPU seconds that this backend has used until now."""

    def memory_mib(self) -> float:
        """Return the memory used while waiting for programs; for commands, the most that one ever used."""


class Commands:
    """`javac` and `java`, or `java` with a source file; each program starts new processes."""

    def __init__(self, *, single_file: bool) -> None:
        self.name = "java File.java" if single_file else "javac, java"
        self._single = single_file

    def perform(self, workload: Workload, tag: str) -> str:
        """See `Backend`."""
        name = f"P{tag}.java"
        start = [name] if self._single else ["-cp", ".", f"P{tag}"]
        with plain.create_directory({name: workload.source(tag)}) as directory:
            calls = [] if self._single else [plain.execute(directory, ("javac", name))]
            if not any(call.returncode for call in calls):
                calls += [plain.execute(directory, ("java", *start, str(n))) for n in range(workload.inputs)]
        return "".join(call.stdout + call.stderr for call in calls)

    def cpu_s(self) -> float:
        """See `Backend`."""
        return children_cpu_seconds()

    def memory_mib(self) -> float:
        """See `Backend`."""
        return resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss / 1024


class Alone:
    """The Java side of one node without a cluster around it, controlled over a pipe."""

    name = "engine alone"

    def __init__(self, runner: RunnerProcess) -> None:
        self._runner = runner
        self._waiting: dict[str, SimpleQueue[JobResult]] = {}
        self._lock = threading.Lock()
        threading.Thread(target=self._read, daemon=True).start()

    def perform(self, workload: Workload, tag: str) -> str:
        """See `Backend`."""
        inputs = tuple(Input((str(number),)) for number in range(workload.inputs))
        program = Program((Source("", workload.source(tag)),), inputs=inputs)
        with self._lock:
            arrival = self._waiting[self._runner.submit(program)] = SimpleQueue()
        try:
            result = arrival.get(timeout=TIMEOUT_S)
        except Empty:
            raise Unavailable("the engine did not respond") from None
        output = [result.compilation.text] if result.compilation else []
        for run in result.runs:
            output += [(run.value or b"").decode(), run.stdout.decode(), run.stderr.decode()]
        return "".join(output)

    def _read(self) -> None:
        with contextlib.suppress(Unavailable, ValueError, OSError):  # the engine has stopped
            while (response := self._runner.read(None)).outcome:
                with self._lock:
                    self._waiting.pop(response.id).put(response.outcome)

    def cpu_s(self) -> float:
        """See `Backend`."""
        return cpu_seconds([self._runner.pid])

    def memory_mib(self) -> float:
        """See `Backend`."""
        return memory_mib([self._runner.pid])


class Gateway:
    """A cluster of one gateway and three peers, used over HTTP with one connection per client."""

    name = "cluster, HTTP"

    def __init__(self, cluster: LocalCluster, pool: urllib3.PoolManager) -> None:
        self._url = f"{cluster.gateway_url}/v1/run"
        self._pids = cluster.pids().values()
        self._pool = pool

    def perform(self, workload: Workload, tag: str) -> str:
        """See `Backend`."""
        tests = [{"args": [str(number)]} for number in range(workload.inputs)]
        request = {"source": workload.source(tag), "tests": tests}
        response = http_client.post_json(self._url, request, TIMEOUT_S, self._pool)
        if not (document := response.read_result()):
            return response.text
        output = [document["compilation"]["text"]]
        for run in document["runs"]:
            output += [run.get("value") or "", run["stdout"], run["stderr"]]
        return "".join(output)

    def cpu_s(self) -> float:
        """See `Backend`."""
        return cpu_seconds(self._pids)

    def memory_mib(self) -> float:
        """See `Backend`; of one node on average."""
        return memory_mib(self._pids) / len(self._pids)
