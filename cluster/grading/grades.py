"""Counts the points of a submission from what its tests told."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from fnmatch import fnmatchcase

import attrs
from msgspec import UnsetType

from cluster.grading.answers import Answer, Compiled, RunSummary
from cluster.grading.assignment import Assignment
from cluster.grading.settings import Points, Settings
from cluster.grading.submissions import Submission

PASSED = frozenset({"ok", "passed"})
UNCOUNTED = frozenset({"skipped"})
"""A test that its own author switched off is worth nothing."""

NOBODYS = frozenset({"", "checker_error", "internal_error", "worker_lost", "expired", "cancelled", "refused"})
"""Verdicts that are not the student's fault: his points are unknown."""

DECIMALS = 2
"""Learning platforms show no more of a grade."""


@attrs.frozen
class Test:
    """A test of one submission.

    Attributes:
        name: for people.
        key: its name in `assignment.yml`: `BankTest.refusesOverdraft`, or that of the input.
        group: its test class, or empty.
        share: which part of its points it earned; None: nobody knows.
        points: what it earned by itself; tests of a group earn points with the others.
    """

    __test__ = False

    name: str
    key: str
    verdict: str
    share: float | None
    points_max: float
    group: str = ""
    message: str = ""
    expected: str | None = None
    actual: str | None = None
    trace: str = ""
    stdout: str = ""
    wall_s: float = 0.0

    @property
    def passed(self) -> bool:
        """Whether it passed."""
        return self.verdict in PASSED

    @property
    def points(self) -> float | None:
        """The points that the test earned."""
        return None if self.share is None else self.share * self.points_max


@attrs.frozen
class Grade:
    """The result of one submission.

    Attributes:
        points: None where nobody knows them: a person must look at the submission.
        compiler: what the compiler said, if anything.
        notes: what a teacher should know about the submission.
        trouble: why it could not be graded; empty if it was.
    """

    submission: Submission
    points: float | None
    points_max: float
    tests: tuple[Test, ...] = ()
    compiler: str = ""
    notes: tuple[str, ...] = ()
    trouble: str = ""

    @property
    def name(self) -> str:
        """The student's name."""
        return self.submission.student.name

    @property
    def passed(self) -> int:
        """How many tests passed."""
        return sum(test.passed for test in self.tests)


def grade_of(
    assignment: Assignment, submission: Submission, answers: Sequence[Answer], notes: Sequence[str]
) -> Grade:
    """Count the points of a submission.

    Args:
        answers: that to the unit tests first, if there are any, then those to the tests by input and output.
    """
    units = answers[0] if assignment.tests else None
    runs = [run for answer in (answers[1:] if units else answers) for run in answer.runs]
    tests = [*(_units(units, assignment.settings) if units else ()), *_cases(assignment, runs)]
    points, points_max = _sum(tests, assignment.settings)
    left_out = sorted({name for answer in answers for name in answer.left_out})
    if left_out:
        notes = (
            *notes,
            f"{', '.join(left_out)} ignored: these names are reserved for the tests and their libraries",
        )
    compiled = [answer.compilation for answer in answers if answer.compilation]
    notes = (*notes, *dict.fromkeys(note for each in compiled for note in each.notes))
    said = filter(None, map(_said, compiled))
    trouble = ""
    if points is None:
        trouble = next(filter(None, (answer.message for answer in answers)), "") or next(
            (f"{test.name}: {test.message or test.verdict}" for test in tests if test.share is None), ""
        )
    return Grade(submission, points, points_max, tuple(tests), next(said, ""), tuple(notes), trouble)


def _said(compiled: Compiled) -> str:
    """Return the compiler's own words, without what is among the notes."""
    lines = compiled.text.splitlines(keepends=True)
    return "".join(line for line in lines if not line.rstrip().endswith(compiled.notes))


def even(assignment: Assignment, grades: Iterable[Grade]) -> list[Grade]:
    """Give each submission the unit tests that others have: a class that can't start lists none."""
    grades = list(grades)
    others = max((grade.tests for grade in grades), key=len, default=())
    units = {test.key: test for test in others if test.group and not _is_stand_in(test)}
    most = max((grade.points_max for grade in grades), default=0.0)
    return [_evened(assignment, grade, units, most) for grade in grades]


