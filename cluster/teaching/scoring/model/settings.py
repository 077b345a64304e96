"""The file `assignment.yml`: what its keys mean, and how it is read."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from locale import locale_alias
from typing import Annotated, Any, Literal

import msgspec
from msgspec import UNSET, Meta, UnsetType

from cluster.api.returned_files import is_valid_name
from cluster.api.schemas import LibraryName, Lint
from cluster.config.schema_errors import NOT_A_KEY, faults, written
from cluster.config.section import Section
from cluster.config.yaml import Scalar, find_repeated_keys, one_line, read_scalars, with_lines
from cluster.errors import ConfigError
from cluster.teaching.migrations.assignment_yml import take_strict
from cluster.teaching.scoring.model.settings_errors import describe_fault
from cluster.teaching.scoring.model.typed_values import convert_scalars
from cluster.text_files import NotText, text_of

FILE = "assignment.yml"
_FILE_NAME = re.compile(r"assignment\.ya?ml(?:\.txt)?", re.IGNORECASE)
"""Windows and macOS ignore the case of names, and their editors may append a hidden `.txt`."""

ARGUMENT = "argument"
"""The value of `input_file` and `output_file` with which a program gets the file's path."""

ARGUMENT_FILE = "output.txt"
"""The path that `output_file: argument` passes. Further ones are `output2.txt` and so on."""

STDOUT = "stdout"
"""The entry of `output_file` that stands for standard output."""

OUTPUT_FILES_MAX = 20
MANUAL_PARTS_MAX = 20

_DATA_NAME = re.compile(r"(?:[\w-]+/)*[\w.-]*\w\.(?!java\Z)\w+")
_LOCALE = re.compile(r"[A-Za-z]{2,3}(?:[_-](?:[A-Za-z]{2}|[0-9]{3}))?")
_PART_NAME = re.compile(r"[^\x00-\x1f\x7f]{1,60}")
_CONTROL = re.compile(r"[\x00-\x1f\x7f]")

Points = Annotated[float, Meta(ge=0, le=1_000_000)]
Seconds = Annotated[float, Meta(gt=0)]
Size = Annotated[int, Meta(ge=1)]
LANGUAGE_TAG = "[A-Za-z]{2,3}(-[A-Za-z0-9]{1,8}){0,5}"
"""The form of BCP 47, such as `de` or `pt-BR`."""

ApiName = Annotated[str, Meta(pattern=r"^\S+\Z", max_length=300)]
SingleApiName = Annotated[str, Meta(max_length=300)]
"""`Settings.problems` checks its form: msgspec corrupts memory with a pattern in a union with a tuple."""
Names = tuple[Annotated[str, Meta(min_length=1)], ...]


class JavaSettings(Section, frozen=True):
    """The JDK, the options of its compiler by the names that `/v1/run` gives them, and the locale.

    Attributes:
        version: the JDK's feature release, such as 21. Default: as without `java`.
        release: compiles with the language and library of an older release, as `javac --release` does.
        preview: allows preview features, as `--enable-preview` does.
        lint: the compiler's warnings, as for `javac -Xlint`: `all`, names, or names with a hyphen to exclude
            them.
        parameters: keeps the names of parameters for reflection, as `javac -parameters` does.
        assertions: checks `assert` statements, as `java -ea` does. Default: only in unit tests, as in Maven.
        locale: the language and the country of programs in all tests and in Run, such as `de_DE`, which
            prints and reads decimal commas. Default: English; in unit tests, the build's.
    """

    version: int | UnsetType = UNSET
    release: int | UnsetType = UNSET
    preview: bool = False
    lint: tuple[Lint, ...] = ()
    parameters: bool = False
    assertions: bool | UnsetType = UNSET
    locale: str = ""

    @property
    def locale_properties(self) -> dict[str, str]:
        """The system properties that select `locale`."""
        language, _separator, country = self.locale.replace("-", "_").partition("_")
        return {"user.language": language.lower(), "user.country": country.upper()} if language else {}


