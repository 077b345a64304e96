"""Explains why programs earn nothing: their most common failure, and the setting that would help."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Sequence
from enum import Enum, auto
from posixpath import basename, dirname
from typing import NamedTuple, TypeVar

from cluster.api.output_wording import describe_unseen_difference
from cluster.formatting import shown
from cluster.projects.data_files import NamedPaths
from cluster.source.declarations import has_entry_point
from cluster.source.java_text import find_main_classes
from cluster.source.lexer import strip_code
from cluster.teaching.scoring.model.assignment import Assignment, Case, Role
from cluster.teaching.scoring.model.offers import offer, offer_list
from cluster.teaching.scoring.model.paths import normalize_path
from cluster.teaching.scoring.model.settings import CompareSettings, is_file_name
from cluster.teaching.scoring.model.verdict import LIMIT_VERDICTS, Verdict
from cluster.teaching.scoring.points.arguments import (
    MAIN_PARAMETER,
    OPENING_FOR_WRITING,
    count_arguments,
    suggest_own_arguments,
    writes_files,
)
from cluster.teaching.scoring.points.dialogs import lacks_screen, suggest_dialogs
from cluster.teaching.scoring.points.grades import Grade, Test
from cluster.teaching.scoring.points.java_names import collect_literals, strip_package
from cluster.teaching.scoring.points.locales import suggest_locale
from cluster.teaching.scoring.points.missing_classes import MissingClasses
from cluster.teaching.scoring.points.output_files import compare_content
from cluster.teaching.scoring.points.rubric import Rubric
from cluster.wire.hints import NO_ENTRY_POINT, SEVERAL_MAINS

T = TypeVar("T")

RAISE_LIMITS = "To give the tests more time, memory or output, raise `limits` in assignment.yml"
USE_CALLS = "To test methods without `main`, list them under `calls` in assignment.yml"

_FAILURE_MAX = 200
_STANDARD_INPUT = re.compile(r"\bSystem\s*+\.\s*+(?:in|console)\b|\b(?:readln|StdIn|JOptionPane)\b")
_WRITTEN_NAME = re.compile(
    rf'(?:{OPENING_FOR_WRITING})\s*(?:(?:new\s+File|Path\.of|Paths\.get)\s*\(\s*)?"([^"]+)"'
)
_PROMPT = re.compile(r"[^\n:?]*[^\W\d_][:?]\s")
_FILE_ERROR = re.compile(
    r"java\.(?:io\.FileNotFound|nio\.file\.(?:NoSuchFile|AccessDenied|FileSystem))Exception: ([^\n:(]+)"
)
"""The exceptions of the JDK for a file that can't be opened. Their messages begin with its path."""


class Cause(Enum):
    """Why a program earns nothing."""

    SEVERAL_PROGRAMS = auto()
    WRONG_MAIN_CLASS = auto()
    NO_ARGUMENTS = auto()
    MISPLACED_DATA = auto()
    READ_ONLY_DATA = auto()
    UNANSWERED_DIALOGS = auto()
    OTHER = auto()
    """The program itself may be wrong. All other causes are faults of the assignment."""


class Fault(NamedTuple):
    """A fault of the assignment that fails right programs too."""

    cause: Cause
    remedy: str


class Diagnosis(NamedTuple):
    """The failure of one or several programs. `remedy` is empty if no setting is known to help."""

    cause: Cause
    failure: str
    remedy: str

    def describe(self) -> str:
        """Return one line for the teacher."""
        return ". ".join(filter(None, (f"The most common failure: {self.failure.rstrip('.')}", self.remedy)))


def earns_nothing(grade: Grade) -> bool:
    """Whether tests ran, and gave no points. Other parts, such as style, do not count."""
    if grade.points is None or not any(test.is_failure for test in grade.tests):
        return False
    return grade.points == 0 or not any(test.share for test in grade.tests)


def diagnose(grade: Grade, sources: Collection[str]) -> Diagnosis:
    """Explain the grade of a program that earns nothing, given its sources."""
    assert grade.rubric is not None  # noqa: S101 (for the type checker)
    failed = [test for test in grade.tests if test.is_failure]
    failures = [_describe_failure(grade, test) for test in failed]
    failure = _find_most_common(failures)
    test = failed[failures.index(failure)]
    if fault := _find_fault(grade, grade.rubric, test, sources):
        return Diagnosis(fault.cause, failure, fault.remedy)
    suggestions = _suggest(grade, grade.rubric, test, sources)
    return Diagnosis(Cause.OTHER, failure, remedy=next(suggestions, ""))


