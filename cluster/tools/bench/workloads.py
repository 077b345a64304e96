"""Compares a cluster with the fastest plain commands on the workloads of the README's table."""

from __future__ import annotations

import math
import statistics
import time
from collections.abc import Callable, Mapping, Sequence
from functools import partial
from typing import Any

import attrs
import msgspec

from cluster.errors import Unavailable
from cluster.extensions import load_plugins
from cluster.host_resources import count_cpus
from cluster.java.jdk.find import Jdk, find
from cluster.tools.bench import SETTLE_S, mistakes, plain, submissions, user_commands
from cluster.tools.bench.compute_programs import PROGRAMS, ComputeProgram, make_input
from cluster.tools.bench.plain import JUNIT_4, JUNIT_5, Launcher, Tool
from cluster.tools.bench.submissions import IO_TESTS, UNIT_TESTS, Submission
from cluster.tools.bench.temporary import temporary_cluster
from cluster.tools.bench.usage import children_cpu_seconds, load
from cluster.tools.http_client import TIMEOUT_S, run_program
from cluster.tools.load_driver import Log, drive
from cluster.tools.reports import Measured, describe_machine, join_page, machine, table

CORES = count_cpus()
CLIENTS = 2 * CORES
JUDGE_FLAGS = ("-XX:+UseSerialGC", "-Xms256m", "-Xmx256m", "-Xss64m")
REPETITIONS = 3
PLAIN_DIVISOR = 16
"""The plain commands get this many times fewer submissions: they are slow, and their times vary little."""
PATIENCE = {
    "work.queue_timeout_s": TIMEOUT_S,
    "work.deadline_s": TIMEOUT_S,
    "limits.wall_s": 120,
    "limits.cpu_s": 40,
    "limits.compile_s": 60,
}
"""Settings with which the submissions also succeed on a slow or busy host."""

_COMPILING = {
    "`javac`, `java`": Launcher(()),
    "`javac`, `java -XX:+UseSerialGC`": Launcher(("-XX:+UseSerialGC",)),
}
_LAUNCHERS = {**_COMPILING, "`java Main.java`": Launcher(None)}
CONSOLE_LAUNCHER = "`javac`, JUnit's console launcher"
_JUNIT_5_KEY = f"{UNIT_TESTS} JUnit tests"
_TITLES = {_JUNIT_5_KEY: f"{UNIT_TESTS} JUnit 5 tests"}
"""Names in tables, where they differ from those that programs find in the JSON."""


@attrs.frozen
class Workload:
    """A kind of submission.

    Attributes:
        share: the fraction of `--programs` that keeps two CPU cores busy for some 8 s.
        make, send: return a new submission; grade it on the cluster.
        commands: the ordinary ways to grade it without a cluster, by name. The fastest counts.
        tools: the programs that these need beside the JDK.
        prepare: called first, with the number of submissions.
        clients, cores: how many submissions the cluster, and the plain commands, get at once.
        is_class: `send` takes all submissions of a round, as a list.
    """

    name: str
    share: float
    make: Callable[[], Any]
    send: Callable[[Any], object]
    commands: Mapping[str, Callable[[Any], None]]
    tools: Sequence[Tool] = ()
    prepare: Callable[[int], None] = lambda _count: None
    clients: int = CLIENTS
    cores: int = CORES
    is_class: bool = False

    def measure_cluster(self, count: int) -> float:
        """Return the cluster's submissions per second in a round of `count`."""
        if self.is_class:
            return count * drive(self.send, [[self.make() for _ in range(count)]]).per_s
        return measure_rate(self.send, self.make, count, self.clients)

    def measure_plain(self, name: str, count: int) -> float:
        """Return the submissions per second of some plain commands, for a round of `count` on the cluster."""
        plain_count = self.cores * math.ceil(count / PLAIN_DIVISOR / self.cores)
        return measure_rate(self.commands[name], self.make, plain_count, self.cores)


class Throughput(msgspec.Struct, frozen=True):
    """Submissions per second, and the fastest plain commands."""

    workload: str
    cluster: float
    plain: float
    commands: str = ""


class CpuTime(msgspec.Struct, frozen=True):
    """The lowest CPU times of a program, in seconds; `reads` marks one that mostly reads input."""

    program: str
    reads: bool
    cluster: float
    plain: float


class Report(Measured, frozen=True):
    """The measurements with one JDK."""

    java: str
    throughputs: tuple[Throughput, ...]
    cpu_times: tuple[CpuTime, ...]
    with_mistakes: mistakes.Comparison


