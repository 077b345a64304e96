"""Prints the slow checks that a range of commits needs, by the table in .github/CONTRIBUTING.md.

python3 scripts/list_slow_checks.py FIRST..LAST    the changes of these commits
python3 scripts/list_slow_checks.py COMMIT         all changes since this commit, also uncommitted ones
"""

from __future__ import annotations

import re
import subprocess
import sys
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from fnmatch import fnmatchcase
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
TABLE_HEAD = "| a change of | needs the checks |\n| --- | --- |\n"
FIRST_MODULE = 6
"""The column of tests/hosts/scenarios.txt in which the modules begin."""
CI_SCENARIO = "install"
USAGE = 64


@dataclass(frozen=True)
class Rule:
    """A row of the table: a change of a file that matches one of the patterns needs all the checks."""

    patterns: tuple[str, ...]
    checks: tuple[str, ...]


def parse_rules(guide: str) -> list[Rule]:
    """Return the table's rows.

    Raises:
        ValueError: the guide has no such table.
    """
    _, head, rest = guide.partition(TABLE_HEAD)
    if not head:
        raise ValueError(f".github/CONTRIBUTING.md has no table that begins with\n{TABLE_HEAD}")
    table = rest.partition("\n\n")[0]
    rows = [line.strip("|").split("|") for line in table.splitlines()]
    return [Rule(_find_code(patterns), _find_code(checks)) for patterns, checks in rows]


def parse_scenarios(table: str) -> list[Rule]:
    """Return a rule for each slow host scenario: a change of one of its test modules needs the scenario."""
    rows = [line.split() for line in table.splitlines() if line[:1].isalpha()]
    return [
        Rule(tuple(f"tests/hosts/test_{module}.py" for module in row[FIRST_MODULE:]), (f"hosts-{row[0]}",))
        for row in rows
        if row[0] != CI_SCENARIO
    ]


def _find_code(cell: str) -> tuple[str, ...]:
    return tuple(re.findall(r"`([^`]+)`", cell))


def matches(path: str, pattern: str) -> bool:
    """Return whether a pattern names a file or one of its folders. `*` stands for any text."""
    return fnmatchcase(path, f"{pattern}*" if pattern.endswith("/") else pattern)


def select_checks(rules: Iterable[Rule], paths: Sequence[str]) -> dict[str, str]:
    """Return each needed check with the first path that needs it."""
    causes: dict[str, str] = {}
    for rule in rules:
        changed = [path for path in paths if any(matches(path, pattern) for pattern in rule.patterns)]
        for check in rule.checks if changed else ():
            causes.setdefault(check, changed[0])
    return causes


def list_changed_paths(commits: str) -> list[str]:
    """Return the changed files. A moved file counts with both its paths."""
    # With two dots, git would also count what the first commit has gained since the branches parted.
    since_fork = re.sub(r"\.{2,3}", "...", commits)
    paths = _list_paths("diff", "--name-only", "--no-renames", "-z", "--end-of-options", since_fork, "--")
    if ".." not in commits:
        paths += _list_paths("ls-files", "--others", "--exclude-standard", "-z")
    return paths


def _list_paths(*arguments: str) -> list[str]:
    output = subprocess.check_output(["git", *arguments], cwd=ROOT, text=True)
    return output.split("\0")[:-1]


def main(arguments: Sequence[str]) -> int:
    if len(arguments) != 1 or not arguments[0]:
        sys.stderr.write("name the commits, such as: make list-slow COMMITS=origin/main..HEAD\n")
        return USAGE
    try:
        paths = list_changed_paths(arguments[0])
    except subprocess.CalledProcessError:  # git has printed the cause
        return USAGE
    rules = parse_rules((ROOT / ".github/CONTRIBUTING.md").read_text(encoding="utf-8"))
    rules += parse_scenarios((ROOT / "tests/hosts/scenarios.txt").read_text(encoding="utf-8"))
    causes = select_checks(rules, paths)
    if not causes:
        print(f"changed files: {len(paths)}; none needs a slow check")
        return 0
    for check, path in causes.items():
        print(f"{check:24} {path}")
    print("\nTo run them: .ci/slow", *causes)
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
