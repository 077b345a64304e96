"""Reads the points of GitHub Classroom's autograding, from `autograding.json` or from a workflow.

Each test of such a file is a shell command, and gives its points all or nothing.
"""

from __future__ import annotations

import html
import re
from collections.abc import Mapping, Sequence
from itertools import count

import attrs
import msgspec

from cluster.config.yaml import one_line, read_yaml, warn_of_repeated_keys
from cluster.errors import ConfigError
from cluster.formatting import abbreviate
from cluster.source.java_text import ENDING, find_main_classes
from cluster.teaching.assignments.classroom.commands import Program, Reader, Unsupported, parse_command
from cluster.teaching.assignments.classroom.javascript_regex import InvalidPattern, translate_regex
from cluster.teaching.scoring.model import doubt_codes as codes
from cluster.teaching.scoring.model.assignment import Case
from cluster.teaching.scoring.model.doubts import Answer, Doubt, Notice, confirm
from cluster.teaching.scoring.model.scheme import (
    Comparison,
    Criterion,
    Launch,
    Scheme,
    Selection,
    doubt_ungraded,
)
from cluster.teaching.scoring.model.settings import Points
from cluster.text_files import NotText, text_of

TESTS_FILE = ".github/classroom/autograding.json"
WORKFLOWS = ".github/workflows/"

_SHOWN_MAX = 60
_GRADER = re.compile(r"[\w-]+/autograding-(command|io|python)-grader@.*")
_ANY_GRADER = re.compile(rf"education/autograding@|{_GRADER.pattern}")
_REPORTER = re.compile(r"[\w-]+/autograding-grading-reporter@.*")
_HARMLESS_ACTION = re.compile(
    r"(actions/(checkout|setup-java|cache|upload-artifact)|gradle/[\w/-]+|stCarolas/setup-maven"
    r"|education/autograding|[\w-]+/(points-bar|autograding-grading-reporter))@.*"
)
_UNCONDITIONAL = re.compile(r"(\$\{\{)?\s*(always\(\)|!\s*cancelled\(\))?\s*(\}\})?")
_GRADING_WORDS = re.compile(r"classroom|autograd|grading|grader", re.IGNORECASE)
_SUCCESS = re.compile(r"OK( \(\d+ tests?\))?|BUILD SUCCESS(FUL)?|")
"""The output of a test tool whose tests all pass."""

_BUILD_FILES = ("pom.xml", "build.gradle", "build.gradle.kts", "app/build.gradle", "app/build.gradle.kts")
_MAIN_CLASS = re.compile(r"""(?:mainClass(?:Name)?|Main-Class['"])(?:>|(?: ?[=:] ?|\.set\()['"])([\w.$]+)""")
_COMPARISONS: Mapping[str, Comparison] = {"exact": "exact", "regex": "regex"}
_COMMAND_INPUTS = frozenset({"test-name", "setup-command", "command", "timeout", "max-score"})
_OUTPUT_INPUTS = frozenset({"input", "expected-output", "comparison-method"})


class _Test(msgspec.Struct, frozen=True):
    """A test of `autograding.json`."""

    name: str = ""
    setup: str | None = None
    run: str | None = None
    input: str | None = None
    output: str | None = None
    comparison: str | None = None
    points: Points | None = None


class _TestsFile(msgspec.Struct, frozen=True):
    tests: tuple[_Test, ...]


class _Step(msgspec.Struct, frozen=True, rename={"inputs": "with", "condition": "if"}):
    """A step of a workflow, with all values as they were written."""

    id: str = ""
    name: str = ""
    uses: str = ""
    run: str = ""
    condition: str = ""
    inputs: dict[str, str] = {}


class _Job(msgspec.Struct, frozen=True):
    steps: tuple[_Step, ...] = ()


class _Workflow(msgspec.Struct, frozen=True):
    jobs: dict[str, _Job] = {}


@attrs.define
class Classroom:
    """The additions of Classroom's files to an assignment.

    Attributes:
        scheme: None if no test with points can be graded.
        files: paths of the inputs and outputs that `cases` contain.
        java_release: the JDK that the workflow installs.
    """

    scheme: Scheme | None = None
    cases: list[Case] = attrs.Factory(list)
    files: set[str] = attrs.Factory(set)
    java_release: int | None = None
    warnings: list[Notice] = attrs.Factory(list)

    def add_cases(self, others: Sequence[Case]) -> tuple[Case, ...]:
        """Return the assignment's other input/output tests and then these, all with different names."""
        names = {case.name for case in self.cases}
        renamed = (
            attrs.evolve(each, name=f"{each.name} (file)") if each.name in names else each for each in others
        )
        return (*renamed, *self.cases)


