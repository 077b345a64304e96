"""The assignment model: what the reader of each layout produces, and all that grading consumes."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from enum import StrEnum

import attrs
import msgspec

from cluster.teaching.scoring.model.doubts import Notice
from cluster.teaching.scoring.model.files import Entry
from cluster.teaching.scoring.model.paths import matches_pattern
from cluster.teaching.scoring.model.problem import ContestProblem
from cluster.teaching.scoring.model.scheme import Launch, Scheme
from cluster.teaching.scoring.model.settings import JavaSettings, Settings
from cluster.teaching.scoring.model.style import Style

IN_TEST_FOLDER = "in the folder of the tests"
"""The reason for the role of a source that helps the tests."""

STARTER_TEST = "students write their tests in it"
"""The reason for the role of a test class that students complete."""

LEFT_OUT = "`leave_out`"
"""The reason for the role of a file that this setting names."""

DOCUMENT = "a document or build file"
UNNAMED = "nothing names it"
UNNEEDED = "no test needs it"
"""The reasons for which a file is no data file. Only a solution's runs show the last."""

ONLY_HIDDEN = "the solution needs it only in hidden tests"
ONLY_HIDDEN_CASES = "the solution needs it only in hidden input/output tests"
"""The reason for the role of a data file that no run of a visible input/output test has."""

ANY_FILE = ""
"""The path of an `OutputFile` with which a run of the solution returns every file that it writes."""


class Role(StrEnum):
    """The purpose of a file in an assignment."""

    TEST = "test"
    PROVIDED = "provided"
    """A source that every submission gets and cannot replace."""
    FALLBACK = "fallback"
    """A file that a submission gets if it has no version of its own; but see `Assignment.locked`."""
    STUDENT = "student"
    """A source that students write. The assignment's version is never compiled with a submission."""
    UNDECIDED = "undecided"
    """A source that may be provided or written by students: the submissions show which."""
    SOLUTION = "solution"
    FAULTY = "faulty version"
    DATA = "data"
    CASE = "input/output"
    LIBRARY = "library"
    CHECKER = "checker"
    INTERACTOR = "interactor"
    IGNORED = "ignored"
    STATEMENT = "statement"
    """Only in the list that teachers see: to the tests, such a file is `IGNORED`."""


@attrs.frozen
class FileRole:
    """The role of a file, by its path in the assignment, and the reason for it."""

    path: str
    role: Role
    reason: str


@attrs.frozen
class SourceFile:
    """A Java source of the assignment.

    Attributes:
        path: its path in the assignment.
        name: the path that the compiler expects, such as `shop/Cart.java`.
        types: simple names of its top-level types.
        inferred: the role comes from a heuristic, so it is verified before grading.
        in_main: it is in `src/main` of a project, where students own the files.
        module: the folder of its module.
    """

    path: str
    name: str
    text: str
    types: frozenset[str]
    role: Role
    reason: str
    inferred: bool = False
    in_main: bool = False
    module: str = ""


@attrs.frozen
class Call:
    """Java code whose outcome is a test's output: any statements, and then an expression.

    Attributes:
        classes: the qualified names of the solution's and the assignment's classes that it names.
        is_void: with the solution, it has no value.
    """

    text: str
    classes: tuple[str, ...] = ()
    is_void: bool = False


@attrs.frozen
class OutputFile:
    """A file that a program must write.

    Attributes:
        expected: None if any content is accepted, or if the solution has yet to define it.
        may_be_missing: the solution does not write it in this test, so it must be missing or empty.
    """

    path: str
    expected: bytes | None = None
    may_be_missing: bool = False


@attrs.frozen
class Case:
    """An input/output test.

    Attributes:
        expected: None if a checker or an interactor decides, or if any output is accepted.
        points: None for the default.
        aliases: further names by which settings may refer to it.
        launch: replaces the settings for starting the program and comparing its output.
        is_secret: its files are in `data/secret`, so it is hidden.
        main_class: replaces that of the settings. A submission may have it in another package.
        is_main_optional: if a submission lacks `main_class` or its `main`, its own entry point starts.
        call: replaces the program.
        input_path: the file in which the program finds `stdin`, in place of standard input.
        prompts: the start and the end of each prompt among the characters of `expected`.
        contains: the output may have further text.
        is_derived: the solution defines its expected output, or one of its files.
        ignores_stdout: only `output_files` are compared, so `expected` is None.
        converts_output: a program's outputs are converted as the expected ones were (`legacy_text`).
    """

    name: str
    args: tuple[str, ...] = ()
    stdin: bytes = b""
    expected: bytes | None = None
    points: float | None = None
    aliases: tuple[str, ...] = ()
    launch: Launch | None = None
    is_secret: bool = False
    main_class: str = ""
    is_main_optional: bool = False
    call: Call | None = None
    input_path: str = ""
    prompts: tuple[tuple[int, int], ...] = ()
    contains: bool = False
    is_derived: bool = False
    output_files: tuple[OutputFile, ...] = ()
    ignores_stdout: bool = False
    converts_output: bool = False

    @property
    def expected_outputs(self) -> tuple[bytes | None, ...]:
        """The expected contents of all that is compared: standard output, and then the files."""
        files = tuple(file.expected for file in self.output_files)
        return files if self.ignores_stdout else (self.expected, *files)

    @property
    def awaits_solution(self) -> bool:
        """Whether the solution has yet to define its output."""
        return self.is_derived and None in self.expected_outputs

    @property
    def needs_review(self) -> bool:
        """Whether its comparison accepts outputs that a worker rejects."""
        return bool(self.call or self.prompts or self.contains or self.converts_output)

    @property
    def is_plain(self) -> bool:
        """Whether a worker can run and judge it with the settings that all tests share."""
        uses_files = bool(self.input_path or self.output_files)
        return not (self.needs_review or self.main_class or uses_files or self.awaits_solution)


