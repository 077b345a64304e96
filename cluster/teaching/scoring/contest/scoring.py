"""Aggregates the results of test cases into the verdict and the score of a submission."""

from __future__ import annotations

import math
from collections.abc import Callable, Iterator, Sequence
from statistics import fmean

from cluster.teaching.scoring.model.problem import Aggregation, Code, ContestProblem, Group, Judgement, Member
from cluster.teaching.scoring.model.verdict import INCONCLUSIVE, KNOWN, OF_UNIT_TESTS, Verdict
from cluster.teaching.scoring.points.responses import CaseResult

_CODES = {
    Verdict.OK: Code.AC,
    Verdict.WRONG_ANSWER: Code.WA,
    Verdict.OUTPUT_LIMIT: Code.WA,
    Verdict.TIME_LIMIT: Code.TLE,
    Verdict.RUNTIME_ERROR: Code.RTE,
    Verdict.MEMORY_LIMIT: Code.RTE,
    Verdict.SIGNALLED: Code.RTE,
    Verdict.COMPILE_ERROR: Code.CE,
    **dict.fromkeys(INCONCLUSIVE | OF_UNIT_TESTS, Code.JE),
}
_AGGREGATIONS: dict[Aggregation, Callable[[list[float]], float]] = {
    "sum": sum,
    "avg": fmean,
    "min": min,
    "max": max,
    "product": math.prod,
}
_TOLERANCE = 1e-6


class _JudgeError(Exception):
    """A test case that counts has no valid result."""


def code_of(verdict: Verdict) -> Code:
    """Translate the verdict of a run. A later release's verdict is a judge's error, which gives no score."""
    return _CODES[verdict] if verdict in KNOWN else Code.JE


def judge(problem: ContestProblem, runs: Sequence[CaseResult]) -> Judgement:
    """Return the result of a submission, given the run of each test case."""
    groups: dict[str, float] = {}
    slowest = max(range(len(runs)), key=lambda index: runs[index].cpu_s)
    try:
        code, score = _evaluate(problem.scoring, runs, groups)
    except _JudgeError as error:
        index, reason = error.args
        return Judgement(Code.JE, None, error=f"{problem.tests[index].name}: {reason}")
    if not -_TOLERANCE <= score <= problem.points_max + _TOLERANCE:
        return Judgement(Code.JE, None, error=f"the score {score:g} is not from 0 to {problem.points_max:g}")
    return Judgement(code, score, groups, "", runs[slowest].cpu_s, problem.tests[slowest].name)


def full_score(scoring: Group) -> float:
    """Return the score if all test cases are accepted with their default points."""
    count = max((member.index for member in members_of(scoring)), default=0) + 1
    return _evaluate(scoring, [CaseResult(Verdict.OK)] * count, {}, defaults=True)[1]


def members_of(group: Group) -> Iterator[Member]:
    """Yield the test cases of a group and of its subgroups."""
    for member in group.members:
        yield from members_of(member) if isinstance(member, Group) else (member,)


def pass_fail(count: int, points: float = 1.0) -> Group:
    """Return the scoring of a problem whose test cases must all be accepted."""
    return Group("", tuple(map(Member, range(count))), points=points, stop=True)


def _evaluate(
    group: Group, runs: Sequence[CaseResult], groups: dict[str, float], *, defaults: bool = False
) -> tuple[Code, float]:
    results = []
    for member in group.members:
        if isinstance(member, Group):
            results.append(_evaluate(member, runs, groups, defaults=defaults))
        else:
            results.append((Code.AC, member.points) if defaults else _score_test(member, runs[member.index]))
        if group.stop and results[-1][0] is not Code.AC:
            break
    code = _aggregate_codes(group, [code for code, _score in results])
    score = _AGGREGATIONS[group.aggregation]([score for _code, score in results] or [0.0]) * group.scale
    if group.points is not None:
        score = group.points
    if code is not Code.AC and not group.partial:
        score = 0.0
    if failed := [index for index in sorted(group.requires) if runs[index].verdict != Verdict.OK]:
        code, score = _score_test(Member(failed[0]), runs[failed[0]])
    groups[group.name] = score
    return code, score


def _aggregate_codes(group: Group, codes: Sequence[Code]) -> Code:
    errors = [code for code in codes if code is not Code.AC]
    if Code.CE in errors:
        return Code.CE
    if not errors or group.verdict == "always_accept" or (group.accept_if_any and Code.AC in codes):
        return Code.AC
    return errors[0] if group.verdict == "first_error" else min(errors, key=list(Code).index)


def _score_test(member: Member, run: CaseResult) -> tuple[Code, float]:
    code = code_of(run.verdict)
    if code is Code.JE:
        raise _JudgeError(member.index, run.message or run.verdict.replace("_", " "))
    if code is not Code.AC:
        return code, member.reject_points
    if run.score is None or member.scored == "never":
        if member.scored == "required":
            raise _JudgeError(member.index, "the output validator wrote no score.txt")
        share = run.points / run.points_max if run.points is not None and run.points_max else 1.0
        return code, member.points * share
    if member.bounded and not 0 <= run.score <= member.points + _TOLERANCE:
        raise _JudgeError(member.index, f"score.txt has {run.score:g}, not 0 to {member.points:g}")
    return code, run.score
