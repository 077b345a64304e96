"""The parts of a gateway's response that grading reads and caches.

These types select from those of `cluster.api.schemas`, under the same names of fields. They are not those
types, because a field that they lack, such as a unit test's standard error, can reach no feedback.
"""

from __future__ import annotations

import base64
from collections.abc import Sequence
from functools import reduce

import msgspec
from msgspec.structs import replace

from cluster.formatting import abbreviate
from cluster.io_tests.outputs import read_output
from cluster.teaching.scoring.model.verdict import LOST, Verdict
from cluster.wire.file_uses import UsedFile
from cluster.wire.hints import JAVAFX, NEEDS_DISPLAY, Hint, quote_code
from cluster.wire.jobs import IGNORED_TEST_CODE, MOVED_PACKAGE_CODE, OmittedFile, SourceLine
from cluster.wire.uses import UseReport

OUTPUT_MAX = 4000
"""Characters of a program's output that are kept."""

ERROR_MARK = ": error:"
"""Follows the place in each error of javac. Cached results have its text, but not all its diagnostics."""

_MISSING_PACKAGE = "compiler.err.doesnt.exist"
_KEPT_CODES = frozenset({MOVED_PACKAGE_CODE, IGNORED_TEST_CODE, _MISSING_PACKAGE})


class Diagnostic(msgspec.Struct, frozen=True, omit_defaults=True):
    """One message about the sources."""

    code: str = ""
    message: str = ""
    file: str = ""


class Compilation(msgspec.Struct, frozen=True, omit_defaults=True):
    """The compiler's messages, and for `Task.review` the class that was started."""

    text: str = ""
    diagnostics: tuple[Diagnostic, ...] = ()
    main_class: str = ""

    @property
    def notes(self) -> tuple[str, ...]:
        """The worker's own notes, such as that it moved the program to the tests' package."""
        return tuple(each.message for each in self.diagnostics if each.code == MOVED_PACKAGE_CODE)

    @property
    def ignored_tests(self) -> tuple[str, ...]:
        """The warnings about test methods that JUnit does not run."""
        return tuple(each.message for each in self.diagnostics if each.code == IGNORED_TEST_CODE)

    @property
    def missing_packages(self) -> tuple[Diagnostic, ...]:
        """The errors about packages that do not exist."""
        return tuple(diagnostic for diagnostic in self.diagnostics if diagnostic.code == _MISSING_PACKAGE)


class Reason(msgspec.Struct, frozen=True, omit_defaults=True):
    """A way in which a submission could influence its unit tests; see `UnverifiedReason` of the HTTP API.

    Attributes:
        is_starter: all its uses are in unchanged starter code.
        is_mention: the source names this class of the tests. A stub for that has a compile error's verdict.
    """

    kind: str
    file: str
    line: int
    api: str
    message: str = ""
    allowed: bool = False
    stubbed: bool = False
    others: tuple[SourceLine, ...] = ()
    is_starter: bool = False
    is_mention: bool = False

    @property
    def places(self) -> tuple[SourceLine, ...]:
        """Each known use."""
        return (SourceLine(self.file, self.line), *self.others)

    @property
    def stops_tests(self) -> bool:
        """Whether no protected test runs because of it."""
        return not (self.allowed or self.stubbed)

    def describe(self) -> str:
        """Return place, cause and remedy."""
        return f"{self.file}:{self.line}: {self.message}"


def summarize_reasons(reasons: Sequence[Reason]) -> str:
    """Return the first APIs with their places, in one line."""
    return abbreviate([f"{reason.api} ({reason.file}:{reason.line})" for reason in reasons])


class WrittenFile(msgspec.Struct, frozen=True):
    """A file that a run has returned."""

    name: str
    base64: str


class CaseResult(msgspec.Struct, frozen=True, omit_defaults=True):
    """The result of one input/output test.

    Attributes:
        value: what `run()` returned, which takes the place of standard output.
        main_class: the class that was started. Grading adds it to the solution's runs.
        stack: where its threads were at the time limit.
    """

    verdict: Verdict
    detail: str = ""
    message: str = ""
    stdout: str = ""
    stderr: str = ""
    points: float | None = None
    points_max: float | None = None
    wall_s: float = 0.0
    cpu_s: float = 0.0
    score: float | None = None
    stdout_base64: str = ""
    stdout_truncated: bool = False
    value: str | None = None
    main_class: str = ""
    files: tuple[WrittenFile, ...] = ()
    files_omitted: tuple[OmittedFile, ...] = ()
    stack: str | None = None

    @property
    def written(self) -> dict[str, bytes]:
        """The contents of `files` by name."""
        return {file.name: base64.b64decode(file.base64) for file in self.files}

    @property
    def output(self) -> bytes:
        """The text that is compared with the expected output."""
        return read_output(self)


