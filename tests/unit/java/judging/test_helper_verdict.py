"""The judgement of a checker or an interactor."""

from __future__ import annotations

from typing import Any

import pytest

from cluster.java.judging.helper_verdict import judgement_of
from cluster.java.vm.verdict import FailedExit
from cluster.wire.jobs import Run, Verdict


def _ran(code: int = 0, stdout: bytes = b"", stderr: bytes = b"", **run: Any) -> Run:
    verdict = Verdict.RUNTIME_ERROR if code else Verdict.OK
    message = f"exit code {code}" if code else ""
    kind = FailedExit if code and "message" not in run else Run
    return kind(
        **{"verdict": verdict, "message": message, "exit_code": code, **run}, stdout=stdout, stderr=stderr
    )


@pytest.mark.parametrize(
    ("run", "expected"),
    [
        (_ran(0), ("ok", "", 1.0)),
        (_ran(42, b"well done\nmore"), ("ok", "well done", 1.0)),
        (_ran(43, b"out", b"\nerr"), ("wrong_answer", "err", 0.0)),
        (_ran(2, b"Points: .25\nwhy"), ("wrong_answer", "why", 0.25)),
        (_ran(0, stderr=b"points 0.5\r\n"), ("ok", "", 0.5)),
        (_ran(0, b"points awarded: none"), ("ok", "points awarded: none", 1.0)),
        (_ran(0, b"points 2"), ("checker_error", "points 2", None)),
        (_ran(0, b"points nan"), ("checker_error", "points nan", None)),
        (_ran(3), ("checker_error", "exit code 3", None)),
        (_ran(1, message="java.lang.Error"), ("checker_error", "java.lang.Error", None)),
        (_ran(1, verdict=Verdict.TIME_LIMIT), ("checker_error", "failed", None)),
        (_ran(0, verdict=Verdict.EXPIRED), ("expired", "", None)),
    ],
)
def test_a_checker_says_right_or_wrong_or_has_failed(
    run: Run, expected: tuple[str, str, float | None]
) -> None:
    """An exception ends a JVM with exit code 1, as `System.exit(1)` does; only the latter means wrong."""
    found = judgement_of(run, "checker")
    verdict, message, part = expected
    assert (found.verdict.value, found.part) == (verdict, part)
    assert message in found.message


@pytest.mark.parametrize("before", [64 * 1024 - 10, 100_000])
def test_points_after_a_long_text_are_not_ignored(before: int) -> None:
    run = Run(Verdict.OK, exit_code=0, stderr=b"x" * before + b"\nPoints 0.25\n")
    assert judgement_of(run, "checker").verdict is Verdict.CHECKER_ERROR


@pytest.mark.parametrize(
    ("code", "written", "output", "part"),
    [
        (1, b"unexpected output:\npoints 1", b"points 1", 0.0),
        (1, b"unexpected output:\npoints 1", b"POINTS\n1000000", 0.0),
        (1, b"unexpected output:\npoints many", b"points many", 0.0),
        (0, b"points 0.25\nyou printed:\npoints 1", b"7\npoints 1", 0.25),
        (0, b"points 0.25", b"points 0.25", 0.25),
        (1, b"points 0.5", b"Points: 12", 0.5),
    ],
)
def test_a_points_line_that_the_program_printed_never_raises_its_part(code, written, output, part):
    assert judgement_of(_ran(code, stderr=written), "checker", output).part == part
