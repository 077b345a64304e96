"""`python -m tests.fuzz`: look for inputs that break a parser's promise, guided by code coverage.

    python -m tests.fuzz run [--seconds S] [TARGET ...]     fuzz each target for S seconds; a table at the end
    python -m tests.fuzz keep [TARGET ...]                  add the best inputs that `run` found to the corpus
    python -m tests.fuzz check TARGET FILE ...              check inputs from files, with a traceback
    python -m tests.fuzz add TARGET FILE ...                add inputs to the corpus, under the files' names

`make fuzz SECONDS=S` does the first. The inputs it found stay in `build/fuzz`, and the next run begins with
them. An input that broke a promise is there too: give its file a telling name, and `add` it with the fix.
"""

from __future__ import annotations

import argparse
import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

import attrs

from tests.fuzz.stored_inputs import add_input, replace_reached_inputs
from tests.fuzz.target import Target
from tests.fuzz.targets import MODULE_OF, TARGETS

BUILD = Path("build/fuzz")
INPUT_S = 10
"""Seconds; an input that takes longer is a finding."""
MEMORY_MIB = 1500
"""Memory of the whole process; an input that makes it need more is a finding."""
ALLOCATION_MIB = 256
KEPT_MAX = 40
"""Limit of inputs that `keep` stores for a target: the smallest of those that reach the most code."""
KEPT_BYTES = 24_000

_STATUS = re.compile(r"^#(\d+)\s.*?cov: (\d+) ft: \d+ corp: (\d+)", re.MULTILINE)
_DONE = re.compile(r"^Done \d+ runs in (\d+) second", re.MULTILINE)


@attrs.frozen
class Found:
    """The result of fuzzing one target."""

    name: str
    runs: int
    seconds: float
    corpus: int
    edges: int
    findings: tuple[Path, ...]
    report: str

    def row(self) -> str:
        """Format the result as a row of the table."""
        rate = self.runs / self.seconds if self.seconds else 0
        return (
            f"{self.name:<14} {self.runs:>9} {rate:>8.0f} {self.corpus:>7} {self.edges:>6} "
            f"{len(self.findings):>9}"
        )


HEAD = f"{'target':<14} {'runs':>9} {'runs/s':>8} {'corpus':>7} {'edges':>6} {'findings':>9}"


def say(line: str) -> None:
    """Print a line for the user at once."""
    print(line, flush=True)


def _libfuzzer(target: Target, *arguments: str) -> subprocess.CompletedProcess[str]:
    """Run libFuzzer on a target by a generated script, as libFuzzer starts its own command again to merge."""
    script = BUILD / target.name / "guided"
    script.parent.mkdir(parents=True, exist_ok=True)
    words = (sys.executable, "-W", "ignore", "-m", "tests.fuzz.guided", str(script))
    named = shlex.join([*words, MODULE_OF[target.name], target.name])
    script.write_text(f'#!/bin/sh\nexec {named} "$@"\n')
    script.chmod(0o755)
    return subprocess.run(
        [str(script), *arguments],
        capture_output=True,
        text=True,
        errors="replace",
        check=False,
    )


def _seeded(target: Target) -> Path:
    """Add the target's seeds and corpus to the directory of its inputs, and return the directory."""
    inputs = BUILD / target.name / "inputs"
    inputs.mkdir(parents=True, exist_ok=True)
    for number, data in enumerate((*target.seeds(), *target.corpus())):
        (inputs / f"known-{number:03}").write_bytes(data)
    return inputs


def fuzz(target: Target, seconds: int) -> Found:
    """Fuzz one target for so many seconds."""
    inputs = _seeded(target)
    findings = BUILD / target.name / "findings"
    shutil.rmtree(findings, ignore_errors=True)
    findings.mkdir()
    done = _libfuzzer(
        target,
        str(inputs),
        f"-max_total_time={seconds}",
        f"-max_len={target.bytes_max}",
        "-keep_seed=1",  # decoders in C show no coverage, and every real message is a good start
        f"-timeout={INPUT_S}",
        f"-rss_limit_mb={MEMORY_MIB}",
        f"-malloc_limit_mb={ALLOCATION_MIB}",
        f"-artifact_prefix={findings}/",
    )
    ended = _DONE.search(done.stderr)
    took = float(ended[1]) if ended else 0.0
    last = (_STATUS.findall(done.stderr) or [(0, 0, 0)])[-1]
    runs, edges, corpus = map(int, last)
    broke = tuple(sorted(findings.iterdir()))
    report = ""
    if done.returncode or broke:
        told = [line for line in done.stderr.splitlines() if not line.startswith(("INFO:", "WARNING:", "#"))]
        report = "\n".join([done.stdout, *told, f"it ended with {done.returncode}"])
    return Found(target.name, runs, took, corpus, edges, broke, report)