_PRIMITIVES = dict(
    zip("BCDFIJSZ", ("byte", "char", "double", "float", "int", "long", "short", "boolean"), strict=True)
)


def _simplify_type(name: str) -> str:
    """Return `Inner` for `Outer$Inner`, `int[]` for `[[I`, and `String[]` for `String;`."""
    element = name.lstrip("[")
    if element != name:
        element = _PRIMITIVES.get(element) or element.removeprefix("L")
    element = element.removesuffix(";")
    return element.rpartition("$")[2] + ("" if element == name else "[]")


class UnitResult(msgspec.Struct, frozen=True, omit_defaults=True):
    """One unit test."""

    test_class: str = msgspec.field(name="class")
    name: str
    verdict: Verdict
    display_name: str = ""
    tags: tuple[str, ...] = ()
    message: str = ""
    expected: str | None = None
    actual: str | None = None
    trace: str = ""
    stdout: str = ""
    wall_s: float = 0.0
    points: float = 0.0
    points_max: float = 0.0
    stack: str = ""
    invocations: int | None = None
    invocations_passed: int = 0

    @property
    def is_failure(self) -> bool:
        """Whether it neither passed nor was skipped."""
        return self.verdict not in {Verdict.PASSED, Verdict.SKIPPED}

    @property
    def method(self) -> str:
        """Its name without the parameters."""
        return self.name.partition("(")[0]

    @property
    def signature(self) -> str:
        """Its name in the form of `DeclaredTest.signature`. JUnit gives binary names of types."""
        method, _parenthesis, types = self.name.removesuffix(")").partition("(")
        return f"{method}({', '.join(map(_simplify_type, types.split(', ')))})"

    @property
    def is_class_failure(self) -> bool:
        """Whether this is the failure of a whole class, not the result of a test method."""
        is_warning = self.test_class == "junit.framework.TestSuite$1"  # JUnit 3 could not create a test
        return not self.name or self.name.startswith("initializationError") or is_warning

    @property
    def discovery_timed_out(self) -> bool:
        """Whether JUnit's discovery of this class timed out, as on an overloaded host.

        A trace shows that the submission may be the cause, as by an exception or a loop.
        """
        return not self.name and self.verdict == Verdict.TIME_LIMIT and not self.trace


class VariantResult(msgspec.Struct, frozen=True, omit_defaults=True):
    """The runs of unit tests with one variant of their files. The tests have only verdicts and times."""

    status: str
    tests: tuple[UnitResult, ...] = ()


class ProgramOutcome(msgspec.Struct, frozen=True, omit_defaults=True):
    """The result of a program.

    Attributes:
        left_out: names of the program's files that did not count.
        opened_files: the tests' secret files that it opened, or tried to open.
        file_uses: the files that the job used, if its request watches them.
        hint: cause and remedy of an error, such as the newer Java release that it calls for.
        unverified: None if the program was not analyzed: it has no unit tests, or they did not compile.
        namesakes: its classes that share a name with a JDK class that the tests see. Grading adds them.
        doubtful: those of them for which the assignment does not say which class the tests mean.
        hidden: qualified names of all classes and members that it hides from the tests. Grading adds them.
        report: the output of a tool that `Task.review` kept whole. The tool limits its size.
        uses: for code rules. None if they were not asked for, or if the compiler did not finish.
        public_uses: those of the run without secret files, if `uses` come from another. Grading adds them.
        host_fault: that of the `JobFailure` with which the job ended. Grading adds it.
        is_too_large: the gateway refused the job for its size. Grading adds it.
    """

    verdict: Verdict
    message: str = ""
    compilation: Compilation | None = None
    runs: tuple[CaseResult, ...] = ()
    unit_tests: tuple[UnitResult, ...] = ()
    left_out: tuple[str, ...] = ()
    hint: str = ""
    library_hint: str = ""
    unverified: tuple[Reason, ...] | None = None
    namesakes: tuple[str, ...] = ()
    doubtful: tuple[str, ...] = ()
    hidden: tuple[str, ...] = ()
    hints: tuple[Hint, ...] = ()
    report: str = ""
    uses: UseReport | None = None
    variants: tuple[VariantResult, ...] = ()
    public_uses: UseReport | None = None
    host_fault: str = ""
    is_too_large: bool = False
    opened_files: tuple[str, ...] = ()
    file_uses: tuple[UsedFile, ...] = ()

    @property
    def compiler_text(self) -> str:
        return self.compilation.text if self.compilation else ""

    @property
    def has_compile_errors(self) -> bool:
        """Whether javac reported an error. The unit tests that do not reach it may still have run."""
        return ERROR_MARK in self.compiler_text

    @property
    def student_hint(self) -> str:
        """The hint about what the cluster lacks, without the remedy for a teacher or an operator."""
        # In input/output tests, the note about a missing screen depends on the assignment's `dialogs`.
        codes = {JAVAFX, NEEDS_DISPLAY} if self.unit_tests else {JAVAFX}
        about_windows = next((hint.message for hint in self.hints if hint.code in codes), "")
        text = self.hint or self.library_hint or about_windows
        for hint in self.hints:
            if text.startswith(hint.message):  # the remedy follows
                return quote_code(hint.message)
        return quote_code(text)

    @property
    def has_slow_compilation(self) -> bool:
        """Whether the compiler timed out, if only on one of the workers that share its tests."""
        return any(run.detail == "compile" for run in self.runs)

    @property
    def is_lost(self) -> bool:
        """Whether the cluster gave up before it reported a unit test, or all input/output tests."""
        return self.verdict in LOST and not self.unit_tests and not self.variants

    @property
    def unfinished(self) -> str:
        """Why the result is incomplete through no fault of the program; empty if it is complete."""
        for test in self.unit_tests:
            if test.discovery_timed_out:
                return f"JUnit did not list the tests of {test.test_class}: {test.message}"
        has_run = self.unit_tests or (self.runs and not self.has_slow_compilation)
        if has_run or self.verdict in {Verdict.OK, Verdict.COMPILE_ERROR}:
            return ""
        return self.message or self.verdict


