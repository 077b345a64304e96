"""The records of a grade, and the sums of its points."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

import attrs
from msgspec import UnsetType

from cluster.api.doubts import Doubt
from cluster.teaching.scoring.model.part import Part
from cluster.teaching.scoring.model.problem import Judgement
from cluster.teaching.scoring.model.restrictions import Touch
from cluster.teaching.scoring.model.submission import Submission
from cluster.teaching.scoring.model.verdict import INCONCLUSIVE, PASSED, Verdict
from cluster.teaching.scoring.points.responses import ERROR_MARK, Reason, summarize_reasons
from cluster.teaching.scoring.points.rubric import VISIBLE, Group, Rubric, collect_members

DECIMALS = 2
"""Decimal places that learning platforms show."""

TESTS = "Tests"
"""The name of the part that the teacher's tests give."""


RESOLVE_DEPENDENCY = (
    "let Maven resolve it, put its jar into the folder `lib` and list only the others under `dependencies` "
    "in assignment.yml, or set `dependencies: []` there if nothing needs it"
)

_MESSAGE_START = re.compile(r"^(?=\S[^\n:]*\.java:\d+: |\d+ (?:error|warning)s?$)", re.MULTILINE)


class Points(NamedTuple):
    """Points with their maximum. `earned` is None if it is unknown."""

    earned: float | None
    maximum: float


@attrs.frozen
class Test:
    """The result of one test for one submission.

    Attributes:
        name: for people.
        key: its name in `assignment.yml`: `BankTest.refusesOverdraft`, or that of the input.
        share: the fraction of its points that it earned; None if unknown.
        group: its test class, or empty.
        hidden, visibility: see `Item`.
        given: the input or the call of a visible test that failed.
        title: the input or the call in one line, if its name is only a number.
        stack: where its threads were at the time limit, or the standard error of a program that crashed.
        location: the submission's line at that time, such as `Bank.java:7`.
        cpu_s: 0 for a unit test, whose result has only `wall_s`.
        is_locale_suspect: it may have failed because it was written with another locale.
    """

    __test__ = False

    name: str
    key: str
    verdict: Verdict
    share: float | None
    points_max: float
    group: str = ""
    message: str = ""
    expected: str | None = None
    actual: str | None = None
    trace: str = ""
    stdout: str = ""
    wall_s: float = 0.0
    hidden: bool = False
    visibility: str = VISIBLE
    given: str = ""
    title: str = ""
    stack: str = ""
    location: str = ""
    cpu_s: float = 0.0
    is_locale_suspect: bool = False

    @property
    def time_s(self) -> float:
        """Its CPU time, or else its wall time."""
        return self.cpu_s or self.wall_s

    @property
    def passed(self) -> bool:
        return self.verdict in PASSED

    @property
    def is_failure(self) -> bool:
        """Whether it counts and did not pass."""
        return not self.passed and self.verdict != Verdict.SKIPPED

    @property
    def points(self) -> float | None:
        """The points that it earned, before `groups` and `out_of` apply."""
        return None if self.share is None else self.share * self.points_max


@attrs.frozen
class Grade:
    """The result of one submission.

    Attributes:
        points: None if unknown: a person must look at the submission.
        compiler: the compiler's messages that the student may see.
        notes: remarks on the submission.
        trouble: why it could not be graded; empty if it was.
        rubric: what it was scored against.
        judgement: its verdict and scores by the rules of a problem package.
        unverified: how it could have influenced the unit tests. For the teacher: it may name hidden tests.
        guarded_uses: its uses of guarded members in the job without hidden tests, which the student may see.
        is_unreadable: it has no program, so nothing ran, and `trouble` is about its own files.
        parts: if the rubric has further parts, the sum of the teacher's tests and each of those.
        hint_codes: those of its results' hints.
        doubts: why its points may be wrong. After the gate, it has no points if there is one.
        unsealed: for an exercise with sealed tests, the part of it that may be shown before their release.
        omitted: the visibilities of the tests that its feedback leaves out.
        touches: the restrictions that may have changed its points; none if there is nothing to measure.
    """

    submission: Submission
    points: float | None
    points_max: float
    tests: tuple[Test, ...] = ()
    compiler: str = ""
    notes: tuple[str, ...] = ()
    trouble: str = ""
    rubric: Rubric | None = attrs.field(default=None, repr=False, eq=False)
    judgement: Judgement | None = None
    unverified: tuple[Reason, ...] = ()
    guarded_uses: tuple[Reason, ...] = attrs.field(default=(), kw_only=True)
    is_unreadable: bool = False
    parts: tuple[Part, ...] = ()
    hint_codes: frozenset[str] = frozenset()
    doubts: tuple[Doubt, ...] = attrs.field(default=(), hash=False)
    unsealed: Grade | None = None
    omitted: tuple[str, ...] = ()
    touches: tuple[Touch, ...] = attrs.field(default=(), kw_only=True, repr=False)

    @property
    def name(self) -> str:
        return self.submission.student.name

    @property
    def passed(self) -> int:
        return sum(test.passed for test in self.tests)

    @property
    def groups(self) -> list[tuple[Group, float | None]]:
        """The rubric's groups, each with the share that it earned."""
        shares = [test.share for test in self.tests]
        groups = self.rubric.groups if self.rubric and shares else ()
        return [(group, _find_share(group, shares)) for group in groups]

    def list_tests(self) -> list[tuple[Test, bool]]:
        """Return each test that feedback has, and whether a group's points replace its own."""
        grouped = collect_members(group for group, _share in self.groups)
        listed = enumerate(self.tests)
        return [(test, at in grouped) for at, test in listed if test.visibility not in self.omitted]

    @property
    def further_parts(self) -> list[Part]:
        """The parts besides the teacher's tests."""
        return [part for part in self.parts if part.name != TESTS]

    @property
    def inconclusive(self) -> set[Verdict]:
        """The verdicts of the tests and of the parts' jobs that leave points unknown."""
        verdicts = [test.verdict for test in self.tests]
        unscored_jobs = [part.job_verdict for part in self.parts if part.points is None]
        return set(INCONCLUSIVE).intersection([*verdicts, *unscored_jobs])

    @property
    def manual(self) -> Mapping[str, float]:
        """The parts that a person must still mark, with their maximums. `points` lacks them."""
        return self.rubric.assignment.settings.manual if self.rubric else {}

    @property
    def suspicion(self) -> str:
        """`unverified` in one line for the teacher; empty if there is no reason."""
        return f"unverified: {summarize_reasons(self.unverified)}" if self.unverified else ""

    @property
    def remarks(self) -> str:
        """All remarks for the teacher."""
        parts = [f"{part.name}: {part.trouble}" for part in self.parts if part.trouble and not self.trouble]
        unmarked = f"unmarked: {' and '.join(self.manual)}" if self.manual else ""
        remarks = (self.submission.status, self.trouble, unmarked, *parts, self.suspicion, *self.notes)
        return "; ".join(filter(None, remarks))


