"""The verdicts of jobs, runs and unit tests. One enum has them all, as a test may inherit its job's."""

from __future__ import annotations

import enum


class Verdict(enum.StrEnum):
    """The values of `Verdict` and `TestVerdict` in `cluster.wire.jobs`, and two that only grading gives."""

    OK = "ok"
    PASSED = "passed"
    FAILED = "failed"
    ERROR = "error"
    SKIPPED = "skipped"  # the assignment disables the test, which is then worth nothing
    ABORTED = "aborted"
    CRASHED = "crashed"
    NOT_RUN = "not_run"
    WRONG_ANSWER = "wrong_answer"
    CHECKER_ERROR = "checker_error"
    TESTS_FAILED = "tests_failed"
    COMPILE_ERROR = "compile_error"
    RUNTIME_ERROR = "runtime_error"
    TIME_LIMIT = "time_limit"
    MEMORY_LIMIT = "memory_limit"
    OUTPUT_LIMIT = "output_limit"
    SIGNALLED = "signalled"
    INTERNAL_ERROR = "internal_error"
    WORKER_LOST = "worker_lost"
    CANCELLED = "cancelled"
    EXPIRED = "expired"
    REFUSED = "refused"  # the gateway did not accept the job
    ABSENT = ""

    @classmethod
    def _missing_(cls, value: object) -> Verdict | None:
        """Keep another release's verdict as it is spelt. Each is a new object: compare verdicts with `==`."""
        if not isinstance(value, str):
            return None
        unknown = str.__new__(cls, value)
        unknown._name_ = unknown._value_ = value
        return unknown

    def __reduce_ex__(self, _protocol: object) -> tuple[type[Verdict], tuple[str]]:
        return Verdict, (self.value,)  # Python 3.11 may pickle by name, and an unknown verdict is no member


KNOWN = frozenset(Verdict)
"""The verdicts of this release. A table of verdicts must have a row for each."""
PASSED = frozenset({Verdict.OK, Verdict.PASSED})
LIMIT_VERDICTS = frozenset({Verdict.TIME_LIMIT, Verdict.MEMORY_LIMIT, Verdict.OUTPUT_LIMIT})
OF_UNIT_TESTS = frozenset(
    {
        Verdict.PASSED,
        Verdict.FAILED,
        Verdict.ERROR,
        Verdict.SKIPPED,
        Verdict.ABORTED,
        Verdict.CRASHED,
        Verdict.NOT_RUN,
        Verdict.TESTS_FAILED,
    }
)
"""Verdicts that only a unit test or a job of unit tests has."""
LOST = frozenset({Verdict.ABSENT, Verdict.EXPIRED, Verdict.WORKER_LOST, Verdict.INTERNAL_ERROR})
INCONCLUSIVE = LOST | {Verdict.CHECKER_ERROR, Verdict.CANCELLED, Verdict.REFUSED}
"""Verdicts that are not the student's fault, and leave the points unknown. A retry may cure `LOST`."""