def run(targets: list[Target], seconds: int) -> int:
    """Fuzz the targets, one on each CPU core; return 1 if any broke its promise."""
    found = []
    say(f"targets: {len(targets)}, with {seconds} s for each")
    with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        for target, one in zip(targets, pool.map(partial(fuzz, seconds=seconds), targets), strict=True):
            found.append(one)
            say(f"[{len(found)}/{len(targets)}] {target.name}: {target.promise}")
            if one.report:
                say(one.report[-4000:])
            for path in one.findings:
                say(f"FOUND {path}: `python -m tests.fuzz check {target.name} {path}`")
    say(f"\n{HEAD}")
    for one in found:
        say(one.row())
    total = Found(
        "all",
        sum(one.runs for one in found),
        sum(one.seconds for one in found),
        sum(one.corpus for one in found),
        sum(one.edges for one in found),
        tuple(path for one in found for path in one.findings),
        "",
    )
    say(total.row())
    return 1 if any(one.report for one in found) else 0


def keep(target: Target) -> None:
    """Let libFuzzer minimize the set of known inputs, and store the smallest in the target's corpus."""
    inputs = _seeded(target)
    with tempfile.TemporaryDirectory() as made:
        done = _libfuzzer(target, "-merge=1", f"-max_len={target.bytes_max}", made, str(inputs))
        if done.returncode:
            raise SystemExit(done.stderr[-2000:])
        seeds = set(target.seeds())
        chosen = [data for path in Path(made).iterdir() if (data := path.read_bytes()) not in seeds]
    room = KEPT_BYTES
    kept = []
    for data in sorted(chosen, key=lambda data: (len(data), data))[:KEPT_MAX]:
        if (room := room - len(data)) < 0:
            break
        kept.append(data)
    replace_reached_inputs(target.name, kept)
    say(f"{target.name}: {len(kept)} kept of {len(chosen)}")


def add(target: Target, files: list[Path]) -> int:
    """Store each file in the target's corpus."""
    for path in files:
        try:
            add_input(target.name, path.name, path.read_bytes())
        except ValueError as error:
            raise SystemExit(f"rename the file {error}") from None
    return 0


def check(target: Target, files: list[Path]) -> int:
    """Run the target on each file, and raise whatever it raises."""
    for path in files:
        target.check(path.read_bytes())
        say(f"{path}: the promise holds")
    return 0


def main() -> int:
    """Parse the arguments and run the command."""
    parser = argparse.ArgumentParser(prog="python -m tests.fuzz", description=__doc__)
    parts = parser.add_subparsers(dest="part", required=True)
    one = parts.add_parser("run")
    one.add_argument("--seconds", type=int, default=30)
    one.add_argument("targets", nargs="*", help=f"of {', '.join(TARGETS)}")
    two = parts.add_parser("keep")
    two.add_argument("targets", nargs="*")
    for part in (parts.add_parser("check"), parts.add_parser("add")):
        part.add_argument("targets", nargs=1, metavar="target")
        part.add_argument("files", nargs="+", type=Path)
    given = parser.parse_args()
    names = given.targets or list(TARGETS)
    if unknown := [name for name in names if name not in TARGETS]:
        parser.error(f"no such target: {', '.join(unknown)}; there are {', '.join(TARGETS)}")
    chosen = [TARGETS[name] for name in names]
    match given.part:
        case "run":
            return run(chosen, given.seconds)
        case "keep":
            for target in chosen:
                keep(target)
            return 0
        case "add":
            return add(chosen[0], given.files)
        case _:
            return check(chosen[0], given.files)


if __name__ == "__main__":
    sys.exit(main())
