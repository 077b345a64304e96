"""`python -m tests.simulation`: sweep, gossip, links, slow, overload, voters, replay, and others."""

from __future__ import annotations

import argparse
import math
import os
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator
from concurrent.futures import ProcessPoolExecutor
from contextlib import nullcontext
from pathlib import Path

from tests.simulation import (
    canaries,
    gossip_sweep,
    link_sweep,
    long_job_sweep,
    overload_sweep,
    slow_sweep,
    transfer_sweep,
    voter_sweep,
)
from tests.simulation.console import print_line
from tests.simulation.generate import generate
from tests.simulation.narrate import narrate
from tests.simulation.probes import NEVER_REACHED
from tests.simulation.schedule import Schedule, dump, load
from tests.simulation.shrink import shrink
from tests.simulation.simulation import SimulationReport, run
from tests.simulation.sweep import PART, Summary, format_page, resume_sweep, run_seed

COMMAND = "python -m tests.simulation"
PROGRESS_INTERVAL = 1000
HASH_SEEDS = ("0", "1", "4242")
USAGE = 2
INTERRUPTED = 130
BROKEN_PIPE = 141
SHRINK_RUNS = 120
"""Limit on the runs that shrink a seed after a sweep: two minutes or so. `replay --shrink` takes longer."""
SPECIAL_SWEEPS: dict[str, tuple[str, Callable[[int], str]]] = {
    "gossip": ("gossip alone", gossip_sweep.run_seed),
    "links": ("broken links", link_sweep.run_seed),
    "slow": ("slow links and disks", slow_sweep.run_seed),
    "overload": ("overloads", overload_sweep.run_seed),
    "long-jobs": ("short jobs beside long ones", long_job_sweep.run_seed),
    "transfers": ("large jobs on slow links", transfer_sweep.run_seed),
    "voters": ("changes of voters", voter_sweep.run_seed),
}


def main() -> int:
    """Run the command that the arguments name; return 0 when every check held."""
    parser = argparse.ArgumentParser(prog=COMMAND, description=__doc__)
    parts = parser.add_subparsers(dest="part", required=True)
    sweep_parser = parts.add_parser("sweep", help="run many seeds")
    _add_seed_options(sweep_parser, 2000)
    sweep_parser.add_argument("--processes", type=number, default=0, help="0: one for each processor")
    sweep_parser.add_argument("--minutes", type=duration, help=f"begin no more {PART} seeds after this long")
    sweep_parser.add_argument("--progress", type=Path, help="keep what is done here, and go on from it")
    sweep_parser.add_argument("--summary", type=Path, help="write a summary in Markdown here")
    sweep_parser.add_argument("--title", default="A sweep of the simulator")
    gossip_parser = parts.add_parser(
        "gossip", help="the same for gossip alone: members come, go and come back"
    )
    _add_seed_options(gossip_parser, 400)
    links_parser = parts.add_parser(
        "links", help="the same for single broken links: service returns, leaders stay"
    )
    _add_seed_options(links_parser, 360)
    slow_parser = parts.add_parser("slow", help="the same for lasting delay, loss and slow writes: jobs run")
    _add_seed_options(slow_parser, 3 * len(slow_sweep.CASES))
    overload_parser = parts.add_parser(
        "overload", help="the same for overloads: retries and ejection do no harm"
    )
    _add_seed_options(overload_parser, 30)
    long_parser = parts.add_parser("long-jobs", help="the same for long jobs: short ones pass them")
    _add_seed_options(long_parser, 160)
    transfers_parser = parts.add_parser(
        "transfers", help="the same for large jobs, and losses while they travel"
    )
    _add_seed_options(transfers_parser, 120)
    voters_parser = parts.add_parser("voters", help="the same while an operator changes the voters")
    _add_seed_options(voters_parser, 2000)
    replay_parser = parts.add_parser(
        "replay", help="run one seed, or a schedule from a file, and tell what happens"
    )
    replay_parser.add_argument("what", help="a seed, or the path of a schedule")
    replay_parser.add_argument("--shrink", type=Path, help="make it smaller, and write the schedule here")
    replay_parser.add_argument("--quiet", action="store_true", help="only say how it ended")
    replay_parser.add_argument(
        "--canary",
        choices=sorted(canaries.CANARIES),
        metavar="NAME",
        help="with the cores broken in this way",
    )
    canaries_parser = parts.add_parser("canaries", help="break the cores on purpose: the sweep must notice")
    canaries_parser.add_argument(
        "--most", type=number, default=400, help="seeds before one counts as missed (400)"
    )
    canaries_parser.add_argument(
        "--only", choices=sorted(canaries.CANARIES), metavar="NAME", help="the name of one"
    )
    canaries_parser.add_argument("--table", type=Path, help="write the numbers of seeds here, as JSON")
    determinism_parser = parts.add_parser("determinism", help="run seeds twice, under different hash seeds")
    determinism_parser.add_argument("--seeds", type=number, default=50, help="how many, from 0 (50)")
    traces_parser = parts.add_parser(
        "traces", help="print the trace of each seed (what `determinism` compares)"
    )
    traces_parser.add_argument("--seeds", type=number, default=50, help="how many, from 0 (50)")
    arguments = parser.parse_args()
    for name in ("seeds", "most"):
        if getattr(arguments, name, 1) < 1:
            parser.error(f"--{name}: at least one")
    try:
        return _run_command(arguments)
    except KeyboardInterrupt:
        print_line(f"{COMMAND}: broken off")
        return INTERRUPTED
    except BrokenPipeError:  # as with `| head`; without the new stdout Python would complain again at exit
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
        return BROKEN_PIPE
    except (OSError, ValueError) as error:
        print_line(f"{COMMAND}: {error}")
        return USAGE


