"""Prepares the grading of style, from the assignment's build files and `style` in `assignment.yml`."""

from __future__ import annotations

import os
import posixpath
import time
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path

import attrs
from msgspec import UNSET

from cluster.api.schemas import Runtimes
from cluster.assessment.files.contents import contents_of
from cluster.assessment.files.trees import entry_of
from cluster.assessment.model.assignment import Assignment, Role
from cluster.assessment.model.files import DOCUMENT_MAX
from cluster.assessment.model.settings import FILE, JavaSettings, StyleSettings
from cluster.assessment.model.style import SEVERITIES, Style, StyleRun
from cluster.assessment.parts.style.scorer import give_up
from cluster.errors import ConfigError, JobError
from cluster.grading.steps.checkstyle_files import ConfigurationReader, normalize_location
from cluster.grading.steps.checkstyle_jars import find_checkstyle
from cluster.limits import MIB
from cluster.projects.build import read_checkstyle_settings
from cluster.projects.checkstyle import MAIN, ROOT, TEST, CheckstyleRun, CheckstyleSettings
from cluster.projects.dependencies import DependencyError
from cluster.projects.gradle.checkstyle import LATEST_DEFAULT
from cluster.projects.layout import GRADLE, MAVEN, find_build_file
from cluster.projects.plan import plan_java
from cluster.wire.runtimes import parse_version

_LIMITS = {"cpu_s": 60, "wall_s": 120, "compile_s": 60, "memory_bytes": 256 * MIB, "output_bytes": MIB}
"""The limits of a job, where the cluster's default is lower and its maximum allows them."""


@attrs.frozen
class _Module:
    """A module's use of Checkstyle. `top` is the folder for which `ROOT` stands."""

    name: str
    file: str
    top: Path
    settings: CheckstyleSettings


def prepare_style(assignment: Assignment, runtimes: Runtimes, java: JavaSettings) -> Assignment:
    """Return the assignment with Checkstyle's jars and configurations if it has any, or with a warning.

    Raises:
        ConfigError: style has points, and cannot be graded.
    """
    if assignment.settings.style is False or assignment.problem:
        return assignment
    warnings: list[str] = []
    style = None
    try:
        if modules := list(_read_modules(assignment)):
            style = _create_style(assignment, modules, runtimes, java, warnings)
    except (ConfigError, JobError) as error:
        warnings = [give_up(assignment, str(error))]  # the others describe a run that does not happen
    return attrs.evolve(assignment, style=style, warnings=(*assignment.warnings, *warnings))


def _read_modules(assignment: Assignment) -> Iterator[_Module]:
    root = Path(assignment.folder)
    own = assignment.settings.style_settings
    is_requested = assignment.settings.style is not UNSET
    files = [Path(file).relative_to(root).as_posix() for file in assignment.build_files]
    has_plugin = False
    for name in _list_modules(assignment):
        file = find_build_file(name, files)
        top = Path(os.path.abspath(root))
        settings = None
        try:
            if file:
                top, settings = read_checkstyle_settings(root / file, root)
        except DependencyError:
            if is_requested:  # otherwise the warning of the test settings names the file
                raise
        if settings is None and own.config:
            run = CheckstyleRun("", (MAIN,), severity="warning")
            settings = CheckstyleSettings(LATEST_DEFAULT, (run,))
        if settings and (is_requested or not settings.is_skipped):
            has_plugin = True
            folder = f"{ROOT}/{Path(os.path.relpath(root, top)).as_posix()}"
            yield _Module(name, file or FILE, top, _override(settings, own, folder))
    if is_requested and not has_plugin:
        raise ConfigError("no build file has Checkstyle's plugin: name a file in `style: {config: …}`")


def _list_modules(assignment: Assignment) -> Sequence[str]:
    return assignment.modules or sorted({source.module for source in assignment.sources})[:1] or [""]


def _override(settings: CheckstyleSettings, own: StyleSettings, folder: str) -> CheckstyleSettings:
    """Apply the keys of `assignment.yml`, whose paths are relative to `folder`."""
    runs = list(settings.runs)
    if own.tests is not UNSET:
        runs = [
            attrs.evolve(run, folders=tuple(each for each in run.folders if each != TEST)) for run in runs
        ]
        runs[0] = attrs.evolve(runs[0], folders=runs[0].folders + ((TEST,) if own.tests else ()))
    for at, run in enumerate(runs):
        properties = dict(run.properties)
        if own.config:
            run = attrs.evolve(run, config=own.config, rules="")
            properties["config_loc"] = posixpath.dirname(f"{folder}/{own.config}".replace("\\", "/"))
        if own.suppressions:
            files = {**run.file_properties, "checkstyle.suppressions.file": own.suppressions}
            run = attrs.evolve(run, suppressions=own.suppressions, file_properties=files)
        runs[at] = attrs.evolve(
            run,
            properties=properties | own.properties,
            excludes=run.excludes + own.exclude,
            severity=own.severity or run.severity,
        )
    return attrs.evolve(
        settings,
        version=own.version or settings.version,
        runs=tuple(run for run in runs if run.folders),
        search_path=((folder,) if own.config or own.suppressions else ()) + settings.search_path,
        error="" if own.config else settings.error,
    )