class LimitSettings(Section, frozen=True):
    """Limits of each test, by the names that `/v1/run` gives them.

    Attributes:
        wall_s: wall-clock time, in seconds. If `cpu_s` is above its default, this default rises to twice
            `cpu_s`. Default: the cluster's.
        cpu_s: CPU time, in seconds. Default: the cluster's.
        memory_bytes: the size of the Java heap. Default: the cluster's.
        output_bytes: the size of standard output, and of standard error. Default: the cluster's, and for unit
            tests its maximum.
        processes: threads and processes together. Default: the cluster's.
        tmp_bytes: the size of the data files, and of the files that the program writes. Default: the
            cluster's.
        compile_s: the time for the compilation, in seconds. Default: the cluster's.
        stack_bytes: the stack of the main thread. Default: the cluster's.
    """

    wall_s: Seconds | UnsetType = UNSET
    cpu_s: Seconds | UnsetType = UNSET
    memory_bytes: Size | UnsetType = UNSET
    output_bytes: Size | UnsetType = UNSET
    processes: Size | UnsetType = UNSET
    tmp_bytes: Size | UnsetType = UNSET
    compile_s: Seconds | UnsetType = UNSET
    stack_bytes: Size | UnsetType = UNSET


class CompareSettings(Section, frozen=True):
    """The comparison of a program's output with the expected one.

    Attributes:
        mode: `lines` ignores white space at the ends of lines and of the output, `tokens` ignores all white
            space between words, and `exact` ignores nothing. `contains` looks for each expected line in the
            output, in their order. Default: `lines`, or `tokens` with a tolerance.
        relative: the relative tolerance for numbers. If both tolerances are given, one of them must hold.
        absolute: the absolute tolerance for numbers.
    """

    mode: Literal["lines", "exact", "tokens", "contains"] | UnsetType = UNSET
    relative: Annotated[float, Meta(ge=0)] = 0.0
    absolute: Annotated[float, Meta(ge=0)] = 0.0


class GroupSettings(Section, frozen=True):
    """Tests that earn points only together.

    Attributes:
        tests: their names. A test belongs to the first group that names it, so a final `"*"` takes all
            others.
        points: the points for passing all of them.
    """

    tests: str | Names
    points: Points

    @property
    def patterns(self) -> tuple[str, ...]:
        return _as_tuple(self.tests)


class RuleSettings(Section, frozen=True):
    """APIs that submissions must not use.

    Attributes:
        forbid: qualified names of packages, classes, methods and fields: of the JDK, of a library, or of the
            provided classes.
        allow: exceptions from this rule.
        penalty: the points that the rule costs, once for any number of uses. With 0, uses are only reported.
        message: a remark for the student, which follows each use.
    """

    forbid: SingleApiName | Annotated[tuple[ApiName, ...], Meta(min_length=1, max_length=1000)]
    allow: SingleApiName | Annotated[tuple[ApiName, ...], Meta(max_length=1000)] = ()
    penalty: Points | Literal["all"] = "all"
    message: Annotated[str, Meta(max_length=500)] = ""

    @property
    def forbidden(self) -> tuple[str, ...]:
        """The names of `forbid`, in one spelling."""
        return _list_apis(self.forbid)

    @property
    def allowed(self) -> tuple[str, ...]:
        """The names of `allow`, in one spelling."""
        return _list_apis(self.allow)


def overrides_scoring(settings: Settings) -> bool:
    """Whether assignment.yml gives the points, instead of the package."""
    return bool(settings.groups) or settings.points is not UNSET


def _as_tuple(names: str | tuple[str, ...]) -> tuple[str, ...]:
    return (names,) if isinstance(names, str) else names


def _list_apis(names: str | tuple[str, ...]) -> tuple[str, ...]:
    return tuple(re.sub("[#$]", ".", name.removesuffix(".*").removesuffix("()")) for name in _as_tuple(names))


