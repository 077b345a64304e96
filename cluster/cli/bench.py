"""The commands that measure: `javacluster bench` and `javacluster soak`."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import attrs
import click
import msgspec

from cluster.api.exercises import STUDENTS_MAX
from cluster.cli.options import gateway_option
from cluster.local.cluster import PEERS_MAX
from cluster.tools.bench import (
    assist,
    calls,
    dialogues,
    engines,
    failover,
    growth,
    jars,
    java,
    jdks,
    report,
    saturation,
    soak,
    starvation,
    survival,
    workloads,
)
from cluster.tools.bench.exam import rehearsal
from cluster.tools.bench.exam.report import format_page as format_exam
from cluster.tools.bench.exam.scenes import Plan

MAX_PORT = 65535 - 10 * PEERS_MAX - 1000

EXIT_GROWN = 1

STUDENTS = 30
EXAM_MINUTES = 1
CPU_MAX_S = 60
SATURATION_MINUTES = 10

WORKLOADS = "workloads"
COMPUTE = "compute"
TESTS = "tests"
"""`compute` and `tests` are other names for `workloads`."""
JAVA = "java"
JDKS = "jdks"
CALLS = "calls"
DIALOGUES = "dialogues"
SURVIVAL = "survival"
FAILOVER = "failover"
ASSIST = "assist"
JARS = "jars"
STARVATION = "starvation"
SATURATION = "saturation"
GROWTH = "growth"
EXAM = "exam"


def _log(text: str) -> None:
    click.echo(text, err=True)


@click.command()
@click.option(
    "--part",
    "parts",
    type=click.Choice(
        [
            WORKLOADS,
            COMPUTE,
            TESTS,
            JAVA,
            JDKS,
            JARS,
            ASSIST,
            CALLS,
            DIALOGUES,
            SURVIVAL,
            FAILOVER,
            STARVATION,
            SATURATION,
            GROWTH,
            EXAM,
        ]
    ),
    multiple=True,
    help="Measure this part. workloads: hello world, tests by input and output, JUnit 4 and 5, an exercise, "
    "a mix with endless loops and compile errors, "
    "and CPU-bound programs beside the fastest plain commands, in nine minutes; "
    "compute and tests are other names for it. java: response times "
    "beside plain java. jdks: JDKs and libraries. calls: a thousand calls at the same "
    "time. dialogues: programs that wait for input. survival: the loss of a leader. failover: each kind of "
    "loss, many times. assist: diagnostics and completion beside hello-world runs. jars: a small program "
    "with and without a 5 MB jar. starvation: one of three workers lacks CPU time. saturation: whether "
    "full load ejects healthy workers. growth: throughput by number of workers. "
    "exam: a class opens an exercise, runs, works and submits.  [default: workloads]",
)
@click.option(
    "--programs",
    type=click.IntRange(1, 10_000),
    default=100,
    show_default=True,
    help="Number of different programs in each measurement; part workloads scales it for each workload.",
)
@click.option(
    "--jdk",
    "homes",
    type=click.Path(exists=True, file_okay=False),
    multiple=True,
    help="Parts workloads and jdks: directory of another JDK to measure.  "
    "[default for jdks: each installed release]",
)
@click.option(
    "--waiting",
    type=click.IntRange(1, 4000),
    default=200,
    show_default=True,
    help="Part dialogues: number of programs that wait for input.",
)
@click.option(
    "--kills",
    type=click.IntRange(0, 1000),
    default=20,
    show_default=True,
    help="Parts survival and failover: number of leaders to kill.",
)
@click.option(
    "--loss",
    "losses",
    type=click.Choice([kind.name.lower() for kind in failover.Kind]),
    multiple=True,
    help="Part failover: only these kinds of loss.  [default: all]",
)
@click.option(
    "--peers",
    type=click.IntRange(3, PEERS_MAX),
    default=5,
    show_default=True,
    help="Part failover: number of peers.",
)
@click.option(
    "--minutes",
    type=click.FloatRange(0.1, 24 * 60),
    help="Parts saturation and exam: duration of the load, and of the students' work.  "
    f"[default: {SATURATION_MINUTES} and {EXAM_MINUTES}]",
)
@click.option(
    "--workers",
    type=click.IntRange(growth.FOLLOWERS, growth.WORKERS_MAX),
    default=growth.WORKERS,
    show_default=True,
    help="Part growth: largest number of workers.",
)
@click.option(
    "--students",
    type=click.IntRange(1, STUDENTS_MAX),
    help=f"Part exam: number of students.  [default: {STUDENTS}]",
)
@click.option(
    "--assignment",
    type=click.Path(path_type=Path, exists=True),
    help="Part exam: the assignment, as for `publish`.  [default: two classes with ten unit tests]",
)
@click.option(
    "--cpu-s",
    type=click.IntRange(1, CPU_MAX_S),
    help="Part exam: `limits.cpu_s` of the default assignment. The part prints a suggestion at its start.  "
    "[default: the cluster's]",
)
@gateway_option
@click.option("--base-port", type=click.IntRange(1024, MAX_PORT), default=18000, show_default=True)
@click.option(
    "--output",
    type=click.Path(path_type=Path, file_okay=False),
    help="Directory for the pages and plots.",
)
@click.option("--json", "as_json", is_flag=True, help="Print JSON.")
def bench(
    parts: tuple[str, ...],
    programs: int,
    homes: tuple[str, ...],
    waiting: int,
    kills: int,
    losses: tuple[str, ...],
    peers: int,
    minutes: float | None,
    workers: int,
    students: int | None,
    assignment: Path | None,
    cpu_s: int | None,
    gateway: str | None,
    base_port: int,
    output: Path | None,
    *,
    as_json: bool,
) -> None:
    """Measure how fast programs run on this host.

    The command starts clusters of its own. Each part compares them with plain java, or measures failures.
    Only the part exam can use your gateway, where it publishes a temporary exercise.
    """
    results: dict[str, Any] = {}
    parts = parts or (WORKLOADS,)
    if (students or assignment or gateway) and EXAM not in parts:
        raise click.UsageError("--students, --assignment and --gateway need --part exam")
    if cpu_s and (assignment or EXAM not in parts):
        raise click.UsageError(
            "--cpu-s needs --part exam; with --assignment, set the limit in assignment.yml"
        )

    def publish(name: str, page: str) -> None:
        if output:
            output.mkdir(parents=True, exist_ok=True)
            (output / name).write_text(page, encoding="utf-8")
        if not as_json:
            click.echo(page)

    if {WORKLOADS, COMPUTE, TESTS} & {*parts}:
        reports = [workloads.measure(home, programs, base_port, _log) for home in ("", *homes)]
        results[WORKLOADS] = reports
        publish("workloads.md", workloads.format_page(reports))
    if JAVA in parts:
        measured = results[JAVA] = java.measure(programs, base_port, _log)
        publish("java.md", report.format_page(measured))
        if output:
            (output / "java.svg").write_text(report.format_plot(measured), encoding="utf-8")
    if JDKS in parts:
        compared = jdks.measure(("", *(homes or engines.find_other_homes())), programs, _log)
        results[JDKS] = attrs.asdict(compared)
        publish("jdks.md", jdks.format_page(compared))
    if JARS in parts:
        attached = jars.measure(programs, base_port, _log)
        results[JARS] = attrs.asdict(attached)
        publish("jars.md", jars.format_page(attached))
    if ASSIST in parts:
        assisted = results[ASSIST] = assist.measure(programs, base_port, _log)
        publish("assist.md", assist.format_page(assisted))
    if CALLS in parts:
        called = results[CALLS] = calls.measure(base_port, _log)
        publish("calls.md", calls.format_page(called))
    if DIALOGUES in parts:
        waited = results[DIALOGUES] = dialogues.measure(waiting, programs, base_port, _log)
        publish("dialogues.md", dialogues.format_page(waited))
    if SURVIVAL in parts:
        survived = results[SURVIVAL] = survival.measure(kills, programs, base_port, _log)
        if not as_json:
            click.echo("\n".join(survival.format_lines(survived)))
    if FAILOVER in parts:
        kinds = [failover.Kind[name.upper()] for name in losses] or list(failover.Kind)
        recovered = results[FAILOVER] = failover.measure(kinds, kills, peers, base_port, _log)
        publish(
            "failover.md", failover.format_page(_store_failover(output, recovered) if output else recovered)
        )
    if STARVATION in parts:
        starved = results[STARVATION] = starvation.measure(programs, base_port, _log)
        publish("starvation.md", starvation.format_page(starved))
    if SATURATION in parts:
        saturated = results[SATURATION] = saturation.measure(
            minutes or float(SATURATION_MINUTES), base_port, _log
        )
        publish("saturation.md", saturation.format_page(saturated))
    if GROWTH in parts:
        grown = results[GROWTH] = growth.measure(workers, base_port, _log)
        publish("growth.md", growth.format_page(grown))
    if EXAM in parts:
        plan = Plan(students or STUDENTS, 60 * (minutes or EXAM_MINUTES), cpu_s=cpu_s)
        rehearsed = results[EXAM] = rehearsal.measure(plan, gateway, assignment, base_port, _log)
        publish("exam.md", format_exam(rehearsed))
    if as_json:
        click.echo(msgspec.json.format(msgspec.json.encode(results)))


def _store_failover(output: Path, recovered: failover.Report) -> failover.Report:
    """Add a report to those in `output`, and return the report of all kinds of loss measured so far.

    Measuring all of them in one run takes half an hour.
    """
    output.mkdir(parents=True, exist_ok=True)
    file = output / "failover.json"
    if file.exists():
        recovered = failover.merge_reports(
            msgspec.json.decode(file.read_bytes(), type=failover.Report), recovered
        )
    file.write_bytes(msgspec.json.format(msgspec.json.encode(recovered)) + b"\n")
    return recovered


@click.command(name="soak")
@click.option("--jobs", type=click.IntRange(1, 10_000_000), default=10_000, show_default=True)
@click.option(
    "--every",
    type=click.IntRange(1, 1_000_000),
    default=500,
    show_default=True,
    help="Number of jobs between two checks.",
)
@click.option(
    "--seed", type=click.IntRange(0), default=1, show_default=True, help="Seed for the order of jobs."
)
@click.pass_context
def soak_(ctx: click.Context, jobs: int, every: int, seed: int) -> None:
    """Run thousands of jobs, and check that the node does not grow.

    The command checks memory, files and processes of one node. One job in ten is hostile. Exits with 1 if a
    verdict is wrong or anything grows.
    """
    done = soak.soak(jobs, every, seed, click.echo)
    for wrong in done.wrong:
        click.echo(f"wrong: {wrong}")
    for grown in done.grown:
        click.echo(f"grown: {grown}")
    if done.wrong or done.grown:
        ctx.exit(EXIT_GROWN)
    click.echo("flat")


COMMANDS = (bench, soak_)
