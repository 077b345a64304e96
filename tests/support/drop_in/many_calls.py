"""Measures the calls of reinforcement learning: a thousand concurrently, beside cold `javac` and `java`.

Training sends what a model wrote to `/run_code`, each program with several inputs, and waits for all.
"""

from __future__ import annotations

import secrets
import time
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from typing import Any

import msgspec

from cluster.errors import ClusterError
from cluster.host_resources import count_cpus
from cluster.java.jdk.find import find
from cluster.local.cluster import GATEWAY
from cluster.tools import http_client
from cluster.tools.bench import SETTLE_S, plain
from cluster.tools.bench.temporary import temporary_cluster
from cluster.tools.bench.usage import children_cpu_seconds, cpu_seconds, load, peak_memory_mib
from cluster.tools.load_driver import Log, Round, drive
from cluster.tools.reports import Measured, Percentiles, describe_run, join_page, machine, table

CONCURRENCY = 1000
INPUTS = 10
"""Inputs of one program, each a call of its own."""
COLD_DIVISOR = 20
"""Commands are measured this many times less often: each is some twenty times slower, and as steady."""
RUN_S = 2.0
"""Limit on the time of the endless programs."""
TIMEOUT_S = 1800.0
WARM_UP = 200
"""Calls before the measurement: an engine becomes faster over its first few hundred programs."""

_SOURCE = """import java.util.*;

public class Main {
    public static void main(String[] args) {
        Scanner in = new Scanner(System.in);
        List<Integer> numbers = new ArrayList<>();
        while (in.hasNextInt()) numbers.add(in.nextInt());
        Collections.sort(numbers);
        int sum = 0;
        for (int number : numbers) sum += number;
        BODY
        System.out.println(sum + " " + numbers.get(0)); // TAG
    }
}
"""


class Kind(msgspec.Struct, frozen=True):
    """A kind of program.

    Attributes:
        body: what it does beside summing up its input.
        ends: `status`, that of the run, and its exit status.
        share: how many of 20 programs are of this kind.
    """

    name: str
    body: str
    ends: tuple[str, str | None, int | None]
    share: int


GOOD = Kind("right", "", ("Success", "Finished", 0), 13)
KINDS = (
    GOOD,
    Kind("wrong", "sum++;", ("Success", "Finished", 0), 3),
    Kind("throws", "sum /= numbers.size() - numbers.size();", ("Failed", "Finished", 1), 2),
    Kind("does not compile", "sum = in;", ("Failed", None, None), 1),
    Kind(
        "endless", "while (sum != 0 || args.length == 0) sum |= 1;", ("Failed", "TimeLimitExceeded", None), 1
    ),
)


class Call(msgspec.Struct, frozen=True):
    """One call: a program with one input."""

    kind: Kind
    source: str
    numbers: tuple[int, ...]

    @property
    def stdin(self) -> str:
        return " ".join(map(str, self.numbers))

    @property
    def prints(self) -> str:
        """The output of a program that ends well."""
        error = 1 if self.kind.name == "wrong" else 0
        return f"{sum(self.numbers) + error} {min(self.numbers)}\n"


class Burst(msgspec.Struct, frozen=True):
    """Results of calls that were made concurrently.

    Attributes:
        seconds: until the last was answered.
        kinds: how many there were of each kind.
        cpu_s: CPU time of all processes that the calls needed, but for the client's.
        wrong: responses that were not correct, as text.
    """

    seconds: float
    spread: Percentiles
    kinds: dict[str, int]
    cpu_s: float
    wrong: tuple[str, ...] = ()

    @property
    def per_s(self) -> float:
        return self.spread.count / self.seconds


class Report(Measured, frozen=True):
    """Results of one run.

    Attributes:
        cold: `javac` and `java`, one process per CPU core.
        distinct: calls with a program of their own each.
        inputs: calls of which `INPUTS` each have the same program.
        mixed: calls of all kinds.
        memory_mib: the gateway's largest memory before the first and after the last call.
    """

    cold: Burst
    distinct: Burst
    inputs: Burst
    mixed: Burst
    memory_mib: tuple[float, float]


