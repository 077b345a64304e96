"""Compiles and runs a program with the JDK's own commands, in an empty directory and an empty environment."""

from __future__ import annotations

import shutil
import signal
import subprocess
import tempfile
from pathlib import Path

import attrs

OUTPUT_MAX = 2 * 1024 * 1024
"""Bytes that are compared of each stream: the cluster's limit."""
HEAP = "-Xmx256m"


@attrs.frozen
class Result:
    """The end of one run, and its output.

    Attributes:
        ending: `ok`, `failed` (an exit status or an exception), `compile_error`, `time_limit`, or another
            verdict of the cluster's.
        said: the compiler's messages, or empty.
    """

    ending: str
    exit_code: int | None = None
    stdout: bytes = b""
    stderr: bytes = b""
    said: str = ""


def run(source: Path, main_class: str, wall_s: float, times: int = 2) -> list[Result]:
    """Compile a file once and run it several times; one result if it does not compile."""
    with tempfile.TemporaryDirectory(prefix="compare-") as work:
        base = Path(work)
        shutil.copy(source, base / source.name)
        (base / "classes").mkdir()
        javac = ["javac", "-J-XX:TieredStopAtLevel=1", "-encoding", "UTF-8", "-proc:none", "-d", "classes"]
        done = subprocess.run([*javac, source.name], cwd=base, capture_output=True, check=False)
        said = done.stderr.decode("utf-8", "replace")
        if done.returncode:
            return [Result("compile_error", said=said)]
        return [_run(base, main_class, wall_s, number) for number in range(times)]


def _run(base: Path, main_class: str, wall_s: float, number: int) -> Result:
    place = base / f"run{number}"
    place.mkdir()
    # Everything goes to files: a program may write more than a pipe takes, and for ever.
    out, err = base / f"out{number}", base / f"err{number}"
    java = ["java", HEAP, "-XX:TieredStopAtLevel=1", "-Dfile.encoding=UTF-8", "-Dstdout.encoding=UTF-8"]
    java += ["-Dstderr.encoding=UTF-8", "-Dsun.stdout.encoding=UTF-8", "-Dsun.stderr.encoding=UTF-8"]
    limit = ["prlimit", f"--fsize={4 * OUTPUT_MAX}", "--core=0"]
    with out.open("wb") as stdout, err.open("wb") as stderr:
        process = subprocess.Popen(
            [*limit, *java, "-Djava.awt.headless=true", "-cp", str(base / "classes"), main_class],
            cwd=place,
            env={"PATH": "/usr/bin:/bin"},
            stdin=subprocess.DEVNULL,
            stdout=stdout,
            stderr=stderr,
        )
        try:
            code = process.wait(wall_s)
            ending = "failed" if code else "ok"
        except subprocess.TimeoutExpired:
            process.send_signal(signal.SIGKILL)
            code, ending = process.wait(), "time_limit"
    texts = [path.read_bytes()[:OUTPUT_MAX] for path in (out, err)]
    return Result(ending, code, *texts)