class FaultySettings(Section, frozen=True):
    """The grading of students' tests against the versions in the folder `faulty`.

    Attributes:
        points: the points for catching each version, or the points by the versions' names.
        allow: packages, classes and members that the tests may use in addition, such as `org.mockito`.
        wrong_tests: the number of a student's tests that may fail with the solution. With more, the tests
            earn nothing. Also, a version with which one of them passes is not caught. Default: 2.
    """

    points: Points | dict[str, Points] = 1.0
    allow: Names = ()
    wrong_tests: Annotated[int, Meta(ge=0)] | UnsetType = UNSET


class InlineTest(Section, frozen=True):
    """An input/output test that is written in the file itself.

    Attributes:
        name: its name in results and in other settings. Default: its position among all input/output tests.
        args: the program's arguments.
        stdin: the program's input.
        expected: the correct output. Default: as `expected` at the top of the file says.
        points: its points, unless `points` at the top of the file has others. Default: 1.
        main_class: the class that it starts. Default: as `main_class` at the top of the file says.
        call: a call as in `calls`, in place of the program. It excludes `args`, `expected` and `main_class`.
    """

    name: str = ""
    args: tuple[str, ...] = ()
    stdin: str = ""
    expected: str | UnsetType = UNSET
    points: Points | UnsetType = UNSET
    main_class: str = ""
    call: str = ""


class StyleSettings(Section, frozen=True):
    """The grading of style with Checkstyle. Keys other than the first two replace the build's settings.

    Attributes:
        points: the points of a submission without violations.
        penalty: the points that each violation costs, until none for style are left. It needs `points`.
        config: a file of the assignment, `sun_checks.xml` or `google_checks.xml`. Without a build file, this
            key is enough to run Checkstyle. Default: the build's.
        suppressions: a file of suppressions. Default: the build's.
        properties: values for the `${…}` in the configuration. Default: the build's.
        version: Checkstyle's version. Default: that of the plugin or of Gradle's wrapper, else 10.24.0.
        severity: the lowest severity that is a violation. Lower ones are listed as notices. Default: `error`,
            or `warning` without a plugin.
        tests: checks the students' own tests too. Default: the build's.
        exclude: Ant patterns of further sources that are not checked.
    """

    points: Points = 0.0
    penalty: Points = 1.0
    config: str = ""
    suppressions: str = ""
    properties: dict[str, str] = msgspec.field(default_factory=dict)
    version: str = ""
    severity: Literal["error", "warning", "info"] | UnsetType = UNSET
    tests: bool | UnsetType = UNSET
    exclude: Names = ()


