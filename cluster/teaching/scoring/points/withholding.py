"""Withholds a grade whose lost points may not be the student's fault.

Such a grade has no `points`, its `trouble` names the cause, and it has a doubt if the teacher can decide it.

| cause | rule |
| --- | --- |
| the cluster did not finish a test | `explain_unknown_points` |
| an ambiguous class, an unsupported mock, or tests that the rubric lacks | `review_unit_tests` |
| the cluster's JUnit or Java is too old | `review_versions` |
| a dependency is unresolved | `review_imports`; for the whole class, `unproven_tests` |
"""

from __future__ import annotations

import math
import re
from collections.abc import Sequence

import attrs
import msgspec

from cluster.formatting import abbreviate
from cluster.source.java_text import find_words
from cluster.teaching.scoring.model import doubt_codes as codes
from cluster.teaching.scoring.model.assignment import Assignment, Environment, Role
from cluster.teaching.scoring.model.doubts import Answer, Doubt
from cluster.teaching.scoring.model.verdict import Verdict
from cluster.teaching.scoring.points.grades import Grade
from cluster.teaching.scoring.points.java_names import get_top_level_name
from cluster.teaching.scoring.points.protection import doubt_namesakes
from cluster.teaching.scoring.points.responses import ProgramOutcome, SubmissionResults, UnitResult
from cluster.teaching.scoring.points.rubric import Rubric, TestId
from cluster.teaching.scoring.points.source_roles import find_reachable, find_test_words
from cluster.wire.hints import JUNIT_LACKS, NEWER_JAVA
from cluster.wire.runtimes import feature_release

MISSING_PACKAGE = re.compile(r"package ([\w.$]+) does not exist")
LIBRARY_ANSWERS = (
    Answer("Let Maven resolve it, or put its jar into `lib` and list only the others under `dependencies`"),
    Answer("Nothing needs it", {"dependencies": []}),
)
_MOCK_LIMIT = re.compile(
    r"org\.mockito\.exceptions\.base\.MockitoException:\s*"
    r"(?:Unable to initialize @Spy annotated field \S+\s*)?"
    r"(?:Cannot mock/spy(?: (?:class|interface) (?P<type>\S+))?"
    r"|The used MockMaker \S+ does not support the creation of)"
)


def explain_unknown_points(grade: Grade, results: Sequence[ProgramOutcome]) -> Grade:
    """Add the reason to a grade that has no points because the cluster did not finish a test."""
    reasons = [result.message for result in results if result.message]
    reasons += [f"{test.name}: {test.message or test.verdict}" for test in grade.tests if test.share is None]
    return attrs.evolve(grade, trouble=reasons[0] if reasons else "")


def review_unit_tests(
    rubric: Rubric, grade: Grade, units: ProgramOutcome, unexpected: Sequence[TestId]
) -> Grade:
    """Withhold a grade, even a perfect one, if its unit tests may not have tested what the teacher meant."""
    if units.doubtful:
        doubt = doubt_namesakes(rubric.policy, rubric.assignment, units.doubtful)
        return attrs.evolve(grade, doubts=(*grade.doubts, doubt))
    tests = [test for test in units.unit_tests if not _is_own_mock_failure(rubric, test)]
    if limit := find_mock_limit(rubric.assignment, msgspec.structs.replace(units, unit_tests=tuple(tests))):
        return attrs.evolve(grade, points=None, trouble=limit)
    if unexpected and not rubric.is_from_solution:
        names = abbreviate([f"{unit.test_class}.{unit.method}" for unit in unexpected])
        answer = Answer("Add a solution in the folder `solution`, so that it defines the tests")
        cause = f"JUnit ran {names}, which the assignment's sources do not show"
        return withhold(grade, cause, answer, code=codes.UNPROVEN_TEST)
    return grade


def review_versions(
    rubric: Rubric, environment: Environment, grade: Grade, results: SubmissionResults
) -> Grade | None:
    """Withhold a grade if the cluster's JUnit or Java may have cost it points; None if they have not."""
    assignment = rubric.assignment
    if grade.points == grade.points_max:
        return None
    # The solution showed that the tests fit the cluster's JUnit, so a gap is the submission's doing.
    is_junit_verified = rubric.policy.is_protected and rubric.is_from_solution
    if not is_junit_verified and (gap := find_junit_gap(assignment, environment, results.list_all())):
        return withhold(grade, gap)
    if not _may_depend_on_errors(grade):
        return None
    used = max(map(feature_release, environment.jdks), default=0)
    keep = Answer(f"The course uses Java {used}, so the student is wrong", {"java": {"version": used}})
    if gap := find_preview_gap(environment, results.list_all()):
        return withhold(grade, gap, Answer("Install that JDK on the cluster"), keep)
    stated = assignment.settings.java_settings
    if stated.version or stated.release or 0 < (assignment.java_release or 0) <= (used or math.inf):
        return None  # the teacher has chosen a version that the cluster has: newer syntax is a mistake
    for result in results.list_public():
        if result.hint:
            jdks = (hint.parameters.get("java") for hint in result.hints if hint.code == NEWER_JAVA)
            newer = Answer("Install that JDK on the cluster, and set `java` to its version")
            if version := next(filter(None, jdks), None):
                newer = Answer(f"The course allows Java {version}", {"java": {"version": version}})
            return withhold(grade, result.student_hint, newer, keep)
    return None


