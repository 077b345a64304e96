"""Recognises a problem package, and reads it into the assignment model."""

from __future__ import annotations

import os
import re
from collections.abc import Callable, Iterator
from pathlib import Path

from cluster.api.comparisons import parse_icpc_flags
from cluster.errors import ConfigError
from cluster.formatting import abbreviate
from cluster.teaching.assignments.packages import cms, icpc, overrides, polygon
from cluster.teaching.assignments.packages.documents import list_repeated_keys
from cluster.teaching.assignments.packages.files import ARCHIVES, TIME_LIMIT_FILE, Files, list_files
from cluster.teaching.scoring.files.contents import is_valid_path
from cluster.teaching.scoring.model import doubt_codes as codes
from cluster.teaching.scoring.model.assignment import Assignment, FileRole, Role
from cluster.teaching.scoring.model.doubts import Answer, Doubt
from cluster.teaching.scoring.model.file_reasons import FileReason
from cluster.teaching.scoring.model.paths import composed, matches_pattern
from cluster.teaching.scoring.model.problem import ContestProblem, Replaced
from cluster.teaching.scoring.model.settings import find_settings_file
from cluster.teaching.scoring.parts.faulty.folder import FOLDER as FAULTY_FOLDER

_DMOJ = "init.yml"
_READERS: dict[str, Callable[[Files, Replaced], ContestProblem]] = {
    icpc.SETTINGS: icpc.read_icpc,
    icpc.DOMJUDGE_SETTINGS: icpc.read_icpc,
    polygon.SETTINGS: polygon.read_polygon,
    cms.SETTINGS: cms.read_cms,
}
_SIGNATURES = {
    icpc.SETTINGS: re.compile(rb""),
    icpc.DOMJUDGE_SETTINGS: re.compile(rb""),
    polygon.SETTINGS: re.compile(rb"<judging\b|<problem\b[^<>]*short-name"),
    cms.SETTINGS: re.compile(
        rb"\b(n_input|time_limit|timeout|memory_limit|memlimit|nome_breve|output_only)\b"
    ),
    _DMOJ: re.compile(rb"\b(test_cases|archive)\b"),
}
"""The file that marks each format, and what tells it from a course's data file of the same name."""

_ONLY_SAMPLES = "The package has no data/secret, so submissions are judged by the samples alone"
_NO_SETTINGS = (
    "The package has no problem.yaml, so outputs must match word by word. "
    "If it needs a tolerance or a validator, state that in problem.yaml"
)
_FAULTY_VERSIONS = (
    f"The folder `{FAULTY_FOLDER}` is ignored: a problem package cannot grade students' tests. "
    f"Make an assignment of it and your solution, or write `leave_out: [{FAULTY_FOLDER}]` in assignment.yml"
)
_FOLDERS = (
    "data/sample",
    "include",
    "include/java",
    "include/default",
    "output_validator",
    "static_validator",
    "check",
    "cor",
    "gen",
    "sol",
)
"""Optional folders that change verdicts."""

_CAPITAL_INPUT = re.compile(r"data/(?:sample|secret)/(?!.*\.files/).*\.(?:IN|In|iN)")
"""ICPC's format has only lower-case extensions."""

_SIGNATURE_BYTES = 64 * 1024


def is_package(path: Path) -> bool:
    """Whether a path is a problem package, and not a plain folder of tests.

    Raises:
        ConfigError: it is a folder of several packages, whose tests must not be mixed.
    """
    if not path.is_dir():
        return path.is_file() and path.name.lower().endswith(ARCHIVES)
    if _has_marker(path):
        return True
    inner = [each for each in sorted(path.glob("[!.]*")) if _has_marker(each) and _has_tests(each)]
    if inner:
        raise ConfigError(f"{path}: grade one problem package at a time: {abbreviate([*map(str, inner)])}")
    return False


def is_zipped_package(path: Path) -> bool:
    """Whether a zip file is a problem package, and not an assignment. It raises as `list_files` does."""
    files = list_files(path)
    starts = {name: next(files[name].stream(_SIGNATURE_BYTES), b"") for name in _SIGNATURES if name in files}
    if any(_SIGNATURES[name].search(start.replace(b"\0", b"")) for name, start in starts.items()):
        return True
    return any(name.endswith(".ans") for name in files.below("data/secret"))


def _has_marker(folder: Path) -> bool:
    # DOMjudge needs no problem.yaml.
    if os.path.isdir(folder / "data/secret") and (
        any(os.path.exists(folder / name) for name in (TIME_LIMIT_FILE, "submissions/accepted"))
        or (any((folder / "data/secret").rglob("*.ans")) and not _is_assignment(folder))
    ):
        return True
    for name, signature in _SIGNATURES.items():
        if os.path.isfile(folder / name):
            try:
                with (folder / name).open("rb") as file:
                    if signature.search(file.read(_SIGNATURE_BYTES).replace(b"\0", b"")):
                        return True
            except OSError as error:
                raise ConfigError(f"{folder / name}: {error.strerror}") from error
    return False