class Settings(Section, frozen=True):
    """The keys of `assignment.yml`; all may be left out.

    The manual's reference is generated from the docstrings of this class and its sections. A final
    `Default: ….` replaces the field's own default there.

    Attributes:
        title: the assignment's name in results and in the gradebook. Default: the folder's name.
        language: the statement's language, such as `de` or `pt-BR`, in which screen readers pronounce it.
            Default: English.
        java: the JDK's version, or the JDK with options. `javacluster runtimes` lists the versions. Default:
            the cluster's, unless the project needs a newer one.
        libraries: libraries of the cluster, in addition to those that the sources import. `javacluster
            runtimes` lists them.
        limits: the limits of each test. They take precedence over the tests' timeouts and the build's `-Xmx`
            and `-Xss`. Default: the cluster's.
        main_class: the class that input/output tests start, or the classes by the tests' names, of which the
            first match counts. Default: a provided class if the solution's run starts it, else the
            submission's.
        calls: Java expressions whose values must be those of the solution. They are named `call 1` and so on.
        inputs: further input files, whose names do not show that they are inputs.
        input_file: `argument` passes the path of each input file to `main`. With a name such as `input.txt`,
            the program finds its input in that file. Default: the input is standard input.
        output_file: the file that is compared instead of standard output. `argument` passes its path to
            `main`, after the other arguments. A list names several files, and `stdout` in it keeps standard
            output. Default: only standard output is compared.
        dialogs: with `console`, the dialogs of `JOptionPane` print to standard output in input/output tests,
            and each question reads one line of the input. Unit tests have no dialogs.
        expected: the output of `tests` without `expected`: that of the `solution`, or `any`. If you write
            `solution`, it also applies to inputs that a checker judges, and to each file that is named like
            an input. Default: `solution`, unless a checker or an interactor judges.
        prompts: the prompts in the expected outputs, which a submission may word differently or omit. `*`
            stands for any text within a line.
        tests: input/output tests, in addition to those in files such as `1.in` and `1.out`.
        compare: the comparison of outputs: a mode, or a mode with tolerances for numbers. Default: `lines`.
        checker: a Java source, or a folder of them, that judges each output. It excludes `compare` and
            `interactor`.
        interactor: a Java source, or a folder of them, that exchanges input and output with the submission,
            and judges it. It excludes `compare` and `checker`.
        stop: skips the input/output tests after the first that fails.
        share_jvm: `false` gives each input/output test a JVM of its own. That is slower, but the tests' times
            are comparable.
        points: the points of each test, or the points by the tests' names, of which the first match counts.
            Default: those of the test's tag or annotation, else 1.
        points_per_invocation: each invocation of a parameterized, repeated or dynamic test earns the test's
            points. Default: only in PrairieLearn's tests.
        ignore_annotations: annotations that are removed from your tests and provided classes, such as
            `Disabled`, or those of another grader.
        groups: tests that earn points only together.
        confirmed: the subjects of doubts for which you confirm that all is as you intend. Each doubt that
            can be confirmed prints its subject.
        out_of: the maximum grade. The total of all tests and other parts is scaled to it. Default: no
            scaling.
        manual: parts that a person marks, with their points, such as `{Design: 20, Comments: 10}`. They add
            to the tests' points, which `out_of` scales to the rest.
        files: all data files that programs get; unit tests also get the others that they name. Default: those
            that the tests need.
        leave_out: files that are ignored, such as notes or a second solution.
        student_files: sources that students write. The assignment's version of a listed source is never
            compiled with a submission. Default: inferred.
        provided_files: sources and resources that every submission gets and cannot replace. Default:
            inferred.
        test_files: sources with unit tests that are not recognised as such, or that the build excludes.
        solution: the folder of the reference solution. Default: `solution`.
        jars: jar files, in addition to those at the top, in `lib` or `libs`, or named by the project.
        dependencies: Maven coordinates of the form `GROUP:ARTIFACT:VERSION`, which replace those of the build
            file. Default: the build's.
        hidden: tests of which students see only the name, the verdict and the points.
        sealed: in an exercise, students learn nothing about the `hidden` tests, and get no points, until you
            release the results.
        protected: a list names the APIs that the task needs in addition, such as `[reflection]`. `false`
            means `unprotected: true`. Default: protected, with the harmless APIs that your own code uses.
        unprotected: turns protection off, as `--unprotected` does. A submission can then forge the results of
            unit tests, and use all your classes. It excludes `protected`.
        name: the exercise's name on the gateway, unless `publish` has `--name`. Default: the name of the
            folder or the zip file.
        show: further files that students see but cannot change, such as a data file. `--show` adds to them.
        keep_files: `publish` stores the whole folder on the gateway, with the solution, as with
            `--keep-files`.
        on_forbidden: with `stub`, the use of a forbidden API fails the tests that reach it; with `refuse`,
            all of them. Default: a doubt about each student whose points depend on a forbidden use.
        strict: no key of the file. Grading sets it once `trusted` has each class that a submission may use.
            Stored exercises have it under this name, and 0.11.0 reads it there.
        trusted: further classes of yours that submissions may use, each with its package, and packages and
            classes of jars. Default: inferred.
        writable_files: data files that may change while protected tests run, beside those that change in
            the solution's run. If the tests read no file themselves, all data files may change.
        submitted_classes: all classes that students write. Only these can hide a class of the JDK or replace
            one of a jar. Default: those of the solution and the starter code.
        rules: APIs that submissions must not use.
        faulty: the grading of students' own tests. Default: on if the folder `faulty` has versions of the
            solution.
        style: the grading of style; `false` turns Checkstyle off. Default: it runs if the build has it, and
            costs no points.
    """

    title: str = ""
    java: int | JavaSettings = JavaSettings()
    libraries: tuple[LibraryName, ...] = ()
    limits: LimitSettings = LimitSettings()
    main_class: str | dict[str, str] = ""
    tests: tuple[InlineTest, ...] = ()
    compare: Literal["lines", "exact", "tokens", "contains"] | CompareSettings = CompareSettings()
    checker: str = ""
    interactor: str = ""
    stop: bool = False
    share_jvm: bool = True
    points: Points | dict[str, Points] | UnsetType = UNSET
    groups: tuple[GroupSettings, ...] = ()
    out_of: Points | UnsetType = UNSET
    files: Names | UnsetType = UNSET
    leave_out: Names = ()
    student_files: Names = ()
    provided_files: Names = ()
    test_files: Names = ()
    solution: str = ""
    jars: Names = ()
    dependencies: Names | UnsetType = UNSET
    hidden: Names = ()
    protected: bool | Names = False
    on_forbidden: Literal["stub", "refuse"] | UnsetType = UNSET
    trusted: Names = ()
    submitted_classes: Names | UnsetType = UNSET
    rules: tuple[RuleSettings, ...] = ()
    faulty: FaultySettings | UnsetType = UNSET
    style: bool | StyleSettings | UnsetType = UNSET
    writable_files: Names = ()
    strict: Annotated[bool, NOT_A_KEY] = False
    calls: Names = ()
    inputs: Names = ()
    input_file: str = ""
    expected: Literal["solution", "any"] | UnsetType = UNSET
    prompts: Names = ()
    output_file: str | Names = ""
    dialogs: Literal["none", "console"] = "none"
    language: str = ""
    name: str = ""
    show: Names = ()
    unprotected: bool = False
    keep_files: bool = False
    confirmed: Names = ()
    points_per_invocation: bool | UnsetType = UNSET
    ignore_annotations: Names = ()
    manual: dict[str, Points] = msgspec.field(default_factory=dict)
    sealed: bool = False

    @property
    def outputs(self) -> tuple[str, ...]:
        """The entries of `output_file`."""
        return _as_tuple(self.output_file or ())

    @property
    def output_arguments(self) -> tuple[str, ...]:
        """The paths that `output_file` passes to `main`."""
        further = (f"output{number}.txt" for number in range(2, self.outputs.count(ARGUMENT) + 1))
        return (ARGUMENT_FILE, *further) if ARGUMENT in self.outputs else ()

    @property
    def output_paths(self) -> tuple[str, ...]:
        """The files that are compared, in the order of `output_file`."""
        arguments = iter(self.output_arguments)
        files = [entry for entry in self.outputs if entry != STDOUT]
        return tuple(next(arguments) if entry == ARGUMENT else entry.removeprefix("./") for entry in files)

    @property
    def java_settings(self) -> JavaSettings:
        """The keys below `java`."""
        return self.java if isinstance(self.java, JavaSettings) else JavaSettings(version=self.java)

    @property
    def comparison(self) -> CompareSettings:
        """The keys below `compare`."""
        return self.compare if isinstance(self.compare, CompareSettings) else CompareSettings(self.compare)

    @property
    def common_main_class(self) -> str:
        """The class that all input/output tests without their own start; empty if there is none."""
        return self.main_class if isinstance(self.main_class, str) else ""

    @property
    def style_settings(self) -> StyleSettings:
        """The keys below `style`."""
        return self.style if isinstance(self.style, StyleSettings) else StyleSettings()

    def problems(self) -> list[str]:
        """Return the problems that the schema does not find, such as contradictions."""
        return [*self._check_general(), *self._check_cases(), *self._check_outputs(), *self._check_manual()]

    def _check_general(self) -> Iterator[str]:
        if self.language and not re.fullmatch(LANGUAGE_TAG, self.language):
            yield "$.language: expected the code of the statement's language, such as `de` or `pt-BR`"
        if self.java_settings.locale and not _LOCALE.fullmatch(self.java_settings.locale):
            yield "$.java.locale: expected the codes of a language and a country, such as `de_DE`"
        if self.unprotected and self.protected is not False:
            yield "$.unprotected: it contradicts `protected`: leave out one of them"
        if self.checker and self.interactor:
            yield "$.checker: an interactor judges by itself: leave out one of them"
        if (self.checker or self.interactor) and self.compare != CompareSettings():
            yield "$.compare: a checker or an interactor judges by itself: leave out `compare`"
        compare = self.comparison
        if compare.mode in {"lines", "exact", "contains"} and (compare.relative or compare.absolute):
            yield "$.compare.mode: tolerances need `mode: tokens`"
        if self.style_settings.penalty != StyleSettings().penalty and not self.style_settings.points:
            yield "$.style.penalty: it is taken from the points for style: set `points` too"
        for at, rule in enumerate(self.rules):
            for key, names in (("forbid", rule.forbid), ("allow", rule.allow)):
                if isinstance(names, str) and not re.fullmatch(r"\S+", names):
                    yield f"$.rules[{at}].{key}: write a single name without spaces, or a list as in `[a, b]`"

    def _check_manual(self) -> Iterator[str]:
        if len(self.manual) > MANUAL_PARTS_MAX or not all(map(_PART_NAME.fullmatch, self.manual)):
            yield f"$.manual: name at most {MANUAL_PARTS_MAX} parts, each with 1 to 60 characters"
        for name, points in self.manual.items():
            if not points:
                yield f"{written(('manual', name))}: give this part more than 0 points"
        if self.out_of is not UNSET and self.out_of < (total := sum(self.manual.values())):
            yield f"$.out_of: it includes the {total:g} points of marked parts: raise it, or lower those"

    def _check_cases(self) -> Iterator[str]:
        """Yield the contradictions among the keys of input/output tests."""
        if self.prompts and (self.checker or self.interactor):
            yield "$.prompts: a checker or an interactor judges by itself: leave out `prompts`"
        if self.prompts and self.comparison.mode in {"exact", "contains"}:
            yield f"$.prompts: they do not apply to `compare: {self.comparison.mode}`: leave out one of them"
        if not all(prompt.replace("*", "").strip() for prompt in self.prompts):
            yield "$.prompts: a prompt needs some text besides `*`"
        if self.interactor and self.expected == "solution":
            yield "$.expected: an interactor has no expected output: leave out one of them"
        if self.interactor and self.input_file:
            yield "$.input_file: only the interactor gets the input: leave out one of them"
        if self.input_file not in {"", ARGUMENT} and not is_file_name(self.input_file):
            yield f"$.input_file: write `{ARGUMENT}`, or a name with an extension, such as `input.txt`"
        for number, test in enumerate(self.tests):
            if test.call and (test.args or test.main_class or test.expected is not UNSET):
                yield f"$.tests[{number}].call: leave out `args`, `expected` and `main_class`"

    def _check_outputs(self) -> Iterator[str]:
        paths = self.output_paths
        if paths and (self.checker or self.interactor):
            yield "$.output_file: a checker or an interactor gets only standard output: leave out one of them"
        if paths and self.prompts and STDOUT not in self.outputs:
            yield f"$.prompts: they apply to standard output: add `{STDOUT}` to `output_file`, or remove them"
        if not all(map(is_output_path, paths)):
            yield (
                f"$.output_file: write `{ARGUMENT}`, a relative path without wildcards such as `plan.txt`, "
                f"or a list such as `[plan.txt, {STDOUT}]`"
            )
        if len(set(paths)) < len(paths) or len(paths) > OUTPUT_FILES_MAX:
            yield f"$.output_file: name each file once, and at most {OUTPUT_FILES_MAX} files"