def review_imports(
    rubric: Rubric, environment: Environment, grade: Grade, results: Sequence[ProgramOutcome]
) -> Grade:
    """Withhold a grade with lost points if the submission may need a dependency that is unresolved."""
    if not environment.unresolved or grade.points == grade.points_max or not _may_depend_on_errors(grade):
        return grade
    packages = _find_unknown_imports(rubric.assignment, results)
    cause = f"it needs {abbreviate(packages)}, which may be an unresolved dependency"
    return withhold(grade, cause, *LIBRARY_ANSWERS) if packages else grade


def withhold(grade: Grade, cause: str, *answers: Answer, code: str = codes.MISSING_LIBRARY) -> Grade:
    """Return a grade without points, and without its tests, whose verdicts would mislead."""
    doubts = [Doubt(cause, answers, code=code)] if answers and not grade.submission.is_reference else []
    return attrs.evolve(grade, points=None, tests=(), trouble=cause, doubts=(*grade.doubts, *doubts))


def _may_depend_on_errors(grade: Grade) -> bool:
    """Whether compile errors may have cost points. A test that ran into none has its true result."""
    did_not_run = {Verdict.COMPILE_ERROR, Verdict.NOT_RUN}
    return grade.points is None or any(test.verdict in did_not_run for test in grade.tests)


def find_junit_gap(
    assignment: Assignment, environment: Environment, results: Sequence[ProgramOutcome]
) -> str:
    """Describe what a test needs of JUnit and the cluster's version lacks; empty if there is nothing."""
    supplied = find_reachable(assignment.select(Role.PROVIDED, Role.FALLBACK), find_test_words(assignment))
    files = {source.name for source in (*assignment.select(Role.TEST), *supplied)}
    # An unknown annotation is dropped, so its test may fail in any way.
    failed = [result for result in results if result.verdict != Verdict.OK]
    hints = [
        hint for each in failed for hint in each.hints if hint.code == JUNIT_LACKS and hint.file in files
    ]
    if not hints:
        return ""
    unit = environment.unit
    remedy = "ask the cluster's operator for that version (`java.libraries.junit5`)"
    gap = f"the tests need a newer JUnit. {hints[0].message}"
    if not unit.junit_version:
        return f"{gap} Declare the version in pom.xml or build.gradle, or {remedy}"
    cause = f"The declared JUnit {unit.junit_version} is not used: {unit.junit_error.rstrip('.')}"
    return f"{gap} {cause}. Correct that, or {remedy}"


def find_preview_gap(environment: Environment, results: Sequence[ProgramOutcome]) -> str:
    """Return why preview features are missing, if that may be the cause of a compile error."""
    return environment.missing_preview if any("error: " in each.compiler_text for each in results) else ""


def list_missing_packages(compiler_output: str) -> list[str]:
    """Return the packages that javac missed. It also reports the unknown class of `Bank.rate.get()` so."""
    return sorted({name for name in MISSING_PACKAGE.findall(compiler_output) if name[0].islower()})


def _find_unknown_imports(assignment: Assignment, results: Sequence[ProgramOutcome]) -> list[str]:
    """Return the missing packages that the submission's own files name. It may use more than the solution."""
    supplied = {source.name for source in assignment.select(Role.TEST, Role.PROVIDED)}
    errors = (
        error for result in results if result.compilation for error in result.compilation.missing_packages
    )
    return list_missing_packages("\n".join(error.message for error in errors if error.file not in supplied))


def find_mock_limit(assignment: Assignment, result: ProgramOutcome) -> str:
    """Describe a test that failed because of the cluster's mock maker; empty if none did.

    Only the start of a trace is Mockito's: its messages and causes quote the submission's exceptions.
    """
    for test in result.unit_tests:
        if _MOCK_LIMIT.match(test.trace) and _uses_mockito(assignment):
            return (
                f"{test.name} mocks a final class, a static method or a constructor, which Mockito's "
                "subclass mock maker cannot do: mock an interface instead"
            )
    return ""


def _is_own_mock_failure(rubric: Rubric, test: UnitResult) -> bool:
    """Whether a protected test that can't mock a class simply fails, because the submission is the cause."""
    found = _MOCK_LIMIT.match(test.trace)
    mocks_own = get_top_level_name((found and found["type"]) or "") in rubric.policy.simple_names
    return rubric.policy.is_protected and (rubric.is_from_solution or mocks_own)  # a solution passed Mockito


def _uses_mockito(assignment: Assignment) -> bool:
    sources = assignment.select(Role.TEST, Role.PROVIDED, Role.FALLBACK)
    return any("mockito" in find_words(source.text) for source in sources)