def _is_assignment(folder: Path) -> bool:
    """Whether it has settings, jars, unit tests or provided classes, as a course's assignment has."""
    if find_settings_file(os.listdir(folder)):
        return True
    paths = (each for pattern in ("*.java", "*.jar") for each in folder.rglob(pattern))
    tops = {path.relative_to(folder).parts[0].lower() for path in paths}
    return any(not re.search("solution|submission|validator|generator|include", top) for top in tops)


def _has_tests(folder: Path) -> bool:
    return any((folder / name).is_dir() for name in ("data/secret", "tests", "input"))


def read_package(path: Path, *, run_validators: bool = False) -> Assignment:
    """Read a package from a folder or a zip file.

    Args:
        run_validators: validators that are not in Java may be built and run on this machine.

    Raises:
        ConfigError: it is invalid, or uses a feature that is not supported.
    """
    name = path.resolve().name if path.is_dir() else path.stem
    assignment = read_files(list_files(path), composed(name))
    for validator in assignment.problem.native_validators if assignment.problem else ():
        if not run_validators:
            raise ConfigError(
                f"{validator.path}: this output validator ({validator.language}) cannot run on workers: "
                "pass --run-validators to build and run it on this machine, in a sandbox"
            )
    return assignment


def read_files(files: Files, name: str) -> Assignment:
    warnings: list[str] = []
    settings = overrides.read_overrides(files, warnings)
    files = Files({path: files[path] for path in files if not matches_pattern(path, settings.leave_out)})
    for folder in _FOLDERS:
        if folder in files:
            files[folder].read()  # raises for a link to outside, which must not count as a missing folder
    reader = next((reader for marker, reader in _READERS.items() if marker in files), None)
    if reader is None and _DMOJ in files:
        raise ConfigError(f"{_DMOJ}: DMOJ packages are not supported: convert it to the ICPC format")
    if reader is None and not files.below("data/secret"):
        raise ConfigError(f"{name}: a zip file must be a problem package, with one of {', '.join(_READERS)}")
    replaced = overrides.find_replaced(settings)
    problem = (reader or icpc.read_icpc)(files, replaced)
    if all(test.name.startswith("sample/") for test in problem.tests):
        warnings.append(_ONLY_SAMPLES)
    if reader is None and not replaced.validation:
        warnings.append(_NO_SETTINGS)
    if any(path.lower().startswith(f"{FAULTY_FOLDER}/") for path in files):
        warnings.append(_FAULTY_VERSIONS)
    warnings += list_repeated_keys(file for path, file in files.items() if path.endswith(".yaml"))
    doubts = list(overrides.check_scoring(problem, settings))
    if capitals := sorted(filter(_CAPITAL_INPUT.fullmatch, files)):
        answers = (Answer("Write `.in` and `.ans` in lower case"), Answer("Omit it", {"leave_out": capitals}))
        cause = f"{abbreviate(capitals)} is not run as a test, because its ending has capitals"
        doubts.append(Doubt(cause, answers, code=codes.UNCLEAR_TEST_FILE))
    problem = overrides.apply_overrides(problem, settings, files)
    _check(problem)
    return Assignment(
        settings.title or problem.title or name,
        settings,
        f"{problem.format} package",
        cases=tuple(overrides.list_cases(problem, settings)),
        other_files=tuple(_list_roles(problem)),
        warnings=(*warnings, *doubts),
        problem=problem,
    )


def _check(problem: ContestProblem) -> None:
    validators = problem.validators
    if problem.interactive and len(validators) > 1:
        raise ConfigError(f"{validators[1].path}: an interactive problem must have one output validator")
    if len(validators) > 1 and len(problem.native_validators) < len(validators):
        raise ConfigError(f"{validators[1].path}: a Java output validator must be the only one")
    if problem.standard == "icpc" and not validators:
        for flags, name in {test.flags: test.name for test in problem.tests}.items():
            try:
                parse_icpc_flags(flags)
            except ValueError as error:
                raise ConfigError(f"{name}: flags of the default output validator: {error}") from error
    names = [*problem.included, *(name for test in problem.tests for name in test.files)]
    for name in filter(None, (*names, problem.input_file, problem.output_file)):
        if not is_valid_path(name):
            raise ConfigError(f"{name!r}: a submission cannot get a file with this name")


def _list_roles(problem: ContestProblem) -> Iterator[FileRole]:
    for file in problem.included.values():
        yield FileRole(file.path, Role.PROVIDED, FileReason.INCLUDED)
    for validator in problem.validators:
        place = FileReason.RUNS_ON_WORKERS if validator.language == "Java" else FileReason.RUNS_LOCALLY
        role = Role.INTERACTOR if problem.interactive else Role.CHECKER
        yield FileRole(validator.path, role, place, validator.language)