def is_file_name(text: str) -> bool:
    """Whether a text looks like the path of a data file, as `input_file` requires."""
    return _DATA_NAME.fullmatch(text) is not None


def is_output_path(text: str) -> bool:
    """Whether a worker can return exactly this file. `*` and `?` would be wildcards."""
    return is_valid_name(text) and "*" not in text and "?" not in text


def find_settings_file(paths: Iterable[str]) -> str:
    """Return the name of the settings file among a folder's paths; empty if there is none."""
    names = filter(_FILE_NAME.fullmatch, paths)
    return min(names, key=lambda name: (name != FILE, name != "assignment.yaml", name), default="")


def read_settings(data: bytes, name: str = FILE, warnings: list[str] | None = None) -> Settings:
    """Decode and check the file. A key may be repeated only with the same value.

    Raises:
        ConfigError: with one line per problem, each with its line in the file.
    """
    try:
        text = text_of(data)
        raw = read_scalars(text)
    except (NotText, ConfigError) as error:
        raise ConfigError(f"{name}: {one_line(error)}") from error
    if raw is None or (isinstance(raw, Scalar) and raw.value is None):
        return Settings()
    if not isinstance(raw, dict):
        raise ConfigError(f"{name}: expected settings such as `java: 21`")
    problems = [key.problem for key in find_repeated_keys(text)]
    if not problems:
        doubts: list[str] = []
        settings, problems = _convert(convert_scalars(raw, Settings, doubts), doubts)
        if not problems:
            doubts += _check_unusual_values(settings)
            if warnings is not None:
                warnings += (f"{name}: {doubt.removeprefix('$.')}" for doubt in with_lines(doubts, text))
            return msgspec.structs.replace(settings, title=_join_lines(settings.title))
        problems = with_lines(problems, text)
    raise ConfigError(*(f"{name}: {problem.removeprefix('$.')}" for problem in problems))


