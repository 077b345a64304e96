"""Verifies the faulty versions of an assignment, and keeps those that can be caught.

Students' tests must pass with the *correct version*, and earn the points of each faulty version with which
one of them fails. `verify` takes three steps:

1. It builds the correct version. Students' tests run beside its files, and can pass on whatever they learn
   as verdicts. So it has only the files that its code needs, or that students know anyway.
2. It drops each version that would give points to any tests or to none: one that does not compile, changes
   no class of the solution, or equals it.
3. It tries the teacher's own tests. A version that they miss may behave like the solution, and one that the
   visible tests catch gives its points away.
"""

from __future__ import annotations

import json
from collections.abc import Mapping

import attrs
from msgspec import UNSET
from msgspec.structs import replace

from cluster.api.protection import GROUPS
from cluster.api.schemas import UsesAsked
from cluster.errors import ConfigError, Unavailable
from cluster.formatting import abbreviate
from cluster.projects.data_files import NamedPaths, is_document
from cluster.source.declarations import list_classes
from cluster.teaching.scoring.files.contents import read_project
from cluster.teaching.scoring.model import doubt_codes as codes
from cluster.teaching.scoring.model.assignment import (
    Assignment,
    Environment,
    FaultyVersion,
    ProvidedFiles,
    Role,
)
from cluster.teaching.scoring.model.doubts import Answer, Doubt, Notice, confirm
from cluster.teaching.scoring.model.file_reasons import FileReason
from cluster.teaching.scoring.model.paths import matches_pattern
from cluster.teaching.scoring.model.settings import FILE, FaultySettings
from cluster.teaching.scoring.model.settings_errors import SettingError
from cluster.teaching.scoring.model.submission import Contents, Student, Submission
from cluster.teaching.scoring.model.verdict import INCONCLUSIVE, Verdict
from cluster.teaching.scoring.parts.faulty.allowed_api import is_refused_member
from cluster.teaching.scoring.parts.faulty.flattening import split_tokens
from cluster.teaching.scoring.parts.faulty.folder import FOLDER, is_test
from cluster.teaching.scoring.parts.faulty.runs import CORRECT, Versions, apply_changes, list_errors
from cluster.teaching.scoring.parts.faulty.scorer import NAME, WRONG_TESTS, TestsScorer
from cluster.teaching.scoring.parts.faulty.suite import create_suite, read_suite
from cluster.teaching.scoring.points.helper_classes import list_unneeded_helpers
from cluster.teaching.scoring.points.java_names import collect_words
from cluster.teaching.scoring.points.responses import ProgramOutcome
from cluster.teaching.scoring.points.rubric import Rubric
from cluster.teaching.scoring.points.source_roles import find_reachable
from cluster.teaching.scoring.tasks.rounds import Rounds
from cluster.teaching.scoring.tasks.task import hash_json
from cluster.teaching.scoring.tasks.visible_part import find_given, find_visible_part
from cluster.wire.uses import ApiRemarkKind

_NO_TESTS = create_suite({"NoTests.java": "class NoTests { }"}, {})


def verify(rubric: Rubric, environment: Environment) -> Rounds[Rubric]:
    """Return the rubric with the solution's code and the usable versions, and with warnings about the others.

    Raises:
        ConfigError: the solution does not compile, the cluster refuses it, or no version is usable.
        Unavailable: the cluster did not finish a job.
    """
    assignment = rubric.assignment
    if not assignment.faulty:
        return rubric
    solution = read_project(assignment.solution, assignment)
    correct = _assemble(rubric, solution)
    assignment = attrs.evolve(assignment, correct=correct)
    problems = yield from _find_problems(assignment, correct, environment)
    unusable = {f"{FOLDER}/{name}": text for name, text in problems.items() if text}
    faulty = tuple(each for each in assignment.faulty if not problems[each.name])
    if not faulty and not rubric.items:
        lines = (f"{path}: it {text}" for path, text in unusable.items())
        raise ConfigError("no faulty version is usable, so nothing is graded:", *lines)
    warnings: list[Notice] = []
    for path, text in unusable.items():
        answers = (Answer("Correct that version"), confirm(f"{path} is unusable", "Grade without it"))
        warnings.append(Doubt(f"{path} gives no points: it {text}", answers, code=codes.FAULTY_VERSION))
    own = assignment.settings.faulty or FaultySettings()
    if own.wrong_tests is UNSET:  # an exercise stores the limit, so that every gateway applies the same
        own = replace(own, wrong_tests=WRONG_TESTS)
    assignment = attrs.evolve(assignment, faulty=faulty).with_settings(faulty=own)
    rubric = attrs.evolve(rubric, assignment=assignment)
    if faulty:
        rubric = attrs.evolve(rubric, parts={**rubric.parts, NAME: sum(each.points for each in faulty)})
        warnings += yield from _check_allowed(assignment, environment)
        warnings += yield from _try_own_tests(rubric, environment, solution)
        warnings += yield from _try_public_tests(rubric, environment)
    return rubric.with_warnings(*warnings)