def summarize(diagnoses: Sequence[Diagnosis]) -> Diagnosis:
    """Return the most common diagnosis. The assignment is the cause only if that holds for most programs."""
    cause = _find_most_common(diagnosis.cause for diagnosis in diagnoses)
    with_cause = [diagnosis for diagnosis in diagnoses if diagnosis.cause is cause]
    if 2 * len(with_cause) > len(diagnoses):
        return _find_most_common(with_cause)
    return _find_most_common(diagnoses)._replace(cause=Cause.OTHER)


def _find_most_common(values: Iterable[T]) -> T:
    ((value, _count),) = Counter(values).most_common(1)
    return value


def find_start_fault(
    assignment: Assignment, hint_codes: Collection[str], sources: Collection[str]
) -> Fault | None:
    """Return the fault if the setting `main_class` keeps a program from starting."""
    if SEVERAL_MAINS in hint_codes:
        main_classes = [name for text in sources for name in find_main_classes(text)]
        return Fault(Cause.SEVERAL_PROGRAMS, suggest_main_class(assignment, main_classes))
    if NO_ENTRY_POINT in hint_codes and assignment.settings.main_class and any(map(has_entry_point, sources)):
        return Fault(Cause.WRONG_MAIN_CLASS, "Correct `main_class` in assignment.yml, with its package")
    return None


def suggest_main_class(assignment: Assignment, main_classes: Sequence[str]) -> str:
    """Offer a class for each test that is named after it. A pattern without a test would be refused."""
    present = assignment.settings.main_class
    by_pattern = dict(present) if isinstance(present, dict) else {}
    unassigned = [case.name for case in assignment.cases if not (case.call or case.main_class)]
    for name in sorted(main_classes, key=lambda name: -len(strip_package(name))):  # the first match counts
        simple = strip_package(name).lower()
        for test in unassigned:
            if test.lower().startswith(simple):
                by_pattern.setdefault(f"{test[: len(simple)]}*", name)
    remedy = "Set `main_class` in assignment.yml"
    if by_pattern and by_pattern != present:
        return f"{remedy}: one class, or one by the tests' names, as in {offer('main_class', by_pattern)}"
    example = offer("main_class", next(iter(main_classes), "Main"))
    return f"{remedy}: one class, as in {example}, or one by the tests' names, as in `{{'part1*': Part1}}`"


def _describe_failure(grade: Grade, test: Test) -> str:
    text = test.message or test.verdict.replace("_", " ")
    if test.verdict == Verdict.COMPILE_ERROR:
        errors = (line for line in grade.compiler.splitlines() if "error:" in line)
        text = MissingClasses(grade).describe() or next(errors, text).removeprefix("error: ")
    return shown(text.partition("\n")[0][:_FAILURE_MAX])


def _find_fault(grade: Grade, rubric: Rubric, test: Test, sources: Collection[str]) -> Fault | None:
    """Return a fault of the assignment that would fail a right program in this way."""
    assignment = rubric.assignment
    if fault := find_start_fault(assignment, grade.hint_codes, sources):
        return fault
    if lacks_screen(test.message) and (remedy := _suggest_dialogs(assignment, test, sources)):
        return Fault(Cause.UNANSWERED_DIALOGS, remedy)
    if _starts_program(assignment, test):
        if _lacks_arguments(assignment, sources):
            return Fault(Cause.NO_ARGUMENTS, _describe_arguments(sources))
        if _needs_second_argument(assignment, test, sources):
            return Fault(Cause.NO_ARGUMENTS, _describe_second_argument(sources))
    if path := _find_failed_path(test):
        return _find_data_fault(rubric, path)
    return None


def _suggest_dialogs(assignment: Assignment, test: Test, sources: Collection[str]) -> str:
    if _find_case(assignment, test) is None or test.verdict == Verdict.COMPILE_ERROR:
        return ""
    provided = (source.text for source in assignment.select(Role.PROVIDED))
    return suggest_dialogs(assignment.settings, [*sources, *provided])