@attrs.frozen
class DataFile:
    """A data file of the assignment.

    Attributes:
        paths: its paths in the working directory: on the class path, then in the project if that differs.
        replaceable: it is among the students' own resources; see `Assignment.can_replace`.
        module: the folder of its module.
        is_secret: only the unit tests may open it.
        is_hidden: only hidden tests need it.
    """

    paths: tuple[str, ...]
    content: bytes
    replaceable: bool = False
    module: str = ""
    is_secret: bool = False
    is_hidden: bool = False

    def is_shown(self, patterns: Iterable[str]) -> bool:
        """Whether students see it in an exercise that shows these further files."""
        return self.replaceable or matches_pattern(self.project_path, patterns)

    @property
    def path(self) -> str:
        """The path at which every job has it. The other `paths` are aliases."""
        return self.paths[0]

    @property
    def module_path(self) -> str:
        return self.paths[-1]

    @property
    def project_path(self) -> str:
        """Its path in the assignment."""
        return self.module + self.module_path


@attrs.frozen
class ProvidedFiles:
    """The sources and data files of a checker, an interactor or a solution."""

    sources: Mapping[str, str] = attrs.Factory(dict)
    data: Mapping[str, bytes] = attrs.Factory(dict)


@attrs.frozen
class FaultyVersion:
    """A version of the solution that students' tests must catch; `sources` are those that differ, by name."""

    name: str
    points: float
    sources: Mapping[str, str]


