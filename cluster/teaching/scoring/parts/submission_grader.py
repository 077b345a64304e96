"""Verifies the further parts of an assignment, and grades a submission with them and the teacher's tests."""

from __future__ import annotations

from typing import Any

import attrs

from cluster.errors import JobError
from cluster.teaching.scoring.files.contents import contents_of
from cluster.teaching.scoring.files.encodings import doubt_students_encoding
from cluster.teaching.scoring.model.assignment import Environment, Role
from cluster.teaching.scoring.model.restrictions import Difference
from cluster.teaching.scoring.model.submission import Contents, Submission
from cluster.teaching.scoring.model.verdict import Verdict
from cluster.teaching.scoring.parts.faulty import scorer as own_tests
from cluster.teaching.scoring.parts.faulty.suite import read_suite
from cluster.teaching.scoring.parts.faulty.verification import verify as verify_faulty
from cluster.teaching.scoring.parts.part_doubts import measure_doubts
from cluster.teaching.scoring.parts.rules import code_rules
from cluster.teaching.scoring.parts.style import scorer as style
from cluster.teaching.scoring.plain_run import comparison
from cluster.teaching.scoring.plain_run.questions import doubt_difference
from cluster.teaching.scoring.plain_run.submissions import PlainRuns
from cluster.teaching.scoring.points.baseline import EMPTY
from cluster.teaching.scoring.points.grades import Grade, add_parts, ungraded
from cluster.teaching.scoring.points.guesses import review_failures
from cluster.teaching.scoring.points.java_names import strip_package
from cluster.teaching.scoring.points.rubric import Rubric
from cluster.teaching.scoring.points.scorer import grade_submission, score_unsealed
from cluster.teaching.scoring.tasks.modules import ModuleRequests
from cluster.teaching.scoring.tasks.requests import NoProgram
from cluster.teaching.scoring.tasks.rounds import Rounds, Unfinished, gather
from cluster.teaching.scoring.visible_run import run_tasks


class SubmissionGrader:
    """Holds everything that the submissions of a verified assignment share."""

    def __init__(self, requests: ModuleRequests, rubric: Rubric, environment: Environment) -> None:
        self._requests = requests
        self._rubric = rubric
        self._environment = environment
        assignment = rubric.assignment
        self._plain_runs = PlainRuns(requests, rubric, environment)
        mains = (assignment.settings.common_main_class, *map(assignment.get_main_class, assignment.cases))
        self._started = set(map(strip_package, mains))
        has_only_units = not (assignment.cases or rubric.parts)
        self._graded = (
            requests.tested_names | assignment.list_types(Role.FALLBACK) if has_only_units else set()
        )
        # These parts run beside the teacher's tests. Code rules follow them, because they read their results.
        # Several threads share a scorer, so it keeps nothing of a submission.
        kinds: dict[str, Any] = {own_tests.NAME: own_tests.TestsScorer, style.NAME: style.StyleScorer}
        self._scorers = [kind(rubric, environment) for name, kind in kinds.items() if name in rubric.parts]
        self._rules = code_rules.RuleScorer(rubric, environment) if code_rules.NAME in rubric.parts else None

    def grade_and_compare(self, submission: Submission) -> Rounds[Grade]:
        """Act as `grade`, and add a doubt for each restriction that changes the points."""
        grade = yield from self.grade(submission)
        try:
            doubts = map(doubt_difference, (yield from self.compare(grade)))
        except Unfinished as error:
            tests = tuple(attrs.evolve(each, verdict=Verdict.EXPIRED, share=None) for each in grade.tests)
            return attrs.evolve(grade, points=None, tests=tests, parts=(), trouble=error.problem)
        return attrs.evolve(grade, doubts=(*grade.doubts, *doubts))

    def may_differ(self, grade: Grade) -> bool:
        """Whether `compare` has anything to measure."""
        is_open = bool(grade.touches) or comparison.ALWAYS
        return is_open and grade.points is not None and not grade.submission.is_reference

    def compare(self, grade: Grade) -> Rounds[list[Difference]]:
        """Return the evidence for each restriction that changes the points of a result of `grade`.

        Only the teacher may learn the evidence, or how long it took: the plain run can read every secret.

        Raises:
            Unfinished: the cluster did not finish a run.
        """
        if not self.may_differ(grade):
            return []
        return (yield from self._plain_runs.compare(grade, self._read_contents(grade.submission)))

    def _read_contents(self, submission: Submission) -> Contents:
        requests = self._requests
        if submission.is_reference and not submission.files:
            return EMPTY
        return contents_of(
            submission.files,
            requests.tested_names,
            requests.fixed_data,
            requests.module_words,
            self._started,
            self._rubric.assignment.source_texts,
            self._graded,
        )

    def grade(self, submission: Submission) -> Rounds[Grade]:
        """Grade a submission by its restricted run, with what the teacher has allowed for it."""
        rubric = self._rubric
        has_program = True
        try:
            contents = self._read_contents(submission)
            try:
                run = self._plain_runs.prepare(submission, contents)
            except NoProgram:  # if tests are asked for, they alone are a submission
                if not (rubric.assignment.faulty and read_suite(submission.files, contents, ()).sources):
                    raise
                run = self._plain_runs.prepare(submission, EMPTY)
                has_program = False
        except JobError as error:
            return ungraded(rubric, submission, str(error))
        tasks = run.tasks.list_all()
        others: list[Rounds[Any]] = [scorer.score(submission, contents) for scorer in self._scorers]
        own = run_tasks(run.rubric, run.requests, tasks, is_reference=submission.is_reference)
        results, *parts = yield from gather([own, *others])
        if self._rules:
            runners = [task.with_runners for task in tasks if task.with_runners]
            scans = (yield runners) if runners else []
            compiled = (each for each in scans if each.verdict != Verdict.COMPILE_ERROR)
            parts.append((yield from self._rules.score(contents, [*results, *compiled])))
        notes = (*submission.notes, *contents.notes, *run.tasks.notes)
        grade = grade_submission(rubric, self._environment, submission, notes, results)
        grade = review_failures(rubric.assignment, grade, contents.sources)
        if unsealed := score_unsealed(rubric, submission, notes, results):
            grade = attrs.evolve(
                grade, unsealed=review_failures(rubric.assignment, unsealed, contents.sources)
            )
        if not has_program:  # the worker's notes would be about the placeholder
            grade = attrs.evolve(grade, notes=notes)
        encoding = doubt_students_encoding(rubric.assignment, contents, grade)
        doubts = (*contents.doubts, *encoding, *grade.doubts)
        has_lost = grade.points != grade.points_max
        if has_program and grade.points is not None and (has_lost or run.tasks.ignored):
            touches = self._plain_runs.list_touches(submission, contents, run, results)
            grade = attrs.evolve(grade, touches=tuple(each for each in touches if has_lost or each.may_help))
        if not submission.is_reference:
            doubts += tuple(measure_doubts(rubric, grade, parts))
        return attrs.evolve(add_parts(rubric, grade, parts), doubts=doubts)


def verify_parts(rubric: Rubric, environment: Environment) -> Rounds[Rubric]:
    """Return the rubric with the assignment's parts in `Rubric.parts`, and with warnings about them.

    Raises:
        ConfigError: a part is broken, and grades would be wrong without it.
    """
    for verify in (verify_faulty, style.verify, code_rules.verify):
        rubric = yield from verify(rubric, environment)
    return rubric