class SubmissionResults(msgspec.Struct, frozen=True):
    """The results of the jobs of one submission.

    Attributes:
        unit_tests: that of all unit tests; None if there are none.
        visible_tests: that of the visible unit tests alone; None if no unit test is hidden.
        cases: those of the input/output tests.
    """

    unit_tests: ProgramOutcome | None
    visible_tests: ProgramOutcome | None
    cases: Sequence[ProgramOutcome]

    def list_all(self) -> list[ProgramOutcome]:
        return [result for result in (self.unit_tests, self.visible_tests, *self.cases) if result]

    @property
    def units(self) -> ProgramOutcome:
        """The result of all unit tests; an empty one if there are none."""
        return self.unit_tests or ProgramOutcome(Verdict.OK)

    def list_public(self) -> list[ProgramOutcome]:
        """Return the results of the jobs without hidden unit tests. Feedback may quote only these."""
        units = self.visible_tests or self.unit_tests
        return [result for result in (units, *self.cases) if result]


class JobFailure(msgspec.Struct, frozen=True, omit_defaults=True):
    """Why a job has no result, or only a part of one.

    Attributes:
        path: the place in the request that is the reason, if any.
        code: that of the gateway's `Problem`, by which the client finds a missing jar.
    """

    detail: str = ""
    status: int = 0
    path: str = ""
    result: ProgramOutcome | None = None
    host_fault: str = ""
    code: str = ""


class Job(msgspec.Struct, frozen=True):
    """A job as `/v1/jobs` shows it."""

    job: str
    status: str
    result: ProgramOutcome | None = None
    problem: JobFailure | None = None


class Accepted(msgspec.Struct, frozen=True):
    """The response to one program of a batch: the job's id, or the problem."""

    job: str = ""
    problem: JobFailure | None = None
    retry_after_s: float = 0.0


def merge_uses(reports: Sequence[UseReport | None]) -> UseReport | None:
    """Return the uses of several jobs of a program; None if one is unknown, or if there is no job."""
    known = [report for report in reports if report is not None]
    return reduce(UseReport.merge, known) if known and len(known) == len(reports) else None


def truncate(result: ProgramOutcome, *, keeps_output: bool = False) -> ProgramOutcome:
    """Drop the fields that no report shows, and truncate long output unless it is to be kept."""
    if compilation := result.compilation:
        kept = tuple(diagnostic for diagnostic in compilation.diagnostics if diagnostic.code in _KEPT_CODES)
        compilation = replace(compilation, diagnostics=kept, main_class="")
    runs = result.runs
    if not keeps_output:
        bare = (replace(run, stdout_base64="", value=None, files=(), files_omitted=()) for run in runs)
        runs = tuple(
            replace(run, stdout=run.stdout[:OUTPUT_MAX], stderr=run.stderr[:OUTPUT_MAX]) for run in bare
        )
    tests = (
        replace(each, stdout=each.stdout[:OUTPUT_MAX], trace=each.trace[:OUTPUT_MAX])
        for each in result.unit_tests
    )
    return replace(result, compilation=compilation, runs=runs, unit_tests=tuple(tests))