def _evened(assignment: Assignment, grade: Grade, units: Mapping[str, Test], most: float) -> Grade:
    if not grade.tests:
        return attrs.evolve(grade, points_max=most)
    stand_ins = {test.group: test for test in grade.tests if _is_stand_in(test)}
    missing = units.keys() - {test.key for test in grade.tests}
    if not stand_ins or not missing:
        return grade
    lost = []
    for key in (key for key in units if key in missing):
        test = units[key]
        why = stand_ins.get(test.group) or stand_ins.get("") or next(iter(stand_ins.values()))
        lost.append(attrs.evolve(why, name=test.name, key=key, points_max=test.points_max, group=test.group))
    tests = (*lost, *(test for test in grade.tests if not _is_stand_in(test)))
    points, points_max = _sum(tests, assignment.settings)
    return attrs.evolve(grade, tests=tests, points=points, points_max=points_max)


def _is_stand_in(test: Test) -> bool:
    """Tell whether this is a class, or all unit tests, in place of the tests that it could not list."""
    return not test.key or test.key == f"{test.group}."


def ungraded(submission: Submission, trouble: str, notes: Sequence[str] = ()) -> Grade:
    """Return the result of a submission that could not be graded."""
    return Grade(submission, None, 0.0, notes=tuple(notes), trouble=trouble)


def _units(answer: Answer, settings: Settings) -> Iterator[Test]:
    """Yield the unit tests; if there is none, as nothing compiled, one that failed stands for all."""
    if not answer.unit_tests:
        share = None if answer.verdict in NOBODYS else 0.0
        yield Test("unit tests", "", answer.verdict, share, 0.0, message=answer.message)
    for test in answer.unit_tests:
        short = test.test_class.rpartition(".")[2]
        name = test.name.partition("(")[0]
        worth = _worth((f"{short}.{name}", name, short, test.test_class), settings, test.points_max)
        share = 1.0 if test.verdict in PASSED else 0.0
        yield Test(
            name=(test.display_name or test.name).removesuffix("()"),
            key=f"{short}.{name}",
            verdict=test.verdict,
            share=None if test.verdict in NOBODYS else share,
            points_max=0.0 if test.verdict in UNCOUNTED else worth,
            group=short,
            message=test.message,
            expected=test.expected,
            actual=test.actual,
            trace=test.trace,
            stdout=test.stdout,
            wall_s=test.wall_s,
        )


def _cases(assignment: Assignment, runs: Sequence[RunSummary]) -> Iterator[Test]:
    for case, run in zip(assignment.cases, runs, strict=True):
        worth = _worth((case.name,), assignment.settings, 1.0 if case.points is None else case.points)
        yield Test(
            *(case.name, case.name, run.verdict, _share(run), worth, "", run.message),
            stdout=run.stdout,
            wall_s=run.wall_s,
        )


def _share(run: RunSummary) -> float | None:
    if run.verdict in NOBODYS:
        return None
    if run.points is not None and run.points_max:
        return run.points / run.points_max
    return 1.0 if run.verdict in PASSED else 0.0


def _worth(names: Sequence[str], settings: Settings, otherwise: float) -> float:
    points: Points | Mapping[str, float] | UnsetType = settings.points
    if isinstance(points, UnsetType):
        return otherwise
    if isinstance(points, Mapping):
        fits = (worth for pattern, worth in points.items() for name in names if fnmatchcase(name, pattern))
        return next(fits, otherwise)
    return points


def _sum(tests: Sequence[Test], settings: Settings) -> tuple[float | None, float]:
    """Return the points of all tests, and what they are worth."""
    left = list(tests)
    earned: list[float | None] = []
    worth = 0.0
    for group in settings.groups:
        patterns = (group.tests,) if isinstance(group.tests, str) else group.tests
        members = [test for test in left if any(_is(test, pattern) for pattern in patterns)]
        taken = {test.key for test in members}
        left = [test for test in left if test.key not in taken]
        shares = [test.share for test in members if test.verdict not in UNCOUNTED]
        worth += group.points
        known = [share for share in shares if share is not None]
        whole = None if len(known) < len(shares) and 0.0 not in known else min(known, default=0.0)
        earned.append(None if whole is None else whole * group.points)
    earned += [test.points for test in left]
    worth += sum(test.points_max for test in left)
    scale = 1.0 if isinstance(settings.out_of, UnsetType) or not worth else settings.out_of / worth
    total = None if None in earned else sum(filter(None, earned)) * scale
    return None if total is None else round(total, DECIMALS), round(worth * scale, DECIMALS)


def _is(test: Test, pattern: str) -> bool:
    return any(fnmatchcase(name, pattern) for name in (test.key, test.group, test.key.rpartition(".")[2]))
