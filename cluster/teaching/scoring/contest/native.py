"""Builds and runs validators and interactors that are not in Java: on the client, under bubblewrap.

A validator sees the system's programs and libraries, its own folder and the files of one test. It has no
network, no home folder and no environment variables of the user.
"""

from __future__ import annotations

import math
import os
import shutil
import stat
import subprocess
import tempfile
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import IO

import attrs
from msgspec.structs import replace

from cluster.errors import ConfigError, EnvironmentFault
from cluster.limits import MIB
from cluster.teaching.scoring.contest.programs import language_of
from cluster.teaching.scoring.model.problem import Limits, ProblemTest, Validator
from cluster.teaching.scoring.model.verdict import Verdict
from cluster.teaching.scoring.points.responses import CaseResult

BUILD_LIMITS = Limits(validation_s=120, validation_memory_bytes=4096 * MIB, validation_output_bytes=256 * MIB)

PROCESSES_MAX = 128
WALL_FACTOR = 2
"""The wall-clock limit, as a multiple of the limit of CPU time."""

MESSAGE_MAX = 500
"""Characters of a validator's message."""

_PATH = "/usr/local/bin:/usr/bin:/bin"
_ENVIRONMENT = {"PATH": _PATH, "LANG": "C.UTF-8"}
_WORK = "/tmp"  # noqa: S108 - in the sandbox
_SYSTEM = ("/usr", "/bin", "/lib", "/lib32", "/lib64", "/etc/alternatives", "/etc/ld.so.cache")
_TOOLS = {"C": "cc", "C++": "c++", "Python 2": "python2", "Python 3": "python3"}
_READ_MAX = 64 * 1024
_LOG_LINES = 12
_TESTLIB_REJECTED = frozenset({1, 2, 4, 8})
"""testlib's exit codes for a wrong answer, a presentation error, extra output and an early end."""

_TESTLIB_POINTS = 7


@attrs.frozen
class Validation:
    """A validator's decision.

    Attributes:
        verdict: `ok`, `wrong_answer` or `checker_error`.
        share: the fraction of the test's points.
        score: the number in score.txt.
    """

    verdict: Verdict
    message: str = ""
    share: float = 1.0
    score: float | None = None

    def apply(self, run: CaseResult) -> CaseResult:
        points = {"points": self.share, "points_max": 1.0, "score": self.score}
        return replace(run, verdict=self.verdict, message=self.message, **points)


@attrs.frozen
class _Exit:
    """The end of a sandboxed process; `status` is None after a timeout."""

    status: int | None
    stdout: str
    stderr: str


