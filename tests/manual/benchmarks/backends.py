"""Backends that compile and run a program: plain JDK commands, the engine alone, and a cluster."""

from __future__ import annotations

import resource
import secrets
from collections.abc import Callable
from functools import partial

import attrs
import urllib3

from cluster.java.jdk.find import Jdk
from cluster.local.cluster import LocalCluster
from cluster.tools import http_client
from cluster.tools.bench import plain
from cluster.tools.bench.usage import children_cpu_seconds, cpu_seconds, memory_mib
from cluster.tools.load_driver import Round, drive
from cluster.wire.jobs import Input, Program, Source
from tests.manual.benchmarks.programs import Workload
from tests.support.engine.runner_process import Engine


@attrs.frozen
class Backend:
    """One way to compile and run programs.

    Attributes:
        perform: returns all output of a workload's program with a tag. Called from several threads.
        cpu_s: returns the CPU seconds that the backend has used until now.
        memory_mib: returns the memory of a waiting engine or node; for commands, the most that one used.
        is_cold: each program starts new processes.
    """

    name: str
    perform: Callable[[Workload, str], str]
    cpu_s: Callable[[], float]
    memory_mib: Callable[[], float]
    is_cold: bool = False

    def measure(self, workload: Workload, count: int, clients: int = 1, pause_s: float = 0.0) -> Round[bool]:
        """Run so many different programs. Each result says whether the response was wrong."""

        def is_wrong(tag: str) -> bool:
            return workload.expected(tag) not in self.perform(workload, tag)

        tags = [secrets.token_hex(6) for _ in range(count)]
        return drive(is_wrong, tags, clients, pause_s=pause_s, cpu_s=self.cpu_s)


def use_commands(jdk: Jdk, *, single_file: bool = False) -> Backend:
    """Return `javac` and `java`, or `java` with a source file."""

    def perform(workload: Workload, tag: str) -> str:
        name = f"P{tag}.java"
        java = (jdk.java, "-cp", ".", name if single_file else f"P{tag}")
        with plain.create_directory({name: workload.source(tag)}) as directory:
            calls = [] if single_file else [plain.execute(directory, (jdk.javac, "-cp", ".", name))]
            if not any(call.returncode for call in calls):
                calls += [plain.execute(directory, (*java, str(n))) for n in range(workload.inputs)]
        return "".join(call.stdout + call.stderr for call in calls)

    def read_peak_mib() -> float:
        return resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss / 1024

    name = "java File.java" if single_file else "javac, java"
    return Backend(name, perform, children_cpu_seconds, read_peak_mib, is_cold=True)


def use_engine(engine: Engine) -> Backend:
    """Return the Java side of one node without a cluster around it."""

    def perform(workload: Workload, tag: str) -> str:
        inputs = tuple(Input((str(number),)) for number in range(workload.inputs))
        result = engine.call(
            "run", program=Program((Source("", workload.source(tag)),), inputs=inputs)
        ).outcome
        output = [result.compilation.text] if result and result.compilation else []
        for run in result.runs if result else ():
            output += [(run.value or b"").decode(), run.stdout.decode(), run.stderr.decode()]
        return "".join(output)

    pids = [engine.process.pid]
    return Backend("engine alone", perform, partial(cpu_seconds, pids), partial(memory_mib, pids))


def use_gateway(cluster: LocalCluster, pool: urllib3.PoolManager) -> Backend:
    """Return a cluster, which is used over HTTP with one connection for each client."""
    url = f"{cluster.gateway_url}/v1/run"
    pids = cluster.pids().values()

    def perform(workload: Workload, tag: str) -> str:
        request = {
            "source": workload.source(tag),
            "tests": [{"args": [str(n)]} for n in range(workload.inputs)],
        }
        response = http_client.post_json(url, request, pool=pool)
        if not (document := response.read_result()):
            return response.text
        output = [document["compilation"]["text"]]
        for run in document["runs"]:
            output += [run.get("value") or "", run["stdout"], run["stderr"]]
        return "".join(output)

    return Backend("cluster, HTTP", perform, partial(cpu_seconds, pids), lambda: memory_mib(pids) / len(pids))