def add_parts(rubric: Rubric, grade: Grade, parts: Sequence[Part]) -> Grade:
    """Add the further parts to the grade of the teacher's tests. Deductions never make the total negative."""
    if not parts:
        return grade
    maximum = _find_maximum(rubric)
    if grade.points is None:
        return attrs.evolve(grade, points_max=scale_points(rubric, None, maximum).maximum)
    if rubric.items:
        tests = sum_tests(rubric, [test.share for test in grade.tests])
        parts = [Part(TESTS, tests.earned, tests.maximum), *parts]
    # A part with the penalty `all` deducts all that the others earn.
    deduction = min(0.0, -sum(part.points or 0.0 for part in parts if not part.forfeits))
    parts = [attrs.evolve(part, points=deduction) if part.forfeits else part for part in parts]
    total = max(0.0, sum(part.points or 0.0 for part in parts))
    unknown = [part for part in parts if part.points is None]
    if total == 0 and not any(part.points_max for part in unknown):
        unknown = []  # these are deductions, which cannot lower a total of zero
    points = scale_points(rubric, None if unknown else total, maximum)
    trouble = "; ".join(f"{part.name}: {part.trouble}" for part in unknown)
    return attrs.evolve(
        grade, points=points.earned, points_max=points.maximum, trouble=trouble, parts=tuple(parts)
    )


def ungraded(rubric: Rubric, submission: Submission, trouble: str) -> Grade:
    """Return the result of a submission that could not be graded."""
    return Grade(
        submission,
        points=None,
        points_max=scale_points(rubric, None, _find_maximum(rubric)).maximum,
        notes=submission.notes,
        trouble=trouble,
        rubric=rubric,
        is_unreadable=True,
    )


def split_messages(text: str) -> Iterator[tuple[str, str]]:
    """Yield each message of javac with the name of its file."""
    for message in filter(None, _MESSAGE_START.split(text)):
        yield message.partition(":")[0], message


def split_errors(text: str) -> list[tuple[str, str]]:
    """Return each error of javac with the name of its file."""
    return [(file, message) for file, message in split_messages(text) if ERROR_MARK in message]


def sum_tests(rubric: Rubric, shares: Sequence[float | None]) -> Points:
    """Return the points of the teacher's tests, given the share of each item.

    A group counts in place of its members. One unknown summand leaves the sum unknown.
    """
    summands = [(_find_share(group, shares), group.points) for group in rubric.groups]
    grouped = collect_members(rubric.groups)
    for position, (item, share) in enumerate(zip(rubric.items, shares, strict=True)):
        if position not in grouped and not item.disabled:
            summands.append((share, item.points))
    known = [share * points for share, points in summands if share is not None]
    return Points(
        sum(known) if len(known) == len(summands) else None, sum(points for _share, points in summands)
    )


def _find_maximum(rubric: Rubric) -> float:
    return sum_tests(rubric, shares=[None] * len(rubric.items)).maximum + sum(rubric.parts.values())


def scale_points(rubric: Rubric, points: float | None, maximum: float) -> Points:
    """Apply `out_of` to points and their maximum, and round both."""
    settings = rubric.assignment.settings
    scale = 1.0
    if maximum and not isinstance(settings.out_of, UnsetType):
        scale = max(settings.out_of - sum(settings.manual.values()), 0.0) / maximum
    earned = None if points is None else round(points * scale, DECIMALS)
    return Points(earned, round(maximum * scale, DECIMALS))


def _find_share(group: Group, shares: Sequence[float | None]) -> float | None:
    """Return the lowest share of a group's members; None if an unknown one could lower it."""
    member_shares = [shares[position] for position in group.members]
    if None in member_shares and 0.0 not in member_shares:
        return None
    return min((share for share in member_shares if share is not None), default=0.0)