def _create_style(
    assignment: Assignment,
    modules: Sequence[_Module],
    runtimes: Runtimes,
    java: JavaSettings,
    warnings: list[str],
) -> Style:
    first = modules[0]
    has_points = bool(assignment.settings.style_settings.points)
    for module in modules:
        if module.settings.error:
            raise ConfigError(f"{module.file}: {module.settings.error}")
        if module.top != first.top:
            raise ConfigError(
                f"{first.file} and {module.file} are separate projects: grade each folder alone"
            )
        skipped = [*module.settings.not_applied]
        if module.settings.version != first.settings.version:
            skipped.append(f"version {module.settings.version}, because {first.file} has another")
        warning = f"{module.file}: not applied to Checkstyle: {', '.join(skipped[:30])}"
        if skipped and warning not in warnings:
            warnings.append(warning)
    jdks = {(parse_version(each.version) or (0,))[0] for each in runtimes.runtimes}
    extensions = tuple(dict.fromkeys(each for module in modules for each in module.settings.extensions))
    # Without points, a machine that is offline should not wait for Maven in each run.
    now = None if has_points else time.time()  # noqa: TID251 - compared with the time of a file
    jars, warning = find_checkstyle(first.settings.version, extensions, max(jdks, default=99), now)
    warnings += filter(None, [warning])
    if large := [name for name, data in jars.jars.items() if len(data) > runtimes.request.request_bytes]:
        raise ConfigError(f"{large[0]} is larger than the gateway accepts: raise its `gateway.request_bytes`")
    prefix = _as_folder(Path(os.path.relpath(assignment.folder, first.top)).as_posix())
    roots = {name: _find_roots(assignment, name, prefix) for name in _list_modules(assignment)}
    reader = ConfigurationReader(first.top, jars.read)
    runs: list[StyleRun] = []
    for module in modules:
        for run in module.settings.runs:
            folders = (_locate_folder(each, roots[module.name], module.settings) for each in run.folders)
            runs.append(reader.read(run, module.settings.search_path, tuple(folders)))
    runs = [run for at, run in enumerate(runs) if run not in runs[:at]]
    if has_points:
        warnings += dict.fromkeys(_check_runs(runs, roots, reader.severities))
    highest = runtimes.limits_max or runtimes.limits
    return Style(
        jars.version,
        jars.jars,
        tuple(runs),
        roots,
        {
            prefix + file.path: entry_of(Path(assignment.folder, file.path)).read(DOCUMENT_MAX)
            for file in assignment.other_files
            if file.role is Role.IGNORED and file.path.endswith("/package-info.java")
        },
        {
            name: min(value, getattr(highest, name))
            for name, value in _LIMITS.items()
            if value > getattr(runtimes.limits, name)
        },
        plan_java(jars.release, runtimes, default=java.version or None).version,
        _has_starter(assignment),
    )


def _as_folder(path: str) -> str:
    return "" if path == "." else f"{path}/"


def _find_roots(assignment: Assignment, module: str, prefix: str) -> tuple[str, str]:
    """Return the folders of a module's sources and tests: the assignment's, or the usual ones."""
    is_standard = assignment.layout in {MAVEN, GRADLE}

    def find(usual: str, *roles: Role) -> str:
        sources = (each for each in assignment.select(*roles) if each.module == module)
        found = [each.path.removesuffix(each.name) for each in sources if each.path.endswith(each.name)]
        standard = module + usual if is_standard else module
        return prefix + (standard if standard in found else next(iter(found), standard))

    main = find("src/main/java/", Role.STUDENT, Role.UNDECIDED, Role.FALLBACK)
    return main, find("src/test/java/", Role.TEST)


def _locate_folder(folder: str, roots: tuple[str, str], settings: CheckstyleSettings) -> str:
    for marker, root in zip((MAIN, TEST), roots, strict=True):
        folder = folder.replace(marker, f"{ROOT}/{root}")
    return _as_folder(normalize_location(folder, settings.search_path[0]))


def _check_runs(
    runs: Sequence[StyleRun], roots: Mapping[str, tuple[str, str]], severities: Mapping[str, str]
) -> Iterator[str]:
    """Warn of settings with which violations cost nothing."""
    for run in runs:
        severity = severities[run.config]
        if severity in SEVERITIES[: SEVERITIES.index(run.severity)]:
            yield (
                f"the checks of {run.config} have the severity `{severity}`, which costs no points: "
                f"set `style: {{severity: {severity}}}` in {FILE}"
            )
    folders = [folder for run in runs for folder in run.folders]
    for main, _tests in roots.values():
        if not any(main.startswith(each) or each.startswith(main) for each in folders):
            yield f"the build does not run Checkstyle on {main}, so its style costs no points"


def _has_starter(assignment: Assignment) -> bool:
    if not assignment.solution:
        return False
    starter = {source.text for source in assignment.sources}
    solution = contents_of(assignment.solution, modules=dict.fromkeys(assignment.modules, ()))
    return not starter.issuperset(solution.sources.values())