def _assemble(rubric: Rubric, solution: Contents) -> ProvidedFiles:
    """Return the correct version: the solution with the assignment's files that it needs or students know."""
    sources = _select_sources(rubric.assignment, solution)
    return ProvidedFiles(sources, _select_data(rubric.assignment, solution, sources))


def _select_sources(assignment: Assignment, solution: Contents) -> dict[str, str]:
    """Return no test, and no class that only the teacher's tests use: it may be their oracle."""
    solved = {name: text for name, text in solution.sources.items() if not is_test(text)}
    faults = [text for version in assignment.faulty for text in version.sources.values()]
    # A locked file is not the solution's own code, so it does not make a helper of the tests needed.
    written = solved.keys() - {each.name for each in assignment.locked}
    helpers = list_unneeded_helpers(assignment, [*faults, *(solved[name] for name in written)])
    solved = {name: text for name, text in solved.items() if name not in helpers}
    supplied = [
        each
        for each in assignment.sources
        if each.role is not Role.TEST
        and each.reason is not FileReason.STARTER_TEST
        and each.name not in helpers
    ]
    if assignment.tests:  # without tests of the teacher, no class can be meant only for them
        allowed = [
            *find_reachable(supplied, collect_words([*solved.values(), *faults])),
            *find_given(assignment),
        ]
        supplied = [e for e in supplied if e in allowed or matches_pattern(e.path, assignment.shown)]
    return apply_changes({each.name: each.text for each in supplied}, solved)


def _select_data(assignment: Assignment, solution: Contents, sources: Mapping[str, str]) -> dict[str, bytes]:
    """Return the data files that these sources name or that students may have, and never a secret one."""
    named = NamedPaths.in_code(sources.values(), assignment.data_paths)
    supplied = {
        path: file.content
        for file in assignment.data
        for path in file.paths
        if not file.is_secret
        and (
            named.has(path)
            or (not file.is_hidden and (file.replaceable or assignment.may_be_seen(file.project_path)))
        )
    }
    # An exercise shows no file of the solution. Elsewhere, only its documents are left out.
    return supplied | {
        path: content
        for path, content in solution.data.items()
        if named.has(path) or not (assignment.is_exercise or is_document(path))
    }


def _find_problems(
    assignment: Assignment, correct: ProvidedFiles, environment: Environment
) -> Rounds[dict[str, str]]:
    """Return for each faulty version why it is unusable; empty if it is usable."""
    problems = {each.name: _compare(correct.sources, each) for each in assignment.faulty}
    names = [CORRECT, *(name for name, problem in problems.items() if not problem)]
    errors = yield from _compile(Versions(assignment, environment), names)
    if errors:  # again with their lines in place, for the messages
        errors |= yield from _compile(Versions(assignment, environment, keep_lines=True), [*errors])
    if CORRECT in errors:
        raise ConfigError(f"the solution does not compile, so nothing is graded: {errors[CORRECT]}")
    return problems | {name: f"does not compile ({error})" for name, error in errors.items()}


def _compare(correct: Mapping[str, str], version: FaultyVersion) -> str:
    """Return why no test can tell a version from the solution; empty if its code differs."""
    if list_classes(correct.values()).isdisjoint(list_classes(version.sources.values())):
        return "replaces no class of the solution: check the names of its classes and their package"
    changed = apply_changes(correct, version.sources)
    if {*map(split_tokens, changed.values())} == {*map(split_tokens, correct.values())}:
        return "equals the solution, apart from comments and white space"
    return ""