class NativeValidator:
    """A validator that is built in `folder`.

    Raises:
        EnvironmentFault: bubblewrap, the compiler or the interpreter is missing.
        ConfigError: the build fails.
    """

    ACCEPTED = 42
    """The exit code with which a validator of the ICPC format accepts."""

    def __init__(self, validator: Validator, limits: Limits, folder: Path) -> None:
        self._validator = validator
        self._limits = limits
        self._folder = Path(tempfile.mkdtemp(dir=folder))
        self._program = self._folder / "program"
        self._bwrap = shutil.which("bwrap") or ""
        tools = filter(None, ("prlimit", _TOOLS.get(validator.language)))
        missing = [] if self._bwrap else ["bubblewrap"]
        missing += [tool for tool in tools if not shutil.which(tool, path=_PATH)]
        if missing:
            raise EnvironmentFault(
                f"{validator.path}: this validator needs Linux with {' and '.join(missing)}: install it"
            )
        for name, file in validator.files.items():
            _write(self._program / name, file.stream())
            (self._program / name).chmod(0o755)
        probe = self._run(["true"], ["--ro-bind", str(self._program), "/program"], "/program", limits)
        if probe.status != 0:
            raise EnvironmentFault(f"bubblewrap cannot start a sandbox here: {_first_line(probe.stderr)}")
        self._command = self._build()

    def _build(self) -> list[str]:
        """Build the program, and return the command that starts it."""
        validator = self._validator
        sources = [f"./{name}" for name in validator.files if language_of(name) in {"C", "C++"}]
        if validator.language in {"C", "C++"}:
            build = [_TOOLS[validator.language], "-O2", "-I.", "-o", "run", *sources, "-lm"]
        elif validator.language == "script":
            build = ["./build"] if "build" in validator.files else ["true"]
        else:
            return [*filter(None, [_TOOLS.get(validator.language)]), f"/program/{validator.entry}"]
        done = self._run(build, ["--bind", str(self._program), "/program"], "/program", BUILD_LIMITS)
        if done.status != 0 or not os.path.lexists(self._program / "run"):
            lines = (done.stderr or done.stdout).splitlines()[:_LOG_LINES]
            raise ConfigError(f"{validator.path}: the output validator cannot be built", *filter(None, lines))
        return ["/program/run"]

    def validate(self, test: ProblemTest, output: bytes) -> Validation:
        """Judge the output of a submission."""
        with self._prepare(test, output) as (command, mounts, folder):
            done = self._run(command, mounts, _WORK, self._limits, folder / "data/output")
            return self._interpret(done, folder / "feedback")

    @contextmanager
    def start(self, test: ProblemTest) -> Iterator[tuple[subprocess.Popen[bytes], Callable[[], Validation]]]:
        """Start it as an interactor. Yield it and a function that ends its input and returns its decision."""
        with (
            self._prepare(test, b"") as (command, mounts, folder),
            tempfile.TemporaryFile(dir=self._folder) as stderr,
        ):
            process = subprocess.Popen(
                self._confine(command, mounts, _WORK, self._limits),
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=stderr,
                env=_ENVIRONMENT,
            )

            def decide() -> Validation:
                with suppress(subprocess.TimeoutExpired):
                    process.communicate(timeout=self._limits.validation_s * WALL_FACTOR)
                done = _Exit(process.returncode, "", _read_start(stderr))
                return self._interpret(done, folder / "feedback")

            with suppress(BrokenPipeError), process:
                try:
                    yield process, decide
                finally:
                    process.kill()

    @contextmanager
    def _prepare(self, test: ProblemTest, output: bytes) -> Iterator[tuple[list[str], list[str], Path]]:
        """Yield the command for a test, its mounts, and the folder with `data` and `feedback`."""
        with tempfile.TemporaryDirectory(dir=self._folder, ignore_cleanup_errors=True) as name:
            data = Path(name, "data")
            feedback = Path(name, "feedback")
            feedback.mkdir()
            _write(data / "input", test.input.stream())
            _write(data / "answer", test.answer.stream())
            _write(data / "output", [output])
            arguments = {
                "icpc": ["/data/input", "/data/answer", "/feedback/", *test.flags],
                "testlib": ["/data/input", "/data/output", "/data/answer"],
                "cms": ["/data/input", "/data/answer", "/data/output"],
            }[self._validator.convention]
            mounts = ["--ro-bind", str(self._program), "/program"]
            mounts += ["--ro-bind", str(data), "/data"]
            mounts += ["--bind", str(feedback), "/feedback"]
            yield [*self._command, *arguments], mounts, Path(name)

    def _interpret(self, done: _Exit, feedback: Path) -> Validation:
        convention = self._validator.convention
        try:
            if done.status is None:
                raise ValueError("it exceeded its time limit")
            if convention == "icpc":
                return _interpret_icpc(done, feedback)
            return _interpret_testlib(done) if convention == "testlib" else _interpret_cms(done)
        except ValueError as error:
            return Validation(Verdict.CHECKER_ERROR, f"{self._validator.path} failed: {error}"[:MESSAGE_MAX])

    def _confine(self, command: Sequence[str], mounts: Sequence[str], cwd: str, limits: Limits) -> list[str]:
        bwrap = [self._bwrap, "--unshare-all", "--die-with-parent", "--new-session", "--cap-drop", "ALL"]
        for path in _SYSTEM:
            bwrap += ["--ro-bind-try", path, path]
        bwrap += ["--proc", "/proc", "--dev", "/dev", "--remount-ro", "/dev"]
        bwrap += ["--size", str(limits.validation_output_bytes), "--tmpfs", _WORK]
        bwrap += mounts
        bwrap += ["--remount-ro", "/proc", "--remount-ro", "/", "--chdir", cwd]
        prlimit = [
            "prlimit",
            "--core=0",
            f"--cpu={math.ceil(limits.validation_s)}",
            f"--nproc={PROCESSES_MAX}",
            f"--as={limits.validation_memory_bytes}",
            f"--fsize={limits.validation_output_bytes}",
            f"--stack={min(limits.validation_memory_bytes // 8, 256 * MIB)}:",
        ]
        return [*bwrap, *prlimit, "--", *command]

    def _run(
        self,
        command: Sequence[str],
        mounts: Sequence[str],
        cwd: str,
        limits: Limits,
        stdin: Path = Path(os.devnull),
    ) -> _Exit:
        with (
            stdin.open("rb") as source,
            tempfile.TemporaryFile(dir=self._folder) as stdout,
            tempfile.TemporaryFile(dir=self._folder) as stderr,
        ):
            status = None
            with suppress(subprocess.TimeoutExpired):
                status = subprocess.run(
                    self._confine(command, mounts, cwd, limits),
                    stdin=source,
                    stdout=stdout,
                    stderr=stderr,
                    env=_ENVIRONMENT,
                    timeout=limits.validation_s * WALL_FACTOR,
                    check=False,
                ).returncode
            return _Exit(status, _read_start(stdout), _read_start(stderr))


