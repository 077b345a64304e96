"""Grades the reference solutions of exercism's Java track, each with the track's own unit tests.

`python -m tests.manual.exercism TRACK --gateway URL` needs a checkout of https://github.com/exercism/java.
The exercises are no part of this project.
"""

from __future__ import annotations

import argparse
import json
import re
import urllib.request
from collections import Counter
from collections.abc import Iterator
from pathlib import Path
from typing import Any

DISABLED = re.compile(r"@(?:Disabled|Ignore)(?:\([^)]*\))?")
"""All tests but the first of each exercise have this mark, which its readers remove one after the other."""

LIMITS = {"cpu_s": 60, "wall_s": 60}
"""Some solutions try millions of numbers, and plain JUnit sets no limit."""

REFERENCE, SHOWN, TESTS = ".meta/src/reference/java", "src/main/java", "src/test/java"


def sources(folder: Path) -> dict[str, str]:
    return {
        str(path.relative_to(folder)): path.read_text(encoding="utf-8") for path in folder.rglob("*.java")
    }


def program(exercise: Path) -> dict[str, Any]:
    """The request for an exercise: the reference solution, and files that are given to all who solve it."""
    told = json.loads((exercise / ".meta/config.json").read_text(encoding="utf-8"))["files"]
    given = {Path(name).name for name in told.get("editor", ())}
    solution = sources(exercise / REFERENCE)
    shown = {name: text for name, text in sources(exercise / SHOWN).items() if Path(name).name in given}
    tests = {name: DISABLED.sub("", text) for name, text in sources(exercise / TESTS).items()}
    return {
        "files": {**shown, **solution},
        "unit_tests": {"files": tests, "protected": False},
        "limits": LIMITS,
    }


def graded(gateway: str, asked: dict[str, Any]) -> dict[str, Any]:
    request = urllib.request.Request(
        f"{gateway}/v1/run", json.dumps(asked).encode(), {"Content-Type": "application/json"}
    )
    try:
        with urllib.request.urlopen(request, timeout=120) as answer:
            told: dict[str, Any] = json.load(answer)
    except urllib.error.HTTPError as error:
        told = json.load(error)
    return told


def failures(told: dict[str, Any]) -> Iterator[str]:
    if "unit_tests" not in told:
        yield told.get("detail") or told.get("message") or "no tests were run"
    for test in told.get("unit_tests", ()):
        if test["verdict"] != "passed":
            yield f"{test['class']}.{test['name']}: {test['verdict']}: {test.get('message', '')}"


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m tests.manual.exercism", description=__doc__)
    parser.add_argument("track", type=Path)
    parser.add_argument("exercise", nargs="*")
    parser.add_argument("--gateway", required=True, metavar="URL", help="of a cluster that you started")
    asked = parser.parse_args()
    verdicts: Counter[str] = Counter()
    tests = 0
    for exercise in sorted((asked.track / "exercises/practice").iterdir()):
        if asked.exercise and exercise.name not in asked.exercise:
            continue
        told = graded(asked.gateway, program(exercise))
        wrong = list(failures(told))
        verdicts["wrong" if wrong else "right"] += 1
        tests += len(told.get("unit_tests", ()))
        if wrong:
            print(f"{exercise.name}: {len(wrong)} of {len(told.get('unit_tests', ()))}: {wrong[0]}")
    print(f"{verdicts['right']} exercises pass, {verdicts['wrong']} do not; {tests} tests")
    return 1 if verdicts["wrong"] else 0


if __name__ == "__main__":
    raise SystemExit(main())
