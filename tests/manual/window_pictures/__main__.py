"""Compare the first pictures of Swing programs on a cluster with those of plain `java` under Xvfb.

Usage: python -m tests.manual.window_pictures FOLDER --gateway URL [--save DIRECTORY]

Each subfolder is one program with one `main`, and its data files. The programs also run here, OUTSIDE ANY
SANDBOX, so read them first. `JAVA_HOME` and the fonts should be those of the workers. On both sides, windows
have no insets. Exit status 1 if a program differs although two runs under Xvfb agree. Text in a named font
differs unless plain `java` has that font, or the toolkit replaces it with Liberation Sans.
"""

from __future__ import annotations

import argparse
import base64
import collections
import enum
import re
import sys
import tempfile
from functools import partial
from pathlib import Path

from cluster import client
from cluster.java.jdk.find import find
from cluster.java.windows.png import PIXEL_BYTES
from tests.manual.window_pictures import xvfb
from tests.support.windows.bitmaps import Bitmap, decode_png, encode_png

LEVELS_MAX = 16
"""Difference in a colour channel up to which two pixels count as equal."""
SHARE_MAX = 0.01
"""Share of a window's pixels that may differ."""
WALL_S = 10.0
_MAIN = re.compile(rb"static\s+(final\s+)?void\s+main\s*\(")
_PACKAGE = re.compile(rb"^\s*package\s+([\w.]+)\s*;", re.MULTILINE)


class Outcome(enum.StrEnum):
    """The result for one program."""

    SAME = "same"
    DIFFERENT = "different"
    VARYING = "varies under Xvfb"
    NO_WINDOW = "no window under Xvfb"
    NO_PROGRAM = "does not compile, or has no unique main class"


def main() -> int:
    """Compare, print, and return the exit status."""
    parser = argparse.ArgumentParser(prog="python -m tests.manual.window_pictures")
    parser.add_argument("folder", type=Path)
    parser.add_argument("--gateway", required=True, metavar="URL", help="of a cluster that you started")
    parser.add_argument("--save", type=Path, metavar="DIRECTORY", help="for the pictures of both sides")
    given = parser.parse_args()
    outcomes: collections.Counter[Outcome] = collections.Counter()
    with xvfb.start_server() as display:
        for folder in sorted(path for path in given.folder.iterdir() if path.is_dir()):
            with tempfile.TemporaryDirectory(prefix="classes-") as classes:
                outcome, detail = _compare(given, display, folder, Path(classes))
            print(f"{folder.name}: {outcome} {detail}", flush=True)
            outcomes[outcome] += 1
    for outcome, count in outcomes.most_common():
        print(f"{count:6} {outcome}")
    return int(Outcome.DIFFERENT in outcomes)


def _compare(given: argparse.Namespace, display: str, folder: Path, classes: Path) -> tuple[Outcome, str]:
    jdk = find("")
    main_class = _find_main_class(folder)
    if not main_class or not xvfb.compile_program(jdk, folder, classes):
        return Outcome.NO_PROGRAM, ""
    take_pictures = partial(xvfb.take_pictures, jdk, display, folder, classes, main_class)
    expected = take_pictures()
    if not expected:
        return Outcome.NO_WINDOW, ""
    actual, ending = _run_on_cluster(given.gateway, folder, main_class)
    if given.save:
        _save(given.save, f"{folder.name}-xvfb", expected)
        _save(given.save, f"{folder.name}-cluster", actual)
    share = _measure_windows(expected, actual)
    detail = f"({share:.2%} of the pixels differ; {ending})"
    if share <= SHARE_MAX:
        return Outcome.SAME, detail
    varies = len(actual) == len(expected) and _measure_windows(expected, take_pictures()) > SHARE_MAX
    return Outcome.VARYING if varies else Outcome.DIFFERENT, detail


def _find_main_class(folder: Path) -> str:
    """Return the only class with a `main`; among several, the one that the folder's name ends with."""
    paths = [path for path in folder.rglob("*.java") if _MAIN.search(path.read_bytes())]
    if len(paths) > 1:
        paths = [path for path in paths if folder.name.endswith(path.stem)]
    if len(paths) != 1:
        return ""
    package = _PACKAGE.search(paths[0].read_bytes())
    return f"{package[1].decode()}.{paths[0].stem}" if package else paths[0].stem


def _run_on_cluster(gateway: str, folder: Path, main_class: str) -> tuple[list[Bitmap], str]:
    """Return the pictures, and the verdict with the first line of any error."""
    request = {
        "files": {
            str(path.relative_to(folder)): _encode_file(path) for path in folder.rglob("*") if path.is_file()
        },
        "main_class": main_class,
        "display": "windows",
        "limits": {"wall_s": WALL_S, "cpu_s": WALL_S},
    }
    result = client.run_program(gateway, request, fresh=True)
    pictures = [decode_png(window.png) for run in result.runs for window in run.windows or ()]
    errors = [line for run in result.runs for line in run.stderr.splitlines()[:1]]
    return pictures, "; ".join([result.verdict.value, *map(repr, errors)])


def _encode_file(path: Path) -> str | dict[str, str]:
    if path.suffix == ".java":
        return path.read_text(encoding="utf-8", errors="replace")
    return {"base64": base64.b64encode(path.read_bytes()).decode()}


def _save(directory: Path, name: str, pictures: list[Bitmap]) -> None:
    directory.mkdir(parents=True, exist_ok=True)
    for number, picture in enumerate(pictures, 1):
        (directory / f"{name}-{number}.png").write_bytes(encode_png(picture))


def _measure_windows(expected: list[Bitmap], actual: list[Bitmap]) -> float:
    """Return the largest share of different pixels. Each window takes its best match."""
    if len(expected) != len(actual):
        return 1.0
    return max(min(_measure_window(one, other) for other in actual) for one in expected)


def _measure_window(expected: Bitmap, actual: Bitmap) -> float:
    if expected.size != actual.size:
        return 1.0
    different = 0
    for first, second in zip(expected.rows, actual.rows, strict=True):
        if first != second:
            channels = (at for at, level in enumerate(first) if abs(level - second[at]) > LEVELS_MAX)
            different += len({at // PIXEL_BYTES for at in channels})
    width, height = expected.size
    return different / (width * height)


if __name__ == "__main__":
    sys.exit(main())