def measure(home: str, programs: int, base_port: int, log: Log) -> Report:
    """Measure each workload on a temporary cluster; an empty `home` stands for the default JDK."""
    before = load()
    jdk = find(home)
    log(f"starting a cluster with JDK {jdk.version}")
    with temporary_cluster(base_port, {"java.home": str(jdk.home), **PATIENCE}) as cluster:
        workloads = list_workloads(cluster.gateway_url, jdk)
        for plugin in load_plugins("workloads"):
            workloads += plugin.list_workloads(cluster.gateway_url, jdk)
        workloads.append(_make_run_workload(cluster.gateway_url, workloads[0]))
        measure_rate(workloads[0].send, workloads[0].make, CLIENTS, CLIENTS)
        time.sleep(SETTLE_S)
        throughputs = measure_throughputs(workloads, programs, log)
        log("CPU-bound programs")
        cpu_times = tuple(_measure_cpu_time(cluster.gateway_url, jdk, program) for program in PROGRAMS)
        log(mistakes.TITLE)
        with_mistakes = _compare_with_mistakes(cluster.gateway_url, jdk, throughputs[0].commands, programs)
    return Report(machine(), (before, load()), jdk.version, tuple(throughputs), cpu_times, with_mistakes)


def list_workloads(gateway: str, jdk: Jdk) -> list[Workload]:
    """Return the workloads that send requests to `/v1/run`."""
    send = partial(send_submission, gateway)
    compiled = {name: partial(launcher.run, jdk) for name, launcher in _COMPILING.items()}
    # With several tests, `java Main.java` would compile for each.
    single = {name: partial(launcher.run, jdk) for name, launcher in _LAUNCHERS.items()}
    junit_5 = {CONSOLE_LAUNCHER: partial(plain.run_junit, jdk, JUNIT_5)}
    junit_4 = {"`javac`, `JUnitCore`": partial(plain.run_junit, jdk, JUNIT_4)}
    return [
        Workload("hello world", 1.9, submissions.make_hello, send, single),
        Workload(
            f"{IO_TESTS} small tests by input and output", 0.16, submissions.make_sorting, send, compiled
        ),
        Workload(_JUNIT_5_KEY, 0.4, partial(submissions.make_bank, 5), send, junit_5, [JUNIT_5]),
        Workload(
            f"{UNIT_TESTS} JUnit 4 tests", 0.4, partial(submissions.make_bank, 4), send, junit_4, [JUNIT_4]
        ),
    ]


def _make_run_workload(gateway: str, hello: Workload) -> Workload:
    name = "`javacluster run` of hello world, one after another"
    send = partial(user_commands.run_program, gateway)
    return Workload(name, 0.2, hello.make, send, hello.commands, clients=1, cores=1)


def measure_throughputs(workloads: Sequence[Workload], programs: int, log: Log) -> list[Throughput]:
    """Measure the workloads whose tools are installed."""
    throughputs = []
    for workload in workloads:
        title = _TITLES.get(workload.name, workload.name)
        if missing := next(filter(None, (tool.describe_missing() for tool in workload.tools)), ""):
            log(f"skipping {title}: {missing}")
        else:
            log(title)
            throughputs.append(_compare(workload, max(round(programs * workload.share), CLIENTS)))
    return throughputs


def _compare(workload: Workload, count: int) -> Throughput:
    """Alternate both sides, so that a change of the host's speed affects them alike."""
    warm_up = 2 * count  # compilers and warm pools adapt to a workload
    workload.prepare(warm_up + REPETITIONS * count)
    trials = {name: workload.measure_plain(name, count) for name in workload.commands}
    fastest = max(trials, key=trials.__getitem__)
    workload.measure_cluster(warm_up)
    ours = [workload.measure_cluster(count)]
    theirs = [trials[fastest]]
    for _round in range(REPETITIONS - 1):
        theirs.append(workload.measure_plain(fastest, count))
        ours.append(workload.measure_cluster(count))
    return Throughput(workload.name, statistics.median(ours), statistics.median(theirs), fastest)


def _compare_with_mistakes(gateway: str, jdk: Jdk, commands: str, programs: int) -> mistakes.Comparison:
    """Measure one long round of each side: short ones would mostly wait for their last loop."""
    judge = partial(_LAUNCHERS[commands].judge, jdk)
    count = programs * CORES
    clients = mistakes.CLIENTS_PER_CORE * CORES
    theirs = mistakes.measure(judge, count * mistakes.PLAIN_SHARE, clients, CORES)
    measure_rate(partial(send_submission, gateway), submissions.make_hello, programs, CLIENTS)  # warm-up
    ours = mistakes.measure(
        partial(mistakes.judge_on_cluster, gateway), count * mistakes.CLUSTER_SHARE, clients, clients
    )
    return mistakes.Comparison(ours, theirs, commands)


def measure_rate(
    perform: Callable[[Any], object], make: Callable[[], Any], count: int, at_once: int
) -> float:
    """Return the submissions per second, when `count` new ones are performed by `at_once` threads."""
    return drive(perform, [make() for _ in range(count)], at_once).per_s


