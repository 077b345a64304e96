"""Verifies the further parts of an assignment, and grades a submission with them and the teacher's tests."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from itertools import chain
from typing import Any

import attrs

from cluster.errors import JobError
from cluster.source.declarations import list_classes
from cluster.source.java_text import fingerprint
from cluster.source.usage import find_named_classes, find_used
from cluster.teaching.scoring.files.contents import contents_of, read_test_copies, read_test_folder
from cluster.teaching.scoring.files.encodings import doubt_students_encoding
from cluster.teaching.scoring.model.assignment import Environment, Role
from cluster.teaching.scoring.model.doubts import Doubt
from cluster.teaching.scoring.model.submission import Contents, Submission
from cluster.teaching.scoring.model.verdict import Verdict
from cluster.teaching.scoring.parts.faulty import scorer as own_tests
from cluster.teaching.scoring.parts.faulty.suite import read_suite
from cluster.teaching.scoring.parts.faulty.verification import verify as verify_faulty
from cluster.teaching.scoring.parts.rules import code_rules
from cluster.teaching.scoring.parts.style import scorer as style
from cluster.teaching.scoring.parts.visible_run import run_tasks
from cluster.teaching.scoring.points.baseline import EMPTY
from cluster.teaching.scoring.points.given_files import GivenFiles, doubt_refusal
from cluster.teaching.scoring.points.grades import Grade, add_parts, split_errors, ungraded
from cluster.teaching.scoring.points.guesses import review_failures
from cluster.teaching.scoring.points.helper_classes import list_unit_helpers
from cluster.teaching.scoring.points.java_names import strip_package
from cluster.teaching.scoring.points.responses import ProgramOutcome, Reason
from cluster.teaching.scoring.points.rubric import Rubric
from cluster.teaching.scoring.points.scorer import grade_submission, score_unsealed
from cluster.teaching.scoring.points.source_roles import find_test_words
from cluster.teaching.scoring.points.violations import doubt_forbidden, list_blocking
from cluster.teaching.scoring.tasks.data_trials import doubt_data
from cluster.teaching.scoring.tasks.modules import ModuleRequests
from cluster.teaching.scoring.tasks.requests import NoProgram
from cluster.teaching.scoring.tasks.rounds import Rounds, Unfinished, gather, require_runs
from cluster.wire.jobs import UnverifiedKind


class SubmissionGrader:
    """Holds everything that the submissions of a verified assignment share."""

    def __init__(self, requests: ModuleRequests, rubric: Rubric, environment: Environment) -> None:
        self._requests = requests
        self._rubric = rubric
        self._environment = environment
        self._test_versions: dict[str, set[str]] = {}
        if not rubric.assignment.faulty:  # with faulty versions, students' tests are graded
            for source in rubric.assignment.select(Role.TEST):
                self._test_versions.setdefault(source.name, set()).add(fingerprint(source.text))
        assignment = rubric.assignment
        guards_files = rubric.policy.is_protected and not assignment.is_exercise
        self._given = GivenFiles(assignment) if guards_files else None
        omitted = list_unit_helpers(assignment) if assignment.cases and not assignment.is_exercise else ()
        self._omitted = list_classes(source.text for source in assignment.sources if source.name in omitted)
        mains = (assignment.settings.common_main_class, *map(assignment.get_main_class, assignment.cases))
        self._started = set(map(strip_package, mains))
        self._test_words = find_test_words(assignment)
        # These parts run beside the teacher's tests. Code rules follow them, because they read their results.
        # Several threads share a scorer, so it keeps nothing of a submission.
        kinds: dict[str, Any] = {own_tests.NAME: own_tests.TestsScorer, style.NAME: style.StyleScorer}
        self._scorers = [kind(rubric, environment) for name, kind in kinds.items() if name in rubric.parts]
        self._rules = code_rules.RuleScorer(rubric, environment) if code_rules.NAME in rubric.parts else None

    def grade(self, submission: Submission) -> Rounds[Grade]:
        requests = self._requests
        rubric = self._rubric
        has_program = True
        try:
            contents = contents_of(
                submission.files,
                requests.tested_names,
                requests.fixed_data,
                requests.module_words,
                self._started,
                rubric.assignment.source_texts,
            )
            if submission.is_reference and not submission.files:
                contents = EMPTY
            try:
                tasks, notes = requests.tasks(contents)
            except NoProgram:  # if tests are asked for, they alone are a submission
                if not (rubric.assignment.faulty and read_suite(submission.files, contents, ()).sources):
                    raise
                (tasks, notes) = requests.tasks(EMPTY)
                has_program = False
        except JobError as error:
            return ungraded(rubric, submission, str(error))
        others: list[Rounds[Any]] = [scorer.score(submission, contents) for scorer in self._scorers]
        own = run_tasks(rubric, requests, tasks, is_reference=submission.is_reference)
        results, *parts = yield from gather([own, *others])
        if self._rules:
            runners = [task.with_runners for task in tasks if task.with_runners]
            scans = (yield runners) if runners else []
            compiled = (each for each in scans if each.verdict != Verdict.COMPILE_ERROR)
            parts.append((yield from self._rules.score(contents, [*results, *compiled])))
        notes = (*submission.notes, *contents.notes, *notes)
        grade = grade_submission(rubric, self._environment, submission, notes, results)
        grade = review_failures(rubric.assignment, grade, contents.sources)
        if unsealed := score_unsealed(rubric, submission, notes, results):
            grade = attrs.evolve(
                grade, unsealed=review_failures(rubric.assignment, unsealed, contents.sources)
            )
        if not has_program:  # the worker's notes would be about the placeholder
            grade = attrs.evolve(grade, notes=notes)
        changed_tests = self._find_changed_tests(submission, contents)
        encoding = doubt_students_encoding(rubric.assignment, contents, grade)
        doubts = (*contents.doubts, *encoding, *grade.doubts)
        if has_program and not submission.is_reference:
            doubts += tuple(self._doubt_violations(grade, contents, results))
            trials = [self._doubt_changes(grade, contents, results[0].opened_files if results else ())]
            if grade.points is not None and not all(test.passed for test in grade.tests):
                trials.append(doubt_data(rubric, requests, contents, results))
            try:
                doubts += tuple(chain(*(yield from require_runs(gather(trials), "a trial of its files"))))
            except Unfinished as error:
                tests = tuple(attrs.evolve(each, verdict=Verdict.EXPIRED, share=None) for each in grade.tests)
                grade = attrs.evolve(grade, points=None, tests=tests, trouble=error.problem)
        grade = add_parts(rubric, grade, parts)
        if grade.points and not submission.is_reference:  # a further deduction can't lower 0 points
            doubts += tuple(doubt for part in parts for doubt in part.doubts)
        return attrs.evolve(grade, changed_tests=changed_tests, doubts=doubts)

    def _doubt_violations(
        self, grade: Grade, contents: Contents, results: Sequence[ProgramOutcome]
    ) -> list[Doubt]:
        """Return the doubt about the points that forbidden uses have cost."""
        if grade.points in {None, grade.points_max}:
            return []
        sources = contents.sources
        reasons = []
        if self._rubric.policy.is_protected and self._rubric.assignment.tests:
            reached = find_used(sources, self._test_words, any_package=True)
            reasons = list_blocking(results[0], {name: sources[name] for name in reached})
        if self._omitted and grade.compiler and not reasons:  # input/output tests lack the helpers
            omitted = self._omitted - list_classes(sources.values())
            for file in sorted(sources.keys() & dict(split_errors(grade.compiler))):
                names = sorted(find_named_classes(sources[file], omitted))
                reasons += [Reason(UnverifiedKind.TEST_CLASS, file, 1, name) for name in names]
        return doubt_forbidden(self._rubric.assignment, reasons)

    def _doubt_changes(self, grade: Grade, contents: Contents, opened: Sequence[str]) -> Rounds[list[Doubt]]:
        """Return the doubt about the points that a submission gains or loses by changing given files."""
        if not self._given:
            return []
        restored, changed = self._given.restore(contents)
        if not changed:
            return []
        if opened and grade.points != grade.points_max:
            return [doubt_refusal(changed, opened)]
        if not grade.points:
            return []
        try:
            tasks, _notes = self._requests.tasks(restored)
        except NoProgram:  # its changes are all that it has
            return [self._given.doubt(changed, is_needed=False)]
        results = yield from run_tasks(self._rubric, self._requests, tasks)
        other = grade_submission(self._rubric, self._environment, grade.submission, (), results)
        if other.points is not None and other.points >= grade.points:
            return []
        is_needed = len(split_errors(other.compiler)) > len(split_errors(grade.compiler))
        return [self._given.doubt(changed, is_needed=is_needed)]

    def _find_changed_tests(self, submission: Submission, contents: Contents) -> tuple[str, ...]:
        """Return the test files whose version in a submission is ignored, although it differs."""
        if not self._test_versions:
            return ()
        sources = dict(contents.sources)
        with suppress(JobError):  # the grade does not depend on these files
            sources |= read_test_folder(submission.files).sources

        def is_changed(name: str) -> bool:
            """A version that differs may be the namesake of a test that another module has unchanged."""
            versions = self._test_versions[name]
            if fingerprint(sources[name]) in versions:
                return False
            with suppress(JobError):
                return versions.isdisjoint(map(fingerprint, read_test_copies(submission.files, name)))
            return True

        return tuple(name for name in sources if name in self._test_versions and is_changed(name))


def verify_parts(rubric: Rubric, environment: Environment) -> Rounds[Rubric]:
    """Return the rubric with the assignment's parts in `Rubric.parts`, and with warnings about them.

    Raises:
        ConfigError: a part is broken, and grades would be wrong without it.
    """
    for verify in (verify_faulty, style.verify, code_rules.verify):
        rubric = yield from verify(rubric, environment)
    return rubric