def _compile(versions: Versions, names: list[str]) -> Rounds[dict[str, str]]:
    """Return the first error of each version that does not compile."""
    results = yield versions.build_tasks(_NO_TESTS, [(name, 0) for name in names])
    errors = {name: _find_error(result) for name, result in zip(names, results, strict=True)}
    return {name: error for name, error in errors.items() if error}


def _find_error(result: ProgramOutcome) -> str:
    if result.verdict == Verdict.REFUSED:
        raise ConfigError(f"the gateway refuses the faulty versions: {result.message}")
    if result.verdict in INCONCLUSIVE:
        raise Unavailable(f"a faulty version has no result: {result.message}: repeat the command")
    errors = (f"{each.file}:{each.line}: {each.message}" for each in list_errors(result))
    return next(errors, "" if result.verdict == Verdict.OK else result.message or result.verdict)


def _check_allowed(assignment: Assignment, environment: Environment) -> Rounds[list[str]]:
    """Refuse the names in `faulty.allow` that the compiler does not know: they allow nothing."""
    allowed = (assignment.settings.faulty or FaultySettings()).allow
    names = [each for each in allowed if each not in GROUPS and not is_refused_member(each)]
    apis = {name.removesuffix(".*").replace("$", "."): name for name in names}
    if not apis:
        return []
    # The gateway adds the libraries that a string mentions.
    literals = ", ".join(json.dumps(f"{api}.") for api in apis)
    suite = create_suite({"NoTests.java": f"class NoTests {{ String[] names = {{{literals}}}; }}"}, {})
    (task,) = Versions(assignment, environment).build_tasks(suite, [(CORRECT, 0)])
    request = replace(task.request, uses=UsesAsked(apis=tuple(apis), check_names=True))
    (result,) = yield [attrs.evolve(task, request=request, key=hash_json([task.key, request]))]
    if result.uses is None:
        return [f"{FILE}: faulty.allow cannot be checked: {result.message or result.verdict}"]
    if unknown := [apis[each.api] for each in result.uses.remarks if each.kind is ApiRemarkKind.UNKNOWN]:
        problem = "is no package, class or member: write a qualified name such as `org.mockito`"
        raise SettingError("faulty.allow", *(f"`{name}` {problem}" for name in unknown))
    return []


def _try_own_tests(rubric: Rubric, environment: Environment, solution: Contents) -> Rounds[list[Doubt]]:
    """Doubt the versions that the tests in the solution miss: a version may behave like the solution."""
    files = rubric.assignment.solution
    if not read_suite(files, solution, ()).classes:
        return []
    scorer = TestsScorer(rubric, environment)
    part, caught = yield from scorer.assess(Submission(Student(""), files), solution, keep_copies=True)
    if len(caught) == len(rubric.assignment.faulty):
        return []
    lines = [part.trouble or part.summary, *part.details, *(each.describe() for each in part.findings[:3])]
    missed = abbreviate([each.name for each in rubric.assignment.faulty if each.name not in caught])
    answers = (
        confirm(f"tests can catch {missed}", "Better tests can catch them"),
        Answer("Correct or remove these versions"),
    )
    cause = f"the tests in the solution do not catch every faulty version: {'; '.join(lines)}"
    return [Doubt(cause, answers, code=codes.FAULTY_VERSION)]


def _try_public_tests(rubric: Rubric, environment: Environment) -> Rounds[list[str]]:
    """Warn of the versions that tests catch which students may have: only unchanged copies are left out."""
    assignment = rubric.assignment
    tests = find_visible_part(assignment, rubric.items).tests if rubric.has_hidden_units else assignment.tests
    sources = {
        each.name: tests.get(each.name, each.text)
        for each in assignment.sources
        if each.reason in {FileReason.STARTER_TEST, FileReason.IN_TEST_FOLDER}
        or (each.role is Role.TEST and assignment.may_be_seen(each.path))
    }
    scorer = TestsScorer(rubric, environment)
    nobody = Submission(Student(""), ())
    _part, caught = yield from scorer.assess(nobody, Contents(sources, {}, ()), keep_copies=True)
    warning = (
        f"your visible tests catch {abbreviate(sorted(caught))}: students who have them earn these points "
        "with a slightly changed copy. Hide those tests, or change the versions"
    )
    return [warning] if caught else []
