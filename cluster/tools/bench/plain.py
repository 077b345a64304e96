"""The commands that people would type without a cluster."""

from __future__ import annotations

import contextlib
import signal
import subprocess
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path

import attrs

from cluster.errors import Unavailable
from cluster.java.jdk.find import Jdk
from cluster.tools.bench.submissions import Submission
from cluster.tools.bench.temporary import temporary_directory
from cluster.tools.http_client import TIMEOUT_S
from cluster.wire.jobs import Verdict

CPU_LIMIT_S = 5
EXIT_COMPILE_ERROR = 1
JARS = Path("/usr/share/java")


@attrs.frozen
class Tool:
    """A program of a Debian package, with the names of its jars, and its command before the operands."""

    package: str
    jars: tuple[str, ...]
    command: tuple[str, ...]

    @property
    def class_path(self) -> str:
        """The jars, and the working directory."""
        return ":".join([*(f"{JARS / name}.jar" for name in self.jars), "."])

    def describe_missing(self) -> str:
        """Return the first missing jar with the remedy; empty if the tool is installed."""
        missing = (path for name in self.jars if not (path := JARS / f"{name}.jar").exists())
        return next((f"{path} is missing: install the package {self.package}" for path in missing), "")


JUNIT_4 = Tool("junit4", ("junit4", "hamcrest"), ("org.junit.runner.JUnitCore",))
JUNIT_5 = Tool(
    "junit5",
    (
        *(f"junit-jupiter-{name}" for name in ("api", "engine")),
        *(f"junit-platform-{name}" for name in ("commons", "console", "engine", "launcher", "reporting")),
        "opentest4j",
        "apiguardian-api",
        "picocli",
    ),
    ("org.junit.platform.console.ConsoleLauncher", "--fail-if-no-tests", "-c"),
)
"""The separate jars start faster than the standalone one, which has further engines."""


@attrs.frozen
class Launcher:
    """`javac`, and then `java` with these flags for each test. Without `flags`, it is `java Main.java`."""

    flags: tuple[str, ...] | None

    def run(self, jdk: Jdk, submission: Submission) -> None:
        """Run all tests. Raises `Unavailable` if one fails."""
        with create_directory(submission.files) as directory:
            if self.flags is not None:
                run_command(directory, jdk.javac, *submission.files)
            check_outputs(directory, submission, jdk.java, *self._arguments)

    def judge(self, jdk: Jdk, submission: Submission) -> Verdict:
        """Return the verdict on a submission with one test, which prints at its start."""
        [(stdin, expected)] = submission.tests
        with create_directory(submission.files) as directory:
            done = None if self.flags is None else execute(directory, (jdk.javac, *submission.files))
            if done is None or not done.returncode:
                limit = ("prlimit", f"--cpu={CPU_LIMIT_S}", "--")
                done = execute(directory, (*limit, jdk.java, *self._arguments), stdin)
        if done.returncode == EXIT_COMPILE_ERROR and not done.stdout:  # an exception has the same status
            return Verdict.COMPILE_ERROR
        if done.returncode == -signal.SIGKILL:  # the kernel's signal at the hard limit
            return Verdict.TIME_LIMIT
        if done.returncode or done.stdout != expected:
            raise Unavailable(f"a submission failed with plain java: {(done.stderr or done.stdout)[:200]}")
        return Verdict.OK

    @property
    def _arguments(self) -> tuple[str, ...]:
        return ("Main.java",) if self.flags is None else (*self.flags, "-cp", ".", "Main")


def run_junit(jdk: Jdk, junit: Tool, submission: Submission) -> None:
    """Run `javac`, and then JUnit's launcher."""
    with compile_files(jdk, submission.files, "-cp", junit.class_path) as directory:
        run_tool(directory, jdk, junit, "MainTest")


@contextlib.contextmanager
def compile_files(jdk: Jdk, files: Mapping[str, str], *options: str) -> Iterator[Path]:
    """Yield a temporary directory with these sources and their classes."""
    with create_directory(files) as directory:
        run_command(directory, jdk.javac, *options, *files)
        yield directory


def run_command(directory: Path, *argv: str | Path, stdin: str = "") -> str:
    """Return the output of a command.

    Raises:
        Unavailable: it fails.
    """
    done = execute(directory, argv, stdin)
    if done.returncode:
        raise Unavailable(f"{argv[0]} failed: {(done.stderr or done.stdout)[:200]}")
    return done.stdout


def write_files(directory: Path, files: Mapping[str, str]) -> None:
    for name, text in files.items():
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        (directory / name).write_text(text, encoding="utf-8")


@contextlib.contextmanager
def create_directory(files: Mapping[str, str]) -> Iterator[Path]:
    """Yield a temporary directory with these files."""
    with temporary_directory() as directory:
        write_files(directory, files)
        yield directory


def execute(directory: Path, argv: Sequence[str | Path], stdin: str = "") -> subprocess.CompletedProcess[str]:
    """Run a command, whatever its exit status."""
    return subprocess.run(
        argv, cwd=directory, input=stdin, capture_output=True, text=True, timeout=TIMEOUT_S, check=False
    )


def run_tool(directory: Path, jdk: Jdk, tool: Tool, *operands: str) -> None:
    """Run a tool in a directory. Raises `Unavailable` if it fails."""
    run_command(directory, jdk.java, "-cp", tool.class_path, *tool.command, *operands)


def check_outputs(directory: Path, submission: Submission, *argv: str | Path) -> None:
    """Run a command for each test of a submission. Raises `Unavailable` if an output is wrong."""
    for stdin, expected in submission.tests:
        if run_command(directory, *argv, stdin=stdin) != expected:
            raise Unavailable(f"a submission failed with {argv[0]}: its output is wrong")