def _join_lines(text: str) -> str:
    """Return a text as one line: a block such as `title: >` has line breaks."""
    return " ".join(filter(None, map(str.strip, _CONTROL.split(text))))


def _convert(document: dict[str, Any], doubts: list[str]) -> tuple[Settings, list[str]]:
    try:
        is_strict = take_strict(document, doubts)
        settings = msgspec.convert({**document, "strict": is_strict}, Settings)
    except ConfigError as error:
        return Settings(), list(error.problems)
    except msgspec.ValidationError as error:
        problems = [describe_fault(fault) for fault in faults(document, Settings)]
        message, _at, place = str(error).partition(" - at `")
        return Settings(), problems or [f"{place.rstrip('`') or '$'}: {message}"]
    if document.get("protected") is False:
        settings = msgspec.structs.replace(settings, unprotected=True)
    return settings, settings.problems()


def _check_unusual_values(settings: Settings) -> Iterator[str]:
    for entry in settings.outputs:
        if entry.lower() in {"none", "null", "~"}:
            yield (
                f"$.output_file: programs must write a file called `{entry}`: to compare only standard "
                f"output, remove the key. If that is the file's name, write `./{entry}`"
            )
    # Java accepts any code, such as `dk`, which is a country's.
    language = settings.java_settings.locale_properties.get("user.language")
    if language and not any(name.startswith(f"{language}_") for name in locale_alias.values()):
        yield f"$.java.locale: `{language}` is no known language, so programs may use English formats"