def _find_case(assignment: Assignment, test: Test) -> Case | None:
    return next((case for case in assignment.cases if case.name == test.key and not test.group), None)


def _starts_program(assignment: Assignment, test: Test) -> bool:
    """Whether a test ran the program's own `main`, and not a call or a driver."""
    case = _find_case(assignment, test)
    has_driver = any(has_entry_point(source.text) for source in assignment.select(Role.PROVIDED))
    return case is not None and not case.call and not has_driver and test.verdict != Verdict.COMPILE_ERROR


def _lacks_arguments(assignment: Assignment, sources: Collection[str]) -> bool:
    """Whether a program needs arguments, of which the tests have none.

    One that checks their number may need none, unless it ignores the tests' input.
    """
    codes = [strip_code(text) for text in sources]
    if any(case.args for case in assignment.cases) or any(map(_STANDARD_INPUT.search, codes)):
        return False
    has_input = any(case.stdin for case in assignment.cases)
    for code in codes:
        for name in map(re.escape, MAIN_PARAMETER.findall(code)):
            is_read = re.search(rf"(?<![\w$.]){name}\s*\[\s*[^\s\]]", code)
            is_counted = re.search(rf"(?<![\w$.]){name}\s*\.\s*length\b", code)
            if is_read and (has_input or not is_counted):
                return True
    return False


def _needs_second_argument(assignment: Assignment, test: Test, sources: Collection[str]) -> bool:
    """Whether a program has crashed that reads more arguments than the path of the input."""
    case = _find_case(assignment, test)
    if case is None or case.args != (case.input_path,) or test.verdict != Verdict.RUNTIME_ERROR:
        return False
    return _reads_second_argument(sources)


def _reads_second_argument(sources: Collection[str]) -> bool:
    return any(count > 1 for count in count_arguments(sources))


def _describe_second_argument(sources: Collection[str]) -> str:
    if remedy := suggest_own_arguments(sources):
        return remedy
    return (
        "The program reads a second argument, but gets only the input's path: to pass that of an "
        "output file too, write `output_file: argument` in assignment.yml"
    )


def _describe_arguments(sources: Collection[str]) -> str:
    if remedy := suggest_own_arguments(sources):
        return remedy
    remedy = "the input's path, write `input_file: argument`"
    if _reads_second_argument(sources):
        remedy = "the paths of input and output, write `input_file: argument` and `output_file: argument`"
    return (
        f"The program reads `args`, and no test has arguments: to pass {remedy} in assignment.yml, or give "
        "each of `tests` its `args`"
    )


def _suggest_files(assignment: Assignment, test: Test, sources: Collection[str]) -> Iterator[str]:
    """Yield the settings for a program that seems to use files in place of standard input and output."""
    case = _find_case(assignment, test)
    if case is None or case.call or test.verdict not in {Verdict.WRONG_ANSWER, Verdict.RUNTIME_ERROR}:
        return
    codes = [strip_code(text) for text in sources]
    names = _list_unknown_files(assignment, case, sources)
    opened_for_writing = {normalize_path(name) for text in sources for name in _WRITTEN_NAME.findall(text)}
    written = [name for name in names if name in opened_for_writing]
    others = [name for name in names if name not in opened_for_writing]
    keys = []
    ignores_input = case.stdin and not case.input_path and not any(map(_STANDARD_INPUT.search, codes))
    if ignores_input and others:
        input_file = _choose_input_file(others, test)
        keys.append(f"`input_file: {input_file}`")
        others.remove(input_file)
    elif test.verdict == Verdict.RUNTIME_ERROR:
        return  # an output file alone explains no crash
    outputs = written or others
    if len(outputs) == 1 and not case.output_files and writes_files(sources):
        keys.append(f"`output_file: {outputs[0]}`")
    if keys:
        yield f"If programs are to use files as this one does, write {' and '.join(keys)} in assignment.yml"


def _list_unknown_files(assignment: Assignment, case: Case, sources: Collection[str]) -> list[str]:
    """Return the file names in a program that a test neither supplies nor compares."""
    known = {case.input_path, *assignment.settings.output_paths}
    for file in assignment.data:
        known.update(file.paths)
    literals = set(map(normalize_path, collect_literals(sources)))
    return sorted(filter(is_file_name, literals - known))