@attrs.frozen
class Assignment:
    """The tests, files and settings by which submissions are graded.

    Attributes:
        layout: the name of the project layout, such as `Maven`.
        jars: contents by file name.
        build_files: paths of the teacher's Maven and Gradle files, which declare dependencies.
        folder: the path with which those begin.
        java_release: the Java release that the project declares, or None.
        source_root: the folder in which tests expect the students' sources.
        modules: the folders of the project's modules, if it has several.
        solution: the files of the reference solution.
        other_files: the roles of all files that are not among `sources`.
        problem: the rules of a problem package. It has the contents of `cases`, which are read on demand.
        scheme: the points that the course's own grading configuration gives.
        shown: for an exercise, patterns of further files that students see. None: they may have all files.
        faulty: the versions against which students' tests run. Verification removes the unusable ones.
        correct: the version with which those tests must pass. Verification builds it from the solution.
        style: Checkstyle's jars and configurations, once they are prepared for a cluster.
        output_folders: the empty folders with which input/output tests start.
        test_jars: the names of those of `jars` that neither input/output tests nor an exercise's Run get.
    """

    title: str
    settings: Settings
    layout: str
    sources: tuple[SourceFile, ...] = ()
    cases: tuple[Case, ...] = ()
    data: tuple[DataFile, ...] = ()
    jars: Mapping[str, bytes] = attrs.Factory(dict)
    build_files: tuple[str, ...] = ()
    java_release: int | None = None
    source_root: str = ""
    modules: tuple[str, ...] = ()
    checker: ProvidedFiles | None = None
    interactor: ProvidedFiles | None = None
    solution: tuple[Entry, ...] = ()
    other_files: tuple[FileRole, ...] = ()
    warnings: tuple[Notice, ...] = ()
    problem: ContestProblem | None = None
    scheme: Scheme | None = None
    folder: str = ""
    shown: tuple[str, ...] | None = None
    faulty: tuple[FaultyVersion, ...] = ()
    correct: ProvidedFiles | None = None
    style: Style | None = None
    output_folders: tuple[str, ...] = ()
    test_jars: tuple[str, ...] = ()

    def select(self, *roles: Role) -> list[SourceFile]:
        return [source for source in self.sources if source.role in roles]

    @property
    def source_texts(self) -> set[str]:
        """The texts of all sources, which show what a student has left unchanged."""
        return {source.text for source in self.sources}

    def list_types(self, *roles: Role) -> set[str]:
        """Return the simple names of the classes whose sources have one of these roles."""
        return {name for source in self.select(*roles) for name in source.types}

    def with_warnings(self, *warnings: Notice) -> Assignment:
        """Return the assignment with further warnings. Empty ones are skipped."""
        return attrs.evolve(self, warnings=(*self.warnings, *(each for each in warnings if each)))

    def with_settings(self, **changes: object) -> Assignment:
        """Return the assignment with other values for some keys of its settings."""
        return attrs.evolve(self, settings=msgspec.structs.replace(self.settings, **changes))

    def with_cases(self, changed: Iterable[Case]) -> Assignment:
        """Return the assignment with these tests in place of those of the same names."""
        by_name = {case.name: case for case in changed}
        return attrs.evolve(self, cases=tuple(by_name.get(case.name, case) for case in self.cases))

    def get_main_class(self, case: Case) -> str:
        """Return the class that a test starts; empty if each program's own entry point starts."""
        own = case.launch.main_class if case.launch else case.main_class
        return own or self.settings.common_main_class

    def list_unnamed(self) -> list[str]:
        """Return the paths of the files that are left out, although no solution shows them to be unneeded."""
        reasons = {UNNAMED} if self.solution else {UNNAMED, DOCUMENT}
        return [file.path for file in self.other_files if file.reason in reasons]

    def without_data(self, removed: DataFile) -> Assignment:
        return attrs.evolve(self, data=tuple(file for file in self.data if file is not removed))

    @property
    def data_paths(self) -> set[str]:
        """The paths at which programs find the data files."""
        return {path for file in self.data for path in file.paths}

    @property
    def locked(self) -> list[SourceFile]:
        """The supplied sources that a submission cannot replace. An exercise locks its fallback sources."""
        return self.select(Role.PROVIDED) if self.shown is None else self.select(Role.PROVIDED, Role.FALLBACK)

    def can_replace(self, file: DataFile) -> bool:
        """Return whether a submission's version of a data file takes precedence."""
        return file.replaceable and not matches_pattern(file.project_path, self.settings.provided_files)

    @property
    def tests(self) -> dict[str, str]:
        """The sources with unit tests, by name."""
        return {source.name: source.text for source in self.select(Role.TEST)}

    @property
    def files(self) -> list[FileRole]:
        """Every file with its role, sorted by path."""
        sources = (FileRole(source.path, source.role, source.reason) for source in self.sources)
        return sorted([*sources, *self.other_files], key=lambda file: file.path)


@attrs.frozen
class UnitOptions:
    """The options that the project's build and the tests' own timeouts add to requests for unit tests.

    Attributes:
        java, limits: fields of the request. Those of `assignment.yml` take precedence.
        limits_per_invocation: a test with several invocations has a timeout for each.
        junit_jars: the declared JUnit by file name, if it replaces the cluster's.
        junit_version: the declared version, if it is newer than the cluster's.
        junit_error: why that version is not used.
        shortfalls: the limits that may be lower than the tests allow, each with its verdict. Exercises do not
            store them.
    """

    java: Mapping[str, object] = attrs.Factory(dict)
    limits: Mapping[str, float] = attrs.Factory(dict)
    limits_per_invocation: bool = False
    junit_jars: Mapping[str, bytes] = attrs.Factory(dict)
    junit_version: str = ""
    junit_error: str = ""
    shortfalls: tuple[tuple[str, str], ...] = ()


@attrs.frozen
class Environment:
    """The JDK and libraries of a submission, apart from the assignment's files.

    Attributes:
        identity: everything on the cluster's side that can change a result; part of each cache key.
        files_max: files that the gateway accepts in one program.
        unresolved: why declared libraries are missing; empty if the cluster has them all.
        resolution_error: why dependencies were not resolved, even if the cluster's libraries replace them.
            These may lack a module, such as `mockito-junit-jupiter`.
        jdks: the versions of the JDK that the cluster has for it.
        share_jvm: the cluster lets tests share a JVM.
        missing_preview: why the preview features that the build enables are not available.
        unresolved_groups: Maven's groups of the missing libraries. Exercises do not store them.
    """

    java: JavaSettings
    identity: object
    files_max: int
    unresolved: str = ""
    resolution_error: str = ""
    jdks: tuple[str, ...] = ()
    share_jvm: bool = False
    unit: UnitOptions = attrs.Factory(UnitOptions)
    missing_preview: str = ""
    unresolved_groups: tuple[str, ...] = ()
