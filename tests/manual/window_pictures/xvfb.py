"""Takes the pictures of a program that plain `java` runs on an X server of its own."""

from __future__ import annotations

import shutil
import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from cluster.java.jdk.compilation import QUICK
from cluster.java.jdk.find import Jdk
from cluster.wire.windows import SCREEN_HEIGHT, SCREEN_WIDTH
from tests.support.windows.bitmaps import Bitmap

_CAPTURE = Path(__file__).with_name("Capture.java")
_FONTS = Path(__file__).with_name("fonts.conf")
_RUN_S = 120


@contextmanager
def start_server() -> Iterator[str]:
    """Provide the name of a free display with the size of the cluster's screen."""
    screen = f"{SCREEN_WIDTH}x{SCREEN_HEIGHT}x24"
    command = [
        "Xvfb",
        "-displayfd",
        "1",
        "-nolisten",
        "tcp",
        "-noreset",
        "-dpi",
        "96",
        "-screen",
        "0",
        screen,
    ]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as server:
        try:
            assert server.stdout
            yield f":{int(server.stdout.readline())}"
        finally:
            server.terminate()


def compile_program(jdk: Jdk, folder: Path, classes: Path) -> bool:
    """Compile a program together with the class that takes its pictures, and return whether it worked."""
    javac = [str(jdk.javac), *(f"-J{flag}" for flag in QUICK), "-encoding", "UTF-8", "-proc:none"]
    sources = map(str, (_CAPTURE, *folder.rglob("*.java")))
    return (
        subprocess.run([*javac, "-d", str(classes), *sources], capture_output=True, check=False).returncode
        == 0
    )


def take_pictures(jdk: Jdk, display: str, folder: Path, classes: Path, main_class: str) -> list[Bitmap]:
    """Run a compiled program in a copy of its folder."""
    with tempfile.TemporaryDirectory(prefix="pictures-") as work:
        place = shutil.copytree(folder, Path(work, "program"))
        options = [
            "--add-opens=java.desktop/sun.awt.X11=ALL-UNNAMED",
            f"-Duser.home={work}",
            "-cp",
            f"{classes}:.",
        ]
        with suppress(subprocess.TimeoutExpired):
            subprocess.run(
                [str(jdk.java), *QUICK, *options, "Capture", main_class, work],
                cwd=place,
                env={"DISPLAY": display, "LC_ALL": "C.UTF-8", "TZ": "UTC", "FONTCONFIG_FILE": str(_FONTS)},
                stdin=subprocess.DEVNULL,
                stdout=subprocess.DEVNULL,
                timeout=_RUN_S,
                check=False,
            )
        return [_read_bitmap(path) for path in sorted(Path(work).glob("*.rgb"))]


def _read_bitmap(path: Path) -> Bitmap:
    head, _newline, pixels = path.read_bytes().partition(b"\n")
    length = len(pixels) // int(head.split()[1])
    return Bitmap([pixels[start : start + length] for start in range(0, len(pixels), length)])