def _measure_cpu_time(gateway: str, jdk: Jdk, program: ComputeProgram) -> CpuTime:
    stdin = make_input().decode() if program.reads else ""
    ours = []
    theirs = []
    with plain.compile_files(jdk, {"Main.java": program.source}) as directory:
        for number in range(REPETITIONS):
            before = children_cpu_seconds()
            expected = plain.run_command(directory, jdk.java, *JUDGE_FLAGS, "-cp", ".", "Main", stdin=stdin)
            theirs.append(children_cpu_seconds() - before)
            uncached = Submission(f"{program.source}// {number}", [(stdin, expected)])
            ours.append(send_submission(gateway, uncached)["runs"][0]["cpu_s"])
    return CpuTime(program.name, program.reads, min(ours), min(theirs))


def send_submission(gateway: str, submission: Submission) -> dict[str, Any]:
    """Grade a submission on a cluster, and return the result.

    Raises:
        Unavailable: it did not pass all its tests.
    """
    result = run_program(gateway, submission.request)
    ran = len(result.get("unit_tests" if submission.junit else "runs", ()))
    if result["verdict"] != "ok" or ran != (len(submission.tests) or UNIT_TESTS):
        raise Unavailable(f"a submission got {result['verdict']} after {ran} tests: {result.get('message')}")
    return result


def format_table(report: Report) -> str:
    """Format the README's table."""
    rows = [
        _format_rates(_TITLES.get(row.workload, row.workload), row.cluster, row.plain)
        for row in report.throughputs
    ]
    mixed = report.with_mistakes
    rows.append(_format_rates(mistakes.TITLE, mixed.cluster.per_s, mixed.plain.per_s))
    rows.append(
        _format_times(
            "the correct programs among these, 95th percentile",
            mixed.cluster.right_p95_s,
            mixed.plain.right_p95_s,
            "time",
        )
    )
    computing = [row for row in report.cpu_times if not row.reads]
    ours = statistics.geometric_mean(row.cluster for row in computing)
    theirs = statistics.geometric_mean(row.plain for row in computing)
    rows.append(_format_times("CPU-bound programs", ours, theirs, "CPU time"))
    return table(("submissions", "javacluster", "without javacluster", "ratio"), rows)


def _format_rates(title: str, ours: float, theirs: float) -> tuple[str, ...]:
    return (title, _per_s(ours), _per_s(theirs), f"{ours / theirs:.1f} times as many")


def _format_times(title: str, ours: float, theirs: float, quantity: str) -> tuple[str, ...]:
    return (title, f"{ours:.2f} s", f"{theirs:.2f} s", f"{ours / theirs:.2f} of the {quantity}")


def _per_s(rate: float) -> str:
    return f"{rate:.{1 if rate >= 10 else 2}f} a second"


def format_page(reports: Sequence[Report]) -> str:
    """Format the reports as a Markdown page, with a section for each JDK."""
    sections = []
    for report in reports:
        rows = (
            (row.program, f"{row.cluster:.2f}", f"{row.plain:.2f}", f"{row.cluster / row.plain:.2f}")
            for row in report.cpu_times
        )
        commands = [(_TITLES.get(row.workload, row.workload), row.commands) for row in report.throughputs]
        commands.append((mistakes.TITLE, report.with_mistakes.commands))
        sections += [
            f"## JDK {report.java}",
            format_table(report),
            table(("submissions", "without javacluster"), commands, text_columns=2),
            table(("CPU-bound program", "`cpu_s`", "`java`, s", "ratio"), rows),
        ]
    return join_page(
        "Workloads, measured",
        "Two clients for each CPU core send submissions to a gateway with three peers, without pauses. The "
        "plain commands work on one submission for each CPU core. Where several are usual, each is tried, "
        "and the fastest counts. JUnit's launchers get its separate jars. All submissions are different, and "
        f"all results are checked. Each figure is the median of {REPETITIONS} alternating rounds, after a "
        "warm-up of two rounds.",
        "The cluster's JUnit tests have the default protection. `run` is the real command, from its start to "
        "its exit, and both sides have one program at a time. A workload is skipped if a Debian package is "
        "missing, such as `junit4` or `junit5`.",
        *(plugin.METHOD for plugin in load_plugins("workloads")),
        mistakes.describe_method(reports[0].with_mistakes),
        f"CPU-bound programs run one at a time, and the lowest CPU time of {REPETITIONS} runs counts. The "
        "cluster's is `cpu_s`, which excludes the start of the JVM. That of plain `java` includes it, with "
        f"the flags of a contest judge: `{' '.join(JUDGE_FLAGS)}`. The first table has the geometric mean of "
        "the programs without input.",
        "Command: `javacluster bench`; `--jdk DIRECTORY` adds a JDK.",
        describe_machine(Measured(reports[0].machine, (reports[0].load[0], reports[-1].load[1]))),
        *sections,
    )