def _read_start(file: IO[bytes]) -> str:
    return os.pread(file.fileno(), _READ_MAX, 0).decode(errors="replace")


def _write(path: Path, chunks: Iterable[bytes]) -> None:
    try:
        path.parent.mkdir(parents=True, exist_ok=True)
        with path.open("wb") as file:
            file.writelines(chunks)
    except OSError as error:
        raise EnvironmentFault(f"{path}: {error.strerror}") from error


def _read_feedback(path: Path) -> str | None:
    """Read a file that a validator wrote. A link would be resolved outside the sandbox, so it is not."""
    with suppress(OSError):
        if stat.S_ISREG(path.lstat().st_mode):
            with open(os.open(path, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK), "rb") as file:
                return file.read(_READ_MAX).decode(errors="replace")
    return None


def _first_line(*texts: str | None) -> str:
    return next((text.strip().splitlines()[0][:MESSAGE_MAX] for text in texts if text and text.strip()), "")


def _unexpected(done: _Exit) -> ValueError:
    return ValueError(": ".join([f"exit code {done.status}", *done.stderr.strip().splitlines()[-1:]]))


def _parse_number(name: str, text: str, lower: float = -math.inf, upper: float = math.inf) -> float:
    with suppress(ValueError):
        if math.isfinite(value := float(text)) and lower <= value <= upper:
            return value
    raise ValueError(f"{name} has no valid number: {_first_line(text)!r}")


def _interpret_icpc(done: _Exit, feedback: Path) -> Validation:
    judge, team, score, multiplier = (
        _read_feedback(feedback / f"{name}.txt")
        for name in ("judgemessage", "teammessage", "score", "score_multiplier")
    )
    message = " ".join((judge or team or done.stderr).split())[:MESSAGE_MAX]
    if done.status == 43:
        return Validation(Verdict.WRONG_ANSWER, message, 0.0)
    if done.status != NativeValidator.ACCEPTED:
        raise _unexpected(done)
    return Validation(
        Verdict.OK,
        message,
        1.0 if multiplier is None else _parse_number("score_multiplier.txt", multiplier, 0, 1),
        None if score is None else _parse_number("score.txt", score),
    )


def _interpret_testlib(done: _Exit) -> Validation:
    if done.status == _TESTLIB_POINTS:
        raise ValueError("testlib checkers that give points are not supported")
    if done.status in _TESTLIB_REJECTED and "Traceback (most recent call last)" not in done.stderr:
        return Validation(Verdict.WRONG_ANSWER, _first_line(done.stderr), 0.0)
    if done.status != 0:
        raise _unexpected(done)
    return Validation(Verdict.OK, _first_line(done.stderr))


def _interpret_cms(done: _Exit) -> Validation:
    if done.status != 0:
        raise _unexpected(done)
    share = _parse_number("its output", _first_line(done.stdout), 0, 1)
    return Validation(Verdict.OK if share else Verdict.WRONG_ANSWER, _first_line(done.stderr), share)