def _add_seed_options(parser: argparse.ArgumentParser, default: int) -> None:
    parser.add_argument("--seeds", type=number, default=default, help=f"how many ({default})")
    parser.add_argument("--first", type=number, default=0, help="the first of them (0)")


def duration(text: str) -> float:
    """Parse a positive number of minutes; argparse puts this function's name into its error message."""
    value = float(text)
    if not 0 < value < math.inf:
        raise ValueError(text)
    return value


def number(text: str) -> int:
    """Parse a number that is not negative; argparse puts this function's name into its error message."""
    value = int(text)
    if value < 0:
        raise ValueError(text)
    return value


def _run_command(arguments: argparse.Namespace) -> int:
    match arguments.part:
        case "sweep":
            return _sweep(arguments)
        case "gossip" | "links" | "slow" | "overload" | "long-jobs" | "transfers" | "voters":
            return _special_sweep(arguments.part, range(arguments.first, arguments.first + arguments.seeds))
        case "replay":
            return _replay(arguments)
        case "canaries":
            return canaries.report(arguments.most, arguments.only, arguments.table)
        case "determinism":
            return _check_determinism(arguments.seeds)
        case _:
            for seed in range(arguments.seeds):
                print_line(f"{seed} {run_seed(seed).trace}")
            return 0


def _sweep(arguments: argparse.Namespace) -> int:
    summary = Summary()
    if arguments.summary:
        arguments.summary.touch()  # a path that can't be written fails now, not after hours
    for part in _run_parts(arguments):
        summary.join(part)
        for report in part.failed:
            _print_failure(report)
        if summary.seeds % PROGRESS_INTERVAL == 0:
            print_line(f"{summary.seeds} seeds, {len(summary.failed)} failed")
    text = format_page(summary, arguments.title)
    if arguments.summary:
        arguments.summary.write_text(text, encoding="utf-8")
    print_line(text)
    for probe in summary.missed:
        print_line(f"never reached: {probe}")
    for probe in NEVER_REACHED.keys() & summary.probes.keys():
        print_line(f"reached for the first time, and may be demanded now: {probe}")
    if summary.failed:
        _save_shrunk_schedule(summary.failed[0])
    return 1 if summary.failed or summary.missed else 0


