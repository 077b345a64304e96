"""The commands that measure: `javacluster bench` and `javacluster soak`."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any

import click
import msgspec

from cluster.cli.options import gateway_option
from cluster.local.cluster import PEERS_MAX
from cluster.teaching.api.exercises import STUDENTS_MAX
from cluster.teaching.rehearsal import rehearsal
from cluster.teaching.rehearsal.report import format_page as format_exam
from cluster.teaching.rehearsal.scenes import Plan
from cluster.tools.bench import jars, jdks, starvation, survival, workloads
from cluster.tools.load_driver import Log
from cluster.tools.reports import format_json
from tests.manual.benchmarks import assist, dialogues, failover, growth, java, java_report, saturation, soak
from tests.support.drop_in import many_calls as calls

MAX_PORT = 65535 - 10 * PEERS_MAX - 1000

EXIT_GROWN = 1

STUDENTS = 30
EXAM_MINUTES = 1
CPU_MAX_S = 60
SATURATION_MINUTES = 10.0

OTHER_NAMES = {"compute": "workloads", "tests": "workloads"}
COMPARISONS = ("workloads", *OTHER_NAMES, "java", "jdks", "jars", "assist", "calls", "dialogues")
SCENARIOS = ("survival", "failover", "starvation", "saturation", "growth", "exam")


@click.command(context_settings={"show_default": True})
@click.option(
    "--part",
    "parts",
    type=click.Choice([*COMPARISONS, *SCENARIOS]),
    multiple=True,
    help="Measure this part. workloads: hello world, tests by input and output, JUnit 4 and 5, an exercise, "
    "the commands grade and run, a mix with endless loops and compile errors, "
    "and CPU-bound programs beside the fastest plain commands, in five to ten minutes; "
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
    help="Part dialogues: number of programs that wait for input.",
)
@click.option(
    "--kills",
    type=click.IntRange(0, 1000),
    default=20,
    help="Parts survival and failover: number of leaders to kill.",
)
@click.option(
    "--loss",
    "losses",
    type=click.Choice([kind.name.lower() for kind in failover.Kind]),
    multiple=True,
    help="Part failover: only these kinds of loss.  [default: all]",
)
@click.option("--peers", type=click.IntRange(3, PEERS_MAX), default=5, help="Part failover: number of peers.")
@click.option(
    "--minutes",
    type=click.FloatRange(0.1, 24 * 60),
    help="Parts saturation and exam: duration of the load, and of the students' work.  "
    f"[default: {SATURATION_MINUTES:g} and {EXAM_MINUTES}]",
)
@click.option(
    "--workers",
    type=click.IntRange(growth.FOLLOWERS, growth.WORKERS_MAX),
    default=growth.WORKERS,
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
@click.option("--base-port", type=click.IntRange(1024, MAX_PORT), default=18000)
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
    chosen = {OTHER_NAMES.get(part, part) for part in parts or ("workloads",)}
    if (students or assignment or gateway) and "exam" not in chosen:
        raise click.UsageError("--students, --assignment and --gateway need --part exam")
    if cpu_s and (assignment or "exam" not in chosen):
        raise click.UsageError(
            "--cpu-s needs --part exam; with --assignment, set the limit in assignment.yml"
        )
    kinds = [failover.Kind[name.upper()] for name in losses] or list(failover.Kind)
    plan = Plan(students or STUDENTS, 60 * (minutes or EXAM_MINUTES), cpu_s=cpu_s)
    # How each part is measured, given the base port and the log, and how its report is formatted.
    table: dict[str, tuple[Callable[[int, Log], Any], Callable[[Any], str]]] = {
        "workloads": (
            lambda *rest: [workloads.measure(home, programs, *rest) for home in ("", *homes)],
            workloads.format_page,
        ),
        "java": (partial(java.measure, programs), java_report.format_page),
        "jdks": (
            lambda _port, log: jdks.measure(("", *(homes or jdks.find_other_homes())), programs, log),
            jdks.format_page,
        ),
        "jars": (partial(jars.measure, programs), jars.format_page),
        "assist": (partial(assist.measure, programs), assist.format_page),
        "calls": (calls.measure, calls.format_page),
        "dialogues": (partial(dialogues.measure, waiting, programs), dialogues.format_page),
        "survival": (partial(survival.measure, kills, programs), survival.format_lines),
        "failover": (
            partial(failover.measure, kinds, kills, peers),
            lambda report: failover.format_page(_store_failover(output, report) if output else report),
        ),
        "starvation": (partial(starvation.measure, programs), starvation.format_page),
        "saturation": (partial(saturation.measure, minutes or SATURATION_MINUTES), saturation.format_page),
        "growth": (partial(growth.measure, workers), growth.format_page),
        "exam": (partial(rehearsal.measure, plan, gateway, assignment), format_exam),
    }
    results = {}
    for part in filter(chosen.__contains__, table):
        measure, format_report = table[part]
        results[part] = measure(base_port, partial(click.echo, err=True))
        page = format_report(results[part])
        if output and part != "survival":  # its lines are no Markdown
            output.mkdir(parents=True, exist_ok=True)
            (output / f"{part}.md").write_text(page, encoding="utf-8")
            if part == "java":
                (output / "java.svg").write_text(java_report.format_plot(results[part]), encoding="utf-8")
        if not as_json:
            click.echo(page)
    if as_json:
        click.echo(format_json(results))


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
    file.write_text(format_json(recovered) + "\n", encoding="utf-8")
    return recovered


@click.command(name="soak", context_settings={"show_default": True})
@click.option("--jobs", type=click.IntRange(1, 10_000_000), default=10_000)
@click.option(
    "--every",
    type=click.IntRange(1, 1_000_000),
    default=500,
    help="Number of jobs between two checks.",
)
@click.option("--seed", type=click.IntRange(0), default=1, help="Seed for the order of jobs.")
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