def calls(number: int, kinds: Sequence[Kind] = (GOOD,), inputs: int = 1) -> Iterator[Call]:
    """Make that many calls, in which the kinds take turns by their shares; each program has some inputs."""
    order = [kind for kind in kinds for _ in range(kind.share)]
    for at in range(number):
        if at % inputs == 0:
            kind = order[at // inputs % len(order)]
            tag = secrets.token_hex(8)
            source = _SOURCE.replace("BODY", kind.body).replace("TAG", tag)
        yield Call(kind, source, tuple(range(at % inputs + 1, at % inputs + 20)))


def at_once(url: str, todo: Sequence[Call], cpu_s: Callable[[], float] = lambda: 0.0) -> Burst:
    """Send all calls to a gateway concurrently, and wait for the responses; for `cpu_s` see `drive`."""

    def send(call: Call) -> str:
        body: dict[str, Any] = {"language": "java", "code": call.source, "stdin": call.stdin}
        if call.kind is not GOOD:
            body |= {"run_timeout": RUN_S}
        response = http_client.post_json(f"{url}/run_code", body, TIMEOUT_S)
        if (document := response.read_result()) and _is_correct(call, document):
            return ""
        return f"{call.kind.name}: {response.status or 'no response:'} {response.text[:1000]}"

    return _summarise(todo, drive(send, todo, len(todo), cpu_s=cpu_s))


def _is_correct(call: Call, document: dict[str, Any]) -> bool:
    run = document["run_result"] or {}
    ends = (document["status"], run.get("status"), run.get("return_code"))
    return ends == call.kind.ends and (ends[0] != "Success" or run["stdout"] == call.prints)


def cold(todo: Sequence[Call]) -> Burst:
    """Compile and run programs as SandboxFusion does, with new processes for each."""

    jdk = find("")

    def perform(call: Call) -> str:
        with plain.compile_files(jdk, {"Main.java": call.source}, "-cp", ".") as directory:
            done = plain.execute(directory, (jdk.java, "-cp", ".", "-ea", "Main"), call.stdin)
        return "" if done.stdout == call.prints else done.stderr[:1000]

    return _summarise(todo, drive(perform, todo, count_cpus(), cpu_s=children_cpu_seconds))


def _summarise(todo: Sequence[Call], done: Round[str]) -> Burst:
    kinds = Counter(call.kind.name for call in todo)
    return Burst(done.seconds, done.times, kinds, done.cpu_s, tuple(filter(None, done.results)))


def measure(base_port: int, log: Log) -> Report:
    before = load()
    with temporary_cluster(base_port, {"gateway.compat.interfaces": ["sandboxfusion"]}) as cluster:
        at_once(cluster.gateway_url, list(calls(8)))
        time.sleep(SETTLE_S)
        nodes = cluster.pids()
        at_first = peak_memory_mib(nodes[GATEWAY])
        at_once(cluster.gateway_url, list(calls(WARM_UP)))
        bursts = {}
        for name, todo in (
            ("distinct", calls(CONCURRENCY)),
            ("inputs", calls(CONCURRENCY, inputs=INPUTS)),
            ("mixed", calls(CONCURRENCY, KINDS)),
        ):
            burst = at_once(cluster.gateway_url, list(todo), lambda: cpu_seconds(nodes.values()))
            bursts[name] = _checked(burst)
            log(f"{CONCURRENCY} calls at once, {name}: {burst.per_s:.1f} a second")
        memory = at_first, peak_memory_mib(nodes[GATEWAY])
    commands = _checked(cold(list(calls(CONCURRENCY // COLD_DIVISOR))))
    log(f"javac and java: {commands.per_s:.1f} a second")
    return Report(machine(), (before, load()), commands, memory_mib=memory, **bursts)


def _checked(burst: Burst) -> Burst:
    if burst.wrong:
        raise ClusterError(
            f"{len(burst.wrong)} of {burst.spread.count} responses were wrong: {burst.wrong[0]}"
        )
    return burst


def format_page(report: Report) -> str:
    mixed = report.mixed
    (at_first, at_last) = report.memory_mib
    endless = mixed.kinds.get("endless", 0)
    rows = []
    for name, burst in (
        ("`javac` and `java`, cold", report.cold),
        ("`/run_code`, each program once", report.distinct),
        (f"`/run_code`, each program with {INPUTS} inputs", report.inputs),
    ):
        count = burst.spread.count
        times = burst.per_s / report.cold.per_s
        cpu_ms = 1000 * burst.cpu_s / count
        rows.append((name, count, f"{burst.per_s:.1f}", f"{cpu_ms:.0f}", f"{times:.1f}"))
    return join_page(
        "Reinforcement learning calls, measured",
        f"A client sends {CONCURRENCY} calls of SandboxFusion's API "
        "at once to a gateway with three workers. Each program sorts numbers. For comparison, "
        "`javac` and `java` run as in SandboxFusion, one on each CPU core at a time.",
        describe_run(report, "calls"),
        table(("method", "calls", "calls per second", "CPU ms per call", "times faster"), rows),
        f"All responses were correct. {mixed.spread.count} other calls, {endless} of them with endless "
        f"programs that were stopped after {RUN_S:g} s, took {mixed.seconds:.0f} s. The gateway's memory "
        f"grew from {at_first:.0f} to {at_last:.0f} MiB.",
    )