def _save_shrunk_schedule(report: SimulationReport) -> None:
    """Shrink the schedule of a failed seed, and write it to a file for `replay`."""
    path = Path(tempfile.gettempdir(), f"seed-{report.seed}.json")
    print_line(f"making seed {report.seed} smaller, for a few minutes at most: {path}")
    small = shrink(generate(report.seed), most=SHRINK_RUNS)
    path.write_bytes(dump(small))
    print_line(
        f"{len(small.faults)} faults and {len(small.requests)} requests left\n  {COMMAND} replay {path}"
    )


def _special_sweep(part: str, seeds: range) -> int:
    subject, search = SPECIAL_SWEEPS[part]
    failed = 0
    with ProcessPoolExecutor() as pool:
        for seed, violation in zip(
            seeds, pool.map(search, seeds, chunksize=1 if part == "overload" else 8), strict=True
        ):
            if violation:
                failed += 1
                print_line(
                    f"{part} seed {seed}: {violation}\n  again: {COMMAND} {part} --first {seed} --seeds 1"
                )
    print_line(f"{len(seeds)} seeds of {subject}, {failed} failed")
    return 1 if failed else 0


def _run_parts(arguments: argparse.Namespace) -> Iterator[Summary]:
    """Yield the parts of the sweep, each as soon as it is done, until the time is up."""
    began = os.times().elapsed
    with tempfile.TemporaryDirectory() as directory:
        progress = arguments.progress or Path(directory, "progress")
        for part in resume_sweep(arguments.first, arguments.seeds, progress, processes=arguments.processes):
            yield part
            if arguments.minutes and os.times().elapsed - began > 60 * arguments.minutes:
                return


def _print_failure(report: SimulationReport) -> None:
    print_line(f"seed {report.seed}: {report.violation}\n  replay: {COMMAND} replay {report.seed}")


def _replay(arguments: argparse.Namespace) -> int:
    with canaries.mutated(arguments.canary) if arguments.canary else nullcontext():
        return _replay_schedule(_load_schedule(arguments.what, arguments.canary), arguments)


def _replay_schedule(schedule: Schedule, arguments: argparse.Namespace) -> int:
    if arguments.shrink:
        schedule = shrink(schedule)
        arguments.shrink.write_bytes(dump(schedule))
        print_line(
            f"{len(schedule.faults)} faults and {len(schedule.requests)} clients left: {arguments.shrink}"
        )
    report = run(schedule, validate_every=1) if arguments.quiet else narrate(schedule)
    print_line(report.violation or f"all held; settled after {report.settled_ms} ms; trace {report.trace}")
    if report.where and not arguments.quiet:
        print_line(report.where)
    return 1 if report.violation else 0


def _load_schedule(what: str, canary: str | None) -> Schedule:
    if what.isdecimal() and what.isascii():
        return canaries.generate_canary_schedule(canary, int(what))
    try:
        return load(Path(what).read_bytes())
    except ValueError as error:
        raise ValueError(f"{what}: {error}") from error


def _check_determinism(seeds: int) -> int:
    """Check that fresh processes under different hash seeds print the same traces."""
    command = [sys.executable, "-m", "tests.simulation", "traces", "--seeds", str(seeds)]
    outputs = []
    for hash_seed in HASH_SEEDS:
        environment = {**os.environ, "PYTHONHASHSEED": hash_seed}
        outputs.append(subprocess.run(command, env=environment, capture_output=True, check=True).stdout)
    same = all(text == outputs[0] for text in outputs)
    word = "the same histories" if same else "DIFFERENT histories"
    print_line(f"{seeds} seeds under hash seeds {', '.join(HASH_SEEDS)}: {word}")
    return 0 if same else 1


if __name__ == "__main__":
    sys.exit(main())
