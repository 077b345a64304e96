"""Omits the job of the visible unit tests where it could add nothing to feedback, in `grade` and exercises.

Feedback has no text about a passed test. Such a test then lacks its output and its time, as a hidden test
does: in the job with all tests, a submission could encode a hidden test's values in either.

The choice must tell a submission's author nothing about the hidden tests. It therefore depends only on the
submission's sources and on the visible tests' verdicts, which feedback shows anyway. Compiler messages of the
job with all tests can only cause a needless job, whose result is then replaced by the same empty one.
"""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress

import attrs

from cluster.errors import JobError
from cluster.formatting import abbreviate
from cluster.source.declarations import read_declarations
from cluster.teaching.scoring.files.contents import contents_of
from cluster.teaching.scoring.model.submission import Submission
from cluster.teaching.scoring.model.verdict import Verdict
from cluster.teaching.scoring.points.baseline import EMPTY, starter_of
from cluster.teaching.scoring.points.java_names import collect_words
from cluster.teaching.scoring.points.responses import Compilation, ProgramOutcome
from cluster.teaching.scoring.points.rubric import Rubric
from cluster.teaching.scoring.points.scorer import score_results
from cluster.teaching.scoring.points.verdicts import score_units
from cluster.teaching.scoring.points.visible_outcomes import has_fixed_order
from cluster.teaching.scoring.tasks.modules import ModuleRequests
from cluster.teaching.scoring.tasks.rounds import Rounds
from cluster.teaching.scoring.tasks.task import Task, select_sources

_TRIED_MAX = 2
"""Submissions that stand in for a missing solution. All others wait for them, even if one loops."""


def verify_independence(rubric: Rubric, requests: ModuleRequests) -> Rounds[Rubric]:
    """Find out whether the solution passes a visible test only beside the hidden ones."""
    assignment = rubric.assignment
    has_visible_units = any(item.unit and not item.hidden for item in rubric.items)
    if not (assignment.solution and rubric.has_hidden_units and has_visible_units):
        return rubric
    requests = requests.for_submissions(rubric)
    tasks = requests.build_tasks(contents_of(assignment.solution, modules=requests.module_words))

    def list_failures(selected: Sequence[Task]) -> Rounds[dict[str, str]]:
        (result,) = yield from requests.run(selected)
        tests = score_units(rubric, result, ()).tests
        return {test.key: test.name for test in tests if test.is_failure and not test.hidden}

    alone = yield from list_failures(tasks.visible_tests)
    anyway = (yield from list_failures(tasks.unit_tests)) if alone else {}
    dependent = [name for key, name in alone.items() if key not in anyway]
    if dependent:
        rubric = rubric.with_warnings(
            f"the solution passes {abbreviate(dependent)} only beside the hidden tests, so the results of "
            "visible tests can reveal hidden inputs: make each visible test pass on its own"
        )
    if bool(dependent) == has_fixed_order(assignment):  # older gateways refuse a version that has the field
        return rubric
    return attrs.evolve(rubric, needs_hidden_tests=bool(dependent))


def verify_visible_part(
    rubric: Rubric, requests: ModuleRequests, submissions: Sequence[Submission] = ()
) -> Rounds[Rubric]:
    """Set `may_omit_visible_job` if the visible tests alone compile silently with some program.

    That program is the solution. Without one, it is the starter code or one of the first submissions.
    """
    assignment = rubric.assignment
    if assignment.modules or not rubric.has_hidden_units:
        return rubric
    if any(item.disabled and not item.hidden for item in rubric.items):  # feedback has JUnit's reason
        return rubric
    requests = requests.for_submissions(rubric)
    tasks: list[Task] = []
    with suppress(JobError):
        program = contents_of(assignment.solution) if assignment.solution else starter_of(assignment) or EMPTY
        tasks += requests.build_tasks(program).visible_tests
    for submission in () if assignment.solution else submissions[:_TRIED_MAX]:
        with suppress(JobError):
            whole, alone, *_cases = requests.build_tasks(contents_of(submission.files)).list_all()
            if not _names_changed_class(rubric, whole, alone):
                tasks.append(alone)
    results = yield tasks
    return attrs.evolve(rubric, may_omit_visible_job=any(map(_compiles_silently, results)))


def run_tasks(
    rubric: Rubric, requests: ModuleRequests, tasks: Sequence[Task], *, is_reference: bool = False
) -> Rounds[list[ProgramOutcome]]:
    """Return the results of `requests.run`. That of the visible tests is empty if feedback needs none.

    The teacher's reference keeps both results, which are cached: the advice on limits needs its times.
    """
    if is_reference or not rubric.may_omit_visible_job or _names_changed_class(rubric, *tasks[:2]):
        return (yield from requests.run(tasks))
    whole, *cases = yield from requests.run([tasks[0], *tasks[2:]])
    has_passed = _passes_visible_tests(rubric, [whole, *cases])
    alone = whole
    if not (has_passed and _compiles_silently(whole)):
        (alone,) = yield from requests.run(tasks[1:2])
    if has_passed and _compiles_silently(alone):
        alone = ProgramOutcome(Verdict.OK, compilation=Compilation(), uses=alone.uses)
    return [whole, alone, *cases]


def _names_changed_class(rubric: Rubric, whole: Task, alone: Task) -> bool:
    """Whether the program names a class that differs between the tasks, and so may compile in only one."""
    complete = _select_test_sources(whole)
    visible = _select_test_sources(alone)
    supplied = [text for name, text in visible.items() if name not in rubric.assignment.tests]
    words = collect_words([*supplied, *select_sources(alone.request.files).values()])
    changed = (text for name, text in complete.items() if visible.get(name) != text)
    return any(not words.isdisjoint(read_declarations(text).types) for text in changed)


def _passes_visible_tests(rubric: Rubric, results: Sequence[ProgramOutcome]) -> bool:
    """Whether feedback lists each visible unit test as passed, given the results that decide the points."""
    tests = score_results(rubric, results).tests
    units = tests[: sum(item.unit is not None for item in rubric.items)]
    return bool(units) and all(test.passed for test in units if not test.hidden)


def _compiles_silently(result: ProgramOutcome) -> bool:
    """Whether the compiler and the analyses have no remark. Nothing that happens at run time counts."""
    has_uses = result.uses is not None and (bool(result.uses.found) or not result.uses.complete)
    return result.compilation == Compilation() and not (result.left_out or result.unverified or has_uses)


def _select_test_sources(task: Task) -> dict[str, str]:
    tests = task.request.unit_tests
    return {} if isinstance(tests, bool) else select_sources(tests.files)
