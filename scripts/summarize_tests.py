"""Prints which tests ran, from the JUnit XML in DIRECTORY/JOB. Needs only the standard library.

python3 scripts/summarize_tests.py DIRECTORY JOB...
"""

from __future__ import annotations

import sys
from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path
from xml.etree import ElementTree

SLOWEST_MODULES = 40
OUTCOMES = ("passed", "failed", "skipped")
OUTCOME_BY_TAG = {"failure": "failed", "error": "failed", "skipped": "skipped"}


@dataclass(frozen=True)
class Result:
    """The result of one test, or of a module that could not be collected."""

    job: str
    module: str
    name: str
    seconds: float
    outcome: str
    message: str

    @property
    def folder(self) -> str:
        return "/".join(self.module.split(".")[:2])


def read_results(job: str, report: Path) -> Iterator[Result]:
    for case in ElementTree.parse(report).iter("testcase"):  # noqa: S314 (pytest wrote the file)
        outcome = "passed"
        message = ""
        for child in case:
            if child.tag in OUTCOME_BY_TAG:
                outcome = OUTCOME_BY_TAG[child.tag]
                message = child.get("message", "").partition("\n")[0]
        if name := case.get("name"):  # an interrupted test has none
            yield Result(
                job, case.get("classname") or name, name, float(case.get("time", 0)), outcome, message
            )


def print_slowest_modules(results: Sequence[Result]) -> None:
    seconds: defaultdict[str, float] = defaultdict(float)
    for result in results:
        seconds[result.module] += result.seconds
    print("\n wall, s  slowest test modules, with the fixtures that they started")
    for module in sorted(seconds, key=lambda name: -seconds[name])[:SLOWEST_MODULES]:
        print(f"{seconds[module]:8.0f}  {module}")


def print_skips_and_failures(results: Sequence[Result]) -> None:
    print()
    skips = Counter((result.module, result.message) for result in results if result.outcome == "skipped")
    for (module, reason), count in sorted(skips.items()):
        print(f"skipped {count} in {module}: {reason}")
    for result in results:
        if result.outcome == "failed":
            print(f"FAILED {result.module}::{result.name}: {result.message:.200}")


def print_counts(results: Sequence[Result]) -> None:
    counts: defaultdict[tuple[str, str], Counter[str]] = defaultdict(Counter)
    for result in results:
        counts[result.job, result.folder][result.outcome] += 1
    row = "{:24} {:18} {:>7} {:>7} {:>7}"
    print("\n" + row.format("job", "folder", *OUTCOMES))
    for (job, folder), count in sorted(counts.items()):
        print(row.format(job, folder, *(count[outcome] for outcome in OUTCOMES)))
    total = Counter(result.outcome for result in results)
    print("total: " + ", ".join(f"{total[outcome]} {outcome}" for outcome in OUTCOMES))


def main(directory: str, *jobs: str) -> None:
    results: list[Result] = []
    for job in jobs:
        for report in sorted(Path(directory, job).glob("*.xml")):
            results += read_results(job, report)
    if results:
        print_slowest_modules(results)
        print_skips_and_failures(results)
        print_counts(results)


if __name__ == "__main__":
    main(*sys.argv[1:])