def read_classroom(documents: Mapping[str, bytes], sources: Mapping[str, str], read: Reader) -> Classroom:
    """Return Classroom's scheme and tests, with a warning for each part that is not applied.

    Args:
        documents: the contents of `TESTS_FILE` and of the workflows, by path.
        sources: the texts of the assignment's sources that are not tests, by path.
    """
    found = Classroom()
    candidates: dict[str, Sequence[_Test]] = {}
    for path in sorted(documents, key=lambda each: (each == TESTS_FILE, "classroom" not in each, each)):
        try:
            text = text_of(documents[path])
            if path == TESTS_FILE:
                candidates[path] = msgspec.json.decode(text, type=_TestsFile, strict=False).tests
            elif _GRADING_WORDS.search(path + text):
                candidates[path] = _read_workflow(path, text, found)
        except (NotText, ConfigError, msgspec.DecodeError, RecursionError) as error:
            found.warnings.append(doubt_file(path, f"cannot be read ({one_line(error)})", "Correct it"))
    path, *others = [path for path, tests in candidates.items() if tests] or [""]
    # A workflow with its own graders replaces `TESTS_FILE`.
    found.warnings += [
        doubt_file(other, f"has points besides those of {path}", "Move its steps into that file")
        for other in others
        if other != TESTS_FILE
    ]
    criteria = []
    skipped: dict[str, list[Criterion]] = {}
    tests = candidates.get(path, ())
    if not any(test.points for test in tests):  # Classroom then shows only whether each command passes
        tests = [msgspec.structs.replace(test, points=1.0) for test in tests]
    for at, test in enumerate(tests, 1):
        name = html.unescape(test.name).strip() or f"test {at}"  # Classroom escapes punctuation in names
        try:
            criteria.append(_interpret(name, test, found, sources, read))
        except Unsupported as error:
            if test.points:
                skipped.setdefault(str(error), []).append(Criterion(name, test.points))
    found.warnings += [doubt_ungraded(path, each, reason) for reason, each in skipped.items()]
    if any(each.points for each in criteria):
        found.scheme = Scheme(path, tuple(criteria))
    return found


def doubt_file(path: str, problem: str, remedy: str) -> Doubt:
    """Return the doubt about a file of the course's grading that is not applied."""
    answers = (Answer(remedy), confirm(f"not applied: {path}", "Grade without it"))
    return Doubt(f"{path} {problem}", answers, code=codes.OTHER_GRADER)


def _read_workflow(path: str, text: str, found: Classroom) -> list[_Test]:
    """Return the tests of a workflow, and warn of its other steps that may affect them."""
    workflow = msgspec.convert(read_yaml(text, verbatim=True) or {}, _Workflow)
    found.warnings += [f"{path}: {each.removeprefix('$.')}" for each in warn_of_repeated_keys(text)]
    steps = [step for job in workflow.jobs.values() for step in job.steps]
    reported = {
        name.strip().lower()
        for step in steps
        if _REPORTER.fullmatch(step.uses)
        for name in step.inputs.get("runners", "").split(",")
    }
    tests = []
    for step in steps:
        inputs = step.inputs
        if _GRADER.fullmatch(step.uses) and inputs.keys() <= _COMMAND_INPUTS | _OUTPUT_INPUTS:
            points = re.match(r"\s*\d{1,6}", inputs.get("max-score", ""))
            counts = not reported or step.id.lower() in reported
            tests.append(
                _Test(
                    inputs.get("test-name", step.name),
                    inputs.get("setup-command"),
                    inputs.get("command"),
                    inputs.get("input", "").strip(),
                    inputs.get("expected-output", "").strip(),
                    inputs.get("comparison-method"),
                    float(points[0]) if points and counts else None,
                )
            )
        if step.uses.startswith("actions/setup-java@"):
            release = re.match(r"(?:1\.)?(\d{1,3})", inputs.get("java-version", ""))
            found.java_release = int(release[1]) if release else None
    # A step after the last grader, such as one that draws a badge, can't change the points.
    last = max((at for at, step in enumerate(steps) if _ANY_GRADER.match(step.uses)), default=len(steps))
    unknown = [step for step in steps[: last + 1] if not _is_understood(step)]
    if names := abbreviate([(step.name or step.uses or step.run).strip()[:_SHOWN_MAX] for step in unknown]):
        ignore = confirm(f"{len(unknown)} steps of {path}", "They change no test and give no points")
        answers = [ignore, Answer("Put the tests that they add into the assignment, and set `points`")]
        if last == len(steps):  # the course computes its own score
            settings = {**ignore.settings, "points_per_invocation": True}
            answers.append(Answer("They give a point for each pass in JUnit's report", settings))
        cause = f"{path} may add tests or points in steps that are not run here: `{names}`"
        found.warnings.append(Doubt(cause, tuple(answers), code=codes.OTHER_GRADER))
    return tests


