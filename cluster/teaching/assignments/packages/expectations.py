"""Compares the result of a jury solution with what the package expects."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from fnmatch import fnmatchcase

from cluster.errors import ConfigError
from cluster.teaching.scoring.contest.scoring import code_of
from cluster.teaching.scoring.model.problem import Code, Judgement, JurySolution, Requirement
from cluster.teaching.scoring.model.verdict import Verdict
from cluster.teaching.scoring.points.grades import Test

ALTERNATIVES_MAX = 1000
"""Patterns into which the braces of a glob pattern may expand."""

_BRACES = re.compile(r"\{([^{}]*)\}")
_TOLERANCE = 1e-6


def matches_glob(path: str, pattern: str) -> bool:
    """Whether a pattern with `*` and `{a,b}` matches a path or one of its parents."""
    parts = path.split("/")
    patterns = [pattern]
    for each in patterns:
        if braces := _BRACES.search(each):
            start, end = each[: braces.start()], each[braces.end() :]
            patterns += (start + word + end for word in braces[1].split(","))
            if len(patterns) > ALTERNATIVES_MAX:
                raise ConfigError(
                    f"submissions.yaml: a pattern has more than {ALTERNATIVES_MAX} alternatives"
                )
            continue
        wanted = each.rstrip("/").split("/")
        if len(wanted) <= len(parts) and all(map(fnmatchcase, parts, wanted)):
            return True
    return False


def needs_all_tests(solution: JurySolution) -> bool:
    """Whether the tests after a solution's first failure can confirm or refute what is expected."""
    return any(each.required or each.tests or each.permitted - {Code.AC} for each in solution.requirements)


def find_differences(
    solution: JurySolution, judgement: Judgement, tests: Sequence[Test], points_max: float
) -> list[str]:
    """Describe each way in which a result differs from the expected one."""
    if judgement.code is Code.JE:
        return [judgement.error]
    return [text for each in solution.requirements for text in _check(each, judgement, tests, points_max)]


def _check(
    wanted: Requirement, judgement: Judgement, tests: Sequence[Test], points_max: float
) -> Iterator[str]:
    tests = [test for test in tests if not wanted.tests or matches_glob(test.name, wanted.tests)]
    tests = [test for test in tests if test.verdict != Verdict.NOT_RUN]
    if wanted.overall and judgement.code not in wanted.overall:
        failed = [test for test in tests if code_of(test.verdict) is judgement.code and not test.passed]
        yield _describe(failed[0]) if failed else f"expected {_join(wanted.overall)}"
    elif wanted.permitted:
        yield from [_describe(test) for test in tests if code_of(test.verdict) not in wanted.permitted][:1]
    if wanted.required and not any(code_of(test.verdict) in wanted.required for test in tests):
        yield f"no test of {wanted.tests or 'the problem'} has {_join(wanted.required)}"
    if wanted.message and not any(wanted.message in test.message for test in tests):
        yield f"no message has `{wanted.message}`"
    if wanted.partial and (judgement.score or 0) >= points_max - _TOLERANCE:
        yield "expected less than the full score"
    if wanted.score:
        lower, upper = wanted.score
        scores = {"the submission": judgement.score or 0.0}
        if wanted.tests:
            depth = wanted.tests.count("/")
            groups = (name for name in judgement.groups if name.count("/") == depth)
            scores = {name: judgement.groups[name] for name in groups if matches_glob(name, wanted.tests)}
        for name, score in scores.items():
            if not lower - _TOLERANCE <= score <= upper + _TOLERANCE:
                yield f"{name} has the score {score:g}, not {lower:g} to {upper:g}"


def _describe(test: Test) -> str:
    return f"{test.name}: {test.verdict.replace('_', ' ')}: {test.message}".removesuffix(": ")


def _join(codes: frozenset[Code]) -> str:
    return " or ".join(sorted(codes))