def _choose_input_file(names: Sequence[str], test: Test) -> str:
    """Return the file that the program failed to open, or else one that is not named like an output."""
    missed = _find_failed_path(test)
    if missed in names:
        return missed
    for name in names:
        if "out" not in name.lower():
            return name
    return names[0]


def _find_failed_path(test: Test) -> str:
    found = _FILE_ERROR.search(f"{test.message}\n{test.trace}")
    return shown(normalize_path(found[1].strip())[:_FAILURE_MAX]) if found else ""


def _find_data_fault(rubric: Rubric, path: str) -> Fault | None:
    """Return why a program could not open a file that the assignment has."""
    assignment = rubric.assignment
    for file in assignment.data:
        if path not in file.paths:
            continue
        if rubric.policy.is_protected and assignment.tests and not rubric.policy.is_writable(file, path):
            setting = offer_list("writable_files", assignment.settings.writable_files, [path])
            remedy = f"Protected data is read-only: write {setting} in assignment.yml"
            return Fault(Cause.READ_ONLY_DATA, remedy)
        return None
    for other in _list_unnamed_files(assignment):
        if other == path:
            remedy = f"The tests do not get {path}: list it under `files` in assignment.yml"
            return Fault(Cause.MISPLACED_DATA, remedy)
        if basename(other) == basename(path):
            return Fault(Cause.MISPLACED_DATA, f"The assignment has {other}: move it to {path}")
    return None


def _list_unnamed_files(assignment: Assignment) -> Iterable[str]:
    """Return the paths that may be meant by another. A test may compare `out.txt` with `expected/out.txt`."""
    paths = [file.path for file in assignment.other_files if file.role in {Role.DATA, Role.IGNORED}]
    texts = [source.text for source in assignment.sources]
    literals = set(map(normalize_path, collect_literals(texts)))
    named = NamedPaths(literals, paths)
    data = {file.project_path for file in assignment.data if not literals.isdisjoint(file.paths)}
    return (path for path in paths if path not in data and not named.find_folder(path))


def _suggest(grade: Grade, rubric: Rubric, test: Test, sources: Collection[str]) -> Iterator[str]:
    """Yield the settings that would help if the program is right, the most likely first."""
    if remedy := _suggest_dialogs(rubric.assignment, test, sources):
        yield remedy
    if test.is_locale_suspect:
        yield suggest_locale(rubric.assignment.settings)
    if test.verdict in LIMIT_VERDICTS:
        yield RAISE_LIMITS
    if NO_ENTRY_POINT in grade.hint_codes:
        yield USE_CALLS
    yield from _suggest_files(rubric.assignment, test, sources)
    path = _find_failed_path(test)
    if path in rubric.assignment.settings.output_paths and dirname(path):
        yield f"If programs need not create the folder {dirname(path)}, add it to the assignment's folder"
    elif path:
        yield f"If programs are to read {path}, add it to the assignment's folder"
    yield from _suggest_comparison(rubric.assignment, test)


def _suggest_comparison(assignment: Assignment, test: Test) -> Iterator[str]:
    """Yield a more lenient comparison that accepts this wrong answer, and that the other settings allow."""
    case = _find_case(assignment, test)
    settings = assignment.settings
    if not case or not case.expected or case.call or test.verdict != Verdict.WRONG_ANSWER:
        return
    if case.launch or settings.checker or settings.interactor:
        return
    output = test.stdout.encode(errors="replace")
    if not compare_content(case.expected, output, settings.comparison):  # a file is wrong
        return
    text = case.expected.decode(errors="replace").strip()
    prompt = _PROMPT.match(text)
    allows_prompts = settings.comparison.mode not in {"exact", "contains"}
    if not compare_content(case.expected, output, CompareSettings("tokens")):
        yield "To ignore white space, write `compare: tokens` in assignment.yml"
    elif describe_unseen_difference(text, test.stdout):
        yield "The texts only look the same: if the expected one was pasted, type that character again"
    elif not settings.prompts and not compare_content(case.expected, output, CompareSettings("contains")):
        yield "To allow further output, such as prompts, write `compare: contains` in assignment.yml"
    elif allows_prompts and case.stdin and prompt and prompt[0].strip() not in test.stdout:
        yield "To accept other wordings of prompts, list yours under `prompts` in assignment.yml"
