"""Run each Java program of a folder on a cluster and with plain `java`, and list the differences by kind.

Usage: python -m tests.manual.compare FOLDER --gateway URL [--most N] [--seed N]

A program is a file that has a `main` and compiles alone; other files are skipped. Exit status 1 if there are
differences other than those of chance, network and display.
"""

from __future__ import annotations

import argparse
import base64
import collections
import random
import re
import sys
from pathlib import Path

from cluster import client
from cluster.wire.jobs import Verdict
from tests.manual.compare import plain
from tests.manual.compare.kinds import EXPECTED, SAME, first_difference, kind_of

WALL_S = 10.0
_NO_PROGRAM = (b"Main method not found", b"Could not find or load main class")
_MAIN = re.compile(r"static\s+(final\s+)?void\s+main\s*\(")
_PACKAGE = re.compile(r"^\s*package\s+([\w.]+)\s*;", re.MULTILINE)


def main() -> int:
    """Compare, print, and return the exit status."""
    parser = argparse.ArgumentParser(prog="python -m tests.manual.compare")
    parser.add_argument("folder", type=Path)
    parser.add_argument("--gateway", required=True, metavar="URL", help="of a cluster that you started")
    parser.add_argument("--most", type=int, default=1_000_000, help="how many programs, drawn by chance")
    parser.add_argument("--seed", type=int, default=1)
    given = parser.parse_args()
    files = sorted(path for path in given.folder.rglob("*.java") if _MAIN.search(_read(path)))
    random.Random(given.seed).shuffle(files)
    kinds: collections.Counter[str] = collections.Counter()
    for path in files:
        if sum(kinds.values()) == given.most:
            break
        kind = _compare(given.gateway, path, given.folder)
        kinds.update([kind] if kind else [])
    print(f"\n{sum(kinds.values())} programs")
    for kind, count in kinds.most_common():
        print(f"{count:6} {kind}")
    return int(any(kind not in {SAME, *EXPECTED} for kind in kinds))


def _compare(gateway: str, path: Path, folder: Path) -> str:
    """Return the kind of the difference; empty if the file is no program that compiles alone."""
    text = _read(path)
    package = _PACKAGE.search(text)
    name = f"{package[1]}.{path.stem}" if package else path.stem
    expected = plain.run(path, name, WALL_S)
    if expected[0].ending == "compile_error" or any(text in expected[0].stderr for text in _NO_PROGRAM):
        return ""
    ours = _on_the_cluster(gateway, text)
    kind = kind_of(expected, ours)
    if kind not in {SAME, *EXPECTED}:  # a coin may fall the same way twice
        expected = plain.run(path, name, WALL_S, times=6)
        kind = kind_of(expected, ours)
    if kind != SAME:
        java, here = first_difference(expected[0], ours)
        print(f"{path.relative_to(folder)}: {kind}\n    java: {java}\n    here: {here}", flush=True)
    return kind


def _on_the_cluster(gateway: str, text: str) -> plain.Result:
    """Send the text alone, as most interfaces do: the cluster has to find out the file's name."""
    request = {"source": text, "limits": {"wall_s": WALL_S, "cpu_s": WALL_S}}
    result = client.run_program(gateway, request, fresh=True)
    run = result.runs[0] if result.runs else None
    ending = {Verdict.OK: "ok", Verdict.RUNTIME_ERROR: "failed"}.get(result.verdict, result.verdict.value)
    if run is None:
        said = result.compilation.text if result.compilation else result.message
        return plain.Result(ending, said=said)
    stdout, stderr = _bytes(run.stdout, run.stdout_base64), _bytes(run.stderr, run.stderr_base64)
    return plain.Result(ending, run.exit_code, stdout, stderr)


def _bytes(text: str, encoded: object) -> bytes:
    return base64.b64decode(encoded) if isinstance(encoded, str) else text.encode()


def _read(path: Path) -> str:
    return path.read_text(encoding="utf-8", errors="replace")


if __name__ == "__main__":
    sys.exit(main())