def _is_understood(step: _Step) -> bool:
    if _GRADER.fullmatch(step.uses):
        return (
            bool(_UNCONDITIONAL.fullmatch(step.condition))
            and step.inputs.keys() <= _COMMAND_INPUTS | _OUTPUT_INPUTS
        )
    if step.uses:
        return bool(_HARMLESS_ACTION.fullmatch(step.uses)) and "repository" not in step.inputs
    try:
        return all(isinstance(each, Selection) for each in parse_command(step.run))  # `grade` runs JUnit too
    except Unsupported:
        return False


def _interpret(
    name: str, test: _Test, found: Classroom, sources: Mapping[str, str], read: Reader
) -> Criterion:
    """Return the criterion of a test, and add its input/output test to `found`; or raise `Unsupported`."""
    try:
        before = parse_command(test.setup or "", read)
        checks = parse_command(test.run or "", read)
    except Unsupported as error:
        raise Unsupported(f"`{str(error)[:_SHOWN_MAX]}` in its command is not supported") from error
    selections = tuple(each for each in (*before, *checks) if isinstance(each, Selection))
    programs = [each for each in (*before, *checks) if isinstance(each, Program)]
    expected = (test.output or "").replace("\r\n", "\n")
    points = test.points or 0.0
    if not selections and not programs:
        raise Unsupported("its command runs neither JUnit nor a program")
    if not programs:
        if not _SUCCESS.fullmatch(expected.strip()) or (expected and test.comparison == "exact"):
            raise Unsupported("it compares the output of a test tool")
        return Criterion(name, points, selections)
    program = programs[0]
    if len(programs) > 1 or checks != programs or (program.expected_file and expected):
        raise Unsupported("it combines a program with other checks")
    comparison = _COMPARISONS.get((test.comparison or "") if expected or test.input else "", "contains")
    if program.has_log and (comparison == "exact" or program.expected_file):
        raise Unsupported("it compares the log of a build tool")
    if program.log and (comparison != "contains" or (expected.strip() and expected.strip() in program.log)):
        raise Unsupported("it compares text that its other commands print")
    stdin = (program.stdin or test.input or "").encode()
    try:
        answer = (translate_regex(expected) if comparison == "regex" else expected.strip()).encode()
    except InvalidPattern as error:
        raise Unsupported(f"its regular expression cannot be used: {error}") from error
    stdin = _read_file(program.stdin_file, read) if program.stdin_file else stdin
    answer = _read_file(program.expected_file, read) if program.expected_file else answer
    launch = Launch(
        _find_main_class(program.main, sources, read),
        program.assertions,
        "identical" if program.expected_file else comparison,
        program.lower_case,
    )
    taken = {case.name for case in found.cases}
    unique = next(each for at in count(1) if (each := f"{name} ({at})" if at > 1 else name) not in taken)
    found.cases.append(Case(unique, program.args, stdin, answer, launch=launch))
    found.files |= {program.stdin_file, program.expected_file} - {""}
    return Criterion(name, points, selections, (unique,))


def _read_file(path: str, read: Reader) -> bytes:
    if (content := read(path)) is None:
        raise Unsupported(f"the assignment has no file {path}")
    return content


def _find_main_class(main: str, sources: Mapping[str, str], read: Reader) -> str:
    """Return the class that a command starts: the only one with `main`, or else the one in the build file."""
    if main and not main.endswith(ENDING):
        return main.replace("/", ".")
    file = main.rpartition("/")[2]
    texts = [text for path, text in sources.items() if not file or path.rpartition("/")[2] == file]
    classes = {name for text in texts for name in find_main_classes(text)}
    if len(classes) == 1:
        return classes.pop()
    if file:
        return file.removesuffix(ENDING)
    builds = b"\n".join(filter(None, map(read, _BUILD_FILES))).decode(errors="replace")
    declared: set[str] = set(_MAIN_CLASS.findall(builds))
    modules = {path.partition("src/")[0] for path in sources if "src/" in path}
    if len(declared) != 1 or len(modules) > 1 or not declared <= classes:
        raise Unsupported("its command does not name the main class")
    return declared.pop()
